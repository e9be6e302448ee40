package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The directive `replicaof` when the role changes without REPLICAOF.
class RewrittenRoleTest {
    @Test
    void operatorMayUndoAConfigRewrite(@TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("redis.conf"), "");
        try (var node = TestServers.start(file);
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("REPLICAOF 127.0.0.1 1"));
            assertEquals("+OK", client.ask("CONFIG REWRITE"));
        }

        Files.writeString(file, "");

        try (var node = TestServers.start(file);
                var client = new RespClient(node.port())) {
            assertTrue(client.ask("ROLE").startsWith("[$master"));
        }
    }

    @Test
    void commandLineDoesNotUndoAPromotionAfterARewrite(@TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("redis.conf"), "");
        try (var node = TestServers.start(file, "--replicaof", "127.0.0.1 1");
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("REPLICAOF NO ONE"));
            assertEquals("+OK", client.ask("CONFIG REWRITE"));
        }

        try (var node = TestServers.start(file, "--replicaof", "127.0.0.1 1");
                var client = new RespClient(node.port())) {
            assertTrue(client.ask("ROLE").startsWith("[$master"));
        }
    }

    /// The change of the role waits for the slot of the transaction.
    @Test
    void transactionWithAKeyMayChangeTheRoleAndRewrite(@TempDir Path directory) throws Exception {
        try (var node = TestServers.start(Files.writeString(directory.resolve("redis.conf"), ""));
                var client = new RespClient(node.port())) {
            for (var command : List.of("MULTI", "GET k", "REPLICAOF 127.0.0.1 1", "CONFIG REWRITE")) {
                client.ask(command);
            }

            assertEquals("[$nil, +OK, +OK]", client.ask("EXEC"));
            assertTrue(client.ask("ROLE").startsWith("[$slave"));
        }
    }

    @Test
    void roleChangesInATransactionDoNotUnblockALaterCommand() throws Exception {
        int pairs = 20;
        try (var node = TestServers.start();
                var client = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            var changes = "REPLICAOF 127.0.0.1 1\r\nREPLICAOF NO ONE\r\n".repeat(pairs);
            client.sendInline("MULTI\r\n" + changes + "EXEC\r\nBLPOP jobs 0\r\nPING");
            for (int i = 0; i < 2 * pairs + 2; i++) {
                client.read();
            }
            Await.infoContains(other, "clients", "total_blocking_keys:1");
            assertEquals(":1", other.ask("RPUSH jobs job"));
            assertEquals("[$jobs, $job]", client.read());
            assertEquals("+PONG", client.read());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void promotedReplicaRestartsAsTheMaster(boolean rewritesAgain, @TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("redis.conf"), "appendonly yes\n");
        try (var master = TestServers.start();
                var atMaster = new RespClient(master.port())) {
            try (var replica = TestServers.start(file);
                    var atReplica = new RespClient(replica.port())) {
                assertEquals("+OK", atReplica.ask("REPLICAOF 127.0.0.1 " + master.port()));
                assertEquals("+OK", atReplica.ask("CONFIG REWRITE"));
                Await.infoContains(atReplica, "replication", "master_link_status:up");
                Await.infoContains(atReplica, "persistence", "aof_rewrites:1");
                assertEquals("+OK", atMaster.ask("FAILOVER"));
                Await.infoContains(atMaster, "replication", "master_link_status:up");
                assertEquals("+OK", atReplica.ask("SET k new"));
                if (rewritesAgain) {
                    Await.until(
                            "it shows no master",
                            () -> atReplica.ask("CONFIG GET replicaof").equals("[$replicaof, $]"));
                    assertEquals("+OK", atReplica.ask("CONFIG REWRITE"));
                }
            }

            try (var restarted = TestServers.start(file);
                    var client = new RespClient(restarted.port())) {
                assertTrue(client.ask("ROLE").startsWith("[$master"));
                assertEquals("$new", client.ask("GET k"));
            }
        }
    }
}
