package io.redpoll.node.scripting;

import com.google.common.base.CharMatcher;
import io.redpoll.lua.HostCall;
import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaError;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.error.CommandException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The table `redis`, also known as `server`, which is a global variable of scripts (Redis's Lua API reference). Safe
/// for any thread.
///
/// A library of functions may keep any of these functions and call it later, on another thread and for another client.
/// So they have no state: they find the caller and its buffers through [RunningScript].
final class RedisLibrary {
    private static final Logger LOG = Logger.getLogger(RedisLibrary.class.getName());
    private static final LuaString ERR_FIELD = LuaString.of("err");
    private static final LuaString OK_FIELD = LuaString.of("ok");
    private static final int LOG_DEBUG = 0;
    private static final int LOG_WARNING = 3;
    private static final int LOGGED_CHARACTERS_MAX = 16 * 1024;

    /// Later loads of a library have no time limit, and may run with another `loglevel`.
    private static final int LOG_LINES_DURING_LOAD_MAX = 100;
    private static final int REPL_AOF = 1;
    private static final int REPL_REPLICA = 2;
    private static final int REPL_ALL = REPL_AOF | REPL_REPLICA;

    private static final String NO_COMMAND_MESSAGE = "Please specify at least one argument for this redis lib call";
    private static final String INVALID_ARGUMENT_MESSAGE =
            "Lua redis lib command arguments must be strings or integers";

    private RedisLibrary() {}

    static LuaTable createTable(LuaRun run, Dialect dialect) {
        var table = new LuaTable(run, 0, 32);
        addFunction(run, table, "call", RedisLibrary::call);
        addFunction(run, table, "pcall", RedisLibrary::pcall);
        addFunction(run, table, "log", call -> log(call, false));
        addFunction(run, table, "sha1hex", RedisLibrary::sha1hex);
        addFunction(run, table, "error_reply", RedisLibrary::errorReply);
        addFunction(run, table, "status_reply", RedisLibrary::statusReply);
        addFunction(run, table, "setresp", RedisLibrary::setResp);
        addFunction(run, table, "set_repl", RedisLibrary::setRepl);
        addFunction(run, table, "replicate_commands", call -> call.push(true));
        addFunction(run, table, "breakpoint", call -> call.push(false));
        addFunction(run, table, "debug", call -> {});
        addFunction(run, table, "acl_check_cmd", RedisLibrary::aclCheckCommand);
        table.put(run, "REPL_NONE", 0.0);
        table.put(run, "REPL_AOF", (double) REPL_AOF);
        table.put(run, "REPL_SLAVE", (double) REPL_REPLICA);
        table.put(run, "REPL_REPLICA", (double) REPL_REPLICA);
        table.put(run, "REPL_ALL", (double) REPL_ALL);
        table.put(run, "LOG_DEBUG", (double) LOG_DEBUG);
        table.put(run, "LOG_VERBOSE", 1.0);
        table.put(run, "LOG_NOTICE", 2.0);
        table.put(run, "LOG_WARNING", (double) LOG_WARNING);
        table.put(run, "REDIS_VERSION", LuaString.of(dialect.reportedRedisVersion()));
        table.put(run, "REDIS_VERSION_NUM", (double) versionNumber(dialect.reportedRedisVersion()));
        if (dialect.has(Behavior.REPORTS_VALKEY_VERSION)) {
            table.put(run, "SERVER_NAME", LuaString.of(dialect.serverName()));
            table.put(run, "VALKEY_VERSION", LuaString.of(dialect.serverVersion()));
            table.put(run, "VALKEY_VERSION_NUM", (double) versionNumber(dialect.serverVersion()));
        }
        return table;
    }

    /// The table for a library that is being loaded.
    ///
    /// @param registerFunction `redis.register_function`
    static LuaTable createTableForLibraryLoad(LuaRun run, LuaTable redisTable, HostFunction registerFunction) {
        var table = new LuaTable(run, 0, 16);
        for (int slot = redisTable.nextOccupiedSlot(-1); slot >= 0; slot = redisTable.nextOccupiedSlot(slot)) {
            if (redisTable.valueAt(slot) instanceof HostFunction) {
                continue;
            }
            table.put(run, redisTable.keyAt(slot), redisTable.valueAt(slot));
        }
        for (var name : new String[] {"error_reply", "status_reply", "sha1hex"}) {
            table.put(run, name, redisTable.get(LuaString.of(name)));
        }
        var logCallCount = new AtomicLong();
        // A function of the library may keep this one, and call it after the load.
        addFunction(
                run,
                table,
                "log",
                call -> log(
                        call, call.run().isRepeatable() && logCallCount.incrementAndGet() > LOG_LINES_DURING_LOAD_MAX));
        table.put(run, "register_function", registerFunction);
        return table;
    }

    private static void addFunction(LuaRun run, LuaTable table, String name, HostFunction.Body body) {
        table.put(run, name, new HostFunction(body));
    }

    /// `7.2.4` as 0x00070204.
    private static int versionNumber(String redisVersion) {
        int number = 0;
        for (var part : redisVersion.split("\\.", -1)) {
            number = number << 8 | Integer.parseInt(part);
        }
        return number;
    }

    private static void call(HostCall call) {
        var reply = executeCommand(call);
        if (reply instanceof LuaTable table && table.get(ERR_FIELD) != null) {
            throw new LuaError(table);
        }
        call.push(reply);
    }

    private static void pcall(HostCall call) {
        call.push(executeCommand(call));
    }

    private static @Nullable Object executeCommand(HostCall call) {
        var run = call.run();
        var runningScript = RunningScript.of(run);
        var arguments = runningScript.engine.commandArguments;
        int count = call.argumentCount();
        if (count == 0) {
            return errorTable(run, NO_COMMAND_MESSAGE);
        }
        try {
            if (!arguments.tryCopyFrom(call)) {
                return errorTable(run, INVALID_ARGUMENT_MESSAGE);
            }
            runningScript.redisCalls.run(arguments.argumentSlices(), count);
            return runningScript.engine.replyReader.read(run, runningScript.redisCalls.commandReply());
        } catch (CommandException e) {
            return LuaReplyReader.errorTable(
                    run, run.newString(runningScript.dialect().reword(e.wireBytes())));
        } finally {
            arguments.clear();
        }
    }

    private static LuaTable errorTable(LuaRun run, String message) {
        var table = new LuaTable(run, 0, 1);
        var text = ("ERR " + message).getBytes(StandardCharsets.UTF_8);
        // While a library loads, the error is reworded later, as a part of the reply.
        var reworded = run.hostAttachment() instanceof RunningScript running
                ? running.dialect().reword(text)
                : text;
        table.put(run, ERR_FIELD, run.newString(reworded));
        return table;
    }

    static LuaError luaError(HostCall call, String message) {
        return new LuaError(errorTable(call.run(), message));
    }

    private static void log(HostCall call, boolean isMuted) {
        if (call.argumentCount() < 2) {
            throw luaError(call, "redis.log() requires two arguments or more.");
        }
        var level = LuaNumbers.asNumber(call.at(1));
        if (level == null) {
            throw luaError(call, "First argument must be a number (log level).");
        }
        if (level < LOG_DEBUG || level > LOG_WARNING) {
            throw luaError(call, "Invalid log level.");
        }
        var severity = switch (level.intValue()) {
            case 0 -> Level.FINER;
            case 1 -> Level.FINE;
            case 2 -> Level.INFO;
            default -> Level.WARNING;
        };
        if (!isMuted && LOG.isLoggable(severity)) {
            LOG.log(severity, "{0}", joinLogMessage(call));
        }
    }

    private static String joinLogMessage(HostCall call) {
        var message = new StringBuilder();
        for (int i = 2; i <= call.argumentCount() && message.length() < LOGGED_CHARACTERS_MAX; i++) {
            var word = LuaNumbers.asString(call.at(i));
            if (word != null) {
                int shownLength = Math.min(word.length(), LOGGED_CHARACTERS_MAX - message.length());
                message.append(message.isEmpty() ? "" : " ").append(word.substring(0, shownLength));
            }
        }
        return message.toString();
    }

    private static void sha1hex(HostCall call) {
        if (call.argumentCount() != 1) {
            throw luaError(call, "wrong number of arguments");
        }
        var text = call.run().asString(call.at(1));
        var hex = Sha1.hexDigest(text == null ? new byte[0] : text.bytes());
        call.push(call.run().newString(hex.getBytes(StandardCharsets.US_ASCII)));
    }

    private static void errorReply(HostCall call) {
        if (call.argumentCount() != 1 || !(call.at(1) instanceof LuaString given)) {
            call.push(errorTable(call.run(), "wrong number or type of arguments"));
            return;
        }
        call.run().charge(3L * given.length()); // the copies made here
        var text = new String(given.bytes(), StandardCharsets.ISO_8859_1);
        if (text.startsWith("-")) {
            text = text.substring(1);
        }
        var table = new LuaTable(call.run(), 0, 1);
        text = CharMatcher.anyOf("\r\n").trimTrailingFrom(text.indexOf(' ') < 0 ? "ERR " + text : text);
        table.put(call.run(), ERR_FIELD, call.run().newString(text.getBytes(StandardCharsets.ISO_8859_1)));
        call.push(table);
    }

    private static void statusReply(HostCall call) {
        if (call.argumentCount() != 1 || !(call.at(1) instanceof LuaString text)) {
            call.push(errorTable(call.run(), "wrong number or type of arguments"));
            return;
        }
        var table = new LuaTable(call.run(), 0, 1);
        table.put(call.run(), OK_FIELD, text);
        call.push(table);
    }

    private static void setResp(HostCall call) {
        if (call.argumentCount() != 1) {
            throw luaError(call, "redis.setresp() requires one argument.");
        }
        double respVersion = firstArgumentOrZero(call);
        if (respVersion != 2 && respVersion != 3) {
            throw luaError(call, "RESP version must be 2 or 3.");
        }
        RunningScript.of(call.run()).redisCalls.commandReply().setProtocol((int) respVersion);
    }

    private static void setRepl(HostCall call) {
        if (call.argumentCount() != 1) {
            throw luaError(call, "redis.set_repl() requires one argument.");
        }
        double flags = firstArgumentOrZero(call);
        if (flags != (int) flags || ((int) flags & ~REPL_ALL) != 0) {
            throw luaError(call, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
        }
        RunningScript.of(call.run()).redisCalls.setWritesReplicated(flags != 0);
    }

    private static double firstArgumentOrZero(HostCall call) {
        return Objects.requireNonNullElse(LuaNumbers.asNumber(call.at(1)), 0.0);
    }

    private static void aclCheckCommand(HostCall call) {
        if (call.argumentCount() == 0) {
            throw luaError(call, NO_COMMAND_MESSAGE);
        }
        var runningScript = RunningScript.of(call.run());
        var arguments = runningScript.engine.commandArguments;
        try {
            if (!arguments.tryCopyFrom(call)) {
                throw luaError(call, INVALID_ARGUMENT_MESSAGE);
            }
            call.push(runningScript.redisCalls.isCommandPermitted(arguments.argumentSlices(), call.argumentCount()));
        } catch (CommandException invalid) {
            throw luaError(
                    call,
                    invalid == CommandException.SCRIPT_WRONG_ARITY
                            ? "Wrong number of args for redis.acl_check_cmd()"
                            : "Invalid command passed to redis.acl_check_cmd()");
        } finally {
            arguments.clear();
        }
    }
}
