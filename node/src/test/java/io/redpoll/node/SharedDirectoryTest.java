package io.redpoll.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Several servers with the same `dir`, as when somebody starts them in one directory.
class SharedDirectoryTest {
    @TempDir
    Path directory;

    private Node start(String... directives) {
        var all = new ArrayList<>(List.of("--dir", directory.toString(), "--save", ""));
        all.addAll(List.of(directives));
        return TestServers.start(all.toArray(String[]::new));
    }

    @Test
    void aReplicaCanUseTheDirectoryOfItsMaster() throws IOException {
        try (var master = start();
                var replica = start("--replicaof", "127.0.0.1 " + master.port());
                var writer = new RespClient(master.port());
                var reader = new RespClient(replica.port())) {
            writer.ask("SET k v");
            Await.until("the key is there", () -> reader.ask("GET k").equals("$v"));
        }
    }

    /// If the second process got a directory of its own, the first node would have another identity after its next
    /// restart.
    @Test
    @Rotates
    void aNodeCannotBeStartedTwice() throws IOException {
        try (var node = start()) {
            var again = assertThrows(UncheckedIOException.class, () -> start("--port", Integer.toString(node.port())));
            assertTrue(String.valueOf(again.getMessage()).contains("another running node"), again.toString());
        }
        try (var files = Files.list(directory)) {
            assertTrue(files.allMatch(Files::isRegularFile), "there is a directory for a second node");
        }
    }

    @Test
    void clusterNodesWithOwnConfigFilesShareADirectory() throws IOException {
        String id;
        try (var one = start("--cluster-enabled", "yes", "--cluster-config-file", "nodes-1.conf");
                var other = start("--cluster-enabled", "yes", "--cluster-config-file", "nodes-2.conf");
                var client = new RespClient(one.port());
                var otherClient = new RespClient(other.port())) {
            id = client.ask("CLUSTER MYID");
            assertNotEquals(id, otherClient.ask("CLUSTER MYID"));
        }
        try (var again = start("--cluster-enabled", "yes", "--cluster-config-file", "nodes-1.conf");
                var client = new RespClient(again.port())) {
            assertEquals(id, client.ask("CLUSTER MYID"));
        }
    }

    @Test
    void clusterNodesCannotShareAConfigFile() {
        try (var node = start("--cluster-enabled", "yes")) {
            var directives = new String[] {"--cluster-enabled", "yes", "--port", "" + (node.port() + 1)};
            var error = assertThrows(UncheckedIOException.class, () -> start(directives));
            assertTrue(
                    String.valueOf(error.getMessage())
                            .contains("cluster configuration file nodes.conf is already used by a different Redis"
                                    + " Cluster node"),
                    error.toString());
        }
    }
}
