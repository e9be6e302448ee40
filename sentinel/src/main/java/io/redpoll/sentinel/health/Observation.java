package io.redpoll.sentinel.health;

import io.redpoll.proto.rpc.StatusReply;

/// The status that a node has sent, and when it was requested: it may have changed since then.
public record Observation(StatusReply status, long requestedAtNs) {}
