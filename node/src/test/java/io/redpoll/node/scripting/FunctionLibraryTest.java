package io.redpoll.node.scripting;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.lua.LuaStopped;
import io.redpoll.lua.LuaString;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.memory.Allocations;
import org.junit.jupiter.api.Test;

class FunctionLibraryTest {
    private final ScriptEngine engine =
            new ScriptEngine(new ScriptGlobals(Dialect.COMMON), new RunningScripts().newThreadSlot());

    @Test
    void longDescriptionIsNotDecoded() {
        int descriptionBytes = 8 << 20;
        var text =
                LuaString.of("#!lua name=lib\nredis.register_function{function_name = 'f', callback = function() end,"
                        + " description = ('\\196\\128aa'):rep(" + descriptionBytes / 4 + ")}");
        LibraryLoader.loadReplicatedOrReplayed(text, engine); // loads classes

        long bytes = Allocations.bytesOf(() -> LibraryLoader.loadReplicatedOrReplayed(text, engine));

        assertTrue(bytes < 2L * descriptionBytes, bytes + " bytes");
    }

    @Test
    void functionThatWaitsForItsLibraryCanBeKilled() throws InterruptedException {
        var text = LuaString.of("#!lua name=lib\nredis.register_function('f', function() end)");
        var library = LibraryLoader.loadReplicatedOrReplayed(text, engine);
        var endless = engine.newFunctionRun(1 << 20);
        Thread.ofPlatform().start(() -> library.acquireLock(endless)).join();
        var waiting = engine.newFunctionRun(1 << 20);

        waiting.stop();

        assertThrows(LuaStopped.class, () -> library.acquireLock(waiting));
    }
}
