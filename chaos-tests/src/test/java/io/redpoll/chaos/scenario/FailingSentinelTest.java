package io.redpoll.chaos.scenario;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.ROOT;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Machines;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.VirtualNetwork;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotation;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// No single sentinel matters: if one fails together with a master, all nodes name the new master within a second of
/// its election. Only the full run has these cases, because a busy machine may miss that limit.
@Needs({CLUSTER, ROOT})
class FailingSentinelTest {
    private static final Duration WAIT_MAX = Duration.ofSeconds(60);
    private static final long DELAY_MS_MAX = 1_000;

    private enum Fault {
        KILLED,
        SUSPENDED,
        CUT_OFF_FROM_SENTINELS,
        CUT_OFF_FROM_ALL
    }

    private enum Role {
        LEADER,
        FOLLOWER
    }

    private record Case(Fault fault, Role role) {
        @Override
        public String toString() {
            return role + " " + fault;
        }
    }

    @TestFactory
    Stream<DynamicTest> allNodesNameTheNewMasterWithinASecond() throws IOException {
        var all = Stream.of(Fault.values())
                .flatMap(fault -> Stream.of(Role.values()).map(role -> new Case(fault, role)))
                .toList();
        var cases = Rotation.sample(all, 0);
        if (cases.isEmpty()) {
            return Stream.empty();
        }
        var machines = new Machines();
        var cluster = new LocalProcesses("failing-sentinel", machines, 2, 1);
        var faults = cases.stream()
                .map(each -> dynamicTest(each.toString(), () -> failOver(each, cluster, machines.network())));
        return Stream.concat(Stream.of(dynamicTest("start", cluster::start)), faults)
                .onClose(cluster::close);
    }

    private static void failOver(Case each, LocalProcesses cluster, VirtualNetwork network) throws Exception {
        var leader = Await.resultOf("one leader", cluster::sentinelLeader);
        var sentinel = each.role() == Role.LEADER
                ? leader
                : without(cluster.sentinels(), leader).getFirst();
        var others = new ArrayList<>(without(cluster.sentinels(), sentinel));
        var master = cluster.masterOf(0);
        var replica = cluster.replicasOf(master).getFirst();
        switch (each.fault()) {
            case KILLED -> cluster.kill(sentinel);
            case SUSPENDED -> cluster.pause(sentinel);
            case CUT_OFF_FROM_SENTINELS -> network.partition(List.of(sentinel), others);
            case CUT_OFF_FROM_ALL -> {
                others.addAll(cluster.nodes());
                network.partition(List.of(sentinel), others);
            }
        }
        cluster.kill(master);
        try {
            long delayMs = delayMs(without(cluster.nodes(), master), replica);
            System.out.println(each + ": all nodes name the new master after " + delayMs + " ms");
            assertTrue(delayMs <= DELAY_MS_MAX, delayMs + " ms");
        } finally {
            switch (each.fault()) {
                case KILLED -> cluster.restart(sentinel);
                case SUSPENDED -> cluster.resume(sentinel);
                case CUT_OFF_FROM_SENTINELS, CUT_OFF_FROM_ALL -> network.heal();
            }
            cluster.restart(master);
            cluster.awaitHealth(WAIT_MAX);
        }
    }

    /// The time from the promotion of a master, which gets the map with it, until all nodes name it.
    private static long delayMs(List<ClusterServer> nodes, ClusterServer master) {
        Await.until("an election", WAIT_MAX, () -> names(master, master));
        long electedNs = System.nanoTime();
        for (var node : nodes) {
            Await.until(node + " names " + master, Duration.ofSeconds(10), () -> names(node, master));
        }
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - electedNs);
    }

    private static boolean names(ClusterServer node, ClusterServer master) throws IOException {
        return Topology.of(node).slotsOf(master).get(0);
    }

    private static List<ClusterServer> without(List<ClusterServer> servers, ClusterServer one) {
        return servers.stream().filter(server -> !server.equals(one)).toList();
    }
}
