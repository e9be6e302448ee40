package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.testing.Ports;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// A node that was the master of a shard without data becomes a replica in another shard, as after CLUSTER MEET
/// and REPLICATE. The test takes the role of the sentinels.
@Tag("slow")
class ShardChangeTest {
    private static final String FIRST = "1".repeat(40);
    private static final String SECOND = "2".repeat(40);

    @TempDir
    Path directory;

    private final int port = Ports.take();

    @RegisterExtension
    final TestNodes nodes = new TestNodes(() -> directory);

    private TestNode start(String name, int at) {
        return nodes.start(name, at, "--cluster-enabled", "yes", "--appendonly", "yes");
    }

    private static ShardEntry.Builder shard(String id, long epoch, TestNode master) {
        return ShardEntry.newBuilder()
                .setId(id)
                .setName("shard-" + id.charAt(0))
                .setEpoch(epoch)
                .setMaster(master.entry().getId());
    }

    private static ClusterMap.Builder map(int version, TestNode full, TestNode met) {
        return ClusterMap.newBuilder()
                .setVersion(version)
                .addNodes(full.entry())
                .addNodes(met.entry());
    }

    private static ClusterMap apart(TestNode full, TestNode met) {
        return map(1, full, met)
                .addShards(shard(FIRST, 1, full)
                        .addSlots(SlotRange.newBuilder().setFirst(1).setLast(HashSlot.COUNT - 1)))
                .addShards(shard(SECOND, 7, met).addSlots(SlotRange.getDefaultInstance()))
                .build();
    }

    private static ClusterMap together(TestNode full, TestNode met) {
        return map(2, full, met)
                .addShards(shard(FIRST, 1, full)
                        .addReplicas(met.entry().getId())
                        .addSlots(SlotRange.newBuilder().setLast(HashSlot.COUNT - 1)))
                .build();
    }

    private static void promote(TestNode node, int epoch, String shard, ClusterMap map) {
        node.take(map);
        assertTrue(node.promise(epoch, "sentinel/" + shard).getGranted());
        assertTrue(node.promote(epoch, "sentinel/" + shard, map).getPromoted());
    }

    @Test
    void masterWithoutDataBecomesAReplicaElsewhere() {
        var full = start("full", Ports.take());
        var met = start("met", port);
        promote(full, 1, FIRST, apart(full, met));
        promote(met, 7, SECOND, apart(full, met));
        assertEquals("OK", full.call("SET k 1"));

        met.take(together(full, met));
        met.awaitSync(full);
        assertEquals("OK", met.call("READONLY"));
        assertEquals("1", met.call("GET k"));
        assertEquals(FIRST, met.status().getShardId());
        assertEquals(1, met.status().getPromisedEpoch(), "what was promised to the former shard does not count");
    }

    /// The master of its former shard still has the data.
    @Test
    void replicaDropsItsDataToJoinAnotherShard() {
        var full = start("full", Ports.take());
        var other = start("other", Ports.take());
        var replica = start("replica", port);
        var before = map(1, full, other)
                .addNodes(replica.entry())
                .addShards(shard(FIRST, 1, full).addSlots(SlotRange.newBuilder().setLast(HashSlot.COUNT - 2)))
                .addShards(shard(SECOND, 1, other)
                        .addReplicas(replica.entry().getId())
                        .addSlots(SlotRange.newBuilder()
                                .setFirst(HashSlot.COUNT - 1)
                                .setLast(HashSlot.COUNT - 1)));
        promote(full, 1, FIRST, before.build());
        promote(other, 1, SECOND, before.build());
        assertEquals("OK", full.call("SET k 1"));
        var name = "apX"; // a key in the last slot
        assertEquals("OK", other.call("SET " + name + " 1"));
        replica.take(before.build());
        replica.awaitSync(other);

        var after = before.clone().setVersion(2);
        after.getShardsBuilder(0).addReplicas(replica.entry().getId());
        after.getShardsBuilder(1).clearReplicas();
        replica.take(after.build());
        replica.awaitSync(full);
        assertEquals("OK", replica.call("READONLY"));
        assertEquals("1", replica.call("GET k"));
        assertEquals(1, replica.keyspace.keyCount(0));
        assertEquals(FIRST, replica.status().getShardId());
    }

    /// The node's file contains a newer epoch than that of the shard, so an election would prefer this node to nodes
    /// that have the data.
    @Test
    void nodeIsNotCaughtUpBeforeItHasTheNewShardsData() {
        var full = start("full", Ports.take());
        var met = start("met", port);
        promote(met, 7, SECOND, apart(full, met));
        met.take(together(full, met)); // the master of this shard was not promoted, and sends nothing
        assertEquals(Role.REPLICA, met.status().getRole());
        assertEquals(FIRST, met.status().getShardId());
        assertFalse(met.status().getCaughtUp());
        nodes.stop(met);
        assertFalse(start("met", port).status().getCaughtUp(), "after a restart");
    }
}
