package io.redpoll.sentinel.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.health.Observation;
import io.redpoll.sentinel.health.Verdict;
import io.redpoll.sentinel.state.Directives;
import io.redpoll.sentinel.state.Shard;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiagnosisTest {
    private static final long SILENCE_MS = 60_000;
    private static final Verdict DOWN = new Verdict(null, true, false);
    private static final Verdict OBJECTIVELY_DOWN = new Verdict(null, true, true);

    @Test
    void masterThatIsActiveInItsEpochIsHealthy() {
        assertEquals(Diagnosis.HEALTHY, diagnose(5, activeMaster(5), follows(5)));
        assertEquals(Diagnosis.HEALTHY, diagnose(5, activeMaster(5), Verdict.UNKNOWN));
    }

    @Test
    void objectivelyDownMasterIsReplaced() {
        assertEquals(Diagnosis.FAIL_OVER, diagnose(5, OBJECTIVELY_DOWN, follows(5)));
    }

    /// The master may have accepted writes after the replica had failed, and may return.
    @Test
    void masterIsAwaitedIfItsReplicaWasDownWithIt() {
        assertEquals(Diagnosis.AWAIT_MASTER, diagnose(5, OBJECTIVELY_DOWN, restarted(true)));
        assertEquals(Diagnosis.FAIL_OVER, diagnose(5, OBJECTIVELY_DOWN, restarted(false)), "the operator is told");
    }

    @Test
    void masterIsAwaitedIfOnlyItHasTheLastEpoch() {
        assertEquals(Diagnosis.AWAIT_MASTER, diagnose(5, OBJECTIVELY_DOWN, follows(4)));
        var copying = complete(4).setCaughtUp(false).setInFullSync(true);
        assertEquals(Diagnosis.AWAIT_MASTER, diagnose(5, OBJECTIVELY_DOWN, seen(copying)));
        assertEquals(Diagnosis.FAIL_OVER, diagnose(6, OBJECTIVELY_DOWN, follows(5)), "it was not promoted in epoch 6");
    }

    @Test
    void replicaIsAwaitedIfTheMasterReturnsWithAnOutdatedLog() {
        assertEquals(Diagnosis.AWAIT_REPLICA, diagnose(6, restarted(true), DOWN));
        assertEquals(Diagnosis.ELECT, diagnose(5, restarted(true), DOWN));
    }

    @Test
    void replicaIsAwaitedIfTheMasterHasSteppedDownForIt() {
        var master = seen(complete(5).setCaughtUp(false).setNewerReplica("s"));
        assertEquals(Diagnosis.AWAIT_REPLICA, diagnose(true, 5, master, follows(5), DOWN));
        assertEquals(Diagnosis.ELECT, diagnose(true, 5, master, DOWN, follows(5)));
    }

    @Test
    void replicaIsAwaitedIfTheMasterIsBackWithoutItsData() {
        assertEquals(Diagnosis.AWAIT_REPLICA, diagnose(false, 5, restarted(false), restarted(true), DOWN));
        assertEquals(Diagnosis.ELECT, diagnose(false, 5, restarted(true), restarted(true), DOWN));
        assertEquals(Diagnosis.ELECT, diagnose(false, 5, restarted(false), follows(5), DOWN));
    }

    @Test
    void masterIsNotReplacedByAReplicaWithPriorityZero() {
        var replica = StatusReply.newBuilder().setCaughtUp(true).setReplicaPriority(0);
        assertEquals(Diagnosis.NO_CANDIDATE, diagnose(5, OBJECTIVELY_DOWN, seen(replica)));
    }

    /// The limit is 10 s plus ten timeouts, and the time since the master's failure does not count.
    @Test
    void masterIsNotReplacedByALongDisconnectedReplica() {
        var replica = complete(5).setValidityFactor(10);
        assertEquals(
                Diagnosis.FAIL_OVER, diagnose(5, OBJECTIVELY_DOWN, seen(replica.setLinkDownMs(SILENCE_MS + 20_000))));
        assertEquals(
                Diagnosis.STALE_REPLICAS,
                diagnose(5, OBJECTIVELY_DOWN, seen(replica.setLinkDownMs(SILENCE_MS + 20_001))));
        assertEquals(Diagnosis.FAIL_OVER, diagnose(5, OBJECTIVELY_DOWN, seen(replica.setValidityFactor(0))));
    }

    @Test
    void masterThatIsOnlySubjectivelyDownIsNotReplaced() {
        assertEquals(Diagnosis.UNCLEAR, diagnose(5, DOWN, follows(5)));
    }

    @Test
    void inactiveMasterIsElectedAgainWhenAllNodesAnswer() {
        assertEquals(Diagnosis.ELECT, diagnose(5, follows(5), follows(5)));
        assertEquals(Diagnosis.ELECT, diagnose(5, follows(5), DOWN));
        assertEquals(Diagnosis.UNCLEAR, diagnose(5, follows(5), Verdict.UNKNOWN));
    }

    @Test
    void masterOfAnOlderEpochCountsAsInactive() {
        assertEquals(Diagnosis.ELECT, diagnose(6, activeMaster(5), follows(5)));
    }

    @Test
    void replicaThatIsMasterOfANewerEpochCausesAnElection() {
        assertEquals(Diagnosis.ELECT, diagnose(5, activeMaster(5), activeMaster(6)));
        assertEquals(Diagnosis.HEALTHY, diagnose(5, activeMaster(5), activeMaster(4)));
    }

    /// In a cluster only sentinels begin epochs, so the replica is the newer master. A monitored node may have
    /// begun one because of REPLICAOF NO ONE.
    @Test
    void monitoredMasterIsKeptIfAReplicaIsMasterOfANewerEpoch() {
        assertEquals(Diagnosis.KEEP_MASTER, diagnose(true, 5, activeMaster(5), activeMaster(6)));
        assertEquals(Diagnosis.ELECT, diagnose(true, 5, follows(5), activeMaster(6)));
    }

    @Test
    void newerEpochOfTheMasterIsAdopted() {
        assertEquals(Diagnosis.ADOPT, diagnose(0, activeMaster(3), follows(3)));
    }

    private static Diagnosis diagnose(long epoch, Verdict master, Verdict replica) {
        return diagnose(false, epoch, master, replica);
    }

    /// @param verdicts that of the master first
    private static Diagnosis diagnose(boolean isPlain, long epoch, Verdict... verdicts) {
        var ids = List.of("m", "r", "s").subList(0, verdicts.length);
        var nodes =
                ids.stream().map(id -> NodeEntry.newBuilder().setId(id).build()).toList();
        var entry = ShardEntry.newBuilder()
                .setEpoch(epoch)
                .setMaster("m")
                .addAllReplicas(ids.subList(1, ids.size()))
                .build();
        var shard = new Shard(isPlain, entry, nodes, new Directives(2, 1_000, 60_000, 1, "", "", true));
        return Diagnosis.of(
                shard,
                node -> verdicts[ids.indexOf(node.getId())],
                new Diagnosis.LastKnown(SILENCE_MS, 5),
                Authority.FULL);
    }

    private static Verdict activeMaster(long epoch) {
        return seen(Role.MASTER, epoch);
    }

    private static Verdict follows(long epoch) {
        return seen(Role.REPLICA, epoch);
    }

    private static Verdict restarted(boolean isCaughtUp) {
        return seen(complete(5).setCaughtUp(isCaughtUp).setMissedMaster(true));
    }

    private static Verdict seen(Role role, long epoch) {
        return seen(complete(epoch).setRole(role));
    }

    private static StatusReply.Builder complete(long epoch) {
        return StatusReply.newBuilder()
                .setCaughtUp(true)
                .setPosition(Position.newBuilder().setEpoch(epoch));
    }

    private static Verdict seen(StatusReply.Builder status) {
        return new Verdict(new Observation(status.build(), 0), false, false);
    }
}
