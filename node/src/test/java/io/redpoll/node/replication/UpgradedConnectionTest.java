package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.session.Connection;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpgradedConnectionTest {
    /// A publisher can still have the connection. Its tasks free the buffers of other clients of the same event loop.
    @Test
    void taskSubmittedAfterTheUpgradeRunsOnTheFormerEventLoop(@TempDir Path directory) throws IOException {
        try (var node = new TestNode(directory, Ports.take());
                var client = new RespClient(node.port)) {
            long id = Long.parseLong(client.ask("CLIENT ID").substring(1));
            var connection = Objects.requireNonNull(node.sessions.find(id)).connection();
            var before = threadOfTask(connection);

            assertEquals("+OK", client.ask("UPGRADE"));

            assertEquals(before, threadOfTask(connection));
        }
    }

    private static Thread threadOfTask(Connection connection) {
        return CompletableFuture.supplyAsync(Thread::currentThread, connection::execute)
                .join();
    }
}
