package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.DefaultByteBufHolder;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnsentFramesTest {
    private static final int FRAMES = 10_000;
    private static final int LARGE_BYTES = 1 << 20;

    private final PeerMemory.Usage usage = new PeerMemory(512 << 10).registerConnection(true, () -> {});
    private final Http2ConnectionHandler http2 = new Http2ConnectionHandlerBuilder()
            .server(false)
            .frameListener(new Http2FrameAdapter())
            .build();
    private final EmbeddedChannel channel = new EmbeddedChannel(new Socket(), http2, new Streams());
    private final ChannelHandlerContext http2Context = channel.pipeline().context(http2);
    private boolean isSocketFull;

    /// The stream to which frames are written; 0 for the socket itself.
    private int streamId;

    private final class Socket extends ChannelOutboundHandlerAdapter {
        @Override
        public void flush(ChannelHandlerContext context) {
            if (isSocketFull) {
                context.channel().unsafe().outboundBuffer().addFlush();
            } else {
                context.flush();
            }
        }
    }

    private final class Streams extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) {
            if (streamId != 0 && frame instanceof ByteBufHolder data) {
                http2.encoder().writeData(http2Context, streamId, data.content(), 0, false, promise);
            } else {
                context.write(frame, promise);
            }
        }
    }

    @BeforeEach
    void install() throws Http2Exception {
        channel.pipeline().addLast(new UnsentFrames(usage, http2Context));
        http2.encoder().flowController().initialWindowSize(500);
    }

    @AfterEach
    void close() {
        isSocketFull = false;
        http2Context.close();
        channel.finishAndReleaseAll();
        usage.close();
    }

    @Test
    void connectionIsClosedIfTooManyFramesWait() {
        for (int i = 0; i < FRAMES; i++) {
            channel.write("frame");
        }

        assertTrue(usage.isClosed());
    }

    @Test
    void connectionIsClosedIfTooManyBytesWait() {
        for (int i = 0; i < 200; i++) {
            channel.write(new DefaultByteBufHolder(Unpooled.wrappedBuffer(new byte[30_000])));
        }

        assertTrue(usage.isClosed());
    }

    /// Begins calls with one large frame each, of which the peer's window admits only a part.
    private void sendLargeFrames(Consumer<Http2Stream> afterEach) {
        for (streamId = 3; streamId < 30 && !usage.isClosed(); streamId += 2) {
            http2.encoder()
                    .writeHeaders(http2Context, streamId, new DefaultHttp2Headers(), 0, false, channel.newPromise());
            channel.writeAndFlush(new DefaultByteBufHolder(Unpooled.wrappedBuffer(new byte[LARGE_BYTES])));
            afterEach.accept(http2.connection().stream(streamId));
            channel.runPendingTasks();
        }
    }

    @Test
    void largeFramesOfRunningCallsAreNotCharged() {
        isSocketFull = true;
        sendLargeFrames(_ -> {});
        assertFalse(usage.isClosed());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cancelledFramesAreChargedWhilePartlyUnsent(boolean isFull) {
        isSocketFull = isFull;
        sendLargeFrames(Http2Stream::close);
        assertEquals(isFull, usage.isClosed());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void framesOfCancelledCallsAreChargedUntilTheResetIsWritten(boolean isFull) {
        isSocketFull = isFull;
        sendLargeFrames(stream -> {
            http2.resetStream(http2Context, stream.id(), Http2Error.CANCEL.code(), channel.newPromise());
            channel.flush();
        });
        assertEquals(isFull, usage.isClosed());
    }

    @Test
    void cancelledFramesAreChargedUntilTheirLastByteIsSent() throws Http2Exception {
        var flow = http2.encoder().flowController();
        flow.initialWindowSize(LARGE_BYTES - 1);
        flow.incrementWindowSize(http2.connection().connectionStream(), 100 * LARGE_BYTES);
        var streams = new ArrayList<Http2Stream>();
        sendLargeFrames(streams::add);
        isSocketFull = true;
        for (var stream : streams) {
            flow.incrementWindowSize(stream, 1);
        }
        channel.flush();
        assertTrue(streams.stream().noneMatch(flow::hasFlowControlled));

        streams.forEach(Http2Stream::close);
        channel.pipeline().fireChannelReadComplete();

        assertTrue(usage.isClosed());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void endedStreamsAreChargedWhileTheSocketIsFull(boolean isFull) {
        isSocketFull = isFull;
        for (int id = 3; id < 30; id += 2) {
            http2.encoder().writeHeaders(http2Context, id, new DefaultHttp2Headers(), 0, false, channel.newPromise());
            http2.connection().stream(id).closeRemoteSide();
        }
        channel.flush();

        channel.pipeline().fireChannelReadComplete();

        assertEquals(isFull, usage.isClosed());
    }

    @Test
    void requestIsChargedIfItsResponseHasEnded() {
        sendLargeFrames(Http2Stream::closeRemoteSide);
        assertTrue(usage.isClosed());
    }

    @Test
    void sentBytesAreNotCharged() {
        for (int i = 0; i < 200; i++) {
            channel.writeAndFlush(new DefaultByteBufHolder(Unpooled.wrappedBuffer(new byte[30_000])));
        }

        assertFalse(usage.isClosed());
    }

    @Test
    void sentFramesAreNotCharged() {
        for (int i = 0; i < FRAMES; i++) {
            channel.write("frame");
            if (i % 100 == 0) {
                channel.flush();
            }
        }

        assertFalse(usage.isClosed());
    }
}
