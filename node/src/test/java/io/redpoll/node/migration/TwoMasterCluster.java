package io.redpoll.node.migration;

import io.grpc.ManagedChannel;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.TransferSlots;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// A cluster of two masters, of which the source has all slots at first. Instead of sentinels, this object changes the
/// map.
public final class TwoMasterCluster implements AutoCloseable {
    private static final int SOURCE = 0;
    private static final int TARGET = 1;

    final Node source;
    final Node target;
    public final RespClient atSource;
    public final RespClient atTarget;
    final String sourceId;
    public final String targetId;
    private final FakeControl control;
    private volatile ClusterMap map = ClusterMap.getDefaultInstance();

    /// Whether the test itself has begun a transfer. Proposals are then refused, because the source does not know that
    /// transfer and would cancel it.
    private volatile boolean isTransferOfTest;

    private volatile Predicate<Proposal> isHeld = proposal -> false;
    private final CompletableFuture<Boolean> held = new CompletableFuture<>();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    /// Starts a node with these directives.
    interface NodeStarter {
        Node start(String... directives) throws IOException;
    }

    public TwoMasterCluster() throws IOException {
        this(TestServers::start);
    }

    TwoMasterCluster(NodeStarter targetStarter) throws IOException {
        int sentinel = Ports.take(1);
        control = new FakeControl(sentinel);
        control.onProposal(this::answer);
        String[] directives = {"--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinel};
        source = TestServers.start(directives);
        target = targetStarter.start(directives);
        atSource = new RespClient(source.port());
        atTarget = new RespClient(target.port());
        sourceId = atSource.ask("CLUSTER MYID").substring(1);
        targetId = atTarget.ask("CLUSTER MYID").substring(1);
        change(next -> next.addNodes(entry(source, sourceId))
                .addNodes(entry(target, targetId))
                .addShards(shard(sourceId)
                        .addSlots(SlotRange.newBuilder().setFirst(0).setLast(16_383)))
                .addShards(shard(targetId)));
        call(source, ShardCalls::promote);
        call(target, ShardCalls::promote);
    }

    private static NodeEntry.Builder entry(Node node, String id) {
        return NodeEntry.newBuilder()
                .setId(id)
                .setHost("127.0.0.1")
                .setPort(node.port())
                .setPeerPort(node.port());
    }

    /// The id of a shard is that of its master.
    private static ShardEntry.Builder shard(String master) {
        return ShardEntry.newBuilder().setId(master).setName(master).setEpoch(1).setMaster(master);
    }

    /// Sends the newest map to a node.
    private void call(Node node, BiConsumer<ManagedChannel, ClusterMap> call) {
        var channel =
                PeerChannels.anonymous().builderFor("127.0.0.1", node.port()).build();
        try {
            call.accept(channel, map);
        } finally {
            channel.shutdownNow();
        }
    }

    /// Starts a key-by-key migration of a slot.
    void beginToMove(int slot) {
        var move = SlotMove.newBuilder().setSlot(slot).setSource(sourceId).setTarget(targetId);
        change(next -> next.addMoves(move));
        awaitMap();
    }

    /// Ends all key-by-key migrations, as SETSLOT STABLE does.
    void endMoves() {
        change(ClusterMap.Builder::clearMoves);
        awaitMap();
    }

    /// Starts an atomic migration of a slot.
    ///
    /// @return the map with the transfer
    ClusterMap beginTransfer(int slot) {
        isTransferOfTest = true;
        return change(next -> apply(
                TransferSlots.newBuilder()
                        .setStep(TransferSlots.Step.BEGIN)
                        .setSourceId(sourceId)
                        .setTargetId(targetId)
                        .addSlots(SlotRange.newBuilder().setFirst(slot).setLast(slot))
                        .build(),
                next));
    }

    /// Ends the transfer of [#beginTransfer(int)], so that the target owns the slot.
    void commitTransfer() {
        change(next -> apply(
                TransferSlots.newBuilder().setStep(TransferSlots.Step.COMMIT).build(), next));
    }

    /// Tells only the source that the target's shard has another master, as after a failover of a target that hangs.
    synchronized void replaceTarget() {
        var next = map.toBuilder().setVersion(map.getVersion() + 1);
        next.getShardsBuilder(TARGET).setEpoch(2).setMaster("successor").addReplicas(targetId);
        map = next.build();
        call(source, ShardCalls::use);
    }

    /// Whether the source has begun a transfer.
    boolean hasTransfer() {
        return map.getTransfersCount() > 0;
    }

    /// Returns when both nodes use the newest map.
    void awaitMap() {
        call(source, ShardCalls::use);
        call(target, ShardCalls::use);
    }

    private synchronized ClusterMap change(Consumer<ClusterMap.Builder> change) {
        var next = map.toBuilder().setVersion(map.getVersion() + 1);
        change.accept(next);
        map = next.build();
        control.send(map);
        return map;
    }

    /// Leaves some proposals unanswered until [#releaseProposals()], as sentinels without a majority do.
    void holdProposals(Predicate<Proposal> which) {
        isHeld = which;
    }

    void awaitHeldProposal() {
        Await.until("a proposal is held", held::isDone);
    }

    void releaseProposals() {
        released.complete(true);
    }

    /// Marks the source as down in the map, after giving one of its slots to the target.
    void failSourceExceptFor(int slot) {
        change(next -> {
            assign(next, SOURCE, slots -> slots.clear(slot));
            assign(next, TARGET, slots -> slots.set(slot));
            next.getNodesBuilder(SOURCE).setFailing(true);
        });
        awaitMap();
    }

    private static void assign(ClusterMap.Builder next, int shard, Consumer<BitSet> change) {
        var slots = SlotRanges.of(next.getShards(shard).getSlotsList());
        change.accept(slots);
        next.getShardsBuilder(shard).clearSlots().addAllSlots(SlotRanges.fromBitSet(slots));
    }

    private ProposalReply answer(Proposal proposal) {
        if (isHeld.test(proposal)) {
            held.complete(true);
            released.join();
        }
        if (proposal.hasAssign()) {
            var toggled = SlotRanges.of(proposal.getAssign().getSlotsList());
            return ProposalReply.newBuilder()
                    .setAccepted(true)
                    .setMap(toggled.isEmpty() ? map : change(next -> assign(next, SOURCE, slots -> slots.xor(toggled))))
                    .build();
        }
        var transfer = proposal.getTransfer();
        if (isTransferOfTest || !proposal.hasTransfer()) {
            return ProposalReply.getDefaultInstance();
        }
        return ProposalReply.newBuilder()
                .setAccepted(true)
                .setMap(change(next -> apply(transfer, next)))
                .build();
    }

    private static void apply(TransferSlots change, ClusterMap.Builder next) {
        switch (change.getStep()) {
            case BEGIN ->
                next.clearTransfers()
                        .addTransfers(SlotTransfer.newBuilder()
                                .setSource(change.getSourceId())
                                .setTarget(change.getTargetId())
                                .addAllSlots(change.getSlotsList())
                                .setBegan(next.getVersion()));
            case COMMIT -> {
                var moved = SlotRanges.of(next.getTransfers(0).getSlotsList());
                var left = new BitSet();
                left.set(0, 16_384);
                left.andNot(moved);
                next.clearTransfers();
                next.getShardsBuilder(SOURCE)
                        .clearSlots()
                        .addAllSlots(SlotRanges.fromBitSet(left))
                        .addAllMovedAway(SlotRanges.fromBitSet(moved));
                next.getShardsBuilder(TARGET).addAllSlots(SlotRanges.fromBitSet(moved));
            }
            default -> next.clearTransfers();
        }
    }

    @Override
    public void close() throws IOException {
        releaseProposals();
        atSource.close();
        atTarget.close();
        source.close();
        target.close();
        control.close();
    }
}
