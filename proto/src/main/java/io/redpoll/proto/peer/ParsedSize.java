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
    public static final int RETAINED_BYTES_MAX = 256 << 10;

    private static final int OBJECT_BYTES = 48;
    private static final int UNKNOWN_FIELD_BYTES = 512;

    private final long objectBytes;
    private long bytesFieldsLength;
    private boolean hasUnknownBytesField;

    /// Reads the whole message: see [#of(Descriptor, CodedInputStream)].
    ParsedSize(Descriptor type, CodedInputStream in) throws IOException {
        objectBytes = estimateObjectBytes(type, in);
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
        return new ParsedSize(type, in).objectBytes();
    }

    long objectBytes() {
        return objectBytes;
    }

    /// The length of all fields of type `bytes`, which [#objectBytes] does not include.
    long bytesFieldsLength() {
        return bytesFieldsLength;
    }

    /// Whether the message has an unknown field, at any depth, that protobuf keeps like a field of type `bytes`.
    boolean hasUnknownBytesField() {
        return hasUnknownBytesField;
    }

    private long estimateObjectBytes(Descriptor type, CodedInputStream in) throws IOException {
        long bytes = OBJECT_BYTES + (long) Long.BYTES * type.toProto().getFieldCount();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int wireType = WireFormat.getTagWireType(tag);
            if (wireType == WireFormat.WIRETYPE_START_GROUP || wireType == WireFormat.WIRETYPE_END_GROUP) {
                throw new IOException("proto3 has no groups");
            }
            var field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (field == null || field.getLiteType().getWireType() != wireType) {
                long length = skipField(in, tag);
                boolean isPacked = field != null && field.isPackable();
                bytes += UNKNOWN_FIELD_BYTES + (isPacked ? 2 * length * Long.BYTES : length);
                hasUnknownBytesField |= !isPacked && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
                int outerLimit = in.pushLimit(in.readRawVarint32());
                bytes += estimateObjectBytes(field.getMessageType(), in);
                in.popLimit(outerLimit);
            } else {
                long length = skipField(in, tag);
                bytes += field.isRepeated() || wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED ? OBJECT_BYTES : 0;
                bytes += field.getType() == FieldDescriptor.Type.STRING ? 2 * length : 0;
                bytesFieldsLength += field.getType() == FieldDescriptor.Type.BYTES ? length : 0;
            }
        }
        return bytes;
    }

    private static int skipField(CodedInputStream in, int tag) throws IOException {
        int start = in.getTotalBytesRead();
        in.skipField(tag);
        return in.getTotalBytesRead() - start;
    }
}
