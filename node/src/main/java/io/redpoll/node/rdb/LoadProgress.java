package io.redpoll.node.rdb;

import io.redpoll.node.metrics.InfoLines;
import java.util.concurrent.TimeUnit;

/// The progress of loading data. Written by the thread that loads; any thread may read it.
public final class LoadProgress {
    private static final LoadProgress NONE = new LoadProgress(0, 0);

    private final long startedAtMs;
    private final long startedAtNs = System.nanoTime();
    private final long totalBytes;
    private volatile long loadedBytes;
    private volatile long keysLoaded;
    private volatile long keysExpired;

    public LoadProgress(long startedAtMs, long totalBytes) {
        this.startedAtMs = startedAtMs;
        this.totalBytes = totalBytes;
    }

    public static LoadProgress none() {
        return NONE;
    }

    void update(long newLoadedBytes, long newKeysLoaded, long newKeysExpired) {
        keysLoaded = newKeysLoaded;
        keysExpired = newKeysExpired;
        loadedBytes = newLoadedBytes;
    }

    public long keysLoaded() {
        return keysLoaded;
    }

    /// Number of keys that were left out because they had expired.
    public long keysExpired() {
        return keysExpired;
    }

    /// 0 to 100.
    public double loadedPercent() {
        return totalBytes == 0 ? 0 : 100.0 * loadedBytes / totalBytes;
    }

    /// The fields of INFO during loading (server.c, genRedisInfoString).
    public void writeInfoFields(InfoLines to) {
        long elapsedMs = Math.max(1, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedAtNs));
        long loadedBytesNow = loadedBytes;
        long etaSeconds = loadedBytesNow == 0
                ? 1
                : Math.max(0, (totalBytes - loadedBytesNow) * elapsedMs / loadedBytesNow / 1000);
        to.addField("loading_start_time", startedAtMs / 1000);
        to.addField("loading_total_bytes", totalBytes);
        to.addField("loading_rdb_used_mem", 0);
        to.addField("loading_loaded_bytes", loadedBytesNow);
        to.addField("loading_loaded_perc", loadedPercent(), 2);
        to.addField("loading_eta_seconds", etaSeconds);
    }
}
