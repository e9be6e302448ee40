package io.redpoll.node.config;

/// The directives that set [KeyspaceConfig], which is one object for the life of the process.
public final class KeyspaceDirectives {
    static final Settings ALL = new Settings();
    static final Setting<Integer> DATABASES = ALL.number(
                    "databases", KeyspaceConfig.DATABASES_DEFAULT, 1, KeyspaceConfig.DATABASES_MAX)
            .immutable();
    static final Setting<Long> MAXMEMORY =
            ALL.byteSize("maxmemory", ProcessMemoryLimit.ofProcess().defaultMaxmemoryBytes(), 0, Long.MAX_VALUE);
    static final Setting<EvictionPolicy> MAXMEMORY_POLICY =
            ALL.choice("maxmemory-policy", EvictionPolicy.class, EvictionPolicy.NOEVICTION);
    static final Setting<Integer> MAXMEMORY_SAMPLES =
            ALL.number("maxmemory-samples", KeyspaceConfig.EVICTION_SAMPLES_DEFAULT, 1, 64);
    static final Setting<Integer> MAXMEMORY_EVICTION_TENACITY = ALL.number(
            "maxmemory-eviction-tenacity",
            KeyspaceConfig.EVICTION_TENACITY_DEFAULT,
            0,
            KeyspaceConfig.EVICTION_TENACITY_MAX);
    static final Setting<Integer> LFU_LOG_FACTOR =
            ALL.number("lfu-log-factor", KeyspaceConfig.LFU_LOG_FACTOR_DEFAULT, 0, Integer.MAX_VALUE);
    static final Setting<Integer> LFU_DECAY_TIME =
            ALL.number("lfu-decay-time", KeyspaceConfig.LFU_DECAY_MINUTES_DEFAULT, 0, Integer.MAX_VALUE);
    static final Setting<Boolean> IMPORT_MODE = ALL.yesNo("import-mode", false);
    static final Setting<Boolean> KEY_MEMORY_HISTOGRAMS = ALL.yesNo("key-memory-histograms", false);
    static final Setting<Boolean> EXTENDED_REDIS_COMPATIBILITY = ALL.yesNo("extended-redis-compatibility", false);
    static final Setting<Boolean> ACTIVEDEFRAG = ALL.yesNo("activedefrag", DefragConfig.DEFAULT.isEnabled());
    static final Setting<Long> ACTIVE_DEFRAG_IGNORE_BYTES =
            ALL.byteSize("active-defrag-ignore-bytes", DefragConfig.DEFAULT.wastedBytesMin(), 1, Long.MAX_VALUE);
    static final Setting<Integer> ACTIVE_DEFRAG_THRESHOLD_LOWER =
            ALL.number("active-defrag-threshold-lower", DefragConfig.DEFAULT.wasteLowerThresholdPercent(), 0, 1000);
    static final Setting<Integer> ACTIVE_DEFRAG_THRESHOLD_UPPER =
            ALL.number("active-defrag-threshold-upper", DefragConfig.DEFAULT.wasteUpperThresholdPercent(), 0, 1000);
    static final Setting<Integer> ACTIVE_DEFRAG_CYCLE_MIN =
            ALL.number("active-defrag-cycle-min", DefragConfig.DEFAULT.cpuPercentMin(), 1, 99);
    static final Setting<Integer> ACTIVE_DEFRAG_CYCLE_MAX =
            ALL.number("active-defrag-cycle-max", DefragConfig.DEFAULT.cpuPercentMax(), 1, 99);

    private record Values(
            long maxmemoryBytes,
            EvictionPolicy evictionPolicy,
            int evictionSampleCount,
            int evictionTenacity,
            int lfuLogFactor,
            int lfuDecayMinutes,
            boolean isImportMode,
            boolean reportsRedis,
            DefragConfig defragConfig,
            EncodingConfig encodingLimits) {
        static Values of(Config config) {
            return new Values(
                    config.get(MAXMEMORY),
                    config.get(MAXMEMORY_POLICY),
                    config.get(MAXMEMORY_SAMPLES),
                    config.get(MAXMEMORY_EVICTION_TENACITY),
                    config.get(LFU_LOG_FACTOR),
                    config.get(LFU_DECAY_TIME),
                    config.get(IMPORT_MODE),
                    config.get(EXTENDED_REDIS_COMPATIBILITY),
                    new DefragConfig(
                            config.get(ACTIVEDEFRAG),
                            config.get(ACTIVE_DEFRAG_IGNORE_BYTES),
                            config.get(ACTIVE_DEFRAG_THRESHOLD_LOWER),
                            config.get(ACTIVE_DEFRAG_THRESHOLD_UPPER),
                            config.get(ACTIVE_DEFRAG_CYCLE_MIN),
                            config.get(ACTIVE_DEFRAG_CYCLE_MAX)),
                    EncodingConfig.of(config));
        }

        void applyTo(KeyspaceConfig keyspaceConfig) {
            keyspaceConfig
                    .setMaxmemoryBytes(maxmemoryBytes)
                    .setEvictionPolicy(evictionPolicy)
                    .setEvictionSampleCount(evictionSampleCount)
                    .setEvictionTenacity(evictionTenacity)
                    .setLfuLogFactor(lfuLogFactor)
                    .setLfuDecayMinutes(lfuDecayMinutes)
                    .setImportMode(isImportMode)
                    .setReportsRedis(reportsRedis)
                    .setDefragConfig(defragConfig)
                    .setEncodingLimits(encodingLimits);
        }
    }

    /// Lets `key-memory-histograms` be switched off, but not on: the existing keys would be missing. Reverting a failed
    /// CONFIG SET is allowed.
    private record KeyMemorySwitch(KeyspaceConfig keyspace) implements Config.Applier<Boolean> {
        @Override
        public void apply(Boolean isOn) throws ConfigException {
            if (isOn) {
                throw new ConfigException(KEY_MEMORY_HISTOGRAMS.name(), "memory tracking cannot be enabled at runtime");
            }
            keyspace.setCountsKeyMemory(false);
        }

        @Override
        public void undo(Boolean wasOn) {
            keyspace.setCountsKeyMemory(wasOn);
        }
    }

    private KeyspaceDirectives() {}

    public static long maxmemoryBytes(Config config) {
        return config.get(MAXMEMORY);
    }

    /// The current settings, which change when the directives do.
    public static KeyspaceConfig createLiveConfig(Config config) {
        var keyspaceConfig = new KeyspaceConfig(config.get(DATABASES), ServerConfig.dialect(config));
        config.subscribe(Values::of, values -> values.applyTo(keyspaceConfig)).applyTo(keyspaceConfig);
        keyspaceConfig.setCountsKeyMemory(
                config.subscribe(now -> now.get(KEY_MEMORY_HISTOGRAMS), new KeyMemorySwitch(keyspaceConfig)));
        return keyspaceConfig;
    }
}
