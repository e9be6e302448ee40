package io.redpoll.node.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.proto.rpc.LeaseTerms;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// A master with its replicas and sentinels. The test decides which messages arrive, and controls the time.
class WriteLeaseTest {
    private static final int LEASE_MS = 2_000;
    private static final long WAIT_MS = TimeUnit.NANOSECONDS.toMillis(WriteLease.RENEWAL_WAIT_NS_MAX);
    private static final long MS = 1_000_000;

    private long nowNs = -77_000 * MS;

    private final class Master implements WriteLease.Grantors {
        final ServingState state;
        final WriteLease lease;
        final Set<String> answering = new HashSet<>();
        final Map<String, Long> confirmations = new HashMap<>();
        final List<Long> requests = new ArrayList<>();
        boolean sentinelAnswers = true;
        int requestCount;
        String shardId = "shard";

        Master(boolean isInCluster) {
            state = new ServingState(isInCluster, "self");
            state.setMasterGeneration(1);
            lease = new WriteLease(state, () -> shardId, this, () -> nowNs);
        }

        Master(boolean isInCluster, String... replicas) {
            this(isInCluster);
            answering.addAll(List.of(replicas));
            terms(replicas);
            pass(5_000);
        }

        void terms(String... successors) {
            lease.applyTerms(LeaseTerms.newBuilder()
                    .setShardId(state.isClusterEnabled() ? "shard" : "")
                    .setDurationMs(LEASE_MS)
                    .addAllSuccessors(List.of(successors))
                    .build());
        }

        @Override
        public Map<String, Long> confirmedAtNsByReplica() {
            return confirmations;
        }

        @Override
        public void askReplicasToRenew(long atNs) {}

        @Override
        public void askSentinelsToRenew(long atNs) {
            requests.add(atNs);
            requestCount++;
        }

        /// Returns whether writes were acknowledged all the time.
        boolean pass(long ms) {
            boolean isAlways = true;
            for (long passed = 0; passed < ms; passed += 100) {
                nowNs += 100 * MS;
                answering.forEach(replica -> confirmations.put(replica, nowNs));
                lease.onReplicaAck();
                if (sentinelAnswers) {
                    List.copyOf(requests).forEach(lease::onGranted);
                }
                requests.clear();
                lease.renewAndCheckRepliesMayWait();
                isAlways &= lease.mayAcknowledgeWrite();
            }
            return isAlways;
        }

        void isolate() {
            answering.clear();
            sentinelAnswers = false;
        }

        boolean isCutOff() {
            return state.hasRestriction(ServingState.LEASE_EXPIRED);
        }
    }

    @Test
    void isolatedMasterFirstHoldsRepliesAndThenRefusesWrites() {
        for (boolean isInCluster : List.of(true, false)) {
            var master = new Master(isInCluster, "a");
            master.isolate();
            assertTrue(master.pass(LEASE_MS - 100));
            nowNs += 90 * MS;
            assertFalse(master.lease.mayAcknowledgeWrite(), "a little early, and without a tick");
            master.pass(WAIT_MS);
            assertFalse(master.isCutOff());
            master.pass(100);
            assertTrue(master.isCutOff());
            assertFalse(master.lease.renewAndCheckRepliesMayWait(), "held replies are dropped");
            master.pass(600_000);
            assertTrue(master.isCutOff());

            master.sentinelAnswers = true;
            assertTrue(master.pass(100));
            assertFalse(master.isCutOff());
        }
    }

    @Test
    void eitherAllReplicasOrTheSentinelsCanRenewTheLease() {
        var master = new Master(true, "a", "b");
        master.requestCount = 0;
        master.sentinelAnswers = false;
        assertTrue(master.pass(600_000));
        assertEquals(0, master.requestCount, "a healthy shard costs the sentinels nothing");

        master.sentinelAnswers = true;
        master.answering.remove("b");
        assertTrue(master.pass(600_000));

        master.sentinelAnswers = false;
        assertFalse(master.pass(LEASE_MS), "the other replica may be the master");
    }

    @Test
    void replicaUnknownToTheSentinelsCountsAsASuccessor() {
        var master = new Master(false);
        master.terms();
        master.answering.add("a");
        master.pass(1_000);
        master.isolate();
        master.confirmations.clear();
        assertFalse(master.pass(LEASE_MS));
        master.terms();
        assertTrue(master.pass(600_000), "nobody can replace this master");
    }

    @Test
    void suspendedMasterHoldsRepliesButDoesNotCountAsIsolated() {
        var master = new Master(true, "a");
        master.isolate();
        master.pass(LEASE_MS + 100);
        long askedAtNs = nowNs;
        nowNs += 60_000 * MS;
        master.confirmations.put("a", askedAtNs);
        master.lease.onGranted(askedAtNs);
        master.lease.onGranted(nowNs + MS);
        assertFalse(master.lease.mayAcknowledgeWrite(), "the answers that have waited for it are too old");
        assertTrue(master.lease.renewAndCheckRepliesMayWait());
        master.answering.add("a");
        assertTrue(master.pass(100));
    }

    @Test
    void masterThatHasSteppedDownRenewsNothing() {
        var master = new Master(true, "a");
        master.state.setMasterGeneration(0);
        master.lease.expireEarly();
        assertFalse(master.pass(100));
        assertFalse(master.lease.renewAndCheckRepliesMayWait());
        master.pass(60_000);
        assertFalse(master.isCutOff(), "a replica has rules of its own");
    }

    @Test
    void onlyAStandaloneMasterAssumesItsSentinelsWereRemoved() {
        for (boolean isInCluster : List.of(true, false)) {
            var master = new Master(isInCluster, "a");
            master.sentinelAnswers = false;
            master.pass(60_000);
            master.isolate();
            assertEquals(!isInCluster, master.pass(60_000));
        }
        var replaced = new Master(false, "a");
        replaced.sentinelAnswers = false;
        replaced.pass(10_000);
        replaced.isolate();
        replaced.pass(600_000);
        assertTrue(replaced.isCutOff(), "the sentinels may have promoted the replica");
    }

    @Test
    void restartedMasterWaitsBrieflyForItsSentinels() {
        var replaced = new Master(false);
        replaced.isolate();
        replaced.lease.holdRepliesUntilTermsArrive();
        assertFalse(replaced.lease.mayAcknowledgeWrite());
        replaced.terms("a");
        replaced.pass(60_000);
        assertTrue(replaced.isCutOff());

        var alone = new Master(false);
        alone.isolate();
        alone.lease.holdRepliesUntilTermsArrive();
        alone.pass(TimeUnit.NANOSECONDS.toMillis(WriteLease.SENTINEL_WAIT_AFTER_RESTART_NS));
        assertTrue(alone.pass(60_000));
    }

    @Test
    void operatorCanDisableTheLease() {
        var master = new Master(true, "a");
        master.isolate();
        master.pass(60_000);
        master.lease.setEnabled(false);
        assertFalse(master.isCutOff());
        assertTrue(master.pass(60_000));

        master.lease.setEnabled(true);
        assertFalse(master.lease.mayAcknowledgeWrite());
        master.shardId = "after a reset";
        assertTrue(master.pass(60_000));
    }

    @Test
    void leaseTermsWithoutADurationDisableTheLease() {
        var master = new Master(true, "a");
        master.lease.applyTerms(LeaseTerms.getDefaultInstance());
        master.isolate();
        assertTrue(master.pass(60_000));
    }
}
