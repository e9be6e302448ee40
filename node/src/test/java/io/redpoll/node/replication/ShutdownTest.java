package io.redpoll.node.replication;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A master shuts down while its replica lags behind. The replica's process is suspended until the test resumes it.
@Needs(PROCESS)
@Rotates
class ShutdownTest {
    @TempDir
    Path directory;

    private final List<NodeProcess> nodes = new ArrayList<>();
    private NodeProcess master;
    private NodeProcess replica;

    private NodeProcess node(String name, String... directives) throws IOException {
        var node = new NodeProcess(Files.createDirectories(directory.resolve(name)), directives);
        nodes.add(node);
        return node;
    }

    @BeforeEach
    void startMasterAndFrozenReplica() throws IOException {
        master = node("master", "--shutdown-timeout", "600");
        replica = node("replica", "--replicaof", "127.0.0.1 " + master.port);
        try (var peer = new RespClient(master.port)) {
            Await.infoContains(peer, "replication", "state=online");
            replica.signal("STOP");
            assertEquals("+OK", peer.ask("SET last write"));
        }
    }

    @AfterEach
    void stopNodes() {
        nodes.forEach(NodeProcess::close);
    }

    @Test
    void shutdownWaitsUntilItIsAborted() throws IOException {
        try (var ending = new RespClient(master.port);
                var other = new RespClient(master.port);
                var writing = new RespClient(master.port)) {
            assertEquals("-ERR No shutdown in progress.", other.ask("SHUTDOWN ABORT"));
            ending.send("SHUTDOWN NOSAVE");
            Await.until("the master waits", () -> master.log().contains("Waiting for replicas"));
            writing.send("SET held back");
            assertEquals("$write", other.ask("GET last"));
            assertEquals("+OK", other.ask("SHUTDOWN ABORT"));
            assertEquals("-ERR Errors trying to SHUTDOWN. Check logs.", ending.read());
            assertEquals("+OK", writing.read());
            other.send("SHUTDOWN NOSAVE NOW");
            assertEnds(master);
        }
    }

    @Test
    void shutdownEndsWhenTheReplicaHasCaughtUp() throws IOException {
        try (var ending = new RespClient(master.port)) {
            ending.send("SHUTDOWN NOSAVE");
            replica.signal("CONT");
            assertEnds(master);
        }
        assertReplicaHasTheLastWrite();
    }

    @Test
    void shutdownBySignalWaitsForTheReplica() throws IOException {
        master.signal("TERM");
        replica.signal("CONT");
        assertEnds(master);
        assertReplicaHasTheLastWrite();
    }

    @Test
    void shutdownBySignalCanBeConfiguredNotToWait() throws IOException {
        try (var peer = new RespClient(master.port)) {
            assertEquals("+OK", peer.ask("CONFIG SET shutdown-on-sigterm \"save now\""));
        }
        master.signal("TERM");
        assertEnds(master);
        assertTrue(Files.exists(directory.resolve("master/dump.rdb")));
    }

    @Test
    void shardIsHandedOverWhenTheReplicaHasCaughtUp() throws IOException {
        try (var sentinel = new RefusingSentinel(master.port)) {
            master.signal("TERM");
            Await.until("the first request", () -> sentinel.requests.get() == 1);
            sentinel.handsOver = true;
            replica.signal("CONT");
            assertEnds(master);
            assertEquals(2, sentinel.requests.get());
        }
        assertTrue(master.log().contains("Failover before shutdown is complete"), master.log());
    }

    @Test
    void masterThatWasJustElectedWaitsForAReplica() throws IOException {
        try (var sentinel = new RefusingSentinel(master.port)) {
            sentinel.elect();
            try (var ending = new RespClient(master.port)) {
                Await.infoContains(ending, "replication", "connected_slaves:0");

                ending.send("SHUTDOWN NOSAVE");

                assertEnds(master);
            }
        }
        assertTrue(master.log().contains("Waiting for a replica to connect"), master.log());
    }

    @Test
    void handOverCanBeAborted() throws IOException {
        try (var sentinel = new RefusingSentinel(master.port);
                var ending = new RespClient(master.port);
                var other = new RespClient(master.port)) {
            ending.send("SHUTDOWN NOSAVE");
            Await.until("the first request", () -> sentinel.requests.get() == 1);
            assertEquals("+OK", other.ask("SHUTDOWN ABORT"));
            assertEquals("-ERR Errors trying to SHUTDOWN. Check logs.", ending.read());
            assertEquals("+OK", other.ask("SET a 1"));
        }
    }

    /// A fake sentinel that monitors a node, and refuses hand-overs.
    private static final class RefusingSentinel implements StreamObserver<StatusReply>, AutoCloseable {
        private static final long WATCH_MS = 1_000;

        final AtomicInteger requests = new AtomicInteger();
        volatile boolean handsOver;
        private volatile boolean isKnown;
        private final ManagedChannel node;
        private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

        RefusingSentinel(int nodePort) {
            node = PeerChannels.anonymous().builderFor("127.0.0.1", nodePort).build();
            var heartbeats = ShardGrpc.newStub(node).watch(this);
            var heartbeat = StatusRequest.newBuilder()
                    .setSentinel(SentinelEntry.newBuilder().setHost("127.0.0.1").setPort(1))
                    .build();
            timer.scheduleWithFixedDelay(() -> heartbeats.onNext(heartbeat), 0, WATCH_MS, TimeUnit.MILLISECONDS);
            Await.until("the node knows the sentinel", () -> isKnown);
        }

        /// Makes the node the master again, in a new epoch.
        void elect() {
            var shard = ShardGrpc.newBlockingStub(node);
            var promise = shard.promise(PromiseRequest.newBuilder()
                    .setEpoch(2)
                    .setCoordinator("test")
                    .build());
            var request = LeadRequest.newBuilder()
                    .setEpoch(2)
                    .setCoordinator("test")
                    .setIncarnation(promise.getIncarnation())
                    .setPosition(promise.getPosition());
            assertTrue(shard.lead(request.build()).getPromoted());
        }

        @Override
        public void onNext(StatusReply status) {
            isKnown = true;
            if (status.getAsksForHandOver()) {
                var outcome = HandOverReply.newBuilder()
                        .setDone(handsOver)
                        .setReason("the replica still lacks some bytes")
                        .build();
                requests.incrementAndGet();
                var _ = ShardGrpc.newFutureStub(node).reportHandOver(outcome);
            }
        }

        @Override
        public void onError(Throwable gone) {}

        @Override
        public void onCompleted() {}

        @Override
        public void close() {
            timer.shutdownNow();
            node.shutdownNow();
        }
    }

    private static void assertEnds(NodeProcess node) throws IOException {
        assertTrue(node.awaitEnd(20_000), "the process goes on");
        assertEquals(0, node.exitCode());
        assertTrue(node.log().contains("ready to exit"), "not everything was closed");
    }

    private void assertReplicaHasTheLastWrite() throws IOException {
        try (var peer = new RespClient(replica.port)) {
            assertEquals("$write", peer.ask("GET last"));
        }
    }
}
