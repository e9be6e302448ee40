package io.redpoll.sentinel.control;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.config.NewClusterSize;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NewShardsTest {
    private static final int PORT = 6379;

    private final List<NodeEntry> nodes = new ArrayList<>();

    private void add(String host, int port) {
        nodes.add(NodeEntry.newBuilder().setHost(host).setPort(port).build());
    }

    private void addToShard(int shard, String host) {
        nodes.add(NodeEntry.newBuilder()
                .setHost(host)
                .setPort(PORT)
                .setShard(shard)
                .build());
    }

    /// The nodes of each shard as `master replica … slots`.
    private List<String> create(int shards, int replicas) {
        var layout = new NewShards(new NewClusterSize(shards, replicas), nodes);
        assertEquals("", layout.describeMissingNodes());
        return layout.toCreateRequest().getShardsList().stream()
                .map(shard -> shard.getMaster().getHost() + " "
                        + String.join(
                                " ",
                                shard.getReplicasList().stream()
                                        .map(NodeEntry::getHost)
                                        .toList())
                        + " " + SlotRanges.format(shard.getSlotsList()))
                .toList();
    }

    @Test
    void nodesBelongToTheShardsThatTheyName() {
        addToShard(1, "shard-1-1");
        addToShard(0, "shard-0-1");
        addToShard(1, "shard-1-0");
        addToShard(0, "shard-0-0");
        assertEquals(List.of("shard-0-0 shard-0-1 0-8191", "shard-1-0 shard-1-1 8192-16383"), create(2, 1));
    }

    @Test
    void unassignedNodesFillShardsOnOtherHosts() {
        add("a", PORT + 1);
        addToShard(1, "c");
        add("a", PORT);
        add("b", PORT);
        assertEquals(List.of("a b 0-8191", "c a 8192-16383"), create(2, 1));
    }

    @Test
    void missingNodesAreCountedForEachShard() {
        addToShard(0, "a");
        addToShard(0, "b");
        addToShard(1, "c");
        assertEquals(
                "shard 1 has 1 of 2 nodes, shard 2 has 0 of 2 nodes",
                new NewShards(new NewClusterSize(3, 1), nodes).describeMissingNodes());
    }

    @Test
    void nodeWithANegativeShardIsIgnored() {
        addToShard(-1, "a");
        assertEquals("shard 0 has 0 of 1 nodes", new NewShards(new NewClusterSize(1, 0), nodes).describeMissingNodes());
    }
}
