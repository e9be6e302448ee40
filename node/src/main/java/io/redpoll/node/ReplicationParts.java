package io.redpoll.node;

import io.redpoll.node.bus.BusService;
import io.redpoll.node.cluster.OwnNodeEntry;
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
import java.io.IOException;

/// The parts that send data to other nodes and receive it from them: replication within the shard, and MIGRATE.
final class ReplicationParts {
    /// This node, as it announces itself to other nodes.
    final OwnNodeEntry ownNodeEntry;

    final ShardMember shardMember;
    final WriteBarrier writeBarrier;
    final KeyMigrator keyMigrator;

    /// Sends published messages to the replicas.
    final ReplicaBroadcast pubSubRelayToReplicas;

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
        var identity = storage.nodeIdentity;
        ownNodeEntry = createOwnNodeEntry(config, identity.nodeId(), storage.stateDirectory);
        var localDataset = new LocalData(
                core.servingState(),
                core.keyspace(),
                core.journal(),
                persistence.dataRecovery(),
                MonotonicClock.SYSTEM);
        var snapshotStarter = persistence.snapshotStarter();
        var dataReplacement = new DataReplacement(
                localDataset,
                dispatch.commandAppliers,
                observers.keyspaceObservers,
                snapshotStarter,
                persistence.aofRewriter());
        var appliers = new ReplicaAppliers(
                localDataset,
                core.commandTable(),
                dispatch.commandAppliers,
                dispatch.dispatchers,
                snapshotStarter,
                dataReplacement);
        writeBarrier = new WriteBarrier(core.keyspace(), dispatch.evictions, maintenance.keyExpirer);
        shardMember = new ShardMember(
                identity,
                ownNodeEntry,
                peers.grpcChannels,
                peers.tlsContext,
                localDataset,
                appliers,
                dataReplacement,
                new EpochPersistence(localDataset, snapshotStarter, persistence.aofRewriter()),
                snapshotStarter,
                persistence.rdbSaver(),
                clients.sessions,
                observers.blockedClientWaits,
                new FailoverPause(core.servingState(), dispatch.clientPauses, core.timerExecutor()),
                writeBarrier,
                () -> ReplicationConfig.of(config),
                storage.stateDirectory.path(),
                storage.disk,
                storage.random,
                peers.watchingSentinels,
                () -> core.servingState().slotMap().shardOfNode(identity.nodeId()) != null
                        || !peers.watchingSentinels.isEmpty());
        shardMember.setRoleSavedListener(
                master -> Thread.startVirtualThread(() -> ReplicationConfig.storeCurrentMaster(config, master)));
        config.addAfterRewriteTask(
                _ -> shardMember.onConfigRewritten(ReplicationConfig.isMasterSetOutsideFile(config)));
        shardMember.setLeaseRequired(
                config.subscribe(now -> ClusterConfig.of(now).nodeTimeoutMs() > 0, shardMember::setLeaseRequired));
        keyMigrator = new KeyMigrator(
                core.servingState(),
                dispatch.keysInTransit,
                dispatch.internalClients,
                peers.grpcChannels,
                peers.tlsContext,
                core.timerExecutor());
        config.subscribe(ReplicationConfig::of, next -> shardMember.updateServingRestrictions());
        shardMember.configureStrictMode(config.subscribe(StrictConfig::of, next -> {
            next.checkCombinations();
            shardMember.configureStrictMode(next);
        }));
        pubSubRelayToReplicas = shardMember.createPubSubRelayToReplicas();
        shardMember.setPublicationListener(message -> BusService.deliverFromMaster(
                clients.pubSubChannels, message, pubSubRelayToReplicas::forwardToReplicas));
    }

    private static OwnNodeEntry createOwnNodeEntry(Config config, String nodeId, StateDirectory stateDirectory)
            throws IOException {
        try {
            return new OwnNodeEntry(config, nodeId, stateDirectory.path());
        } catch (IOException e) {
            stateDirectory.close();
            throw e;
        }
    }
}
