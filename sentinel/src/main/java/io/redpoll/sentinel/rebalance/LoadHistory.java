package io.redpoll.sentinel.rebalance;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotLoads;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotLoadsReply;
import io.redpoll.proto.rpc.SlotRange;
import java.util.List;
import java.util.Map;

/// The load of the slots over time, as their masters report it. Used by one thread.
///
/// Keys and bytes are the last reported values. Processor time is a moving average over a few minutes, for each
/// slot, so that it continues when a slot moves.
final class LoadHistory {
    /// The weight of a new value in the average.
    private static final double SMOOTHING_FACTOR = 0.1;

    private final double[] cpuShareBySlot = new double[HashSlot.COUNT];

    /// The last report of each node, by node id.
    private Map<String, Report> lastReports = Map.of();

    private boolean wasFreeOfMigrations;

    /// The part of a master's reply that is about its own slots. Whole replies of 100 masters would take 40 MB.
    ///
    /// @param ownLoads has one value for each of `slots`, or none
    record Report(List<SlotRange> slots, SlotLoadsReply ownLoads) {
        static final Report NONE = new Report(List.of(), SlotLoadsReply.getDefaultInstance());

        static Report of(ShardEntry shard, SlotLoadsReply reply) {
            var own = SlotLoadsReply.newBuilder()
                    .setModeValue(reply.getModeValue())
                    .setMigrating(reply.getMigrating())
                    .setMeasuredUs(reply.getMeasuredUs());
            if (reply.hasRoomBytes()) {
                own.setRoomBytes(reply.getRoomBytes());
            }
            SlotRanges.of(shard.getSlotsList()).stream().forEach(slot -> {
                if (reply.getKeysCount() == HashSlot.COUNT && reply.getBytesCount() == HashSlot.COUNT) {
                    own.addKeys(reply.getKeys(slot)).addBytes(reply.getBytes(slot));
                }
                if (reply.getProcessorUsCount() == HashSlot.COUNT) {
                    own.addProcessorUs(reply.getProcessorUs(slot));
                }
            });
            return new Report(shard.getSlotsList(), own.build());
        }
    }

    /// Adds the reports of the masters of all shards.
    ///
    /// @param reports by node id
    /// @param isQuiet false while slots are moving, because receiving keys uses processor time that is not caused
    ///     by clients
    SlotLoads addReports(Map<String, Report> reports, boolean isQuiet) {
        var loads = new SlotLoads();
        reports.forEach((master, report) -> {
            var former = lastReports.getOrDefault(master, Report.NONE);
            var now = report.ownLoads();
            var before = former.ownLoads();
            long tookUs = now.getMeasuredUs() - before.getMeasuredUs();
            boolean isMeasured = isQuiet
                    && wasFreeOfMigrations
                    && tookUs > 0
                    && now.getProcessorUsCount() > 0
                    && before.getProcessorUsCount() > 0
                    && report.slots().equals(former.slots());
            boolean isKnown = now.getKeysCount() > 0;
            int[] slots = SlotRanges.of(report.slots()).stream().toArray();
            for (int i = 0; i < slots.length; i++) {
                int slot = slots[i];
                if (isMeasured) {
                    double share = Math.max(0, now.getProcessorUs(i) - before.getProcessorUs(i)) / (double) tookUs;
                    cpuShareBySlot[slot] += SMOOTHING_FACTOR * (share - cpuShareBySlot[slot]);
                }
                loads.set(slot, isKnown ? now.getKeys(i) : 0, isKnown ? now.getBytes(i) : 0, cpuShareBySlot[slot]);
            }
        });
        lastReports = Map.copyOf(reports);
        wasFreeOfMigrations = isQuiet;
        return loads;
    }
}
