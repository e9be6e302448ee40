package io.redpoll.node.config;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerLogin;
import java.nio.file.Path;
import java.util.List;

/// Settings of a node in a cluster.
///
/// @param isEnabled `cluster-enabled`
/// @param sentinelAddresses `cluster-sentinels`: the RESP addresses of the sentinels that own the cluster map; our own
///     directive
/// @param nodeTimeoutMs `cluster-node-timeout`
/// @param announceHost `cluster-announce-ip`: empty for the address that others see
/// @param announceHostname `cluster-announce-hostname`: empty for none
/// @param announcePort `cluster-announce-port`: 0 for the port that the node listens on
/// @param announceTlsPort `cluster-announce-tls-port`: 0 for the TLS port that the node listens on
/// @param announceBusPort `cluster-announce-bus-port`, or else `cluster-port`: only shown in CLUSTER NODES
/// @param preferredShardNumber `cluster-shard`: the shard that a new node should join, from 0; [#ANY_SHARD] if it does
///     not matter
/// @param preferredEndpointType `cluster-preferred-endpoint-type`: how redirects identify a node
public record ClusterConfig(
        boolean isEnabled,
        List<HostAndPort> sentinelAddresses,
        int nodeTimeoutMs,
        String announceHost,
        String announceHostname,
        int announcePort,
        int announceTlsPort,
        int announceBusPort,
        int preferredShardNumber,
        Endpoint preferredEndpointType) {
    /// How a redirect identifies a node.
    public enum Endpoint {
        IP,
        HOSTNAME,
        UNKNOWN_ENDPOINT
    }

    public static final int ANY_SHARD = -1;

    /// Shorter than in Redis, because users expect a cluster to fail over quickly.
    public static final int NODE_TIMEOUT_MS_DEFAULT = 2_000;

    private static final int HOSTNAME_LENGTH_MAX = 255;

    static final Settings ALL = new Settings();
    static final Setting<Boolean> CLUSTER_ENABLED =
            ALL.yesNo("cluster-enabled", false).immutable();
    static final Setting<String> CLUSTER_CONFIG_FILE =
            ALL.text("cluster-config-file", "nodes.conf").immutable();
    static final Setting<List<HostAndPort>> CLUSTER_SENTINELS =
            ALL.hostAndPortList("cluster-sentinels").immutableButAllowSameValue();
    static final Setting<String> CLUSTER_SECRET = ALL.text("cluster-secret", "");
    static final Setting<String> SECOND_CLUSTER_SECRET = ALL.text("second-cluster-secret", "");
    static final Setting<Integer> CLUSTER_NODE_TIMEOUT =
            ALL.number("cluster-node-timeout", NODE_TIMEOUT_MS_DEFAULT, 0, Integer.MAX_VALUE);
    static final Setting<String> CLUSTER_ANNOUNCE_IP = ALL.text("cluster-announce-ip", "");
    static final Setting<String> CLUSTER_ANNOUNCE_HOSTNAME =
            ALL.add("cluster-announce-hostname", SettingType.of(ClusterConfig::requireValidHostname, name -> name), "");
    static final Setting<Integer> CLUSTER_ANNOUNCE_PORT = ALL.number("cluster-announce-port", 0, 0, 65_535);
    static final Setting<Integer> CLUSTER_ANNOUNCE_TLS_PORT = ALL.number("cluster-announce-tls-port", 0, 0, 65_535);
    static final Setting<Integer> CLUSTER_ANNOUNCE_BUS_PORT = ALL.number("cluster-announce-bus-port", 0, 0, 65_535);
    static final Setting<Integer> CLUSTER_PORT =
            ALL.number("cluster-port", 0, 0, 65_535).immutable();
    static final Setting<Integer> CLUSTER_SHARD = ALL.number("cluster-shard", ANY_SHARD, ANY_SHARD, HashSlot.COUNT - 1)
            .immutableButAllowSameValue();
    static final Setting<Endpoint> CLUSTER_PREFERRED_ENDPOINT_TYPE =
            ALL.choice("cluster-preferred-endpoint-type", Endpoint.class, Endpoint.IP);

    static final Setting<Boolean> CLUSTER_REPLICA_NO_FAILOVER =
            ALL.yesNo("cluster-replica-no-failover", false).withAliases("cluster-slave-no-failover");

    static final Setting<Integer> CLUSTER_REPLICA_VALIDITY_FACTOR = ALL.number(
                    "cluster-replica-validity-factor", 10, 0, Integer.MAX_VALUE)
            .withAliases("cluster-slave-validity-factor");
    static final Setting<Long> CLUSTER_SLOT_MIGRATION_WRITE_PAUSE_TIMEOUT =
            ALL.longNumber("cluster-slot-migration-write-pause-timeout", 10_000, 0, Long.MAX_VALUE);
    static final Setting<ClusterDownConfig.Coverage> CLUSTER_REQUIRE_FULL_COVERAGE = ALL.choice(
            "cluster-require-full-coverage",
            ClusterDownConfig.Coverage.class,
            ClusterDownConfig.DEFAULT.fullCoverageRequirement());
    static final Setting<Boolean> CLUSTER_ALLOW_READS_WHEN_DOWN =
            ALL.yesNo("cluster-allow-reads-when-down", ClusterDownConfig.DEFAULT.allowsReadsWhenDown());
    static final Setting<Boolean> CLUSTER_ALLOW_PUBSUBSHARD_WHEN_DOWN =
            ALL.yesNo("cluster-allow-pubsubshard-when-down", ClusterDownConfig.DEFAULT.allowsShardChannelsWhenDown());
    static final Setting<String> AVAILABILITY_ZONE = ALL.text("availability-zone", "");

    public ClusterConfig {
        sentinelAddresses = List.copyOf(sentinelAddresses);
    }

    /// Checks a host name. Other characters would break the lines of CLUSTER NODES. Unlike Redis, it accepts the
    /// underscores in the names of containers.
    private static String requireValidHostname(String name) throws ConfigException {
        if (name.length() > HOSTNAME_LENGTH_MAX) {
            throw new ConfigException("Hostnames must be less than 256 characters");
        }
        if (!name.matches("[A-Za-z0-9._-]*")) {
            throw new ConfigException("Hostnames may only contain alphanumeric characters, hyphens or dots");
        }
        return name;
    }

    /// `cluster-node-timeout` as a node announces it: 0 for the default, so that tools need not know it.
    public static int announcedNodeTimeoutMs(Config config) {
        int timeoutMs = config.get(CLUSTER_NODE_TIMEOUT);
        return timeoutMs == NODE_TIMEOUT_MS_DEFAULT ? 0 : timeoutMs;
    }

    /// `cluster-config-file`.
    public static String clusterConfigFileName(Config config) {
        return config.get(CLUSTER_CONFIG_FILE);
    }

    /// The subdirectory of `dir` that is used in place of `cluster-config-file`; empty if that directive has its
    /// default.
    public static String stateSubdirectory(Config config) {
        var name = String.valueOf(Path.of(clusterConfigFileName(config)).getFileName());
        return name.equals(CLUSTER_CONFIG_FILE.defaultValue()) ? "" : name + ".d";
    }

    /// `cluster-secret` and `second-cluster-secret`, if they are set. They are not components of this record, because
    /// the record may be logged.
    public static List<String> clusterSecrets(Config config) {
        return SecurityConfig.nonEmptyPasswords(config.get(CLUSTER_SECRET), config.get(SECOND_CLUSTER_SECRET));
    }

    /// How this node logs in at other processes. Outside a cluster, it sends what a replica of Redis sends, because its
    /// master may be Redis.
    public static PeerLogin peerLogin(Config config) {
        var secretLogin = PeerLogin.ofClusterSecret(
                clusterSecrets(config).stream().findFirst().orElse(""));
        var masterauthLogin = new PeerLogin(
                config.get(ReplicationConfig.MASTERUSER),
                config.get(ReplicationConfig.MASTERAUTH),
                "masteruser and masterauth");
        if (!config.get(CLUSTER_ENABLED)) {
            return masterauthLogin.withFallback(secretLogin);
        }
        var requirepassLogin =
                new PeerLogin("", config.get(SecurityConfig.REQUIREPASS), "requirepass, or set masterauth");
        return secretLogin.password().isEmpty() ? masterauthLogin.withFallback(requirepassLogin) : secretLogin;
    }

    /// `cluster-slot-migration-write-pause-timeout`: how long commands may wait at the end of a slot migration.
    public static long slotMigrationPauseMsMax(Config config) {
        return config.get(CLUSTER_SLOT_MIGRATION_WRITE_PAUSE_TIMEOUT);
    }

    /// `availability-zone`: where the node runs, in a cluster or not; empty if it is not set.
    public static String availabilityZone(Config config) {
        return config.get(AVAILABILITY_ZONE);
    }

    /// The settings as they are now.
    public static ClusterConfig of(Config config) {
        return new ClusterConfig(
                config.get(CLUSTER_ENABLED),
                config.get(CLUSTER_SENTINELS),
                config.get(CLUSTER_NODE_TIMEOUT),
                config.get(CLUSTER_ANNOUNCE_IP),
                config.get(CLUSTER_ANNOUNCE_HOSTNAME),
                config.get(CLUSTER_ANNOUNCE_PORT),
                config.get(CLUSTER_ANNOUNCE_TLS_PORT),
                config.get(config.get(CLUSTER_ANNOUNCE_BUS_PORT) != 0 ? CLUSTER_ANNOUNCE_BUS_PORT : CLUSTER_PORT),
                config.get(CLUSTER_SHARD),
                config.get(CLUSTER_PREFERRED_ENDPOINT_TYPE));
    }
}
