package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UserAccountsTest {
    @ParameterizedTest
    @CsvSource({">old, new, 1", "nopass, new, 1", ">new, new, 0"})
    void warningIsLoggedIfClusterUsersOverrideRequirepass(
            String shared, String configured, int warnings, @TempDir Path directory) throws IOException {
        var users = ClusterUsers.newBuilder().setVersion(1).addUsers("default on " + shared + " ~* &* +@all");
        Files.write(
                directory.resolve("cluster.map"),
                ClusterMap.newBuilder().setUsers(users).build().toByteArray());
        try (var log = new LogWatch();
                var _ = TestServers.start(
                        "--dir", directory.toString(), "--cluster-enabled", "yes", "--requirepass", configured)) {
            assertEquals(
                    warnings,
                    log.messages().stream()
                            .filter(line -> line.contains("requirepass has no effect"))
                            .count());
        }
    }

    @Test
    void failedConfigSetKeepsThePasswordOfTheDefaultUser() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            client.ask("ACL SETUSER default >secret");
            var before = client.ask("ACL LIST");
            assertTrue(client.ask("CONFIG SET requirepass other tls-port 1").contains("No tls-cert-file"));
            assertEquals(before, client.ask("ACL LIST"));
        }
    }

    @Test
    void clusterOfOneNodeChangesItsUsers() throws IOException {
        try (var node = TestServers.start("--cluster-enabled", "yes");
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("CLUSTER ADDSLOTSRANGE 0 16383"));

            assertEquals("+OK", client.ask("ACL SETUSER someone"));
            assertEquals(":1", client.ask("ACL DELUSER someone"));
        }
    }

    @Test
    void clientsAndReplicasLogInWithABinaryPassword() throws IOException {
        var password = "\"p\\xff\"";
        try (var master = TestServers.start();
                var replica = TestServers.start();
                var atMaster = new RespClient(master.port());
                var atReplica = new RespClient(replica.port())) {
            assertEquals("+OK", atMaster.ask("CONFIG SET requirepass " + password));
            assertEquals("+OK", atMaster.ask("AUTH " + password));

            atReplica.ask("CONFIG SET masterauth " + password);
            atReplica.ask("REPLICAOF 127.0.0.1 " + master.port());

            Await.infoContains(atReplica, "replication", "master_link_status:up");
        }
    }
}
