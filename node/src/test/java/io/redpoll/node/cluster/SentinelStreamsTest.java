package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.bus.FakeControl;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.MapChanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Nodes and three fake sentinels. The test controls the time, and sends new maps in place of heartbeats.
class SentinelStreamsTest {
    /// A node with this id begins with the first sentinel.
    private static final String ID = "0";

    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong nowNs = new AtomicLong();
    private final List<HostAndPort> addresses = new ArrayList<>();
    private final List<FakeControl> sentinels = new ArrayList<>();
    private final List<Member> nodes = new ArrayList<>();
    private MonotonicClock clock = nowNs::get;
    private ClusterMap map = ClusterMap.newBuilder().setVersion(1).build();

    @BeforeEach
    void start() throws IOException {
        for (int i = 0; i < 3; i++) {
            int port = Ports.take(1);
            addresses.add(new HostAndPort("127.0.0.1", port));
            sentinels.add(new FakeControl(port));
            map = map.toBuilder()
                    .addNodes(NodeEntry.newBuilder().setId("node " + i).setPort(port))
                    .addSentinels(SentinelEntry.newBuilder().setPort(port))
                    .build();
        }
        sentinels.forEach(sentinel -> sentinel.send(map));
    }

    @AfterEach
    void stop() {
        nodes.forEach(node -> node.streams.close());
        executor.shutdownNow();
        sentinels.forEach(FakeControl::close);
    }

    private final class Member implements SentinelStreams.Owner {
        final SentinelStreams streams = new SentinelStreams(
                this, to -> PeerChannels.anonymous().builderFor(to.host(), to.port()), clock, executor);
        final AtomicInteger received = new AtomicInteger();
        private final String id;
        private volatile ClusterMap newest = map;

        Member(String id) {
            this.id = id;
        }

        void check() {
            CompletableFuture.runAsync(streams::maintainStreams, executor).join();
        }

        /// The sentinel that gets the node's requests.
        String asked() {
            return Objects.requireNonNull(streams.channelForRequest()).authority();
        }

        @Override
        public NodeEntry ownNode() {
            return NodeEntry.newBuilder().setId(id).build();
        }

        @Override
        public ClusterMap newestMap() {
            return newest;
        }

        @Override
        public boolean isInCluster() {
            return true;
        }

        @Override
        public List<HostAndPort> sentinelAddresses() {
            return addresses;
        }

        @Override
        public List<HostAndPort> fallbackAddresses(int round) {
            return List.of();
        }

        @Override
        public void onMapReceived(ClusterMap next) {
            newest = next.getVersion() > newest.getVersion() ? next : newest;
            received.incrementAndGet();
        }
    }

    private Member connect(String id, int streams) {
        var node = new Member(id);
        nodes.add(node);
        node.check();
        Await.until("the first maps", () -> node.received.get() == streams);
        return node;
    }

    /// Sends the next map from one sentinel, and waits until the node has it.
    private void send(int sentinel, Member node) {
        var next = map.toBuilder().setVersion(map.getVersion() + 1).build();
        map = next;
        sentinels.get(sentinel).send(next);
        Await.until("the new map", () -> node.newestMap().equals(next));
    }

    private List<Integer> calls() {
        return sentinels.stream().map(FakeControl::calls).toList();
    }

    @Test
    void nodesSpreadOverTheSentinels() {
        var asked = List.of("0", "1", "2").stream().map(id -> connect(id, 2).asked());
        assertEquals(3, asked.distinct().count());
        assertEquals(List.of(2, 2, 2), calls());
    }

    @Test
    void newMapArrivesAtOnceIfEitherSentinelIsSilent() {
        var node = connect(ID, 2);
        send(1, node);
        send(0, node);
        assertEquals(List.of(1, 1, 0), calls());
    }

    @Test
    void nodeLeavesASilentSentinelAfterASecond() {
        var node = connect(ID, 2);
        nowNs.addAndGet(SentinelStreams.HEARTBEAT_TIMEOUT_NS - 1);
        send(1, node);
        assertEquals(addresses.get(0).toString(), node.asked());
        nowNs.incrementAndGet();
        assertEquals(addresses.get(1).toString(), node.asked());
        node.check();
        Await.until("it listens to the third sentinel", () -> node.received.get() == 4);
    }

    @Test
    void nodeLeavesASentinelWithoutALeader() {
        var node = connect(ID, 2);
        sentinels.get(0).loseLeader();
        send(0, node);
        assertEquals(addresses.get(1).toString(), node.asked());
        node.check();
        Await.until("it listens to the third sentinel", () -> node.received.get() == 4);
    }

    @Test
    void slowSentinelsGetOneConnectionEachUntilTheSpareCloses() {
        var node = connect(ID, 2);
        for (int i = 0; i < 20; i++) {
            nowNs.addAndGet(3 * SentinelStreams.HEARTBEAT_TIMEOUT_NS);
            node.check();
            send(0, node);
            send(1, node);
            node.check();
            int received = 3 + 2 * (i + 1);
            Await.until("the third sentinel has answered once", () -> node.received.get() == received);
        }
        assertEquals(List.of(1, 1, 1), calls());

        // Steps that are shorter than the timeout, because the node also checks by itself.
        for (long ns = 0;
                ns <= SentinelStreams.SPARE_STREAM_RETENTION_NS;
                ns += SentinelStreams.HEARTBEAT_TIMEOUT_NS - 1) {
            nowNs.addAndGet(SentinelStreams.HEARTBEAT_TIMEOUT_NS - 1);
            send(0, node);
            send(1, node);
        }
        node.check();
        Await.until("the spare stream is closed", () -> sentinels.get(2).streams() == 0);
        assertEquals(List.of(1, 1, 1), calls());
    }

    @Test
    void twoAddressesOfOneSentinelCountOnce() {
        addresses.set(1, new HostAndPort("localhost", addresses.getFirst().port()));
        connect(ID, 3);
        assertEquals(List.of(2, 0, 1), calls());
    }

    @Test
    void floodOfChangesToALargeMapEndsTheStream() {
        clock = System::nanoTime;
        addresses.subList(1, 3).clear();
        var node = connect(ID, 1);
        map = map.toBuilder()
                .addAllMoves(Collections.nCopies(HashSlot.COUNT, SlotMove.getDefaultInstance()))
                .build();
        send(0, node);

        var nothing = MapChanges.computeDiff(map, map).orElseThrow();
        for (int i = 0; i < 20_000; i++) {
            sentinels.get(0).send(nothing);
        }

        Await.until("the stream ends", () -> node.streams.lastFailure().getCause() instanceof IllegalStateException);
    }

    @Test
    void pauseOfTheProcessDuringAnUpdateDoesNotEndTheStream() {
        var pauseNs = new AtomicLong();
        var testThread = Thread.currentThread();
        var checkingThread =
                CompletableFuture.supplyAsync(Thread::currentThread, executor).join();
        clock = () -> {
            boolean isEventLoop = !List.of(testThread, checkingThread).contains(Thread.currentThread());
            return nowNs.getAndAdd(isEventLoop ? pauseNs.getAndSet(0) : 0);
        };
        addresses.subList(1, 3).clear();
        var node = connect(ID, 1);

        pauseNs.set(10 * SentinelStreams.HEARTBEAT_TIMEOUT_NS);
        send(0, node);
        send(0, node);

        assertEquals(List.of(1, 0, 0), calls());
    }

    @Test
    void nodeAppliesMapChangesAndEndsTheStreamOnAGap() {
        var node = connect(ID, 2);
        var next = map.toBuilder().setVersion(2).removeNodes(1).build();
        var change = MapChanges.computeDiff(map, next).orElseThrow();
        sentinels.get(0).send(change);
        Await.until("the new map", () -> node.newestMap().equals(next));
        sentinels.get(0).send(change.toBuilder().setAfter(7).build());
        Await.until(
                "the stream ends", () -> !node.asked().equals(addresses.get(0).toString()));
        Await.until("another stream", () -> {
            node.check();
            return node.received.get() == 4;
        });
    }
}
