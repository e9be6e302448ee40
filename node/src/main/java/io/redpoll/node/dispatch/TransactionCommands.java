package io.redpoll.node.dispatch;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ALLOW_BUSY;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.SKIP_SLOWLOG;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.DISCARD_WITHOUT_MULTI;
import static io.redpoll.node.error.CommandException.MULTI_NESTED;
import static io.redpoll.node.error.CommandException.WATCH_IN_MULTI;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Transaction;

/// Transactions: MULTI, EXEC, DISCARD, WATCH, UNWATCH.
public final class TransactionCommands implements Family {
    @Override
    public Group group() {
        return Group.TRANSACTIONS;
    }

    final Command multi = runs("multi", NOSCRIPT, LOADING, STALE, FAST, ALLOW_BUSY)
            .does("Begins a transaction: commands are queued until EXEC.")
            .since("1.2.0", "O(1)")
            .by(this::multi);

    /// Replies with OK.
    void multi(Call call) {
        var session = call.session();
        if (session.isInMulti()) {
            throw MULTI_NESTED;
        }
        var transaction = session.transaction();
        if (transaction == null) {
            transaction = new Transaction(call.session());
            session.setTransaction(transaction);
        }
        transaction.beginMulti();
        call.reply().ok();
    }

    final Command exec = runs("exec", NOSCRIPT, LOADING, STALE, SKIP_SLOWLOG)
            .does("Runs the queued commands as one atomic step.")
            .since("1.2.0", "Depends on the commands")
            .by(this::exec);

    /// Replies with an array with the reply of each command; nil if a watched key was changed; EXECABORT if a command
    /// could not be queued.
    void exec(Call call) {
        var transaction = call.session().transaction();
        if (transaction != null && call.session().isOffloaded()) {
            try {
                call.memory().reserveHeap(transaction.heapBytes()); // the client's charge ends if it disconnects
            } catch (CommandException tooMuch) {
                call.control().discardTransaction(call.session());
                throw CommandException.execAborted(tooMuch);
            }
        }
        call.control().runTransaction(call.session());
    }

    final Command discard = runs("discard", NOSCRIPT, LOADING, STALE, FAST, ALLOW_BUSY)
            .does("Cancels the transaction, and stops watching all keys.")
            .since("2.0.0", "O(N) where N is the number of queued commands")
            .by(this::discard);

    /// Replies with OK.
    void discard(Call call) {
        if (!call.session().isInMulti()) {
            throw DISCARD_WITHOUT_MULTI;
        }
        call.control().discardTransaction(call.session());
        call.reply().ok();
    }

    final Command watch = runs("watch key [key ...]", NOSCRIPT, LOADING, STALE, FAST, ALLOW_BUSY)
            .does("Watches keys: if one of them changes before EXEC, the transaction does nothing.")
            .since("2.2.0", "O(1) for each key")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::watch);

    /// Replies with OK.
    void watch(Call call) {
        if (call.session().isInMulti()) {
            throw WATCH_IN_MULTI;
        }
        for (int i = 1; i < call.count(); i++) {
            call.control().watch(call.session(), call.at(i));
        }
        call.reply().ok();
    }

    final Command unwatch = runs("unwatch", NOSCRIPT, LOADING, STALE, FAST, ALLOW_BUSY)
            .does("Stops watching all keys.")
            .since("2.2.0", "O(1)")
            .by(this::unwatch);

    /// Replies with OK.
    void unwatch(Call call) {
        call.control().unwatch(call.session());
        call.reply().ok();
    }
}
