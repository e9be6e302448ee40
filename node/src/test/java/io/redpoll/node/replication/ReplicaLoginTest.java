package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.server.LogWatch;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// How a replica logs in at its master.
class ReplicaLoginTest {
    private static final String REPLICATION_USER = "replica on >B +psync +replconf +ping";

    private static Node replicaOf(Node master, String... directives) {
        return TestServers.start(
                Stream.concat(Stream.of("--replicaof", "127.0.0.1 " + master.port()), Stream.of(directives))
                        .toArray(String[]::new));
    }

    private static void awaitLink(RespClient replica) {
        Await.infoContains(replica, "replication", "master_link_status:up");
    }

    @Test
    void replicaWithoutCredentialsGetsNoDataAndNamesTheMissingSetting(@TempDir Path directory) throws IOException {
        var users = Files.writeString(directory.resolve("users.acl"), "user default off\nuser admin on >A ~* +@all\n");
        var reason = "Unable to AUTH to MASTER: NOAUTH Authentication required. Set masteruser and masterauth";
        try (var log = new LogWatch();
                var master = TestServers.start("--aclfile", users.toString());
                var atMaster = new RespClient(master.port())) {
            atMaster.ask("AUTH admin A");
            assertEquals("+OK", atMaster.ask("SET key value"));
            try (var replica = replicaOf(master);
                    var atReplica = new RespClient(replica.port())) {
                Await.until("the log names the directive", () -> log.text().contains(reason));
                Await.infoContains(atReplica, "replication", "master_link_down_reason:" + reason);
                assertEquals(":0", atReplica.ask("DBSIZE"));
            }
        }
    }

    @Test
    void replicationUserWorksUntilItLosesPsyncPermission() throws IOException {
        try (var master = TestServers.start("--requirepass", "A", "--user", REPLICATION_USER);
                var replica = replicaOf(master, "--masteruser", "replica", "--masterauth", "wrong");
                var atMaster = new RespClient(master.port());
                var atReplica = new RespClient(replica.port())) {
            atMaster.ask("AUTH A");
            atMaster.ask("SET key value");
            Await.infoContains(atReplica, "replication", "is disabled. Check masteruser and masterauth");
            atReplica.ask("CONFIG SET masterauth B");
            awaitLink(atReplica);
            assertEquals("$value", atReplica.ask("GET key"));

            assertEquals("+OK", atMaster.ask("ACL SETUSER replica -psync"));
            Await.infoContains(atReplica, "replication", "to run the 'psync' command. Check masteruser and masterauth");
            Await.infoContains(atMaster, "replication", "connected_slaves:0");
        }
    }

    @Test
    void passwordCanChangeWithoutEndingTheLink() throws IOException {
        try (var master = TestServers.start("--requirepass", "old", "--second-password", "new");
                var replica = replicaOf(master, "--masterauth", "new");
                var atReplica = new RespClient(replica.port());
                var atMaster = new RespClient(master.port())) {
            awaitLink(atReplica);
            assertTrue(atMaster.ask("AUTH other").startsWith("-WRONGPASS"));
            assertEquals("+OK", atMaster.ask("AUTH old"));
            assertEquals("+OK", atMaster.ask("CONFIG SET requirepass third second-password \"\""));
            assertTrue(atMaster.ask("AUTH new").startsWith("-WRONGPASS"));
            assertEquals("+OK", atMaster.ask("SET key value"));
            Await.until("the write arrives", () -> atReplica.ask("GET key").equals("$value"));
        }
    }

    @Test
    void replicaFallsBackToPsyncIfTheMasterLacksUpgrade() throws IOException {
        try (var master = TestServers.start("--rename-command", "UPGRADE", "", "--repl-diskless-sync-delay", "0");
                var replica = replicaOf(master);
                var atMaster = new RespClient(master.port());
                var atReplica = new RespClient(replica.port())) {
            atMaster.ask("SET key value");
            Await.until("the write arrives", () -> atReplica.ask("GET key").equals("$value"));
        }
    }

    /// As in Redis, the other replicas then replicate from the former master.
    @Test
    void failoverNeedsOnlyTheReplicationUser() throws IOException {
        String[] login = {
            "--requirepass", "A", "--user", REPLICATION_USER, "--masteruser", "replica", "--masterauth", "B"
        };
        try (var first = TestServers.start(login);
                var second = replicaOf(first, login);
                var third = replicaOf(first, login);
                var atFirst = new RespClient(first.port());
                var atSecond = new RespClient(second.port());
                var atThird = new RespClient(third.port())) {
            for (var client : List.of(atFirst, atSecond, atThird)) {
                client.ask("AUTH A");
            }
            awaitLink(atThird);
            failOver(atFirst, second, atSecond);
            assertEquals("+OK", atSecond.ask("SET key 1"));
            Await.until(
                    "the write reaches the third node",
                    () -> atThird.ask("GET key").equals("$1"));

            assertEquals("+OK", atThird.ask("REPLICAOF 127.0.0.1 " + second.port()));
            failOver(atSecond, third, atThird);
            assertEquals("+OK", atThird.ask("SET key 2"));
            Await.until(
                    "the write reaches the first node",
                    () -> atFirst.ask("GET key").equals("$2"));
        }
    }

    private static void failOver(RespClient master, Node target, RespClient atTarget) {
        awaitLink(atTarget);
        Await.until(
                "FAILOVER begins",
                () -> master.ask("FAILOVER TO 127.0.0.1 " + target.port()).equals("+OK"));
        Await.infoContains(atTarget, "replication", "role:master");
        awaitLink(master);
    }
}
