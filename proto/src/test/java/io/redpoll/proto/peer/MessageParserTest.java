package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.rpc.ControlGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class MessageParserTest {
    /// Otherwise a small part of a map would keep the whole message on the heap.
    @Test
    void unknownFieldOfAMapDoesNotPointIntoTheMessage() throws IOException {
        var buffers = new ArrayList<byte[]>();
        var encoded = new ByteArrayInputStream(new byte[] {15 << 3 | 2, 1, 'x'}) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                buffers.add(into);
                return super.read(into, offset, length);
            }
        };

        var map = MessageParser.parse(ControlGrpc.getGetMapMethod().getResponseMarshaller(), encoded, _ -> {});
        buffers.getFirst()[2] = 'y';

        assertEquals('x', map.toByteArray()[2]);
    }
}
