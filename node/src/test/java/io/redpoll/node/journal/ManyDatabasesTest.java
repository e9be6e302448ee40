package io.redpoll.node.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManyDatabasesTest {
    private static final List<Integer> DATABASES = List.of(0, 255, 256, 512, 1024, 65_535);

    @TempDir
    Path directory;

    @Test
    void writesToHighDatabasesSurviveARestart() throws IOException {
        try (var node = start();
                var client = new RespClient(node.port())) {
            for (int database : DATABASES) {
                for (var command : List.of("SELECT " + database, "SET k " + database, "MULTI", "INCR k", "EXEC")) {
                    client.ask(command);
                }
            }
        }
        try (var node = start();
                var client = new RespClient(node.port())) {
            for (int database : DATABASES) {
                client.ask("SELECT " + database);
                assertEquals("$" + (database + 1), client.ask("GET k"));
            }
        }
    }

    private Node start() throws IOException {
        return TestServers.start(Disk.system(), directory, error -> {}, "--databases", "65536", "--appendonly", "yes");
    }
}
