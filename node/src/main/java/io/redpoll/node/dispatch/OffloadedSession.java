package io.redpoll.node.dispatch;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Transaction;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Runs a client's command on a thread other than the client's event loop, with a session that mirrors the client's.
/// Used by one thread.
final class OffloadedSession {
    private static final long RETRY_DELAY_NS = 1_000_000;

    private final Dispatcher dispatcher;
    private final Session workerSession;
    private final RespReader reader = new RespReader(RespLimits.INTERNAL);
    private final Requests requests = new Requests();

    /// What a command sees of the client's session, as it was when the command began.
    ///
    /// @param transaction a copy of the transaction for EXEC; null for other commands
    record Client(
            Session session,
            @Nullable Transaction transaction,
            int db,
            int respVersion,
            boolean isReadonly,
            boolean isAsking,
            boolean isNoTouch,
            boolean tracksReadKeys) {
        static Client of(Session session) {
            var transaction = session.transaction();
            return new Client(
                    session,
                    transaction != null && transaction.isInMulti() ? transaction.copy() : null,
                    session.db(),
                    session.reply().protocol(),
                    session.options().isReadonly(),
                    session.options().isAsking(),
                    session.options().isNoTouch(),
                    session.tracksReadKeys());
        }
    }

    /// What the command replied, and what it changed in the client's session.
    ///
    /// @param bytes the reply, which the receiver must release; null if there is none
    /// @param lastWritePosition see [ReplyDependencies#lastWritePosition()]; 0 if nothing was written
    /// @param masterGeneration see [ReplyDependencies#getAndClearMasterPeriodOfRead()]
    /// @param db the selected database: a transaction may contain SELECT
    /// @param isReadonly see [ClientOptions#isReadonly()]: a transaction may contain READONLY
    record Reply(@Nullable ByteBuf bytes, long lastWritePosition, long masterGeneration, int db, boolean isReadonly) {
        void release() {
            if (bytes != null) {
                bytes.release();
            }
        }
    }

    OffloadedSession(Dispatcher dispatcher) {
        this.dispatcher = dispatcher;
        dispatcher.configureForWorkerThread();
        workerSession = Session.withoutClient(
                Caller.CLIENT, DiscardingConnection.FOR_SCRIPTS, new RespWriter(ByteBufAllocator.DEFAULT));
    }

    /// The size of the reply in progress. Safe for any thread; the value may be slightly out of date.
    int replyBufferCapacity() {
        return workerSession.reply().capacity();
    }

    /// Runs the command; returns when it has replied.
    ///
    /// @param request the request in RESP; the caller keeps ownership
    /// @throws CommandException if the heap has no room for this many arguments; the command has not run then
    Reply runCommand(Client client, @Nullable CommandOrigin origin, ByteBuf request, int argumentCount) {
        if (!requests.tryClearAndReserve(1, argumentCount)) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
        parseRequest(request);
        workerSession.delegation().markOffloadedFrom(client.session(), client.tracksReadKeys());
        workerSession.copyContextFrom(client.session());
        workerSession.setTransaction(client.transaction());
        workerSession.selectDb(client.db());
        workerSession.options().setReadonly(client.isReadonly());
        workerSession.options().setAsking(client.isAsking());
        workerSession.options().setNoTouch(client.isNoTouch());
        workerSession.reply().truncate(0); // a command that failed because of a bug may have left its reply
        workerSession.reply().setProtocol(client.respVersion());
        workerSession.replyDependencies().noteLastWritePosition(0);
        dispatcher.setCommandOrigin(origin);
        while (dispatcher.run(workerSession, requests) == 0) {
            LockSupport.parkNanos(RETRY_DELAY_NS); // held back: a hand-over or a pause
            workerSession.endWaitAndResume();
        }
        dispatcher.setCommandOrigin(null);
        requests.clearAndShrinkIfLarge();
        dispatcher.releaseKeyPositions();
        dispatcher.releaseCachedBlocks();
        return new Reply(
                workerSession.reply().takeBuffer(),
                workerSession.replyDependencies().lastWritePosition(),
                workerSession.replyDependencies().getAndClearMasterPeriodOfRead(),
                workerSession.db(),
                workerSession.options().isReadonly());
    }

    /// Serves the clients that are blocked on a key.
    void serveBlockedClients(KeyWaits.Queue queue) {
        dispatcher.blockedClientWaker().disableDeferredRetries();
        dispatcher.retryBlockedClients(queue, null);
        dispatcher.releaseCachedBlocks();
    }

    private void parseRequest(ByteBuf request) {
        reader.forgetIncompleteRequest();
        long requestAddress = request.memoryAddress() + request.readerIndex();
        reader.read(requestAddress, requestAddress + request.readableBytes(), requests, 1);
        if (requests.count() != 1) {
            throw new IllegalStateException("a command cannot be read again: " + reader.protocolError());
        }
    }
}
