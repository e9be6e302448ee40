package io.redpoll.sentinel.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.Appoint;
import io.redpoll.proto.rpc.CancelRemoval;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.Learn;
import io.redpoll.proto.rpc.Locate;
import io.redpoll.proto.rpc.MarkNode;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.Replicate;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.proto.rpc.Unlearn;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Node 1 is a master in strict mode with the replicas 2 and 3. Node 4 is the master of a shard without slots.
class VoterChangeTest {
    private ControlState state = ControlState.empty();
    private String name = "shard-1";

    @BeforeEach
    void create() {
        accept(proposal(Proposal.newBuilder()
                .setCreate(CreateCluster.newBuilder()
                        .addShards(NewShard.newBuilder()
                                .setMaster(node(1, 1))
                                .addReplicas(node(2, 2))
                                .addReplicas(node(3, 3))
                                .addSlots(SlotRange.newBuilder().setLast(16_383)))
                        .addShards(NewShard.newBuilder().setMaster(node(4, 4))))));
        accept(appoint(1));
        accept(report(1, 1, 2, 3));
    }

    @Test
    void voterLeavesOnceMasterStopsCountingItAndOthersHaveAllWrites() {
        accept(forget(2));
        assertEquals(ids(1, 3), shard().voterAgreementRequest().getNodesList());
        accept(report(1, 1, 2));
        accept(report(1, 2, 3));
        assertVoters(2, 1, 2, 3);
        accept(report(1, 1, 3));
        assertVoters(1, 1, 3);
        assertTrue(state.shardOfNode(id(2)).isEmpty());
    }

    @Test
    void outdatedMasterReportIsRefused() {
        accept(forget(2));
        var first = report(1, 1, 3);
        accept(forget(3));
        refuse("the voters of shard-1 have changed", first);

        var second = report(1, 1);
        accept(cancel(2, 3));
        accept(forget(2));
        accept(forget(3));
        refuse("the voters of shard-1 have changed", second);

        var third = report(1, 1);
        accept(appoint(1));
        refuse("epoch 2 has begun", third);
        assertVoters(2, 1, 2, 3);
    }

    @Test
    void electionWithAnOutdatedVoterSetIsRefused() {
        var counted = appoint(2);
        accept(replicate(4, 1));
        accept(report(1, 1, 4));
        refuse("the voters of shard-1 have changed", counted);
    }

    @Test
    void leavingVoterThatWinsAnElectionStays() {
        accept(forget(2));
        accept(appoint(2));
        accept(report(1, 1, 2, 3));
        assertVoters(2, 2, 3, 1);
    }

    /// Otherwise the new replica could be elected alone, without the writes that only the master has.
    @Test
    void newReplicaVotesWhenItHasAllWrites() {
        accept(forget(2));
        accept(forget(3));
        accept(report(1, 1));
        accept(replicate(4, 1));
        accept(report(1, 1));
        assertVoters(1, 1);
        assertEquals(ids(1), shard().voterAgreementRequest().getNodesList());
        accept(report(1, 1, 4));
        assertVoters(1, 1, 4);
    }

    @Test
    void voterMovesToAnotherShardAfterTheConfirmation() {
        accept(replicate(2, 4));
        assertEquals(name, state.shardOfNode(id(2)).orElseThrow().name());
        accept(report(1, 1, 3));
        assertEquals("shard-2", state.shardOfNode(id(2)).orElseThrow().name());
        refuse("the nodes have left", cancel(2));
    }

    @Test
    void runningVoterStaysWhileAnotherIsDown() {
        accept(markDown(3));
        refuse("this node may be the only replica with the last writes", forget(2));
        accept(forget(3));
        accept(report(1, 1, 2));
        assertVoters(1, 1, 2);
    }

    @Test
    void oneOfTwoReplicasThatAreDownCanBeRemoved() {
        accept(markDown(2));
        accept(markDown(3));
        accept(forget(2));
        accept(cancel(2));
        assertEquals(ids(1, 2, 3), shard().voterAgreementRequest().getNodesList());
        accept(forget(2));
        accept(report(1, 1));
        assertVoters(1, 1);
        assertEquals(ids(1, 3), shard().nodeIds());
    }

    @Test
    void noNodeLeavesWhileTheMasterIsDown() {
        accept(markDown(1));
        var refusal = "the master of shard-1 is down, and without this node acknowledged writes could be lost";
        refuse(refusal, forget(1));
        refuse(refusal, forget(3));
        refuse(refusal, replicate(3, 4));
        accept(replicate(3, 1));
    }

    @Test
    void nonStrictRemovalIsRefusedOnlyForLiveReplicaOfDownMaster() {
        accept(report(0, 1, 2, 3));
        accept(replicate(4, 1));
        assertVoters(1, 1, 2, 3, 4);
        accept(forget(4));
        accept(markDown(1));
        accept(markDown(3));
        refuse("this node may have the only copy of its data", forget(2));
        accept(forget(3));
        assertEquals(ids(1, 2), shard().nodeIds());
    }

    /// The replaced node may still run at another address, and acknowledge writes.
    @Test
    void replacedReplicaLeavesAfterTheConfirmationUnlessItReturns() {
        accept(markDown(2));
        accept(ControlEntry.newBuilder().setAdmit(node(5, 2)));
        assertVoters(2, 1, 2, 3);
        accept(ControlEntry.newBuilder().setLocate(Locate.newBuilder().setNode(node(2, 9))));
        assertFalse(shard().isLeavingVoter(id(2)));

        accept(markDown(3));
        accept(ControlEntry.newBuilder().setAdmit(node(6, 3)));
        accept(report(1, 1, 6));
        assertVoters(2, 1, 2, 6);
    }

    @Test
    void replacedMasterLeavesAfterItsSuccessorConfirms() {
        accept(markDown(1));
        accept(ControlEntry.newBuilder().setAdmit(node(5, 1)));
        accept(appoint(2));
        assertVoters(2, 2, 3, 1);
        accept(report(1, 2, 3, 5));
        assertEquals(ids(2, 3, 5), shard().nodeIds());
    }

    @Test
    void electionQuorumShrinksOnlyWhenMoreNodesHaveAllWrites() {
        for (int replicas : List.of(2, 0)) {
            accept(report(replicas, 1, 2));
            assertEquals(2, shard().votesNeeded());
            accept(report(replicas, 1, 2, 3));
            assertEquals(replicas, shard().strictReplicaCount());
            accept(report(1, 1, 2, 3));
        }
    }

    @Test
    void masterWithAConflictingVotersVersionGetsAHigherOne() {
        accept(forget(2));
        accept(shard().voterAgreementEntry(reply(1, 1, 3)
                .setVotersVersion(70)
                .setNeedsNewVersion(true)
                .build()));
        assertEquals(71, shard().voterAgreementRequest().getVotersVersion());
        assertVoters(2, 1, 2, 3);
    }

    @Test
    void replicasOfAMonitoredMasterJoinAndLeaveInTheSameSteps() {
        name = "mymaster";
        accept(ControlEntry.newBuilder()
                .setMonitor(Monitor.newBuilder().setName(name).setHost("host").setPort(11)));
        IntStream.of(11, 12, 13).forEach(number -> accept(learn(number, number)));
        accept(report(1, 11, 12));
        assertVoters(1, 11, 12);

        accept(learn(14, 12));
        assertVoters(1, 11, 12);
        accept(report(1, 11, 13, 14));
        assertVoters(2, 11, 13, 14);

        accept(ControlEntry.newBuilder().setUnlearn(Unlearn.newBuilder().setShard(name)));
        assertVoters(2, 11, 13, 14);
        accept(report(1, 11));
        assertEquals(ids(11), shard().nodeIds());
    }

    private void assertVoters(int votesNeeded, int... voters) {
        assertEquals(ids(voters), shard().voterIds());
        assertEquals(votesNeeded, shard().votesNeeded());
    }

    private void accept(ControlEntry.Builder entry) {
        var applied = state.apply(entry.build());
        assertTrue(applied.outcome().getAccepted(), applied.outcome().getReason());
        state = applied.state();
    }

    private void refuse(String reason, ControlEntry.Builder entry) {
        var outcome = state.apply(entry.build()).outcome();
        assertTrue(outcome.getReason().contains(reason), outcome.getReason());
    }

    private Shard shard() {
        return state.shard(name).orElseThrow();
    }

    private ControlEntry.Builder report(int strictReplicas, int... holders) {
        return shard().voterAgreementEntry(reply(strictReplicas, holders).build());
    }

    private AgreeReply.Builder reply(int strictReplicas, int... holders) {
        return AgreeReply.newBuilder()
                .setEpoch(shard().epoch())
                .setStrictReplicas(strictReplicas)
                .addAllHolders(ids(holders));
    }

    private ControlEntry.Builder appoint(int master) {
        return ControlEntry.newBuilder()
                .setAppoint(Appoint.newBuilder()
                        .setShard(name)
                        .setMaster(id(master))
                        .setAfter(shard().epoch())
                        .setEpoch(shard().epoch() + 1)
                        .setVotersVersion(shard().entry().getVotersVersion()));
    }

    private ControlEntry.Builder cancel(int... nodes) {
        return ControlEntry.newBuilder()
                .setCancelRemoval(CancelRemoval.newBuilder().setShard(name).addAllNodeIds(ids(nodes)));
    }

    private ControlEntry.Builder learn(int node, int port) {
        return ControlEntry.newBuilder()
                .setLearn(Learn.newBuilder().setShard(name).setNode(node(node, port)));
    }

    private static ControlEntry.Builder forget(int node) {
        return proposal(Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(id(node))));
    }

    private static ControlEntry.Builder replicate(int node, int master) {
        return proposal(Proposal.newBuilder()
                .setReplicate(Replicate.newBuilder().setNodeId(id(node)).setMasterId(id(master))));
    }

    private static ControlEntry.Builder proposal(Proposal.Builder proposal) {
        return ControlEntry.newBuilder().setProposal(proposal);
    }

    private static ControlEntry.Builder markDown(int node) {
        return ControlEntry.newBuilder()
                .setMark(MarkNode.newBuilder().setNodeId(id(node)).setFailing(true));
    }

    private static NodeEntry node(int number, int port) {
        return NodeEntry.newBuilder()
                .setId(id(number))
                .setHost("host")
                .setPort(port)
                .setPeerPort(port)
                .build();
    }

    private static List<String> ids(int... numbers) {
        return IntStream.of(numbers).mapToObj(VoterChangeTest::id).toList();
    }

    private static String id(int number) {
        return "%040x".formatted(number);
    }
}
