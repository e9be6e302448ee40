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
    private final LongSupplier currentDataBytes;
    private final BooleanSupplier isLoadingOrReplica;
    private long dataBytesAlwaysAllowed;

    /// Whether all data was accepted at the last call. It may have grown after that call.
    private boolean wasLoadingOrReplica = true;

    /// @param isLoadingOrReplica whether the node loads its files, or is a replica
    DerivedMemoryLimit(long maxmemoryBytes, LongSupplier currentDataBytes, BooleanSupplier isLoadingOrReplica) {
        this.maxmemoryBytes = maxmemoryBytes;
        this.currentDataBytes = currentDataBytes;
        this.isLoadingOrReplica = isLoadingOrReplica;
    }

    @Override
    public long getAsLong() {
        boolean acceptsAllData = isLoadingOrReplica.getAsBoolean();
        long bytes = currentDataBytes.getAsLong();
        dataBytesAlwaysAllowed =
                acceptsAllData || wasLoadingOrReplica ? bytes : Math.min(dataBytesAlwaysAllowed, bytes);
        wasLoadingOrReplica = acceptsAllData;
        return ProcessMemoryLimit.ofProcess().effectiveLimitBytes(maxmemoryBytes, dataBytesAlwaysAllowed);
    }
}
