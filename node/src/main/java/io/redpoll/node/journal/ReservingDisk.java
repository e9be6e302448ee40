package io.redpoll.node.journal;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;

/// A disk that takes space from a [DiskReserve] when it is full: for the increments of the append-only file, for small
/// files that are replaced as a whole, and for renaming. These also wait for a file descriptor. A failed fsync is
/// never repeated.
public final class ReservingDisk extends ForwardingDisk {
    private static final Logger LOG = Logger.getLogger(ReservingDisk.class.getName());

    private static final int RETRIES_BEFORE_WARNING = 1_000;
    private static final long RETRY_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final DiskReserve reserve;

    public ReservingDisk(Disk disk, DiskReserve reserve) {
        super(disk);
        this.reserve = reserve;
    }

    @Override
    public DiskFile openForAppend(Path path) throws IOException {
        if (!Manifest.isIncrementalFile(path)) {
            return super.openForAppend(path);
        }
        return new Increment(retryUsingReserve(() -> super.openForAppend(path)), reserve);
    }

    @Override
    public void replaceAtomically(Path path, String text) throws IOException {
        retryUsingReserve(() -> {
            super.replaceAtomically(path, text); // each attempt writes a new file
            return path;
        });
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        retryUsingReserve(() -> {
            super.rename(from, to);
            return to;
        });
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        retryIfOutOfDescriptors(() -> {
            super.syncDirectory(directory);
            return directory;
        });
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return retryIfOutOfDescriptors(() -> super.list(directory));
    }

    @Override
    public MemorySegment map(Path path, Arena arena) throws IOException {
        return retryIfOutOfDescriptors(() -> super.map(path, arena));
    }

    @Override
    public void truncate(Path path, long bytes) throws IOException {
        retryIfOutOfDescriptors(() -> {
            super.truncate(path, bytes);
            return path;
        });
    }

    private interface Operation<T> {
        T run() throws IOException;
    }

    private <T> T retryUsingReserve(Operation<T> operation) throws IOException {
        while (true) {
            try {
                var result = retryIfOutOfDescriptors(operation);
                reserve.refillForSmallFiles();
                return result;
            } catch (IOException e) {
                reserve.freeSpaceForRetry(e, DiskReserve.Use.SMALL_FILE);
            }
        }
    }

    /// Connections that clients cause, as with CLUSTER MEET, may take all file descriptors. The wait has no
    /// limit, because a failure would stop the process. Writes pause meanwhile, as with a slow disk.
    private static <T> T retryIfOutOfDescriptors(Operation<T> operation) throws IOException {
        for (long retries = 0; ; retries++) {
            try {
                return operation.run();
            } catch (IOException e) {
                if (!String.valueOf(e.getMessage()).contains("Too many open files")
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (retries == RETRIES_BEFORE_WARNING) {
                    LOG.log(Level.WARNING, "Waiting for a file descriptor. Raise ulimit -n: {0}", e.getMessage());
                }
                LockSupport.parkNanos(RETRY_INTERVAL_NS);
            }
        }
    }

    private record Increment(DiskFile file, DiskReserve reserve) implements DiskFile {
        @Override
        public int write(ByteBuffer bytes) throws IOException {
            while (true) {
                try {
                    return file.write(bytes);
                } catch (IOException e) {
                    reserve.freeSpaceForRetry(e, DiskReserve.Use.LOG);
                }
            }
        }

        @Override
        public void sync() throws IOException {
            file.sync();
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
