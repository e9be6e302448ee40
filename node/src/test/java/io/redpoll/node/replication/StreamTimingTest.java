package io.redpoll.node.replication;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.session.Connection;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.ReplicationGrpc;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A master with one event loop sends the stream and the replies to writes at the end of each turn.
class StreamTimingTest {
    private TestNode master;
    private FakeReplica replica;

    @BeforeEach
    void start(@TempDir Path directory) {
        master = new TestNode(directory, Ports.take());
        replica = new FakeReplica(master);
    }

    @AfterEach
    void close() {
        replica.close();
        master.close();
    }

    /// Runs a task while the event loop is between two turns.
    private void betweenTurns(Runnable task) {
        var isBlocked = new CompletableFuture<Boolean>();
        var mayContinue = new CompletableFuture<Boolean>();
        connection().execute(() -> {
            isBlocked.complete(true);
            mayContinue.join();
        });
        isBlocked.join();
        try {
            task.run();
        } finally {
            mayContinue.complete(true);
        }
    }

    @Test
    void writesOfOneLoopIterationShareAMessage() {
        try (var first = new TestClient(master.port);
                var second = new TestClient(master.port)) {
            assertEquals("nil nil", first.call("GET key") + " " + second.call("GET key"));

            betweenTurns(() -> {
                first.send("SET first 1");
                second.send("SET second 2");
            });

            assertEquals("OK OK", first.read() + " " + second.read());
            assertTrue(replica.awaitWrite("first").getBytes().toStringUtf8().contains("second"));
        }
    }

    @Test
    void halfClosedClientGetsTheReplyToItsWrite() throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), master.port)) {
            socket.getOutputStream().write("DEL key\r\n".getBytes(StandardCharsets.US_ASCII));
            assertEquals(":0\r\n", new String(socket.getInputStream().readNBytes(4), StandardCharsets.US_ASCII));

            betweenTurns(() -> assertDoesNotThrow(() -> {
                socket.getOutputStream().write("SET key 1\r\n".getBytes(StandardCharsets.US_ASCII));
                socket.shutdownOutput();
            }));

            assertEquals("+OK\r\n", new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII));
        }
    }

    @Test
    void replicaNeedNotAcknowledgeAtOnceIfNobodyWaits() {
        assertEquals("OK", master.call("SET key unawaited"));

        assertTrue(replica.awaitWrite("unawaited").getAckLater());
    }

    /// The replica's window is smaller than the snapshot, so the snapshot cannot end without the event loop.
    @Test
    @Rotates
    void commandWaitingForASnapshotAbortsAFullSync() {
        for (int i = 0; i < 4; i++) {
            master.call("SETRANGE key" + i + " 4000000 x");
        }
        var snapshots = master.snapshots;
        var channel = PeerChannels.anonymous()
                .builderForReplication("127.0.0.1", master.port)
                .build();
        try {
            var unread = ReplicationGrpc.newBlockingV2Stub(channel).stream();
            var hello = Hello.newBuilder().setNodeId("d".repeat(40)).setPort(2);
            assertDoesNotThrow(() ->
                    unread.write(ReplicaMessage.newBuilder().setHello(hello).build()));
            assertTrue(assertDoesNotThrow(() -> unread.read()).getWelcome().getFull());
            var hasPermit = new CompletableFuture<Boolean>();

            connection()
                    .execute(() -> hasPermit.complete(assertDoesNotThrow(() -> snapshots.tryAcquirePermit(30_000))));

            assertTrue(hasPermit.join());
            snapshots.releasePermit();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    @Needs(TIME)
    void replicaDoesNotCountAsSilentWhileTheEventLoopIsBlocked(@TempDir Path directory) {
        try (var node = new TestNode(directory, Ports.take())) {
            node.replicaOf(master);
            assertEquals("nil", master.call("GET key"));
            var feed = master.member.replicas().grpcReplicas().getLast();

            betweenTurns(() -> {
                long blockedAtNs = System.nanoTime();
                Await.until("the standby connection counts", () -> feed.lastHeardAtNs() - blockedAtNs > 0);
            });
        }
    }

    private Connection connection() {
        return master.sessions.all().iterator().next().connection();
    }
}
