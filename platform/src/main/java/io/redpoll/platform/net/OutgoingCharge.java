package io.redpoll.platform.net;

import io.redpoll.platform.process.MeasuredHeap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/// The heap of an incomplete TLS handshake with another server. Used by one thread at a time.
///
/// A usual handshake is free, so that hostile servers cannot keep this process from connecting to real ones.
/// If there are many, they need room in the measured heap, because a crafted list of authorities takes much of it.
final class OutgoingCharge implements HandshakeLimit.Charge {
    /// Enough for a long chain, hundreds of host names, and the names of about 200 authorities.
    static final int HANDSHAKE_BYTES_MAX = 40 << 10;

    /// Enough for four certificates with RSA keys of 4096 bits.
    static final int UNCHARGED_BYTES_MAX = 8 << 10;

    /// So many incomplete handshakes need no room in the heap. More than a sentinel has with strangers.
    static final int HANDSHAKES_BEFORE_HEAP_CHECK = 8;

    private static final long TYPICAL_HANDSHAKE_HEAP_BYTES =
            (long) HandshakeLimit.HEAP_BYTES_PER_RECEIVED_BYTE * UNCHARGED_BYTES_MAX;

    /// For all handshakes together. Even the smallest heap has room for more than a sentinel has with strangers.
    static final long TOTAL_HEAP_BYTES_MAX =
            Math.max(12 << 20, Runtime.getRuntime().maxMemory() / 16);

    private static final AtomicInteger HANDSHAKES_IN_PROGRESS = new AtomicInteger();
    private static final AtomicLong TOTAL_CHARGED_HEAP_BYTES = new AtomicLong();

    private final BooleanSupplier hasHeapRoom;
    private boolean isCountedAsInProgress;
    private long chargedHeapBytes;

    OutgoingCharge() {
        this(OutgoingCharge::hasHeapForHandshake);
    }

    /// @param hasHeapRoom whether the heap has room for a usual handshake
    OutgoingCharge(BooleanSupplier hasHeapRoom) {
        this.hasHeapRoom = hasHeapRoom;
    }

    /// Whether the measured heap has room for a usual handshake.
    static boolean hasHeapForHandshake() {
        return MeasuredHeap.allowsGrowth(TYPICAL_HANDSHAKE_HEAP_BYTES, TYPICAL_HANDSHAKE_HEAP_BYTES);
    }

    @Override
    public boolean tryChargeForReceived(int receivedBytes) {
        int handshakesInProgress =
                isCountedAsInProgress ? HANDSHAKES_IN_PROGRESS.get() : HANDSHAKES_IN_PROGRESS.incrementAndGet();
        isCountedAsInProgress = true;
        if ((handshakesInProgress <= HANDSHAKES_BEFORE_HEAP_CHECK || hasHeapRoom.getAsBoolean())
                && tryCharge(receivedBytes)) {
            return true;
        }
        release();
        return false;
    }

    private boolean tryCharge(int receivedBytes) {
        long addedBytes = (long) HandshakeLimit.HEAP_BYTES_PER_RECEIVED_BYTE * (receivedBytes - UNCHARGED_BYTES_MAX)
                - chargedHeapBytes;
        if (addedBytes <= 0) {
            return true;
        }
        chargedHeapBytes += addedBytes;
        long totalChargedBytes = TOTAL_CHARGED_HEAP_BYTES.addAndGet(addedBytes);
        return totalChargedBytes <= TOTAL_HEAP_BYTES_MAX && MeasuredHeap.allowsGrowth(totalChargedBytes, addedBytes);
    }

    @Override
    public void release() {
        TOTAL_CHARGED_HEAP_BYTES.addAndGet(-chargedHeapBytes);
        chargedHeapBytes = 0;
        if (isCountedAsInProgress) {
            HANDSHAKES_IN_PROGRESS.decrementAndGet();
            isCountedAsInProgress = false;
        }
    }
}
