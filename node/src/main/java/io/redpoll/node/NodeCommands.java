package io.redpoll.node;

import io.redpoll.node.cluster.ClusterCommands;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.ArrayConfig;
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.RenamedCommands;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.SecurityConfig;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.dispatch.MonitorCommands;
import io.redpoll.node.dispatch.TransactionCommands;
import io.redpoll.node.family.ClusterScanCommands;
import io.redpoll.node.family.ConfigCommands;
import io.redpoll.node.family.DataFamilies;
import io.redpoll.node.family.LolwutCommands;
import io.redpoll.node.introspection.DebugCommands;
import io.redpoll.node.introspection.HotKeysCommands;
import io.redpoll.node.introspection.LatencyCommands;
import io.redpoll.node.introspection.MemoryCommands;
import io.redpoll.node.introspection.SlowlogCommands;
import io.redpoll.node.migration.MigrateCommands;
import io.redpoll.node.pubsub.PubSubCommands;
import io.redpoll.node.pubsub.TrackingCommands;
import io.redpoll.node.security.AclCommands;
import io.redpoll.node.server.ClientCommands;
import io.redpoll.node.server.ClientPauseCommands;
import io.redpoll.node.server.CommandCommands;
import io.redpoll.node.server.ConnectionCommands;
import io.redpoll.node.server.ModuleCommands;
import io.redpoll.node.server.SelectCommands;
import io.redpoll.node.server.ServerCommands;
import io.redpoll.node.server.Shutdown;
import io.redpoll.node.server.UpgradeCommands;
import io.redpoll.node.server.Version;
import io.redpoll.platform.time.MonotonicClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Creates the command table of a data node from all families of commands.
final class NodeCommands {
    private NodeCommands() {}

    /// @param cluster null if cluster mode is off
    /// @throws IOException if a `rename-command` directive is invalid
    static CommandTable createCommandTable(
            Core core,
            PeerParts peerParts,
            StorageParts storageParts,
            ClientParts clientParts,
            ObserverParts observerParts,
            DispatchParts dispatch,
            ScriptingParts scripting,
            PersistenceParts persistence,
            MaintenanceParts maintenance,
            ReplicationParts replication,
            @Nullable ClusterParts cluster,
            InfoParts infoParts,
            AclParts aclParts,
            Shutdown shutdown)
            throws IOException {
        var config = core.config();
        var state = core.servingState();
        var keyspace = core.keyspace();
        var users = clientParts.userAccounts.users();
        var commandFamilies = new ArrayList<>(DataFamilies.createAll(
                keyspace::databaseCount,
                storageParts.keyspaceConfig,
                () -> ArrayConfig.of(config),
                () -> BloomConfig.of(config),
                clientParts.clientLimits::argumentBytesMax,
                state::isClusterEnabled));
        commandFamilies.addAll(List.of(
                new ClusterScanCommands(
                        state::isClusterEnabled,
                        slot -> state.slotMap().isServed(slot),
                        slot -> state.slotMap().stateOf(slot) == SlotState.IMPORTING_ATOMICALLY),
                new TransactionCommands(),
                new PubSubCommands(
                        clientParts.pubSubChannels,
                        cluster == null ? replication.pubSubRelayToReplicas : cluster.pubSubBus()),
                new TrackingCommands(observerParts.clientCacheTracking, clientParts.sessions),
                new ClusterCommands(state, replication.ownNodeEntry, keyspace, core.journal()::end),
                new ConnectionCommands(
                        users,
                        session -> {
                            clientParts.pubSubChannels.unsubscribeAll(session);
                            observerParts.clientCacheTracking.disableFor(session);
                        },
                        infoParts.helloInfo),
                new UpgradeCommands(peerParts.grpcServer, aclParts.peerRights),
                new SelectCommands(keyspace, state),
                new ClientCommands(
                        clientParts.sessions,
                        users,
                        keyspace.databaseCount(),
                        storageParts.keyspaceConfig::isImportMode),
                new AclCommands(
                        users, clientParts.userAccounts.aclLog(), aclParts.userChangeProposer, core.commandTable()),
                new ClientPauseCommands(dispatch.clientPauses, MonotonicClock.SYSTEM, core.timerExecutor()),
                new ModuleCommands(),
                new ServerCommands(infoParts.infoSections, keyspace, core.clock(), shutdown),
                new CommandCommands(core.commandTable()),
                new LolwutCommands(Version.VERSION),
                new MonitorCommands(dispatch.monitorClients),
                new SlowlogCommands(dispatch.commandLogs),
                new HotKeysCommands(dispatch.commandLogs.hotKeySearch, state, core.clock()),
                new LatencyCommands(
                        dispatch.commandLogs.latencyEvents, core.counters(), core.clock(), core.commandTable()),
                new MemoryCommands(infoParts.memoryFacts, keyspace, maintenance.defragmenter),
                new DebugCommands(
                        () -> SecurityConfig.of(config).debugCommandAccess(),
                        keyspace,
                        dispatch.internalClients,
                        dispatch.scriptsMayRunDebugCommand,
                        maintenance.keyExpirer,
                        persistence.createDebugReload()),
                new ConfigCommands(config, core.counters()::reset),
                new MigrateCommands(replication.keyMigrator, state::masterGeneration)));
        commandFamilies.addAll(replication.shardMember.createCommands(
                core.commandTable(),
                master -> ReplicationConfig.storeCurrentMaster(config, () -> master),
                cluster == null ? null : cluster.controlLink(),
                cluster == null ? otherKeys -> null : cluster::deleteKeysOfMovedSlots));
        commandFamilies.addAll(persistence.createCommandFamilies());
        commandFamilies.addAll(scripting.commandFamilies());
        commandFamilies.addAll(ClusterParts.createCommandFamilies(core, cluster));
        return createTableWithRenames(commandFamilies, config);
    }

    private static CommandTable createTableWithRenames(List<Family> families, Config config) throws IOException {
        try {
            return CommandTable.of(
                    families, RenamedCommands.of(config).newNameByOriginalName(), ServerConfig.dialect(config));
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
