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
    private static final int COUNT_MAX = 20;

    private record Failover(long atMs, String shard, String from, String to, long withoutMasterMs, Loss loss) {}

    /// The writes that a former master undoes when it follows its successor.
    private static final class Loss {
        final String node;
        /// The bytes that the node had already undone before this failover, since its start.
        final long before;

        /// The bytes undone because of this failover; null until the node follows its successor.
        @Nullable
        Long bytes;

        boolean isFinal;

        Loss(String node, long before) {
            this.node = node;
            this.before = before;
        }

        void observe(ClusterView view) {
            var status = view.status(node);
            isFinal |= status != null && status.getRole() == Role.MASTER;
            if (!isFinal && status != null && status.getLinkUp()) {
                long now = status.getUndoneBytes();
                bytes = now < before ? now : now - before; // less than before if the node was restarted
            }
        }
    }

    private final Deque<Failover> latest = new ArrayDeque<>();
    private final Map<String, String> masters = new HashMap<>();
    private final Map<String, Long> undoneByMaster = new HashMap<>();
    private final Map<String, Long> withoutMasterSinceNs = new HashMap<>();

    /// When the shards were last observed; null at first.
    private @Nullable Long lastNs;

    /// Compares the cluster with its last state.
    ///
    /// @param nowMs the current time in milliseconds since 1970
    /// @param nowNs the current time by the monotonic clock
    void observe(ClusterView view, long nowMs, long nowNs) {
        long beforeNs = lastNs == null ? nowNs : lastNs;
        lastNs = nowNs;
        for (var shard : view.map().getShardsList()) {
            var master = view.status(shard.getMaster());
            if (master == null || master.getRole() != Role.MASTER) {
                withoutMasterSinceNs.putIfAbsent(shard.getId(), beforeNs);
                continue;
            }
            var since = withoutMasterSinceNs.remove(shard.getId());
            var former = masters.put(shard.getId(), shard.getMaster());
            undoneByMaster.put(shard.getMaster(), master.getUndoneBytes());
            if (former != null && !former.equals(shard.getMaster())) {
                latest.addFirst(new Failover(
                        nowMs,
                        shard.getName(),
                        view.address(former).displayText(),
                        view.address(shard.getMaster()).displayText(),
                        TimeUnit.NANOSECONDS.toMillis(nowNs - (since == null ? beforeNs : since)),
                        new Loss(former, undoneByMaster.getOrDefault(former, 0L))));
                if (latest.size() > COUNT_MAX) {
                    latest.removeLast();
                }
            }
        }
        latest.forEach(failover -> failover.loss.observe(view));
    }

    ArrayNode json() {
        var list = Json.object().putArray("failovers");
        for (var each : latest) {
            var entry = list.addObject()
                    .put("at", each.atMs)
                    .put("shard", each.shard)
                    .put("from", each.from)
                    .put("to", each.to)
                    .put("withoutMasterMs", each.withoutMasterMs);
            if (each.loss.bytes != null) {
                entry.put("undoneBytes", each.loss.bytes);
            }
        }
        return list;
    }
}
