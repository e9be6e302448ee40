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
    private final QueuedPublications queuedPublications;
    private volatile boolean isClosed;

    /// @param droppedMessages counts the messages for which there was no room
    public Outbox(LongAdder droppedMessages) {
        this(droppedMessages, QueuedPublications.PROCESS_WIDE);
    }

    Outbox(LongAdder droppedMessages, QueuedPublications queuedPublications) {
        this.droppedMessages = droppedMessages;
        this.queuedPublications = queuedPublications;
    }

    /// Adds a message; returns false if there is no room for it.
    public boolean offer(Publication publication) {
        long size = memoryBytes(publication);
        long before = queuedBytes.getAndAdd(size);
        // With a small heap, one slow receiver must leave room for the others.
        if (before + size > Publications.QUEUED_BYTES_MAX
                || before > queuedPublications.bytesMax() / 3
                || !queuedPublications.tryAdd(publication)) {
            queuedBytes.addAndGet(-size);
            droppedMessages.increment();
            return false;
        }
        queue.add(publication);
        if (isClosed) {
            clear();
        }
        return true;
    }

    /// Removes the oldest message; null if there is none.
    public @Nullable Publication poll() {
        for (var next = queue.poll(); next != null; next = queue.poll()) {
            long size = memoryBytes(next);
            queuedBytes.addAndGet(-size);
            queuedPublications.remove(next);
            if (size < LARGE_MESSAGE_BYTES
                    ? !MemoryCeiling.PROCESS.isExhausted()
                    : MemoryCeiling.PROCESS.hasRoom(size)) {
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
    public void clear() {
        while (poll() != null) {
            droppedMessages.increment();
        }
    }

    /// Drops all messages, including later ones. Must be called to release their memory.
    public void close() {
        isClosed = true;
        clear();
    }

    private static long memoryBytes(Publication publication) {
        return MESSAGE_OVERHEAD_BYTES + publication.getSerializedSize();
    }
}
