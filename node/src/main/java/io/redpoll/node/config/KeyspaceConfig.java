package io.redpoll.node.config;

/// Settings of the keyspace: `databases`, `maxmemory`, `maxmemory-policy`, `maxmemory-samples`,
/// `maxmemory-eviction-tenacity`, `lfu-log-factor`, `lfu-decay-time`, `activedefrag`, `import-mode`, and the limits of
/// compact encodings.
///
/// All but the number of databases and the dialect may change while the node runs. Any thread reads the current values
/// at each use.
public final class KeyspaceConfig {
    public static final int DATABASES_DEFAULT = 16;
    public static final int DATABASES_MAX = 65_536;
    public static final int EVICTION_SAMPLES_DEFAULT = 5;
    public static final int EVICTION_TENACITY_DEFAULT = 10;
    public static final int EVICTION_TENACITY_MAX = 100;
    public static final int LFU_LOG_FACTOR_DEFAULT = 10;
    public static final int LFU_DECAY_MINUTES_DEFAULT = 1;

    private final int databaseCount;
    private final Dialect dialect;
    private volatile boolean reportsRedis;
    private volatile long maxmemoryBytes;
    private volatile EvictionPolicy evictionPolicy = EvictionPolicy.NOEVICTION;
    private volatile int evictionSampleCount = EVICTION_SAMPLES_DEFAULT;
    private volatile int evictionTenacity = EVICTION_TENACITY_DEFAULT;
    private volatile int lfuLogFactor = LFU_LOG_FACTOR_DEFAULT;
    private volatile int lfuDecayMinutes = LFU_DECAY_MINUTES_DEFAULT;
    private volatile DefragConfig defragConfig = DefragConfig.DEFAULT;
    private volatile boolean isImportMode;
    private volatile boolean countsKeyMemory;
    private volatile EncodingConfig encodingLimits = EncodingConfig.DEFAULT;

    /// Redis's defaults: no limit, no eviction.
    public KeyspaceConfig() {
        this(DATABASES_DEFAULT);
    }

    public KeyspaceConfig(int databaseCount) {
        this(databaseCount, Dialect.COMMON);
    }

    public KeyspaceConfig(int databaseCount, Dialect dialect) {
        if (databaseCount < 1) {
            throw new IllegalArgumentException("databases must be at least 1, not " + databaseCount);
        }
        this.databaseCount = databaseCount;
        this.dialect = dialect;
    }

    public Dialect dialect() {
        return dialect;
    }

    /// The dialect whose name and version the node reports: with `extended-redis-compatibility`, not Valkey.
    public Dialect reportedDialect() {
        return reportsRedis && dialect.has(Behavior.REPORTS_VALKEY_VERSION) ? Dialect.COMMON : dialect;
    }

    public KeyspaceConfig setReportsRedis(boolean isOn) {
        reportsRedis = isOn;
        return this;
    }

    public int databaseCount() {
        return databaseCount;
    }

    /// 0 if there is no limit.
    public long maxmemoryBytes() {
        return maxmemoryBytes;
    }

    public KeyspaceConfig setMaxmemoryBytes(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("maxmemory must not be negative");
        }
        this.maxmemoryBytes = bytes;
        return this;
    }

    public EvictionPolicy policy() {
        return evictionPolicy;
    }

    public KeyspaceConfig setEvictionPolicy(EvictionPolicy policy) {
        this.evictionPolicy = policy;
        return this;
    }

    /// How many random keys an eviction compares: more is closer to the true order and slower.
    public int samples() {
        return evictionSampleCount;
    }

    public KeyspaceConfig setEvictionSampleCount(int samples) {
        if (samples < 1 || samples > 64) {
            throw new IllegalArgumentException("maxmemory-samples must be from 1 to 64, not " + samples);
        }
        this.evictionSampleCount = samples;
        return this;
    }

    /// From 0 to 100: how long a command evicts keys itself before it leaves the rest to later commands and the
    /// background thread. At 100, it continues until there is room.
    public int evictionTenacity() {
        return evictionTenacity;
    }

    public KeyspaceConfig setEvictionTenacity(int tenacity) {
        if (tenacity < 0 || tenacity > EVICTION_TENACITY_MAX) {
            throw new IllegalArgumentException("maxmemory-eviction-tenacity must be from 0 to 100, not " + tenacity);
        }
        this.evictionTenacity = tenacity;
        return this;
    }

    /// How slowly the counter of a key's uses grows: a use increments it with a probability of about 1 in counter ×
    /// this.
    public int lfuLogFactor() {
        return lfuLogFactor;
    }

    public KeyspaceConfig setLfuLogFactor(int factor) {
        this.lfuLogFactor = factor;
        return this;
    }

    /// Minutes without use after which the counter of a key's uses is decremented; 0 for never.
    public int lfuDecayMinutes() {
        return lfuDecayMinutes;
    }

    public KeyspaceConfig setLfuDecayMinutes(int minutes) {
        this.lfuDecayMinutes = minutes;
        return this;
    }

    public DefragConfig defragConfig() {
        return defragConfig;
    }

    public KeyspaceConfig setDefragConfig(DefragConfig defrag) {
        this.defragConfig = defrag;
        return this;
    }

    /// Whether expired keys stay, because the server from which the data is copied decides when they are deleted.
    public boolean isImportMode() {
        return isImportMode;
    }

    public KeyspaceConfig setImportMode(boolean isImporting) {
        this.isImportMode = isImporting;
        return this;
    }

    /// Whether `INFO keysizes` also shows the memory of collections: `key-memory-histograms`.
    public boolean countsKeyMemory() {
        return countsKeyMemory;
    }

    public KeyspaceConfig setCountsKeyMemory(boolean countsKeyMemory) {
        this.countsKeyMemory = countsKeyMemory;
        return this;
    }

    /// The current limits of compact encodings, as one immutable object: a caller may keep it during a command.
    public EncodingConfig encodingLimits() {
        return encodingLimits;
    }

    public KeyspaceConfig setEncodingLimits(EncodingConfig limits) {
        this.encodingLimits = limits;
        return this;
    }
}
