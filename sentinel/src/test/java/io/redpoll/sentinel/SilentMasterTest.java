package io.redpoll.sentinel;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.redpoll.proto.rpc.AddNode;
import io.redpoll.proto.rpc.Appoint;
import io.redpoll.proto.rpc.AssignSlots;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Elections while the master does not answer, but may still be running.
@Tag("slow")
class SilentMasterTest {
    private static final long LEASE_NS = TimeUnit.MILLISECONDS.toNanos(TestSentinels.DOWN_AFTER_MS);

    private TestSentinels sentinels;
    private FakeNode master;
    private FakeNode replica;
    private FakeNode otherMaster;
    private FakeNode otherReplica;

    /// One sentinel is enough, and no change of the Raft leader can disturb the test.
    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        sentinels = new TestSentinels(directory);
        sentinels.start(0, sentinels.members.getFirst(), sentinels.members.subList(0, 1));
        Await.until("it has joined", () -> sentinels.map().getSentinelsCount() == 1);
        var nodes = sentinels.createCluster();
        master = nodes.get(0);
        otherMaster = nodes.get(1);
        replica = nodes.get(2);
        otherReplica = nodes.get(3);
        Await.until("both shards work", () -> follows(replica, master) && follows(otherReplica, otherMaster));
        replica.copy(master);
        otherReplica.copy(otherMaster);
    }

    private static boolean follows(FakeNode replica, FakeNode master) {
        return master.isMaster() && replica.masterId().equals(master.id());
    }

    @AfterEach
    void stop() {
        sentinels.close();
    }

    @Test
    @Needs(TIME)
    void successorIsPromotedOnlyAfterTheLeasesOfTheMasterExpire() {
        var promisedAtNs = new AtomicLong();
        replica.beforePromise(() -> promisedAtNs.compareAndSet(0, System.nanoTime()));
        master.suspend();
        Await.until("failover", replica::isMaster);
        assertTrue(System.nanoTime() - promisedAtNs.get() >= LEASE_NS, "the replica has just renewed the lease");

        otherReplica.linkDownMs(5_000);
        Await.until("a lease from the sentinel", () -> {
            otherMaster.askForLease();
            return !otherMaster.leases.isEmpty();
        });
        otherMaster.suspend();
        Await.until("failover of the other shard", () -> {
            otherMaster.askForLease();
            master.askForLease();
            return otherReplica.isMaster();
        });
        long promotedAtNs = System.nanoTime();
        for (var lease : otherMaster.leases) {
            assertTrue(promotedAtNs - lease.getFromNs() >= LEASE_NS);
        }
        assertTrue(master.leases.isEmpty(), "it was replaced before it asked");
    }

    @Test
    @Needs(TIME)
    void longerMasterLeaseIsHonoredAfterAnInterruptedElection() {
        int longerMs = 6 * TestSentinels.DOWN_AFTER_MS;
        var appoint = Appoint.newBuilder()
                .setShard("shard-1")
                .setAfter(master.epoch())
                .setEpoch(master.epoch() + 1)
                .setMaster(replica.id())
                .setCoordinator("one that has crashed");
        var interruptedAtNs = new AtomicLong();
        replica.beforePromise(() -> {
            if (interruptedAtNs.compareAndSet(0, System.nanoTime())) {
                master.terms = master.terms.toBuilder().setDurationMs(longerMs).build();
                awaitSeen(master, status -> status.getLeaseMs() == longerMs);
                var entry = ControlEntry.newBuilder().setAppoint(appoint);
                assertDoesNotThrow(() -> sentinels.any().controlGroup().commitAndAwaitApplied(entry));
            }
        });

        master.suspend();

        Await.until("failover", replica::isMaster);
        assertTrue(System.nanoTime() - interruptedAtNs.get() >= TimeUnit.MILLISECONDS.toNanos(longerMs));
    }

    /// Its thread would keep the whole sentinel in the heap.
    @Test
    void electionWaitingForALeaseEndsWhenItsSentinelStops(@TempDir Path directory) throws IOException {
        appointDuringLongLease();
        var dump = directory.resolve("threads");
        assertTrue(hasElectionThread(dump));

        sentinels.stop(0);

        Await.until("the election ends", () -> !hasElectionThread(dump));
    }

    @Test
    void masterThatReturnsEndsTheWaitForItsLease() {
        master.loseNextPromise(); // in case the first request arrives only after the master has returned
        appointDuringLongLease();

        master.resume();

        Await.until("failover", replica::isMaster);
    }

    private void appointDuringLongLease() {
        replica.beforePromise(() -> {
            master.terms =
                    master.terms.toBuilder().setDurationMs(Integer.MAX_VALUE).build();
            awaitSeen(master, status -> status.getLeaseMs() == Integer.MAX_VALUE);
        });
        master.suspend();
        Await.until(
                "the appointment",
                () -> sentinels.map().getShards(0).getMaster().equals(replica.id()));
    }

    private static boolean hasElectionThread(Path dump) {
        return assertDoesNotThrow(() -> {
            Files.deleteIfExists(dump);
            ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                    .dumpThreads(dump.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
            return Files.readString(dump).contains("Elections.run");
        });
    }

    @Test
    @Needs(TIME)
    void noVotesAreRequestedUnlessTheElectionCanSucceed() throws Exception {
        long epoch = master.epoch();
        awaitSeen(replica, StatusReply::getCaughtUp);
        sentinels
                .any()
                .controlGroup()
                .runGroupSwitch(
                        () -> { // commits wait meanwhile
                            master.suspend();
                            Await.until("an election", () -> sentinels.count("+try-failover master shard-1") > 0);
                            master.resume();
                            Await.until("the master is back", () -> sentinels.allSeeUp(master));
                        });
        Await.until("it is dropped", () -> sentinels.count("-failover-abort-master-is-back master shard-1") > 0);
        assertTrue(master.isMaster());
        assertEquals(epoch, replica.promisedEpoch());

        otherReplica.loadSnapshot(7);
        awaitSeen(otherReplica, status -> status.getKeys() == 7);
        otherMaster.hangForClients();
        Await.until("no candidate", () -> sentinels.count("-failover-abort-no-good-slave master shard-2") > 0);
        assertTrue(otherMaster.isMaster());
        assertEquals(otherMaster.epoch(), otherReplica.promisedEpoch());
    }

    private void awaitSeen(FakeNode node, Predicate<StatusReply> condition) {
        Await.until("the sentinel has the status of " + node.id(), () -> {
            var seen = sentinels.any().healthMonitor().lastObservation(node.entry());
            return seen != null && condition.test(seen.status());
        });
    }

    @Test
    void masterThatAnswersAgainDuringTheElectionStays() {
        long epoch = master.epoch();
        master.write(100);
        replica.beforePromise(() -> {
            master.resume();
            Await.until("the master is back", () -> sentinels.allSeeUp(master));
        });
        master.suspend();
        Await.until("the next epoch", () -> master.epoch() > epoch || replica.isMaster());
        assertFalse(replica.isMaster());
    }

    @Test
    void longDisconnectedReplicaDoesNotReplaceACrashedMaster() {
        long epoch = master.epoch();
        master.write(100);
        replica.linkDownMs(TimeUnit.HOURS.toMillis(1));
        awaitSeen(replica, status -> status.getLinkDownMs() > 0);
        master.kill();
        Await.until("the master is down", () -> sentinels.allSeeDown(master));
        otherMaster.kill();
        Await.until("a later failover of the other shard", otherReplica::isMaster);
        master.start();
        Await.until("the next epoch", () -> master.epoch() > epoch || replica.isMaster());
        assertFalse(replica.isMaster());
    }

    @Test
    void restartedSentinelReplacesAMasterThatItHasNeverReached() throws Exception {
        sentinels.stop(0);
        master.kill();
        replica.linkDownMs(TimeUnit.HOURS.toMillis(1));
        sentinels.start(0, sentinels.members.getFirst(), sentinels.members.subList(0, 1));
        Await.until("failover", replica::isMaster);
    }

    @Test
    @Needs(TIME)
    void embeddedSentinelOfTwoNodesReplacesOnlyACrashedMaster() throws Exception {
        var control = sentinels.any().controlService();
        for (var change : List.of(
                Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(otherReplica.id())),
                Proposal.newBuilder()
                        .setAssign(AssignSlots.newBuilder()
                                .setNodeId(otherMaster.id())
                                .setRemove(true)
                                .addAllSlots(sentinels
                                        .any()
                                        .controlGroup()
                                        .state()
                                        .map()
                                        .getShards(1)
                                        .getSlotsList())),
                Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(otherMaster.id())))) {
            assertEquals("", control.propose(change.build()).getReason());
        }
        Await.until("a lease", () -> master.terms.getDurationMs() > 0);
        sentinels.propose(ControlEntry.newBuilder()
                .setJoin(sentinels.map().getSentinels(0).toBuilder().setInNode(true)));
        Await.until("no lease", () -> master.terms.getDurationMs() == 0);
        awaitSeen(master, status -> status.getRole() == Role.MASTER && status.getLeaseMs() == 0);

        awaitSeen(replica, StatusReply::getCaughtUp);
        master.suspend();
        Await.until("no election", () -> sentinels.count("-failover-abort-no-good-slave master shard-1") > 0);
        var third = Proposal.newBuilder().setMeet(AddNode.newBuilder().setNode(otherMaster.entry()));
        assertEquals("", control.propose(third.build()).getReason());
        long attempts = sentinels.count("+try-failover master shard-1");
        Await.until(
                "no election, although the next master would get a lease",
                () -> sentinels.count("+try-failover master shard-1") > attempts + 1);
        assertFalse(replica.isMaster());
        master.kill();
        Await.until("failover", replica::isMaster);
    }
}
