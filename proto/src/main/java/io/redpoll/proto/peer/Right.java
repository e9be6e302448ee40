package io.redpoll.proto.peer;

import io.grpc.MethodDescriptor;
import org.jspecify.annotations.Nullable;

/// What a user must be allowed to do to call a gRPC method. Each process derives these rights from its ACL rules.
public enum Right {
    /// Heartbeats, and the state of a node.
    STATUS,
    /// The cluster map without its users.
    TOPOLOGY,
    /// A copy of all data, and the promotion of a replica for FAILOVER.
    REPLICATION,
    /// Changing the role of a node.
    FAILOVER,
    /// What the nodes of a cluster ask of each other.
    CLUSTER,
    /// The Raft group and the cluster map of the sentinels.
    CONTROL;

    /// The right that a method needs; null if nobody may call it. Compares names, so that no class of an unused
    /// service is loaded.
    public static @Nullable Right requiredFor(MethodDescriptor<?, ?> method) {
        return switch (String.valueOf(method.getServiceName())) {
            case "redpoll.shard.Shard" ->
                switch (String.valueOf(method.getBareMethodName())) {
                    case "Status", "Watch" -> STATUS;
                    case "TakeOver" -> REPLICATION;
                    case "Promise", "Lead", "Follow", "Pause", "Agree", "ReportHandOver", "GrantLease", "EndLease" ->
                        FAILOVER;
                    case "GiveSlot" -> CLUSTER;
                    default -> null;
                };
            case "redpoll.shard.Replication", "redpoll.shard.Backup" -> REPLICATION;
            case "redpoll.shard.SlotBalance" -> FAILOVER;
            case "redpoll.shard.SlotReceiver",
                    "redpoll.control.Joining",
                    "redpoll.control.Conversion",
                    "redpoll.control.Bus" -> CLUSTER;
            case "redpoll.control.Control",
                    "redpoll.sentinel.Peers",
                    "redpoll.sentinel.Attachment",
                    "redpoll.sentinel.Raft" -> CONTROL;
            default -> null;
        };
    }
}
