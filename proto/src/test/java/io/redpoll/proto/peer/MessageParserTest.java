package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor.Marshaller;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.SlotData;
import io.redpoll.proto.rpc.SlotReceiverGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

/// A field that points into the encoded message keeps all of it on the heap, but saves a copy.
class MessageParserTest {
    private static final byte UNKNOWN_TAG = 15 << 3 | 2;
    private static final byte MAP_TAG = SlotData.MAP_FIELD_NUMBER << 3 | 2;
    private static final byte COMMANDS_TAG = SlotData.COMMANDS_FIELD_NUMBER << 3 | 2;
    private static final Marshaller<SlotData> SLOT_DATA =
            SlotReceiverGrpc.getReceiveMethod().getRequestMarshaller();

    @Test
    void unknownFieldOfAClusterMapIsCopied() throws IOException {
        var type = ControlGrpc.getGetMapMethod().getResponseMarshaller();

        assertEquals('x', lastByteAfterOverwriting(type, new byte[] {UNKNOWN_TAG, 1, 'x'}));
    }

    @Test
    void unknownClusterMapFieldInASlotMigrationIsCopied() throws IOException {
        assertEquals('x', lastByteAfterOverwriting(SLOT_DATA, new byte[] {MAP_TAG, 3, UNKNOWN_TAG, 1, 'x'}));
    }

    @Test
    void dataOfASlotMigrationIsNotCopied() throws IOException {
        assertEquals(0, lastByteAfterOverwriting(SLOT_DATA, new byte[] {COMMANDS_TAG, 1, 'x'}));
    }

    /// Parses the message, sets the last byte of the parser's buffer to 0, and encodes the message again.
    private static byte lastByteAfterOverwriting(Marshaller<? extends Message> type, byte[] message)
            throws IOException {
        var buffers = new ArrayList<byte[]>();
        var encoded = new ByteArrayInputStream(message) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                buffers.add(into);
                return super.read(into, offset, length);
            }
        };
        var parsed = MessageParser.parse(type, encoded, _ -> {});
        buffers.getFirst()[message.length - 1] = 0;
        return parsed.toByteArray()[message.length - 1];
    }
}
