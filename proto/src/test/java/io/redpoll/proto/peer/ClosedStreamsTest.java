package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClosedStreamsTest {
    private static final int CALLS_THAT_FIT = 100;

    private final PeerMemory.Usage usage =
            new PeerMemory(CALLS_THAT_FIT * PeerMemory.HEAP_BYTES_PER_CALL).registerConnection(true, () -> {});
    private final Http2ConnectionHandler http2 = new Http2ConnectionHandlerBuilder()
            .frameListener(new Http2FrameAdapter())
            .build();
    private final EmbeddedChannel channel = new EmbeddedChannel(http2);
    private int nextId = 1;

    @BeforeEach
    void install() {
        ClosedStreams.install(http2.connection(), usage);
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        usage.close();
    }

    @Test
    void manyClosedStreamsBehindUnsentDataCloseTheConnection() throws Http2Exception {
        openWithUnsentData();

        closeStreams(CALLS_THAT_FIT);

        assertTrue(usage.isClosed());
    }

    @Test
    void closedStreamsAreReleasedWhenNoDataWaits() throws Http2Exception {
        for (int i = 0; i < 10; i++) {
            var waiting = openWithUnsentData();
            closeStreams(CALLS_THAT_FIT / 2);
            waiting.close();
        }
        closeStreams(10 * CALLS_THAT_FIT);

        assertFalse(usage.isClosed());
    }

    private Http2Stream openWithUnsentData() throws Http2Exception {
        var stream = open();
        var data = Unpooled.wrappedBuffer(new byte[1]);
        http2.encoder().writeData(channel.pipeline().context(http2), stream.id(), data, 0, false, channel.newPromise());
        return stream;
    }

    private void closeStreams(int count) throws Http2Exception {
        for (int i = 0; i < count; i++) {
            open().close();
        }
    }

    private Http2Stream open() throws Http2Exception {
        nextId += 2;
        return http2.connection().remote().createStream(nextId, false);
    }
}
