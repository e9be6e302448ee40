package io.redpoll.sentinel;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.stub.StreamObserver;
import io.redpoll.proto.cluster.MapChanges;
import io.redpoll.proto.rpc.AddNode;
import io.redpoll.proto.rpc.Announcement;
import io.redpoll.proto.rpc.AssignSlots;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.MapUpdate;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Three sentinels watch a cluster of two shards.
@Tag("slow")
class ControlPlaneTest {
    @TempDir
    Path directory;

    private TestSentinels sentinels;

    @BeforeEach
    void start() throws Exception {
        sentinels = new TestSentinels(directory);
        sentinels.startAll();
    }

    @AfterEach
    void stop() throws IOException {
        sentinels.close();
    }

    @Test
    void clusterSurvivesTheLossOfAMasterAndTheRaftLeader() throws Exception {
        var nodes = sentinels.createCluster();
        for (int i = 0; i < 2; i++) {
            var master = nodes.get(i);
            Await.until("first master of shard-" + (i + 1), master::isMaster);
            assertEquals(1, master.epoch());
        }
        Await.until(
                "replicas follow",
                () -> nodes.get(2).masterId().equals(nodes.get(0).id()));

        nodes.get(0).write(100);
        nodes.get(2).copy(nodes.get(0));
        nodes.get(0).kill();
        Await.until("failover", nodes.get(2)::isMaster);
        Await.until("every sentinel tells clients", () -> sentinels.count("+switch-master shard-1") == 3);
        Await.until("mark", () -> sentinels.map().getNodes(0).getFailing());

        nodes.get(0).start();
        Await.until(
                "old master follows",
                () -> nodes.get(0).masterId().equals(nodes.get(2).id()));
        Await.until("mark is gone", () -> !sentinels.map().getNodes(0).getFailing());

        nodes.get(3).copy(nodes.get(1));
        int leaderIndex = sentinels.leaderIndex();
        sentinels.stop(leaderIndex);
        nodes.get(1).kill();
        Await.until("failover by another sentinel", nodes.get(3)::isMaster);
    }

    @Test
    void crashedMasterIsReplacedDespiteALongTimeout() throws Exception {
        var nodes = sentinels.createCluster();
        Await.until("first master", nodes.get(0)::isMaster);
        nodes.get(0).write(100);
        nodes.get(2).copy(nodes.get(0));
        sentinels.configure("shard-1", 3_600_000);
        for (var sentinel : sentinels.all()) {
            Await.until(
                    "the master is heard",
                    () -> sentinel.healthMonitor().lastObservation(nodes.get(0).entry()) != null);
        }
        nodes.get(0).kill();
        Await.until("failover", nodes.get(2)::isMaster);
    }

    /// The leader keeps running here, so no timeout can cause the election.
    @Test
    void raftFollowerStartsAnElectionWithoutATimeout() throws Exception {
        int leaderIndex = sentinels.leaderIndex();
        var follower = sentinels.get((leaderIndex + 1) % 3).controlGroup();
        long term = follower.term();
        Await.until(
                "a majority answers",
                () -> follower.startElection(sentinels.members.get(leaderIndex)).isPresent());
        Await.until("the next term", () -> follower.term() > term);
    }

    /// The tool that creates the cluster does not know the TLS ports, but the nodes have announced them.
    @Test
    void nodesOfANewClusterHaveThePortsThatTheyAnnounced() throws Exception {
        var announced =
                FakeNode.entry(1, sentinels.nodePort).toBuilder().setTlsPort(7).build();
        var updates = watch(Announcement.newBuilder().setNode(announced));
        Await.until("the announcement is read", () -> !updates.isEmpty());
        sentinels.createCluster();
        Await.until(
                "the port for TLS is in the map",
                () -> sentinels.map().getNodesList().contains(announced));
    }

    @Test
    @Needs(TIME)
    void nodeGetsTheWholeMapOnceAndThenChangesAndHeartbeats() throws Exception {
        var stranger = Announcement.newBuilder().setNode(FakeNode.entry(9, 1));
        var updates = watch(stranger);
        Await.until("the first update", () -> !updates.isEmpty());
        var first = updates.getFirst().getMap();
        assertEquals(TestSentinels.id(0), updates.getFirst().getSentinelId());
        var master = sentinels.createCluster().getFirst();
        Await.until(
                "the cluster",
                () -> mapAfter(first, updates.stream().skip(1).toList()).getNodesCount() == 4);
        var removal = AssignSlots.newBuilder()
                .setNodeId(master.id())
                .setRemove(true)
                .addSlots(SlotRange.getDefaultInstance());
        assertEquals(
                "",
                sentinels
                        .get(0)
                        .controlService()
                        .propose(Proposal.newBuilder().setAssign(removal).build())
                        .getReason());
        Await.until("the changes lead to the sentinel's map", () -> {
            var map = mapAfter(first, updates.stream().skip(1).toList());
            return map.getShardsList().stream()
                            .allMatch(shard ->
                                    shard.getEpoch() > 0 && shard.getSlots(0).getFirst() > 0)
                    && map.equals(sentinels.get(0).controlGroup().state().map());
        });

        var known = mapAfter(first, updates.stream().skip(1).toList());
        stranger.setMapVersion(known.getVersion()).setMapChecksum(MapChanges.checksum(known));
        assertFalse(Await.resultOf("an update", watch(stranger)::getFirst).hasMap(), "the node has this map");
        stranger.setMapChecksum(MapChanges.checksum(known) + 1);
        assertTrue(Await.resultOf("an update", watch(stranger)::getFirst).hasMap(), "it has another map");

        var heartbeat = MapUpdate.newBuilder().setHasLeader(true).build();
        Await.until("a heartbeat", () -> updates.contains(heartbeat));
        sentinels.stop(1);
        sentinels.stop(2);
        Await.until("a heartbeat without a leader", () -> updates.getLast().equals(MapUpdate.getDefaultInstance()));
    }

    @Test
    void removedSentinelForgetsTheNodesItDisconnects() throws Exception {
        sentinels.createCluster();
        var control = sentinels.get(0).controlService();
        watch(Announcement.newBuilder().setNode(NodeEntry.newBuilder().setId("e".repeat(40))));
        Await.until("the node is known", () -> control.nodesOutsideMap().size() == 1);

        sentinels.get(1).controlGroup().keepOnlyMembers(sentinels.members.subList(1, 3));

        Await.until("the node is forgotten", () -> control.nodesOutsideMap().isEmpty());
    }

    @Test
    void validMapIsAdoptedAfterAnUnusableOneWasOffered() throws Exception {
        var unreachable = FakeNode.entry(9, 1);
        var updates = watch(Announcement.newBuilder().setNode(unreachable).setMap(mapOfOnly(unreachable)));
        Await.until("the announcement is read", () -> !updates.isEmpty());
        var node = sentinels.node(1, sentinels.nodePort);
        node.map = mapOfOnly(node.entry());

        watch(Announcement.newBuilder().setNode(node.entry()).setMap(node.map));

        Await.until(
                "its map is adopted",
                () -> sentinels.any().controlGroup().state().node(node.id()).isPresent());
    }

    private static ClusterMap mapOfOnly(NodeEntry node) {
        var meet = Proposal.newBuilder().setMeet(AddNode.newBuilder().setNode(node));
        return ControlState.empty()
                .apply(ControlEntry.newBuilder().setProposal(meet).build())
                .state()
                .map();
    }

    private static ClusterMap mapAfter(ClusterMap first, List<MapUpdate> updates) {
        var map = first;
        for (var update : updates) {
            assertFalse(update.hasMap() && map.getNodesCount() > 0, "only the first cluster is sent as a whole");
            map = update.hasMap()
                    ? update.getMap()
                    : update.hasChange() ? MapChanges.apply(map, update.getChange()) : map;
        }
        return map;
    }

    /// Connects to the first sentinel as a node, and collects the updates.
    private List<MapUpdate> watch(Announcement.Builder announcement) {
        var updates = new CopyOnWriteArrayList<MapUpdate>();
        var channel = sentinels
                .get(0)
                .channels()
                .channelToSentinel("127.0.0.1", sentinels.members.get(0).port());
        var node = ControlGrpc.newStub(channel).watch(new StreamObserver<>() {
            @Override
            public void onNext(MapUpdate update) {
                updates.add(update);
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        });
        node.onNext(announcement.build());
        return updates;
    }

    @Test
    @Needs(TIME)
    void clusterKeepsItsMapAfterAllProcessesRestart() throws Exception {
        var nodes = sentinels.createCluster();
        Await.until(
                "first masters", () -> nodes.get(0).isMaster() && nodes.get(1).isMaster());
        Await.until(
                "announced",
                () -> sentinels.map().getShards(0).getEpoch() == 1
                        && sentinels.map().getShards(1).getEpoch() == 1);
        var before = sentinels.map();
        sentinels.stopAll();
        for (var node : nodes) {
            node.kill();
            node.start();
        }
        sentinels.startAll();
        Await.until(
                "masters of the next epoch",
                () -> nodes.get(0).isMaster() && nodes.get(0).epoch() == 2);
        Await.until(
                "the other shard, too",
                () -> nodes.get(1).isMaster() && nodes.get(1).epoch() == 2);
        assertEquals(before.getNodesList(), sentinels.map().getNodesList());
        assertEquals(
                before.getShards(0).getSlotsList(), sentinels.map().getShards(0).getSlotsList());
        assertEquals(
                before.getShards(0).getMaster(), sentinels.map().getShards(0).getMaster());
    }

    /// Both were killed, the replica first. So the master has acknowledged writes that are only on its disk.
    @Test
    void replicaThatComesBackFirstWaitsForItsMaster() throws Exception {
        var nodes = sentinels.createCluster();
        Await.until(
                "first masters", () -> nodes.get(0).isMaster() && nodes.get(1).isMaster());
        var master = nodes.get(0);
        var replica = nodes.get(2);
        Await.until("replica follows", () -> replica.masterId().equals(master.id()));
        replica.kill();
        master.write(100);
        master.kill();
        Await.until("both are down", () -> sentinels.allSeeDown(master) && sentinels.allSeeDown(replica));
        replica.start();
        Await.until("all sentinels see the replica", () -> sentinels.allSeeUp(replica));
        master.start();
        Await.until("the master is active", () -> master.isMaster() && master.epoch() > 1);
        assertFalse(replica.isMaster());
    }

    @Test
    void handOverChangesTheMasterAtOnce() throws Exception {
        var nodes = sentinels.createCluster();
        Await.until("first master", nodes.get(0)::isMaster);
        Await.until(
                "replica follows",
                () -> nodes.get(2).masterId().equals(nodes.get(0).id()));
        nodes.get(2).copy(nodes.get(0));
        long started = System.nanoTime();
        var follower = sentinels.all().stream()
                .filter(sentinel -> !sentinel.controlGroup().isLeader())
                .findFirst()
                .orElseThrow();
        var reply = follower.channels()
                .controlStub("127.0.0.1", follower.controlGroup().selfAddress().port(), 5_000)
                .handOver(HandOverRequest.newBuilder()
                        .setNodeId(nodes.get(0).id())
                        .build());
        long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started);
        assertTrue(reply.getDone(), reply.getReason());
        assertEquals(nodes.get(2).id(), reply.getMaster());
        assertTrue(nodes.get(2).isMaster());
        assertFalse(nodes.get(0).isMaster());
        System.out.println("hand-over took " + tookMs + " ms");
        Await.until(
                "old master follows",
                () -> nodes.get(0).masterId().equals(nodes.get(2).id()));
    }

    /// A request can be sent to any sentinel, whichever leads the group.
    @Test
    @Rotates
    void handOverIsForwardedToTheRaftLeader() throws Exception {
        var nodes = sentinels.createCluster();
        Await.until("first master", nodes.get(0)::isMaster);
        nodes.get(2).copy(nodes.get(0));
        sentinels.stop(sentinels.leaderIndex());
        var asked = sentinels.all().stream()
                .filter(sentinel -> !sentinel.controlGroup().isLeader())
                .findFirst()
                .orElseThrow();
        var promotion = HandOverRequest.newBuilder()
                .setNodeId(nodes.get(2).id())
                .setGoal(HandOverGoal.TO_LEAD)
                .build();
        var reply = asked.controlService().handOver(promotion);
        assertTrue(reply.getDone(), reply.getReason());
        assertEquals(nodes.get(2).id(), reply.getMaster());
        assertTrue(nodes.get(2).isMaster());

        long epoch = nodes.get(2).epoch();
        assertTrue(asked.controlService().handOver(promotion).getDone());
        assertEquals(epoch, nodes.get(2).epoch(), "what is done is not done again");

        var forwarded = asked.controlService()
                .handOver(promotion.toBuilder().setForwarded(true).build());
        assertEquals(!asked.controlGroup().isLeader(), forwarded.getNotLeading(), "forwarded once, not in circles");
    }

    /// A request that went on would keep the whole sentinel in the heap, besides its successor.
    @Test
    void stoppedSentinelDoesNotRetryAHandOver() throws Exception {
        var nodes = sentinels.createCluster();
        var stopped = sentinels.get(0);
        sentinels.stop(0);
        var request = HandOverRequest.newBuilder().setNodeId(nodes.get(0).id()).build();

        var reply = assertTimeout(
                Duration.ofSeconds(10), () -> stopped.controlService().handOver(request));

        assertFalse(reply.getDone());
    }

    /// The master's machine is lost, and the replica has restarted from an old snapshot.
    @Test
    void operatorCanForceThePromotionOfAnIneligibleNode() throws Exception {
        var nodes = sentinels.createCluster();
        Await.until(
                "first masters", () -> nodes.get(0).isMaster() && nodes.get(1).isMaster());
        var master = nodes.get(0);
        var replica = nodes.get(2);
        Await.until("replica follows", () -> replica.masterId().equals(master.id()));
        master.kill();
        replica.kill();
        replica.loadSnapshot(7);
        replica.start();
        Await.until("a failed election", () -> sentinels.count("-failover-abort-no-good-slave") > 0);
        assertFalse(replica.isMaster());

        var forced = sentinels
                .any()
                .controlService()
                .handOver(HandOverRequest.newBuilder()
                        .setNodeId(replica.id())
                        .setGoal(HandOverGoal.TO_LEAD)
                        .setForce(true)
                        .build());
        assertTrue(forced.getDone(), forced.getReason());
        assertTrue(replica.isMaster());
        assertEquals(
                "the data of 127.0.0.1:%d is that of its last snapshot; later writes are lost; writes that only"
                                .formatted(replica.entry().getPort())
                        + " 127.0.0.1:%d has are lost, and it does not answer"
                                .formatted(master.entry().getPort()),
                forced.getLoss());
    }

    /// When an operator removes the lost master from the cluster, the shard does not wait for it any more.
    @Test
    void shardContinuesAfterItsMasterIsForgotten() throws Exception {
        var nodes = sentinels.createCluster();
        Await.until("first master", nodes.get(0)::isMaster);
        Await.until(
                "replica follows",
                () -> nodes.get(2).masterId().equals(nodes.get(0).id()));
        nodes.get(2).loadSnapshot(7);
        nodes.get(0).kill();
        Await.until("mark", () -> sentinels.map().getNodes(0).getFailing());
        assertFalse(nodes.get(2).isMaster());
        assertFalse(forget(nodes.get(2)).getAccepted(), "it may have the only copy of the data");
        var reply = forget(nodes.get(0));
        assertTrue(reply.getAccepted(), reply.getReason());
        Await.until("the other node is the master", nodes.get(2)::isMaster);
    }

    private ProposalReply forget(FakeNode node) throws IOException {
        return sentinels
                .any()
                .controlService()
                .propose(Proposal.newBuilder()
                        .setForget(ForgetNode.newBuilder().setNodeId(node.id()))
                        .build());
    }
}
