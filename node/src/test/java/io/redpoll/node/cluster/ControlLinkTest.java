package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestPeer;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.node.config.HostAndPort;
import io.redpoll.node.journal.Disk;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What a node does with its saved map and with requests after a restart.
class ControlLinkTest {
    private static final String SELF = "a".repeat(40);
    private static final String OTHER = "b".repeat(40);

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"127.0.0.1, 127.0.0.1", "no such host, 10.1.2.3"})
    void itTakesItsAddressTowardsOthersOrTheFormerOne(String other, String expected) throws IOException {
        new MapFile(directory)
                .write(ClusterMap.newBuilder()
                        .setVersion(1)
                        .addNodes(NodeEntry.newBuilder().setId(SELF).setHost("10.1.2.3"))
                        .addNodes(NodeEntry.newBuilder()
                                .setId(OTHER)
                                .setHost(other)
                                .setPort(1))
                        .build());
        try (var executor = Executors.newSingleThreadScheduledExecutor();
                var link = link(new ServingState(true, SELF), List.of(), executor)) {
            link.start();
            assertEquals(expected, link.self().getHost());
        }
    }

    private ControlLink link(ServingState state, List<HostAndPort> sentinels, ScheduledExecutorService executor) {
        return new ControlLink(
                state,
                NodeEntry.newBuilder().setId(SELF).build(),
                sentinels,
                PeerChannels.anonymous(),
                directory,
                executor);
    }

    @Test
    void aRequestWaitsForTheFirstConnection() throws IOException {
        int port = Ports.take(1);
        try (var sentinel = new FakeControl(port);
                var executor = Executors.newSingleThreadScheduledExecutor();
                var link = link(new ServingState(true, SELF), List.of(new HostAndPort("127.0.0.1", port)), executor)) {
            sentinel.onProposal(
                    proposal -> ProposalReply.newBuilder().setAccepted(true).build());
            sentinel.onHandOver(
                    request -> HandOverReply.newBuilder().setDone(true).build());
            var requested = new CompletableFuture<Boolean>();
            executor.execute(requested::join);
            link.start();

            var proposed = link.propose(Proposal.getDefaultInstance());
            var handedOver = link.handOver(HandOverRequest.getDefaultInstance());
            requested.complete(true);

            assertTrue(proposed.join().getAccepted());
            assertTrue(handedOver.join().getDone());
        }
    }

    /// If the new sentinels got that map, they would elect masters in the former cluster, too.
    @Test
    void newSentinelsDoNotGetTheMapOfAClusterThatTheNodeHasLeft() throws IOException {
        var node = NodeEntry.newBuilder().setId(OTHER).setHost("127.0.0.1").setPort(1);
        new MapFile(directory)
                .write(ClusterMap.newBuilder().setVersion(300).addNodes(node).build());
        var state = new ServingState(true, SELF);
        int port = Ports.take(1);
        try (var sentinel = new FakeControl(port);
                var executor = Executors.newSingleThreadScheduledExecutor();
                var link = link(state, List.of(new HostAndPort("127.0.0.1", port)), executor)) {
            link.start();
            Await.until("it is connected", () -> sentinel.announced().containsKey(SELF));
            sentinel.send(ClusterMap.newBuilder().setVersion(1).build());
            Await.until("it uses the new map", () -> state.slots().version() == 1);
            assertEquals(List.of(), sentinel.offered());
        }
    }

    @Test
    void invalidMapsDoNotPreventARestart() throws IOException {
        try (var node = startNode();
                var peer = new TestPeer(node.port())) {
            var map = ClusterMap.newBuilder()
                    .setVersion(1)
                    .addNodes(NodeEntry.newBuilder().setId(OTHER))
                    .setUsers(ClusterUsers.newBuilder().setVersion(1).addUsers("default nonsense"));
            var _ = peer.shard().lead(LeadRequest.newBuilder().setMap(map).build());
            map.setVersion(2).addShards(ShardEntry.newBuilder().addSlots(SlotRanges.range(0, 20_000)));
            var _ = peer.shard().lead(LeadRequest.newBuilder().setMap(map).build());
        }
        startNode().close();
    }

    private Node startNode() throws IOException {
        return TestServers.start(Disk.system(), directory, _ -> {}, "--cluster-enabled", "yes");
    }

    @Test
    void mapWithARepeatedNodeIsNotUsed() {
        var state = new ServingState(true, SELF);
        var node = NodeEntry.newBuilder().setId(OTHER);
        try (var executor = Executors.newSingleThreadScheduledExecutor();
                var link = link(state, List.of(), executor)) {
            link.takeNow(ClusterMap.newBuilder()
                    .setVersion(1)
                    .addNodes(node)
                    .addNodes(node)
                    .build());
            assertEquals(0, state.slots().version());
        }
    }
}
