package io.redpoll.lua;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// A run counts its live memory only when its charges add up. So a result without a charge could fill the heap.
class ChargedResultsTest {
    /// Passes each function of the libraries to `check`, with all combinations of up to three arguments.
    private static final String ALL_CALLS = """
            local check = ...
            local function value(kind)
                local function script() return true end
                local kinds = {nil, true, 1, 2.5, '1', 'n', '(.)', '%s', {1}, error, script, coroutine.create(script)}
                return kinds[kind]
            end
            local function checkAll(prefix, library)
                for name, member in pairs(library) do
                    name = prefix .. name
                    if type(member) == 'table' and member ~= _G then
                        checkAll(name .. '.', member)
                    elseif type(member) == 'function' then
                        check(name, member)
                        for a = 1, 12 do
                            check(name, member, value(a))
                            for b = 1, 12 do
                                check(name, member, value(a), value(b))
                                for c = 2, 12 do check(name, member, value(a), value(b), value(c)) end
                            end
                        end
                    end
                end
            end
            checkAll('', _G)""";

    private final LuaTable globals = Scripts.globals();
    private final LuaFunction pcall = (LuaFunction) Objects.requireNonNull(globals.get(LuaString.of("pcall")));
    private final TreeMap<String, Long> unchargedBytes = new TreeMap<>();

    @Test
    void resultsAndErrorsOfAllLibraryFunctionsAreCharged() {
        var run = new LuaRun(globals, LuaRun.DEFAULT_MEMORY_BYTES_MAX);
        Scripts.compile(ALL_CALLS).execute(run, new HostFunction(this::check));

        assertTrue(unchargedBytes.keySet().containsAll(List.of("xpcall", "string.gmatch")));
        unchargedBytes.values().removeIf(bytes -> bytes <= 0);
        assertEquals("{}", unchargedBytes.toString());
    }

    @Test
    void numbersInARefusedConcatenationAreCharged() {
        long bytes = allocatedByRefusedConcatenation(1.0) - allocatedByRefusedConcatenation(LuaString.of("1"));

        assertTrue(bytes > 100 * LuaString.OBJECT_OVERHEAD_BYTES, bytes + " bytes for 100 numbers");
    }

    private long allocatedByRefusedConcatenation(Object part) {
        var text = "local long, part = ... return long" + " .. part".repeat(100);
        var run = new LuaRun(globals, 1 << 20);

        var results = LuaCalls.call(
                run, pcall, Scripts.compile(text).createMainClosure(run), LuaString.wrap(new byte[1 << 20]), part);

        assertEquals(LuaString.of("not enough memory"), results[1]);
        return run.totalAllocatedBytes();
    }

    /// Measures only the last of three calls, so that shared constants do not count.
    private void check(HostCall call) {
        var arguments = new @Nullable Object[call.argumentCount() - 1];
        for (int i = 0; i < arguments.length; i++) {
            arguments[i] = call.at(i + 2);
        }
        var run = new LuaRun(globals, LuaRun.DEFAULT_MEMORY_BYTES_MAX);
        var kept = new ArrayList<LuaFunction>();
        long before = 0;
        long after = 0;
        long holderBytes = 0;
        for (int i = 0; i < 3; i++) {
            var holder = new HostFunction(_ -> {}, LuaCalls.call(run, pcall, arguments));
            kept.add(holder);
            holderBytes += holder.heapBytes();
            before = after;
            after = LuaRun.reachableBytesOf(kept, Long.MAX_VALUE) - holderBytes - run.totalAllocatedBytes();
        }
        unchargedBytes.merge(call.stringArgument(1).toString(), after - before, Math::max);
    }
}
