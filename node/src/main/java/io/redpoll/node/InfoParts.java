package io.redpoll.node;

import io.redpoll.node.cluster.ClusterInfoSection;
import io.redpoll.node.cluster.ClusterSection;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.JournalDirectives;
import io.redpoll.node.config.MonitoringConfig;
import io.redpoll.node.config.ProcessConfig;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.introspection.CommandStatsSection;
import io.redpoll.node.introspection.HotKeysSection;
import io.redpoll.node.introspection.LatencyStatsSection;
import io.redpoll.node.introspection.MemoryFacts;
import io.redpoll.node.introspection.MemorySection;
import io.redpoll.node.introspection.ScriptingEnginesSection;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.node.server.ClientsSection;
import io.redpoll.node.server.CpuSection;
import io.redpoll.node.server.ErrorsSection;
import io.redpoll.node.server.Info;
import io.redpoll.node.server.KeySizesSection;
import io.redpoll.node.server.KeyspaceSection;
import io.redpoll.node.server.ModulesSection;
import io.redpoll.node.server.NodeHelloInfo;
import io.redpoll.node.server.RespServer;
import io.redpoll.node.server.ServerSection;
import io.redpoll.node.server.StatsSection;
import io.redpoll.node.server.ThreadsSection;
import io.redpoll.node.server.TlsSection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The parts that describe a node to its clients: INFO with its sections, HELLO and MEMORY.
final class InfoParts {
    final NodeHelloInfo helloInfo;
    final MemoryFacts memoryFacts;
    final StatsSection statsSection;
    final Info infoSections;

    /// @param cluster null if cluster mode is off
    /// @param respServer not called before the first command runs, because the server is created last
    InfoParts(
            Core core,
            PeerParts peerParts,
            StorageParts storageParts,
            ClientParts clientParts,
            ObserverParts observerParts,
            DispatchParts dispatch,
            ScriptingParts scripting,
            PersistenceParts persistence,
            MaintenanceParts maintenance,
            ShardMember shardMember,
            @Nullable ClusterParts cluster,
            Supplier<RespServer> respServer) {
        var config = core.config();
        helloInfo = new NodeHelloInfo(
                ServerConfig.dialect(config),
                core.servingState(),
                shardMember::isReportedAsMaster,
                () -> ClusterConfig.availabilityZone(config));
        memoryFacts = new MemoryFacts(core.keyspace(), clientParts.sessions, core.journal(), core.clock());
        statsSection = new StatsSection(
                core.counters(),
                clientParts.sessions,
                clientParts.userAccounts.aclLog(),
                clientParts.pubSubChannels,
                observerParts.clientCacheTracking,
                () -> new StatsSection.Synchronizations(
                        shardMember.replicas().fullSyncCount(),
                        shardMember.replicas().partialSyncCount(),
                        shardMember.replicas().refusedPartialSyncCount()),
                maintenance.defragmenter::statistics);
        infoSections = new Info(List.<InfoSection>of(
                new ServerSection(
                        core.clock(),
                        helloInfo,
                        () -> respServer.get().port(),
                        () -> respServer.get().listenerInfoLines(),
                        ProcessConfig.of(config).supervisionMode(),
                        config.configFile()),
                new ClientsSection(
                        clientParts.sessions,
                        clientParts.clientLimits,
                        observerParts.blockedClientWaits,
                        observerParts.keyspaceObservers.watches(),
                        dispatch.clientPauses),
                new MemorySection(
                        memoryFacts,
                        storageParts.keyspaceConfig,
                        scripting.scriptCache(),
                        scripting.functionRegistry(),
                        core.keyspace(),
                        maintenance.defragmenter),
                persistence.createInfoSection(),
                new ThreadsSection(clientParts.sessions),
                statsSection,
                shardMember.infoSection(() -> JournalDirectives.of(config)),
                new TlsSection(peerParts.tlsContext, core.clock()),
                new CpuSection(),
                new HotKeysSection(dispatch.commandLogs.hotKeySearch),
                new ModulesSection(),
                new CommandStatsSection(core.commandTable(), core.counters(), helloInfo.dialect()),
                new ErrorsSection(core.counters()),
                new LatencyStatsSection(core.commandTable(), core.counters(), () -> MonitoringConfig.of(config)),
                new ClusterSection(
                        core.servingState(),
                        () -> cluster == null ? 0 : cluster.pubSubBus().connectedNodeCount(),
                        () -> cluster == null ? 0 : cluster.pubSubBus().droppedMessageCount()),
                new ClusterInfoSection(core.servingState()),
                new ScriptingEnginesSection(scripting.scriptCache(), scripting.functionRegistry()),
                new KeyspaceSection(core.keyspace(), helloInfo.dialect()),
                new KeySizesSection(core.keyspace(), storageParts.keyspaceConfig)));
    }
}
