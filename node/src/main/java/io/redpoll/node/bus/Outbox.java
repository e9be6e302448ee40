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
    private static final long OVERHEAD_BYTES = 100;

    /// gRPC copies a message for each receiver. From this size, the copy needs room under the ceiling.
    private static final int LARGE_BYTES = 64 << 10;

    private static final LogThrottle WARNINGS = new LogThrottle(MonotonicClock.SYSTEM);

    private final Queue<Publication> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong bytes = new AtomicLong();
    private final LongAdder dropped;
    private final QueuedPublications all;
    private volatile boolean isClosed;

    /// @param dropped counts the messages for which there was no room
    public Outbox(LongAdder dropped) {
        this(dropped, QueuedPublications.PROCESS);
    }

    Outbox(LongAdder dropped, QueuedPublications all) {
        this.dropped = dropped;
        this.all = all;
    }

    /// Adds a message; returns false if there is no room for it.
    public boolean offer(Publication publication) {
        long size = size(publication);
        long before = bytes.getAndAdd(size);
        // With a small heap, one slow receiver must leave room for the others.
        if (before + size > Publications.WAITING_BYTES_MAX || before > all.bytesMax() / 3 || !all.tryAdd(publication)) {
            bytes.addAndGet(-size);
            dropped.increment();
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
            long size = size(next);
            bytes.addAndGet(-size);
            all.remove(next);
            if (size < LARGE_BYTES ? !MemoryCeiling.PROCESS.isExhausted() : MemoryCeiling.PROCESS.hasRoom(size)) {
                return next;
            }
            dropped.increment();
            warnOfShortage();
        }
        return null;
    }

    private static void warnOfShortage() {
        if (WARNINGS.tryAcquire()) {
            LOG.warning("Pub/sub messages do not reach other nodes: this process has no memory left to send them");
        }
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    /// Drops all messages.
    public void clear() {
        while (poll() != null) {
            dropped.increment();
        }
    }

    /// Drops all messages, including later ones. Must be called to release their memory.
    public void close() {
        isClosed = true;
        clear();
    }

    private static long size(Publication publication) {
        return OVERHEAD_BYTES + publication.getSerializedSize();
    }
}
