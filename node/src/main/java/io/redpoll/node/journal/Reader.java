package io.redpoll.node.journal;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Reads the journal frame by frame. Frames that it has not read yet are not freed.
///
/// ```java
/// while (reader.poll(64 << 10)) {
///     send(reader.position(), reader.address(), reader.length());
/// }
/// ```
///
/// One thread polls, awaits and closes. Any thread may ask [#position()] and [#isLost()].
public final class Reader implements AutoCloseable {
    private final Journal journal;
    private final boolean isDroppable;
    private final AtomicBoolean asleep = new AtomicBoolean();

    /// The chunk that this reader keeps in memory; changed under the journal's lock.
    private Chunk chunk;

    private long offset;
    private int length;
    private volatile long position;
    private volatile boolean lost;
    private volatile @Nullable Thread sleeper;
    private final Runnable unpark = this::unparkSleeper;
    private volatile Runnable onWake = unpark;
    private boolean closed;

    Reader(Journal journal, Chunk chunk, long offset, boolean isDroppable) {
        this.journal = journal;
        this.chunk = chunk;
        this.offset = offset;
        this.position = chunk.base + offset;
        this.isDroppable = isDroppable;
    }

    /// Advances past the frames of the last poll and finds the next frames.
    ///
    /// @param bytesMax the most bytes to return at once; a larger frame is returned alone
    /// @return false if there is nothing new, or the reader [is lost][#isLost()]
    public boolean poll(int bytesMax) {
        offset += length;
        length = 0;
        if (lost) {
            return false;
        }
        position = chunk.base + offset;
        while (true) {
            length = publishedBytes(bytesMax);
            if (length > 0) {
                return true;
            }
            if (offset < chunk.limit) {
                return false;
            }
            var next = journal.advance(this, chunk);
            if (next == null) {
                return false;
            }
            offset = 0;
        }
    }

    private int publishedBytes(int bytesMax) {
        long found = 0;
        while (offset + found < chunk.capacity) {
            int payload = Frame.length(chunk.address + offset + found);
            if (payload == 0) {
                break;
            }
            int size = Frame.sizeOf(payload);
            if (found > 0 && found + size > bytesMax) {
                break;
            }
            found += size;
        }
        return (int) found;
    }

    /// Address of the frames of the last successful poll, valid until the next poll or close.
    public long address() {
        return chunk.address + offset;
    }

    /// Bytes of the frames of the last poll; 0 after one that found nothing.
    public int length() {
        return length;
    }

    /// Position of the first frame of the last poll; if it found nothing, of the next frame to come.
    public long position() {
        return position;
    }

    /// Position after the frames of the last poll.
    public long end() {
        return position + length;
    }

    /// Whether the next bytes are not available any more, because the reader fell too far behind or the journal was
    /// reset. This is final; close the reader. Frames of the last poll may still be read until then.
    public boolean isLost() {
        return lost;
    }

    /// Sleeps until something is appended after the last poll, the reader is lost, or the time has passed. May return
    /// early.
    public void await(long nanos) {
        await(nanos, () -> false);
    }

    /// Like [#await(long)], but returns at once if there is other work. A thread that creates such work calls [#wake()]
    /// afterwards.
    public void await(long nanos, BooleanSupplier hasWork) {
        sleeper = Thread.currentThread();
        if (sleep(unpark) && !hasWork.getAsBoolean()) {
            LockSupport.parkNanos(this, nanos);
        }
        endSleep();
    }

    /// Like [#await(long)] for a thread that must not block: the next append runs a task, once.
    ///
    /// @param task run by the thread that appends; must not block
    /// @return false if there may be something to poll already; the task may then run, too
    public boolean sleep(Runnable task) {
        endSleep();
        onWake = task;
        journal.countSleepers(1);
        asleep.set(true);
        // Pairs with append, which advances the tail before it checks for sleeping readers.
        if (!lost && journal.end() == end()) {
            return true;
        }
        endSleep();
        return false;
    }

    private void unparkSleeper() {
        LockSupport.unpark(sleeper);
    }

    /// Returns whether the reader was asleep.
    private boolean endSleep() {
        if (!asleep.get() || !asleep.compareAndSet(true, false)) {
            return false;
        }
        journal.countSleepers(-1);
        return true;
    }

    /// Ends a sleep early. Any thread may call it.
    public void wake() {
        if (endSleep()) {
            onWake.run();
        }
    }

    void setChunk(Chunk next) {
        chunk = next;
    }

    Chunk chunk() {
        return chunk;
    }

    void markLost() {
        lost = true;
    }

    /// Marks the reader as lost if it is too far behind. Called under the journal's lock. The largest unread record is
    /// not counted, because a single record above the limit does not mean that the reader is slow.
    void markLostIfLagging(long lagMax, long end) {
        if (isDroppable && !lost && end - position > lagMax && end - position - largestAhead() > lagMax) {
            lost = true;
            wake();
        }
    }

    /// Marks the reader as lost if it has not reached a position. Called under the journal's lock.
    void markLostIfBefore(long positionMin) {
        if (isDroppable && position < positionMin) {
            lost = true;
        }
    }

    private long largestAhead() {
        long largest = 0;
        for (@Nullable Chunk ahead = chunk; ahead != null; ahead = ahead.next) {
            largest = Math.max(largest, ahead.capacity);
        }
        return largest;
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            endSleep();
            journal.close(this, chunk);
        }
    }
}
