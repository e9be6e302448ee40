package io.redpoll.node.family;

import io.redpoll.node.command.Family;
import io.redpoll.node.config.ArrayConfig;
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.config.KeyspaceConfig;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// All families whose commands need only the keyspace.
public final class DataFamilies {
    private DataFamilies() {}

    /// Creates them.
    ///
    /// @param databaseCount the number of databases
    /// @param argumentBytesMax `proto-max-bulk-len`
    public static List<Family> createAll(
            IntSupplier databaseCount,
            KeyspaceConfig config,
            Supplier<ArrayConfig> arrayConfig,
            Supplier<BloomConfig> bloomDefaults,
            LongSupplier argumentBytesMax,
            BooleanSupplier isClusterEnabled) {
        return List.of(
                new KeyCommands(databaseCount, isClusterEnabled),
                new ExpiryCommands(),
                new ScanCommands(),
                new SortCommands(isClusterEnabled),
                new ObjectCommands(() -> config.policy().tracksFrequency()),
                new StringCommands(argumentBytesMax),
                new BoundedCounterCommands(),
                new CompareCommands(argumentBytesMax),
                new BitmapCommands(argumentBytesMax),
                new BitFieldCommands(argumentBytesMax),
                new HyperLogLogCommands(),
                new HashCommands(),
                new HashExpiryCommands(),
                new ListCommands(),
                new BlockingListCommands(),
                new SetCommands(),
                new SetAlgebraCommands(),
                new SortedSetCommands(),
                new SortedSetRangeCommands(),
                new SortedSetPopCommands(),
                new BlockingSortedSetCommands(),
                new SortedSetAlgebraCommands(),
                new GeoCommands(),
                new GeoSearchCommands(),
                new StreamCommands(),
                new StreamProducerCommands(),
                new StreamReadCommands(),
                new StreamGroupCommands(),
                new StreamPendingCommands(),
                new StreamInfoCommands(),
                new ArrayCommands(arrayConfig),
                new ArrayInsertCommands(arrayConfig),
                new ArraySearchCommands(),
                new BloomFilterCommands(bloomDefaults));
    }
}
