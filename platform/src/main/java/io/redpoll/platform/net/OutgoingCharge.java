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
    static final int HEAP_EXEMPT_HANDSHAKES_MAX = 8;

    private static final long TYPICAL_HANDSHAKE_HEAP_BYTES =
            (long) HandshakeLimit.HEAP_BYTES_PER_RECEIVED_BYTE * UNCHARGED_BYTES_MAX;

    /// For all handshakes together. Even the smallest heap has room for more than a sentinel has with strangers.
    static final long TOTAL_HEAP_BYTES_MAX =
            Math.max(12 << 20, Runtime.getRuntime().maxMemory() / 16);

    private static final AtomicInteger HANDSHAKE_COUNT = new AtomicInteger();
    private static final AtomicLong USED_BYTES = new AtomicLong();

    private final BooleanSupplier hasHeapRoom;
    private boolean isInHandshakeCount;
    private long chargedBytes;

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
    public boolean tryGrowTo(int receivedBytes) {
        int count = isInHandshakeCount ? HANDSHAKE_COUNT.get() : HANDSHAKE_COUNT.incrementAndGet();
        isInHandshakeCount = true;
        if ((count <= HEAP_EXEMPT_HANDSHAKES_MAX || hasHeapRoom.getAsBoolean()) && tryCharge(receivedBytes)) {
            return true;
        }
        release();
        return false;
    }

    private boolean tryCharge(int receivedBytes) {
        long addedBytes = (long) HandshakeLimit.HEAP_BYTES_PER_RECEIVED_BYTE * (receivedBytes - UNCHARGED_BYTES_MAX)
                - chargedBytes;
        if (addedBytes <= 0) {
            return true;
        }
        chargedBytes += addedBytes;
        long usedBytes = USED_BYTES.addAndGet(addedBytes);
        return usedBytes <= TOTAL_HEAP_BYTES_MAX && MeasuredHeap.allowsGrowth(usedBytes, addedBytes);
    }

    @Override
    public void release() {
        USED_BYTES.addAndGet(-chargedBytes);
        chargedBytes = 0;
        if (isInHandshakeCount) {
            HANDSHAKE_COUNT.decrementAndGet();
            isInHandshakeCount = false;
        }
    }
}
