package io.redpoll.cli.status;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.terminal.Json;
import io.redpoll.proto.cluster.SlotRanges;
import tools.jackson.databind.node.ObjectNode;

/// A cluster as JSON: its shards with their nodes, slots and number of keys.
public final class ClusterJson {
    private ClusterJson() {}

    public static ObjectNode of(ClusterView view) {
        var root = Json.newObject().put("version", view.map().getVersion()).put("keys", view.totalKeys());
        var shards = root.putArray("shards");
        for (var shard : view.map().getShardsList()) {
            var entry = shards.addObject()
                    .put("id", shard.getId())
                    .put("name", shard.getName())
                    .put("epoch", shard.getEpoch());
            entry.put("master", view.address(shard.getMaster()).displayText());
            var replicas = entry.putArray("replicas");
            shard.getReplicasList().forEach(id -> replicas.add(view.address(id).displayText()));
            entry.put("slots", SlotRanges.countSlots(shard.getSlotsList()));
            var ranges = entry.putArray("ranges");
            shard.getSlotsList()
                    .forEach(range -> ranges.addArray().add(range.getFirst()).add(range.getLast()));
            var master = view.status(shard.getMaster());
            if (master != null) {
                entry.put("keys", master.getKeys());
            }
        }
        return root;
    }
}
