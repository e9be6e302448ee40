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
            var shardJson = shards.addObject()
                    .put("id", shard.getId())
                    .put("name", shard.getName())
                    .put("epoch", shard.getEpoch());
            shardJson.put("master", view.address(shard.getMaster()).displayText());
            var replicas = shardJson.putArray("replicas");
            shard.getReplicasList().forEach(id -> replicas.add(view.address(id).displayText()));
            shardJson.put("slots", SlotRanges.countSlots(shard.getSlotsList()));
            var ranges = shardJson.putArray("ranges");
            shard.getSlotsList()
                    .forEach(range -> ranges.addArray().add(range.getFirst()).add(range.getLast()));
            var masterStatus = view.status(shard.getMaster());
            if (masterStatus != null) {
                shardJson.put("keys", masterStatus.getKeys());
            }
        }
        return root;
    }
}
