package io.redpoll.sentinel.rebalance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotLoadsReply;
import io.redpoll.proto.rpc.SlotRange;
import java.util.Collections;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LoadHistoryTest {
    private static final int SLOT = 5;
    private static final double FULL = 0.001;

    private final LoadHistory history = new LoadHistory();
    private String master = "one";
    private long measuredUs;
    private long usedUs;

    /// Adds a report that was taken ten seconds after the previous one, and returns the slot's processor share.
    private double look(long morePerSecond, boolean isQuiet) {
        measuredUs += 10_000_000;
        usedUs += 10 * morePerSecond;
        var shard = ShardEntry.newBuilder()
                .setMaster(master)
                .addSlots(SlotRange.newBuilder().setFirst(0).setLast(HashSlot.COUNT - 1))
                .build();
        var figures = Collections.nCopies(HashSlot.COUNT, usedUs);
        var reply = SlotLoadsReply.newBuilder()
                .setMeasuredUs(measuredUs)
                .addAllProcessorUs(figures)
                .addAllKeys(figures)
                .addAllBytes(figures)
                .build();
        return history.updateAndComputeLoads(Map.of(master, LoadHistory.Report.of(shard, reply)), isQuiet)
                .processorShare(SLOT);
    }

    @Test
    void processorTimeIsAnAverageOverSomeMinutes() {
        double share = 0;
        for (int i = 0; i < 100; i++) {
            share = look(500_000, true);
        }
        assertEquals(0.5, share, FULL);
        assertEquals(0.45, look(0, true), FULL);
    }

    /// After a restart, a node counts from zero.
    @Test
    void counterResetDoesNotChangeTheAverage() {
        look(500_000, true);
        double before = look(500_000, true);
        measuredUs = 0;
        usedUs = 0;
        assertEquals(before, look(500_000, true), FULL);
        master = "two";
        assertEquals(before, look(900_000, true), FULL);
    }

    /// Receiving slots uses processor time that is not caused by clients.
    @Test
    void costOfSlotMigrationIsNotCounted() {
        look(0, true);
        assertEquals(0, look(900_000, false), FULL);
        assertEquals(0, look(900_000, true), FULL);
        assertEquals(0, look(0, true), FULL);
    }

    @Test
    void onlyTheValuesOfOwnSlotsAreKept() {
        var shard =
                ShardEntry.newBuilder().addSlots(SlotRanges.range(SLOT, SLOT)).build();
        var figures = LongStream.range(0, HashSlot.COUNT).boxed().toList();
        var reply = SlotLoadsReply.newBuilder().addAllKeys(figures).addAllBytes(figures);
        var report = LoadHistory.Report.of(shard, reply.build());
        assertEquals(1, report.ownedSlotLoads().getBytesCount());
        assertEquals(
                SLOT,
                history.updateAndComputeLoads(Map.of(master, report), true).byteCounts()[SLOT]);
    }
}
