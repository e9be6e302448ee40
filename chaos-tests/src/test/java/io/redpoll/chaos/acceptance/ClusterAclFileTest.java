package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The users of a cluster whose nodes have an `aclfile` are changed by commands and by editing the file.
@Needs(CLUSTER)
@Rotates
class ClusterAclFileTest {
    @Test
    void usersStayInSyncAfterConcurrentCommandsAndFileEdit(@TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("users.acl"), "user app on >old +@all\n");
        try (var cluster = new LocalProcesses("acl-file", 1, "--aclfile", file.toString())) {
            cluster.tolerateStalls();
            cluster.start();
            var master = cluster.masterOf(0);
            var replica = cluster.replicasOf(master).getFirst();
            assertEquals("OK", Wire.ask(master, "ACL", "LOAD"));

            assertAll(() -> changeAtOnce(master, replica), () -> {
                Files.writeString(file, "user app on >new +@all\n");
                cluster.kill(replica);
                cluster.restart(replica);
                assertEquals("OK", Wire.ask(replica, "AUTH", "app", "new"));
                Await.until(
                        "the master has the new password", () -> "OK".equals(Wire.ask(master, "AUTH", "app", "new")));
                assertEquals(Wire.ask(master, "ACL", "LIST"), Wire.ask(replica, "ACL", "LIST"));
            });
        }
    }

    private static void changeAtOnce(ClusterServer master, ClusterServer replica) throws IOException {
        try (var first = new Wire(master);
                var second = new Wire(replica)) {
            first.send(List.of(List.of("ACL", "SETUSER", "a", "on")));
            second.send(List.of(List.of("ACL", "SETUSER", "b", "on")));
            assertEquals("OK", first.read());
            assertEquals("OK", second.read());
            assertEquals(2L, first.ask("ACL", "DELUSER", "a", "b"));
        }
    }
}
