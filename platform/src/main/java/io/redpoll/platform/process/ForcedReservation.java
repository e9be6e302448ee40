package io.redpoll.platform.process;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Room under a [MemoryCeiling] for a write that cannot be refused. Used by one thread at a time.
public final class ForcedReservation implements AutoCloseable {
    /// The margin of the ceiling covers less.
    private static final int RESERVATION_STEP_BYTES_MIN = 4 << 20;

    /// The sum of all waits until there is room again. A client may need a lock that the waiting thread holds.
    private static final int WAIT_MS_MAX = 5_000;

    private final MemoryCeiling ceiling;
    private long reservedBytes;
    private int waitedMs;

    public ForcedReservation(MemoryCeiling ceiling) {
        this.ceiling = ceiling;
    }

    /// Enlarges the reservation to this size. If clients have reserved the same room, waits some seconds for them.
    public void growToAndAwaitRoom(long bytes) {
        if (bytes - reservedBytes >= RESERVATION_STEP_BYTES_MIN) {
            ceiling.reserveForced(bytes - reservedBytes);
            reservedBytes = bytes;
        }
        for (; ceiling.isOvercommittedByClients(); waitedMs++) {
            if (waitedMs == WAIT_MS_MAX) {
                return;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        waitedMs = 0;
    }

    /// The object can be used again.
    @Override
    public void close() {
        if (reservedBytes > 0) {
            ceiling.releaseForced(reservedBytes);
            reservedBytes = 0;
        }
    }
}
