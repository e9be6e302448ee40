package io.redpoll.node.store;

import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.proto.process.MemoryCeiling;
import java.io.IOException;
import java.util.logging.Logger;

/// Keeps the load at the start within the memory limit of a container.
///
/// The files may have been written with higher limits for compact encodings, and need many times the memory with
/// the current ones. So if the data does not fit, it is loaded again without these limits.
public final class LoadLimit {
    private static final Logger LOG = Logger.getLogger(LoadLimit.class.getName());

    /// This much data is never refused, because a running node accepts it.
    private static final long ACCEPTED_BYTES = ProcessMemoryLimit.ofProcess().dataBytesMaxWithinCommand();

    /// Loads all files into the empty keyspace.
    @FunctionalInterface
    public interface Load<T> {
        T run() throws IOException;
    }

    private final Keyspace keyspace;
    private final KeyspaceConfig config;
    private volatile boolean isLoading;
    private volatile boolean isExceeded;

    LoadLimit(Keyspace keyspace, KeyspaceConfig config) {
        this.keyspace = keyspace;
        this.config = config;
    }

    /// Runs the load once or twice. The caller holds no slot lock.
    ///
    /// @throws IOException if the load fails, or the data does not fit
    public <T> T run(Load<T> load) throws IOException {
        try {
            return attempt(load);
        } catch (IOException e) {
            if (!isExceeded) {
                throw e;
            }
        }
        LOG.warning("The data does not fit into the memory limit. Loading it again with the most compact encodings,"
                + " which is slow: raise the memory limit, or hash-max-listpack-entries and similar limits");
        keyspace.deleteAll();
        config.ignoreEncodingLimits(true);
        try {
            return attempt(load);
        } finally {
            config.ignoreEncodingLimits(false);
        }
    }

    private <T> T attempt(Load<T> load) throws IOException {
        isExceeded = false;
        isLoading = MemoryCeiling.LIMIT_BYTES > 0;
        try {
            return load.run();
        } catch (IOException | RuntimeException e) {
            if (isExceeded) {
                throw new IOException("The data does not fit into the memory limit of the process: raise it", e);
            }
            throw e;
        } finally {
            isLoading = false;
        }
    }

    /// Stops a running load if this many more bytes do not fit. From any thread, while the data is consistent.
    void require(long bytes) {
        if (!isLoading || keyspace.usedMemory() + bytes <= ACCEPTED_BYTES) {
            return;
        }
        var ceiling = MemoryCeiling.PROCESS;
        long roomBytes = ceiling.roomBytes() + MemoryCeiling.LIMIT_BYTES - ceiling.bytes();
        if (roomBytes < 0 || (bytes > roomBytes && bytes > roomBytes + freeBytes())) {
            isExceeded = true;
            throw new IllegalStateException("no memory is left after " + keyspace.usedMemory() + " bytes of data");
        }
    }

    private long freeBytes() {
        return keyspace.reservedMemory() - keyspace.usedMemory();
    }
}
