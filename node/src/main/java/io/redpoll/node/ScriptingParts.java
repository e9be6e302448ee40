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
    private final Scripts scriptRunner;
    private final Functions functionRegistry = new Functions();
    private final ScriptCache scriptCache;
    private final EvalCommands evalCommands;
    private final FunctionCommands functionCommands;

    ScriptingParts(Core core, LongCommands longRunningCommands) {
        var config = core.config();
        var timer = core.timerExecutor();
        scriptRunner = new Scripts(
                longRunningCommands,
                timer,
                () -> ScriptConfig.of(config).busyReplyThresholdMs(),
                ServerConfig.dialect(config));
        scriptCache = new ScriptCache(core.counters().evictedScripts);
        LongSupplier memoryBytesMax = () -> ScriptConfig.of(config).memoryBytesMax();
        evalCommands = new EvalCommands(scriptRunner, scriptCache, memoryBytesMax);
        functionCommands = new FunctionCommands(
                scriptRunner,
                functionRegistry,
                FunctionPayload::encode,
                FunctionPayload::forEachLibrary,
                memoryBytesMax,
                timer);
    }

    /// Saves the libraries of functions in snapshots, and loads them.
    LibraryStorage createLibraryStorage() {
        return new LibraryStorage(scriptRunner, functionRegistry);
    }

    Scripts scriptRunner() {
        return scriptRunner;
    }

    Functions functionRegistry() {
        return functionRegistry;
    }

    ScriptCache scriptCache() {
        return scriptCache;
    }

    List<Family> commandFamilies() {
        return List.of(evalCommands, functionCommands);
    }

    @Override
    public void close() {
        scriptRunner.close();
    }
}
