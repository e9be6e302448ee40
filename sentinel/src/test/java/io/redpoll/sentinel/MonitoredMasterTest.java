package io.redpoll.sentinel;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.Unmonitor;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Three sentinels monitor a master and its replica outside a cluster.
@Tag("slow")
class MonitoredMasterTest {
    @TempDir
    Path directory;

    private final int masterPort = Ports.take(3);
    private final int replicaPort = masterPort + 1;
    private TestSentinels sentinels;
    private FakeNode master;
    private FakeNode replica;

    @BeforeEach
    void start() throws Exception {
        sentinels = new TestSentinels(directory);
        sentinels.startAll();
        master = sentinels.node(1, masterPort);
        replica = sentinels.node(2, replicaPort);
        master.isClusterEnabled = false;
        replica.isClusterEnabled = false;
    }

    @AfterEach
    void stop() throws IOException {
        sentinels.close();
    }

    private void monitorMasterWithReplica() throws IOException {
        becomeMasterWithReplica();
        replica.copy(master);
        monitor();
        Await.until("replica follows", () -> replica.masterId().equals(master.id()));
    }

    private void becomeMasterWithReplica() {
        master.becomeStandaloneMaster(
                "role:master\r\nslave0:ip=127.0.0.1,port=" + replicaPort + ",state=online,offset=0,lag=0\r\n");
    }

    private void monitor() throws IOException {
        sentinels.propose(monitoring(masterPort, false));
        sentinels.configure("mymaster");
    }

    private static ControlEntry.Builder monitoring(int port, boolean isFromFile) {
        return ControlEntry.newBuilder()
                .setMonitor(Monitor.newBuilder()
                        .setName("mymaster")
                        .setHost("127.0.0.1")
                        .setPort(port)
                        .setFromFile(isFromFile));
    }

    @Test
    void standaloneMasterIsDiscoveredAndReplaced() throws Exception {
        monitorMasterWithReplica();
        Await.until("the master needs a lease", () -> master.terms.getSuccessorsCount() == 1);
        assertEquals(0, replica.terms.getDurationMs(), "a Redis Sentinel might promote it");

        master.hangForClients();
        Await.until("failover", replica::isMaster);
        Await.until("old master follows", () -> master.masterId().equals(replica.id()));
        Await.until("every sentinel tells clients", () -> sentinels.count("+switch-master mymaster") == 3);
        assertTrue(sentinels.events.contains(
                "+switch-master mymaster 127.0.0.1 " + masterPort + " 127.0.0.1 " + replicaPort));

        sentinels.propose(
                ControlEntry.newBuilder().setUnmonitor(Unmonitor.newBuilder().setName("mymaster")));
        Await.until("the master needs no lease any more", () -> replica.hasLeaseEnded);
    }

    /// Asking all of them in turn would take over three minutes.
    @Test
    @Needs(TIME)
    void silentReplicasDoNotHideTheNodesOfAnotherMaster() throws Exception {
        int crowdedPort = masterPort + 2;
        var crowded = sentinels.node(3, crowdedPort);
        crowded.isClusterEnabled = false;
        try (var silent = new ServerSocket(0)) {
            crowded.becomeStandaloneMaster(IntStream.rangeClosed(1, 200)
                    .mapToObj(i -> "slave0:ip=127.0.0." + i + ",port=" + silent.getLocalPort() + "\r\n")
                    .collect(Collectors.joining()));
            for (int i = 0; i < 16; i++) {
                var name = "crowded-" + i;
                var entry = monitoring(crowdedPort, false);
                sentinels.propose(
                        entry.setMonitor(entry.getMonitor().toBuilder().setName(name)));
            }
            Await.until(
                    "the crowded master is known",
                    () -> !sentinels.shard("crowded-0").master().getId().isEmpty());
            try (var _ = silent.accept()) {
                monitorMasterWithReplica();
            }
        }
    }

    @Test
    void masterWithTwoNamesIsReplacedOnce() throws Exception {
        monitorMasterWithReplica();
        var alias = monitoring(masterPort, false);
        sentinels.propose(alias.setMonitor(alias.getMonitor().toBuilder().setName("second")));
        Await.until(
                "both names know the replica",
                () -> !sentinels.shard("second").replicas().isEmpty());

        master.hangForClients();

        Await.until("clients of both names are told", () -> sentinels.count("+switch-master") >= 6);
        assertEquals(replica.id(), sentinels.shard("second").master().getId());
        assertEquals(1, replica.appointments.size());
    }

    @Test
    void clusterNodeIsNotMonitored() throws Exception {
        becomeMasterWithReplica();
        master.isClusterEnabled = true;

        monitor();

        Await.until(
                "the reason is known",
                () -> sentinels
                        .get(sentinels.leaderIndex())
                        .shardSupervisors()
                        .failoverRefusal(sentinels.shard("mymaster"))
                        .orElse("")
                        .contains("cluster mode"));
        assertEquals("", sentinels.shard("mymaster").master().getId());
    }

    @Test
    @Needs(TIME)
    void masterTurnedClusterNodeGetsNoLeaseAndNoHandOver() throws Exception {
        monitorMasterWithReplica();
        Await.until("the master needs a lease", () -> master.terms.getSuccessorsCount() == 1);

        master.isClusterEnabled = true;

        var supervisors = sentinels.get(sentinels.leaderIndex()).shardSupervisors();
        var leases = supervisors.leaseGrants();
        Await.until(
                "no terms",
                () -> leases.termsFor(sentinels.shard("mymaster"), master.id()).isEmpty());
        var request = HandOverRequest.newBuilder().setNodeId(master.id()).setGoal(HandOverGoal.TO_GO);
        assertEquals(
                "the master is in cluster mode, use CLUSTER FAILOVER",
                supervisors.handOver(request.build()).getReason());
    }

    @Test
    void settingsOfAnUnknownMasterAreRefused() throws IOException {
        var settings = Configure.newBuilder()
                .setName("removed")
                .setSettings(Settings.newBuilder().setQuorum(1));

        var outcome = sentinels
                .any()
                .controlGroup()
                .commitAndAwaitApplied(ControlEntry.newBuilder().setConfigure(settings));

        assertEquals("No such master with that name", outcome.getReason());
    }

    @Test
    @Needs(TIME)
    void silentMasterIsReplacedInStrictMode() throws Exception {
        var second = sentinels.node(3, replicaPort + 1);
        second.isClusterEnabled = false;
        for (var node : List.of(master, replica, second)) {
            node.shardId = "a".repeat(40);
            node.replicateStrictly(master, replica, second);
        }
        master.becomeStandaloneMaster("role:master\r\nslave0:ip=127.0.0.1,port=%d\r\nslave1:ip=127.0.0.1,port=%d\r\n"
                .formatted(replicaPort, replicaPort + 1));
        replica.copy(master);
        second.copy(master);
        monitor();
        Await.until("all three vote", () -> {
            var shard = sentinels.shard("mymaster");
            return shard.strictReplicaCount() == 1 && shard.voterIds().size() == 3 && shard.isUnrelatedShardId("");
        });

        master.suspend();

        Await.until("failover", () -> replica.isMaster() || second.isMaster());
    }

    @Test
    void replicaWithTheDataOfAnotherMasterIsNotElected() throws Exception {
        var foreign = sentinels.node(3, replicaPort + 1);
        master.shardId = "a".repeat(40);
        replica.shardId = master.shardId;
        foreign.shardId = "b".repeat(40);
        master.becomeStandaloneMaster("role:master\r\nslave0:ip=127.0.0.1,port=%d\r\nslave1:ip=127.0.0.1,port=%d\r\n"
                .formatted(replicaPort, replicaPort + 1));
        replica.copy(master);
        foreign.write(1_000);
        monitor();
        Await.until(
                "both follow",
                () -> replica.masterId().equals(master.id())
                        && foreign.masterId().equals(master.id()));

        master.hangForClients();

        Await.until("failover", () -> replica.isMaster() || foreign.isMaster());
        assertTrue(replica.isMaster());
    }

    @Test
    void masterKeepsItsLeaseWhileItIsMonitoredUnderAnotherName() throws Exception {
        master.becomeStandaloneMaster("role:master");
        replica.becomeStandaloneMaster("role:master");
        var nodes = Map.of("removed", master, "kept", master, "last", replica);
        for (var name : nodes.keySet()) {
            var node = Objects.requireNonNull(nodes.get(name));
            var entry = monitoring(node.entry().getPort(), false);
            sentinels.propose(entry.setMonitor(entry.getMonitor().toBuilder().setName(name)));
            Await.until(
                    name + " is known",
                    () -> sentinels.shard(name).master().getId().equals(node.id()));
        }
        for (var name : List.of("removed", "last")) {
            sentinels.propose(ControlEntry.newBuilder()
                    .setUnmonitor(Unmonitor.newBuilder().setName(name)));
        }
        Await.until("the other master needs no lease", () -> replica.hasLeaseEnded);
        assertFalse(master.hasLeaseEnded);
    }

    @Test
    void leaseIsStillRequiredIfRaftLeaderStepsDownMidElection() throws Exception {
        monitorMasterWithReplica();
        var group = sentinels.get(sentinels.leaderIndex()).controlGroup();
        var isFirstRequest = new AtomicBoolean(true);
        replica.beforePromise(() -> {
            if (isFirstRequest.getAndSet(false)) {
                Await.until(
                        "another Raft leader", () -> group.handOverLeadership().isPresent());
            } else {
                Await.until("the first election is over", () -> !replica.appointments.isEmpty());
            }
        });
        master.kill();
        Await.until("failover", replica::isMaster);
        assertEquals(TestSentinels.DOWN_AFTER_MS, replica.appointments.element().getDurationMs());
    }

    @Test
    @Needs(TIME)
    void replicaWithoutALinkDoesNotKeepAFormerMasterActive() throws Exception {
        var unlinked = sentinels.node(3, replicaPort + 1);
        unlinked.configure(0, true);
        unlinked.failToLink();
        monitorMasterWithReplica();
        master.info(
                "role:master\r\nslave0:ip=127.0.0.1,port=" + unlinked.entry().getPort() + ",state=online\r\n");
        Await.until("both follow", () -> unlinked.masterId().equals(master.id()));
        master.kill();
        Await.until("failover", () -> unlinked.masterId().equals(replica.id()));

        master.start();
        master.becomeStandaloneMaster("role:master");

        Await.until("the former master follows", () -> master.masterId().equals(replica.id()));
    }

    @Test
    @Rotates
    void impossibleEpochOfAReplicaIsIgnored() throws Exception {
        var forged = sentinels.node(3, replicaPort + 1);
        monitorMasterWithReplica();
        master.info("role:master\r\nslave0:ip=127.0.0.1,port=" + forged.entry().getPort() + ",state=online\r\n");
        Await.until("both follow", () -> forged.masterId().equals(master.id()));
        forged.claim(1L << 59);
        Await.until("the sentinels have seen it", () -> !forged.isMaster());

        forged.kill();
        master.kill();

        Await.until("failover", replica::isMaster);
        assertTrue(replica.epoch() < 1_000, "epoch " + replica.epoch());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Needs(TIME)
    void restartedMasterIsNotElectedWithoutItsRefusedReplicas(boolean isReplicaMonitored) throws Exception {
        master.write(100);
        replica.becomeStandaloneReplica(master);
        master.awaitElection(replica);

        sentinels.propose(monitoring(isReplicaMonitored ? replicaPort : masterPort, false));

        Await.until("one is the master", () -> master.isMaster() || replica.isMaster());
        assertTrue(replica.isMaster());
    }

    @Test
    void refusedReplicaIsDiscoveredEvenIfItIsDown() throws Exception {
        master.awaitElection(replica);
        replica.kill();

        monitor();

        Await.until(
                "the master is known",
                () -> sentinels.shard("mymaster").master().getId().equals(master.id()));
        assertEquals(
                List.of(master.id(), replica.id()), sentinels.shard("mymaster").nodeIds());
    }

    /// Otherwise the replica's data would replace that of the master.
    @Test
    void replicaOfAWatchedMasterCannotMakeItselfTheMaster() throws Exception {
        monitorMasterWithReplica();
        master.write(100);

        replica.promoteMyself();
        long epoch = replica.epoch();
        Await.until("it follows again", () -> replica.masterId().equals(master.id()));
        assertTrue(master.isMaster());
        assertTrue(master.epoch() > epoch);
        assertEquals(0, sentinels.count("+switch-master mymaster"));
    }

    /// The sentinels start an election to make the self-promoted node a replica again. It fails because the
    /// master's reply is lost, and now neither node is the master. The old master must win the next election.
    @Test
    @Needs(TIME)
    void selfPromotedReplicaDoesNotWinTheNextElection() throws Exception {
        monitorMasterWithReplica();
        master.write(100);

        master.loseNextPromise();
        replica.promoteMyself();
        long epoch = replica.epoch();
        Await.until("one is the master again", () -> master.epoch() > epoch || replica.epoch() > epoch);
        assertTrue(master.isMaster());
        Await.until("the replica follows again", () -> replica.masterId().equals(master.id()));
        assertEquals(0, sentinels.count("+switch-master mymaster"));
        Await.until(
                "the state is as before",
                () -> !sentinels.shard("mymaster").entry().hasKeptEpoch());
    }

    /// The sentinels have lost their state, and their configuration names the node that was the master before the last
    /// failover.
    @Test
    void masterIsFoundThroughItsReplica() throws Exception {
        becomeMasterWithReplica();
        replica.becomeStandaloneReplica(master);
        sentinels.propose(monitoring(replicaPort, false));
        Await.until(
                "both are known",
                () -> sentinels.shard("mymaster").nodeIds().equals(List.of(master.id(), replica.id())));
        assertTrue(master.isMaster());

        sentinels.propose(monitoring(replicaPort, true));
        assertEquals(master.id(), sentinels.shard("mymaster").master().getId(), "the same file again changes nothing");
    }

    @Test
    void firstMasterIsAppointedIfAllNodesAreReplicas() throws Exception {
        master.info("role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:" + replicaPort + "\r\n");
        replica.info("role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:" + masterPort + "\r\n");
        monitor();
        Await.until("the monitored node is the master", master::isMaster);
        assertEquals(1, master.epoch());
        assertFalse(replica.isMaster());
    }
}
