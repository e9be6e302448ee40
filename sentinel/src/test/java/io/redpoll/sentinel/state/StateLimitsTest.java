package io.redpoll.sentinel.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.rpc.AddNode;
import io.redpoll.proto.rpc.AdoptMap;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.Learn;
import io.redpoll.proto.rpc.Locate;
import io.redpoll.proto.rpc.Merge;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.Monitored;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StrictReplicas;
import io.redpoll.proto.rpc.TransferSlots;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class StateLimitsTest {
    private static final StateLimits SMALL = new StateLimits(1 << 20);
    private static final StateLimits LARGE = new StateLimits(1 << 30);

    private ControlState state = ControlState.empty();

    @Test
    void mastersLeaveRoomForALimitedNumberOfReplicas() {
        assertEquals(SMALL.mastersMax(), fill(StateLimitsTest::monitor));
        assertEquals(
                5,
                fill(i -> ControlEntry.newBuilder()
                        .setLearn(Learn.newBuilder().setShard("m0").setNode(node(i)))));
    }

    @Test
    void fullStateStillFitsAMessageInStrictMode() {
        int masters = 0;
        while (learnsLongIds(masters, 30)) {
            masters++;
        }
        for (int i = 0; i < masters; i++) {
            var shard = state.shard("m" + i).orElseThrow();
            var strict = StrictReplicas.newBuilder()
                    .setShard(shard.name())
                    .setVotersVersion(shard.entry().getVotersVersion())
                    .setReplicas(1)
                    .addHolders(shard.master().getId());
            state = state.apply(ControlEntry.newBuilder().setStrict(strict).build())
                    .state();
        }

        assertTrue(state.snapshot().getMonitored(0).getShard().getJoiningCount() > 0);
        assertTrue(state.snapshot().getSerializedSize() <= LARGE.stateBytesMax());
    }

    @Test
    void shardIdsStillFitInThePromotionRequest() {
        int replicas = 100;
        while (!learnsLongIds(0, replicas)) {
            replicas--;
        }
        var ids = state.shard("m0").orElseThrow().voterAgreementRequest().getNodesList();
        var request = LeadRequest.newBuilder().addAllNodes(ids);
        request.getLeaseTermsBuilder().addAllSuccessors(ids);

        assertTrue(replicas > 0);
        assertTrue(ParsedSize.of(request.build()) <= ParsedSize.RETAINED_MESSAGE_BYTES_MAX);
    }

    /// Adds a master whose replicas have long ids, unless the limits refuse it.
    private boolean learnsLongIds(int number, int replicas) {
        var master = Learn.newBuilder()
                .setShard("m" + number)
                .setNode(node(1000 * number))
                .setReplacesSeed(true);
        for (int i = 1000 * number + 1; i <= 1000 * number + replicas; i++) {
            master.addReplicas(node(i).setId(i + "€".repeat(500)));
        }
        var entry = ControlEntry.newBuilder().setLearn(master).build();
        var monitoring = state.apply(monitor(number).build()).state();
        if (LARGE.leaderRefusalReason(monitoring, entry).isPresent()) {
            return false;
        }
        state = monitoring.apply(entry).state();
        return true;
    }

    @Test
    void mastersWithLongNamesStillFitInTheGroupReply() {
        var text = "€".repeat(500);
        fill(i -> {
            var entry = monitor(i);
            entry.getMonitorBuilder().setName(i + text).setHost(text);
            return entry;
        });

        var reply = GroupReply.newBuilder().addAllMonitored(state.snapshot().getMonitoredList());

        assertTrue(reply.build().getSerializedSize() <= SMALL.messageBytesMax());
    }

    @Test
    void mergedMastersAreLimited() {
        fill(i -> {
            var master = Monitored.newBuilder().setShard(ShardEntry.newBuilder().setName("m" + i));
            return ControlEntry.newBuilder().setMerge(Merge.newBuilder().addMonitored(master));
        });
    }

    @Test
    void snapshotThatRepeatsSlotsIsRefused() {
        var all = SlotRanges.range(0, 16_383);
        var valid = ControlSnapshot.newBuilder();
        valid.getMapBuilder().addShardsBuilder().addSlots(all);
        valid.getMapBuilder().addTransfersBuilder().addSlots(all);
        var twoOwners = valid.clone();
        twoOwners.getMapBuilder().addShardsBuilder().addSlots(SlotRanges.range(7, 7));
        var twoTargets = valid.clone();
        twoTargets.getMapBuilder().addMovesBuilder().setSlot(7);

        var refusal = Optional.of("the map has more than 16384 slots");
        assertEquals(Optional.empty(), SMALL.followerRefusalReason(state.snapshot(), valid.build()));
        assertEquals(refusal, SMALL.followerRefusalReason(state.snapshot(), twoOwners.build()));
        assertEquals(refusal, SMALL.followerRefusalReason(state.snapshot(), twoTargets.build()));
    }

    @Test
    void snapshotThatContradictsItselfIsRefused() {
        var valid = ControlSnapshot.newBuilder();
        valid.getMapBuilder()
                .addShardsBuilder()
                .setId("one")
                .setName("one")
                .setMaster("a")
                .addReplicas("b")
                .addJoining("b");
        valid.getMapBuilder().addTransfersBuilder().setSource("one");
        valid.addMonitoredBuilder()
                .getShardBuilder()
                .setName("m")
                .setMaster("c")
                .addReplicas("d");
        List<Consumer<ControlSnapshot.Builder>> forgeries = List.of(
                forged ->
                        forged.getMapBuilder().addShardsBuilder().setName("two").setMaster("b"),
                forged ->
                        forged.getMapBuilder().addShardsBuilder().setName("one").setMaster("e"),
                forged -> forged.getMapBuilder().addTransfersBuilder().setSource("one"),
                forged -> forged.getMapBuilder().addTransfersBuilder().setSource("none"),
                forged -> forged.getMapBuilder().getShardsBuilder(0).addJoining("b"),
                forged -> forged.addMonitoredBuilder().getShardBuilder().setName("m"),
                forged -> forged.getMonitoredBuilder(0).getShardBuilder().addReplicas("d"),
                forged -> forged.getMonitoredBuilder(0).getShardBuilder().addLeavingBuilder());

        assertEquals(Optional.empty(), SMALL.followerRefusalReason(state.snapshot(), valid.build()));
        for (var forgery : forgeries) {
            var forged = valid.build().toBuilder();
            forgery.accept(forged);
            assertEquals(
                    Optional.of("the state would contradict itself"),
                    SMALL.followerRefusalReason(state.snapshot(), forged.build()));
        }
    }

    /// Elections and other tasks keep the entry, even if the state has a smaller one by then.
    @Test
    void largeEntryOfAMasterIsRefused() {
        var merge = Merge.newBuilder();
        var shard = merge.addMonitoredBuilder().getShardBuilder().setName("m");
        for (int slot = 0; slot < 1_000; slot++) {
            shard.addSlots(SlotRanges.range(slot, slot));
        }

        assertEquals(
                Optional.of("the entry of a master is too large"),
                SMALL.leaderRefusalReason(
                        state, ControlEntry.newBuilder().setMerge(merge).build()));
    }

    @Test
    void settingsAreLimited() {
        var settings = Settings.newBuilder().setAuthPass("x".repeat(4_000));
        fill(i -> ControlEntry.newBuilder()
                .setConfigure(Configure.newBuilder().setName("m" + i).setSettings(settings)));
    }

    @Test
    void sentinelsAreLimited() {
        int count = fill(i -> ControlEntry.newBuilder()
                .setJoin(SentinelEntry.newBuilder().setId("s" + i).setPort(i)));
        assertEquals(StateLimits.SENTINELS_MAX, count);
    }

    @Test
    void thousandNodesFitDefaultHeapAndAddressChangesAreNotRefused() {
        var create = CreateCluster.newBuilder();
        for (int i = 0; i < 1_000; i++) {
            create.addShards(NewShard.newBuilder().setMaster(node(i)));
        }
        var entry = ControlEntry.newBuilder()
                .setProposal(Proposal.newBuilder().setCreate(create))
                .build();
        assertTrue(SMALL.leaderRefusalReason(state, entry).isPresent());
        assertEquals(Optional.empty(), new StateLimits(140 << 20).leaderRefusalReason(state, entry));

        var move = ControlEntry.newBuilder().setLocate(Locate.newBuilder().setNode(node(0).setHost("other")));
        assertEquals(
                Optional.empty(), SMALL.leaderRefusalReason(state.apply(entry).state(), move.build()));
    }

    @Test
    void largeStateIsMergedInSmallEntries() {
        var settings = Settings.newBuilder().setAuthPass("x".repeat(4_000));
        for (int i = 0; i < 50; i++) {
            var configure = Configure.newBuilder().setName("m" + i).setSettings(settings);
            state = state.apply(monitor(i).build()).state();
            state = state.apply(
                            ControlEntry.newBuilder().setConfigure(configure).build())
                    .state();
        }
        var copy = ControlState.empty();
        for (var entry : state.toMergeLogEntries()) {
            assertTrue(entry.getSerializedSize() < 64 << 10);
            copy = copy.apply(entry).state();
        }
        assertEquals(state.snapshot(), copy.snapshot());
    }

    /// Each target of a cancelled transfer keeps its ranges.
    @Test
    void rangesOfCancelledTransfersAreLimited() {
        var create = CreateCluster.newBuilder();
        for (int i = 0; i <= 100; i++) {
            create.addShardsBuilder().setMaster(node(i));
        }
        create.getShardsBuilder(100).addSlots(SlotRanges.range(0, 16_383));
        state = state.apply(ControlEntry.newBuilder()
                        .setProposal(Proposal.newBuilder().setCreate(create))
                        .build())
                .state();
        var transfer = TransferSlots.newBuilder()
                .setStep(TransferSlots.Step.BEGIN)
                .setSourceId(node(100).getId());
        for (int slot = 0; slot < 1_000; slot += 2) {
            transfer.addSlots(SlotRanges.range(slot, slot));
        }
        assertTrue(fill(i -> ControlEntry.newBuilder()
                        .setProposal(Proposal.newBuilder().setTransfer(transfer.setTargetId(node(i).getId()))))
                > 0);
    }

    @Test
    void mapWithManyRangesFitsOnNodesWithTheSameHeap() {
        var meet = Proposal.newBuilder().setMeet(AddNode.newBuilder().setNode(node(0)));
        state = state.apply(ControlEntry.newBuilder().setProposal(meet).build()).state();

        fill(i -> {
            var entry = ControlEntry.newBuilder();
            var assign = entry.getProposalBuilder().getAssignBuilder().setNodeId(node(0).getId());
            for (int slot = 160 * i; slot < 160 * (i + 1); slot += 2) {
                assign.addSlots(SlotRanges.range(slot, slot));
            }
            return entry;
        });

        long bytesMax = SMALL.heapBudgetBytes() * HeapBudget.PEERS.bytesMax() / HeapBudget.COMMANDS.bytesMax();
        assertTrue(state.map().getSerializedSize() + ParsedSize.of(state.map()) <= bytesMax);
    }

    @Test
    void entryThatDoesNotFitAForgedStateIsRefused() {
        var forged = ControlSnapshot.newBuilder();
        forged.getMapBuilder().addShardsBuilder().setName("x");
        var meet = Proposal.newBuilder().setMeet(AddNode.newBuilder().setNode(node(0)));
        var applied = new ControlState(forged.build())
                .apply(ControlEntry.newBuilder().setProposal(meet).build());
        assertFalse(applied.outcome().getAccepted());
    }

    @Test
    void mapThatNodesWouldRefuseIsNotAdopted() {
        var id = "a".repeat(100);
        var map = ClusterMap.newBuilder()
                .addNodes(node(0).setId(id))
                .addShards(ShardEntry.newBuilder().setName("shard-1").setMaster(id));
        var adopt = Proposal.newBuilder().setAdopt(AdoptMap.newBuilder().setMap(map));

        assertEquals(
                Optional.of("the nodes would refuse the map: the ID of a master is too long"),
                SMALL.leaderRefusalReason(
                        state, ControlEntry.newBuilder().setProposal(adopt).build()));
    }

    /// Applying the entry would drop the transfers, in quadratic time.
    @Test
    void mapWithRepeatedTransfersIsRefusedBeforeItIsApplied() {
        var map = ClusterMap.newBuilder()
                .addNodes(node(0))
                .addShards(ShardEntry.newBuilder().setName("shard-1").setMaster(node(0).getId()));
        map.addTransfersBuilder().setSource("a");
        map.addTransfersBuilder().setSource("a");
        var adopt = Proposal.newBuilder().setAdopt(AdoptMap.newBuilder().setMap(map));
        var entry = ControlEntry.newBuilder().setProposal(adopt).build();

        var refusal = Optional.of("the state would contradict itself");
        assertEquals(refusal, SMALL.leaderRefusalReason(state, entry));
        assertEquals(refusal, SMALL.followerRefusalReason(entry), "on a follower");
    }

    @Test
    void masterWithTooManyReplicaIdsIsNotApplied() {
        var merge = Merge.newBuilder();
        var shard = merge.addMonitoredBuilder().getShardBuilder().setName("m");
        for (int i = 0; i < SMALL.nodesMax(); i++) {
            shard.addReplicas("r" + i);
        }

        assertEquals(
                Optional.of("the heap of the sentinels is too small for more nodes"),
                SMALL.followerRefusalReason(
                        ControlEntry.newBuilder().setMerge(merge).build()));
    }

    @Test
    void unknownSettingsCannotAccumulateBeyondTheLimit() {
        var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFrom(new byte[600]));
        var settings = Settings.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(100, field.build())
                        .build());
        var entry = ControlEntry.newBuilder()
                .setConfigure(Configure.newBuilder().setName("m").setSettings(settings))
                .build();

        assertEquals(Optional.empty(), SMALL.leaderRefusalReason(state, entry));
        assertEquals(
                Optional.of("too many settings are unknown to this sentinel"),
                SMALL.leaderRefusalReason(state.apply(entry).state(), entry));
    }

    @Test
    void nodeWithManyUnknownFieldsIsRefused() {
        var fields = UnknownFieldSet.newBuilder();
        for (int number = 100; number < 200; number++) {
            fields.mergeVarintField(number, 0);
        }

        assertTrue(StateLimits.describeInvalidField(
                        node(0).setUnknownFields(fields.build()).build())
                .isPresent());
    }

    /// The entry is not checked against the limits, so it must not enlarge the state.
    @Test
    void voterMovesOnceDespiteRepeatedMarksAndShardIds() {
        var forged = ControlSnapshot.newBuilder();
        var map = forged.getMapBuilder();
        map.addShardsBuilder()
                .setName("a")
                .setMaster("m")
                .addReplicas("r")
                .setStrictReplicas(1)
                .addLeavingBuilder()
                .setNodeId("r")
                .setNextShardId("same");
        map.getShardsBuilder(0).addLeaving(map.getShards(0).getLeaving(0));
        map.addShardsBuilder().setName("b").setId("same");
        map.addShardsBuilder().setName("c").setId("same");
        var report = ControlEntry.newBuilder();
        report.getStrictBuilder().setShard("a").setReplicas(1).addHolders("m");

        var shards =
                new ControlState(forged.build()).apply(report.build()).state().shards();

        assertEquals(
                1, shards.stream().mapToInt(shard -> shard.replicas().size()).sum());
    }

    /// Applies entries until one is refused, and returns their number.
    private int fill(IntFunction<ControlEntry.Builder> entries) {
        for (int i = 0; i < 100; i++) {
            var entry = entries.apply(i).build();
            assertTrue(StateLimits.mayGrowState(entry));
            if (SMALL.leaderRefusalReason(state, entry).isPresent()) {
                return i;
            }
            state = state.apply(entry).state();
        }
        throw new AssertionError("no entry was refused");
    }

    private static ControlEntry.Builder monitor(int number) {
        return ControlEntry.newBuilder()
                .setMonitor(Monitor.newBuilder()
                        .setName("m" + number)
                        .setHost("master")
                        .setPort(1));
    }

    private static NodeEntry.Builder node(int number) {
        return NodeEntry.newBuilder()
                .setId("%040x".formatted(number))
                .setHost("node" + number)
                .setPort(1)
                .setPeerPort(1);
    }
}
