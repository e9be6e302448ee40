package io.redpoll.proto.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.cluster.SlotPlan.Step;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotRange;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class SlotPlanTest {
    private final ShardEntry one = shard("one", 0, 5460);
    private final ShardEntry two = shard("two", 5461, 10_922);
    private final ShardEntry three = shard("three", 10_923, 16_383);
    private final ShardEntry fresh =
            ShardEntry.newBuilder().setId("fresh").setName("fresh").build();

    private static ShardEntry shard(String name, int first, int last) {
        return ShardEntry.newBuilder()
                .setId(name)
                .setName(name)
                .addSlots(SlotRange.newBuilder().setFirst(first).setLast(last))
                .build();
    }

    private static String text(SlotPlan plan) {
        return plan.slotsBySourceAndTarget().entrySet().stream()
                .map(entry -> String.join(" > ", entry.getKey()) + ": "
                        + SlotRanges.format(SlotRanges.fromBitSet(entry.getValue())))
                .collect(Collectors.joining("; "));
    }

    @Test
    void newShardGetsSlotsFromAllOthers() {
        assertEquals(
                "two > fresh: 9557-10922; one > fresh: 4096-5460; three > fresh: 15019-16383",
                text(SlotPlan.rebalance(List.of(one, two, three, fresh))));
    }

    @Test
    void nothingMovesInABalancedCluster() {
        assertEquals(List.of(), SlotPlan.rebalance(List.of(one, two, three)).steps());
    }

    /// Slot 7 has as many keys as all others together, and is not moved. Other slots are moved to make the shards more
    /// equal.
    @Test
    void shardsGetTheSameNumberOfKeys() {
        var keys = new long[16_384];
        Arrays.fill(keys, 10);
        keys[7] = 100_000;
        keys[8] = 5_000;
        var plan = SlotPlan.rebalance(List.of(one, two, three), keys);
        assertTrue(plan.steps().stream().noneMatch(step -> step.slot() == 7));
        assertEquals(8, plan.steps().getFirst().slot());
        assertTrue(load(one, plan, keys) < 102_000);
        assertTrue(Math.abs(load(two, plan, keys) - load(three, plan, keys)) < 2_000);
        assertEquals(
                List.of(),
                SlotPlan.rebalance(List.of(one, two, three), new long[16_384]).steps());
    }

    /// The load of a shard after the plan was carried out.
    private static long load(ShardEntry shard, SlotPlan plan, long[] keys) {
        var slots = SlotRanges.of(shard.getSlotsList());
        for (var step : plan.steps()) {
            if (step.source().equals(shard)) {
                slots.clear(step.slot());
            } else if (step.target().equals(shard)) {
                slots.set(step.slot());
            }
        }
        return slots.stream().mapToLong(slot -> keys[slot]).sum();
    }

    @Test
    void reshardTakesSlotsFromAllSourcesProportionally() {
        assertEquals(
                "one > fresh: 5451-5460; two > fresh: 10913-10922; three > fresh: 16374-16383",
                text(SlotPlan.reshard(List.of(one, two, three), fresh, 30)));
        assertThrows(IllegalArgumentException.class, () -> SlotPlan.reshard(List.of(one), fresh, 5462));
    }

    @Test
    void leavingShardGivesSlotsToAllOthers() {
        assertEquals(
                "three > two: 13654-16383; three > one: 10923-13653",
                text(SlotPlan.drainShard(three, List.of(one, two))));
    }

    @Test
    void unfinishedMovesAreFoundInTheMap() {
        var map = ClusterMap.newBuilder()
                .addShards(one)
                .addShards(two)
                .addMoves(SlotMove.newBuilder().setSlot(7).setSource("one").setTarget("two"));
        assertEquals(
                List.of(new Step(7, one, two)),
                SlotPlan.ofUnfinishedMoves(map.build()).steps());
    }
}
