package io.redpoll.node;

import io.redpoll.node.command.Family;
import io.redpoll.node.config.ScriptConfig;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.dispatch.LongCommands;
import io.redpoll.node.persistence.FunctionPayload;
import io.redpoll.node.scripting.EvalCommands;
import io.redpoll.node.scripting.FunctionCommands;
import io.redpoll.node.scripting.Functions;
import io.redpoll.node.scripting.LibraryStorage;
import io.redpoll.node.scripting.ScriptCache;
import io.redpoll.node.scripting.Scripts;
import java.util.List;
import java.util.function.LongSupplier;

/// The parts that run Lua scripts and functions.
final class ScriptingParts implements AutoCloseable {
    private final Scripts scripts;
    private final Functions functions = new Functions();
    private final ScriptCache cache;
    private final EvalCommands evalCommands;
    private final FunctionCommands functionCommands;

    ScriptingParts(Core core, LongCommands longCommands) {
        var config = core.config();
        var timer = core.timer();
        scripts = new Scripts(
                longCommands,
                timer,
                () -> ScriptConfig.of(config).busyReplyThresholdMs(),
                ServerConfig.dialect(config).reportedRedisVersion());
        cache = new ScriptCache(core.counters().evictedScripts);
        LongSupplier memoryBytesMax = () -> ScriptConfig.of(config).memoryBytesMax();
        evalCommands = new EvalCommands(scripts, cache, memoryBytesMax);
        functionCommands = new FunctionCommands(
                scripts, functions, FunctionPayload::encode, FunctionPayload::forEachLibrary, memoryBytesMax, timer);
    }

    /// Saves the libraries of functions in snapshots, and loads them.
    LibraryStorage createLibraryStorage() {
        return new LibraryStorage(scripts, functions);
    }

    Scripts scripts() {
        return scripts;
    }

    Functions functions() {
        return functions;
    }

    ScriptCache cache() {
        return cache;
    }

    List<Family> commandFamilies() {
        return List.of(evalCommands, functionCommands);
    }

    @Override
    public void close() {
        scripts.close();
    }
}
