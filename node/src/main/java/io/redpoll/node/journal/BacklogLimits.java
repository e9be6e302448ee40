package io.redpoll.node.journal;

import io.redpoll.platform.process.MemoryCeiling;
import java.util.concurrent.TimeUnit;

/// Limits the bytes that are kept for replicas when the process is short of memory, whatever `repl-backlog-size` and
/// `client-output-buffer-limit` say. The backlog shrinks first, before writes have to wait. Then slow replicas are
/// disconnected. Safe for any thread, unless a method says otherwise.
public final class BacklogLimits {
    /// How long a replica may take for one large record while writes wait for memory.
    private static final long LARGE_RECORD_GRACE_NS = TimeUnit.SECONDS.toNanos(2);

    private static final long BACKLOG_BYTES_MIN = 2 << 20;

    /// Fits into the margin above the ceiling, where deletions still add to the lag.
    private static final long LAG_BYTES_WITHOUT_MEMORY_MAX = 8 << 20;

    private final MemoryCeiling memoryCeiling;
    private boolean wasNearCeiling;
    private long nearCeilingSinceNs;

    public BacklogLimits(MemoryCeiling memoryCeiling) {
        this.memoryCeiling = memoryCeiling;
    }

    /// How many bytes may stay as backlog; at least `currentBacklogBytes` if there is enough memory.
    ///
    /// @param currentBacklogBytes the bytes that are in memory now
    public long backlogBytesMax(long currentBacklogBytes) {
        return Math.max(
                BACKLOG_BYTES_MIN, currentBacklogBytes + memoryCeiling.availableBytes() - memoryCeiling.bytes() / 12);
    }

    /// How far a replica may be behind; [Long#MAX_VALUE] if there is enough memory.
    public long lagBytesMax() {
        return capLagIfMemoryExhausted(memoryCeiling.isNearCeiling() ? memoryCeiling.bytes() / 32 : Long.MAX_VALUE);
    }

    /// Fits the allowed lag of a replica or of the append-only file into the margin, if only that is left.
    long capLagIfMemoryExhausted(long lagBytesMax) {
        return memoryCeiling.isExhausted() ? Math.min(lagBytesMax, LAG_BYTES_WITHOUT_MEMORY_MAX) : lagBytesMax;
    }

    /// Whether memory has been short for so long that a single large record counts as lag, too. Called periodically,
    /// by one thread at a time.
    public boolean isLargeRecordGraceOver(long nowNs) {
        if (!wasNearCeiling) {
            nearCeilingSinceNs = nowNs;
        }
        wasNearCeiling = memoryCeiling.isNearCeiling();
        return wasNearCeiling && nowNs - nearCeilingSinceNs >= LARGE_RECORD_GRACE_NS;
    }
}
