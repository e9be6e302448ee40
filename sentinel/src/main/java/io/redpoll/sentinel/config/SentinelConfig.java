package io.redpoll.sentinel.config;

import io.redpoll.node.config.MetricsConfig;
import io.redpoll.node.config.ProcessConfig;
import io.redpoll.node.config.SentinelDirectives;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.config.TlsDirectives;
import io.redpoll.platform.tls.TlsConfig;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.sentinel.raft.RaftTiming;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The configuration from sentinel.conf and the command line.
///
/// @param directives the directives that nodes have, too
/// @param localSettings the settings of this sentinel that commands can change
/// @param configRewrite writes changes back to sentinel.conf
/// @param directory keeps the identity, the group's log and its snapshots: `dir`, or a [DataDirectory] below it
/// @param configuredPeers `sentinel peers`: RESP addresses of all sentinels, with or without this one
/// @param knownSentinels `sentinel known-sentinel`: the other sentinels of all masters, each once
/// @param knownReplicasByMaster `sentinel known-replica`, by the name of the master
/// @param raftTiming `sentinel election-timeout`
/// @param sentinelId `sentinel myid`; null to create one at the first start
/// @param newClusterSize `sentinel create-cluster`; null if an operator creates the cluster
/// @param masters the directives of each, in the file's order
public record SentinelConfig(
        SentinelDirectives directives,
        LocalSettings localSettings,
        SentinelRewrite configRewrite,
        Path directory,
        List<HostAndPort> configuredPeers,
        List<HostAndPort> knownSentinels,
        Map<String, List<HostAndPort>> knownReplicasByMaster,
        RaftTiming raftTiming,
        @Nullable String sentinelId,
        @Nullable NewClusterSize newClusterSize,
        List<MasterDirectives> masters) {
    public SentinelConfig {
        configuredPeers = List.copyOf(configuredPeers);
        knownSentinels = List.copyOf(knownSentinels);
        knownReplicasByMaster = Map.copyOf(knownReplicasByMaster);
        masters = List.copyOf(masters);
    }

    /// The same configuration with another directory for the data.
    public SentinelConfig withDirectory(Path dataDirectory) {
        return new SentinelConfig(
                directives,
                localSettings,
                configRewrite,
                dataDirectory,
                configuredPeers,
                knownSentinels,
                knownReplicasByMaster,
                raftTiming,
                sentinelId,
                newClusterSize,
                masters);
    }

    public ServerConfig serverConfig() {
        return ServerConfig.of(directives.config());
    }

    public ProcessConfig processConfig() {
        return ProcessConfig.of(directives.config());
    }

    public TlsConfig tlsConfig() {
        return TlsDirectives.of(directives.config());
    }

    public MetricsConfig metricsConfig() {
        return MetricsConfig.of(directives.config());
    }

    /// `port`: for RESP without TLS; 0 for none.
    public int port() {
        return serverConfig().port();
    }

    /// The port that identifies this sentinel: the RESP port, or the TLS port if it is the only one or if servers
    /// connect with TLS.
    public int peerPort() {
        return serverConfig().peerPort();
    }

    /// `bind`: addresses to listen on; empty for all.
    public List<String> bindAddresses() {
        return serverConfig().hasDefaultBind() ? List.of() : serverConfig().bindAddresses();
    }

    /// `requirepass`; empty for none.
    public String requirepass() {
        return directives.password();
    }

    /// `cluster-secret`; empty for none.
    public String clusterSecret() {
        return directives.clusterSecret();
    }

    /// `sentinel announce-ip`: the host at which others reach this sentinel; null to detect it.
    public @Nullable String announceHost() {
        var host = localSettings.get(LocalSettings.ANNOUNCE_IP);
        return host.isEmpty() ? null : host;
    }

    /// `sentinel announce-port`; 0 for the port.
    public int announcePort() {
        return localSettings.get(LocalSettings.ANNOUNCE_PORT);
    }

    /// `sentinel sentinel-user`; empty for the default user.
    public String peerUser() {
        return localSettings.get(LocalSettings.SENTINEL_USER);
    }

    /// `sentinel sentinel-pass`; empty for none.
    public String peerPassword() {
        return localSettings.get(LocalSettings.SENTINEL_PASS);
    }

    /// The settings of a master in the file.
    public Settings masterSettings(String masterName) {
        return masters.stream()
                .filter(master -> master.name().equals(masterName))
                .map(MasterDirectives::settings)
                .findFirst()
                .orElse(Settings.getDefaultInstance());
    }
}
