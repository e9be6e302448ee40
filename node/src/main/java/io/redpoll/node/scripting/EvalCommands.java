package io.redpoll.node.scripting;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ALLOW_BUSY;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.MAY_REPLICATE;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.NO_MANDATORY_KEYS;
import static io.redpoll.node.command.Flag.SKIP_MONITOR;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.lua.LuaRun;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.Handler;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.OffloadException;
import io.redpoll.node.command.ScriptFlags;
import io.redpoll.node.error.CommandException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// EVAL and its variants, and SCRIPT.
public final class EvalCommands implements Family {
    private static final int SHA1_HEX_LENGTH = 40;

    private final Scripts scriptRunner;
    private final ScriptCache scriptCache;
    private final LongSupplier scriptMemoryBytesMax;

    /// @param scriptMemoryBytesMax bytes that a script may use
    public EvalCommands(Scripts scriptRunner, ScriptCache scriptCache, LongSupplier scriptMemoryBytesMax) {
        this.scriptRunner = scriptRunner;
        this.scriptCache = scriptCache;
        this.scriptMemoryBytesMax = scriptMemoryBytesMax;
    }

    @Override
    public Group group() {
        return Group.SCRIPTING;
    }

    final Command eval = runs(
                    "eval script numkeys [key [key ...]] [arg [arg ...]]",
                    NOSCRIPT,
                    SKIP_MONITOR,
                    MAY_REPLICATE,
                    NO_MANDATORY_KEYS,
                    STALE)
            .does("Runs a Lua script.")
            .since("2.6.0", "Depends on the script.")
            .keyAccess(KeyAccess.EXCHANGES)
            .scriptFlagsFoundBy(EvalCommands::flagsOfScriptText)
            .preparedBy(call -> precompileIfLong(call, false))
            .by(this::eval);

    /// Replies with what the script returns.
    void eval(Call call) {
        runScript(call, findOrCompile(call), false);
    }

    final Command evalRo = reads(
                    "eval_ro script numkeys [key [key ...]] [arg [arg ...]]",
                    NOSCRIPT,
                    SKIP_MONITOR,
                    NO_MANDATORY_KEYS,
                    STALE)
            .does("Runs a read-only Lua script.")
            .since("7.0.0", "Depends on the script.")
            .scriptFlagsFoundBy(EvalCommands::flagsOfScriptText)
            .preparedBy(call -> precompileIfLong(call, true))
            .by(this::evalRo);

    /// Replies with what the script returns.
    void evalRo(Call call) {
        runScript(call, findOrCompile(call), true);
    }

    final Command evalsha = runs(
                    "evalsha sha1 numkeys [key [key ...]] [arg [arg ...]]",
                    NOSCRIPT,
                    SKIP_MONITOR,
                    MAY_REPLICATE,
                    NO_MANDATORY_KEYS,
                    STALE)
            .does("Runs a cached Lua script by its SHA1.")
            .since("2.6.0", "Depends on the script.")
            .keyAccess(KeyAccess.EXCHANGES)
            .scriptFlagsFoundBy(this::flagsOfCachedScript)
            .by(this::evalsha);

    /// Replies with what the script returns.
    void evalsha(Call call) {
        runScript(call, requireCachedScript(call), false);
    }

    final Command evalshaRo = reads(
                    "evalsha_ro sha1 numkeys [key [key ...]] [arg [arg ...]]",
                    NOSCRIPT,
                    SKIP_MONITOR,
                    NO_MANDATORY_KEYS,
                    STALE)
            .does("Runs a cached, read-only Lua script by its SHA1.")
            .since("7.0.0", "Depends on the script.")
            .scriptFlagsFoundBy(this::flagsOfCachedScript)
            .by(this::evalshaRo);

    /// Replies with what the script returns.
    void evalshaRo(Call call) {
        runScript(call, requireCachedScript(call), true);
    }

    /// If the script is long and not cached yet, compiles it on a worker thread, before any lock is taken. A short
    /// script takes less time to compile than the switch to another thread.
    private Handler precompileIfLong(Call call, boolean isReadOnly) {
        var source = call.at(1);
        if (source.length() <= ScriptCache.EVENT_LOOP_COMPILE_BYTES_MAX) {
            return call.command().handler;
        }
        var cached = scriptCache.findBySource(call, source);
        if (cached == null && call.mayMoveToWorker()) {
            call.control().sendToMonitors(call);
            throw OffloadException.INSTANCE;
        }
        var script = cached == null ? scriptCache.findOrCompile(call, source) : cached;
        return running -> runScript(running, script, isReadOnly);
    }

    private static ScriptFlags flagsOfScriptText(Call call) {
        try {
            return ScriptCache.parseFlags(call.at(1));
        } catch (CommandException e) {
            return ScriptFlags.UNDECLARED; // the command reports the error when it runs
        }
    }

    private ScriptFlags flagsOfCachedScript(Call call) {
        var script = scriptCache.findBySha(call.at(1));
        return script == null ? ScriptFlags.UNDECLARED : script.flags;
    }

    private Script findOrCompile(Call call) {
        ScriptArguments.parseKeyCount(call); // its error comes first
        return scriptCache.findOrCompile(call, call.at(1));
    }

    private Script requireCachedScript(Call call) {
        var script = scriptCache.findBySha(call.at(1));
        if (script == null) {
            if (call.at(1).length() == SHA1_HEX_LENGTH) {
                ScriptArguments.parseKeyCount(call); // its error comes first
            }
            throw CommandException.NO_SCRIPT;
        }
        return script;
    }

    private void runScript(Call call, Script script, boolean isReadOnly) {
        int keyCount = ScriptArguments.parseKeyCount(call);
        ScriptArguments.requireWithinMemoryLimit(call, scriptMemoryBytesMax.getAsLong());
        script.markUsed();
        scriptRunner.run(call, script.sha1Hex, script.flags, isReadOnly, script.runHistory, new Scripts.Body() {
            @Override
            public boolean isFunction() {
                return false;
            }

            @Override
            public LuaRun createRun(ScriptEngine engine) {
                return engine.newScriptRun(
                        scriptMemoryBytesMax.getAsLong(),
                        ScriptArguments.toLuaStrings(call, 3, 3 + keyCount),
                        ScriptArguments.toLuaStrings(call, 3 + keyCount, call.count()));
            }

            @Override
            public @Nullable Object[] run(LuaRun run) {
                return script.compiledCode.execute(run);
            }
        });
    }

    final Command script = declareContainer("script")
            .does("Commands for cached scripts.")
            .since("2.6.0", "Depends on the subcommand.")
            .asContainer();

    final Command scriptLoad = runs("script|load script", NOSCRIPT, STALE)
            .does("Stores a script for EVALSHA.")
            .since("2.6.0", "O(N), N being the length of the script.")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::scriptLoad);

    /// Replies with the SHA1.
    void scriptLoad(Call call) {
        if (call.at(2).length() > ScriptCache.EVENT_LOOP_COMPILE_BYTES_MAX) {
            call.expectWork(Long.MAX_VALUE);
        }
        call.reply().bulk(scriptCache.loadPermanently(call, call.at(2)).sha1Hex);
    }

    final Command scriptExists = runs("script|exists sha1 [sha1 ...]", NOSCRIPT)
            .does("Checks which scripts are in the cache.")
            .since("2.6.0", "O(N), N being the number of scripts.")
            .tips("request_policy:all_shards", "response_policy:agg_logical_and")
            .by(this::scriptExists);

    /// Replies with an array: for each SHA1, 1 if the script exists, otherwise 0.
    void scriptExists(Call call) {
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            call.reply().integer(scriptCache.findBySha(call.at(i)) == null ? 0 : 1);
        }
    }

    final Command scriptShow = runs("script|show sha1", NOSCRIPT)
            .does("Returns the text of a cached script.")
            .since("8.0.0", "O(1)")
            .by(this::scriptShow);

    /// Replies with the script's text.
    void scriptShow(Call call) {
        var cachedScript = scriptCache.findBySha(call.at(2));
        if (cachedScript == null) {
            throw CommandException.NO_SCRIPT;
        }
        call.reply().bulk(cachedScript.source.bytes());
    }

    final Command scriptFlush = runs("script|flush [ASYNC|SYNC]", NOSCRIPT)
            .does("Removes all scripts from the cache.")
            .since("2.6.0", "O(N), N being the number of scripts.")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::scriptFlush);

    /// Replies with OK.
    void scriptFlush(Call call) {
        if (call.count() > 3
                || (call.count() == 3 && !call.at(2).is("ASYNC") && !call.at(2).is("SYNC"))) {
            throw CommandException.error("SCRIPT FLUSH only support SYNC|ASYNC option");
        }
        scriptCache.flush();
        call.reply().ok();
    }

    final Command scriptKill = runs("script|kill", NOSCRIPT, ALLOW_BUSY)
            .does("Stops the running script, if it has not written.")
            .since("2.6.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:one_succeeded")
            .by(this::scriptKill);

    /// Replies with OK once the script has been told to stop.
    void scriptKill(Call call) {
        scriptRunner.kill(false);
        call.reply().ok();
    }

    final Command scriptDebug = runs("script|debug YES|SYNC|NO", NOSCRIPT)
            .does("Not supported.")
            .since("3.2.0", "O(1)")
            .by(this::scriptDebug);

    /// Replies with OK if the argument is NO; otherwise with an error, because debugging is not supported.
    void scriptDebug(Call call) {
        if (call.count() > 3 && !call.at(3).is("lua")) {
            throw CommandException.error("No scripting engine found with name '" + call.at(3) + "' to enable debug");
        }
        if (!call.at(2).is("YES") && !call.at(2).is("SYNC") && !call.at(2).is("NO")) {
            throw CommandException.error("Use SCRIPT DEBUG YES/SYNC/NO");
        }
        if (!call.at(2).is("NO")) {
            throw CommandException.error("SCRIPT DEBUG is not supported");
        }
        call.reply().ok();
    }

    final Command scriptHelp = runs("script|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("5.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
