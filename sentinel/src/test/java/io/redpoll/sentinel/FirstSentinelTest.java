package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The sentinel that the first node of a cluster runs.
@Tag("slow")
class FirstSentinelTest {
    @Test
    @Rotates
    void soleSentinelIsReplacedAfterItsNodeRestarts(@TempDir Path directory) throws Exception {
        try (var all = new Deployment(directory)) {
            int owner = all.node(" --cluster-enabled yes");
            int host = all.node(" --cluster-enabled yes");
            ask(owner, "CLUSTER ADDSLOTSRANGE 0 16383");
            assertEquals("+OK", ask(owner, "CLUSTER MEET 127.0.0.1 " + host));
            await(host, "CLUSTER INFO", "cluster_state:ok");
            var id = ask(host, "CLUSTER MYID").substring(1);
            // A file in place of its directory keeps the replacement from starting too early.
            var obstacle = Files.createFile(directory.resolve("node-" + owner).resolve("sentinel"));
            assertEquals("+OK", ask(owner, "CLUSTER FORGET " + id));
            await(host, "CLUSTER INFO", "cluster_known_nodes:1");
            all.stopNode(owner);
            Files.delete(obstacle);

            all.restartNode(host);
            all.startNode(owner);

            await(owner, "SET k v", "+OK");
            var formerLog = directory.resolve("node-" + host).resolve("sentinel");
            Await.until("the sentinel is replaced", () -> !Files.exists(formerLog));
        }
    }

    @Test
    void newClusterDoesNotUseTheRaftLogOfAFormerOne(@TempDir Path directory) throws Exception {
        try (var all = new Deployment(directory)) {
            int retired = all.node(" --cluster-enabled yes");
            int host = all.node(" --cluster-enabled yes");
            assertEquals("+OK", ask(retired, "CLUSTER MEET 127.0.0.1 " + host));
            all.stopNode(retired);
            all.stopNode(host);
            // Like a forgotten node that was stopped too early, it now has a Raft log but no cluster.
            Files.delete(directory.resolve("node-" + host).resolve("cluster.map"));
            all.startNode(host);
            int added = all.node(" --cluster-enabled yes");

            assertEquals("+OK", ask(added, "CLUSTER MEET 127.0.0.1 " + host));

            assertFalse(ask(added, "CLUSTER NODES").contains(":" + retired + "@"));
        }
    }

    @Test
    void concurrentMeetCommandsForOneNodeCreateOneCluster(@TempDir Path directory) throws Exception {
        try (var all = new Deployment(directory)) {
            int first = all.node(" --cluster-enabled yes");
            int second = all.node(" --cluster-enabled yes");
            int third = all.node(" --cluster-enabled yes");
            try (var one = new RespClient(first);
                    var other = new RespClient(first)) {
                one.send("CLUSTER MEET 127.0.0.1 " + second);
                other.send("CLUSTER MEET 127.0.0.1 " + third);

                await(second, "CLUSTER INFO", "cluster_known_nodes:3");
                await(third, "CLUSTER INFO", "cluster_known_nodes:3");
            }
        }
    }
}
