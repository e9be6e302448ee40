package io.redpoll.node.journal;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/// A part of the journal in one piece of memory: complete frames, followed by zeros.
///
/// Appenders reserve space by adding to `tail`. The first appender whose frame does not fit seals the chunk at the
/// offset where its frame would have begun. From then on `tail` stays beyond `capacityBytes`, so that an appender with
/// a stale reference cannot reserve space here.
///
/// A chunk may be reused. `startPosition` is set before `tail` is reset, and appenders read `startPosition`
/// after they reserve. So if an appender with a stale reference does get space, it appends correctly to the
/// reused chunk.
final class Chunk {
    private static final VarHandle RESERVED_END_HANDLE;

    static {
        try {
            RESERVED_END_HANDLE = MethodHandles.lookup()
                    .findVarHandle(Chunk.class, "tail", long.class)
                    .withInvokeExactBehavior();
        } catch (ReflectiveOperationException impossible) {
            throw new ExceptionInInitializerError(impossible);
        }
    }

    final long address;
    final long capacityBytes;

    @SuppressWarnings("unused") // set by TAIL
    private volatile long tail;

    /// Position of the first byte.
    volatile long startPosition;

    /// Bytes in use once the chunk is sealed; unknown before that.
    volatile long usedBytesWhenSealed = Long.MAX_VALUE;

    /// The next chunk; set after `usedBytesWhenSealed`.
    volatile @Nullable Chunk next;

    // Guarded by the journal's lock: the number of readers at this chunk, and whether the journal still needs it.
    int readerCount;
    boolean isRemovedFromBacklog;

    /// @param address zeroed memory, aligned to 8 bytes
    Chunk(long address, long capacityBytes) {
        this.address = address;
        this.capacityBytes = capacityBytes;
        this.tail = capacityBytes + 1;
    }

    /// Starts to use the chunk, at position `startPosition`, with the first `reservedBytes` bytes taken by the
    /// caller.
    void resetForUse(long startPosition, long reservedBytes) {
        this.startPosition = startPosition;
        usedBytesWhenSealed = Long.MAX_VALUE;
        next = null;
        isRemovedFromBacklog = false;
        RESERVED_END_HANDLE.setRelease(this, reservedBytes);
    }

    /// Reserves space for a frame of `bytes` bytes and returns its offset in the chunk. The frame fits only if
    /// that offset plus `bytes` is at most `capacityBytes`.
    long reserveAndGetOffset(long bytes) {
        return (long) RESERVED_END_HANDLE.getAndAdd(this, bytes);
    }

    long tail() {
        return (long) RESERVED_END_HANDLE.getVolatile(this);
    }

    /// Refuses every further reservation. Only for a chunk that no other thread can seal.
    long stopReservations() {
        return (long) RESERVED_END_HANDLE.getAndAdd(this, capacityBytes + 1);
    }

    boolean isSealed() {
        return usedBytesWhenSealed != Long.MAX_VALUE;
    }

    /// Position after the last byte; only when sealed.
    long endPosition() {
        return startPosition + usedBytesWhenSealed;
    }
}
