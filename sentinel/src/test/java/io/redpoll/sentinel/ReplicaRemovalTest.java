package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import io.redpoll.testing.Await;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Three sentinels watch a master and two replicas in strict mode.
@Rotates
class ReplicaRemovalTest {
    @TempDir
    Path directory;

    private TestSentinels sentinels;
    private FakeNode master;
    private FakeNode first;
    private FakeNode second;

    @BeforeEach
    void start() throws Exception {
        sentinels = new TestSentinels(directory);
        sentinels.startAll();
        master = sentinels.node(1, sentinels.nodePort);
        first = sentinels.node(2, sentinels.nodePort + 1);
        second = sentinels.node(3, sentinels.nodePort + 2);
        master.replicateStrictly(master, first, second);
        first.replicateStrictly(first, second);
        sentinels.configure(ControlState.ALL_SHARDS_NAME);
        var shard = NewShard.newBuilder()
                .setMaster(master.entry())
                .addReplicas(first.entry())
                .addReplicas(second.entry())
                .addSlots(SlotRange.newBuilder().setLast(16_383));
        var create = Proposal.newBuilder().setCreate(CreateCluster.newBuilder().addShards(shard));
        assertTrue(sentinels.any().controlService().propose(create.build()).getAccepted());
        Await.until("elections need two nodes", () -> shard().votesNeeded() == 2);
        Await.until(
                "both replicas follow",
                () -> first.masterId().equals(master.id()) && second.masterId().equals(master.id()));
    }

    @AfterEach
    void stop() throws IOException {
        sentinels.close();
    }

    /// The first replica reaches only the master. Then both are cut off, and go on acknowledging writes. Without the
    /// first replica, the second one would be elected alone.
    @Test
    void replicaThatIsDownStaysUntilAMasterHasStoppedCountingIt() throws Exception {
        second.copy(master);
        first.kill();
        Await.until("the replica is down", () -> shard().replicas().getFirst().getFailing());
        master.loseAgreements();
        var refusal = forget(first);
        assertFalse(refusal.getAccepted(), "the master still counts the replica");
        assertTrue(refusal.getReason().contains("The replica was not removed"), refusal.getReason());

        master.write(100);
        first.copy(master);
        master.kill();
        Await.until("an election fails", () -> sentinels.count("-failover-abort-no-good-slave") > 0);
        assertFalse(second.isMaster());
        first.start();
        Await.until("the replica with all writes is the master", first::isMaster);

        Await.until("the former master is removed", () -> forget(master).getAccepted());
        Await.until("it has left the map", () -> shard().nodeIds().equals(List.of(first.id(), second.id())));
        assertEquals(1, shard().votesNeeded());
    }

    private ProposalReply forget(FakeNode node) throws IOException {
        var proposal = Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(node.id()));
        return sentinels.any().controlService().propose(proposal.build());
    }

    private Shard shard() {
        return sentinels.shard("shard-1");
    }
}
