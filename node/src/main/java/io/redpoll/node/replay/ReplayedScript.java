package io.redpoll.node.replay;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandFinder;
import io.redpoll.node.command.DispatchControl;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.ScriptCalls;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Access;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;

/// Runs the commands of a script from an append-only file: servers before Redis 7 logged the script itself instead of
/// its changes. All slots are locked, and nothing is journalled.
final class ReplayedScript implements ScriptCalls, AutoCloseable {
    private final CommandFinder commandFinder;
    private final Access access;
    private final Session session;
    private final Call call;
    private long startedAtMs;
    private long startedNs;

    ReplayedScript(DispatchControl control, Session replaySession, CommandFinder commandFinder, Access access) {
        this.commandFinder = commandFinder;
        this.access = access;
        session = Session.forScripts(new RespWriter(UnpooledByteBufAllocator.DEFAULT), () -> false, bytes -> {
            access.requireRoomForBuffers(bytes); // the exception ends the load, so the command need not be completed
            return true;
        });
        call = new Call(control, access, () -> startedAtMs, session, Command.UNKNOWN);
        call.discardLongJournalRecords();
        session.delegation().chargeRepliesTo(replaySession);
    }

    /// Begins a script.
    ///
    /// @param nowMs the time from which the script's relative expiry times are counted
    void begin(int database, long nowMs) {
        session.selectDb(database);
        session.reply().setProtocol(2);
        startedAtMs = nowMs;
        startedNs = System.nanoTime();
    }

    @Override
    public boolean isCommandPermitted(Slice[] arguments, int argumentCount) {
        return true;
    }

    @Override
    public void run(Slice[] arguments, int argumentCount) {
        session.reply().clear();
        var command = commandFinder.find(arguments, argumentCount);
        if (command == Command.UNKNOWN || command.hasSubcommands()) {
            throw CommandException.SCRIPT_UNKNOWN_COMMAND;
        }
        if (!command.acceptsArgumentCount(argumentCount)) {
            throw CommandException.SCRIPT_WRONG_ARITY;
        }
        if (command.has(Flag.NOSCRIPT)) {
            throw CommandException.NOT_ALLOWED_IN_SCRIPT;
        }
        call.resetForArguments(session, command, arguments, argumentCount);
        access.beginCommand(session.db(), Access.BEFORE_ANY_EXPIRY);
        Applier.run(command, command.handler, call);
    }

    @Override
    public RespWriter commandReply() {
        return session.reply();
    }

    @Override
    public void setWritesReplicated(boolean isPropagating) {}

    /// A replayed script is never killed, because its writes would be missing.
    @Override
    public boolean tryForbidWrites() {
        return false;
    }

    @Override
    public boolean mayRestartScript() {
        return false;
    }

    @Override
    public boolean usedOnlyDeclaredKeys() {
        return false;
    }

    @Override
    public long startedAtNs() {
        return startedNs;
    }

    @Override
    public long elapsedNs() {
        return System.nanoTime() - startedNs;
    }

    @Override
    public void close() {
        call.release();
        session.reply().release();
    }
}
