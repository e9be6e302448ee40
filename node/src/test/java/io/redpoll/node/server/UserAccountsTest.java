package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ClusterUsers;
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
    void logSaysIfTheUsersOfTheClusterOverrideRequirepass(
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
}
