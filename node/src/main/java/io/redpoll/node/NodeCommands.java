package io.redpoll.node;

import io.redpoll.node.cluster.ClusterCommands;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.RenamedCommands;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.SecurityConfig;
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
    static CommandTable createTable(
            Core core,
            PeerParts peers,
            StorageParts storage,
            ClientParts clients,
            ObserverParts observers,
            DispatchParts dispatch,
            ScriptingParts scripting,
            PersistenceParts persistence,
            MaintenanceParts maintenance,
            ReplicationParts replication,
            @Nullable ClusterParts cluster,
            InfoParts info,
            AclParts acl,
            Shutdown shutdown)
            throws IOException {
        var config = core.config();
        var state = core.state();
        var keyspace = core.keyspace();
        var users = clients.accounts.users();
        var families = new ArrayList<>(DataFamilies.createAll(
                keyspace::databaseCount,
                storage.keyspaceConfig,
                () -> BloomConfig.of(config),
                clients.limits::argumentBytesMax,
                state::isClusterEnabled));
        families.addAll(List.of(
                new ClusterScanCommands(
                        state::isClusterEnabled,
                        slot -> state.slotMap().isServed(slot),
                        slot -> state.slotMap().stateOf(slot) == SlotState.IMPORTING_ATOMICALLY),
                new TransactionCommands(),
                new PubSubCommands(clients.channels, cluster == null ? replication.broadcast : cluster.bus()),
                new TrackingCommands(observers.tracking, clients.sessions),
                new ClusterCommands(state, replication.ownNodeEntry, keyspace, core.journal()::end),
                new ConnectionCommands(
                        users,
                        session -> {
                            clients.channels.unsubscribeAll(session);
                            observers.tracking.disableFor(session);
                        },
                        info.helloInfo),
                new UpgradeCommands(peers.server, acl.peerRights),
                new SelectCommands(keyspace, state),
                new ClientCommands(
                        clients.sessions, users, keyspace.databaseCount(), storage.keyspaceConfig::isImportMode),
                new AclCommands(users, clients.accounts.aclLog(), acl.userChanges, core.commands()),
                new ClientPauseCommands(dispatch.pauses, MonotonicClock.SYSTEM, core.timer()),
                new ModuleCommands(),
                new ServerCommands(info.infoSections, keyspace, core.clock(), shutdown),
                new CommandCommands(core.commands()),
                new LolwutCommands("Redpoll " + Version.VERSION + ", Redis ver. " + Version.REDIS_VERSION),
                new MonitorCommands(dispatch.monitors),
                new SlowlogCommands(dispatch.commandLogs),
                new HotKeysCommands(dispatch.commandLogs.hotKeySearch, state, core.clock()),
                new LatencyCommands(dispatch.commandLogs.latencyEvents, core.counters(), core.clock(), core.commands()),
                new MemoryCommands(info.memoryFacts, keyspace, maintenance.defragmenter),
                new DebugCommands(
                        () -> SecurityConfig.of(config).debugCommandAccess(),
                        keyspace,
                        dispatch.internalClients,
                        dispatch.scriptsMayDebug,
                        maintenance.expirer,
                        persistence.createReload()),
                new ConfigCommands(config, core.counters()::reset),
                new MigrateCommands(replication.migrator, state::masterGeneration)));
        families.addAll(replication.shardMember.createCommands(
                core.commands(),
                master -> ReplicationConfig.storeCurrentMaster(config, () -> master),
                cluster == null ? null : cluster.controlLink(),
                cluster == null ? otherKeys -> null : cluster::deleteKeysOfMovedSlots));
        families.addAll(persistence.createCommandFamilies());
        families.addAll(scripting.commandFamilies());
        if (cluster != null) {
            families.addAll(cluster.createCommandFamilies());
        }
        return createTableWithRenames(families, config);
    }

    private static CommandTable createTableWithRenames(List<Family> families, Config config) throws IOException {
        try {
            return CommandTable.of(families, RenamedCommands.of(config).newNameByOriginalName());
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
