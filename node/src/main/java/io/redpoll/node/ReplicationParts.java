package io.redpoll.node;

import io.redpoll.node.bus.BusService;
import io.redpoll.node.cluster.NodeAnnouncement;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.dispatch.WriteBarrier;
import io.redpoll.node.migration.KeyMigrator;
import io.redpoll.node.replication.EpochPersistence;
import io.redpoll.node.replication.FailoverPause;
import io.redpoll.node.replication.ReplicaBroadcast;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.node.replication.stream.DataReplacement;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.ReplicaAppliers;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.NodeEntry;
import java.io.IOException;

/// The parts that send data to other nodes and receive it from them: replication within the shard, and MIGRATE.
final class ReplicationParts {
    /// This node, as it announces itself to other nodes.
    final NodeEntry ownNodeEntry;

    final ShardMember shardMember;
    final WriteBarrier writeBarrier;
    final KeyMigrator migrator;

    /// Sends published messages to the replicas.
    final ReplicaBroadcast broadcast;

    /// @throws IOException if the address to announce cannot be determined
    ReplicationParts(
            Core core,
            PeerParts peers,
            StorageParts storage,
            ClientParts clients,
            ObserverParts observers,
            DispatchParts dispatch,
            PersistenceParts persistence,
            MaintenanceParts maintenance)
            throws IOException {
        var config = core.config();
        var identity = storage.identity;
        ownNodeEntry = createOwnNodeEntry(config, identity.nodeId(), storage.stateDirectory);
        var data = new LocalData(
                core.state(), core.keyspace(), core.journal(), persistence.recovery(), MonotonicClock.SYSTEM);
        var snapshots = persistence.snapshotStarter();
        var replacement = new DataReplacement(
                data, dispatch.appliers, observers.keyspaceObservers, snapshots, persistence.rewriter());
        var appliers = new ReplicaAppliers(
                data, core.commands(), dispatch.appliers, dispatch.dispatchers, snapshots, replacement);
        writeBarrier = new WriteBarrier(core.keyspace(), dispatch.evictions, maintenance.expirer);
        shardMember = new ShardMember(
                identity,
                ownNodeEntry,
                peers.channels,
                peers.tls,
                data,
                appliers,
                replacement,
                new EpochPersistence(data, snapshots, persistence.rewriter()),
                snapshots,
                persistence.saver(),
                clients.sessions,
                observers.keyWaits,
                new FailoverPause(core.state(), dispatch.pauses, core.timer()),
                writeBarrier,
                () -> ReplicationConfig.of(config),
                storage.stateDirectory.path(),
                storage.disk,
                storage.random,
                peers.sentinels,
                () -> core.state().slotMap().shardOfNode(identity.nodeId()) != null || !peers.sentinels.isEmpty());
        shardMember.setRoleSavedListener(
                master -> Thread.startVirtualThread(() -> ReplicationConfig.storeCurrentMaster(config, master)));
        config.addAfterRewriteTask(
                _ -> shardMember.onConfigRewritten(ReplicationConfig.isMasterSetOutsideFile(config)));
        shardMember.setLeaseRequired(
                config.subscribe(now -> ClusterConfig.of(now).nodeTimeoutMs() > 0, shardMember::setLeaseRequired));
        migrator = new KeyMigrator(
                core.state(),
                dispatch.keysInTransit,
                dispatch.internalClients,
                peers.channels,
                peers.tls,
                core.timer());
        config.subscribe(ReplicationConfig::of, next -> shardMember.updateServingRestrictions());
        shardMember.configureStrictMode(config.subscribe(StrictConfig::of, next -> {
            next.checkCombinations();
            shardMember.configureStrictMode(next);
        }));
        broadcast = shardMember.createPubSubRelayToReplicas();
        shardMember.setPublicationListener(
                message -> BusService.deliverFromMaster(clients.channels, message, broadcast::forwardToReplicas));
    }

    private static NodeEntry createOwnNodeEntry(Config config, String nodeId, StateDirectory stateDirectory)
            throws IOException {
        try {
            return NodeAnnouncement.createNodeEntry(config, nodeId, stateDirectory.path());
        } catch (IOException e) {
            stateDirectory.close();
            throw e;
        }
    }
}
