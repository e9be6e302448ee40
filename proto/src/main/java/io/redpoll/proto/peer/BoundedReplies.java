package io.redpoll.proto.peer;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.proto.rpc.StatusRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.BooleanSupplier;

/// Charges the replies of other processes before they are parsed. A reply that does not fit cancels its call.
final class BoundedReplies implements ClientInterceptor, MethodDescriptor.Marshaller<InputStream> {
    /// Charged even if requests have used up the share, so that only a nearly full heap interrupts replication.
    private static final HeapAccount HEAP_ACCOUNT = HeapBudget.PEERS.openAccount();

    /// Smaller amounts are not charged, so that heartbeats and votes always fit.
    private static final int UNCHARGED_REPLY_BYTES_MAX = 4 << 10;

    /// The limit for the state of a node, which a sentinel keeps for each node.
    private static final int NODE_STATE_REPLY_BYTES_MAX = 32 << 10;

    private static final int STRING_FIELD_LENGTH_MAX = 4 << 10;

    @Override
    @SuppressWarnings("unchecked") // only the listener gets replies, and it is replaced
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        var rawReplyCall = next.newCall(
                method.toBuilder(method.getRequestMarshaller(), this).build(), options);
        return new SimpleForwardingClientCall<>((ClientCall<Q, R>) rawReplyCall) {
            private volatile boolean expectsNodeStateReply = "redpoll.shard.Shard".equals(method.getServiceName())
                    && !"GiveSlot".equals(method.getBareMethodName());

            @Override
            public void start(Listener<R> listener, Metadata headers) {
                rawReplyCall.start(
                        new Receiver<>(rawReplyCall, method, listener, () -> expectsNodeStateReply), headers);
            }

            @Override
            public void sendMessage(Q request) {
                if (expectsNodeStateReply && request instanceof StatusRequest status && status.getWithMap()) {
                    expectsNodeStateReply = false;
                }
                super.sendMessage(request);
            }
        };
    }

    @Override
    public InputStream stream(InputStream message) {
        return message;
    }

    @Override
    public InputStream parse(InputStream message) {
        return message;
    }

    /// Truncates the reason of a reply and its other texts, and drops its unknown fields, because the caller may keep
    /// them after the charge has ended. A reply without such texts stays as it is: it is a map, or data.
    @SuppressWarnings("unchecked") // a builder makes a message of the same class
    static <R> R withTruncatedStringFields(R reply) {
        var message = (Message) reply;
        Message.Builder truncatedReply = null;
        for (var field : message.getDescriptorForType().getFields()) {
            if (field.getType() == FieldDescriptor.Type.STRING && !field.isRepeated()) {
                truncatedReply = truncatedReply == null ? message.toBuilder() : truncatedReply;
                if (message.getField(field) instanceof String text && text.length() > STRING_FIELD_LENGTH_MAX) {
                    truncatedReply.setField(field, text.substring(0, STRING_FIELD_LENGTH_MAX));
                }
            }
        }
        return truncatedReply == null
                ? reply
                : (R) truncatedReply
                        .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                        .build();
    }

    private static final class Receiver<R> extends ClientCall.Listener<InputStream> {
        private final ClientCall<?, ?> call;
        private final MethodDescriptor<?, R> method;
        private final BooleanSupplier expectsNodeStateReply;
        private long chargedHeapBytes;

        /// Dropped at the end of the call, because Netty keeps the stream until the server has read its end.
        private ClientCall.Listener<R> callerListener;

        Receiver(
                ClientCall<?, ?> call,
                MethodDescriptor<?, R> method,
                ClientCall.Listener<R> callerListener,
                BooleanSupplier expectsNodeStateReply) {
            this.call = call;
            this.method = method;
            this.callerListener = callerListener;
            this.expectsNodeStateReply = expectsNodeStateReply;
        }

        @Override
        public void onMessage(InputStream encodedReply) {
            try {
                var reply = MessageParser.parse(method.getResponseMarshaller(), encodedReply, this::chargeHeapOrThrow);
                callerListener.onMessage(chargedHeapBytes > 0 ? withTruncatedStringFields(reply) : reply);
            } catch (IOException refused) {
                throw abortCall(new UncheckedIOException(refused));
            } catch (RuntimeException thrown) {
                throw abortCall(thrown);
            } finally {
                if (!method.getType().serverSendsOneMessage()) { // gRPC keeps a single reply until the call ends
                    releaseCharge();
                }
            }
        }

        /// gRPC cancels a call whose listener throws. But that has no effect once the connection has ended,
        /// and a call with unread replies would never end. A request for no replies makes the decoder fail,
        /// which drops them. It runs as a task, because the decoder may be the caller.
        private RuntimeException abortCall(RuntimeException thrown) {
            PeerLoops.SHARED.execute(() -> call.request(0));
            return thrown;
        }

        private void chargeHeapOrThrow(long bytes) throws IOException {
            if (bytes > UNCHARGED_REPLY_BYTES_MAX) {
                HEAP_ACCOUNT.forceCharge(bytes);
                chargedHeapBytes += bytes;
                // A sentinel has room for one state of each node, which comes in a stream.
                boolean isPrepaid = expectsNodeStateReply.getAsBoolean()
                        && !method.getType().serverSendsOneMessage();
                if ((expectsNodeStateReply.getAsBoolean() && chargedHeapBytes > NODE_STATE_REPLY_BYTES_MAX)
                        || (!isPrepaid
                                && (HEAP_ACCOUNT.usedBytes() > HEAP_ACCOUNT.bytesMax()
                                        || MeasuredHeap.wouldBeExhaustedBy(bytes)))) {
                    releaseCharge();
                    throw new IOException("its reply is too large for the heap");
                }
            }
        }

        private void releaseCharge() {
            if (chargedHeapBytes > 0) {
                HEAP_ACCOUNT.release(chargedHeapBytes);
                chargedHeapBytes = 0;
            }
        }

        @Override
        public void onHeaders(Metadata headers) {
            callerListener.onHeaders(headers);
        }

        @Override
        public void onReady() {
            try {
                callerListener.onReady();
            } catch (RuntimeException thrown) {
                throw abortCall(thrown);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            releaseCharge();
            var formerListener = callerListener;
            callerListener = new ClientCall.Listener<>() {};
            formerListener.onClose(status, trailers);
        }
    }
}
