package io.redpoll.proto.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/// Estimates the heap that parsing a protobuf message takes. Two bytes on the wire can become an object of 100 bytes.
public final class ParsedSize {
    /// The limit for the parts of a request that a node keeps after the call, without a charge.
    public static final int RETAINED_MESSAGE_BYTES_MAX = 256 << 10;

    private static final int OBJECT_OVERHEAD_BYTES = 48;
    private static final int UNKNOWN_FIELD_OVERHEAD_BYTES = 512;

    private final long estimatedHeapBytes;
    private long totalLengthOfBytesFields;
    private boolean hasUnknownBytesField;

    /// Reads the whole message: see [#of(Descriptor, CodedInputStream)].
    ParsedSize(Descriptor type, CodedInputStream in) throws IOException {
        estimatedHeapBytes = estimateObjectBytes(type, in);
    }

    /// The size of a message that is already parsed; [Integer#MAX_VALUE] if a peer would refuse it as malformed.
    public static long of(Message message) {
        try {
            return of(message.getDescriptorForType(), message.toByteString().newCodedInput());
        } catch (IOException malformed) {
            return Integer.MAX_VALUE;
        }
    }

    /// The size without the encoded message, into which fields of type `bytes` point.
    ///
    /// @param type a type that does not contain itself, so that it bounds the recursion
    /// @throws IOException if the message is malformed
    public static long of(Descriptor type, CodedInputStream in) throws IOException {
        return new ParsedSize(type, in).estimatedHeapBytes();
    }

    long estimatedHeapBytes() {
        return estimatedHeapBytes;
    }

    /// The length of all fields of type `bytes`, which [#estimatedHeapBytes] does not include.
    long totalLengthOfBytesFields() {
        return totalLengthOfBytesFields;
    }

    /// Whether the message has an unknown field, at any depth, that protobuf keeps like a field of type `bytes`.
    boolean hasUnknownBytesField() {
        return hasUnknownBytesField;
    }

    private long estimateObjectBytes(Descriptor type, CodedInputStream in) throws IOException {
        long bytes = OBJECT_OVERHEAD_BYTES + (long) Long.BYTES * type.toProto().getFieldCount();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int wireType = WireFormat.getTagWireType(tag);
            if (wireType == WireFormat.WIRETYPE_START_GROUP || wireType == WireFormat.WIRETYPE_END_GROUP) {
                throw new IOException("proto3 has no groups");
            }
            var field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (field == null || field.getLiteType().getWireType() != wireType) {
                long length = skipFieldAndCountBytes(in, tag);
                boolean isPacked = field != null && field.isPackable();
                bytes += UNKNOWN_FIELD_OVERHEAD_BYTES + (isPacked ? 2 * length * Long.BYTES : length);
                hasUnknownBytesField |= !isPacked && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
                int outerLimit = in.pushLimit(in.readRawVarint32());
                bytes += estimateObjectBytes(field.getMessageType(), in);
                in.popLimit(outerLimit);
            } else {
                long length = skipFieldAndCountBytes(in, tag);
                bytes += field.isRepeated() || wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED
                        ? OBJECT_OVERHEAD_BYTES
                        : 0;
                bytes += field.getType() == FieldDescriptor.Type.STRING ? 2 * length : 0;
                totalLengthOfBytesFields += field.getType() == FieldDescriptor.Type.BYTES ? length : 0;
            }
        }
        return bytes;
    }

    private static int skipFieldAndCountBytes(CodedInputStream in, int tag) throws IOException {
        int startOffset = in.getTotalBytesRead();
        in.skipField(tag);
        return in.getTotalBytesRead() - startOffset;
    }
}
