package io.redpoll.lua;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.lua.library.Libraries;
import io.redpoll.lua.library.RandomSequence;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The examples for embedding the engine in its README.
final class EmbeddingTest {
    @Test
    void readmeExampleWorks() throws LuaSyntaxError {
        var setUp = LuaRun.unlimitedForSetup();
        var globals = new LuaTable();
        BaseLibrary.install(setUp, globals);
        var strings = Libraries.install(setUp, globals, new RandomSequence());
        globals.put(
                setUp, "greet", new HostFunction(call -> call.push(LuaString.of("hello, " + call.stringArgument(1)))));
        var code = LuaCode.compile(LuaString.of("return greet(...):upper()"), "@example");

        var run = new LuaRun(globals.copy(), LuaRun.DEFAULT_MEMORY_BYTES_MAX);
        run.setStringMetatable(strings);
        var results = code.execute(run, LuaString.of("world"));

        assertArrayEquals(new Object[] {LuaString.of("HELLO, WORLD")}, results);
    }

    @Test
    void hostCanReplaceReadOnlyGlobal() {
        var setUp = LuaRun.unlimitedForSetup();
        var globals = new LuaTable();
        BaseLibrary.install(setUp, globals);
        globals.put(setUp, "words", LuaTable.of(setUp, new Object[0]));
        globals.setReadonly(true);
        var run = new LuaRun(globals);
        globals.replaceExistingValue(
                LuaString.of("words"), LuaTable.of(run, new Object[] {LuaString.of("a"), LuaString.of("b")}));

        assertEquals("a2", Scripts.eval(run, "return words[1] .. #words"));
        assertThrows(LuaError.class, () -> Scripts.compile("words = {}").execute(run));
    }

    @Test
    void errorHasSourceAndLine() {
        var run = Scripts.run();
        var code = Scripts.compile("local x\n\nerror({code = 1})");
        var error = assertThrows(LuaError.class, () -> code.execute(run));
        assertEquals("@user_script", error.chunkName());
        assertEquals(3, error.line());
    }

    @Test
    void pcallWithoutArgumentsFails() {
        var run = Scripts.run();
        var error = assertThrows(
                LuaError.class, () -> Scripts.compile("return pcall()").execute(run));
        assertEquals("user_script:1: bad argument #1 to 'pcall' (value expected)", error.getMessage());
    }

    @Test
    void runIsUsableAfterAnError() {
        var run = Scripts.run();
        assertThrows(
                LuaError.class,
                () -> Scripts.compile("local t = {} return t.x.y").execute(run));
        assertEquals("1", Scripts.eval(run, "return 1"));
    }

    @Test
    void codeIsSharedByRunsOfSeveralThreads() throws InterruptedException {
        var code = Scripts.compile(
                "local n = 0 for i = 1, 20000 do n = n + (function(x) return x % 7 end)(i) end return n");
        var results = new @Nullable Object[4];
        var threads = new Thread[results.length];
        for (int i = 0; i < threads.length; i++) {
            int index = i;
            threads[i] = Thread.ofPlatform().start(() -> {
                var run = Scripts.run();
                results[index] = code.execute(run)[0];
            });
        }
        for (var thread : threads) {
            thread.join();
        }
        for (var result : results) {
            assertEquals(59998.0, result);
        }
    }

    @Test
    void loopThatBecomesHotComputesTheSameResult() {
        assertEquals(
                "50005000 5000 10000",
                Scripts.eval("local n, m, t = 0, 0, {} for i = 1, 10000 do n = n + i if i % 2 == 0 then m = m + 1 end"
                        + " t[i] = i end return n, m, #t"));
    }

    @Test
    void coroutinesYieldOutOfCompiledFunctions() {
        String source = "local function inner(i) local x = i * 2 local y = coroutine.yield(x) return x + y end"
                + " local co = coroutine.wrap(function() local sum = 0 for i = 1, 3 do sum = sum + inner(i) end"
                + " return sum end) return co(), co(10), co(20), co(30)";
        assertEquals(
                "2 4 6 72",
                Scripts.evalBytes(Scripts.run(), LuaString.of(source), Scripts.Form.COMPILED)
                        .toString());
        assertEquals("2 4 6 72", Scripts.eval(source));
    }
}
