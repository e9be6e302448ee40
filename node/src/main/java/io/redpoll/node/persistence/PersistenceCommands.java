package io.redpoll.node.persistence;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.NO_ASYNC_LOADING;
import static io.redpoll.node.command.Flag.NO_MULTI;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.BackgroundWork;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Session;
import io.redpoll.proto.resp.RespWriter;
import java.util.concurrent.Executor;

/// Commands that save data to files: SAVE, BGSAVE, BGREWRITEAOF, LASTSAVE.
public final class PersistenceCommands implements Family {
    private final Rewriter aofRewriter;
    private final Saver rdbSaver;
    private final Executor backgroundExecutor;

    /// @param backgroundExecutor runs commands that wait for the disk
    public PersistenceCommands(Rewriter aofRewriter, Saver rdbSaver, Executor backgroundExecutor) {
        this.aofRewriter = aofRewriter;
        this.rdbSaver = rdbSaver;
        this.backgroundExecutor = backgroundExecutor;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command bgrewriteaof = runs("bgrewriteaof", ADMIN, NO_ASYNC_LOADING, NOSCRIPT)
            .does("Rewrites the append-only file in the background, to make it shorter.")
            .since("1.0.0", "O(1)")
            .by(this::bgrewriteaof);

    /// Replies with a status message, or with an error if a rewrite is in progress. If `appendonly` is off, the
    /// resulting files contain the data of that moment.
    void bgrewriteaof(Call call) {
        if (!aofRewriter.isRunning() && aofRewriter.isRateLimited()) {
            throw CommandException.error(
                    "Can't execute an AOF background rewriting: too many have failed, try again later");
        }
        if (!aofRewriter.requestRewrite()) {
            throw CommandException.REWRITE_IN_PROGRESS;
        }
        call.reply().simple("Background append only file rewriting started");
    }

    final Command save = runs("save", ADMIN, NO_ASYNC_LOADING, NOSCRIPT, NO_MULTI)
            .does("Saves all data as an RDB file.")
            .since("1.0.0", "O(N) where N is the number of keys")
            .by(this::save);

    /// Replies with OK when the file is on disk. Other clients are served meanwhile.
    void save(Call call) {
        if (rdbSaver.isRunning()) {
            throw CommandException.SAVE_IN_PROGRESS;
        }
        var session = call.session();
        var workPermit = BackgroundWork.chargeHeapOrRefuse(0);
        session.beginWait(() -> {});
        backgroundExecutor.execute(() -> {
            boolean hasSucceeded;
            try {
                hasSucceeded = rdbSaver.saveBlocking();
            } catch (RuntimeException | Error bug) {
                workPermit.release();
                throw bug;
            }
            workPermit.releaseAndReplyOnClientLoop(
                    session.connection(),
                    () -> session.replyAndWake(hasSucceeded ? RespWriter::ok : reply -> reply.error("ERR")));
        });
    }

    final Command bgsave = runs("bgsave [SCHEDULE|CANCEL]", ADMIN, NO_ASYNC_LOADING, NOSCRIPT)
            .does("Saves all data as an RDB file, in the background.")
            .since("1.0.0", "O(1)")
            .by(this::bgsave);

    /// Replies with a status message as soon as the snapshot is taken: later changes will not be in the file. If
    /// another snapshot is in progress, replies with an error; with SCHEDULE, the save starts after that snapshot
    /// instead. CANCEL cancels a save that is in progress or scheduled.
    void bgsave(Call call) {
        if (call.count() == 2 && call.at(1).is("CANCEL")) {
            if (!rdbSaver.cancelBackgroundSave()) {
                throw CommandException.error("Background saving is currently not in progress or scheduled");
            }
            call.reply().simple("Background saving cancelled");
            return;
        }
        boolean hasScheduleOption = call.count() > 1;
        if (call.count() > 2 || (hasScheduleOption && !call.at(1).is("SCHEDULE"))) {
            throw CommandException.SYNTAX;
        }
        if (rdbSaver.isRunning()) {
            throw CommandException.SAVE_IN_PROGRESS;
        }
        // As in Redis, a transaction only schedules the save (rdb.c, bgsaveCommand). Here, the reason is that a
        // transaction holds locks.
        boolean isTransaction = !call.mayBlockSession();
        if (!isTransaction && tryStartBackgroundSave(call.session())) {
            return;
        }
        if (!hasScheduleOption && !isTransaction) {
            throw CommandException.SNAPSHOT_IN_PROGRESS;
        }
        rdbSaver.scheduleBackgroundSave();
        call.reply().simple("Background saving scheduled");
    }

    private boolean tryStartBackgroundSave(Session session) {
        boolean hasStarted = rdbSaver.tryStartBackgroundSave(() -> session.connection()
                .execute(() -> session.replyAndWake(reply -> reply.simple("Background saving started"))));
        if (hasStarted) {
            session.beginWait(
                    () -> {}); // the event loop that runs this will also run the task with the reply, but later
        }
        return hasStarted;
    }

    final Command lastsave = runs("lastsave", LOADING, STALE, FAST)
            .does("Returns the time of the last successful save.")
            .since("1.0.0", "O(1)")
            .tips("nondeterministic_output")
            .extraCategories(Category.ADMIN, Category.DANGEROUS)
            .by(this::lastsave);

    /// Replies with the Unix time in seconds of the last RDB save, or of the node's start if there was none.
    void lastsave(Call call) {
        call.reply().integer(rdbSaver.lastSavedAtMs() / 1000);
    }
}
