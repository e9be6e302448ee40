package io.redpoll.node.config;

/// The server and version that a node reports to its clients: `dialect`. Clients avoid commands that the reported
/// version does not have.
public enum Dialect {
    /// Redis 7.2, the common ancestor of current Redis and Valkey.
    COMMON("redis", "7.2.4", "7.2.4"),
    REDIS("redis", "8.6.0", "8.6.0"),
    VALKEY("valkey", "9.1.0", "7.2.4");

    private final String serverName;
    private final String serverVersion;
    private final String reportedRedisVersion;

    Dialect(String serverName, String serverVersion, String reportedRedisVersion) {
        this.serverName = serverName;
        this.serverVersion = serverVersion;
        this.reportedRedisVersion = reportedRedisVersion;
    }

    /// The name of the server in HELLO.
    public String serverName() {
        return serverName;
    }

    /// The server's own version, in HELLO.
    public String serverVersion() {
        return serverVersion;
    }

    /// The version of Redis, in INFO and in scripts.
    public String reportedRedisVersion() {
        return reportedRedisVersion;
    }
}
