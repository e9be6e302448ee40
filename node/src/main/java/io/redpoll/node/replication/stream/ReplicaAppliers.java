package io.redpoll.node.replication.stream;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.dispatch.Dispatchers;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.replay.MasterStreamApplier;
import io.redpoll.proto.rpc.Publication;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Creates the objects that apply a master's writes to this node's data. Safe for any thread.
public final class ReplicaAppliers {
    private final LocalData localDataset;
    private final Supplier<CommandTable> commandTable;
    private final Appliers appliers;
    private final Dispatchers dispatchers;
    private final SnapshotStarter snapshotStarter;
    private final DataReplacement dataReplacement;

    /// @param commandTable called for each link, because the table is created after the parts of replication
    public ReplicaAppliers(
            LocalData localDataset,
            Supplier<CommandTable> commandTable,
            Appliers appliers,
            Dispatchers dispatchers,
            SnapshotStarter snapshotStarter,
            DataReplacement dataReplacement) {
        this.localDataset = localDataset;
        this.commandTable = commandTable;
        this.appliers = appliers;
        this.dispatchers = dispatchers;
        this.snapshotStarter = snapshotStarter;
        this.dataReplacement = dataReplacement;
    }

    /// For one link to a master that sends its journal.
    ///
    /// @param onPublished receives the messages that are published on the master
    public ReplicaData forGrpc(DataLossPolicy dataLossPolicy, Consumer<Publication> onPublished) {
        var recordCheck =
                new RecordCheck(commandTable.get(), localDataset.keyspace().databaseCount());
        return new ReplicaData(
                localDataset, appliers, snapshotStarter, dataReplacement, recordCheck, dataLossPolicy, onPublished);
    }

    /// For masters that send commands. The node keeps its dispatcher for as long as it runs.
    ///
    /// @param onCommandFailed called with the name and the error of each command that fails
    public MasterStreamApplier forPsync(BiConsumer<String, String> onCommandFailed) {
        return new MasterStreamApplier(
                dispatchers.create(), localDataset.keyspace().databaseCount(), onCommandFailed);
    }
}
