package io.redpoll.sentinel.state;

import static io.redpoll.proto.cluster.SlotRanges.range;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.Appoint;
import io.redpoll.proto.rpc.AssignSlots;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.SetSlot;
import io.redpoll.proto.rpc.SetSlot.Action;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.proto.rpc.TransferSlots;
import io.redpoll.proto.rpc.TransferSlots.Step;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Slots that move between three masters, of which the third has none. The fourth node is a replica of the first.
class SlotChangeTest {
    private static final int SLOT = 100;

    private ControlState state = ControlState.empty();

    @BeforeEach
    void create() {
        accept(Proposal.newBuilder()
                .setCreate(CreateCluster.newBuilder()
                        .addShards(NewShard.newBuilder()
                                .setMaster(node(1))
                                .addReplicas(node(4))
                                .addSlots(range(0, 8191)))
                        .addShards(NewShard.newBuilder().setMaster(node(2)).addSlots(range(8192, 16_383)))
                        .addShards(NewShard.newBuilder().setMaster(node(3)))));
        appoint(1, 1, 0);
    }

    @Test
    void sourceAndTargetBeginTheSameMove() {
        accept(move(1, 2));
        long version = state.map().getVersion();
        accept(move(1, 2));
        assertEquals(version, state.map().getVersion(), "whichever comes second changes nothing");
        assertEquals(1, state.map().getMovesCount());
        assertEquals(shard(0).getId(), state.map().getMoves(0).getSource());
        assertEquals(shard(1).getId(), state.map().getMoves(0).getTarget());
        refuse("Hash slot 100 is moving to another node already. CLUSTER SETSLOT 100 STABLE ends that", move(1, 3));
    }

    @Test
    void movesAreSortedBySlot() {
        for (int slot : List.of(300, 100, 200)) {
            accept(move(1, 2).setSlot(slot));
        }
        assertEquals(
                List.of(100, 200, 300),
                state.map().getMovesList().stream().map(SlotMove::getSlot).toList());
        accept(change(Action.STABLE).setSlot(200));
        assertEquals(
                List.of(100, 300),
                state.map().getMovesList().stream().map(SlotMove::getSlot).toList());
        assertEquals("0-8191", SlotRanges.format(shard(0).getSlotsList()));
    }

    @Test
    void invalidMovesAreRefused() {
        refuse("I'm not the owner of hash slot 100", move(2, 1));
        refuse("Target node is myself", move(1, 1));
        refuse("Target node is not a master", move(1, 4));
        refuse("Unknown node " + id(9), move(1, 9));
        refuse("Invalid or out of range slot", move(1, 2).setSlot(16_384));
    }

    @Test
    void slotChangesOwnerWhenTheSourceReportsItEmpty() {
        accept(move(1, 2));
        accept(own(2));
        assertEquals("0-99 101-8191", SlotRanges.format(shard(0).getSlotsList()));
        assertEquals("100 8192-16383", SlotRanges.format(shard(1).getSlotsList()));
        assertEquals(0, state.map().getMovesCount());
        assertEquals("100", SlotRanges.format(shard(0).getMovedAwayList()));
        // When the slot moves back, the keys that arrive are not old copies.
        accept(move(2, 1));
        assertEquals("", SlotRanges.format(shard(0).getMovedAwayList()));
    }

    @Test
    void slotKeepsItsOwnerIfTheOwnerMayHaveKeysAgain() {
        var again = "The owner of hash slot 100 may have keys in it again, try again";
        refuse(again, change(Action.OWN).setTargetId(id(2)).setEmptyInEpoch(1));
        accept(move(1, 2));
        var found = own(2);
        accept(change(Action.STABLE));
        refuse(again, found);
        accept(move(1, 2));
        refuse(again, found);
        var startGroupOfOne = own(2);
        appoint(4, 2, 1);
        refuse(again, startGroupOfOne);
        assertTrue(SlotRanges.of(shard(0).getSlotsList()).get(SLOT));
    }

    @Test
    void unassignedSlotIsTakenAtOnce() {
        accept(Proposal.newBuilder()
                .setAssign(AssignSlots.newBuilder()
                        .setNodeId(id(1))
                        .setRemove(true)
                        .addSlots(range(SLOT, SLOT))));
        accept(change(Action.OWN).setTargetId(id(3)));
        assertEquals("100", SlotRanges.format(shard(2).getSlotsList()));
    }

    @Test
    void aMoveSurvivesAFailoverOfSourceAndTarget() {
        accept(move(1, 2));
        var moves = state.map().getMovesList();
        appoint(4, 2, 1);
        assertEquals(moves, state.map().getMovesList());
        accept(move(4, 2));
        assertEquals(moves, state.map().getMovesList());
    }

    @Test
    void moveEndsWhenItsTargetIsRemoved() {
        accept(move(1, 3));
        accept(Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(id(3))));
        assertEquals(0, state.map().getMovesCount());
    }

    @Test
    void moveEndsWhenItsSlotIsRemoved() {
        accept(move(1, 3));
        accept(Proposal.newBuilder()
                .setAssign(AssignSlots.newBuilder()
                        .setNodeId(id(1))
                        .setRemove(true)
                        .addSlots(range(0, 8191))));
        assertEquals(0, state.map().getMovesCount());
        accept(Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(id(3))));
    }

    @Test
    void transferredSlotsChangeOwnerTogetherOnCommit() {
        accept(begin(2, range(0, 99)));
        assertEquals("0-8191", SlotRanges.format(shard(0).getSlotsList()), "until then the source serves them");
        refuse(
                "Hash slot 50 is moving to another node already, by CLUSTER MIGRATESLOTS",
                move(1, 2).setSlot(50));
        accept(commit(shard(0).getEpoch(), shard(1).getEpoch()));
        assertEquals("100-8191", SlotRanges.format(shard(0).getSlotsList()));
        assertEquals("0-99 8192-16383", SlotRanges.format(shard(1).getSlotsList()));
        assertEquals("0-99", SlotRanges.format(shard(0).getMovedAwayList()), "its copies are to be deleted");
        assertEquals(0, state.map().getTransfersCount());
    }

    @Test
    void aTransferIsNotCommittedIfAMasterChanged() {
        accept(begin(2, range(0, 99)));
        var late = commit(shard(0).getEpoch(), shard(1).getEpoch());
        appoint(4, 2, 1);
        refuse("one of the shards has another master since", late.setSourceId(id(4)));
        refuse("one of the shards has another master since", commit(2, 7).setSourceId(id(4)));
        assertEquals("0-8191", SlotRanges.format(shard(0).getSlotsList()));
    }

    @Test
    void cancelledTransferLeavesCopiesAtItsTarget() {
        accept(begin(2, range(0, 99)));
        var late = commit(shard(0).getEpoch(), shard(1).getEpoch());
        accept(begin(3, range(50, 149)));
        assertEquals(1, state.map().getTransfersCount(), "a shard has one at a time");
        assertEquals("0-99", SlotRanges.format(shard(1).getMovedAwayList()));
        refuse("the transfer was cancelled", late);
        var second = state.map().getTransfers(0).getBegan();
        accept(step(Step.GIVE_UP).setBegan(second));
        accept(step(Step.GIVE_UP).setBegan(second));
        assertEquals("50-149", SlotRanges.format(shard(2).getMovedAwayList()));
        assertEquals("0-8191", SlotRanges.format(shard(0).getSlotsList()));
    }

    @Test
    void transferOfForeignOrMovingSlotsIsRefused() {
        refuse("I'm not the owner of hash slot 8192", begin(2, range(8000, 8200)));
        refuse("Target node is myself", begin(1, range(0, 1)));
        refuse("Invalid or out of range slot", begin(2, range(5, 16_384)));
        accept(move(1, 2));
        refuse(
                "Hash slot 100 is already moving key by key. To finish, use cluster-cli rebalance",
                begin(2, range(0, 200)));
    }

    @Test
    void transferEndsWhenItsTargetIsRemoved() {
        accept(begin(3, range(0, 99)));
        accept(Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(id(3))));
        assertEquals(0, state.map().getTransfersCount());
    }

    private static TransferSlots.Builder step(Step step) {
        return TransferSlots.newBuilder().setStep(step).setSourceId(id(1));
    }

    private static TransferSlots.Builder begin(int target, SlotRange slots) {
        return step(Step.BEGIN).setTargetId(id(target)).addSlots(slots);
    }

    private TransferSlots.Builder commit(long sourceEpoch, long targetEpoch) {
        return step(Step.COMMIT)
                .setBegan(state.map().getTransfers(0).getBegan())
                .setSourceEpoch(sourceEpoch)
                .setTargetEpoch(targetEpoch);
    }

    private void accept(TransferSlots.Builder change) {
        accept(Proposal.newBuilder().setTransfer(change));
    }

    private void refuse(String reason, TransferSlots.Builder change) {
        refuse(reason, Proposal.newBuilder().setTransfer(change));
    }

    private ShardEntry shard(int index) {
        return state.map().getShards(index);
    }

    private void appoint(int node, long epoch, long after) {
        accept(ControlEntry.newBuilder()
                .setAppoint(Appoint.newBuilder()
                        .setShard("shard-1")
                        .setEpoch(epoch)
                        .setMaster(id(node))
                        .setAfter(after)));
    }

    private static SetSlot.Builder change(Action action) {
        return SetSlot.newBuilder().setSlot(SLOT).setAction(action);
    }

    private static SetSlot.Builder move(int source, int target) {
        return change(Action.MOVE).setSourceId(id(source)).setTargetId(id(target));
    }

    /// The proposal that the slot's owner makes after it has found the slot empty.
    private SetSlot.Builder own(int target) {
        var move = state.map().getMoves(0);
        var owner = state.map().getShardsList().stream()
                .filter(shard -> shard.getId().equals(move.getSource()))
                .findFirst()
                .orElseThrow();
        return change(Action.OWN)
                .setTargetId(id(target))
                .setEmptyInEpoch(owner.getEpoch())
                .setMoveBegan(move.getBegan());
    }

    private void accept(SetSlot.Builder change) {
        accept(Proposal.newBuilder().setSetSlot(change));
    }

    private void accept(Proposal.Builder proposal) {
        accept(ControlEntry.newBuilder().setProposal(proposal));
    }

    private void accept(ControlEntry.Builder entry) {
        var applied = state.apply(entry.build());
        assertEquals("", applied.outcome().getReason());
        state = applied.state();
    }

    private void refuse(String reason, SetSlot.Builder change) {
        refuse(reason, Proposal.newBuilder().setSetSlot(change));
    }

    private void refuse(String reason, Proposal.Builder proposal) {
        var applied =
                state.apply(ControlEntry.newBuilder().setProposal(proposal).build());
        assertEquals(reason, applied.outcome().getReason());
        assertEquals(state, applied.state());
    }

    private static NodeEntry node(int number) {
        return NodeEntry.newBuilder()
                .setId(id(number))
                .setHost("127.0.0.1")
                .setPort(7000 + number)
                .setPeerPort(17_000 + number)
                .build();
    }

    private static String id(int number) {
        return String.format("%040x", number);
    }
}
