package io.redpoll.proto.net;

import io.redpoll.proto.process.MeasuredHeap;
import java.util.concurrent.atomic.AtomicLong;

/// The heap of an incomplete TLS handshake with another server. Used by one thread at a time.
///
/// A usual handshake is free, so that hostile servers cannot keep this process from connecting to real ones.
final class OutgoingCharge implements HandshakeLimit.Charge {
    /// Enough for a long chain, hundreds of host names, and the names of about 200 authorities.
    static final int BYTES_MAX = 40 << 10;

    /// Enough for four certificates with RSA keys of 4096 bits.
    static final int UNCHARGED_BYTES_MAX = 8 << 10;

    /// For all handshakes together. Even the smallest heap has room for more than a sentinel has with strangers.
    static final long HEAP_BYTES_MAX = Math.max(12 << 20, Runtime.getRuntime().maxMemory() / 16);

    private static final AtomicLong USED_BYTES = new AtomicLong();

    private long chargedBytes;

    @Override
    public boolean tryGrowTo(int receivedBytes) {
        long addedBytes =
                (long) HandshakeLimit.JDK_HEAP_PER_BYTE * (receivedBytes - UNCHARGED_BYTES_MAX) - chargedBytes;
        if (addedBytes <= 0) {
            return true;
        }
        chargedBytes += addedBytes;
        long usedBytes = USED_BYTES.addAndGet(addedBytes);
        if (usedBytes <= HEAP_BYTES_MAX && MeasuredHeap.allowsGrowth(usedBytes, addedBytes)) {
            return true;
        }
        release();
        return false;
    }

    @Override
    public void release() {
        USED_BYTES.addAndGet(-chargedBytes);
        chargedBytes = 0;
    }
}
