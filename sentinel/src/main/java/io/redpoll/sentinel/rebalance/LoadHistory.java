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
    private Map<String, Report> lastReportByMasterId = Map.of();

    private boolean wasFreeOfMigrations;

    /// The part of a master's reply that is about its own slots. Whole replies of 100 masters would take 40 MB.
    ///
    /// @param ownedSlotLoads has one value for each of `slots`, or none
    record Report(List<SlotRange> slots, SlotLoadsReply ownedSlotLoads) {
        static final Report NONE = new Report(List.of(), SlotLoadsReply.getDefaultInstance());

        static Report of(ShardEntry shard, SlotLoadsReply reply) {
            var ownedSlotLoads = SlotLoadsReply.newBuilder()
                    .setModeValue(reply.getModeValue())
                    .setMigrating(reply.getMigrating())
                    .setMeasuredUs(reply.getMeasuredUs());
            if (reply.hasRoomBytes()) {
                ownedSlotLoads.setRoomBytes(reply.getRoomBytes());
            }
            SlotRanges.of(shard.getSlotsList()).stream().forEach(slot -> {
                if (reply.getKeysCount() == HashSlot.COUNT && reply.getBytesCount() == HashSlot.COUNT) {
                    ownedSlotLoads.addKeys(reply.getKeys(slot)).addBytes(reply.getBytes(slot));
                }
                if (reply.getProcessorUsCount() == HashSlot.COUNT) {
                    ownedSlotLoads.addProcessorUs(reply.getProcessorUs(slot));
                }
            });
            return new Report(shard.getSlotsList(), ownedSlotLoads.build());
        }
    }

    /// Adds the reports of the masters of all shards.
    ///
    /// @param reports by node id
    /// @param isFreeOfMigrations false while slots are moving, because receiving keys uses processor time that is
    ///     not caused by clients
    SlotLoads updateAndComputeLoads(Map<String, Report> reports, boolean isFreeOfMigrations) {
        var loads = new SlotLoads();
        reports.forEach((master, report) -> {
            var previousReport = lastReportByMasterId.getOrDefault(master, Report.NONE);
            var currentLoads = report.ownedSlotLoads();
            var previousLoads = previousReport.ownedSlotLoads();
            long elapsedUs = currentLoads.getMeasuredUs() - previousLoads.getMeasuredUs();
            boolean hasValidCpuSample = isFreeOfMigrations
                    && wasFreeOfMigrations
                    && elapsedUs > 0
                    && currentLoads.getProcessorUsCount() > 0
                    && previousLoads.getProcessorUsCount() > 0
                    && report.slots().equals(previousReport.slots());
            boolean hasKeyCounts = currentLoads.getKeysCount() > 0;
            int[] slots = SlotRanges.of(report.slots()).stream().toArray();
            for (int i = 0; i < slots.length; i++) {
                int slot = slots[i];
                if (hasValidCpuSample) {
                    double cpuShare = Math.max(0, currentLoads.getProcessorUs(i) - previousLoads.getProcessorUs(i))
                            / (double) elapsedUs;
                    cpuShareBySlot[slot] += SMOOTHING_FACTOR * (cpuShare - cpuShareBySlot[slot]);
                }
                loads.set(
                        slot,
                        hasKeyCounts ? currentLoads.getKeys(i) : 0,
                        hasKeyCounts ? currentLoads.getBytes(i) : 0,
                        cpuShareBySlot[slot]);
            }
        });
        lastReportByMasterId = Map.copyOf(reports);
        wasFreeOfMigrations = isFreeOfMigrations;
        return loads;
    }
}
