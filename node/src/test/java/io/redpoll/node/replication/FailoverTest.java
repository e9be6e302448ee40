package io.redpoll.node.replication;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.FakePeer;
import io.redpoll.node.server.LogWatch;
import io.redpoll.proto.rpc.FollowReply;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.PauseRequest;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.proto.rpc.TakeOverRequest;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// FAILOVER without a cluster and sentinels.
class FailoverTest {
    @TempDir
    Path directory;

    @RegisterExtension
    final TestNodes nodes = new TestNodes(() -> directory);

    private TestNode start(String name) {
        return nodes.start(name, Ports.take());
    }

    @Test
    void invalidFailoverIsRefused() {
        transcript("""
                > FAILOVER
                < -ERR FAILOVER requires connected replicas.
                > FAILOVER ABORT
                < -ERR No failover in progress.
                > FAILOVER TIMEOUT 0
                < -ERR FAILOVER timeout must be greater than 0
                > FAILOVER TIMEOUT many
                < -ERR value is not an integer or out of range
                > FAILOVER TO 127.0.0.1
                < -ERR syntax error
                > FAILOVER ABORT NOW
                < -ERR syntax error
                > INFO replication
                < $…master_failover_state:no-failover…
                """);
    }

    @Test
    void namedReplicaBecomesMasterAndAllOthersFollowIt() throws Exception {
        var a = start("a");
        var b = start("b");
        var c = start("c");
        b.replicaOf(a);
        c.replicaOf(a);
        assertEquals("ERR FAILOVER target HOST and PORT is not a replica.", a.call("FAILOVER TO 127.0.0.1 1"));
        assertEquals("ERR FAILOVER target HOST and PORT is not a replica.", a.call("FAILOVER TO 127.0.0.1 -1"));
        assertEquals(
                "ERR FAILOVER with force option requires both a timeout and target HOST and IP.",
                a.call("FAILOVER FORCE"));
        assertEquals("ERR FAILOVER is not valid when server is a replica.", b.call("FAILOVER"));

        var writes = CompletableFuture.supplyAsync(() -> incrementUntilRefused(a));
        TestNode.await("the first write", () -> !"nil".equals(a.call("GET counter")));
        assertEquals("OK", a.call("FAILOVER TO 127.0.0.1 " + c.port + " TIMEOUT 10000"));
        long acknowledged = writes.get(20, TimeUnit.SECONDS);

        TestNode.await("the replica to become the master", c.member::isMaster);
        a.awaitSync(c);
        b.awaitSync(c);
        assertEquals(Long.toString(acknowledged), c.call("GET counter"));
        assertEquals("OK", c.call("SET after 1"));
        a.awaitSync(c);
        b.awaitSync(c);
        assertEquals("1", a.call("GET after"));
        assertEquals("1", b.call("GET after"));
        assertEquals(Failover.State.NO_FAILOVER, a.member.failover().state());
    }

    @Test
    void reassignedReplicaKeepsReplicatingIfItsNewMasterIsDemoted() {
        var a = start("a");
        var b = start("b");
        var c = start("c");
        b.replicaOf(a);
        c.replicaOf(a);
        assertEquals("OK", a.call("FAILOVER TO 127.0.0.1 " + b.port));
        TestNode.await("the replica to become the master", b.member::isMaster);
        a.awaitSync(b);
        c.awaitSync(b);

        assertEquals("OK", a.call("REPLICAOF NO ONE"));
        b.replicaOf(a);
        assertEquals("OK", a.call("SET after 1"));

        TestNode.await("the write to reach the end of the chain", () -> "1".equals(c.call("GET after")));
    }

    private static long incrementUntilRefused(TestNode node) {
        try (var client = new TestClient(node.port)) {
            long acknowledged = 0;
            while (true) {
                var reply = client.call("INCR counter");
                if (!reply.matches("\\d+")) {
                    assertTrue(reply.startsWith("READONLY"), reply);
                    return acknowledged;
                }
                acknowledged = Long.parseLong(reply);
            }
        }
    }

    @Test
    void writesWaitUntilAbortIfNoReplicaCatchesUp() throws Exception {
        var a = start("a");
        var b = start("b");
        b.replicaOf(a);
        b.keyspace.locks().lockAll();
        try {
            a.call("SET key 1");
            assertEquals("OK", a.call("FAILOVER"));
            assertEquals("ERR FAILOVER already in progress.", a.call("FAILOVER"));
            var shortPause = PauseRequest.newBuilder().setEpoch(a.member.lastEpochAsMaster());
            assertEquals(
                    "a FAILOVER is in progress",
                    a.shard.pause(shortPause.build()).getReason());
            var write = CompletableFuture.supplyAsync(() -> {
                try (var client = new TestClient(a.port)) {
                    return client.call("SET key 2");
                }
            });
            assertEquals("1", a.call("GET key"));
            assertEquals(Failover.State.WAITING_FOR_SYNC, a.member.failover().state());
            assertEquals("OK", a.call("FAILOVER ABORT"));
            assertEquals("OK", write.get(20, TimeUnit.SECONDS));
            TestNode.await("the failover to end", () -> a.member.failover().state() == Failover.State.NO_FAILOVER);
        } finally {
            b.keyspace.locks().unlockAll();
        }
        assertTrue(a.member.isMaster());
        b.awaitSync(a);
        assertEquals("2", b.call("GET key"));
    }

    @Test
    @Needs(TIME)
    void timeoutEndsTheWaitForASlowCommand() {
        var a = start("a");
        start("b").replicaOf(a);
        a.keyspace.locks().forLongCommands().lock(0);
        try {
            assertEquals("OK", a.call("FAILOVER TIMEOUT 1"));
            TestNode.await("the failover to end", () -> a.member.failover().state() == Failover.State.NO_FAILOVER);
            assertEquals("OK", a.call("SET key 1"));
        } finally {
            a.keyspace.locks().unlock(0);
        }
    }

    @Test
    void replicaTakesOverOnlyFromItsMasterInTheNextEpoch() {
        var a = start("a");
        var b = start("b");
        b.replicaOf(a);
        var valid = TakeOverRequest.newBuilder()
                .setMasterId(a.status().getNodeId())
                .setEpoch(2)
                .setCoordinator("test")
                .setOffset(a.journal.end())
                .build();
        for (var invalid : List.of(
                valid.toBuilder().setMasterId(FakeReplica.ID),
                valid.toBuilder().setEpoch(Long.MAX_VALUE),
                valid.toBuilder().setOffset(a.journal.end() + 1))) {
            assertFalse(b.shard.takeOver(invalid.build()).getPromoted(), invalid.toString());
        }
        assertFalse(a.shard.takeOver(valid).getPromoted());
        b.hasSentinels = true;
        assertFalse(b.shard.takeOver(valid).getPromoted());
        b.hasSentinels = false;
        assertEquals(1, b.status().getPromisedEpoch());

        assertTrue(b.shard.takeOver(valid).getPromoted());
        assertTrue(b.shard.takeOver(valid).getPromoted(), "the first reply may have been lost");
        assertFalse(b.shard
                .takeOver(valid.toBuilder().setCoordinator("other").build())
                .getPromoted());
    }

    @Test
    void masterKeepsItsRoleIfTheReplicaIsUnreachable() {
        var a = start("a");
        try (var _ = new FakeReplica(a, Ports.take())) {
            assertEquals("OK", a.call("FAILOVER"));
            TestNode.await("the failover to end", () -> a.member.failover().state() == Failover.State.NO_FAILOVER);
            assertEquals("OK", a.call("SET key 1"));
        }
    }

    @Test
    void stalledFailoverRefusesReplicaofUntilItIsAborted() throws Exception {
        var pending = new CompletableFuture<StreamObserver<StatusReply>>();
        var silent = new ShardGrpc.ShardImplBase() {
            @Override
            public void status(StatusRequest request, StreamObserver<StatusReply> reply) {
                pending.complete(reply);
            }
        };
        var a = start("a");
        int port = Ports.take();
        try (var _ = new FakePeer(port, silent);
                var _ = new FakeReplica(a, port);
                var log = new LogWatch()) {
            assertEquals("OK", a.call("FAILOVER"));
            pending.get(20, TimeUnit.SECONDS);
            assertEquals("ERR REPLICAOF not allowed while failing over.", a.call("REPLICAOF 127.0.0.1 1"));

            assertEquals("OK", a.call("FAILOVER ABORT"));

            assertEquals("OK", a.call("SET key 1"));
            assertTrue(log.messages().contains("FAILOVER was aborted: no replica was promoted"));
        }
    }

    @Test
    void replicaThatRestartsBeforeItsPromotionFollowsAgain() throws IOException {
        var calls = new RestartingReplica();
        var a = start("a");
        int port = Ports.take();
        try (var _ = new FakePeer(port, calls);
                var replica = new FakeReplica(a, port)) {
            assertEquals("OK", a.call("FAILOVER"));
            TestNode.await("the replica to be told to follow", () -> calls.masterPort == a.port);
            assertTrue(a.member.isMaster());
            assertEquals("OK", a.call("SET key 1"));
            assertEquals("c".repeat(40), replica.nodeId());
        }
    }

    /// A replica that does not answer the first request to take over, and refuses the second.
    private static final class RestartingReplica extends ShardGrpc.ShardImplBase {
        private final AtomicBoolean isRestarted = new AtomicBoolean();
        private volatile int masterPort;

        @Override
        public void takeOver(TakeOverRequest request, StreamObserver<LeadReply> reply) {
            answer(
                    reply,
                    !isRestarted.getAndSet(true),
                    LeadReply.newBuilder().setReason("restarted").build());
        }

        @Override
        public void status(StatusRequest request, StreamObserver<StatusReply> reply) {
            answer(reply, false, StatusReply.newBuilder().setRole(Role.REPLICA).build());
        }

        @Override
        public void follow(FollowRequest request, StreamObserver<FollowReply> reply) {
            masterPort = request.getMasterPort();
            answer(reply, false, FollowReply.newBuilder().setFollowing(true).build());
        }

        private static <T> void answer(StreamObserver<T> to, boolean isLost, T reply) {
            if (isLost) {
                to.onError(Status.UNAVAILABLE.asRuntimeException());
            } else {
                to.onNext(reply);
                to.onCompleted();
            }
        }
    }

    @Test
    void forcedReplicaBecomesMasterAfterTheTimeout() {
        var a = start("a");
        var b = start("b");
        b.replicaOf(a);
        b.keyspace.locks().lockAll();
        a.call("SET key 1");
        assertEquals("OK", a.call("FAILOVER TIMEOUT 50"));
        TestNode.await("the failover to be cancelled", () -> a.member.failover().state() == Failover.State.NO_FAILOVER);
        assertTrue(a.member.isMaster());
        assertEquals("OK", a.call("FAILOVER TO 127.0.0.1 " + b.port + " FORCE TIMEOUT 50"));
        TestNode.await("it to be in progress", () -> a.member.failover().state() == Failover.State.IN_PROGRESS);
        b.keyspace.locks().unlockAll();
        TestNode.await("the replica to become the master", b.member::isMaster);
        a.awaitSync(b);
    }
}
