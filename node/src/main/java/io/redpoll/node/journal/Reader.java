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
/// One thread polls, awaits and closes. Any thread may ask [#position()] and [#hasLostPosition()].
public final class Reader implements AutoCloseable {
    private final Journal journal;
    private final boolean isDroppedIfLagging;
    private final AtomicBoolean isAwaitingAppend = new AtomicBoolean();

    /// The chunk that this reader keeps in memory; changed under the journal's lock.
    private Chunk chunk;

    private long offsetInChunk;
    private int polledBytes;
    private volatile long position;
    private volatile boolean hasLostPosition;
    private volatile @Nullable Thread sleepingThread;
    private final Runnable unparkTask = this::unparkSleepingThread;
    private volatile Runnable onWake = unparkTask;
    private boolean isClosed;

    Reader(Journal journal, Chunk chunk, long offsetInChunk, boolean isDroppedIfLagging) {
        this.journal = journal;
        this.chunk = chunk;
        this.offsetInChunk = offsetInChunk;
        this.position = chunk.startPosition + offsetInChunk;
        this.isDroppedIfLagging = isDroppedIfLagging;
    }

    /// Advances past the frames of the last poll and finds the next frames.
    ///
    /// @param bytesMax the most bytes to return at once; a larger frame is returned alone
    /// @return false if there is nothing new, or the reader [is lost][#hasLostPosition()]
    public boolean pollFrames(int bytesMax) {
        offsetInChunk += polledBytes;
        polledBytes = 0;
        if (hasLostPosition) {
            return false;
        }
        position = chunk.startPosition + offsetInChunk;
        while (true) {
            polledBytes = measurePublishedFrames(bytesMax);
            if (polledBytes > 0) {
                return true;
            }
            if (offsetInChunk < chunk.usedBytesWhenSealed) {
                return false;
            }
            var next = journal.advanceReader(this, chunk);
            if (next == null) {
                return false;
            }
            offsetInChunk = 0;
        }
    }

    private int measurePublishedFrames(int bytesMax) {
        long foundBytes = 0;
        while (offsetInChunk + foundBytes < chunk.capacityBytes) {
            int payloadBytes = Frame.payloadLength(chunk.address + offsetInChunk + foundBytes);
            if (payloadBytes == 0) {
                break;
            }
            int frameBytes = Frame.frameBytesForPayload(payloadBytes);
            if (foundBytes > 0 && foundBytes + frameBytes > bytesMax) {
                break;
            }
            foundBytes += frameBytes;
        }
        return (int) foundBytes;
    }

    /// Address of the frames of the last successful poll, valid until the next poll or close.
    public long polledAddress() {
        return chunk.address + offsetInChunk;
    }

    /// Bytes of the frames of the last poll; 0 after one that found nothing.
    public int polledBytes() {
        return polledBytes;
    }

    /// Position of the first frame of the last poll; if it found nothing, of the next frame to come.
    public long position() {
        return position;
    }

    /// Position after the frames of the last poll.
    public long endPosition() {
        return position + polledBytes;
    }

    /// Whether the next bytes are not available any more, because the reader fell too far behind or the journal was
    /// reset. This is final; close the reader. Frames of the last poll may still be read until then.
    public boolean hasLostPosition() {
        return hasLostPosition;
    }

    /// Sleeps until something is appended after the last poll, the reader is lost, or the time has passed. May return
    /// early.
    public void awaitAppend(long timeoutNs) {
        awaitAppend(timeoutNs, () -> false);
    }

    /// Like [#awaitAppend(long)], but returns at once if there is other work. A thread that creates such work
    /// calls [#wakeIfAwaitingAppend()] afterwards.
    public void awaitAppend(long timeoutNs, BooleanSupplier hasWork) {
        sleepingThread = Thread.currentThread();
        if (runOnNextAppend(unparkTask) && !hasWork.getAsBoolean()) {
            LockSupport.parkNanos(this, timeoutNs);
        }
        tryClearAwaitingFlag();
    }

    /// Like [#awaitAppend(long)] for a thread that must not block: the next append runs a task, once.
    ///
    /// @param task run by the thread that appends; must not block
    /// @return false if there may be something to poll already; the task may then run, too
    public boolean runOnNextAppend(Runnable task) {
        tryClearAwaitingFlag();
        onWake = task;
        journal.addToSleepingReaderCount(1);
        isAwaitingAppend.set(true);
        // Pairs with append, which advances the tail before it checks for sleeping readers.
        if (!hasLostPosition && journal.end() == endPosition()) {
            return true;
        }
        tryClearAwaitingFlag();
        return false;
    }

    private void unparkSleepingThread() {
        LockSupport.unpark(sleepingThread);
    }

    /// Returns whether the reader was asleep.
    private boolean tryClearAwaitingFlag() {
        if (!isAwaitingAppend.get() || !isAwaitingAppend.compareAndSet(true, false)) {
            return false;
        }
        journal.addToSleepingReaderCount(-1);
        return true;
    }

    /// Ends a sleep early. Any thread may call it.
    public void wakeIfAwaitingAppend() {
        if (tryClearAwaitingFlag()) {
            onWake.run();
        }
    }

    void setChunk(Chunk next) {
        chunk = next;
    }

    Chunk chunk() {
        return chunk;
    }

    void markPositionLost() {
        hasLostPosition = true;
    }

    /// Marks the reader as lost if it is too far behind. Called under the journal's lock. The largest unread record is
    /// not counted, because a single record above the limit does not mean that the reader is slow.
    void markLostIfLagging(long lagBytesMax, long journalEnd) {
        if (isDroppedIfLagging
                && !hasLostPosition
                && journalEnd - position > lagBytesMax
                && journalEnd - position - largestUnreadChunkBytes() > lagBytesMax) {
            hasLostPosition = true;
            wakeIfAwaitingAppend();
        }
    }

    /// Marks the reader as lost if it has not reached a position. Called under the journal's lock.
    void markLostIfBefore(long positionMin) {
        if (isDroppedIfLagging && position < positionMin) {
            hasLostPosition = true;
        }
    }

    private long largestUnreadChunkBytes() {
        long largestBytes = 0;
        for (@Nullable Chunk unreadChunk = chunk; unreadChunk != null; unreadChunk = unreadChunk.next) {
            largestBytes = Math.max(largestBytes, unreadChunk.capacityBytes);
        }
        return largestBytes;
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            tryClearAwaitingFlag();
            journal.closeReader(this, chunk);
        }
    }
}
