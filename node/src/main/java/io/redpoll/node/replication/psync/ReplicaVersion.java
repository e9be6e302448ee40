package io.redpoll.node.replication.psync;

import com.google.common.collect.Comparators;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.session.ReplicaIntroduction;

/// The oldest server that a replica may be. Each understands the commands of those before it.
enum ReplicaVersion {
    REDIS_6_2(9, 15, 15),
    REDIS_7_0(10, 19, 21),
    REDIS_7_4(11, 21, 25),

    /// Also Valkey 9, which does not read the payloads of Redis 7.4.
    REDIS_8_0(11, 21, 25),

    REDIS_8_6(13, 26, 26),
    REDIS_8_8(14, 28, 28),

    /// Understands the whole journal.
    REDPOLL(Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE);

    /// The highest version of the RDB format that RESTORE accepts.
    final int payloadVersionMax;

    /// The highest RDB type that RESTORE accepts.
    final int payloadTypeMax;

    /// The highest RDB type that it loads from a snapshot, whose format is chosen for it.
    final int snapshotTypeMax;

    ReplicaVersion(int payloadVersionMax, int payloadTypeMax, int snapshotTypeMax) {
        this.snapshotTypeMax = snapshotTypeMax;
        this.payloadVersionMax = payloadVersionMax;
        this.payloadTypeMax = payloadTypeMax;
    }

    /// Infers the version from the handshake, in which Redis does not name it, and from the format that the
    /// replica must be able to load.
    static ReplicaVersion of(ReplicaIntroduction handshake, RdbVersion rdbVersion) {
        if (handshake.isRedpoll()) {
            return REDPOLL;
        }
        var byHandshake = handshake.isValkey9OrLater() || handshake.isRedis8OrLater() ? REDIS_8_0 : REDIS_6_2;
        var byFormat = switch (rdbVersion) {
            case REDIS_6_2 -> REDIS_6_2;
            case AUTO, REDIS_7_0, REDIS_7_2 -> REDIS_7_0;
            case REDIS_7_4 -> REDIS_7_4;
            case VALKEY_9 -> REDIS_8_0;
            case REDIS_8_6 -> REDIS_8_6;
            case REDIS_8_8 -> REDIS_8_8;
        };
        return Comparators.max(byHandshake, byFormat);
    }

    boolean isBefore(ReplicaVersion other) {
        return compareTo(other) < 0;
    }
}
