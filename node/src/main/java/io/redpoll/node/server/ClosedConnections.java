package io.redpoll.node.server;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// The connections of one event loop that were closed, but may still hold their buffers.
///
/// The memory of a closed client counts as free at once, but only its event loop can free it. That loop may have
/// thousands of ready sockets and tasks, and each of them may allocate. So it releases these connections before each.
final class ClosedConnections {
    private final Queue<ClientConnection> connectionsToRelease = new ConcurrentLinkedQueue<>();

    /// Safe for any thread.
    void add(ClientConnection connection) {
        connectionsToRelease.add(connection);
    }

    /// Called on the event loop, while it is not in the middle of a command.
    void releaseAll() {
        for (var connection = connectionsToRelease.poll();
                connection != null;
                connection = connectionsToRelease.poll()) {
            connection.releaseAfterClose();
        }
    }
}
