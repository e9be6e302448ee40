package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.redpoll.proto.process.HeapBudget;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InboundStreamsTest {
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int PUSH_PROMISE = 5;
    private static final int GOAWAY = 7;

    private final PeerMemory.Usage usage = new PeerMemory(512 << 10).open(true, () -> {});
    private final InboundStreams ofClient = new InboundStreams(usage, false);

    @AfterEach
    void close() {
        usage.close();
    }

    private static ByteBuf frame(int type, int flags, int stream) {
        return Unpooled.buffer().writeMedium(0).writeByte(type).writeByte(flags).writeInt(stream);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "3, 0"})
    void streamIsChargedUntilThePeerEndsItToo(int lastType, int lastFlags) {
        long before = HeapBudget.PEERS.usedBytes();
        ofClient.tryNote(frame(HEADERS, 0, 1));
        ofClient.endOfNewestCall().run();
        ofClient.tryNote(frame(DATA, 0, 1));
        assertEquals(before + PeerMemory.CALL_BYTES, HeapBudget.PEERS.usedBytes());

        ofClient.tryNote(frame(lastType, lastFlags, 1));

        assertEquals(before, HeapBudget.PEERS.usedBytes());
    }

    @Test
    void clientMayNotGoBackToALowerStream() {
        assertTrue(ofClient.tryNote(frame(HEADERS, 0, Integer.MAX_VALUE)));
        assertFalse(ofClient.tryNote(frame(HEADERS, 0, 1)));
    }

    @Test
    void serverMayNotSendALongTextWithGoAway() {
        var ofServer = new InboundStreams(usage, true);

        assertTrue(ofServer.tryNote(frame(GOAWAY, 0, 0).setMedium(0, 100)));
        assertFalse(ofServer.tryNote(frame(GOAWAY, 0, 0).setMedium(0, 16_000)));
    }

    @Test
    void serverMayNotOpenAStream() {
        var ofServer = new InboundStreams(usage, true);

        assertTrue(ofServer.tryNote(frame(HEADERS, 0, 1)));
        assertFalse(ofServer.tryNote(frame(HEADERS, 0, 2)));
        assertFalse(ofServer.tryNote(frame(PUSH_PROMISE, 0, 1)));
    }
}
