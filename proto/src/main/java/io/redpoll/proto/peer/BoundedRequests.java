package io.redpoll.proto.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.redpoll.platform.process.HeapBudget;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Limits the large requests of running calls, because gRPC keeps a copy of each until the server reads it. A call that
/// does not fit fails with RESOURCE_EXHAUSTED. The sender of a stream must limit its messages itself.
final class BoundedRequests implements ClientInterceptor {
    /// A single request may be larger.
    static final long IN_FLIGHT_BYTES_MAX = Math.max(8 << 20, HeapBudget.PEERS.bytesMax());

    /// Smaller requests are not counted, so that heartbeats and votes always fit.
    private static final int UNCOUNTED_BYTES_MAX = 16 << 10;

    /// By service, so that nodes which do not read cannot hold up the entries of Raft.
    private static final Map<String, AtomicLong> USED_BYTES_BY_SERVICE = new ConcurrentHashMap<>();

    private static final Status REFUSAL_STATUS =
            Status.RESOURCE_EXHAUSTED.withDescription("too many large requests are in progress");

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        var call = next.newCall(method, options);
        if (method.getType() != MethodDescriptor.MethodType.UNARY) {
            return call;
        }
        return new CountedCall<>(
                call,
                USED_BYTES_BY_SERVICE.computeIfAbsent(String.valueOf(method.getServiceName()), _ -> new AtomicLong()));
    }

    private static final class CountedCall<Q, R> extends SimpleForwardingClientCall<Q, R> {
        private final AtomicLong usedBytes;
        private volatile boolean isRefused;

        @GuardedBy("this")
        private int countedBytes;

        @GuardedBy("this")
        private boolean isClosed;

        CountedCall(ClientCall<Q, R> call, AtomicLong usedBytes) {
            super(call);
            this.usedBytes = usedBytes;
        }

        @Override
        public void start(Listener<R> listener, Metadata headers) {
            var releasing = new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                    releaseBytes();
                    super.onClose(isRefused ? REFUSAL_STATUS : status, trailers);
                }
            };
            super.start(releasing, headers);
        }

        @Override
        public void sendMessage(Q request) {
            int bytes = request instanceof MessageLite message ? message.getSerializedSize() : 0;
            isRefused = bytes > UNCOUNTED_BYTES_MAX && !tryReserveBytes(bytes);
            if (isRefused) {
                cancel(REFUSAL_STATUS.getDescription(), null);
            } else {
                super.sendMessage(request);
            }
        }

        @Override
        public void halfClose() {
            if (!isRefused) {
                super.halfClose();
            }
        }

        private synchronized boolean tryReserveBytes(int bytes) {
            if (isClosed) {
                return false;
            }
            long otherBytes = usedBytes.getAndAdd(bytes);
            if (otherBytes > 0 && otherBytes + bytes > IN_FLIGHT_BYTES_MAX) {
                usedBytes.addAndGet(-bytes);
                return false;
            }
            countedBytes = bytes;
            return true;
        }

        private synchronized void releaseBytes() {
            isClosed = true;
            usedBytes.addAndGet(-countedBytes);
        }
    }
}
