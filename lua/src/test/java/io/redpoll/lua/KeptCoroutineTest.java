package io.redpoll.lua;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class KeptCoroutineTest {
    @Test
    void coroutineOfAStoppedRunIsDeadInTheNextRun() throws LuaSyntaxError {
        var globals = new LuaTable();
        var first = new LuaRun(globals);
        BaseLibrary.install(first, globals);
        globals.put(first, "stop", new HostFunction(call -> call.run().stop()));
        var code = LuaCode.compile(LuaString.of("""
                if kept then return coroutine.status(kept) end
                kept = coroutine.create(function() stop() while true do end end)
                coroutine.resume(kept)"""), "@test");
        assertThrows(LuaStopped.class, () -> code.execute(first));
        var second = new LuaRun(globals);
        assertEquals(LuaString.of("dead"), code.execute(second)[0]);
    }
}
