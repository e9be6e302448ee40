package io.redpoll.node.bus;

import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.LogThrottle;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.Publication;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Messages that wait for one receiver, up to a number of bytes. Any thread may add messages; one thread takes them.
public final class Outbox {
    private static final Logger LOG = Logger.getLogger(Outbox.class.getName());

    /// The memory of a message besides its bytes: the object and its place in the queue.
    private static final long MESSAGE_OVERHEAD_BYTES = 100;

    /// gRPC copies a message for each receiver. From this size, the copy needs room under the ceiling.
    private static final int LARGE_MESSAGE_BYTES = 64 << 10;

    private static final LogThrottle WARNING_THROTTLE = new LogThrottle(MonotonicClock.SYSTEM);

    private final Queue<Publication> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final LongAdder droppedMessages;
    private final QueuedPublications sharedHeapBudget;
    private volatile boolean isClosed;

    /// @param droppedMessages counts the messages for which there was no room
    public Outbox(LongAdder droppedMessages) {
        this(droppedMessages, QueuedPublications.PROCESS_WIDE);
    }

    Outbox(LongAdder droppedMessages, QueuedPublications sharedHeapBudget) {
        this.droppedMessages = droppedMessages;
        this.sharedHeapBudget = sharedHeapBudget;
    }

    /// Adds a message; returns false if there is no room for it.
    public boolean offer(Publication publication) {
        long messageBytes = memoryBytes(publication);
        long queuedBytesBefore = queuedBytes.getAndAdd(messageBytes);
        // With a small heap, one slow receiver must leave room for the others.
        if (queuedBytesBefore + messageBytes > Publications.QUEUED_BYTES_PER_RECEIVER_MAX
                || queuedBytesBefore > sharedHeapBudget.bytesMax() / 3
                || !sharedHeapBudget.tryChargeForQueueing(publication)) {
            queuedBytes.addAndGet(-messageBytes);
            droppedMessages.increment();
            return false;
        }
        queue.add(publication);
        if (isClosed) {
            dropAll();
        }
        return true;
    }

    /// Removes the oldest message; null if there is none.
    public @Nullable Publication pollDroppingIfMemoryIsLow() {
        for (var next = queue.poll(); next != null; next = queue.poll()) {
            long messageBytes = memoryBytes(next);
            queuedBytes.addAndGet(-messageBytes);
            sharedHeapBudget.releaseAfterDequeueing(next);
            if (messageBytes < LARGE_MESSAGE_BYTES
                    ? !MemoryCeiling.PROCESS.isExhausted()
                    : MemoryCeiling.PROCESS.hasRoom(messageBytes)) {
                return next;
            }
            droppedMessages.increment();
            warnOfLowMemory();
        }
        return null;
    }

    private static void warnOfLowMemory() {
        if (WARNING_THROTTLE.tryAcquire()) {
            LOG.warning("Pub/sub messages do not reach other nodes: this process has no memory left to send them");
        }
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    /// Drops all messages.
    public void dropAll() {
        while (pollDroppingIfMemoryIsLow() != null) {
            droppedMessages.increment();
        }
    }

    /// Drops all messages, including later ones. Must be called to release their memory.
    public void close() {
        isClosed = true;
        dropAll();
    }

    private static long memoryBytes(Publication publication) {
        return MESSAGE_OVERHEAD_BYTES + publication.getSerializedSize();
    }
}
