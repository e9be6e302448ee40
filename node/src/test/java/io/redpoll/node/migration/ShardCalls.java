package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;

/// Calls of a sentinel to a node, for tests that take the role of the sentinels.
public final class ShardCalls {
    private static final String COORDINATOR = "test";

    private ShardCalls() {}

    /// Makes the node the master of its shard in epoch 1.
    public static void promote(Channel node, ClusterMap map) {
        var shard = ShardGrpc.newBlockingStub(node);
        var nodeId = shard.status(StatusRequest.getDefaultInstance()).getNodeId();
        var own = map.getShardsList().stream()
                .filter(entry -> entry.getMaster().equals(nodeId))
                .findFirst()
                .orElseThrow();
        var promised = shard.promise(PromiseRequest.newBuilder()
                .setShardId(own.getId())
                .setEpoch(1)
                .setCoordinator(COORDINATOR)
                .build());
        var request = LeadRequest.newBuilder()
                .setEpoch(1)
                .setCoordinator(COORDINATOR)
                .setIncarnation(promised.getIncarnation())
                .setPosition(promised.getPosition())
                .setMap(map);
        assertTrue(shard.lead(request.build()).getPromoted());
        awaitInUse(node, map);
    }

    /// Returns when the node uses the map.
    static void use(ManagedChannel node, ClusterMap map) {
        var request = LeadRequest.newBuilder().setMap(map).build();
        assertFalse(ShardGrpc.newBlockingStub(node).lead(request).getPromoted());
        awaitInUse(node, map);
    }

    /// A node with a slow disk answers before it has applied the map.
    private static void awaitInUse(Channel node, ClusterMap map) {
        var request = StatusRequest.newBuilder().setWithMap(true).build();
        Await.until(
                "the node uses the map",
                () -> ShardGrpc.newBlockingStub(node).status(request).getMap().getVersion() >= map.getVersion());
    }
}
