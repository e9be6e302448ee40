package io.redpoll.platform.process;

import java.util.concurrent.atomic.AtomicLong;

/// Memory that a running script may allocate without another check. [MeasuredHeap] leaves room for all grants. Used by
/// one thread at a time.
public final class HeapGrant {
    private static final AtomicLong TOTAL_GRANTED_BYTES = new AtomicLong();

    private long grantedBytes;

    /// Replaces the size. It must be 0 when the script has ended.
    public void resize(long newBytes) {
        if (newBytes != grantedBytes) {
            TOTAL_GRANTED_BYTES.addAndGet(newBytes - grantedBytes);
            grantedBytes = newBytes;
        }
    }

    public long grantedBytes() {
        return grantedBytes;
    }

    static long totalGrantedBytes() {
        return TOTAL_GRANTED_BYTES.get();
    }
}
