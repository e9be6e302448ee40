package io.redpoll.node.scripting;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.lua.LuaStopped;
import io.redpoll.lua.LuaString;
import org.junit.jupiter.api.Test;

class FunctionLibraryTest {
    @Test
    void functionThatWaitsForItsLibraryCanBeKilled() throws InterruptedException {
        var engine = new ScriptEngine(new ScriptGlobals("7.2.4"), new RunningScripts().newSlot());
        var text = LuaString.of("#!lua name=lib\nredis.register_function('f', function() end)");
        var library = LibraryLoader.loadAccepted(text, engine);
        var endless = engine.functionRun(1 << 20);
        Thread.ofPlatform().start(() -> library.awaitTurn(endless)).join();
        var waiting = engine.functionRun(1 << 20);

        waiting.stop();

        assertThrows(LuaStopped.class, () -> library.awaitTurn(waiting));
    }
}
