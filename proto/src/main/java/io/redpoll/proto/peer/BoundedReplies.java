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
    private static final HeapAccount HEAP = HeapBudget.PEERS.openAccount();

    /// Smaller amounts are not charged, so that heartbeats and votes always fit.
    private static final int FREE_BYTES = 4 << 10;

    /// The limit for the state of a node, which a sentinel keeps for each node.
    private static final int STATE_BYTES_MAX = 32 << 10;

    private static final int TEXT_LENGTH_MAX = 4 << 10;

    @Override
    @SuppressWarnings("unchecked") // only the listener gets replies, and it is replaced
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        var unparsed = next.newCall(
                method.toBuilder(method.getRequestMarshaller(), this).build(), options);
        return new SimpleForwardingClientCall<>((ClientCall<Q, R>) unparsed) {
            private volatile boolean isState = "redpoll.shard.Shard".equals(method.getServiceName())
                    && !"GiveSlot".equals(method.getBareMethodName());

            @Override
            public void start(Listener<R> listener, Metadata headers) {
                unparsed.start(new Receiver<>(unparsed, method, listener, () -> isState), headers);
            }

            @Override
            public void sendMessage(Q request) {
                if (isState && request instanceof StatusRequest status && status.getWithMap()) {
                    isState = false;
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
    static <R> R withShortTexts(R reply) {
        var message = (Message) reply;
        Message.Builder shortened = null;
        for (var field : message.getDescriptorForType().getFields()) {
            if (field.getType() == FieldDescriptor.Type.STRING && !field.isRepeated()) {
                shortened = shortened == null ? message.toBuilder() : shortened;
                if (message.getField(field) instanceof String text && text.length() > TEXT_LENGTH_MAX) {
                    shortened.setField(field, text.substring(0, TEXT_LENGTH_MAX));
                }
            }
        }
        return shortened == null
                ? reply
                : (R) shortened
                        .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                        .build();
    }

    private static final class Receiver<R> extends ClientCall.Listener<InputStream> {
        private final ClientCall<?, ?> call;
        private final MethodDescriptor<?, R> method;
        private final BooleanSupplier isState;
        private long chargedBytes;

        /// Dropped at the end of the call, because Netty keeps the stream until the server has read its end.
        private ClientCall.Listener<R> caller;

        Receiver(
                ClientCall<?, ?> call,
                MethodDescriptor<?, R> method,
                ClientCall.Listener<R> caller,
                BooleanSupplier isState) {
            this.call = call;
            this.method = method;
            this.caller = caller;
            this.isState = isState;
        }

        @Override
        public void onMessage(InputStream encoded) {
            try {
                var reply = MessageParser.parse(method.getResponseMarshaller(), encoded, this::charge);
                caller.onMessage(chargedBytes > 0 ? withShortTexts(reply) : reply);
            } catch (IOException refused) {
                throw abort(new UncheckedIOException(refused));
            } catch (RuntimeException thrown) {
                throw abort(thrown);
            } finally {
                if (!method.getType().serverSendsOneMessage()) { // gRPC keeps a single reply until the call ends
                    release();
                }
            }
        }

        /// gRPC cancels a call whose listener throws. But that has no effect once the connection has ended,
        /// and a call with unread replies would never end. A request for no replies makes the decoder fail,
        /// which drops them. It runs as a task, because the decoder may be the caller.
        private RuntimeException abort(RuntimeException thrown) {
            PeerLoops.SHARED.execute(() -> call.request(0));
            return thrown;
        }

        private void charge(long bytes) throws IOException {
            if (bytes > FREE_BYTES) {
                HEAP.charge(bytes);
                chargedBytes += bytes;
                // A sentinel has room for one state of each node, which comes in a stream.
                boolean isPrepaid = isState.getAsBoolean() && !method.getType().serverSendsOneMessage();
                if ((isState.getAsBoolean() && chargedBytes > STATE_BYTES_MAX)
                        || (!isPrepaid && (HEAP.usedBytes() > HEAP.bytesMax() || MeasuredHeap.isExhaustedBy(bytes)))) {
                    release();
                    throw new IOException("its reply is too large for the heap");
                }
            }
        }

        private void release() {
            if (chargedBytes > 0) {
                HEAP.release(chargedBytes);
                chargedBytes = 0;
            }
        }

        @Override
        public void onHeaders(Metadata headers) {
            caller.onHeaders(headers);
        }

        @Override
        public void onReady() {
            try {
                caller.onReady();
            } catch (RuntimeException thrown) {
                throw abort(thrown);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            release();
            var former = caller;
            caller = new ClientCall.Listener<>() {};
            former.onClose(status, trailers);
        }
    }
}
