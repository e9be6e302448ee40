package io.redpoll.node.server;

import java.util.Objects;

/// The versions of this program.
public final class Version {
    /// The Redis version with which this server is compatible. Clients use it to decide which commands they can send.
    public static final String REDIS_VERSION = "7.2.4";

    /// Our own version.
    public static final String VERSION =
            Objects.requireNonNullElse(Version.class.getPackage().getImplementationVersion(), "0.1.0");

    /// What the programs print for `--version`. Scripts look for `v=`, as in the output of redis-server.
    public static final String VERSION_LINE = "Redis server v=" + REDIS_VERSION + " bits=64 (Redpoll " + VERSION + ")";

    private Version() {}
}
