package io.redpoll.node.journal;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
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
    @Needs(PROCESS)
    @Rotates
    void memoryLimitBoundsTheDatabasesInUse() throws IOException {
        try (var node = NodeProcess.limitedTo(256, directory, "--databases", "65536");
                var client = new RespClient(node.port)) {
            client.ask("SET k v");
            for (int next = 1; next < 2048; next++) {
                assertEquals("+OK", client.ask("SWAPDB " + (next - 1) + " " + next));
            }
            assertEquals("+OK", client.ask("SELECT 2047"));

            for (var command : List.of("SWAPDB 2047 2048", "SELECT 2048", "MOVE k 2048", "COPY k k DB 2048")) {
                assertEquals("-OOM the memory limit of the server allows no further database", client.ask(command));
            }
            assertEquals("$v", client.ask("GET k"));
        }
    }

    @Test
    void writesToHighNumberedDatabasesSurviveARestart() throws IOException {
        try (var node = start(directory);
                var client = new RespClient(node.port())) {
            for (int database : DATABASES) {
                for (var command : List.of("SELECT " + database, "SET k " + database, "MULTI", "INCR k", "EXEC")) {
                    client.ask(command);
                }
            }
        }
        try (var node = start(directory);
                var client = new RespClient(node.port())) {
            for (int database : DATABASES) {
                client.ask("SELECT " + database);
                assertEquals("$" + (database + 1), client.ask("GET k"));
            }
        }
    }

    @Test
    void writesToHighNumberedDatabasesReachAReplica(@TempDir Path replicaDirectory) throws IOException {
        try (var master = start(directory);
                var replica = start(replicaDirectory);
                var writer = new RespClient(master.port());
                var reader = new RespClient(replica.port())) {
            reader.ask("REPLICAOF 127.0.0.1 " + master.port());
            Await.infoContains(reader, "replication", "master_link_status:up");
            long fullSyncs = writer.infoNumber("sync_full");
            for (int database : DATABASES) {
                writer.ask("SELECT " + database);
                writer.ask("SET k 1");
                reader.ask("SELECT " + database);
                Await.until("the write arrives", () -> reader.ask("GET k").equals("$1"));
            }
            assertEquals(fullSyncs, writer.infoNumber("sync_full"));
        }
    }

    private static Node start(Path directory) throws IOException {
        return TestServers.start(Disk.system(), directory, error -> {}, "--databases", "65536", "--appendonly", "yes");
    }
}
