package io.redpoll.sentinel.rebalance;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotLoads;
import io.redpoll.proto.cluster.SlotPlan;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RebalancePolicyTest {
    private final RebalancePolicy policy = new RebalancePolicy();
    private final List<BitSet> slots = new ArrayList<>();
    private final SlotLoads loads = new SlotLoads();
    private final Map<Integer, Long> movedAtNs = new HashMap<>();
    private long lookNs = TimeUnit.SECONDS.toNanos(10);
    private long nowNs;
    private int moved;

    private void split(int shards) {
        SlotRanges.splitEvenly(shards).forEach(range -> slots.add(SlotRanges.of(List.of(range))));
    }

    private List<ShardEntry> shards() {
        var shards = new ArrayList<ShardEntry>();
        for (int i = 0; i < slots.size(); i++) {
            shards.add(ShardEntry.newBuilder()
                    .setId("shard-" + i)
                    .setMaster("master-" + i)
                    .addAllSlots(SlotRanges.fromBitSet(slots.get(i)))
                    .build());
        }
        return shards;
    }

    private SlotPlan look() {
        nowNs += lookNs;
        return policy.planMoves(shards(), loads.computeSlotWeights(), nowNs);
    }

    /// Runs the policy repeatedly, and applies its moves.
    ///
    /// @return whether any slot was moved
    private boolean run(int looks) {
        int before = moved;
        for (int i = 0; i < looks; i++) {
            var plan = look();
            if (!plan.steps().isEmpty()) {
                for (var step : policy.startNextBatch(plan, loads.byteCounts(), nowNs)) {
                    slots.get(indexOf(step.source())).clear(step.slot());
                    slots.get(indexOf(step.target())).set(step.slot());
                    var lastNs = movedAtNs.put(step.slot(), nowNs);
                    assertTrue(lastNs == null || nowNs - lastNs > TimeUnit.HOURS.toNanos(1), "slot " + step.slot());
                    moved++;
                }
            }
        }
        return moved > before;
    }

    private static int indexOf(ShardEntry shard) {
        return Integer.parseInt(shard.getId().substring("shard-".length()));
    }

    /// The largest difference between a shard and the mean.
    private double imbalance() {
        var weights = loads.computeSlotWeights();
        var sums = slots.stream()
                .mapToDouble(
                        own -> own.stream().mapToLong(slot -> weights[slot]).sum())
                .toArray();
        double mean = 0;
        for (double sum : sums) {
            mean += sum / sums.length;
        }
        double worst = 0;
        for (double sum : sums) {
            worst = Math.max(worst, Math.abs(sum / mean - 1));
        }
        return worst;
    }

    /// A factor from 1 to 126, mostly small. It has a limit, because no plan can balance a slot that alone is
    /// heavier than a shard should be: see [#aSlotWithMostOfTheLoadIsNotMoved()].
    private static double skewed(Random random) {
        return 1 / Math.pow(random.nextDouble(0.001, 1), 0.7);
    }

    /// Keys, bytes and processor time of the slots are independent, and some slots have much more than others.
    /// Processor time continuously varies by half.
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    @Rotates
    void shardsGetTheSameLoadAndThenKeepTheirSlots(long round) {
        var random = new Random(Seed.of(round));
        split(2 + random.nextInt(6));
        slots.add(new BitSet());
        var shares = new double[HashSlot.COUNT];
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            shares[slot] = 1e-4 * skewed(random);
            loads.set(slot, (long) (100 * skewed(random)), random.nextLong(1_000_000), shares[slot]);
        }
        assertTrue(run(200));
        assertTrue(imbalance() < 0.06, "imbalance " + imbalance());
        assertTrue(moved <= HashSlot.COUNT, moved + " moves");

        nowNs += TimeUnit.HOURS.toNanos(2);
        var keys = loads.keyCounts();
        var bytes = loads.byteCounts();
        for (int i = 0; i < 20; i++) {
            for (int slot = 0; slot < HashSlot.COUNT; slot++) {
                loads.set(slot, keys[slot], bytes[slot], shares[slot] * (0.5 + random.nextDouble()));
            }
            assertFalse(run(1));
        }
    }

    @Test
    void newShardGetsSlotsAtTheSecondCheck() {
        split(3);
        assertFalse(run(100));
        slots.add(new BitSet());
        assertFalse(run(1));
        assertTrue(run(1));
        assertEquals(RebalancePolicy.BATCH_SLOTS_MAX, moved);
        run(100);
        assertEquals(HashSlot.COUNT / 4.0, slots.get(3).cardinality(), HashSlot.COUNT / 4.0 * 0.06);
    }

    /// Between CLUSTER MEET and CLUSTER REPLICATE, a new replica is the master of a shard of its own.
    @Test
    void aNewReplicaGetsNoSlotsDuringARebalance() {
        split(3);
        loads.set(0, 1000, 1000, 0.2);
        loads.set(1, 1000, 1000, 0.2);
        assertFalse(run(5));
        assertTrue(run(1));
        slots.add(new BitSet());
        run(1);
        assertEquals(0, slots.get(3).cardinality());
    }

    @Test
    void shardEmptiedByTheOperatorStaysEmpty() {
        split(3);
        run(1);
        slots.get(0).or(slots.get(2));
        slots.get(2).clear();
        run(200);
        assertEquals(0, slots.get(2).cardinality());
        assertEquals(HashSlot.COUNT / 2.0, slots.get(0).cardinality(), HashSlot.COUNT / 2.0 * 0.06);
    }

    @Test
    void oneBatchMovesAboutAHundredMegabytes() {
        split(3);
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            loads.set(slot, 1000, 10_000_000, 0);
        }
        slots.add(new BitSet());
        run(2);
        assertEquals(11, moved);
    }

    /// Moving the slot would make another shard as busy as its current shard.
    @Test
    @Rotates
    void aSlotWithMostOfTheLoadIsNotMoved() {
        split(3);
        loads.set(7, 10_000_000, 10_000_000_000L, 0.9);
        run(200);
        assertTrue(slots.get(0).get(7));
        assertFalse(run(50));
    }

    /// The load repeatedly jumps between two slots. [#run(int)] checks how often each of them moves.
    @Test
    @Needs(TIME)
    void aSlotMovesOnceAnHourAtMost() {
        lookNs = TimeUnit.MINUTES.toNanos(1);
        split(2);
        for (int halfHour = 0; halfHour < 8; halfHour++) {
            loads.set(1, 1000, 1000, halfHour % 2 == 0 ? 0.9 : 0);
            loads.set(2, 1000, 1000, 0.5);
            loads.set(16_000, 1000, 1000, halfHour % 2 == 0 ? 0 : 0.9);
            run(30);
        }
        assertTrue(moved > 0);
    }

    @Test
    void otherSlotsAreChosenAfterAFailedMove() {
        split(1);
        slots.add(new BitSet());
        look();

        var failed = policy.startNextBatch(look(), loads.byteCounts(), nowNs);
        var next = policy.startNextBatch(look(), loads.byteCounts(), nowNs);

        assertTrue(Collections.disjoint(failed, next));
    }

    @Test
    void aShardGetsOnlyTheSlotsForWhichItHasMemory() {
        split(1);
        slots.add(new BitSet());
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            loads.set(slot, 10, 1_000, 0);
        }
        look();
        var plan = look();

        assertEquals(plan, RebalancePolicy.stepsThatFitInMemory(plan, loads.byteCounts(), Map.of("master-0", 0L)));
        assertEquals(
                plan.steps().subList(0, 10),
                RebalancePolicy.stepsThatFitInMemory(plan, loads.byteCounts(), Map.of("master-1", 10_500L))
                        .steps());
    }
}
