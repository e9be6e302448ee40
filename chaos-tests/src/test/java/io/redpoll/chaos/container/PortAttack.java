package io.redpoll.chaos.container;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.redpoll.proto.rpc.AdoptMap;
import io.redpoll.proto.rpc.BackupRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PrepareCut;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.testing.GrpcFrames;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/// Attacks on the sockets, TLS, HTTP and gRPC of a node or a sentinel. None of them changes roles or data.
enum PortAttack implements Attack {
    CONNECTION_BURST,
    UNFINISHED_TLS_HANDSHAKES,
    INCOMPLETE_TLS_RECORDS,
    UNFINISHED_HTTP_REQUESTS,
    UNREAD_HTTP_REPLIES,
    PEER_CONNECTIONS,
    PEER_CALLS,
    CANCELLED_PEER_CALLS,
    INCOMPLETE_PEER_MESSAGES,
    FRAGMENTED_PEER_MESSAGES,
    EXPANDING_PEER_MESSAGES,
    UNREAD_PEER_REPLIES,
    BACKUPS,
    PSYNCS;

    /// More than the servers have descriptors.
    private static final int CONNECTIONS_MAX = 2_500;

    private static final Duration DURATION_MAX = Duration.ofSeconds(3);
    private static final int CALLS_MAX = 128;

    /// Methods of a node and of a sentinel. They answer each empty message.
    private static final List<String> HEARTBEATS =
            List.of("redpoll.shard.Shard/Watch", "redpoll.sentinel.Peers/Opinions");

    /// These never run, because their requests are never ended.
    private static final List<String> WITH_MAPS =
            List.of("redpoll.shard.Shard/Lead", "redpoll.control.Control/Propose");

    /// A write has no timeout, so the attack runs on another thread, which is interrupted.
    @Override
    public void run(Target target, RandomGenerator random) throws IOException {
        boolean holdsFewCalls = random.nextBoolean();
        var attack = new FutureTask<>(() -> attack(target, holdsFewCalls ? 4 : CALLS_MAX));
        Thread.startVirtualThread(attack);
        try {
            if (attack.get(DURATION_MAX.toMillis(), TimeUnit.MILLISECONDS) == 0) {
                throw new IOException("the server has closed all connections");
            }
        } catch (TimeoutException timeout) {
            // The attack has run for long enough.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw new IllegalStateException(e);
        } finally {
            attack.cancel(true);
        }
    }

    /// Returns how many connections took all bytes.
    private int attack(Target target, int calls) throws IOException, InterruptedException, GeneralSecurityException {
        int port = switch (this) {
            case UNFINISHED_TLS_HANDSHAKES, INCOMPLETE_TLS_RECORDS -> target.tlsPort();
            case UNFINISHED_HTTP_REQUESTS, UNREAD_HTTP_REPLIES -> target.httpPort();
            default -> target.port();
        };
        var step = step(calls);
        int completed = 0;
        try (var sockets = new Sockets(target.host(), port)) {
            for (int i = 0; i < CONNECTIONS_MAX && !Thread.currentThread().isInterrupted(); i++) {
                var socket = sockets.open();
                try {
                    step.send(socket);
                    completed++;
                } catch (IOException closed) {
                    socket.close();
                }
            }
            Thread.sleep(500); // the server must hold all connections at once
        }
        return completed;
    }

    /// What is sent over each connection.
    private interface Step {
        void send(Socket socket) throws IOException;
    }

    private Step step(int calls) throws IOException, GeneralSecurityException {
        return switch (this) {
            case CONNECTION_BURST -> raw(new byte[0]);
            case UNFINISHED_TLS_HANDSHAKES -> raw(clientHello());
            case INCOMPLETE_TLS_RECORDS -> incompleteRecord();
            case UNFINISHED_HTTP_REQUESTS ->
                raw(Sockets.latin("GET /metrics HTTP/1.1\r\nCookie: " + "x".repeat(7_000)));
            case UNREAD_HTTP_REPLIES -> raw(Sockets.latin("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"));
            case PEER_CONNECTIONS -> peer(HEARTBEATS, 2, frames -> {});
            case PEER_CALLS -> peer(HEARTBEATS, CALLS_MAX, frames -> {});
            case CANCELLED_PEER_CALLS -> peer(WITH_MAPS, 5_000, GrpcFrames::cancel);
            case INCOMPLETE_PEER_MESSAGES ->
                peer(WITH_MAPS, 2, frames -> frames.messagePrefix(4_000_000).data(new byte[3_000_000]));
            case FRAGMENTED_PEER_MESSAGES ->
                peer(WITH_MAPS, 2, frames -> frames.messagePrefix(4_000_000).oneByteDataFrames(2_000));
            case EXPANDING_PEER_MESSAGES -> expandingMessages(calls == CALLS_MAX ? 400_000 : 10_000);
            case UNREAD_PEER_REPLIES -> peer(HEARTBEATS, calls, frames -> frames.data(new byte[5 * 500]));
            case BACKUPS ->
                peer(
                        List.of("redpoll.shard.Backup/Snapshot"),
                        calls,
                        frames -> frames.message(BackupRequest.newBuilder()
                                .setPrepare(PrepareCut.getDefaultInstance())
                                .build()
                                .toByteArray()));
            case PSYNCS -> socket -> Sockets.send(socket, "PSYNC", "?", -1);
        };
    }

    private static Step raw(byte[] bytes) {
        return socket -> socket.getOutputStream().write(bytes);
    }

    private static byte[] clientHello() throws IOException, GeneralSecurityException {
        var engine = trustingAll().createSSLEngine();
        engine.setUseClientMode(true);
        var hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        return Arrays.copyOf(hello.array(), hello.position());
    }

    private static Step incompleteRecord() throws GeneralSecurityException {
        var factory = trustingAll().getSocketFactory();
        var record = Arrays.copyOf(new byte[] {23, 3, 3, 0x40, 0}, 16_000); // announces 16,384 bytes of data
        return socket -> {
            ((SSLSocket) factory.createSocket(socket, "localhost", socket.getPort(), false)).startHandshake();
            socket.getOutputStream().write(record);
        };
    }

    private static SSLContext trustingAll() throws GeneralSecurityException {
        var context = SSLContext.getInstance("TLS");
        context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        return context;
    }

    private static Step expandingMessages(int nodes) {
        var map = ClusterMap.newBuilder()
                .addAllNodes(Collections.nCopies(nodes, NodeEntry.getDefaultInstance()))
                .build();
        var messages = List.of(
                LeadRequest.newBuilder().setMap(map).build(),
                Proposal.newBuilder()
                        .setAdopt(AdoptMap.newBuilder().setMap(map))
                        .build());
        var frames = new GrpcFrames();
        for (int i = 0; i < messages.size(); i++) {
            frames.beginCall(WITH_MAPS.get(i)).message(messages.get(i).toByteArray());
        }
        return upgraded(frames);
    }

    private static Step peer(List<String> methods, int calls, Consumer<GrpcFrames> body) {
        var frames = new GrpcFrames();
        for (int i = 0; i < calls; i++) {
            body.accept(frames.beginCall(methods.get(i % methods.size())));
        }
        return upgraded(frames);
    }

    private static Step upgraded(GrpcFrames frames) {
        var bytes = frames.toBytes();
        return socket -> {
            Sockets.ask(socket, "UPGRADE");
            socket.getOutputStream().write(bytes);
        };
    }
}
