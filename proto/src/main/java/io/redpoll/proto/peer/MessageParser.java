package io.redpoll.proto.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;

/// Parses a message of a peer, and charges its heap before it is allocated.
final class MessageParser {
    @FunctionalInterface
    interface Charges {
        /// Throws if the memory is refused.
        void charge(long bytes) throws IOException;
    }

    private MessageParser() {}

    /// Closes the stream as soon as it is read.
    ///
    /// @throws IOException if the message is malformed or does not fit
    static <M> M parse(Marshaller<M> messageMarshaller, InputStream encoded, Charges heapCharges) throws IOException {
        int length = encoded.available();
        heapCharges.charge(length);
        var bytes = new byte[length];
        new DataInputStream(encoded).readFully(bytes);
        encoded.close();
        var prototypeMarshaller = (PrototypeMarshaller<M>) messageMarshaller;
        var prototype = (Message) Objects.requireNonNull(prototypeMarshaller.getMessagePrototype());
        var parsedSize = new ParsedSize(prototype.getDescriptorForType(), CodedInputStream.newInstance(bytes));
        // A field that points into the encoded message keeps all of it. An unknown field can be in any part that the
        // receiver keeps, such as a cluster map. So the fields of such a message are copies.
        boolean copiesBytesFields = parsedSize.hasUnknownBytesField();
        heapCharges.charge(
                parsedSize.estimatedHeapBytes() + (copiesBytesFields ? parsedSize.totalLengthOfBytesFields() : 0));
        var in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
        in.enableAliasing(!copiesBytesFields);
        return prototypeMarshaller
                .getMessageClass()
                .cast(prototype.getParserForType().parseFrom(in));
    }
}
