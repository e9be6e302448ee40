package io.redpoll.lua;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Harmful scripts: they can be stopped at any point, and use no more than their memory limit.
final class LuaBoundsTest {
    private static final long MEMORY_MAX = 8L << 20;

    @ParameterizedTest
    @Timeout(30)
    @ValueSource(
            strings = {
                "while true do end",
                "repeat until false",
                "for i = 1, math.huge do end",
                "for i = 2, 1, 0 do end",
                "local function f() return f() end f()",
                "local function f() f() end while true do pcall(f) end",
                "while true do pcall(error) end",
                "while true do xpcall(error, error) end",
                "while true do local ok = pcall(function() while true do end end) end",
                "local t = setmetatable({}, {__index = function(t, k) return t[k + 1] end}) while true do pcall(function() return t[1] end) end",
                "local t = setmetatable({}, {__lt = function() while true do end end}) return t < t",
                "return setmetatable({}, {__index = function(t, k) if k > 0 then return t[k - 1], t[k - 1] end end})[90]",
                "for k in function() return 1 end do end",
                "for k in pairs({1, 2, 3}) do while true do end end",
                "coroutine.wrap(function() while true do end end)()",
                "local co = coroutine.wrap(function() while true do coroutine.yield() end end) while true do co() end",
                "while true do local co = coroutine.create(function() error('x') end) coroutine.resume(co) end",
                "table.sort({1, 2, 3, 4, 5}, function() while true do end end)",
                "string.gsub('x', 'x', function() while true do end end)",
                "string.find(string.rep('a', 100), string.rep('a?', 100) .. string.rep('a', 100) .. 'b')",
                "string.find(string.rep('a', 10000), string.rep('.-', 50) .. 'b')",
                "local a = string.rep('a', 1000):rep(1000) a:rep(20):find(a:rep(10) .. 'b', 1, true)",
                "while true do string.rep('x', 1000000) end",
                "while true do loadstring('return 1')() end",
                "while true do local t = {} for i = 1, 1000 do t[i] = i end table.concat(t) end",
                "local t = {} for i = 1, 100000 do t[i] = i % 7 end while true do table.sort(t) end",
                "local s = '' while true do s = s .. 'x' if #s > 1000 then s = '' end end",
            })
    void endlessScriptsAreStopped(String source) throws InterruptedException {
        var run = Scripts.run();
        Stopping.assertStopped(run, source);
    }

    /// The number of the last group of 50 items has the bits of a LOADNIL.
    @Test
    void nilLocalsDoNotCorruptAHugeTableConstructor() {
        var source = "local t = {" + "1,".repeat(819_301) + "} local a, b return #t, t[819301]";

        assertEquals("819301 1", Scripts.eval(source));
    }

    @Test
    void tooManyNestedFunctionsAreRefused() {
        var source = "local f " + "f = function() end ".repeat(Op.OPERAND_BX_MAX + 2);

        assertEquals("error: user_script:1: constant table overflow", Scripts.eval(source));
    }

    /// With keys that collide, one rehash can take minutes.
    @Test
    void stoppedRehashKeepsTheTableEntries() {
        var run = Scripts.run();
        var table = new LuaTable();
        for (int i = 0; i < 64; i++) {
            table.setSlot(table.findOrAddSlot(run, i + 0.5), true);
        }
        run.stop();

        assertThrows(LuaStopped.class, () -> table.findOrAddSlot(run, -0.5));

        for (int i = 0; i < 64; i++) {
            assertEquals(true, table.valueAt(table.slotOf(i + 0.5)));
        }
    }

    /// A short function is compiled on the way down, and a long one is not.
    @ParameterizedTest
    @Timeout(20)
    @ValueSource(ints = {30, 10_000})
    void runCanBeStoppedWhileDeepRecursionUnwinds(int comparisons) throws InterruptedException {
        var function = "local function f(d, s, t) if d > 0 then f(d - 1, s, t) end "
                + "if s == t then end ".repeat(comparisons) + "end";
        var calls = " for i = 1, 100 do f(100, 1, 1) end local k = ('x'):rep(2000) f(16000, k:rep(4000), k:rep(4000))";

        Stopping.assertStopped(Scripts.run(), function + (comparisons < 100 ? calls : calls.replace("100 do", "0 do")));
    }

    @ParameterizedTest
    @Timeout(60)
    @ValueSource(
            strings = {
                "local t = {} while true do t[#t + 1] = {} end",
                "local t = {} while true do t[#t + 1] = #t end",
                "local t = {} local i = 0 while true do i = i + 1 t['k' .. i] = i end",
                "local s = 'x' while true do s = s .. s end",
                "return string.rep('x', 2 ^ 30)",
                "local t = {} while true do t[#t + 1] = string.rep('x', 100000) end",
                "local t = {} while true do t[#t + 1] = function() return t end end",
                "local t = {} while true do t[#t + 1] = coroutine.create(function() end) end",
                "local t = {} for i = 1, 1e9 do t = {t} end",
                "local t = {} while true do t[#t + 1] = coroutine.wrap(function() coroutine.yield() end) t[#t]() end",
                "local s = string.rep('x', 1000) while true do s = s:gsub('x', 'xx') end",
                "local t = {} for i = 1, 200 do t[i] = string.rep('x', 1000000) end return table.concat(t)",
            })
    void memoryIsBounded(String source) {
        var result = Scripts.eval(Scripts.run(MEMORY_MAX), source);
        assertTrue(result.endsWith("not enough memory") || result.endsWith("stack overflow"), "but it gave " + result);
    }

    @ParameterizedTest
    @Timeout(60)
    @ValueSource(
            strings = {
                "pcall(error, s)",
                "pcall(function() error(s) end)",
                "pcall(assert, false, s)",
                "pcall(function() return _G[s] end)",
                "pcall(collectgarbage, s)",
                "coroutine.resume(coroutine.create(function() error(s) end))",
                "xpcall(function() error(s) end, function(message) return message end)",
                "xpcall(error, function(message) if not message then error(s) end return message end)",
                "load(function() error(s) end)",
            })
    void errorMessagesCountAsMemory(String call) {
        assertEquals(
                "true",
                Scripts.eval(
                        Scripts.run(MEMORY_MAX),
                        "local s, kept, length = string.rep('x', 1000000), {}, 0 for i = 1, 20 do local _, message = "
                                + call
                                + " kept[i] = message length = length + #message end return length < 8000000"));
    }

    @Test
    @Timeout(60)
    void garbageDoesNotCountAsMemory() {
        assertEquals(
                "done",
                Scripts.eval(
                        Scripts.run(MEMORY_MAX),
                        "for i = 1, 200 do local s = string.rep('x', 1000000) end"
                                + " for i = 1, 100000 do local t = {1, 2, 3, {}} end return 'done'"));
    }

    @Test
    @Timeout(60)
    void garbageOfFailedCallsDoesNotCountAsMemory() {
        assertEquals(
                "false true",
                Scripts.eval(
                        Scripts.run(MEMORY_MAX),
                        "local ok = pcall(function() local t = {} while true do t[#t + 1] = {} end end)"
                                + " return ok, #string.rep('x', 8000000) == 8000000"));
    }

    @ParameterizedTest
    @Timeout(60)
    @ValueSource(
            strings = {
                "local function f() return pcall(f) end return f()",
                "local function f() return coroutine.wrap(f)() end return pcall(f)",
                "local t = setmetatable({}, {__index = function(t, k) return t[k] end}) return pcall(function() return t.x end)",
                "local t = {} t = setmetatable(t, {__index = t}) return pcall(function() return t.x end)",
                "local function f() return string.gsub('x', 'x', f) end return pcall(f)",
                "local function f() table.sort({1, 2}, f) end return pcall(f)",
                "return pcall(loadstring, string.rep('(', 100000) .. '1' .. string.rep(')', 100000))",
                "return loadstring('return ' .. string.rep('{', 100000))",
                "return loadstring(string.rep('do ', 1000) .. string.rep('end ', 1000))",
                "return loadstring('return ' .. string.rep('-', 1000, ' ') .. '1')",
                "return pcall(unpack, {}, 1, 1e8)",
                "return pcall(string.byte, string.rep('x', 100000), 1, -1)",
                "return loadstring('local ' .. string.rep('a,', 300) .. 'a')",
                "return string.dump == nil or pcall(string.dump, function() end)",
                "return loadstring('\\27Lua')",
                "local function f() error(setmetatable({}, {__tostring = f})) end return pcall(tostring, f)",
            })
    void deepNestingIsAnOrdinaryError(String source) {
        Scripts.eval(Scripts.run(), source);
    }

    @Test
    void stoppedRunStaysStopped() {
        var run = Scripts.run();
        run.stop();
        var code = Scripts.compile("for i = 1, 2 do end return 1");
        assertThrows(LuaStopped.class, () -> code.execute(run));
        assertThrows(LuaStopped.class, () -> code.execute(run));
    }

    @Test
    void interruptActionRunsOnTheThreadOfTheRun() {
        var run = Scripts.run();
        var threads = new Thread[1];
        run.runAtNextCheckpoint(() -> threads[0] = Thread.currentThread());
        Scripts.compile("for i = 1, 2 do end").execute(run);
        assertEquals(Thread.currentThread(), threads[0]);
    }

    @Test
    void hostFunctionsInCoroutinesRunOnTheThreadOfTheRun() {
        var globals = Scripts.globals();
        globals.setReadonly(false);
        var threads = new Thread[1];
        globals.put(LuaRun.unlimitedForSetup(), "host", new HostFunction(call -> threads[0] = Thread.currentThread()));
        var run = new LuaRun(globals);
        Scripts.compile("coroutine.wrap(function() host() end)()").execute(run);
        assertEquals(Thread.currentThread(), threads[0]);
    }

    /// Compilation cannot be stopped, so its time must be proportional to the length of the source.
    @Test
    @Timeout(20)
    void longSourcesCompileInLinearTime() {
        var locals = new StringBuilder();
        for (int depth = 0; depth < 190; depth++) {
            locals.append("local function f() local ").append("a,".repeat(150)).append("a ");
        }
        for (var text : List.of(
                "return ''" + "or''".repeat(120_000),
                "return ''" + "and''".repeat(120_000),
                "if x then " + "elseif x then ".repeat(60_000) + "end",
                "while x do " + "if x then break end ".repeat(50_000) + "end",
                locals + "x=x ".repeat(200_000) + "end ".repeat(190))) {
            try {
                LuaCode.compile(LuaString.of(text), "@text");
            } catch (LuaSyntaxError tooLong) {
                // A syntax error is fine too: only the time matters.
            }
        }
    }

    @Test
    void syntaxErrorQuotesOnlyTheStartOfALongToken() {
        var text = LuaString.of("\"" + "x".repeat(1 << 20) + "\"");

        var error = assertThrows(LuaSyntaxError.class, () -> LuaCode.compile(text, "@text"));

        assertTrue(error.text().length() < LuaString.EXCERPT_BYTES_MAX + 100);
    }

    @Test
    void resizingATableDoesNotBypassTheMemoryLimit() {
        assertOutOfMemory("""
                local t = {}
                for i = 1, 2e5 do t[1] = 1 t[2] = 1 t[1] = nil t[2] = nil t.x = 1 t.x = nil end
                return #string.rep('x', 2e6)""");
    }

    private static void assertOutOfMemory(String source) {
        assertEquals("error: not enough memory", Scripts.eval(Scripts.run(1 << 20), source));
    }

    @Test
    void countingMemoryKeepsTheValuesOfATableConstructor() {
        assertEquals("kept", Scripts.eval(Scripts.run(1 << 20), """
                local all = {}
                for i = 1, 5000 do all[i] = i end
                for i = 1, 50 do assert(({unpack(all)})[5000]) end
                return 'kept'"""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "string.gsub(('x'):rep(2e5), ('('):rep(32) .. '.*' .. (')'):rep(32), function() end)",
                "cmsgpack.unpack('\\129\\192\\220\\1\\0' .. ('\\220\\1\\0' .. ('\\144'):rep(256)):rep(256))",
                "local t = {} for i = 1, 16000 do t[i] = cjson.new().encode end",
                "local t = {} for i = 1, 32000 do t[i] = type(i) end",
                "local t = {} for i = 1, 8000 do t[i] = loadstring('') end",
                "local s = ('x'):rep(7e3) local function f(n, ...) if n > 0 then f(n - 1, s:byte(1, -1)) end end f(9)",
            })
    void valuesThatLibraryFunctionsCreateCountAsMemory(String source) {
        assertOutOfMemory(source);
    }

    @ParameterizedTest
    @ValueSource(strings = {"assert(false, s)", "cjson.encode_keep_buffer(s)"})
    void stringsCopiedIntoErrorsCountAsMemory(String call) {
        assertOutOfMemory("local s = ('x'):rep(4e5) " + call);
    }

    @Test
    void nestedFunctionsCannotMultiplyTheSizeOfTheCode() {
        assertOutOfMemory("""
                local names = 'a'
                for i = 1, 59 do names = names .. ',a' .. i end
                local nested = ('function a()'):rep(150) .. 'return ' .. names .. (' end '):rep(150)
                return loadstring('local ' .. names .. ' ' .. nested:rep(6), '=text')""");
    }

    @Test
    void cachedVariableNamesCountAsCompilerMemory() {
        assertOutOfMemory("""
                local names = 'a'
                for i = 1, 500 do names = names .. ',a' .. i end
                loadstring(('function a()'):rep(150) .. 'return {' .. names .. '}' .. (' end'):rep(150))""");
    }

    @Test
    void denseCodeCountsAsMemory() {
        assertOutOfMemory("loadstring('return a' .. ('<a'):rep(14000))");
    }

    @Test
    void functionIsInterpretedWhileClassesTakeTooMuchMemory() {
        var function = Scripts.compile("return 1").mainProfile;
        var charge = HotFunctions.chargeClassMemory(Object.class, HotFunctions.COMPILED_CLASS_BYTES_MAX);
        try {
            HotFunctions.compile(function, 0, 0);
        } finally {
            charge.clean();
        }

        assertNull(function.compiledFunction);
    }

    @Test
    void repeatableRunHidesTheSignOfNan() {
        var run = Scripts.run();
        run.makeRepeatable();

        assertEquals("nannan", Scripts.eval(run, "local nan = 0 / 0 return nan .. -nan"));
        var formats = "local nan = 0 / 0 return ('%s %s %f %f'):format(nan, -nan, nan, -nan)";
        assertEquals("nan nan nan nan", Scripts.eval(run, formats));
    }

    @ParameterizedTest
    @ValueSource(strings = {"return %s ^ %s == %s", "local a = %s return a ^ %s == %s", "return '%s' ^ %s == %s"})
    void repeatableRunComputesPowEquallyOnAllProcessors(String comparison) {
        var run = Scripts.run();
        run.makeRepeatable();

        for (int i = 1; i <= 300; i++) {
            double base = 1 + i / 7.0;
            double exponent = i / 13.0;
            var source = comparison.formatted(base, exponent, StrictMath.pow(base, exponent));
            assertEquals("true", Scripts.eval(run, source), source);
        }
    }

    @Test
    void repeatableRunFreesValuesOverwrittenByNumbers() {
        var run = Scripts.run(MEMORY_MAX);
        run.makeRepeatable();

        assertEquals("100", Scripts.eval(run, """
                local function nest(depth, text)
                    local copy = text .. 'x'
                    copy = 1
                    return depth == 0 and 0 or nest(depth - 1, text) + copy
                end
                for i = 1, 2e6 do nest(0, '') end
                return nest(100, ('x'):rep(2e5))"""));
    }

    @Test
    void replacedStackKeepsNoValuesAlive() {
        var coroutine = new Coroutine(Scripts.run());
        coroutine.push(LuaString.EMPTY);
        var old = coroutine.stack;

        coroutine.reserveStack(old.length);

        assertNull(old[1]);
    }

    @Test
    void stoppedResizeOfATableFreesNoMemory() {
        var table = new LuaTable(LuaRun.unlimitedForSetup(), 1_000, 0);
        table.put(LuaRun.unlimitedForSetup(), 1_000, LuaString.EMPTY);
        var run = Scripts.run();
        long before = run.totalAllocatedBytes();
        run.stop();

        assertThrows(LuaStopped.class, () -> table.resize(run, 0, 1));

        assertEquals(before, run.totalAllocatedBytes());
    }

    /// An open variable would let a library keep the whole run alive.
    @ParameterizedTest
    @ValueSource(strings = {"body()", "coroutine.wrap(body)()"})
    void upvaluesAreClosedIfRunStopsWhileChargingItsError(String call) {
        var run = Scripts.run(MEMORY_MAX);
        var kept = new ArrayList<LuaClosure>();
        var fail = new HostFunction(host -> {
            kept.add((LuaClosure) Objects.requireNonNull(host.at(1)));
            run.charge(MEMORY_MAX - run.usedBytes());
            run.stop();
            throw new LuaError("failed");
        });
        var source = "local fail = ... local function body() local x fail(function() return x end) end " + call;

        assertThrows(LuaStopped.class, () -> Scripts.compile(source).execute(run, fail));

        assertNull(kept.getFirst().upvalues[0].owningCoroutine());
    }

    @Test
    void errorValueCountsAsMemoryWhileItsHandlerRuns() {
        assertEquals("not enough memory", Scripts.eval(Scripts.run(1 << 20), """
                local text, depth = ('x'):rep(1e5), 0
                local function nest(message)
                    message = nil
                    depth = depth + 1
                    return depth == 20 and 'all fit' or select(2, xpcall(function() error(text) end, nest))
                end
                return nest()"""));
    }

    /// Each call stores all numbers that are read later.
    @Test
    void compilationOfAnOversizedFunctionStopsEarly() {
        var names = IntStream.range(0, 100).mapToObj(i -> "v" + i).collect(Collectors.joining(","));
        var function = Scripts.compile(
                        "local f," + names + " = nil" + ",1".repeat(100) + " f" + "()".repeat(700) + " return " + names)
                .mainProfile
                .prototype;
        assertNotNull(FunctionCompiler.compile(
                Scripts.compile("for i = 1, 9 do end for i = 1, 9 do end").mainProfile.prototype));
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        assertNull(FunctionCompiler.compile(function));
        long bytes = threads.getCurrentThreadAllocatedBytes() - before;
        assertTrue(bytes < 2 << 20, bytes + " bytes");
    }

    @ParameterizedTest
    @EnumSource(names = {"COMPILED", "LOOPS_COMPILED"})
    void pausedCompiledLoopsContinueInTheInterpreter(Scripts.Form form) {
        var code = form.of(Scripts.compile("""
                local step, sum = ..., 0
                local function add(i) local n, j = 0, 0 while j < 4 do step() j = j + 1 n = n + i * j end return n end
                for i = 1, 3 do sum = sum + add(i) end
                return sum"""));
        var run = Scripts.run();
        var depths = new ArrayList<Integer>();
        var step = new HostFunction(_ -> {
            depths.add(run.compiledCallDepth);
            LuaCode.setCompiledFunctionsPaused(depths.size() > 5);
        });

        try {
            assertEquals(60.0, code.execute(run, step)[0]);
        } finally {
            LuaCode.setCompiledFunctionsPaused(false);
        }

        assertEquals(List.of(2, 1, 1, 0, 0, 0, 0), depths.subList(5, depths.size()));
    }
}
