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
    static <M> M parse(Marshaller<M> type, InputStream encoded, Charges charges) throws IOException {
        int length = encoded.available();
        charges.charge(length);
        var bytes = new byte[length];
        new DataInputStream(encoded).readFully(bytes);
        encoded.close();
        var marshaller = (PrototypeMarshaller<M>) type;
        var prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
        var size = new ParsedSize(prototype.getDescriptorForType(), CodedInputStream.newInstance(bytes));
        // A field that points into the encoded message keeps all of it. An unknown field can be in any part that the
        // receiver keeps, such as a cluster map. So the fields of such a message are copies.
        boolean isCopied = size.hasUnknownBytesField();
        charges.charge(size.objectBytes() + (isCopied ? size.bytesFieldsLength() : 0));
        var in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
        in.enableAliasing(!isCopied);
        return marshaller.getMessageClass().cast(prototype.getParserForType().parseFrom(in));
    }
}
