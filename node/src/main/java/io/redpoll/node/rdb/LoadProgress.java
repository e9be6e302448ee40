package io.redpoll.node.rdb;

import io.redpoll.node.metrics.InfoLines;
import java.util.concurrent.TimeUnit;

/// The progress of loading data. Written by the thread that loads; any thread may read it.
public final class LoadProgress {
    private static final LoadProgress NONE = new LoadProgress(0, 0);

    private final long beganMs;
    private final long beganNs = System.nanoTime();
    private final long totalBytes;
    private volatile long loadedBytes;
    private volatile long keysLoaded;
    private volatile long keysExpired;

    public LoadProgress(long beganMs, long totalBytes) {
        this.beganMs = beganMs;
        this.totalBytes = totalBytes;
    }

    public static LoadProgress none() {
        return NONE;
    }

    void update(long bytesNow, long keysNow, long keysExpiredNow) {
        keysLoaded = keysNow;
        keysExpired = keysExpiredNow;
        loadedBytes = bytesNow;
    }

    public long keysLoaded() {
        return keysLoaded;
    }

    /// Number of keys that were left out because they had expired.
    public long keysExpired() {
        return keysExpired;
    }

    /// 0 to 100.
    public double percent() {
        return totalBytes == 0 ? 0 : 100.0 * loadedBytes / totalBytes;
    }

    /// The fields of INFO during loading (server.c, genRedisInfoString).
    public void writeInfoFields(InfoLines to) {
        long elapsedMs = Math.max(1, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs));
        long done = loadedBytes;
        long etaSeconds = done == 0 ? 1 : Math.max(0, (totalBytes - done) * elapsedMs / done / 1000);
        to.line("loading_start_time", beganMs / 1000);
        to.line("loading_total_bytes", totalBytes);
        to.line("loading_rdb_used_mem", 0);
        to.line("loading_loaded_bytes", done);
        to.line("loading_loaded_perc", percent(), 2);
        to.line("loading_eta_seconds", etaSeconds);
    }
}
