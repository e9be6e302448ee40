package io.redpoll.node.store;

import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.memory.Swap;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Keeps a load of the files, and the data that a master sends, within the memory limit of a container. Only a load
/// counts on [Swap].
public final class LoadLimit {
    /// A start never refuses this much data, because a running node accepts it.
    private static final long UNCHECKED_DATA_BYTES_MAX =
            ProcessMemoryLimit.ofProcess().dataBytesMaxWithinCommand();

    /// How far a master may take its replica above the ceiling: more than clients can, and less than the load at
    /// the start, so that the replica can start again.
    private static final long REPLICA_BYTES_OVER_CEILING_MAX = 16 << 20;

    /// How long a replica waits for clients to be closed and for buffers to be written.
    private static final int REPLICA_ROOM_TIMEOUT_MS = 1_000;

    private static final int UNCHECKED_HEAP_BYTES_MAX = 1 << 20;

    /// Loads all files into the empty keyspace.
    @FunctionalInterface
    public interface Load<T> {
        T run() throws IOException;
    }

    private final MemoryUsage memoryUsage;
    private final Slab slab;
    private volatile long alwaysAcceptedBytes;
    private volatile boolean isLoading;
    private volatile boolean isLimitExceeded;
    private volatile boolean isReplicating;

    LoadLimit(MemoryUsage memoryUsage, Slab slab) {
        this.memoryUsage = memoryUsage;
        this.slab = slab;
    }

    /// Runs a load. Only one may run in the process at a time.
    ///
    /// @throws IOException if the load fails, or the data fits neither into the memory nor on the disk
    public <T> T runLoad(Load<T> load) throws IOException {
        return runLoad(load, UNCHECKED_DATA_BYTES_MAX);
    }

    /// Like [#runLoad(Load)], while clients may hold much of the memory. Even little data may not fit then.
    public <T> T runLoadWhileServing(Load<T> load) throws IOException {
        return runLoad(load, 0);
    }

    private <T> T runLoad(Load<T> load, long uncheckedDataBytesMax) throws IOException {
        this.alwaysAcceptedBytes = uncheckedDataBytesMax;
        isLimitExceeded = false;
        isLoading = true;
        Swap.PROCESS.setLoading(true);
        try {
            var result = load.run();
            if (isLimitExceeded) {
                throw new IOException("a script has ignored the failure of a command");
            }
            return result;
        } catch (IOException | RuntimeException e) {
            if (isLimitExceeded) {
                throw new IOException(
                        "The data does not fit into the memory limit of the process: raise it, or free disk space in dir",
                        e);
            }
            throw e;
        } finally {
            isLoading = false;
            Swap.PROCESS.setLoading(false);
        }
    }

    boolean isLoading() {
        return isLoading;
    }

    /// Until [#endReplication()], a write that does not fit fails, and so do all writes after it.
    public void beginReplication() {
        isLimitExceeded = false;
        isReplicating = true;
    }

    public void endReplication() {
        isReplicating = false;
    }

    /// Whether a write was refused since [#beginReplication()].
    public boolean isExceeded() {
        return isLimitExceeded;
    }

    /// Called before a replica fills a buffer with the data of its master.
    ///
    /// @throws ReplicaFullException if this many more bytes do not fit soon
    public static void requireRoomForMasterData(long bytes) {
        if (MemoryCeiling.MEMORY_LIMIT_BYTES > 0 && !awaitRoomForMasterData(bytes, REPLICA_BYTES_OVER_CEILING_MAX)) {
            throw new ReplicaFullException();
        }
    }

    private static boolean awaitRoomForMasterData(long bytes, long excessBytes) {
        for (int waitedMs = 0; !MemoryCeiling.PROCESS.hasRoom(bytes - excessBytes); waitedMs++) {
            if (waitedMs == REPLICA_ROOM_TIMEOUT_MS || bytes > MemoryCeiling.MEMORY_LIMIT_BYTES) {
                return false;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        return true;
    }

    /// Whether the replication has room for this many more bytes. If not, it [fails][#isExceeded()].
    boolean tryMakeRoomForMasterData(long bytes) {
        if (isReplicating
                && (isLimitExceeded
                        || (MemoryCeiling.MEMORY_LIMIT_BYTES > 0
                                && !awaitRoomForMasterData(bytes, allowedExcessBytes())))) {
            isLimitExceeded = true;
            return false;
        }
        return true;
    }

    /// More data than a master with this limit accepts must stay below the ceiling, because the JVM may still grow.
    /// Swapped data counts, too.
    private long allowedExcessBytes() {
        return memoryUsage.usedBytes() > UNCHECKED_DATA_BYTES_MAX
                ? -Swap.PROCESS.swapGrowthSinceLoadBytes()
                : REPLICA_BYTES_OVER_CEILING_MAX;
    }

    void refuseIfApplyingMasterData() {
        if (isReplicating) {
            throw markReplicaFull();
        }
    }

    /// Stops the replication if clients have left less than this much of the heap, which is always limited.
    void requireHeapForMasterCommand(long bytes) {
        if (isReplicating && !heapHasRoom(bytes)) {
            throw markReplicaFull();
        }
    }

    /// Whether the measured heap has room for this much of a master's command, which is charged to nobody.
    public static boolean heapHasRoom(long bytes) {
        return bytes <= UNCHECKED_HEAP_BYTES_MAX || MeasuredHeap.hasRoom(bytes);
    }

    private ReplicaFullException markReplicaFull() {
        isLimitExceeded = true;
        return new ReplicaFullException();
    }

    /// Stops a load or the replication if this many more bytes do not fit. From any thread, while the data is
    /// consistent.
    public void requireRoom(long bytes) {
        if (!tryMakeRoomForMasterData(bytes)) {
            throw new ReplicaFullException();
        }
        if (!isLoading || MemoryCeiling.MEMORY_LIMIT_BYTES == 0 || isAlwaysAccepted(bytes)) {
            return;
        }
        var ceiling = MemoryCeiling.PROCESS;
        long roomBytes = ceiling.roomBytes()
                + MemoryCeiling.MEMORY_LIMIT_BYTES
                - ceiling.bytes()
                - Swap.PROCESS.swapOverheadBytes();
        boolean fits = roomBytes >= 0 && (bytes <= roomBytes || bytes <= roomBytes + slab.unusedBytesInSpans());
        if (!fits && !Swap.PROCESS.canSwapWhileLoading(bytes)) {
            throw markLoadTooLarge();
        }
    }

    /// The swap files count, because even little data can fill them with its gaps.
    private boolean isAlwaysAccepted(long moreBytes) {
        return Math.max(memoryUsage.usedBytes(), Swap.PROCESS.swappedBytes()) + moreBytes <= alwaysAcceptedBytes;
    }

    /// Like [#requireRoom(long)], for buffers, of which only the large ones can be swapped.
    void requireRoomForBuffers(long bytes) {
        requireRoom(bytes);
        if (isLoading && MemoryCeiling.isAboveLimitWith(bytes)) {
            throw markLoadTooLarge();
        }
    }

    private LoadTooLargeException markLoadTooLarge() {
        isLimitExceeded = true;
        return new LoadTooLargeException(memoryUsage.usedBytes());
    }
}
