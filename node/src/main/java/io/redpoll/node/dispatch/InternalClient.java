package io.redpoll.node.dispatch;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.command.Flag;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import java.util.function.Predicate;

/// A client within the node, for commands that must run exactly as if a client had sent them: its commands take the
/// usual path, including admission and journal. Used by one thread at a time, which holds no slot lock.
public final class InternalClient implements AutoCloseable {
    private static final long RETRY_DELAY_MS = 5;

    /// How many requests are parsed at once. The dispatcher may stop after any of them, and the rest is parsed again.
    private static final int BATCH_REQUESTS_MAX = 64;

    /// A longer text is parsed one request at a time, because each parsed argument takes heap memory.
    private static final int BATCH_BYTES_MAX = 512 << 10;

    /// Allows as many arguments as a client's command may have with this heap. Another node may have a larger one.
    private static final RespLimits PARSER_LIMITS = new RespLimits(
            CommandMemory.ARGUMENTS_MAX,
            RespLimits.INTERNAL.argumentBytesMax(),
            RespLimits.FROM_MASTER.inlineCommandBytesMax(),
            true);

    private static final int EMPTY_ARGUMENT_BYTES = "$0\r\n\r\n".length();

    /// The limits of [#bufferUnlinkOfSlotKeys]. Its last key may exceed the size.
    private static final int UNLINK_KEYS_MAX = 100;

    private static final int UNLINK_BYTES_MAX = 64 << 10;

    private final InternalClients pool;
    private final Keyspace keyspace;
    private final Dispatcher dispatcher;
    private final Session session;
    private final RespWriter commandBuffer = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
    private final RespReader reader = new RespReader(PARSER_LIMITS);
    private final Requests requests = new Requests();

    InternalClient(InternalClients pool, Dispatcher dispatcher, Keyspace keyspace) {
        this.pool = pool;
        this.dispatcher = dispatcher;
        this.keyspace = keyspace;
        dispatcher.loopHandoff().markWithoutEventLoop();
        session = Session.withoutClient(
                Caller.INTERNAL, DiscardingConnection.INSTANCE, new RespWriter(UnpooledByteBufAllocator.DEFAULT));
    }

    /// Makes its commands see expired keys, because they repeat those of another node, which decides when keys expire.
    public InternalClient disableExpiry() {
        session.options().setImportSource(true);
        return this;
    }

    /// Makes its commands fail unless their slot has moved away. That is checked while the slot is locked.
    public InternalClient restrictToMovedAwaySlots() {
        session.options().limitToMovedAwaySlots();
        return this;
    }

    /// The buffer to which the caller writes commands, each as an array of bulk strings.
    public RespWriter commandBuffer() {
        return commandBuffer;
    }

    /// An upper limit for the heap memory of the parsed commands, while those in [#commandBuffer()] run or are
    /// held back.
    public long parsingHeapBytesMax() {
        return Requests.PEAK_HEAP_BYTES_PER_ARGUMENT
                * Math.min(commandBuffer.size() / EMPTY_ARGUMENT_BYTES, CommandMemory.ARGUMENTS_MAX);
    }

    /// Runs the commands written since the last call, and waits while they are held back. Replies are dropped.
    ///
    /// @param database the database in which the first command runs
    public void runBufferedCommands(int database) throws InterruptedException {
        runAndCollectReplies(database);
        session.reply().clear();
    }

    /// Like [#runBufferedCommands(int)].
    ///
    /// @return the replies, valid until the next call
    /// @throws IllegalArgumentException if the text is not a sequence of whole commands, or a reply is too large
    public RespWriter runAndCollectReplies(int database) throws InterruptedException {
        return runAndCollectRepliesWhile(database, _ -> true);
    }

    /// Like [#runAndCollectReplies(int)], but drops the remaining commands once the condition is false.
    ///
    /// @param mayContinue gets the replies so far, after each batch of commands; it may remove them
    public RespWriter runAndCollectRepliesWhile(int database, Predicate<RespWriter> mayContinue)
            throws InterruptedException {
        session.selectDb(database);
        session.reply().truncate(0);
        long nextAddress = commandBuffer.address();
        long endAddress = nextAddress + commandBuffer.size();
        while (nextAddress < endAddress) {
            requests.clear();
            reader.forgetIncompleteRequest();
            reader.read(
                    nextAddress,
                    endAddress,
                    requests,
                    endAddress - nextAddress > BATCH_BYTES_MAX ? 1 : BATCH_REQUESTS_MAX);
            if (requests.count() == 0) {
                throw new IllegalArgumentException("a command is incomplete, malformed, or has too many arguments");
            }
            if (session.options().isImportSource()) {
                requireDataCommands();
            }
            int completedCount = dispatcher.run(session, requests);
            if (session.isClosing()) {
                throw new IllegalArgumentException("the reply to a command is too large");
            }
            if (completedCount > 0) {
                nextAddress = requests.endAddress(completedCount - 1);
            } else {
                Thread.sleep(RETRY_DELAY_MS);
                cancelWait();
            }
            if (!mayContinue.test(session.reply())) {
                break;
            }
        }
        commandBuffer.clear();
        requests.clearAndShrinkIfLarge();
        return session.reply();
    }

    /// Refuses commands of another node that could close this session, keep memory, or never end.
    private void requireDataCommands() {
        for (int i = 0; i < requests.count(); i++) {
            var command = dispatcher.commandOf(session, requests, i);
            if (!command.isWrite && !(command.isRead && command.has(Flag.FAST))) {
                throw new IllegalArgumentException("a command is unknown, or not allowed in a slot migration");
            }
        }
    }

    /// This session is not notified when a pause ends, so it tries again after a while.
    private void cancelWait() {
        var currentWait = session.currentWait();
        if (currentWait != null) {
            currentWait.cancel();
            session.endWaitAndResume();
        }
    }

    /// Writes an UNLINK for some keys of a slot, including expired keys.
    ///
    /// @return the number of keys; if it is 0, nothing was written
    public int bufferUnlinkOfSlotKeys(int database, int slot) {
        if (keyspace.keyCount(database, slot) == 0) {
            return 0;
        }
        int commandStartIndex = commandBuffer.size();
        commandBuffer.bulk("UNLINK");
        var keyCount = new int[1];
        var access = dispatcher.access();
        keyspace.locks().lock(slot);
        try {
            access.beginCommand(database, Access.BEFORE_ANY_EXPIRY);
            access.setReadsRemoveExpiredKeys(false);
            access.keys().visitKeysInSlot(slot, UNLINK_KEYS_MAX, (key, type) -> {
                if (commandBuffer.size() - commandStartIndex < UNLINK_BYTES_MAX) {
                    commandBuffer.bulk(key);
                    keyCount[0]++;
                }
            });
        } finally {
            keyspace.locks().unlock(slot);
        }
        if (keyCount[0] == 0) {
            commandBuffer.truncate(commandStartIndex);
        } else {
            commandBuffer.insertArrayHeader(commandStartIndex, 1 + keyCount[0]);
        }
        return keyCount[0];
    }

    /// The journal position after this client's last change.
    public long lastWriteJournalPosition() {
        return session.replyDependencies().lastWritePosition();
    }

    /// Forgets watched keys and an open transaction, and frees the buffers. Must be called exactly once.
    @Override
    public void close() {
        cancelWait();
        dispatcher.onSessionClosed(session);
        pool.release(dispatcher);
        commandBuffer.release();
        session.reply().release();
    }
}
