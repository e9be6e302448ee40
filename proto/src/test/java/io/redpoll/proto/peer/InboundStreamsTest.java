package io.redpoll.proto.peer;

import static io.redpoll.testing.Http2Frames.SETTINGS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InboundStreamsTest {
    private static final int HEADERS = 1;
    private static final int PUSH_PROMISE = 5;
    private static final int GOAWAY = 7;

    private final PeerMemory.Usage usage = new PeerMemory(512 << 10).registerConnection(true, () -> {});
    private final InboundStreams ofClient = new InboundStreams(usage, false);

    @AfterEach
    void close() {
        usage.close();
    }

    private static ByteBuf frame(int type, int stream) {
        return Unpooled.buffer().writeMedium(0).writeByte(type).writeByte(0).writeInt(stream);
    }

    @Test
    void clientMayNotOpenAStreamWithALowerId() {
        assertTrue(ofClient.tryAcceptFrame(frame(HEADERS, Integer.MAX_VALUE)));
        assertFalse(ofClient.tryAcceptFrame(frame(HEADERS, 1)));
    }

    @Test
    void serverMayNotSendALongTextWithGoAway() {
        var ofServer = new InboundStreams(usage, true);

        assertTrue(ofServer.tryAcceptFrame(frame(GOAWAY, 0).setMedium(0, 100)));
        assertFalse(ofServer.tryAcceptFrame(frame(GOAWAY, 0).setMedium(0, 16_000)));
    }

    @Test
    void serverMayNotOpenAStream() {
        var ofServer = new InboundStreams(usage, true);

        assertTrue(ofServer.tryAcceptFrame(frame(HEADERS, 1)));
        assertFalse(ofServer.tryAcceptFrame(frame(HEADERS, 2)));
        assertFalse(ofServer.tryAcceptFrame(frame(PUSH_PROMISE, 1)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void numberOfSettingsFramesIsLimited(boolean isServer) {
        var streams = new InboundStreams(usage, isServer);

        assertTrue(IntStream.range(0, 100).allMatch(_ -> streams.tryAcceptFrame(frame(SETTINGS, 0))));
        assertFalse(IntStream.range(0, 1000).allMatch(_ -> streams.tryAcceptFrame(frame(SETTINGS, 0))));
    }
}
