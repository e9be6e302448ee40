package io.redpoll.node.server;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.ALLOW_BUSY;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.NO_MULTI;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;

/// Commands for the server as a whole: INFO, TIME, FLUSHALL, SHUTDOWN and so on.
public final class ServerCommands implements Family {
    private static final String SHUTDOWN_FAILED_MESSAGE = "ERR Errors trying to SHUTDOWN. Check logs.";

    private static final int ALL_DATABASES = -1;

    private final Info info;
    private final Keyspace keyspace;
    private final Clock clock;
    private final Shutdown shutdown;

    public ServerCommands(Info info, Keyspace keyspace, Clock clock, Shutdown shutdown) {
        this.info = info;
        this.keyspace = keyspace;
        this.clock = clock;
        this.shutdown = shutdown;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command infoCommand = runs("info [section [section ...]]", LOADING, STALE)
            .does("Returns information and statistics about the server.")
            .since("1.0.0", "O(1)")
            .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
            .extraCategories(Category.DANGEROUS)
            .by(this::info);

    /// Replies with text, a line `name:value` for each fact.
    void info(Call call) {
        info.replyWithRequestedSections(call);
    }

    final Command time = runs("time", LOADING, STALE, FAST)
            .does("Returns the server's time.")
            .since("2.6.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::time);

    /// Replies with two strings: the seconds since 1970, and the microseconds within the current second. The
    /// time does not advance during a transaction or script.
    void time(Call call) {
        boolean isAtomic = call.session().isScriptSession() || call.session().isInMulti();
        long nowUs = isAtomic ? call.control().frozenTimeUs(clock) : clock.nowUs();
        call.reply().array(2);
        call.reply().bulk(nowUs / 1_000_000);
        call.reply().bulk(nowUs % 1_000_000);
    }

    final Command dbsize = reads("dbsize", FAST)
            .does("Returns the number of keys in the database.")
            .since("1.0.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:agg_sum")
            .extraCategories(Category.KEYSPACE)
            .by(this::dbsize);

    /// Replies with the count; expired keys that are not yet removed count as well.
    void dbsize(Call call) {
        call.reply().integer(keyspace.keyCount(call.session().db()));
    }

    final Command flushdb = writes("flushdb [ASYNC|SYNC]")
            .does("Deletes all keys of the database.")
            .since("1.0.0", "O(1); memory is freed in the background")
            .tips("request_policy:all_shards", "response_policy:all_succeeded")
            .extraCategories(Category.KEYSPACE, Category.DANGEROUS)
            .by(this::flushdb);

    /// Replies with OK. Both modes free memory in the background, after the reply.
    void flushdb(Call call) {
        requireValidFlushMode(call);
        call.control().flush(call.session().db());
        call.reply().ok();
    }

    final Command flushall = writes("flushall [ASYNC|SYNC]")
            .does("Deletes all keys of all databases.")
            .since("1.0.0", "O(1); memory is freed in the background")
            .tips("request_policy:all_shards", "response_policy:all_succeeded")
            .extraCategories(Category.KEYSPACE, Category.DANGEROUS)
            .by(this::flushall);

    /// Like [#flushdb(Call)].
    void flushall(Call call) {
        requireValidFlushMode(call);
        call.control().flush(ALL_DATABASES);
        call.reply().ok();
    }

    private static void requireValidFlushMode(Call call) {
        if (call.count() > 2
                || (call.count() == 2 && !call.at(1).is("ASYNC") && !call.at(1).is("SYNC"))) {
            throw SYNTAX;
        }
    }

    final Command shutdownCommand = runs(
                    "shutdown [NOSAVE|SAVE] [NOW] [FORCE] [ABORT]",
                    ADMIN,
                    NOSCRIPT,
                    LOADING,
                    STALE,
                    NO_MULTI,
                    ALLOW_BUSY)
            .does("Saves the data if configured, and stops the server.")
            .since("1.0.0", "O(1)")
            .by(this::shutdown);

    /// On success, sends no reply, because the connection closes when the server exits. Replies with an error if
    /// saving the data failed, unless FORCE is given. ABORT replies with OK, or with an error if no shutdown is in
    /// progress.
    void shutdown(Call call) {
        var options = ShutdownOptions.parse(call);
        if (!options.isAbort()) {
            beginShutdown(call, options);
        } else if (shutdown.tryAbort()) {
            call.reply().ok();
        } else {
            throw CommandException.NO_SHUTDOWN_IN_PROGRESS;
        }
    }

    private void beginShutdown(Call call, ShutdownOptions options) {
        var session = call.session();
        session.beginWait(() -> {});
        shutdown.begin(
                options.saveMode(),
                options.skipsReplicaWait(),
                options.isForced(),
                () -> session.connection()
                        .execute(() -> session.replyAndWake(reply -> reply.error(SHUTDOWN_FAILED_MESSAGE))));
    }
}
