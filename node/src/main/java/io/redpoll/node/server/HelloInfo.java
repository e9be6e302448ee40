package io.redpoll.node.server;

import io.redpoll.node.config.Dialect;
import org.jspecify.annotations.Nullable;

/// The facts about this process that HELLO returns.
public interface HelloInfo {
    /// The kind of server that this process presents itself as to clients.
    default Dialect dialect() {
        return Dialect.COMMON;
    }

    /// `standalone`, `cluster` or `sentinel`.
    String serverMode();

    /// `master` or `replica`; null for a process without a role, such as a sentinel.
    @Nullable
    String role();

    /// Where the process runs, for clients that prefer near servers; empty if that is not known.
    default String availabilityZone() {
        return "";
    }
}
