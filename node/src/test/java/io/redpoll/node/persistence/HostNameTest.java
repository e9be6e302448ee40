package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Needs(PROCESS)
@Rotates
class HostNameTest {
    @TempDir
    private Path directory;

    /// Host names with an underscore are common in Compose files, but not allowed in a URI.
    @Test
    void aMasterMayHaveANameWithAnUnderscore() throws IOException {
        var hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 redis_master\n");
        var command = new ArrayList<>(NodeProgram.COMMAND);
        command.add(1, "-Djdk.net.hosts.file=" + hosts);
        var log = directory.resolve("replica.log");
        try (var master = new NodeProcess(Files.createDirectory(directory.resolve("master")));
                var replica = new NodeProcess(
                        Files.createDirectory(directory.resolve("replica")),
                        log,
                        command,
                        "--replicaof",
                        "redis_master " + master.port);
                var peer = new RespClient(replica.port)) {
            Await.infoContains(peer, "replication", "master_link_status:up");
            assertTrue(peer.ask("INFO replication").contains("master_host:redis_master"));
        }
    }
}
