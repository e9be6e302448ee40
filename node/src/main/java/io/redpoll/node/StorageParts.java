package io.redpoll.node;

import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.JournalDirectives;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.KeyspaceDirectives;
import io.redpoll.node.conversion.ConversionState;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.DiskReserve;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.ReservingDisk;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.store.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;

/// The parts that hold a node's data: the keyspace, the journal, the disk, and the directory with the node's
/// identity.
final class StorageParts {
    final Slab slabAllocator;
    final KeyspaceConfig keyspaceConfig;
    final Keyspace keyspace;
    final Journal journal;

    /// The value of `dir` at the start.
    final Path dataDirectory;

    final DiskReserve diskReserve;
    final Disk disk;
    final SecureRandom random;
    final StateDirectory stateDirectory;
    final ConversionState conversionState;
    final NodeIdentity nodeIdentity;

    /// @throws IOException if the node's directory cannot be used
    StorageParts(Config config, Disk rawDisk, Slab slabAllocator, Clock clock) throws IOException {
        this.slabAllocator = slabAllocator;
        keyspaceConfig = KeyspaceDirectives.createLiveConfig(config);
        keyspace = new Keyspace(keyspaceConfig, slabAllocator, clock);
        var journalConfig = JournalDirectives.of(config);
        journal = new Journal(journalConfig);
        dataDirectory = journalConfig.dataDirectory();
        diskReserve = new DiskReserve(rawDisk, journal.file());
        disk = new ReservingDisk(rawDisk, diskReserve);
        random = new SecureRandom();
        stateDirectory = StateDirectory.open(config);
        try {
            conversionState = ClusterConfig.of(config).isEnabled()
                    ? ConversionState.open(
                            dataDirectory.resolve(ClusterConfig.clusterConfigFileName(config)),
                            stateDirectory.path(),
                            disk)
                    : ConversionState.none(stateDirectory.path(), disk);
            nodeIdentity = NodeIdentity.open(stateDirectory.path(), disk, random);
        } catch (IOException e) {
            stateDirectory.close();
            throw e;
        }
    }
}
