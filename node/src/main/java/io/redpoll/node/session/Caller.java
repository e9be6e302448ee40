package io.redpoll.node.session;

/// The sender of a command, which decides which checks apply.
public enum Caller {
    /// A connection.
    CLIENT,
    /// `redis.call` in a script or function.
    SCRIPT,
    /// The journal, replayed from the append-only file at startup, or from the master on a replica. Every command has
    /// already been accepted once.
    REPLAY,
    /// A Redis server that this node replicates from. The rules for clients of a replica do not apply to it.
    MASTER,
    /// The node itself, with the rules of a client that is logged in.
    INTERNAL
}
