package io.redpoll.proto.peer;

import static io.redpoll.testing.Http2Frames.DATA;
import static io.redpoll.testing.Http2Frames.END_HEADERS;
import static io.redpoll.testing.Http2Frames.END_STREAM;
import static io.redpoll.testing.Http2Frames.GOAWAY;
import static io.redpoll.testing.Http2Frames.HEADERS;
import static io.redpoll.testing.Http2Frames.PREFACE;
import static io.redpoll.testing.Http2Frames.SETTINGS;
import static io.redpoll.testing.Http2Frames.WINDOW_UPDATE;
import static io.redpoll.testing.Http2Frames.frame;
import static io.redpoll.testing.Http2Frames.literalHeaders;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.rpc.ChangeUsers;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.PeersGrpc;
import io.redpoll.proto.rpc.Proposal;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ResponseCheckTest {
    private static final String GRPC = ":status=200 content-type=application/grpc";
    private static final int STREAM = 3;

    /// Semicolons separate the HEADERS frames.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                ":status=404",
                ":status=200 content-type=text/html",
                GRPC + " content-type=text/html",
                ":status=100 :status=404;:status=100",
                ":status=100;" + GRPC
            })
    void responseThatIsNotGrpcEndsTheConnection(String headers) throws Exception {
        assertRefused(PeerChannels.anonymous(), headers);
    }

    @Test
    void responseWithManyHeadersEndsTheConnection() throws Exception {
        assertRefused(PeerChannels.anonymous(), GRPC + " a=b".repeat(RequestCheck.HEADERS_MAX));
    }

    @Test
    void responseThatEndsWithoutTrailersEndsTheConnection() throws Exception {
        var response = new ByteArrayOutputStream();
        response.writeBytes(frame(HEADERS, END_HEADERS, STREAM, literalHeaders(GRPC)));
        response.writeBytes(frame(DATA, END_STREAM, STREAM, new byte[0]));

        var failure = failureAtServerThatWaitsForClose(PeerChannels.anonymous(), response.toByteArray());

        assertEquals("its response is not gRPC", PeerErrors.describe(failure));
    }

    @Test
    void channelsWithoutMemoryLimitsAreCheckedToo() throws Exception {
        assertRefused(PeerChannels.anonymous().withoutMemoryLimits(), ":status=404");
    }

    @Test
    void connectionIsClosedIfGoAwayRefusesItsOnlyCall() throws Exception {
        failureAtServerThatWaitsForClose(PeerChannels.anonymous(), goAway(0));
    }

    @Test
    void connectionIsClosedAfterTheLastCallThatGoAwayAllows() throws Exception {
        var response = new ByteArrayOutputStream();
        response.writeBytes(goAway(STREAM));
        response.writeBytes(frame(HEADERS, END_HEADERS | END_STREAM, STREAM, literalHeaders(GRPC + " grpc-status=5")));

        var failure = failureAtServerThatWaitsForClose(PeerChannels.anonymous(), response.toByteArray());

        assertEquals(Status.Code.NOT_FOUND, failure.getStatus().getCode());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void channelClosesEvenIfItsServerDoesNotRead(boolean isGraceful) throws Exception {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var channel = PeerChannels.anonymous()
                    .withoutMemoryLimits()
                    .builderFor("127.0.0.1", listener.getLocalPort())
                    .build();
            var large = Proposal.newBuilder().setUsers(ChangeUsers.newBuilder().addUsers("x".repeat(20 << 20)));
            var call = ControlGrpc.newFutureStub(channel).propose(large.build());
            try (var socket = listener.accept()) {
                awaitCall(socket);
                var increment = ByteBuffer.allocate(4).putInt(1 << 30).array();
                socket.getOutputStream().write(frame(WINDOW_UPDATE, 0, 0, increment));
                socket.getOutputStream().write(frame(WINDOW_UPDATE, 0, STREAM, increment));
                socket.getInputStream().skipNBytes(1 << 20);

                if (isGraceful) {
                    call.cancel(true);
                    channel.shutdown();
                } else {
                    channel.shutdownNow();
                }
                assertTrue(channel.awaitTermination(10, TimeUnit.SECONDS));
            }
        }
    }

    @Test
    void callEndsIfItsListenerFailsAfterTheConnectionHasEnded() throws Exception {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var channel = PeerChannels.anonymous()
                    .builderFor("127.0.0.1", listener.getLocalPort())
                    .executor(Thread::startVirtualThread)
                    .build();
            var ended = new CompletableFuture<Void>();
            var failure = new CompletableFuture<Throwable>();
            PeersGrpc.newStub(channel).group(GroupRequest.getDefaultInstance(), new WaitingObserver<>(ended, failure));
            try (var socket = listener.accept()) {
                awaitCall(socket);
                var out = socket.getOutputStream();
                out.write(frame(HEADERS, END_HEADERS, STREAM, literalHeaders(GRPC)));
                out.write(frame(DATA, 0, STREAM, new byte[50])); // ten empty messages
                out.write(frame(HEADERS, END_HEADERS | END_STREAM, STREAM, literalHeaders("grpc-status=0")));
                assertTrue(channel.shutdown().awaitTermination(10, TimeUnit.SECONDS));
            }

            ended.complete(null);

            assertEquals(
                    Status.Code.CANCELLED,
                    Status.fromThrowable(failure.get(10, TimeUnit.SECONDS)).getCode());
        }
    }

    private record WaitingObserver<R>(CompletableFuture<Void> awaited, CompletableFuture<Throwable> failure)
            implements StreamObserver<R> {
        @Override
        public void onNext(R reply) {
            awaited.join();
        }

        @Override
        public void onError(Throwable cause) {
            failure.complete(cause);
        }

        @Override
        public void onCompleted() {}
    }

    private static byte[] goAway(int lastStream) {
        return frame(GOAWAY, 0, 0, ByteBuffer.allocate(8).putInt(lastStream).array());
    }

    private static void assertRefused(PeerChannels channels, String headers) throws Exception {
        var response = new ByteArrayOutputStream();
        for (var block : headers.isEmpty() ? new String[0] : headers.split(";", -1)) {
            response.writeBytes(frame(HEADERS, END_HEADERS, STREAM, literalHeaders(block)));
        }
        response.writeBytes(frame(DATA, 0, STREAM, new byte[2_000]));

        var failure = failureAtServerThatWaitsForClose(channels, response.toByteArray());

        assertEquals("its response is not gRPC", PeerErrors.describe(failure));
    }

    private static StatusRuntimeException failureAtServerThatWaitsForClose(PeerChannels channels, byte[] response)
            throws Exception {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var server = new FutureTask<>(() -> respondUntilReset(listener, response));
            Thread.ofVirtual().start(server);
            var channel = channels.builderFor("127.0.0.1", listener.getLocalPort())
                    .disableRetry()
                    .build();
            try {
                var stub = PeersGrpc.newBlockingStub(channel).withDeadlineAfter(10, TimeUnit.SECONDS);
                var failure =
                        assertThrows(StatusRuntimeException.class, () -> stub.group(GroupRequest.getDefaultInstance()));
                server.get(10, TimeUnit.SECONDS);
                return failure;
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static SocketException respondUntilReset(ServerSocket listener, byte[] response) throws IOException {
        try (var socket = listener.accept()) {
            awaitCall(socket);
            socket.getOutputStream().write(response);
            return assertThrows(SocketException.class, socket.getInputStream()::readAllBytes);
        }
    }

    private static void awaitCall(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        var out = socket.getOutputStream();
        var request = new StringBuilder();
        while (!request.toString().endsWith("UPGRADE\r\n")) {
            request.append((char) in.readUnsignedByte());
        }
        out.write("+OK\r\n".getBytes(US_ASCII));
        in.skipNBytes(PREFACE.length());
        out.write(frame(SETTINGS, 0, 0, new byte[0]));
        int type;
        do {
            int lengthAndType = in.readInt();
            type = lengthAndType & 0xff;
            in.skipNBytes(5 + (lengthAndType >>> 8));
        } while (type != HEADERS);
    }
}
