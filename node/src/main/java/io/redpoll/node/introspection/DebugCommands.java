package io.redpoll.node.introspection;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.DEBUG_NOT_ALLOWED;
import static io.redpoll.node.error.CommandException.NOT_AN_INTEGER;
import static io.redpoll.node.error.CommandException.NO_SUCH_KEY;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.ProtectedCommandAccess;
import io.redpoll.node.dispatch.Expirer;
import io.redpoll.node.dispatch.InternalClients;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.persistence.Reload;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Glob;
import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// DEBUG, for tests of servers and clients. Available only if `enable-debug-command` allows it.
///
/// Subcommands that read or replace data take the locks themselves, so they cannot be part of a transaction.
public final class DebugCommands implements Family {
    private static final Logger LOG = Logger.getLogger(DebugCommands.class.getName());

    private final Supplier<ProtectedCommandAccess> accessPolicy;
    private final Keyspace keyspace;
    private final AtomicBoolean mayScriptsRunDebug;
    private final Expirer expirer;
    private final Reload reloader;
    private final Inspector keyspaceInspector;
    private final Populate keyPopulator;

    /// @param mayScriptsRunDebug set by DEBUG SET-DISABLE-DENY-SCRIPTS
    public DebugCommands(
            Supplier<ProtectedCommandAccess> accessPolicy,
            Keyspace keyspace,
            InternalClients internalClients,
            AtomicBoolean mayScriptsRunDebug,
            Expirer expirer,
            Reload reloader) {
        this.accessPolicy = accessPolicy;
        this.keyspace = keyspace;
        this.mayScriptsRunDebug = mayScriptsRunDebug;
        this.expirer = expirer;
        this.reloader = reloader;
        this.keyspaceInspector = new Inspector(keyspace);
        this.keyPopulator = new Populate(internalClients);
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command debug = runs(
                    "debug subcommand [argument [argument ...]]", ADMIN, NOSCRIPT, LOADING, STALE, Flag.SYSTEM)
            .does("Commands for tests, listed by DEBUG HELP.")
            .since("1.0.0", "Depends on the subcommand.")
            .arity(-2)
            .by(this::debug);

    /// Replies as Redis does for each subcommand (debug.c). Subcommands that would crash the process, or that need
    /// Redis's allocator, are refused.
    void debug(Call call) {
        if (!accessPolicy
                .get()
                .allowsClient(isLocalAddress(
                        call.session().delegation().clientSession().connection().remoteAddress()))) {
            throw DEBUG_NOT_ALLOWED;
        }
        var subcommand = Ascii.toLowerCase(call.at(1).toString());
        boolean wasHandled = switch (call.count()) {
            case 2 -> tryRunWithoutArguments(subcommand, call);
            case 3 -> tryRunWithOneArgument(subcommand, call);
            default -> false;
        };
        if (!wasHandled && !tryRunWithAnyArguments(subcommand, call)) {
            throw CommandException.subcommandSyntaxError("debug", call.at(1).toString());
        }
    }

    private static boolean isLocalAddress(String address) {
        return address.startsWith("127.") || address.startsWith("[0:0:0:0:0:0:0:1]") || address.startsWith("/");
    }

    private boolean tryRunWithoutArguments(String subcommand, Call call) {
        switch (subcommand) {
            case "help" -> DebugHelp.write(call.reply());
            case "digest" -> {
                moveToWorkerThread(call);
                call.reply().simple(keyspaceInspector.digestOfAllData());
            }
            case "structsize" -> call.reply().bulk("bits:64 record-header:8 bucket:64 table-entry:8 ");
            case "loadaof" -> {
                moveToWorkerThread(call);
                reloadData(call, true);
                LOG.log(Level.WARNING, "Append Only File loaded by DEBUG LOADAOF");
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private boolean tryRunWithOneArgument(String subcommand, Call call) {
        var argument = call.at(2);
        switch (subcommand) {
            case "sleep" -> sleep(call, argument);
            case "set-active-expire" -> {
                expirer.setActiveExpiry(!argument.is("0"));
                call.reply().ok();
            }
            case "set-disable-deny-scripts" -> {
                mayScriptsRunDebug.set(!argument.is("0"));
                call.reply().ok();
            }
            case "keysizes-hist-assert",
                    "pause-cron",
                    "dict-resizing",
                    "quicklist-packed-threshold",
                    "set-skip-checksum-validation" -> call.reply().ok();
            case "log" -> {
                LOG.log(Level.WARNING, "DEBUG LOG: {0}", argument.toString());
                call.reply().ok();
            }
            case "error" -> throw new CommandException(argument.toString());
            case "protocol" -> DebugReplies.writeExampleReply(argument, call.reply());
            case "object" -> replyDebugObject(call, argument);
            case "listpack" -> {
                requireEncoding(call, argument, List.of("listpack"), "Not a listpack encoded object.");
                call.reply().simple(describeKey(call, argument));
            }
            case "quicklist" -> {
                requireEncoding(call, argument, List.of("quicklist"), "Not a quicklist encoded object.");
                call.reply().simple(describeKey(call, argument));
            }
            case "htstats" -> replyHtstats(call);
            case "htstats-key" -> {
                requireEncoding(
                        call,
                        argument,
                        List.of("hashtable", "skiplist"),
                        "The value stored at the specified key is not represented using an hash table");
                call.reply().verbatim("txt", describeKey(call, argument) + "\n");
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private boolean tryRunWithAnyArguments(String subcommand, Call call) {
        switch (subcommand) {
            case "reload" -> {
                validateReloadOptions(call);
                moveToWorkerThread(call);
                reloadData(call, false);
                LOG.log(Level.WARNING, "DB reloaded by DEBUG RELOAD");
            }
            case "digest-value" -> replyValueDigests(call);
            case "populate" -> {
                if (call.count() < 3 || call.count() > 5) {
                    return false;
                }
                moveToWorkerThread(call);
                keyPopulator.createKeysAndReply(call);
            }
            case "stringmatch-len" -> {
                if (call.count() != 4) {
                    return false;
                }
                call.reply().integer(Glob.matches(call.at(2), call.at(3), false) ? 1 : 0);
            }
            case "replybuffer" -> {
                if (call.count() != 4) {
                    return false;
                }
                call.reply().ok();
            }
            case "segfault",
                    "panic",
                    "assert",
                    "oom",
                    "leak",
                    "restart",
                    "crash-and-recover",
                    "jmap",
                    "mallctl",
                    "mallctl-str",
                    "sdslen",
                    "replicate",
                    "aof-flush-sleep",
                    "client-eviction",
                    "config-rewrite-force-all",
                    "drop-cluster-packet-filter",
                    "clusterlink",
                    "change-repl-id" ->
                throw CommandException.error(
                        "DEBUG " + Ascii.toUpperCase(subcommand) + " is not supported by this server");
            default -> {
                return false;
            }
        }
        return true;
    }

    /// For subcommands that wait for locks. An event loop that waited would not read SCRIPT KILL.
    private static void moveToWorkerThread(Call call) {
        if (call.session().isInMulti()) {
            throw CommandException.error("this DEBUG subcommand is not allowed inside a transaction");
        }
        call.expectWork(Long.MAX_VALUE);
    }

    private static void validateReloadOptions(Call call) {
        for (int i = 2; i < call.count(); i++) {
            if (call.at(i).is("NOSAVE")) {
                throw CommandException.error("DEBUG RELOAD NOSAVE is not supported by this server");
            }
            if (!call.at(i).is("MERGE") && !call.at(i).is("NOFLUSH")) {
                throw CommandException.error("DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.");
            }
        }
    }

    private void reloadData(Call call, boolean usesAppendOnlyFile) {
        try {
            if (usesAppendOnlyFile) {
                reloader.reloadViaAppendOnlyFile();
            } else {
                reloader.reloadViaTemporaryFile();
            }
        } catch (IOException e) {
            LOG.log(Level.SEVERE, "The data was not reloaded", e);
            throw CommandException.error("Error trying to load the RDB dump");
        }
        call.reply().ok();
    }

    /// The event loop sleeps, and all its clients wait; with a single loop, the whole server does.
    private static void sleep(Call call, Slice secondsText) {
        double sleepSeconds;
        try {
            sleepSeconds = Double.parseDouble(secondsText.toString());
        } catch (NumberFormatException e) {
            sleepSeconds = 0;
        }
        try {
            TimeUnit.NANOSECONDS.sleep((long) (Math.max(0, sleepSeconds) * 1e9));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        call.reply().ok();
    }

    private void replyValueDigests(Call call) {
        moveToWorkerThread(call);
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            call.reply().simple(keyspaceInspector.digestOf(call.session().db(), call.at(i)));
        }
    }

    private void replyDebugObject(Call call, Slice key) {
        moveToWorkerThread(call);
        var text = describeKey(call, key);
        if (text.isEmpty()) {
            throw NO_SUCH_KEY;
        }
        call.reply().simple(text);
    }

    /// The reply of DEBUG OBJECT. As in Redis, an expired key is still described until it is removed from memory.
    private String describeKey(Call call, Slice key) {
        return keyspaceInspector.withSlotLocked(
                call.session().db(),
                key,
                Access.BEFORE_ANY_EXPIRY,
                access -> DebugObject.describe(access, key, call.nowOrWallClockMs()));
    }

    private void requireEncoding(Call call, Slice key, List<String> encodings, String errorMessage) {
        moveToWorkerThread(call);
        var encoding = keyspaceInspector.withSlotLocked(
                call.session().db(),
                key,
                call.nowMs(),
                access -> Objects.requireNonNullElse(access.keys().encodingName(key), ""));
        if (encoding.isEmpty()) {
            throw NO_SUCH_KEY;
        }
        if (!encodings.contains(encoding)) {
            throw CommandException.error(errorMessage);
        }
    }

    private void replyHtstats(Call call) {
        if (!call.at(2).isLong()) {
            throw NOT_AN_INTEGER;
        }
        long database = call.at(2).toLong();
        if (database < 0 || database >= keyspace.databaseCount()) {
            throw CommandException.error("Out of range database");
        }
        int databaseIndex = (int) database;
        call.reply()
                .verbatim(
                        "txt",
                        "[Dictionary HT]\n number of elements: %d\n[Expires HT]\n number of elements: %d\n"
                                .formatted(keyspace.keyCount(databaseIndex), keyspace.volatileKeyCount(databaseIndex)));
    }
}
