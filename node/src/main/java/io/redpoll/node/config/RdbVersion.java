package io.redpoll.node.config;

import java.util.Arrays;
import java.util.List;

/// The version of the RDB format that a node writes for other servers: `rdb-version`.
public enum RdbVersion {
    /// Version 10, which Redis 7.0 and all later servers read. There are two exceptions, so that nothing is lost:
    /// hashes with expiring fields use the format of Redis 7.4, and streams with producer ids use that of Redis
    /// 8.6.
    AUTO("auto", "REDIS", 10, FieldTimes.REDIS),

    /// For Redis 6.2.
    REDIS_6_2("9", "REDIS", 9, FieldTimes.NONE),

    /// For Redis 7.0 and Valkey 7.2.
    REDIS_7_0("10", "REDIS", 10, FieldTimes.NONE),

    /// For Redis 7.2 and Valkey 8.
    REDIS_7_2("11", "REDIS", 11, FieldTimes.NONE),

    /// For Redis 7.4 and later.
    REDIS_7_4("12", "REDIS", 12, FieldTimes.REDIS),

    /// For Redis 8.6 and later.
    REDIS_8_6("13", "REDIS", 13, FieldTimes.REDIS),

    /// For Redis 8.8 and later.
    REDIS_8_8("14", "REDIS", 14, FieldTimes.REDIS),

    /// For Valkey 9 and later.
    VALKEY_9("80", "VALKEY", 80, FieldTimes.VALKEY);

    /// How a format stores the expiry times of hash fields.
    public enum FieldTimes {
        /// Not supported: the fields are written as if they never expired.
        NONE,
        /// As Redis 7.4.
        REDIS,
        /// As Valkey 9.
        VALKEY
    }

    private final String configValue;
    private final String magicString;
    private final int formatVersionNumber;
    private final FieldTimes fieldExpiryFormat;

    RdbVersion(String configValue, String magicString, int formatVersionNumber, FieldTimes fieldExpiryFormat) {
        this.configValue = configValue;
        this.magicString = magicString;
        this.formatVersionNumber = formatVersionNumber;
        this.fieldExpiryFormat = fieldExpiryFormat;
    }

    static SettingType<RdbVersion> settingType() {
        return SettingType.of(
                word -> Arrays.stream(values())
                        .filter(version -> version.configValue.equalsIgnoreCase(word))
                        .findFirst()
                        .orElseThrow(() -> SettingType.invalidChoiceError(configValues())),
                version -> version.configValue);
    }

    private static List<String> configValues() {
        return Arrays.stream(values()).map(version -> version.configValue).toList();
    }

    /// The word at the beginning of a file.
    public String magicString() {
        return magicString;
    }

    /// The number of the format.
    public int formatVersionNumber() {
        return formatVersionNumber;
    }

    public FieldTimes fieldExpiryFormat() {
        return fieldExpiryFormat;
    }

    /// Whether streams contain the ids of idempotent producers, as of Redis 8.6.
    public boolean storesStreamProducerIds() {
        return this == AUTO || this == REDIS_8_6 || this == REDIS_8_8;
    }

    /// Whether streams contain pending entries without a consumer (XNACK), as of Redis 8.8.
    public boolean storesReleasedStreamEntries() {
        return this == AUTO || this == REDIS_8_8;
    }

    /// Whether the format has functions, listpacks as values, and the counters of streams, as of Redis 7.0.
    public boolean hasRedis7Features() {
        return this != REDIS_6_2;
    }

    /// Whether streams store when each consumer was last active, as of Redis 7.2.
    public boolean storesConsumerActiveTime() {
        return formatVersionNumber > REDIS_7_0.formatVersionNumber;
    }
}
