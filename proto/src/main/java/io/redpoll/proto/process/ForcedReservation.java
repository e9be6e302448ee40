package io.redpoll.proto.process;

import java.util.concurrent.TimeUnit;
/// Room under a [MemoryCeiling] for a write that cannot be refused, such as that of a master. Used by one thread at a
/// time.

public final class ForcedReservation implements AutoCloseable {
    /// The margin of the ceiling covers less.
    private static final int STEP_BYTES = 4 << 20;

    private static final long WAIT_NS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final MemoryCeiling ceiling;
    private long reservedBytes;
    private long waitedNs;

    public ForcedReservation(MemoryCeiling ceiling) {
        this.ceiling = ceiling;
    }

    /// Enlarges the reservation to this size. If clients have reserved the same room, waits some seconds for them.
    public void grow(long bytes) {
        if (bytes - reservedBytes >= STEP_BYTES) {
            waitedNs += ceiling.force(bytes - reservedBytes, WAIT_NS_MAX - waitedNs);
            reservedBytes = bytes;
        }
    }

    /// The object can be used again.
    @Override
    public void close() {
        if (reservedBytes > 0) {
            ceiling.releaseForced(reservedBytes);
            reservedBytes = 0;
            waitedNs = 0;
        }
    }
}
