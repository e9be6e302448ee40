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
            long atMs, String shard, String oldMaster, String newMaster, long withoutMasterMs, Loss lostWrites) {}

    /// The writes that a former master undoes when it follows its successor.
    private static final class Loss {
        final String formerMasterId;
        /// The bytes that the node had already undone before this failover, since its start.
        final long undoneBytesBefore;

        /// The bytes undone because of this failover; null until the node follows its successor.
        @Nullable
        Long undoneBytes;

        boolean isFinal;

        Loss(String formerMasterId, long undoneBytesBefore) {
            this.formerMasterId = formerMasterId;
            this.undoneBytesBefore = undoneBytesBefore;
        }

        void updateUndoneBytes(ClusterView view) {
            var status = view.status(formerMasterId);
            isFinal |= status != null && status.getRole() == Role.MASTER;
            if (!isFinal && status != null && status.getLinkUp()) {
                long now = status.getUndoneBytes();
                undoneBytes = now < undoneBytesBefore
                        ? now
                        : now - undoneBytesBefore; // less than before if the node was restarted
            }
        }
    }

    private final Deque<Failover> recentFailovers = new ArrayDeque<>();
    private final Map<String, String> masterByShard = new HashMap<>();
    private final Map<String, Long> undoneBytesByMaster = new HashMap<>();
    private final Map<String, Long> withoutMasterSinceNs = new HashMap<>();

    /// When the shards were last observed; null at first.
    private @Nullable Long lastObservedNs;

    /// Compares the cluster with its last state.
    ///
    /// @param nowMs the current time in milliseconds since 1970
    /// @param nowNs the current time by the monotonic clock
    void detectFailovers(ClusterView view, long nowMs, long nowNs) {
        long beforeNs = lastObservedNs == null ? nowNs : lastObservedNs;
        lastObservedNs = nowNs;
        for (var shard : view.map().getShardsList()) {
            var master = view.status(shard.getMaster());
            if (master == null || master.getRole() != Role.MASTER) {
                withoutMasterSinceNs.putIfAbsent(shard.getId(), beforeNs);
                continue;
            }
            var since = withoutMasterSinceNs.remove(shard.getId());
            var former = masterByShard.put(shard.getId(), shard.getMaster());
            undoneBytesByMaster.put(shard.getMaster(), master.getUndoneBytes());
            if (former != null && !former.equals(shard.getMaster())) {
                recentFailovers.addFirst(new Failover(
                        nowMs,
                        shard.getName(),
                        view.address(former).displayText(),
                        view.address(shard.getMaster()).displayText(),
                        TimeUnit.NANOSECONDS.toMillis(nowNs - (since == null ? beforeNs : since)),
                        new Loss(former, undoneBytesByMaster.getOrDefault(former, 0L))));
                if (recentFailovers.size() > RECENT_FAILOVERS_MAX) {
                    recentFailovers.removeLast();
                }
            }
        }
        recentFailovers.forEach(failover -> failover.lostWrites.updateUndoneBytes(view));
    }

    ArrayNode toJson() {
        var list = Json.newObject().putArray("failovers");
        for (var each : recentFailovers) {
            var entry = list.addObject()
                    .put("at", each.atMs)
                    .put("shard", each.shard)
                    .put("from", each.oldMaster)
                    .put("to", each.newMaster)
                    .put("withoutMasterMs", each.withoutMasterMs);
            if (each.lostWrites.undoneBytes != null) {
                entry.put("undoneBytes", each.lostWrites.undoneBytes);
            }
        }
        return list;
    }
}
