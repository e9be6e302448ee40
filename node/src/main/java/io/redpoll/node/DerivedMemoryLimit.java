package io.redpoll.node;

import io.redpoll.node.config.ProcessMemoryLimit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// The memory limit of the process for one value of `maxmemory`: see
/// [ProcessMemoryLimit#effectiveLimitBytes(long, long)].
///
/// Data above `maxmemory` raises the limit only if it cannot be refused. Otherwise, writes that `maxmemory` does not
/// stop would raise their own limit. Used by one thread at a time.
final class DerivedMemoryLimit implements LongSupplier {
    private final long maxmemoryBytes;
    private final LongSupplier dataBytes;
    private final BooleanSupplier isLoadingOrReplica;
    private long acceptedDataBytes;

    /// Whether all data was accepted at the last call. It may have grown after that call.
    private boolean wasLoadingOrReplica = true;

    /// @param isLoadingOrReplica whether the node loads its files, or is a replica
    DerivedMemoryLimit(long maxmemoryBytes, LongSupplier dataBytes, BooleanSupplier isLoadingOrReplica) {
        this.maxmemoryBytes = maxmemoryBytes;
        this.dataBytes = dataBytes;
        this.isLoadingOrReplica = isLoadingOrReplica;
    }

    @Override
    public long getAsLong() {
        boolean isAccepting = isLoadingOrReplica.getAsBoolean();
        long bytes = dataBytes.getAsLong();
        acceptedDataBytes = isAccepting || wasLoadingOrReplica ? bytes : Math.min(acceptedDataBytes, bytes);
        wasLoadingOrReplica = isAccepting;
        return ProcessMemoryLimit.ofProcess().effectiveLimitBytes(maxmemoryBytes, acceptedDataBytes);
    }
}
