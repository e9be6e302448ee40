package io.redpoll.node.journal;

import io.redpoll.node.metrics.LatencyEvents;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/// A disk whose slow operations are recorded as latency events, with Redis's names: `aof-write` for writes to an
/// increment of the append-only file, and `aof-fsync-always` for syncs that replies wait for.
public final class TimedDisk extends ForwardingDisk {
    private final LatencyEvents latencyEvents;
    private final BooleanSupplier isFsyncAlways;

    /// @param isFsyncAlways whether `appendfsync` is `always` at the moment
    public TimedDisk(Disk disk, LatencyEvents latencyEvents, BooleanSupplier isFsyncAlways) {
        super(disk);
        this.latencyEvents = latencyEvents;
        this.isFsyncAlways = isFsyncAlways;
    }

    @Override
    public DiskFile openForAppend(Path path) throws IOException {
        var file = super.openForAppend(path);
        return Manifest.isIncrementalFile(path) ? new TimedFile(file) : file;
    }

    private final class TimedFile implements DiskFile {
        private final DiskFile file;

        TimedFile(DiskFile file) {
            this.file = file;
        }

        @Override
        public int write(ByteBuffer bytes) throws IOException {
            long beganNs = System.nanoTime();
            int written = file.write(bytes);
            latencyEvents.recordIfSlow("aof-write", System.nanoTime() - beganNs);
            return written;
        }

        @Override
        public void sync() throws IOException {
            long beganNs = System.nanoTime();
            file.sync();
            if (isFsyncAlways.getAsBoolean()) {
                latencyEvents.recordIfSlow("aof-fsync-always", System.nanoTime() - beganNs);
            }
        }

        @Override
        public boolean isOpen() {
            return file.isOpen();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
