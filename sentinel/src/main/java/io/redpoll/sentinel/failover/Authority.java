package io.redpoll.sentinel.failover;

/// How much the group's leader may do to a monitored master and its replicas. Sentinels outside the group may monitor
/// the same master, and the group must not undo their failovers.
public enum Authority {
    /// Another group may be in charge. This one only records which node is the master.
    NONE,

    /// The group is smaller than the quorum, or Redis Sentinels monitor the master, too. If a replica has become a
    /// master, the group takes that for their failover.
    SHARED,

    FULL
}
