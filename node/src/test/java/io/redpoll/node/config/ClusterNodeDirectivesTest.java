package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.node.bus.FakeControl;
import io.redpoll.node.migration.ShardCalls;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.RebalanceMode;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotBalanceGrpc;
import io.redpoll.proto.rpc.SlotLoadsRequest;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The effects of CONFIG SET on a node of a cluster. A fake sentinel puts into the map what the node announces.
@Tag("slow")
class ClusterNodeDirectivesTest {
    private static final NodeEntry OTHER = NodeEntry.newBuilder()
            .setId("1".repeat(40))
            .setHost("127.0.0.1")
            .setHostname("other.example")
            .setPort(1)
            .setPeerPort(1)
            .build();

    private FakeControl sentinel;
    private ProbedNode node;
    private int mapVersion;

    @BeforeEach
    void startNode() throws IOException {
        int port = Ports.take(1);
        sentinel = new FakeControl(port);
        node = new ProbedNode("--cluster-enabled yes --cluster-node-timeout 0 --cluster-sentinels 127.0.0.1:" + port);
        var map = sendMapOnceAnnounced(_ -> true);
        node.call(channel -> {
            ShardCalls.promote(channel, map);
            return true;
        });
        node.awaitReplyHas("+OK", "SET b v");
    }

    @AfterEach
    void closeNode() throws IOException {
        node.close();
        sentinel.close();
    }

    /// The node gets the slot of the key `b`, the other node that of `a`, and the last slot has no owner.
    private ClusterMap sendMapOnceAnnounced(Predicate<NodeEntry> isExpected) {
        var own = Await.resultOf(
                "the announcement",
                () -> sentinel.announced().values().stream()
                        .filter(isExpected)
                        .findFirst()
                        .orElseThrow());
        var map = ClusterMap.newBuilder()
                .setVersion(++mapVersion)
                .addNodes(own)
                .addNodes(OTHER)
                .addShards(shard("2", own, 0, 9999))
                .addShards(shard("3", OTHER, 10_000, 16_382))
                .build();
        sentinel.send(map);
        return map;
    }

    private static ShardEntry.Builder shard(String digit, NodeEntry master, int firstSlot, int lastSlot) {
        return ShardEntry.newBuilder()
                .setId(digit.repeat(40))
                .setMaster(master.getId())
                .setEpoch(1)
                .addSlots(SlotRange.newBuilder().setFirst(firstSlot).setLast(lastSlot));
    }

    @Test
    @EffectOf({
        "cluster-announce-ip",
        "cluster-announce-port",
        "cluster-announce-tls-port",
        "cluster-announce-bus-port",
        "cluster-announce-hostname",
        "cluster-announce-client-ip",
        "cluster-announce-client-port",
        "cluster-announce-client-tls-port"
    })
    void clientsGetTheAnnouncedAddresses() throws IOException {
        node.set("cluster-announce-ip 192.0.2.1 cluster-announce-port 1001 cluster-announce-tls-port 1002");
        node.set("cluster-announce-bus-port 1003 cluster-announce-hostname own.example");
        sendMapOnceAnnounced(own -> own.getBusPort() == 1003);
        node.awaitReplyHas("192.0.2.1:1001@1003,own.example", "CLUSTER NODES");
        node.assertReplyHas("$tls-port, :1002", "CLUSTER SHARDS");
        assertEquals("192.0.2.1", node.status().getHost());

        node.set(
                "cluster-announce-client-ip 192.0.2.2 cluster-announce-client-port 2001 cluster-announce-client-tls-port 2002");
        sendMapOnceAnnounced(NodeEntry::hasClientAddress);
        node.awaitReplyHas("192.0.2.2:2001@", "CLUSTER NODES");
        node.assertReplyHas("$tls-port, :2002", "CLUSTER SHARDS");

        node.set("cluster-announce-ip \"\" cluster-announce-port 0");
        sendMapOnceAnnounced(own -> own.getHost().equals("127.0.0.1") && own.getPort() == node.port());
    }

    @Test
    @EffectOf({"cluster-preferred-endpoint-type", "cluster-slot-stats-enabled"})
    void repliesChange() throws IOException {
        node.assertReplyHas(" 127.0.0.1:1", "GET a");
        node.set("cluster-preferred-endpoint-type hostname");
        node.assertReplyHas(" other.example:1", "GET a");

        assertFalse(node.ask("CLUSTER SLOT-STATS SLOTSRANGE 0 0").contains("cpu-usec"));
        node.set("cluster-slot-stats-enabled yes");
        node.assertReplyHas("cpu-usec", "CLUSTER SLOT-STATS SLOTSRANGE 0 0");
    }

    @Test
    @EffectOf({"cluster-require-full-coverage", "cluster-allow-reads-when-down", "cluster-allow-pubsubshard-when-down"})
    void incompleteClusterRefusesMoreAndMore() throws IOException {
        node.set("cluster-require-full-coverage yes");
        node.assertReplyHas("-CLUSTERDOWN", "SET b v");

        assertEquals("$v", node.ask("GET b"));
        node.set("cluster-allow-reads-when-down no");
        node.assertReplyHas("-CLUSTERDOWN", "GET b");

        assertEquals(":0", node.ask("SPUBLISH b m"));
        node.set("cluster-allow-pubsubshard-when-down no");
        node.assertReplyHas("-CLUSTERDOWN", "SPUBLISH b m");
    }

    /// The tests of the sentinels show what they do with these fields.
    @Test
    @EffectOf({"cluster-node-timeout", "cluster-replica-no-failover", "cluster-auto-rebalance"})
    void sentinelsAreTold() throws IOException {
        node.set("cluster-node-timeout 7000 cluster-replica-no-failover yes cluster-auto-rebalance advise");

        Await.until(
                "the timeout is announced",
                () -> sentinel.announced().values().stream().anyMatch(own -> own.getNodeTimeoutMs() == 7000));
        assertEquals(0, node.status().getReplicaPriority());
        var loads = node.call(
                channel -> SlotBalanceGrpc.newBlockingStub(channel).loads(SlotLoadsRequest.getDefaultInstance()));
        assertEquals(RebalanceMode.ADVISE, loads.getMode());
    }
}
