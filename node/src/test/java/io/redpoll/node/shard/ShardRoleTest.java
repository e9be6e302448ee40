package io.redpoll.node.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.JournalDirectives;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.Journal;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A sentinel's request arrives while the replication thread accepts another master.
class ShardRoleTest {
    private static final PromiseRequest PROMISE = PromiseRequest.newBuilder()
            .setShardId("own")
            .setEpoch(1)
            .setCoordinator("sentinel")
            .build();

    private final Journal journal = new Journal(JournalDirectives.of(NodeDirectives.defaults()));
    private final NodeIdentity identity;
    private final ServingState state;
    private final ShardRole role;
    private final List<Boolean> wasMasterWhenElected = new ArrayList<>();
    private Runnable lastStepOfReplica = () -> {};

    ShardRoleTest(@TempDir Path directory) throws IOException {
        var random = new Random(1);
        var nowNs = new AtomicLong();
        identity = NodeIdentity.open(directory, Disk.system(), random);
        state = new ServingState(true, identity.nodeId());
        role = new ShardRole(
                new EmptyNode(),
                new MasterState(),
                identity,
                () -> Master.atAddress("localhost", 1),
                journal,
                state,
                new StrictAgreement(new Quorum(), journal, () -> true, nowNs::get),
                new Lease(() -> nowNs.addAndGet(TimeUnit.SECONDS.toNanos(1))),
                random);
    }

    @AfterEach
    void close() throws IOException {
        journal.close();
    }

    /// Does what [MasterCheck] does with a master that it accepts.
    private void acceptMasterMeanwhile(String shard, long epoch) {
        lastStepOfReplica = () -> {
            try {
                identity.joinShard(shard);
                identity.promiseEpoch(epoch, "another sentinel");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
    }

    private static LeadRequest leadRequest(PromiseReply promise) {
        return LeadRequest.newBuilder()
                .setShardId(PROMISE.getShardId())
                .setEpoch(PROMISE.getEpoch())
                .setCoordinator(PROMISE.getCoordinator())
                .setIncarnation(promise.getIncarnation())
                .setPosition(promise.getPosition())
                .build();
    }

    /// The node disconnects its clients then. A client that has already written to the new master must not be one.
    @Test
    void electionListenerRunsOnceBeforeTheNodeBecomesMaster() throws IOException {
        var request = leadRequest(role.promiseEpoch(PROMISE));
        assertTrue(role.becomeMaster(request).getPromoted());
        assertTrue(role.becomeMaster(request).getPromoted());
        assertEquals(List.of(false), wasMasterWhenElected);
    }

    @Test
    void nodeRefusesPromotionDuringItsFinalSnapshot() throws IOException {
        var request = leadRequest(role.promiseEpoch(PROMISE));

        state.addRestrictions(ServingState.SHUTTING_DOWN);

        assertFalse(role.becomeMaster(request).getPromoted());
    }

    @ParameterizedTest
    @CsvSource({"other, 1", "own, 2"})
    void promotionIsRefusedIfAnotherMasterWasAcceptedMeanwhile(String shard, long epoch) throws IOException {
        var promise = role.promiseEpoch(PROMISE);
        acceptMasterMeanwhile(shard, epoch);
        assertFalse(role.becomeMaster(leadRequest(promise)).getPromoted());
        assertFalse(role.isMaster());
        assertEquals("another sentinel", identity.coordinator());
    }

    @ParameterizedTest
    @CsvSource({"other, 1", "own, 1", "own, 2"})
    void promiseIsRefusedIfAnotherMasterWasAcceptedMeanwhile(String shard, long epoch) throws IOException {
        acceptMasterMeanwhile(shard, epoch);
        assertFalse(role.promiseEpoch(PROMISE).getGranted());
        assertEquals("another sentinel", identity.coordinator());
    }

    private final class EmptyNode implements ShardRole.Effects {
        @Override
        public void stopFollowing() {
            lastStepOfReplica.run();
        }

        @Override
        public long keyCount() {
            return 0;
        }

        @Override
        public boolean isFollowing() {
            return true;
        }

        @Override
        public boolean isInFullSync() {
            return false;
        }

        @Override
        public boolean hasCompleteCopy() {
            return true;
        }

        @Override
        public void setHasCompleteCopy(boolean is) {}

        @Override
        public void pauseCommandsForRoleChange() {}

        @Override
        public void onElected() {
            wasMasterWhenElected.add(role.isMaster());
        }

        @Override
        public void onEpochPromised() {}

        @Override
        public void awaitWritesInProgress() {}

        @Override
        public void onMasterPeriodEnded(long masterPeriod, String reason) {}

        @Override
        public void beforeEpochBegins(long epoch) {}

        @Override
        public void onEpochBegun() {}

        @Override
        public void onBecameMaster() {}

        @Override
        public void onMasterAssigned(Master master) {}

        @Override
        public boolean keepLinkIfSameMaster(Master master) {
            return true;
        }

        @Override
        public void startFollowing(Master master) {}
    }
}
