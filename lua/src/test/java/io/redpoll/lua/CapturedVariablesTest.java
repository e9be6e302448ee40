package io.redpoll.lua;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class CapturedVariablesTest {
    private static List<LuaFunction> keeping(int tables) {
        var code = Scripts.compile(
                "local t = {} for i = 1, " + tables + " do t[i] = {} end return function() return t end");
        var run = Scripts.run();
        return List.of((LuaFunction) Objects.requireNonNull(code.execute(run)[0]));
    }

    @Test
    void tooManyTablesCountAsChanged() {
        assertTrue(new CapturedVariables(keeping(1_000)).areUnchanged());
        assertFalse(new CapturedVariables(keeping(20_000)).areUnchanged());
    }

    @Test
    void capturedIteratorCountsAsChanged() {
        var run = Scripts.run();
        var code = Scripts.compile("local words = ('a b'):gmatch('%a') return function() return words() end");
        var function = (LuaFunction) Objects.requireNonNull(code.execute(run)[0]);

        assertFalse(new CapturedVariables(List.of(function)).areUnchanged());
    }

    @Test
    void reachableBytesAreCountedOnlyUpToTheLimit() {
        var functions = keeping(20_000);

        assertTrue(
                LuaRun.reachableBytesOf(functions, 100_000) < LuaRun.reachableBytesOf(functions, Long.MAX_VALUE) / 2);
    }
}
