package io.redpoll.chaos.scenario;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.ROOT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Machines;
import io.redpoll.chaos.cluster.VirtualNetwork;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// A master in the default replication mode that is cut off, so it cannot know whether another node has replaced it.
@Needs({CLUSTER, ROOT})
@Rotates
class CutOffMasterTest {
    private static final Duration WAIT_MAX = Duration.ofSeconds(60);
    private static final int FAULTS =
            Integer.getInteger("cut.faults", Tier.current().pick(0, 2, 40));

    /// Longer than the lease, which lasts one second here.
    private static final Duration LONG_OUTAGE = Duration.ofSeconds(3);

    private enum Fault {
        ISOLATED,
        ISOLATED_WITH_A_SENTINEL,
        CUT_OFF_FROM_SENTINELS,
        SUSPENDED
    }

    private final Random random = new Random(Seed.get());

    @Test
    void masterAcknowledgesWritesOnlyWhileNoOtherNodeCan() throws Exception {
        var machines = new Machines();
        try (var cluster = new LocalProcesses("cut-off", machines, 1, 1)) {
            cluster.start();
            var kinds = new ArrayList<>(List.of(Fault.values()));
            Collections.shuffle(kinds, random);
            for (int i = 0; i < FAULTS; i++) {
                replaceMaster(cluster, machines.network(), kinds.get(i % kinds.size()));
            }
            loseSentinelsAndReplica(cluster);
        }
    }

    private void replaceMaster(LocalProcesses cluster, VirtualNetwork network, Fault fault) throws Exception {
        var master = cluster.masterOf(0);
        var replica = cluster.replicasOf(master).getFirst();
        var old = new Writes();
        var next = new Writes();
        try (var oldClient = new PinnedClients(List.of(master), List.of(old));
                var nextClient = new PinnedClients(List.of(replica), List.of(next))) {
            Await.until("the master acknowledges", WAIT_MAX, () -> oldClient.answered() > 0);
            ClientThreads.pause(Duration.ofMillis(random.nextInt(1_000))); // any moment between two heartbeats
            var others = new ArrayList<>(cluster.sentinels());
            Collections.shuffle(others, random);
            others.add(replica);
            switch (fault) {
                case ISOLATED -> network.partition(List.of(master), others);
                case ISOLATED_WITH_A_SENTINEL -> network.partition(List.of(master, others.removeFirst()), others);
                case CUT_OFF_FROM_SENTINELS -> network.partition(List.of(master), cluster.sentinels());
                case SUSPENDED -> cluster.pause(master);
            }
            long faultAtNs = System.nanoTime();
            Await.until("the replica acknowledges", WAIT_MAX, () -> nextClient.answered() > 100);
            int refused = old.refused.get();
            if (fault == Fault.SUSPENDED) {
                cluster.resume(master);
            }
            network.heal();
            Await.until("the old master refuses writes", WAIT_MAX, () -> old.refused.get() > refused);
            System.out.printf(
                    "%s: the last write of the old master after %d ms, the first of the new one after %d ms%n",
                    fault, (old.lastSentAtNs - faultAtNs) / 1_000_000, (next.firstAtNs - faultAtNs) / 1_000_000);
            assertTrue(old.lastSentAtNs - next.firstAtNs < 0, fault + ": both masters have acknowledged writes");
        }
        cluster.awaitHealth(WAIT_MAX);
    }

    /// The writes of one client. A reply may reach a client late, so the old master is judged by when the request
    /// was sent.
    private static final class Writes implements PinnedClients.Request {
        final AtomicInteger refused = new AtomicInteger();
        volatile long firstAtNs;
        volatile long lastSentAtNs;

        @Override
        public int send(Wire wire) throws IOException {
            long sentAtNs = System.nanoTime();
            if (!"OK".equals(wire.ask("SET", "foo", "bar"))) {
                refused.incrementAndGet();
                return 0;
            }
            if (firstAtNs == 0) {
                firstAtNs = System.nanoTime();
            }
            lastSentAtNs = sentAtNs;
            ClientThreads.pause();
            return 1;
        }
    }

    private static void loseSentinelsAndReplica(LocalProcesses cluster) throws Exception {
        for (var sentinel : cluster.sentinels().subList(0, 2)) {
            cluster.kill(sentinel);
        }
        var master = cluster.masterOf(0);
        assertWritesContinue(master);

        cluster.kill(cluster.replicasOf(master).getFirst());
        Await.until(
                "writes are refused",
                WAIT_MAX,
                () -> String.valueOf(Wire.ask(master, "SET", "foo", "lost")).contains("CLUSTERDOWN"));
        assertTrue(String.valueOf(Wire.ask(master, "INFO", "replication")).contains("cut_off:1"));
        assertFalse(String.valueOf(Wire.ask(master, "GET", "foo")).contains("CLUSTERDOWN"), "reads go on");

        cluster.restart(cluster.sentinels().getFirst());
        Await.until("writes are accepted", WAIT_MAX, () -> "OK".equals(Wire.ask(master, "SET", "foo", "new")));
    }

    private static void assertWritesContinue(ClusterServer master) throws IOException {
        long beganNs = System.nanoTime();
        try (var wire = new Wire(master)) {
            while (System.nanoTime() - beganNs < LONG_OUTAGE.toNanos()) {
                assertEquals("OK", wire.ask("SET", "foo", "kept"));
                ClientThreads.pause();
            }
        }
    }
}
