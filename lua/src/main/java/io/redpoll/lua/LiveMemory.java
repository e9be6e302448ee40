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
/// [LuaRun#adjustHostHeldBytes(long)].
final class LiveMemory {
    private static final AtomicInteger TRAVERSAL_COUNTER = new AtomicInteger();

    /// The number of this traversal, with which it marks what it has counted.
    final int traversalId = TRAVERSAL_COUNTER.incrementAndGet();

    private final ArrayDeque<LuaObject> unvisitedObjects = new ArrayDeque<>();
    private final Set<Prototype> countedPrototypes = Collections.newSetFromMap(new IdentityHashMap<>());
    private final long countedBytesMax;
    private long liveBytes;
    private long tableAndStackBytes;

    /// @param countedBytesMax counting stops above this size
    LiveMemory(long countedBytesMax) {
        this.countedBytesMax = countedBytesMax;
    }

    long liveBytes() {
        return liveBytes;
    }

    /// The part of [#liveBytes()] that is for tables and stacks.
    long tableAndStackBytes() {
        return tableAndStackBytes;
    }

    boolean isAboveLimit() {
        return liveBytes > countedBytesMax;
    }

    void add(long moreBytes) {
        liveBytes += moreBytes;
    }

    /// Adds the size of a table or a stack.
    void addTableOrStackBytes(long moreBytes) {
        liveBytes += moreBytes;
        tableAndStackBytes += moreBytes;
    }

    /// Counts a value, unless it was counted before. Its references are left to [#visitNext()].
    void countValue(@Nullable Object value) {
        if (isAboveLimit()) {
            return;
        }
        switch (value) {
            case LuaString string -> {
                if (string.lastTraversalId != traversalId) {
                    string.lastTraversalId = traversalId;
                    liveBytes += LuaString.OBJECT_OVERHEAD_BYTES + string.length();
                }
            }
            case LuaObject object -> {
                if (object.lastTraversalId != traversalId && !object.isShared()) {
                    object.lastTraversalId = traversalId;
                    unvisitedObjects.add(object);
                    object.countOwnBytes(this);
                }
            }
            case KeptBytes kept -> liveBytes += kept.bytes();
            case null, default -> {}
        }
    }

    /// Counts what an object refers to, even if the object itself is shared.
    void enqueueContentOf(LuaObject object) {
        unvisitedObjects.add(object);
    }

    boolean hasUnvisitedObjects() {
        return !unvisitedObjects.isEmpty();
    }

    /// Counts the references of the next object that was reached.
    void visitNext() {
        unvisitedObjects.remove().countReferences(this);
    }

    /// Code is shared by closures and by runs; it counts for each run that can call it.
    void countCode(Prototype prototype) {
        if (!countedPrototypes.add(prototype)) {
            return;
        }
        liveBytes += prototype.heapBytes();
        countValue(prototype.chunkName);
        for (var constant : prototype.constants) {
            countValue(constant);
        }
        for (var local : prototype.locals) {
            countValue(local.name());
        }
        for (var name : prototype.upvalueNames) {
            countValue(name);
        }
        for (var inner : prototype.nestedFunctions) {
            countCode(inner);
        }
    }
}
