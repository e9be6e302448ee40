package io.redpoll.node.persistence;

import io.redpoll.platform.time.MonotonicClock;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The free and total space of the disk that holds the data. It is measured on a separate thread, because a broken disk
/// or a network file system may hang. Safe for any thread.
public final class DiskSpace {
    private static final long MEASURE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    /// Both are 0 if they are unknown.
    record Bytes(long freeBytes, long totalBytes) {}

    private final Supplier<Path> directory;
    private final MonotonicClock clock;
    private volatile Bytes latestMeasurement = new Bytes(0, 0);
    private volatile boolean isMeasuring;
    private long measuredAtNs;

    public DiskSpace(Supplier<Path> directory, MonotonicClock clock) {
        this.directory = directory;
        this.clock = clock;
        measuredAtNs = clock.nowNs() - MEASURE_INTERVAL_NS;
    }

    /// Called periodically, always by the same thread.
    public void measureIfDue() {
        if (!isMeasuring && clock.nowNs() - measuredAtNs >= MEASURE_INTERVAL_NS) {
            measuredAtNs = clock.nowNs();
            isMeasuring = true;
            Thread.ofPlatform().daemon().name("disk-space").start(this::measure);
        }
    }

    private void measure() {
        var dataDirectory = directory.get().toFile();
        latestMeasurement = new Bytes(dataDirectory.getUsableSpace(), dataDirectory.getTotalSpace());
        isMeasuring = false;
    }

    Bytes latestMeasurement() {
        return latestMeasurement;
    }
}
