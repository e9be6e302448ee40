package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.rpc.BusGrpc;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.DeliverySummary;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Publication;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import io.redpoll.testing.GrpcFrames;
import io.redpoll.testing.Http2Frames;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PeerMemoryTest {
    private static final String DELIVER = "redpoll.control.Bus/Deliver";

    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final PeerServer server = new PeerServer(8 << 20, new PeerMemory(512 << 10));
    private final List<Socket> sockets = new ArrayList<>();
    private final AtomicInteger delivered = new AtomicInteger();
    private final CompletableFuture<Boolean> mayDeliver = new CompletableFuture<>();
    private final long usedBefore = HeapBudget.PEERS.usedBytes();

    @BeforeEach
    void offerServices() {
        server.offerServices(new ShardGrpc.ShardImplBase() {}, new BusGrpc.BusImplBase() {
            @Override
            public StreamObserver<Publication> deliver(StreamObserver<DeliverySummary> replies) {
                ((ServerCallStreamObserver<DeliverySummary>) replies).setOnCancelHandler(() -> {});
                return new StreamObserver<>() {
                    @Override
                    public void onNext(Publication publication) {
                        mayDeliver.join();
                        delivered.incrementAndGet();
                    }

                    @Override
                    public void onError(Throwable gone) {}

                    @Override
                    public void onCompleted() {}
                };
            }
        });
    }

    @AfterEach
    void allMemoryIsReleased() throws IOException {
        mayDeliver.complete(true);
        server.close();
        for (var socket : sockets) {
            socket.close();
        }
        Await.until("nothing is charged", () -> HeapBudget.PEERS.usedBytes() <= usedBefore);
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @Test
    void repliesWaitUntilAnEvictedConnectionIsClosed() {
        var limited = new PeerMemory(512 << 10);
        var evicted = limited.registerConnection(true, () -> {});
        var other = limited.registerConnection(true, () -> {});

        evicted.chargeAndEvictIfFull(0, 5 << 20);
        assertTrue(other.mustAwaitClosingConnections());
        assertTrue(other.mustDropReplies());

        evicted.close();
        assertFalse(other.mustAwaitClosingConnections());
        assertFalse(other.mustDropReplies());
    }

    @Test
    void floodOfConnectionsSparesTheOldestAndTheNewest() throws IOException {
        var channels = new ArrayList<Channel>();
        for (int i = 0; i < 100; i++) {
            channels.add(connect(new GrpcFrames()));
        }
        Await.until(
                "most are closed",
                () -> channels.stream().filter(Channel::isOpen).count() <= 41);
        assertTrue(channels.getFirst().isOpen());
        assertTrue(channels.getLast().isOpen());
    }

    @Test
    void connectionWithMostCallsIsClosed() throws IOException {
        var frames = new GrpcFrames();
        for (int i = 0; i < 120; i++) {
            frames.beginCall(DELIVER);
        }
        assertOnlySenderIsClosed(frames);
    }

    @Test
    void nonGrpcStreamsCloseOnlyTheirConnection() throws IOException {
        var frames = new GrpcFrames();
        for (int i = 0; i < 120; i++) {
            frames.beginRequest("GET", "/");
        }
        assertOnlySenderIsClosed(frames);
    }

    @Test
    void refusedCallsThatThePeerLeavesOpenAreCharged() throws IOException {
        var frames = new GrpcFrames();
        for (int i = 0; i < 120; i++) {
            frames.beginCall("no.Service/Method");
        }
        assertOnlySenderIsClosed(frames);
    }

    @Test
    void streamsAreChargedUntilTheirResetIsWritten() throws IOException {
        var frames = new GrpcFrames();
        var channel = connect(frames);
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext context) {}
        });
        int start = frames.toBytes().length;
        for (int i = 0; i < 120; i++) {
            frames.beginCall("redpoll.shard.Shard/Watch").provokeStreamError().endRequest();
        }
        var bytes = frames.toBytes();
        send(Arrays.copyOfRange(bytes, start, bytes.length));

        Await.until("the sender is closed", () -> !channel.isOpen());
    }

    @Test
    void untrustedPeerIsToldToReconnectWithoutAGracefulShutdown() throws Exception {
        var channel = connect(new GrpcFrames().beginCall(DELIVER).data(new byte[40 << 10]), right -> "NOPERM");
        sockets.getLast().setSoTimeout(20_000);
        var in = new DataInputStream(sockets.getLast().getInputStream());
        in.skipNBytes("OK\r\n".length());
        int lengthAndType;
        do {
            lengthAndType = in.readInt();
            in.skipNBytes(5 + (lengthAndType >>> 8));
        } while ((lengthAndType & 0xff) != Http2Frames.GOAWAY);

        channel.eventLoop()
                .submit(() -> {
                    channel.close();
                    assertFalse(channel.isOpen());
                })
                .sync();
    }

    @Test
    void cancelledCallIsNoLongerCharged() throws IOException {
        mayDeliver.complete(true);
        connect(new GrpcFrames().beginCall(DELIVER).message(new byte[0]));
        Await.until("the call reads", () -> delivered.get() == 1);

        send(Http2Frames.frame(Http2Frames.RST_STREAM, 0, 1, new byte[4]));

        long withCall = usedBefore + PeerMemory.HEAP_BYTES_PER_CONNECTION + PeerMemory.HEAP_BYTES_PER_CALL;
        Await.until("it is released", () -> HeapBudget.PEERS.usedBytes() < withCall);
    }

    @Test
    void closedConnectionIsChargedWhileItsCallWaits() throws Exception {
        var channel = connect(new GrpcFrames().beginCall(DELIVER).message(new byte[0]));
        Await.until("the call waits", () -> mayDeliver.getNumberOfDependents() > 0);

        channel.eventLoop().submit(() -> channel.close()).sync();

        assertFalse(channel.isOpen());
        assertTrue(HeapBudget.PEERS.usedBytes() >= usedBefore + PeerMemory.HEAP_BYTES_PER_CONNECTION);
    }

    @Test
    void incompleteMessagesAreBounded() throws IOException {
        var channel =
                connect(new GrpcFrames().beginCall(DELIVER).message(new byte[0]).messagePrefix(8 << 20));
        mayDeliver.complete(true);
        Await.until("the call reads", () -> delivered.get() == 1);
        var frames = new GrpcFrames().beginCall(DELIVER);
        int start = frames.toBytes().length;
        var bytes = frames.data(new byte[7 << 20]).toBytes();
        send(Arrays.copyOfRange(bytes, start, bytes.length));
        Await.until("the sender is closed", () -> !channel.isOpen());
    }

    @Test
    void messageThatNeedsTooMuchHeapIsNotParsed() throws IOException {
        var map = ClusterMap.newBuilder().addAllNodes(Collections.nCopies(20_000, NodeEntry.getDefaultInstance()));
        var request = LeadRequest.newBuilder().setMap(map).build();
        assertOnlySenderIsClosed(
                new GrpcFrames().beginCall("redpoll.shard.Shard/Lead").message(request.toByteArray()));
    }

    @Test
    void unreadUnaryRepliesAreBounded() throws IOException {
        server.offerServices(new ShardGrpc.ShardImplBase() {
            @Override
            public void status(StatusRequest request, StreamObserver<StatusReply> reply) {
                reply.onNext(
                        StatusReply.newBuilder().setHost("x".repeat(1 << 20)).build());
                reply.onCompleted();
            }
        });
        var frames = new GrpcFrames();
        for (int i = 0; i < 8; i++) {
            frames.beginCall("redpoll.shard.Shard/Status").message(new byte[0]).endRequest();
        }
        assertOnlySenderIsClosed(frames);
    }

    @Test
    void onlySomeMethodsTakeLargeMessages() throws IOException {
        var large = Publication.newBuilder()
                .setPayload(ByteString.copyFrom(new byte[300 << 10]))
                .build()
                .toByteArray();
        assertOnlySenderIsClosed(
                new GrpcFrames().beginCall("redpoll.shard.Shard/EndLease").message(large));
        mayDeliver.complete(true);
        connect(new GrpcFrames().beginCall(DELIVER).message(large).message(large));
        Await.until("both are delivered", () -> delivered.get() == 2);
    }

    @Test
    void smallFramesForASlowServicePauseReading() throws IOException {
        var channel = connect(new GrpcFrames().beginCall(DELIVER).oneByteDataFrames(5 * 600));
        Await.until("reading pauses", () -> !channel.config().isAutoRead());
        mayDeliver.complete(true);
        Await.until("all are delivered", () -> delivered.get() == 600);
        Await.until("reading continues", () -> channel.config().isAutoRead());
    }

    @Test
    void smallFramesStillCountAfterGrpcHasCopiedThem() throws IOException {
        var frames = new GrpcFrames().beginCall(DELIVER).messagePrefix(1 << 20);
        for (int i = 1; i <= 100; i++) {
            frames.data(new byte[i % 10 == 0 ? 1024 : 100]);
        }

        var channel = connect(frames);

        Await.until("reading pauses", () -> !channel.config().isAutoRead());
    }

    @Test
    void copiesOfSmallFramesAreReleasedWithTheirMessage() throws IOException {
        var message = Publication.newBuilder()
                .setPayload(ByteString.copyFrom(new byte[2_000]))
                .build()
                .toByteArray();
        var frames = new GrpcFrames().beginCall(DELIVER);
        for (int i = 0; i < 100; i++) {
            frames.messagePrefix(message.length)
                    .data(Arrays.copyOfRange(message, 0, 100))
                    .data(Arrays.copyOfRange(message, 100, 200))
                    .data(Arrays.copyOfRange(message, 200, message.length));
        }
        mayDeliver.complete(true);

        connect(frames);

        Await.until("all are delivered", () -> delivered.get() == 100);
    }

    /// It would never release what it allocates for such a message.
    @Test
    void serviceGetsNoMessageAfterItHasEndedTheCall() throws Exception {
        var isHalfClosed = new CompletableFuture<Boolean>();
        server.offerServices(new BusGrpc.BusImplBase() {
            @Override
            public StreamObserver<Publication> deliver(StreamObserver<DeliverySummary> replies) {
                return new StreamObserver<>() {
                    @Override
                    public void onNext(Publication publication) {
                        if (delivered.incrementAndGet() == 1) {
                            replies.onNext(DeliverySummary.getDefaultInstance()); // unread, so the call stays open
                            replies.onCompleted();
                        }
                    }

                    @Override
                    public void onError(Throwable gone) {}

                    @Override
                    public void onCompleted() {
                        isHalfClosed.complete(true);
                    }
                };
            }
        });
        var frames = new GrpcFrames().beginCall(DELIVER).message(new byte[0]).message(new byte[0]);
        frames.endRequest();

        connect(frames);

        isHalfClosed.get(20, TimeUnit.SECONDS);
        assertEquals(1, delivered.get());
    }

    private void assertOnlySenderIsClosed(GrpcFrames frames) throws IOException {
        var other = connect(new GrpcFrames().beginCall(DELIVER));
        var sender = connect(frames);
        Await.until("the sender is closed", () -> !sender.isOpen());
        assertTrue(other.isOpen());
    }

    /// Returns the server's side of the connection.
    private Channel connect(GrpcFrames frames) throws IOException {
        return connect(frames, right -> null);
    }

    private Channel connect(GrpcFrames frames, PeerUser user) throws IOException {
        var loopback = InetAddress.getLoopbackAddress();
        try (var listener = ServerSocketChannel.open().bind(new InetSocketAddress(loopback, 0))) {
            sockets.add(new Socket(loopback, listener.socket().getLocalPort()));
            var channel = new NioSocketChannel(listener.accept());
            loops.register(channel).addListener(registered -> server.acceptUpgradedConnection(channel, user, true));
            assertEquals('+', sockets.getLast().getInputStream().read());
            send(frames.toBytes());
            return channel;
        }
    }

    private void send(byte[] bytes) {
        try {
            sockets.getLast().getOutputStream().write(bytes);
        } catch (IOException closed) {
            // The tests check on the server's side whether it has closed the connection.
        }
    }
}
