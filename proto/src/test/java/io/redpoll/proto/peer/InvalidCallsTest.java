package io.redpoll.proto.peer;

import static io.redpoll.testing.Http2Frames.DATA;
import static io.redpoll.testing.Http2Frames.END_HEADERS;
import static io.redpoll.testing.Http2Frames.HEADERS;
import static io.redpoll.testing.Http2Frames.PREFACE;
import static io.redpoll.testing.Http2Frames.SETTINGS;
import static io.redpoll.testing.Http2Frames.frame;
import static io.redpoll.testing.Http2Frames.literalHeaders;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.redpoll.proto.rpc.Announcement;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.MapUpdate;
import io.redpoll.testing.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InvalidCallsTest {
    private static final int WAIT_MS = 20_000;
    private static final byte[] MALFORMED = {0, 0, 0, 0, 2, 0x0a, 5};
    private static final String CALL =
            ":method=POST :scheme=http :path=/redpoll.control.Control/Watch content-type=application/grpc te=trailers";

    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final PeerServer server = new PeerServer(1024);
    private final Socket socket = new Socket();
    private final CompletableFuture<Status> endOfCall = new CompletableFuture<>();
    private final CompletableFuture<WeakReference<Control>> stateOfCall = new CompletableFuture<>();

    @BeforeEach
    void connect() throws IOException {
        server.offerServices(new Control());
        try (var listener =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            socket.connect(listener.getLocalAddress());
            var channel = new NioSocketChannel(listener.accept());
            loops.register(channel).addListener(_ -> server.acceptUpgradedConnection(channel, _ -> null, true));
        }
        socket.setSoTimeout(WAIT_MS);
        socket.getInputStream().skipNBytes("+OK\r\n".length());
        send(PREFACE.getBytes(US_ASCII));
        send(frame(SETTINGS, 0, 0, new byte[0]));
    }

    @AfterEach
    void close() throws IOException {
        socket.close();
        server.close();
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @ParameterizedTest
    @CsvSource({
        "POST, wrong",
        "/redpoll, wrong",
        "application/grpc, wrong",
        "te=trailers, grpc-encoding=wrong",
        "te=trailers, 'many-bin=,,,,,,,,,,,,,,,,'"
    })
    void wrongHeaderClosesTheConnection(String right, String wrong) throws IOException {
        send(frame(HEADERS, END_HEADERS, 1, literalHeaders(CALL.replace(right, wrong))));

        assertFalse(new String(socket.getInputStream().readAllBytes(), US_ASCII).contains("wrong"));
    }

    @Test
    void serviceIsNotifiedWhenAMalformedMessageEndsItsCall() throws Exception {
        assertEquals(Status.Code.CANCELLED, sendMalformedCall().getCode());
    }

    @Test
    void malformedMessageIsNotLogged() throws Exception {
        var log = new ByteArrayOutputStream();
        var handler = new StreamHandler(log, new SimpleFormatter());
        Logger.getLogger("").addHandler(handler);
        try {
            sendMalformedCall();
        } finally {
            Logger.getLogger("").removeHandler(handler);
            handler.close();
        }

        assertFalse(log.toString(US_ASCII).contains("InvalidProtocolBufferException"));
    }

    @Test
    void streamLeftOpenByThePeerDoesNotRetainItsEndedCall() throws Exception {
        sendMalformedCall();

        Await.until("the service's state is collected", () -> {
            System.gc();
            return stateOfCall.join().refersTo(null);
        });
    }

    /// gRPC would free the buffer of the reply.
    @Test
    void malformedMessageEndsTheCallOnlyAfterTheCurrentReply() throws Exception {
        var isWriting = new CompletableFuture<Void>();
        var mayContinue = new CompletableFuture<Void>();
        var watch = ControlGrpc.getWatchMethod();
        var slow = new MethodDescriptor.Marshaller<MapUpdate>() {
            @Override
            public InputStream stream(MapUpdate update) {
                isWriting.complete(null);
                mayContinue.join();
                return watch.streamResponse(update);
            }

            @Override
            public MapUpdate parse(InputStream encoded) {
                return watch.parseResponse(encoded);
            }
        };
        server.offerServices(() -> ServerServiceDefinition.builder(ControlGrpc.SERVICE_NAME)
                .addMethod(
                        watch.toBuilder().setResponseMarshaller(slow).build(),
                        ServerCalls.asyncBidiStreamingCall(updates -> {
                            Thread.startVirtualThread(() -> updates.onNext(MapUpdate.getDefaultInstance()));
                            return new Control();
                        }))
                .build());
        send(frame(HEADERS, END_HEADERS, 1, literalHeaders(CALL)));
        isWriting.get(WAIT_MS, TimeUnit.MILLISECONDS);

        send(frame(DATA, 0, 1, MALFORMED));

        assertThrows(TimeoutException.class, () -> endOfCall.get(300, TimeUnit.MILLISECONDS));
        mayContinue.complete(null);
        endOfCall.get(WAIT_MS, TimeUnit.MILLISECONDS);
    }

    /// @return the status that the service gets
    private Status sendMalformedCall() throws Exception {
        send(frame(HEADERS, END_HEADERS, 1, literalHeaders(CALL)));
        send(frame(DATA, 0, 1, MALFORMED));
        return endOfCall.get(WAIT_MS, TimeUnit.MILLISECONDS);
    }

    private void send(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    private final class Control extends ControlGrpc.ControlImplBase implements StreamObserver<Announcement> {
        @Override
        public StreamObserver<Announcement> watch(StreamObserver<MapUpdate> updates) {
            var state = new Control();
            stateOfCall.complete(new WeakReference<>(state));
            return state;
        }

        @Override
        public void onNext(Announcement announcement) {}

        @Override
        public void onError(Throwable failure) {
            endOfCall.complete(Status.fromThrowable(failure));
        }

        @Override
        public void onCompleted() {
            endOfCall.complete(Status.OK);
        }
    }
}
