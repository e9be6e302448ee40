package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A master, its sentinels and its replica. The test decides which messages arrive, and controls the time.
class PartitionWriteGuardTest {
    private static final String SELF = "a".repeat(40);
    private static final int TIMEOUT_SECONDS = 15;
    private static final long SECOND_NS = 1_000_000_000;

    private long nowNs = 77 * SECOND_NS;
    private int timeoutMs = TIMEOUT_SECONDS * 1_000;
    private boolean isLeading = true;
    private boolean sentinelAsks = true;
    private boolean replicaAnswers = true;
    private boolean secondReplicaAnswers;
    private long sentinelSilenceNs = Long.MAX_VALUE;

    private final class Master {
        final ServingState state;
        final PartitionWriteGuard isolation;

        Master(boolean isInCluster, String... replicas) {
            state = new ServingState(isInCluster, SELF);
            state.slots(new SlotMap(
                    ClusterMap.newBuilder()
                            .setVersion(1)
                            .addNodes(NodeEntry.newBuilder().setId(SELF))
                            .addShards(ShardEntry.newBuilder().setMaster(SELF).addAllReplicas(List.of(replicas)))
                            .build(),
                    SELF));
            isolation = new PartitionWriteGuard(state, () -> timeoutMs, () -> nowNs);
        }

        void pass(int seconds) {
            for (int i = 0; i < seconds; i++) {
                nowNs += SECOND_NS;
                if (sentinelAsks) {
                    sentinelSilenceNs = 0;
                } else if (sentinelSilenceNs != Long.MAX_VALUE) {
                    sentinelSilenceNs += SECOND_NS;
                }
                if (replicaAnswers) {
                    isolation.heardReplica("b", nowNs);
                }
                if (secondReplicaAnswers) {
                    isolation.heardReplica("c", nowNs);
                }
                isolation.reassess(isLeading, sentinelSilenceNs);
            }
        }

        boolean acceptsWrites() {
            return !state.is(ServingState.CUT_OFF);
        }
    }

    @Test
    void masterThatIsCutOffAcceptsNoWritesUntilItHearsSomebodyAgain() {
        for (var master : List.of(new Master(true, "b"), new Master(false))) {
            master.pass(60);
            sentinelAsks = false;
            replicaAnswers = false;
            master.pass(TIMEOUT_SECONDS - 1);
            assertTrue(master.acceptsWrites());
            master.pass(1);
            assertFalse(master.acceptsWrites(), "within the timeout");
            master.pass(600);
            assertFalse(master.acceptsWrites());
            sentinelAsks = true;
            master.pass(1);
            assertFalse(master.acceptsWrites(), "it may hear first that another node leads");
            master.pass(1);
            assertTrue(master.acceptsWrites());
            replicaAnswers = true;
        }
    }

    @Test
    void oneContactIsEnough() {
        var master = new Master(true, "b");
        master.pass(60);
        sentinelAsks = false;
        master.pass(600);
        assertTrue(master.acceptsWrites(), "the replica has the writes");
        sentinelAsks = true;
        replicaAnswers = false;
        master.pass(600);
        assertTrue(master.acceptsWrites(), "the majority of the sentinels has no other master");
    }

    @Test
    void masterThatIsCutOffTogetherWithOneOfTwoReplicasAcceptsNoWrites() {
        for (var master : List.of(new Master(true, "b", "c"), new Master(false))) {
            sentinelAsks = true;
            secondReplicaAnswers = true;
            master.pass(60);
            sentinelAsks = false;
            secondReplicaAnswers = false;
            master.pass(TIMEOUT_SECONDS - 1);
            assertTrue(master.acceptsWrites());
            master.pass(1);
            assertFalse(master.acceptsWrites(), "the other replica may be the master");
            master.pass(600);
            assertFalse(master.acceptsWrites());
            secondReplicaAnswers = true;
            master.pass(2);
            assertTrue(master.acceptsWrites(), "both replicas still follow");
        }
    }

    @Test
    void replicaThatWasRemovedEarlierIsNotMissed() {
        for (var master : List.of(new Master(true, "b"), new Master(false))) {
            sentinelAsks = true;
            secondReplicaAnswers = true;
            master.pass(60);
            secondReplicaAnswers = false;
            master.pass(60);
            sentinelAsks = false;
            master.pass(600);
            assertTrue(master.acceptsWrites());
        }
    }

    @Test
    void masterThatNobodyCanReplaceNeverStops() {
        replicaAnswers = false;
        var withoutReplica = new Master(true);
        withoutReplica.pass(60);
        var plain = new Master(false);
        plain.pass(60);
        sentinelAsks = false;
        withoutReplica.pass(600);
        assertTrue(withoutReplica.acceptsWrites());
        plain.pass(600);
        assertTrue(plain.acceptsWrites());
    }

    @Test
    void masterWithoutSentinelsNeverStops() {
        sentinelAsks = false;
        var master = new Master(false);
        master.pass(60);
        replicaAnswers = false;
        master.pass(600);
        assertTrue(master.acceptsWrites());
    }

    /// Outside a cluster, the master is not told when sentinels or replicas are removed.
    @Test
    void sentinelsAndReplicasMayBeRemovedOneAfterTheOther() {
        var master = new Master(false);
        master.pass(60);
        sentinelAsks = false;
        master.pass(60);
        replicaAnswers = false;
        master.pass(600);
        assertTrue(master.acceptsWrites());
    }

    @Test
    void newMasterHasTheWholeTime() {
        sentinelAsks = false;
        replicaAnswers = false;
        isLeading = false;
        var master = new Master(true, "b");
        master.pass(600);
        isLeading = true;
        master.pass(TIMEOUT_SECONDS - 1);
        assertTrue(master.acceptsWrites());
        master.pass(2);
        assertFalse(master.acceptsWrites());
        isLeading = false;
        master.pass(1);
        assertEquals(0, master.state.restrictions() & ServingState.CUT_OFF, "a replica has rules of its own");
    }

    @Test
    void timeoutIsAtLeastThatOfASentinelsQuestions() {
        var master = new Master(true, "b");
        master.pass(10);
        sentinelAsks = false;
        replicaAnswers = false;
        timeoutMs = 1;
        master.pass(6);
        assertTrue(master.acceptsWrites());
        master.pass(1);
        assertFalse(master.acceptsWrites());
        timeoutMs = 0;
        master.pass(2);
        assertTrue(master.acceptsWrites(), "0 switches it off");
    }
}
