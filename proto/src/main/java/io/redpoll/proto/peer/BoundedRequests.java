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
    private static final int UNCOUNTED_REQUEST_BYTES_MAX = 16 << 10;

    /// By service, so that nodes which do not read cannot hold up the entries of Raft.
    private static final Map<String, AtomicLong> IN_FLIGHT_BYTES_BY_SERVICE = new ConcurrentHashMap<>();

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
                IN_FLIGHT_BYTES_BY_SERVICE.computeIfAbsent(
                        String.valueOf(method.getServiceName()), _ -> new AtomicLong()));
    }

    private static final class CountedCall<Q, R> extends SimpleForwardingClientCall<Q, R> {
        private final AtomicLong serviceInFlightBytes;
        private volatile boolean isRefused;

        @GuardedBy("this")
        private int reservedRequestBytes;

        @GuardedBy("this")
        private boolean isClosed;

        CountedCall(ClientCall<Q, R> call, AtomicLong serviceInFlightBytes) {
            super(call);
            this.serviceInFlightBytes = serviceInFlightBytes;
        }

        @Override
        public void start(Listener<R> listener, Metadata headers) {
            var releasingListener = new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                    releaseBytes();
                    super.onClose(isRefused ? REFUSAL_STATUS : status, trailers);
                }
            };
            super.start(releasingListener, headers);
        }

        @Override
        public void sendMessage(Q request) {
            int requestBytes = request instanceof MessageLite message ? message.getSerializedSize() : 0;
            isRefused = requestBytes > UNCOUNTED_REQUEST_BYTES_MAX && !tryReserveBytes(requestBytes);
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
            long bytesOfOtherCalls = serviceInFlightBytes.getAndAdd(bytes);
            if (bytesOfOtherCalls > 0 && bytesOfOtherCalls + bytes > IN_FLIGHT_BYTES_MAX) {
                serviceInFlightBytes.addAndGet(-bytes);
                return false;
            }
            reservedRequestBytes = bytes;
            return true;
        }

        private synchronized void releaseBytes() {
            isClosed = true;
            serviceInFlightBytes.addAndGet(-reservedRequestBytes);
        }
    }
}
