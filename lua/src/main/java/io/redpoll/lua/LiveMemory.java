package io.redpoll.lua;

import java.util.ArrayDeque;
import java.util.Collection;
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

    private final int visit = VISITS.incrementAndGet();
    private final ArrayDeque<Object> pending = new ArrayDeque<>();
    private final Set<Prototype> prototypes = Collections.newSetFromMap(new IdentityHashMap<>());
    private final long bytesMax;
    private long bytes;
    private long slotBytes;

    private LiveMemory(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    static LiveMemory of(LuaRun run) {
        var count = new LiveMemory(Long.MAX_VALUE);
        count.pending.add(run.globals());
        run.kept.forEach(count::reach);
        for (Coroutine at = run.current; at != null; at = at.resumer) {
            count.reach(at);
        }
        while (!count.pending.isEmpty()) {
            run.checkpoint();
            count.visit(count.pending.remove());
        }
        return count;
    }

    /// Like [#of(LuaRun)], for the memory that functions can reach. Stops counting above `bytesMax`.
    static long of(Collection<LuaFunction> functions, long bytesMax) {
        var count = new LiveMemory(bytesMax);
        functions.forEach(count::reach);
        while (!count.pending.isEmpty()) {
            count.visit(count.pending.remove());
        }
        return count.bytes;
    }

    long bytes() {
        return bytes;
    }

    /// The part of [#bytes()] that is for tables and stacks.
    long slotBytes() {
        return slotBytes;
    }

    private void reach(@Nullable Object value) {
        if (bytes > bytesMax) {
            return;
        }
        switch (value) {
            case LuaString string -> {
                if (string.visit != visit) {
                    string.visit = visit;
                    bytes += LuaString.OVERHEAD_BYTES + string.length();
                }
            }
            case LuaTable table -> {
                if (table.visit != visit && !table.isReadonly()) {
                    table.visit = visit;
                    bytes += table.bytes();
                    slotBytes += table.bytes();
                    pending.add(table);
                }
            }
            case LuaClosure closure -> {
                if (closure.visit != visit) {
                    closure.visit = visit;
                    bytes += 48L + 8L * closure.upvalues.length;
                    pending.add(closure);
                    reach(closure.prototype);
                }
            }
            case HostFunction function -> {
                if (function.visit != visit) {
                    function.visit = visit;
                    bytes += function.bytes();
                    pending.add(function);
                }
            }
            case Coroutine coroutine -> {
                if (coroutine.visit != visit) {
                    coroutine.visit = visit;
                    pending.add(coroutine);
                }
            }
            case Upvalue upvalue -> {
                if (upvalue.visit != visit) {
                    upvalue.visit = visit;
                    bytes += 32;
                    reach(upvalue.get());
                    reach(upvalue.owner());
                }
            }
            case HostFunction.KeptBytes kept -> bytes += kept.bytes();
            case null, default -> {}
        }
    }

    /// Code is shared by closures and by runs; it counts for each run that can call it.
    private void reach(Prototype prototype) {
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
            reach(inner);
        }
    }

    private void visit(Object object) {
        switch (object) {
            case LuaTable table -> {
                reach(table.metatable);
                table.forEachReference(this::reach);
            }
            case LuaClosure closure -> {
                for (var upvalue : closure.upvalues) {
                    reach(upvalue);
                }
            }
            case HostFunction function -> {
                for (var value : function.kept) {
                    reach(value);
                }
            }
            case Coroutine coroutine -> {
                coroutine.clearUnused();
                bytes += coroutine.stackBytes();
                slotBytes += coroutine.stackBytes();
                for (var value : coroutine.stack) {
                    reach(value);
                }
            }
            default -> {}
        }
    }
}
