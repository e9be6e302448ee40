package io.redpoll.node.config;

import io.redpoll.proto.cluster.HostAndPort;
import java.util.Optional;
import java.util.function.Supplier;

/// Settings of masters and replicas.
///
/// @param masterAddress `replicaof`: the master to follow; empty for none
/// @param masterUser `masteruser`: empty for the default user
/// @param masterPassword `masterauth`: empty for none
/// @param replicaPriority `replica-priority`: the replica with the lowest value is promoted first; 0 means never
///     promote. In a cluster, `cluster-replica-no-failover yes` makes it 0
/// @param replicaValidityFactor `cluster-replica-validity-factor`: for how many timeouts the link may have been down
///     if the replica is to replace its master; 0 for no limit
/// @param servesStaleData `replica-serve-stale-data`: whether a replica answers while it has no link to its master
/// @param isReplicaReadOnly `replica-read-only`: whether a replica refuses the writes of its clients
/// @param onMasterDataLoss `replica-on-master-data-loss`, our own directive
/// @param isReplicaAnnounced `replica-announced`: whether sentinels tell clients about this replica
/// @param announceHost `replica-announce-ip`: empty to use the address of the connection
/// @param announcePort `replica-announce-port`: 0 to use the node's own port
/// @param replicationTimeoutSeconds `repl-timeout`: a link without data for this long counts as broken
/// @param pingPeriodSeconds `repl-ping-replica-period`
/// @param replicasToWriteMin `min-replicas-to-write`: with fewer good replicas, writes are refused; 0 disables the
///     rule
/// @param replicaLagSecondsMax `min-replicas-max-lag`: a replica counts as good if it has acknowledged within this
///     time
/// @param backlogBytes `repl-backlog-size`: how much of the stream is kept for Redis replicas that reconnect
/// @param backlogTtlSeconds `repl-backlog-ttl`: how long the backlog is kept with no replica connected; 0 means forever
/// @param replicaOutputLimit `client-output-buffer-limit replica`
@SuppressWarnings("InvalidParam") // the similar words are directives
public record ReplicationConfig(
        Optional<HostAndPort> masterAddress,
        String masterUser,
        String masterPassword,
        int replicaPriority,
        int replicaValidityFactor,
        boolean servesStaleData,
        boolean isReplicaReadOnly,
        OnDataLoss onMasterDataLoss,
        boolean isReplicaAnnounced,
        String announceHost,
        int announcePort,
        int replicationTimeoutSeconds,
        int pingPeriodSeconds,
        int replicasToWriteMin,
        int replicaLagSecondsMax,
        long backlogBytes,
        int backlogTtlSeconds,
        OutputLimits.Limit replicaOutputLimit) {
    /// What a replica without sentinels does if its master has lost data.
    public enum OnDataLoss {
        /// Saves its data to a file of its own, and then takes the master's.
        FOLLOW,
        /// Keeps its data, and refuses reads.
        REFUSE
    }

    static final Settings ALL = new Settings();
    static final Setting<Optional<HostAndPort>> REPLICAOF =
            ALL.hostAndPort("replicaof").withAliases("slaveof").immutable();
    static final Setting<String> MASTERUSER = ALL.text("masteruser", "").withAliases("primaryuser");
    static final Setting<String> MASTERAUTH = ALL.text("masterauth", "").withAliases("primaryauth");
    static final Setting<Integer> REPLICA_PRIORITY =
            ALL.number("replica-priority", 100, 0, Integer.MAX_VALUE).withAliases("slave-priority");
    static final Setting<Boolean> REPLICA_SERVE_STALE_DATA =
            ALL.yesNo("replica-serve-stale-data", true).withAliases("slave-serve-stale-data");
    static final Setting<Boolean> REPLICA_READ_ONLY =
            ALL.yesNo("replica-read-only", true).withAliases("slave-read-only");
    static final Setting<OnDataLoss> REPLICA_ON_MASTER_DATA_LOSS =
            ALL.choice("replica-on-master-data-loss", OnDataLoss.class, OnDataLoss.FOLLOW);
    static final Setting<Boolean> REPLICA_ANNOUNCED = ALL.yesNo("replica-announced", true);
    static final Setting<String> REPLICA_ANNOUNCE_IP =
            ALL.text("replica-announce-ip", "").withAliases("slave-announce-ip");
    static final Setting<Integer> REPLICA_ANNOUNCE_PORT =
            ALL.number("replica-announce-port", 0, 0, 65_535).withAliases("slave-announce-port");
    static final Setting<Integer> REPL_TIMEOUT = ALL.number("repl-timeout", 60, 1, Integer.MAX_VALUE);
    static final Setting<Integer> REPL_PING_REPLICA_PERIOD =
            ALL.number("repl-ping-replica-period", 10, 1, Integer.MAX_VALUE).withAliases("repl-ping-slave-period");
    static final Setting<Integer> MIN_REPLICAS_TO_WRITE =
            ALL.number("min-replicas-to-write", 0, 0, Integer.MAX_VALUE).withAliases("min-slaves-to-write");
    static final Setting<Integer> MIN_REPLICAS_MAX_LAG =
            ALL.number("min-replicas-max-lag", 10, 0, Integer.MAX_VALUE).withAliases("min-slaves-max-lag");

    static final Setting<Integer> REPL_BACKLOG_TTL = ALL.number("repl-backlog-ttl", 3600, 0, Integer.MAX_VALUE);

    /// The settings as they are now.
    public static ReplicationConfig of(Config config) {
        return new ReplicationConfig(
                config.get(REPLICAOF),
                config.get(MASTERUSER),
                config.get(MASTERAUTH),
                effectiveReplicaPriority(config),
                config.get(ClusterConfig.CLUSTER_REPLICA_VALIDITY_FACTOR),
                config.get(REPLICA_SERVE_STALE_DATA),
                config.get(REPLICA_READ_ONLY),
                config.get(REPLICA_ON_MASTER_DATA_LOSS),
                config.get(REPLICA_ANNOUNCED),
                config.get(REPLICA_ANNOUNCE_IP),
                config.get(REPLICA_ANNOUNCE_PORT),
                config.get(REPL_TIMEOUT),
                config.get(REPL_PING_REPLICA_PERIOD),
                config.get(MIN_REPLICAS_TO_WRITE),
                config.get(MIN_REPLICAS_MAX_LAG),
                config.get(JournalDirectives.REPL_BACKLOG_SIZE),
                config.get(REPL_BACKLOG_TTL),
                config.get(ServerConfig.CLIENT_OUTPUT_BUFFER_LIMIT)
                        .replicaLimit()
                        .cappedBy(ProcessMemoryLimit.ofProcess()));
    }

    private static int effectiveReplicaPriority(Config config) {
        boolean isExcludedFromFailover =
                config.get(ClusterConfig.CLUSTER_ENABLED) && config.get(ClusterConfig.CLUSTER_REPLICA_NO_FAILOVER);
        return isExcludedFromFailover ? 0 : config.get(REPLICA_PRIORITY);
    }

    /// Stores the present master, for CONFIG GET and CONFIG REWRITE. May wait for a rewrite, and thus for the disk.
    ///
    /// @param master asked after that wait
    public static void storeCurrentMaster(Config config, Supplier<Optional<HostAndPort>> master) {
        synchronized (config) {
            config.setWithoutNotifying(REPLICAOF, master.get());
        }
    }

    /// See [Config#isSetOutsideFile].
    public static boolean isMasterSetOutsideFile(Config config) {
        return config.isSetOutsideFile(REPLICAOF);
    }

    /// Omits the password.
    @Override
    public String toString() {
        return "ReplicationConfig[master=" + masterAddress + ", priority=" + replicaPriority + "]";
    }
}
