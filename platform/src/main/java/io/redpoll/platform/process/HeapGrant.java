package io.redpoll.platform.process;

import java.util.concurrent.atomic.AtomicLong;

/// Memory that a running script may allocate without another check. [MeasuredHeap] leaves room for all grants. Used by
/// one thread at a time.
public final class HeapGrant {
    private static final AtomicLong TOTAL_BYTES = new AtomicLong();

    private long bytes;

    /// Replaces the size. It must be 0 when the script has ended.
    public void resize(long newBytes) {
        if (newBytes != bytes) {
            TOTAL_BYTES.addAndGet(newBytes - bytes);
            bytes = newBytes;
        }
    }

    public long bytes() {
        return bytes;
    }

    static long totalBytes() {
        return TOTAL_BYTES.get();
    }
}
