package io.redpoll.node.replay;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.command.Flag;
import io.redpoll.node.dispatch.Dispatcher;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/// Runs the commands that a Redis master sends to its replicas. They take the same path as a client's commands and are
/// journalled, although this node refuses the writes of its clients. They cause no expiry or eviction: the master
/// decides when keys are deleted.
///
/// Used by one thread, which holds no slot lock. The selected database and an open transaction persist between calls.
public final class MasterStreamApplier implements AutoCloseable {
    private static final long RETRY_DELAY_MS = 5;

    // Longer command names are truncated in the log.
    private static final int LOGGED_NAME_BYTES_MAX = 64;
    private static final int LOGGED_ERROR_BYTES_MAX = 512;

    /// What masters send besides writes, scripts and messages.
    private static final Set<String> ALLOWED_NON_WRITE_COMMANDS =
            Set.of("ping", "replconf", "multi", "exec", "script|load", "script|flush");

    private final Dispatcher dispatcher;
    private final int databaseCount;
    private final BiConsumer<String, String> onCommandFailure;
    private final RespReader reader = new RespReader(RespLimits.FROM_MASTER);
    private final RespReader unexecutedRequestsReader = new RespReader(RespLimits.INTERNAL);
    private final Requests requests = new Requests();
    private final Slice reusedSlice = new Slice();
    private Session session = newSession();
    private boolean isAckRequested;
    private long openTransactionBytes;

    /// @param dispatcher for this object alone
    /// @param databaseCount the number of databases of this node
    /// @param onCommandFailure called with the name and the error of each command that fails
    public MasterStreamApplier(Dispatcher dispatcher, int databaseCount, BiConsumer<String, String> onCommandFailure) {
        this.dispatcher = dispatcher;
        this.databaseCount = databaseCount;
        this.onCommandFailure = onCommandFailure;
        dispatcher.disableLockTimeout();
    }

    private static Session newSession() {
        var session = Session.withoutClient(
                Caller.MASTER, DiscardingConnection.INSTANCE, new RespWriter(UnpooledByteBufAllocator.DEFAULT));
        session.options().setImportSource(true);
        return session;
    }

    /// Resets the state, so that the next byte is read as the start of a command.
    ///
    /// @param database the database that the last SELECT chose
    public void reset(int database) {
        endSession();
        session = newSession();
        reader.reset();
        openTransactionBytes = 0;
        session.selectDb(database);
    }

    /// The database in which the next command runs.
    public int database() {
        return session.db();
    }

    /// The number of bytes that belong to an open transaction, whose EXEC has not arrived yet.
    public long openTransactionBytes() {
        return openTransactionBytes;
    }

    /// Runs the complete commands, waiting while they are held back. The caller passes the remaining bytes again,
    /// together with the next data.
    ///
    /// @param isCancelled checked while commands are held back; true ends the wait
    /// @return the number of bytes consumed by the commands that ran
    /// @throws IllegalStateException if the bytes are not commands, select a database that does not exist, delete
    ///     slots, or make a command, a transaction or a reply too large
    public long applyCompleteCommands(long address, long length, BooleanSupplier isCancelled)
            throws InterruptedException {
        if (!CommandMemory.heapHasRoomFor(reader.parsedArgumentCount())) {
            throw new IllegalStateException("it sent a command with too many arguments for the heap");
        }
        requests.clear();
        long parsedEndAddress = reader.read(address, address + length, requests, Integer.MAX_VALUE);
        if (reader.protocolError() != null) {
            throw new IllegalStateException("it sent data that is not a command: " + reader.protocolError());
        }
        requireValidSelects();
        requireReplicableCommands();
        long executedEndAddress = address;
        while (requests.count() > 0) {
            int executedCount = dispatcher.run(session, requests);
            if (session.isClosing()) {
                throw new IllegalStateException("it sent a command whose reply is too large");
            }
            reportErrorReplies(executedCount);
            session.reply().clear();
            if (executedCount > 0) {
                updateTransactionBytes(executedCount);
                requireRoomForTransaction();
                executedEndAddress = requests.endAddress(executedCount - 1);
                requests.clear();
                unexecutedRequestsReader.read(executedEndAddress, parsedEndAddress, requests, Integer.MAX_VALUE);
            } else if (isCancelled.getAsBoolean()) {
                return executedEndAddress - address;
            } else {
                Thread.sleep(RETRY_DELAY_MS);
                cancelBlockedCommand();
            }
        }
        requests.clearAndShrinkIfLarge();
        return parsedEndAddress - address;
    }

    /// Checks that every SELECT names an existing database. This is done before anything runs, because after a failed
    /// SELECT the following commands would change the wrong database.
    private void requireValidSelects() {
        for (int i = 0; i < requests.count(); i++) {
            if (commandName(i).is("SELECT") && requests.argumentCount(i) == 2) {
                reusedSlice.point(requests.argumentAddress(i, 1), requests.argumentLength(i, 1));
                if (!reusedSlice.isLong() || reusedSlice.toLong() < 0 || reusedSlice.toLong() >= databaseCount) {
                    throw new IllegalStateException("it uses database %s, and there are %d here (databases)"
                            .formatted(reusedSlice.prefixAsText(20), databaseCount));
                }
            }
        }
    }

    /// Refuses commands that no master sends. They could change the protocol, or make replies of any size. Also refuses
    /// the deletion of slots, because its record here would need the names of all their keys.
    private void requireReplicableCommands() {
        for (int i = 0; i < requests.count(); i++) {
            if (requests.isInline(i)) { // as in Redis: the stream may be out of step
                throw new IllegalStateException("it sent an inline command");
            }
            var command = dispatcher.commandOf(session, requests, i);
            if (command.name.equals("cluster|flushslot") || commandName(i).is("TRIMSLOTS")) {
                throw new IllegalStateException("it has deleted whole slots, so a full resynchronization follows");
            }
            boolean isUnknown = command == Command.UNKNOWN || command.hasSubcommands(); // it fails, and is skipped
            if (!command.isJournalled()
                    && !command.has(Flag.MAY_REPLICATE)
                    && !ALLOWED_NON_WRITE_COMMANDS.contains(command.name)
                    && !isUnknown) {
                throw new IllegalStateException("it sent '" + command.name + "', which is not a write");
            }
        }
    }

    /// Ends the wait of a command that was held back, so that it can be run again.
    private void cancelBlockedCommand() {
        var currentWait = session.currentWait();
        if (currentWait != null) {
            currentWait.cancel();
            session.endWaitAndResume();
        }
    }

    /// Adds up the size of an open transaction, from its MULTI on.
    private void updateTransactionBytes(int executedCount) {
        if (!session.isInMulti()) {
            openTransactionBytes = 0;
            return;
        }
        long endAddress = requests.endAddress(executedCount - 1);
        for (int i = executedCount - 1; i >= 0; i--) {
            if (commandName(i).is("MULTI")) {
                openTransactionBytes = endAddress - requests.startAddress(i);
                return;
            }
        }
        openTransactionBytes += endAddress - requests.startAddress(0);
    }

    private void requireRoomForTransaction() {
        var transaction = session.transaction();
        if (transaction != null && transaction.heapBytes() > HeapBudget.COMMANDS.bytesMax()) {
            throw new IllegalStateException("it sent a transaction with too many commands for the heap");
        }
    }

    /// Looks for errors in the replies to the first `executedCount` requests. REPLCONF GETACK has no reply.
    private void reportErrorReplies(int executedCount) {
        var replies =
                new Slice().point(session.reply().address(), session.reply().size());
        int replyOffset = 0;
        for (int requestIndex = 0; requestIndex < executedCount; requestIndex++) {
            if (commandName(requestIndex).is("REPLCONF")) {
                isAckRequested = true;
                continue;
            }
            for (long remainingReplyValues = 1;
                    remainingReplyValues > 0 && replyOffset < replies.length();
                    remainingReplyValues--) {
                int endAddress = replyOffset + 1;
                while (replies.at(endAddress) != '\r') {
                    endAddress++;
                }
                reusedSlice.point(replies.address() + replyOffset + 1, endAddress - replyOffset - 1);
                byte type = replies.at(replyOffset);
                replyOffset = endAddress + 2;
                if (type == '-') {
                    reportCommandFailure(requestIndex, reusedSlice.prefixAsText(LOGGED_ERROR_BYTES_MAX));
                } else if (type == '*') {
                    remainingReplyValues += Math.max(0, reusedSlice.toLong());
                } else if (type == '$' && reusedSlice.toLong() >= 0) {
                    replyOffset += (int) reusedSlice.toLong() + 2;
                }
            }
        }
    }

    private void reportCommandFailure(int requestIndex, String error) {
        if (!commandName(requestIndex).is("CLUSTER")) { // SYNCSLOTS only reports the state of a slot migration
            onCommandFailure.accept(commandName(requestIndex).prefixAsText(LOGGED_NAME_BYTES_MAX), error);
        }
    }

    private Slice commandName(int requestIndex) {
        return reusedSlice.point(requests.argumentAddress(requestIndex, 0), requests.argumentLength(requestIndex, 0));
    }

    /// Whether the master has asked for an acknowledgement since the last call.
    public boolean getAndClearAckRequested() {
        boolean wasRequested = isAckRequested;
        isAckRequested = false;
        return wasRequested;
    }

    @Override
    public void close() {
        endSession();
    }

    private void endSession() {
        dispatcher.onSessionClosed(session);
        session.reply().release();
    }
}
