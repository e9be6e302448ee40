package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.grpc.StatusRuntimeException;
import io.redpoll.node.Node;
import io.redpoll.node.TestPeer;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.server.LogWatch;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.MapCheck;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.HostRequest;
import io.redpoll.proto.rpc.JoinRequest;
import io.redpoll.proto.rpc.JoiningGrpc;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.stream.Stream;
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
    void nodeAnnouncesItsOutgoingAddressOrItsFormerOne(String other, String expected) throws IOException {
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
            assertEquals(expected, link.ownNode().getHost());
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
    void requestWaitsForTheFirstConnection() throws IOException {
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
            var handedOver = link.handOverShard(HandOverRequest.getDefaultInstance());
            requested.complete(true);

            assertTrue(proposed.join().getAccepted());
            assertTrue(handedOver.join().getDone());
        }
    }

    /// If the new sentinels got that map, they would elect masters in the former cluster, too.
    @Test
    void newSentinelsDoNotGetTheFormerClustersMap() throws IOException {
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
            Await.until("it uses the new map", () -> state.slotMap().version() == 1);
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

    @Test
    void mapWithAnAddresslessSentinelNodeIsApplied() throws IOException {
        try (var log = new LogWatch();
                var node = TestServers.startEverywhere("--cluster-enabled", "yes");
                var client = new RespClient(node.port());
                var peer = new TestPeer(node.port())) {
            var id = client.ask("CLUSTER MYID").substring(1);
            var map = ClusterMap.newBuilder()
                    .setVersion(1)
                    .addNodes(NodeEntry.newBuilder().setId(id))
                    .addSentinels(SentinelEntry.newBuilder()
                            .setId(id)
                            .setHost("127.0.0.1")
                            .setPort(1));

            var _ = peer.shard().lead(LeadRequest.newBuilder().setMap(map).build());

            assertFalse(log.text().contains("Cannot apply cluster map"), log.text());
        }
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
            link.applyMapAndWait(ClusterMap.newBuilder()
                    .setVersion(1)
                    .addNodes(node)
                    .addNodes(node)
                    .build());
            assertEquals(0, state.slotMap().version());
        }
    }

    @Test
    void onlyTheNewestMapOfManyRepliesIsQueued() {
        var state = new ServingState(true, SELF);
        try (var executor = Executors.newSingleThreadScheduledExecutor();
                var link = link(state, List.of(), executor)) {
            var versions = new CopyOnWriteArrayList<Long>();
            link.addMapListener(map -> versions.add(map.version()));
            var replied = new CompletableFuture<Boolean>();
            executor.execute(replied::join);

            var replies = Stream.of(1, 3, 2)
                    .map(version -> ProposalReply.newBuilder()
                            .setMap(ClusterMap.newBuilder().setVersion(version)))
                    .map(reply -> link.applyMapFromReply(reply.build()))
                    .toList();
            replied.complete(true);

            replies.forEach(reply -> assertEquals(3, reply.join().getMap().getVersion()));
            assertEquals(List.of(3L), versions);
        }
    }

    @Test
    void largeEntriesOfAMapAreRefused() {
        var text = "x".repeat(10_000);
        var unknown = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build());
        var range = SlotRanges.range(0, 0).toBuilder().setUnknownFields(unknown.build());
        var maps = List.of(
                ClusterMap.newBuilder().addNodes(NodeEntry.newBuilder().setHostname(text)),
                ClusterMap.newBuilder().addShards(ShardEntry.newBuilder().setMaster("x".repeat(500))),
                ClusterMap.newBuilder().addShards(ShardEntry.newBuilder().setName(text)),
                ClusterMap.newBuilder().addShards(ShardEntry.newBuilder().setReportedId(text)),
                ClusterMap.newBuilder().addShards(ShardEntry.newBuilder().addSlots(range)),
                ClusterMap.newBuilder().addSentinels(SentinelEntry.newBuilder().setHost(text)),
                ClusterMap.newBuilder().addMoves(SlotMove.newBuilder().setTarget(text)),
                ClusterMap.newBuilder().addTransfers(SlotTransfer.newBuilder().setTarget(text)));

        maps.forEach(map ->
                assertThrows(IllegalArgumentException.class, () -> MapCheck.validateAndEstimateHeapBytes(map.build())));
    }

    @Test
    void mapWithTooManyShardsIsRefused() {
        var shard = ShardEntry.newBuilder().setId("a").build();
        int count = (int) (HeapBudget.COMMANDS.bytesMax() / (8 << 10));
        var map = ClusterMap.newBuilder().addAllShards(Collections.nCopies(count, shard));

        assertThrows(IllegalArgumentException.class, () -> MapCheck.validateAndEstimateHeapBytes(map.build()));
    }

    @Test
    void mapWithMoreRangesThanSlotsIsRefused() {
        var shard = ShardEntry.newBuilder().addAllSlots(Collections.nCopies(9_000, SlotRanges.range(0, 0)));
        var map = ClusterMap.newBuilder().addShards(shard.setId("a"));
        MapCheck.validateAndEstimateHeapBytes(map.build());

        map.addShards(shard.setId("b"));

        assertThrows(IllegalArgumentException.class, () -> MapCheck.validateAndEstimateHeapBytes(map.build()));
    }

    @Test
    void emptySlotMarkIsClearedWhenItsMigrationEnds() {
        var state = new ServingState(true, SELF);
        var move = SlotMove.getDefaultInstance();
        var moving = new SlotMap(ClusterMap.newBuilder().addMoves(move).build(), SELF);
        state.markMovingSlotEmpty(move);
        state.setSlotMap(moving);
        assertTrue(state.isMovingSlotEmpty(0));

        state.setSlotMap(SlotMap.empty(SELF));
        state.setSlotMap(moving);

        assertFalse(state.isMovingSlotEmpty(0));
    }

    @Test
    void sentinelsThatFailRepeatedlyShareOneTimer() {
        var executor = new ScheduledThreadPoolExecutor(1);
        var done = new CompletableFuture<Boolean>();
        executor.execute(done::join);
        try (var link = link(new ServingState(true, SELF), List.of(), executor);
                var server = new PeerServer(1);
                var tls = new TlsContext();
                var hosting = new SentinelHosting(
                        link, directory, server, PeerChannels.anonymous(), tls, () -> 0, executor)) {
            for (int i = 0; i < 10; i++) {
                var map = ClusterMap.newBuilder()
                        .addNodes(NodeEntry.newBuilder().setId("n" + i).setFailing(true))
                        .addSentinels(SentinelEntry.newBuilder().setId("n" + i));
                hosting.onMapChanged(new SlotMap(map.build(), SELF));
            }

            assertTrue(executor.getQueue().size() <= 2);
        } finally {
            executor.shutdownNow();
            done.complete(true);
        }
    }

    @Test
    void groupOfTooManySentinelsIsNotJoined() throws IOException {
        try (var node = startNode();
                var peer = new TestPeer(node.port())) {
            var request = HostRequest.newBuilder()
                    .addAllOthers(Collections.nCopies(1_000, SentinelEntry.getDefaultInstance()));

            var refusal = assertThrows(
                    StatusRuntimeException.class,
                    () -> JoiningGrpc.newBlockingStub(peer.channel).host(request.build()));

            assertEquals(
                    "the request names too many sentinels", refusal.getStatus().getDescription());
        }
    }

    @Test
    void promotionWithTooManyNodesIsRefused() throws IOException {
        try (var node = startNode();
                var peer = new TestPeer(node.port())) {
            var request = LeadRequest.newBuilder().addAllNodes(Collections.nCopies(50_000, "node"));

            assertEquals(
                    "the request is too large",
                    peer.shard().lead(request.build()).getReason());
        }
    }

    @Test
    void invalidAddressesAreRefused() throws IOException {
        try (var node = startNode();
                var peer = new TestPeer(node.port())) {
            var joining = JoiningGrpc.newBlockingStub(peer.channel);
            var withoutHost = HostRequest.newBuilder().addOthers(SentinelEntry.getDefaultInstance());
            var withHighPort = JoinRequest.newBuilder().setHost("a").setPort(70_000);

            var first = assertThrows(StatusRuntimeException.class, () -> joining.host(withoutHost.build()));
            var second = assertThrows(StatusRuntimeException.class, () -> joining.join(withHighPort.build()));

            assertEquals("the request has an invalid address", first.getStatus().getDescription());
            assertEquals(
                    "the request has an invalid address", second.getStatus().getDescription());
        }
    }
}
