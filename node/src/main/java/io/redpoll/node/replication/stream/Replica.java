package io.redpoll.node.replication.stream;

import com.google.common.base.Ascii;

/// A replica of this node: another node ([GrpcReplica]), or a Redis server or a tool that uses Redis's protocol
/// (`PsyncReplica`). Safe for any thread.
public interface Replica {
    /// The state of a replica, as INFO shows it.
    enum Stage {
        WAIT_BGSAVE,
        SEND_BULK,
        ONLINE;

        public String nameInInfoReply() {
            return Ascii.toLowerCase(name());
        }
    }

    /// Its address: the one that it announces, otherwise that of the connection.
    String host();

    /// The RESP port; 0 if unknown.
    int port();

    Stage stage();

    boolean isOnline();

    /// The journal position up to which it has acknowledged all records.
    long receivedPosition();

    /// The journal position up to which it has all records on disk.
    long durablePosition();

    long lastHeardAtNs();

    /// Disconnects it soon. If called several times, the first reason is logged.
    void disconnect(String reason);
}
