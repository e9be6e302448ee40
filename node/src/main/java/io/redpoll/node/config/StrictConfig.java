package io.redpoll.node.config;

/// When a reply may be sent: `replication-mode` and the directives that refine `strict`.
///
/// @param mode `replication-mode`
/// @param requiredReplicas `strict-replicas`: how many replicas must have a write, besides the master, before it is
///     acknowledged
/// @param durability `strict-durability`: whether these nodes must have the write on disk or only in memory
/// @param readMode `strict-reads`: how a master makes sure that no other master has replaced it
/// @param isAppendOnly `appendonly`
/// @param mayEvictKeys whether keys may be deleted when memory is short
public record StrictConfig(
        Mode mode,
        int requiredReplicas,
        Durability durability,
        Reads readMode,
        boolean isAppendOnly,
        boolean mayEvictKeys) {
    static final Settings ALL = new Settings();
    static final Setting<Mode> REPLICATION_MODE = ALL.choice("replication-mode", Mode.class, Mode.ASYNC);
    static final Setting<Integer> STRICT_REPLICAS = ALL.number("strict-replicas", 1, 1, 16);
    static final Setting<Durability> STRICT_DURABILITY =
            ALL.choice("strict-durability", Durability.class, Durability.DISK);
    static final Setting<Reads> STRICT_READS = ALL.choice("strict-reads", Reads.class, Reads.QUORUM);

    /// Replies are sent at once, without waiting for replicas.
    public static final StrictConfig OFF = new StrictConfig(Mode.ASYNC, 1, Durability.DISK, Reads.QUORUM, false, false);

    /// When replies are sent.
    public enum Mode {
        /// At once, as in Redis.
        ASYNC,
        /// Once the data that they depend on would survive any failover.
        STRICT
    }

    /// When a node counts as having a write.
    public enum Durability {
        /// When it is on disk: the write survives a power failure of all nodes.
        DISK,
        /// When it is in the memory of the process: the write survives as long as one of these nodes does.
        MEMORY
    }

    /// How a master makes sure that it is still the master before it answers a read.
    public enum Reads {
        /// It asks its replicas, once for all reads that are waiting.
        QUORUM,
        /// Its replicas have promised to accept no other master for a short time.
        LEASE
    }

    /// The settings as they are now.
    public static StrictConfig of(Config config) {
        return new StrictConfig(
                config.get(REPLICATION_MODE),
                config.get(STRICT_REPLICAS),
                config.get(STRICT_DURABILITY),
                config.get(STRICT_READS),
                config.get(JournalDirectives.APPENDONLY),
                config.get(KeyspaceDirectives.MAXMEMORY_POLICY) != EvictionPolicy.NOEVICTION);
    }

    public boolean isStrict() {
        return mode == Mode.STRICT;
    }

    /// Whether acknowledged writes are on disk, whatever `appendfsync` says.
    public boolean requiresDiskDurability() {
        return isStrict() && durability == Durability.DISK;
    }

    /// Whether a node may lack acknowledged writes after a restart.
    public boolean usesMemoryDurability() {
        return isStrict() && durability == Durability.MEMORY;
    }

    /// Refuses a combination that makes no sense.
    ///
    /// @throws ConfigException if other directives contradict strict replication
    public void checkCombinations() throws ConfigException {
        if (requiresDiskDurability() && !isAppendOnly) {
            throw new ConfigException(
                    "replication-mode", "replication-mode strict needs appendonly yes or strict-durability memory");
        }
        if (isStrict() && mayEvictKeys) {
            throw new ConfigException(
                    "replication-mode",
                    "replication-mode strict needs maxmemory-policy noeviction: eviction deletes acknowledged writes");
        }
    }
}
