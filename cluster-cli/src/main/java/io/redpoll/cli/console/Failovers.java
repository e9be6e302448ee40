package io.redpoll.cli.console;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.terminal.Json;
import io.redpoll.proto.rpc.Role;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ArrayNode;

/// The failovers that the console has seen since it began to poll, each with an upper bound on the time for which the
/// shard had no master.
final class Failovers {
    private static final int RECENT_FAILOVERS_MAX = 20;

    private record Failover(
            long detectedAtMs,
            String shardName,
            String oldMaster,
            String newMaster,
            long downtimeMs,
            Loss lostWrites) {}

    /// The writes that a former master undoes when it follows its successor.
    private static final class Loss {
        final String formerMasterId;
        /// The bytes that the node had already undone before this failover, since its start.
        final long rolledBackBytesBeforeFailover;

        /// The bytes undone because of this failover; null until the node follows its successor.
        @Nullable
        Long rolledBackBytes;

        boolean isMeasurementFinal;

        Loss(String formerMasterId, long rolledBackBytesBeforeFailover) {
            this.formerMasterId = formerMasterId;
            this.rolledBackBytesBeforeFailover = rolledBackBytesBeforeFailover;
        }

        void updateRolledBackBytes(ClusterView view) {
            var status = view.status(formerMasterId);
            isMeasurementFinal |= status != null && status.getRole() == Role.MASTER;
            if (!isMeasurementFinal && status != null && status.getLinkUp()) {
                long totalRolledBackBytes = status.getUndoneBytes();
                rolledBackBytes = totalRolledBackBytes < rolledBackBytesBeforeFailover
                        ? totalRolledBackBytes
                        : totalRolledBackBytes
                                - rolledBackBytesBeforeFailover; // less than before if the node was restarted
            }
        }
    }

    private final Deque<Failover> recentFailovers = new ArrayDeque<>();
    private final Map<String, String> masterIdByShardId = new HashMap<>();
    private final Map<String, Long> rolledBackBytesByMasterId = new HashMap<>();
    private final Map<String, Long> masterLostAtNsByShardId = new HashMap<>();

    /// When the shards were last observed; null at first.
    private @Nullable Long lastObservedNs;

    /// Compares the cluster with its last state.
    ///
    /// @param nowMs the current time in milliseconds since 1970
    /// @param nowNs the current time by the monotonic clock
    void detectFailovers(ClusterView view, long nowMs, long nowNs) {
        long previousPollNs = lastObservedNs == null ? nowNs : lastObservedNs;
        lastObservedNs = nowNs;
        for (var shard : view.map().getShardsList()) {
            var masterStatus = view.status(shard.getMaster());
            if (masterStatus == null || masterStatus.getRole() != Role.MASTER) {
                masterLostAtNsByShardId.putIfAbsent(shard.getId(), previousPollNs);
                continue;
            }
            var masterLostAtNs = masterLostAtNsByShardId.remove(shard.getId());
            var formerMasterId = masterIdByShardId.put(shard.getId(), shard.getMaster());
            rolledBackBytesByMasterId.put(shard.getMaster(), masterStatus.getUndoneBytes());
            if (formerMasterId != null && !formerMasterId.equals(shard.getMaster())) {
                recentFailovers.addFirst(new Failover(
                        nowMs,
                        shard.getName(),
                        view.address(formerMasterId).displayText(),
                        view.address(shard.getMaster()).displayText(),
                        TimeUnit.NANOSECONDS.toMillis(
                                nowNs - (masterLostAtNs == null ? previousPollNs : masterLostAtNs)),
                        new Loss(formerMasterId, rolledBackBytesByMasterId.getOrDefault(formerMasterId, 0L))));
                if (recentFailovers.size() > RECENT_FAILOVERS_MAX) {
                    recentFailovers.removeLast();
                }
            }
        }
        recentFailovers.forEach(failover -> failover.lostWrites.updateRolledBackBytes(view));
    }

    ArrayNode toJson() {
        var list = Json.newObject().putArray("failovers");
        for (var failover : recentFailovers) {
            var entry = list.addObject()
                    .put("at", failover.detectedAtMs)
                    .put("shard", failover.shardName)
                    .put("from", failover.oldMaster)
                    .put("to", failover.newMaster)
                    .put("withoutMasterMs", failover.downtimeMs);
            if (failover.lostWrites.rolledBackBytes != null) {
                entry.put("undoneBytes", failover.lostWrites.rolledBackBytes);
            }
        }
        return list;
    }
}
