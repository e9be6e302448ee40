package io.redpoll.chaos.scenario;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.ServerProcess;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// A master and the sentinels' leader get SIGTERM together, as when their Kubernetes node is drained.
@Needs(CLUSTER)
@Rotates
class DrainTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(1);
    private static final String MASTER_HANDED_OVER = "Failover before shutdown is complete";
    private static final String LEADER_HANDED_OVER = "Handed the Raft leadership over";

    @Test
    void masterAndSentinelProcessBothHandOver() throws Exception {
        try (var cluster = new LocalProcesses("drain", 1);
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            cluster.start();
            var master = cluster.masterOf(0);
            var leader = Await.resultOf("one leader", cluster::sentinelLeader);
            var leaderEnds = threads.submit(() -> cluster.terminate(leader, WAIT_MAX));
            assertEquals(0, cluster.terminate(master, WAIT_MAX));
            assertEquals(0, leaderEnds.get());
            assertContains(cluster.log(master), MASTER_HANDED_OVER);
            assertContains(cluster.log(leader), LEADER_HANDED_OVER);
        }
    }

    @Test
    void masterThatRunsTheRaftLeaderHandsOverBothRoles() throws Exception {
        try (var servers = new LocalServers("drain")) {
            var create = new ArrayList<>(List.of("create", "--replicas", "2", "--yes"));
            for (int i = 0; i < 3; i++) {
                create.add(servers.addNode(List.of("--cluster-enabled", "yes")).address());
            }
            servers.start();
            var outcome = Programs.cli(WAIT_MAX, create.toArray(String[]::new));
            assertEquals(0, outcome.code(), outcome.output());

            var leader = raftLeader(servers);
            Await.until("the leader is the master", WAIT_MAX, () -> {
                Wire.ask(leader.member(), "CLUSTER", "FAILOVER");
                return "OK".equals(Wire.ask(leader.member(), "SET", "foo", "bar"));
            });
            servers.awaitHealthyCluster(WAIT_MAX);
            assertEquals(0, leader.terminate(WAIT_MAX));
            assertContains(leader.log(), MASTER_HANDED_OVER);
            assertContains(leader.log(), LEADER_HANDED_OVER);
        }
    }

    private static ServerProcess raftLeader(LocalServers servers) throws IOException {
        var byTerm = new TreeMap<Long, ServerProcess>();
        for (var node : servers.members(Kind.NODE)) {
            var server = servers.server(node);
            Pattern.compile("Raft leader in term (\\d+)")
                    .matcher(server.log())
                    .results()
                    .forEach(term -> byTerm.put(Long.parseLong(term.group(1)), server));
        }
        return byTerm.lastEntry().getValue();
    }

    private static void assertContains(String log, String text) {
        assertTrue(log.contains(text), log);
    }
}
