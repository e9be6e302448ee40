package io.redpoll.platform.process;

/// Room under a [MemoryCeiling] for the next step of a buffer that grows. Used by one thread at a time.
public final class MemoryReservation implements AutoCloseable {
    /// Smaller steps are always allowed: the margin of the ceiling covers them.
    private static final int RESERVATION_STEP_BYTES_MIN = 1 << 20;

    private final MemoryCeiling ceiling;
    private long reservedBytes;

    public MemoryReservation(MemoryCeiling ceiling) {
        this.ceiling = ceiling;
    }

    /// Reserves room for the next step. Releases the previous step, whose memory must be filled by now.
    ///
    /// @return false if there is no room
    public boolean releaseAndTryReserve(long bytes) {
        close();
        return tryGrowTo(bytes);
    }

    /// Enlarges the reservation to this size.
    ///
    /// @return false if there is no room; the reservation stays as it was
    public boolean tryGrowTo(long bytes) {
        if (bytes - reservedBytes < RESERVATION_STEP_BYTES_MIN) {
            return true;
        }
        boolean fits = ceiling.tryReserve(bytes - reservedBytes);
        reservedBytes = fits ? bytes : reservedBytes;
        return fits;
    }

    /// Like [#tryGrowTo(long)], for memory that will be filled even if there is no room.
    public void forceGrowTo(long bytes) {
        if (bytes > reservedBytes) {
            ceiling.reserve(bytes - reservedBytes);
            reservedBytes = bytes;
        }
    }

    /// Releases the last step. The object can be used again.
    @Override
    public void close() {
        if (reservedBytes > 0) {
            ceiling.release(reservedBytes);
            reservedBytes = 0;
        }
    }
}
