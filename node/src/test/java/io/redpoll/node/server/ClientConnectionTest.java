package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslHandler;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Runner;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.session.User;
import io.redpoll.node.session.Waiting;
import io.redpoll.platform.time.ThreadCpuMeter;
import io.redpoll.proto.resp.Requests;
import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Cases that depend on the order of events in one event loop, which a test cannot control with real connections.
class ClientConnectionTest {
    private static final long IDLE_SECONDS = 60;

    private long elapsedNs;
    private long commandNs;
    private long commandCpuNs;
    private int batchRequestsMax = Integer.MAX_VALUE;
    private static final Waiting BLOCKED = new Waiting() {
        @Override
        public void cancel() {}

        @Override
        public boolean endsOnHalfClose() {
            return true;
        }
    };

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final Sessions sessions = new Sessions();
    private final ClosedConnections closed = new ClosedConnections();
    private final List<Session> ran = new ArrayList<>();

    private boolean isFaulty;
    private boolean closesInCommand;
    private int skippedBytes;
    private @Nullable Waiting holdsBack;

    private final Runner runner = new Runner() {
        @Override
        public int run(Session session, Requests requests) {
            if (isFaulty) {
                throw new IllegalStateException("a fault in Redpoll");
            }
            if (holdsBack != null) {
                session.beginWait(holdsBack);
                return 0;
            }
            ran.add(session);
            elapsedNs += commandNs;
            var cpuMeter = new ThreadCpuMeter();
            cpuMeter.restart();
            while (cpuMeter.usedNs() < commandCpuNs) {
                Thread.onSpinWait();
            }
            if (skippedBytes > 0) {
                session.reply().reserve(skippedBytes);
                session.reply().ok();
            }
            if (closesInCommand) {
                session.connection().close();
            }
            return Math.min(requests.count(), batchRequestsMax);
        }

        @Override
        public void onSessionClosed(Session session) {}
    };

    private record Limits(int clientsMax) implements ServerLimits {
        @Override
        public long idleTimeoutSeconds() {
            return IDLE_SECONDS;
        }

        @Override
        public long argumentBytesMax() {
            return DEFAULT.argumentBytesMax();
        }

        @Override
        public long queryBufferBytesMax() {
            return DEFAULT.queryBufferBytesMax();
        }

        @Override
        public User defaultUser() {
            return User.UNRESTRICTED;
        }
    }

    private EmbeddedChannel connect(ServerLimits limits, ChannelHandler... before) {
        var channel = new EmbeddedChannel(before);
        channel.config().setAllocator(allocator);
        channel.pipeline()
                .addLast(new ClientConnection(
                        channel,
                        User.UNRESTRICTED,
                        () -> elapsedNs,
                        limits,
                        sessions,
                        ReplyGate.ALWAYS_OPEN,
                        runner,
                        closed));
        channel.pipeline().fireChannelActive();
        return channel;
    }

    private static ByteBuf request() {
        return Unpooled.directBuffer().writeBytes("FLUSHALL\r\n".getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void clientThatIsBeingClosedSendsNothingMore() {
        var channel = connect(ServerLimits.DEFAULT);
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void close(ChannelHandlerContext context, ChannelPromise promise) {
                // The task that closes the socket has not run yet.
            }
        });
        closesInCommand = true;

        channel.pipeline().fireChannelRead(request());
        channel.pipeline().fireChannelRead(request());

        assertEquals(1, ran.size());
    }

    /// Like the handler for TLS, this one delays the end of the channel.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void closedClientIsReleasedBeforeTheNextOneIsServed(boolean isServedByTask) {
        var first = connect(ServerLimits.DEFAULT, new ChannelOutboundHandlerAdapter() {
            @Override
            public void close(ChannelHandlerContext context, ChannelPromise promise) {}
        });
        var second = connect(ServerLimits.DEFAULT);
        first.writeInbound(request());
        second.writeInbound(request());
        var reply = ran.getFirst().reply();
        reply.bulk("x".repeat(100_000));
        ran.getFirst().connection().close();

        if (isServedByTask) {
            ran.getLast().connection().execute(() -> {});
            second.runPendingTasks();
        } else {
            second.writeInbound(request());
        }

        assertEquals(0, reply.capacity());
        assertFalse(first.isOpen());
    }

    @Test
    void tlsRecordsOfOneReadShareOneEventLoopTurn() throws NoSuchAlgorithmException {
        var engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(false);
        var channel = connect(ServerLimits.DEFAULT, new SslHandler(engine));
        var decrypted = channel.pipeline().context(SslHandler.class);
        commandNs = TimeUnit.MILLISECONDS.toNanos(1);

        decrypted.fireChannelRead(request()).fireChannelRead(request());

        assertEquals(1, ran.size());
        channel.advanceTimeBy(1, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
        assertEquals(2, ran.size());
    }

    @Test
    void smallPipelineRunsInOnePieceHoweverLongTheThreadIsPaused() {
        assertEquals(5, requestsRunInFirstTurn(5));
    }

    @Test
    void largePipelineYieldsToOtherClients() {
        assertEquals(1, requestsRunInFirstTurn(5_000));
    }

    @Test
    void smallPipelineOfSlowCommandsYieldsToOtherClients() {
        commandCpuNs = TimeUnit.MILLISECONDS.toNanos(6);

        assertTrue(requestsRunInFirstTurn(100) <= 36); // 2, and those of the credit for warming up
    }

    /// Sends a pipeline in which each request takes a second by the clock.
    private int requestsRunInFirstTurn(int requestCount) {
        var channel = connect(ServerLimits.DEFAULT);
        channel.freezeTime();
        commandNs = TimeUnit.SECONDS.toNanos(1);
        batchRequestsMax = 1;
        channel.pipeline()
                .fireChannelRead(Unpooled.directBuffer()
                        .writeBytes("PING\r\n".repeat(requestCount).getBytes(StandardCharsets.US_ASCII)));
        int runCount = ran.size();
        channel.close();
        return runCount;
    }

    @Test
    void halfClosedClientWaitsOnlyAFewSeconds() {
        var channel = connect(ServerLimits.DEFAULT);
        var connection = channel.pipeline().get(ClientConnection.class);
        channel.writeInbound(request());
        ran.getFirst().beginWait(() -> {});

        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        channel.runPendingTasks();
        connection.checkLimits();
        assertTrue(channel.isOpen());

        elapsedNs += TimeUnit.SECONDS.toNanos(6);
        connection.checkLimits();
        assertFalse(channel.isOpen());
    }

    @Test
    void readingFromABlockedClientResumesAfterAFewSeconds() {
        var channel = connect(ServerLimits.DEFAULT);
        var connection = channel.pipeline().get(ClientConnection.class);
        channel.writeInbound(request());
        var session = ran.getFirst();
        session.beginWait(BLOCKED);
        channel.writeInbound(request());
        connection.checkLimits();
        assertFalse(channel.config().isAutoRead());

        elapsedNs += TimeUnit.SECONDS.toNanos(6);
        assertTrue(connection.needsLimitCheck());
        connection.checkLimits();
        channel.writeInbound(request());
        assertTrue(channel.config().isAutoRead());
        assertEquals(1, ran.size());

        session.replyAndWake(reply -> reply.ok());
        channel.runPendingTasks();
        assertEquals(2, ran.size());
        assertEquals(0, connection.inputBytes());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readingFromAClientResumesAfterManyShortWaits(boolean isBlocked) {
        var channel = connectAndHoldBack(isBlocked ? BLOCKED : () -> {});

        wakeForSixSeconds(channel);

        assertTrue(channel.config().isAutoRead());
    }

    @Test
    void longPipelineOfABlockedClientStaysInItsSocket() {
        var channel = connectAndHoldBack(BLOCKED);
        wakeForSixSeconds(channel);

        channel.writeInbound(Unpooled.directBuffer().writeZero(8 << 20));
        channel.pipeline().get(ClientConnection.class).checkLimits();

        assertFalse(channel.config().isAutoRead());
        assertTrue(channel.isOpen());
        channel.close();
    }

    @Test
    void halfClosedClientIsClosedIfItsRequestIsPostponed() {
        var channel = connectAndHoldBack(() -> {});
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        channel.runPendingTasks();
        assertTrue(channel.isOpen());

        wakeForSixSeconds(channel);

        assertFalse(channel.isOpen());
    }

    private EmbeddedChannel connectAndHoldBack(Waiting waiting) {
        var channel = connect(ServerLimits.DEFAULT);
        channel.writeInbound(request());
        holdsBack = waiting;
        channel.writeInbound(request());
        return channel;
    }

    private void wakeForSixSeconds(EmbeddedChannel channel) {
        for (int i = 0; i < 6; i++) {
            elapsedNs += TimeUnit.SECONDS.toNanos(1);
            ran.getFirst().endWaitAndResume();
            channel.runPendingTasks();
        }
        channel.pipeline().get(ClientConnection.class).checkLimits();
        channel.runPendingTasks();
    }

    @Test
    void halfClosedClientStaysConnectedWhileItReads() {
        var channel = connect(ServerLimits.DEFAULT);
        var connection = channel.pipeline().get(ClientConnection.class);
        channel.writeInbound(request());
        ran.getFirst().beginWait(() -> {});
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        channel.runPendingTasks();
        channel.write(request());
        connection.checkLimits();

        channel.flush();
        elapsedNs += TimeUnit.SECONDS.toNanos(6);
        connection.checkLimits();

        assertTrue(channel.isOpen());
        channel.finishAndReleaseAll();
    }

    @Test
    void rejectedClientRunsNothing() {
        var channel = connect(new Limits(0));
        channel.pipeline().fireChannelRead(request());
        channel.runPendingTasks();
        assertEquals(List.of(), ran);
        assertFalse(channel.isOpen());
    }

    @Test
    void replyForDisconnectedClientIsReleased() {
        var channel = connect(new Limits(1));
        channel.pipeline().fireChannelRead(request());
        var session = ran.getFirst();
        session.beginWait(() -> {});
        channel.close().syncUninterruptibly();
        session.connection().execute(() -> {
            session.reply().ok();
            session.endWaitAndResume();
        });
        channel.runPendingTasks();
        assertEquals(0, allocator.metric().usedDirectMemory());
    }

    @Test
    void closeAfterCommandSendsTheReplyAndDropsLaterRequests() {
        var channel = connect(new Limits(1));
        channel.pipeline().fireChannelRead(request());
        var session = ran.getFirst();
        session.beginWait(() -> {});
        channel.pipeline().fireChannelRead(request());
        session.connection().closeAfterCommand();
        channel.runPendingTasks();
        assertTrue(channel.isOpen());

        session.reply().ok();
        session.endWaitAndResume();
        channel.runPendingTasks();
        ByteBuf reply = channel.readOutbound();
        assertEquals("+OK\r\n", reply.toString(StandardCharsets.US_ASCII));
        assertFalse(channel.isOpen());
        assertEquals(1, ran.size());
        reply.release();
    }

    @Test
    void onlyAnIdleClientIsClosed() {
        var channel = connect(new Limits(1));
        elapsedNs += TimeUnit.SECONDS.toNanos(IDLE_SECONDS);
        checkLimits(channel);
        assertTrue(channel.isOpen());
        elapsedNs += TimeUnit.SECONDS.toNanos(1);
        checkLimits(channel);
        assertFalse(channel.isOpen());
    }

    @Test
    void clientIsNotIdleWhenItsCommandHasWaited() {
        var channel = connect(new Limits(1));
        channel.pipeline().fireChannelRead(request());
        var session = ran.getFirst();
        session.beginWait(() -> {});
        elapsedNs += TimeUnit.SECONDS.toNanos(IDLE_SECONDS + 1);
        session.endWaitAndResume();
        channel.runPendingTasks();
        checkLimits(channel);
        assertTrue(channel.isOpen());
    }

    /// Otherwise the client would wait for a reply forever.
    @Test
    void clientIsClosedIfARequestThatHasWaitedFails() {
        var channel = connect(new Limits(1));
        channel.pipeline().fireChannelRead(request());
        var session = ran.getFirst();
        session.beginWait(() -> {});
        channel.pipeline().fireChannelRead(request());
        isFaulty = true;
        session.endWaitAndResume();
        channel.runPendingTasks();
        assertFalse(channel.isOpen());
    }

    private static void checkLimits(EmbeddedChannel channel) {
        channel.pipeline().get(ClientConnection.class).checkLimits();
        channel.runPendingTasks();
    }

    /// A skipped reply leaves a large buffer with few bytes.
    @Test
    void buffersHeldUntilTheEndOfALoopIterationAreLimited() {
        var gate = new ReplyGate() {
            @Override
            public @Nullable Condition sendConditionFor(Session session) {
                return null;
            }

            @Override
            public boolean shouldSendToReplicasFirst(Session session) {
                return true;
            }
        };
        skippedBytes = 14_000;
        var loops = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
        var loop = (SingleThreadEventLoop) loops.next();

        var waitingBytes = loop.submit(() -> {
            for (int i = 0; i < 300; i++) {
                var channel = new LocalChannel();
                loop.register(channel);
                channel.pipeline()
                        .addLast(new ClientConnection(
                                channel,
                                User.UNRESTRICTED,
                                () -> 0,
                                ServerLimits.DEFAULT,
                                sessions,
                                gate,
                                runner,
                                closed))
                        .fireChannelRead(request());
            }
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            return ran.stream().mapToInt(session -> session.reply().capacity()).sum();
        });

        int bytes = waitingBytes.syncUninterruptibly().getNow();
        assertTrue(bytes > 0 && bytes <= 1 << 20, bytes + " bytes");
    }

    @Test
    void tasksForAClientDoNotPileUpWhileItsEventLoopIsBusy() {
        var loops = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
        var loop = (SingleThreadEventLoop) loops.next();
        var channel = new LocalChannel();
        loop.register(channel).syncUninterruptibly();

        var queued = loop.submit(() -> {
            var connection = new ClientConnection(
                    channel,
                    User.UNRESTRICTED,
                    () -> 0,
                    ServerLimits.DEFAULT,
                    sessions,
                    ReplyGate.ALWAYS_OPEN,
                    runner,
                    closed);
            for (int i = 0; i < 100; i++) {
                connection.scheduleLimitCheck();
                connection.closeAfterCommand();
            }
            int count = loop.pendingTasks();
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            return count;
        });

        assertEquals(2, queued.syncUninterruptibly().getNow());
    }
}
