package io.redpoll.proto.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/// Parses a message of a peer, and charges its heap before it is allocated.
final class MessageParser {
    private static final Map<Descriptor, Boolean> HAS_BYTES = new ConcurrentHashMap<>();

    @FunctionalInterface
    interface Charges {
        /// Throws if the memory is refused.
        void charge(long bytes) throws IOException;
    }

    private MessageParser() {}

    /// Closes the stream as soon as it is read.
    ///
    /// @throws IOException if the message is malformed or does not fit
    static <M> M parse(Marshaller<M> type, InputStream encoded, Charges charges) throws IOException {
        int length = encoded.available();
        charges.charge(length);
        var bytes = new byte[length];
        new DataInputStream(encoded).readFully(bytes);
        encoded.close();
        var marshaller = (PrototypeMarshaller<M>) type;
        var prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
        charges.charge(ParsedSize.of(prototype.getDescriptorForType(), CodedInputStream.newInstance(bytes)));
        var in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
        // A field that points into the encoded message keeps all of it. So unknown fields of maps must be copies.
        in.enableAliasing(HAS_BYTES.computeIfAbsent(prototype.getDescriptorForType(), MessageParser::hasBytes));
        return marshaller.getMessageClass().cast(prototype.getParserForType().parseFrom(in));
    }

    private static boolean hasBytes(Descriptor type) {
        return type.getFields().stream()
                .anyMatch(field -> field.getType() == FieldDescriptor.Type.BYTES
                        || (field.getType() == FieldDescriptor.Type.MESSAGE && hasBytes(field.getMessageType())));
    }
}
