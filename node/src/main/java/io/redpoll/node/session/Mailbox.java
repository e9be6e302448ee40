package io.redpoll.node.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The push messages for a session: pub/sub messages, invalidations of cached keys, and the lines of MONITOR.
///
/// Any thread adds messages. One task on the session's event loop takes all of them and sends them with one flush,
/// after the replies that were written before. Only the event loop knows which protocol the session speaks and what it
/// is still subscribed to.
///
/// Messages that are already queued when the session's requests run are sent before the replies to these requests. So
/// once a client has the reply to a write, other clients are notified of the write before their next reply, as in
/// Redis.
public final class Mailbox {
    private static final Logger LOG = Logger.getLogger(Mailbox.class.getName());

    /// The most bytes that are sent together, which limits the size of a buffer.
    private static final int SEND_CHUNK_BYTES = 256 * 1024;

    /// If more bytes than this are waiting, a single summary may replace many messages.
    private static final int QUEUED_BYTES_BEFORE_SUMMARY = 4 << 20;

    /// The threshold while the heap for clients is half full. Otherwise one write could close thousands of them.
    private static final int LOW_HEAP_SUMMARY_THRESHOLD_BYTES = 1 << 10;

    /// The same threshold for output that the client has not read yet. It is higher because that may be one long reply.
    private static final int OUTPUT_BYTES_BEFORE_SUMMARY = 32 << 20;

    /// The approximate heap memory of the objects of a queued message, and of those that messages share.
    private static final int MESSAGE_HEAP_BYTES = 56;

    private static final int SHARED_OBJECTS_HEAP_BYTES = 128;

    /// A message. It is immutable, so that many sessions can share it.
    public interface PushMessage {
        /// The approximate size of the message in bytes.
        int encodedBytes();

        /// The heap memory that it shares with the messages for other sessions.
        SharedBytes sharedHeapCharge();

        /// The bytes that only this message keeps in the heap, without its object.
        default int ownHeapBytes() {
            return 0;
        }

        /// Writes it in the recipient's protocol; writes nothing if the recipient has unsubscribed meanwhile. On the
        /// recipient's event loop.
        void writeTo(ByteBuf out, Session recipient);
    }

    /// Heap memory that counts towards the [ClientBudget] once, as long as any mailbox has a message with it.
    public static final class SharedBytes {

        private final long heapBytes;
        private final AtomicInteger referenceCount = new AtomicInteger();

        /// @param payloadBytes without the headers of objects
        public SharedBytes(long payloadBytes) {
            this.heapBytes = SHARED_OBJECTS_HEAP_BYTES + payloadBytes;
        }

        /// Returns the bytes to count.
        private long retainAndGetBytesToCharge() {
            return referenceCount.getAndIncrement() == 0 ? heapBytes : 0;
        }

        /// Returns the bytes that count no longer.
        private long releaseAndGetBytesToRefund() {
            return referenceCount.decrementAndGet() == 0 ? heapBytes : 0;
        }
    }

    private final Session session;
    private final @Nullable ClientBudget clientBudget;
    private final Queue<PushMessage> messages = new ConcurrentLinkedQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final AtomicBoolean isSendScheduled = new AtomicBoolean();

    /// Whether a summary is waiting, or is about to be added.
    private final AtomicBoolean isSummaryPending = new AtomicBoolean();

    private volatile boolean isDiscardingMessages;

    Mailbox(Session session, @Nullable ClientBudget clientBudget) {
        this.clientBudget = clientBudget;
        this.session = session;
    }

    /// Adds a message, from any thread. Messages of one thread arrive in their order.
    ///
    /// @param unsentBytesMax a client with more bytes unread is disconnected; 0 for no limit
    public void put(PushMessage message, long unsentBytesMax) {
        if (isDiscardingMessages) {
            return;
        }
        long unsentBytes = queuedBytes.addAndGet(message.encodedBytes())
                + session.connection().outputBytes();
        if (unsentBytesMax > 0 && unsentBytes > unsentBytesMax) {
            discardMessages();
            LOG.log(
                    Level.WARNING,
                    "Closing {0}: {1} bytes of unread messages exceed client-output-buffer-limit",
                    new Object[] {session.connection(), unsentBytes});
            session.connection().close();
            return;
        }
        long heapBytes = MESSAGE_HEAP_BYTES
                + message.ownHeapBytes()
                + message.sharedHeapCharge().retainAndGetBytesToCharge();
        messages.add(message);
        if (clientBudget != null) {
            clientBudget.chargeHeapOrEvict(heapBytes);
        }
        if (isSendScheduled.compareAndSet(false, true)) {
            session.connection().execute(this::drainToConnection);
        }
    }

    /// Like [#put(PushMessage, long)], but if many bytes are already waiting, a single summary replaces this message
    /// and all further ones until the summary is sent.
    public void putOrSummarize(PushMessage message, PushMessage summaryMessage) {
        boolean isHeapShort = clientBudget != null && clientBudget.isHeapHalfFull();
        if (queuedBytes.get() <= (isHeapShort ? LOW_HEAP_SUMMARY_THRESHOLD_BYTES : QUEUED_BYTES_BEFORE_SUMMARY)
                && session.connection().outputBytes() <= OUTPUT_BYTES_BEFORE_SUMMARY) {
            put(message, 0);
        } else if (isSummaryPending.compareAndSet(false, true)) {
            put(summaryMessage, 0);
        }
    }

    /// Writes the queued messages to the reply buffer, so that they precede the next replies. Called on the session's
    /// event loop, before requests are run.
    void drainToReplyBuffer() {
        if (messages.isEmpty()) {
            return;
        }
        drain(chunk -> {
            session.reply().raw(chunk.memoryAddress(), chunk.readableBytes());
            chunk.release();
        });
    }

    private void drainToConnection() {
        isSendScheduled.set(false);
        drain(session.connection()::push);
    }

    /// @param chunkConsumer gets the messages in chunks, which it must release
    private void drain(Consumer<ByteBuf> chunkConsumer) {
        isSummaryPending.set(false); // before the summary is taken: what changes from now on needs another
        for (var message = pollMessage(); message != null; message = pollMessage()) {
            var chunk = GrowingBuffers.allocate(
                    ByteBufAllocator.DEFAULT, Math.min(message.encodedBytes(), SEND_CHUNK_BYTES));
            boolean fits;
            do {
                var extendedChunk = tryAppendToChunk(message, chunk);
                fits = extendedChunk != null;
                chunk = Objects.requireNonNullElse(extendedChunk, chunk);
            } while (fits && chunk.readableBytes() <= SEND_CHUNK_BYTES && (message = pollMessage()) != null);
            if (fits && !chunk.isReadable()) {
                chunk.release();
            } else if (clientBudget == null
                    || (fits && clientBudget.tryMakeRoomForReply(session, chunk.readableBytes()))) {
                session.replyDependencies().notePushMessages();
                chunkConsumer.accept(chunk);
            } else {
                chunk.release();
                clientBudget.evict(session);
            }
        }
    }

    /// Reserves the room for a long message first, because all event loops copy it at the same time. Its buffer gets
    /// no spare room: otherwise each subscriber would hold more than the next one asks for, and be closed for it.
    ///
    /// @return the buffer that replaces `chunk`; null if there is no room
    private @Nullable ByteBuf tryAppendToChunk(PushMessage message, ByteBuf chunk) {
        int newChunkBytes = chunk.writerIndex() + message.encodedBytes();
        boolean isLargeMessage = message.encodedBytes() > SEND_CHUNK_BYTES;
        try (var reservation = new MemoryReservation(MemoryCeiling.PROCESS)) {
            if (clientBudget != null
                    && ((isLargeMessage && !clientBudget.tryMakeRoomForReply(session, newChunkBytes))
                            || !reservation.releaseAndTryReserve(message.encodedBytes()))) {
                return null;
            }
            var extendedChunk = isLargeMessage
                    ? GrowingBuffers.resize(chunk, newChunkBytes)
                    : chunk.ensureWritable(message.encodedBytes());
            message.writeTo(extendedChunk, session);
            return extendedChunk;
        }
    }

    private @Nullable PushMessage pollMessage() {
        var message = messages.poll();
        if (message != null) {
            queuedBytes.addAndGet(-message.encodedBytes());
            long heapBytes = MESSAGE_HEAP_BYTES
                    + message.ownHeapBytes()
                    + message.sharedHeapCharge().releaseAndGetBytesToRefund();
            if (clientBudget != null) {
                clientBudget.chargeHeapOrEvict(-heapBytes);
            }
        }
        return message;
    }

    /// The size of the queued messages in RESP.
    long queuedBytes() {
        return queuedBytes.get();
    }

    /// Drops the queued messages and all further ones, because the connection is being closed. From any thread.
    void discardMessages() {
        isDiscardingMessages = true;
        var message = pollMessage();
        while (message != null) {
            message = pollMessage();
        }
    }
}
