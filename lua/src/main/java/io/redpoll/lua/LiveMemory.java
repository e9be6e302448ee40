package io.redpoll.lua;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Counts the memory that a run can still reach from its globals and its stacks.
///
/// Read-only tables are shared, so they do not count, except for the content of the table of globals. Values that only
/// the Java variables of a host function refer to are not found; such a function reports large values with
/// [LuaRun#hold(long)].
final class LiveMemory {
    private static final AtomicInteger VISITS = new AtomicInteger();

    /// The number of this traversal, with which it marks what it has counted.
    final int visit = VISITS.incrementAndGet();

    private final ArrayDeque<LuaObject> pending = new ArrayDeque<>();
    private final Set<Prototype> prototypes = Collections.newSetFromMap(new IdentityHashMap<>());
    private final long bytesMax;
    private long bytes;
    private long slotBytes;

    /// @param bytesMax counting stops above this size
    LiveMemory(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    long bytes() {
        return bytes;
    }

    /// The part of [#bytes()] that is for tables and stacks.
    long slotBytes() {
        return slotBytes;
    }

    boolean isAboveLimit() {
        return bytes > bytesMax;
    }

    void add(long moreBytes) {
        bytes += moreBytes;
    }

    /// Adds the size of a table or a stack.
    void addSlots(long moreBytes) {
        bytes += moreBytes;
        slotBytes += moreBytes;
    }

    /// Counts a value, unless it was counted before. Its references are left to [#visitNext()].
    void reach(@Nullable Object value) {
        if (isAboveLimit()) {
            return;
        }
        switch (value) {
            case LuaString string -> {
                if (string.visit != visit) {
                    string.visit = visit;
                    bytes += LuaString.OVERHEAD_BYTES + string.length();
                }
            }
            case LuaObject object -> {
                if (object.visit != visit && !object.isShared()) {
                    object.visit = visit;
                    pending.add(object);
                    object.countSize(this);
                }
            }
            case KeptBytes kept -> bytes += kept.bytes();
            case null, default -> {}
        }
    }

    /// Counts what an object refers to, even if the object itself is shared.
    void reachContentOf(LuaObject object) {
        pending.add(object);
    }

    boolean hasPending() {
        return !pending.isEmpty();
    }

    /// Counts the references of the next object that was reached.
    void visitNext() {
        pending.remove().countReferences(this);
    }

    /// Code is shared by closures and by runs; it counts for each run that can call it.
    void reachCode(Prototype prototype) {
        if (!prototypes.add(prototype)) {
            return;
        }
        bytes += prototype.bytes();
        reach(prototype.source);
        for (var constant : prototype.constants) {
            reach(constant);
        }
        for (var local : prototype.locals) {
            reach(local.name());
        }
        for (var name : prototype.upvalueNames) {
            reach(name);
        }
        for (var inner : prototype.functions) {
            reachCode(inner);
        }
    }
}
