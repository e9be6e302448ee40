package io.redpoll.proto.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.redpoll.proto.process.HeapBudget;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Stands between gRPC and a service, and charges the messages of one call: requests before they are parsed, and
/// replies that the peer does not read.
///
/// A request that does not fit closes the connection. The call alone cannot be closed, because
/// another thread may be sending on it.
final class BoundedCall<Q, R> extends ServerCall.Listener<InputStream> {
    /// The size limit for requests that carry neither data nor a cluster map.
    private static final int SMALL_REQUEST_BYTES_MAX = 256 << 10;

    private static final Set<String> WITH_LARGE_REQUESTS = Set.of(
            "redpoll.control.Bus/Deliver",
            "redpoll.control.Control/Propose",
            "redpoll.control.Control/Watch",
            "redpoll.control.Joining/Join",
            "redpoll.sentinel.Raft/Call",
            "redpoll.shard.Shard/Lead",
            "redpoll.shard.SlotReceiver/DeleteCopies",
            "redpoll.shard.SlotReceiver/Receive");

    /// A node keeps these requests after their calls, without a charge. So they must also be small after parsing.
    private static final Set<String> WITH_RETAINED_REQUESTS =
            Set.of("redpoll.shard.Replication/Stream", "redpoll.shard.Shard/Agree", "redpoll.shard.Shard/Watch");

    /// This much is part of the charge for the call, so that heartbeats and acknowledgements always fit.
    private static final int PREPAID_BYTES = 2 << 10;

    /// From this size on, gRPC reports when it has sent a reply. [UnsentFrames] charges smaller ones.
    private static final int LARGE_REPLY_BYTES = 32 << 10;

    /// How long a request waits for others to release their memory.
    private static final int WAIT_MS_MAX = 1_000;

    private static final int RETRY_MS = 10;

    /// These log each exception that ends a call. Kept in a field, because a logger without references loses its
    /// filter.
    private static final List<Logger> EXECUTOR_LOGS = List.of(
            Logger.getLogger("io.grpc.internal.SerializingExecutor"),
            Logger.getLogger("io.grpc.internal.SerializeReentrantCallsDirectExecutor"));

    static {
        EXECUTOR_LOGS.forEach(log -> log.setFilter(entry -> !isCausedByPeer(entry.getThrown())));
    }

    private final PeerConnection connection = PeerConnection.current();
    private final PeerMemory.Usage usage = connection.usage();
    private final AtomicLong unsentBytes = new AtomicLong();
    private final MethodDescriptor<Q, R> method;
    private final ServerCall<InputStream, R> call;
    private final boolean isReplication;
    private final ServerCall.Listener<Q> service;

    /// The size of the large replies that wait in buffers; negative after the call.
    private final AtomicLong replyBytes = new AtomicLong();

    private long requestBytes;
    private boolean isFirst = true;
    private boolean isRefused;

    /// Whether the service has ended the call. gRPC delivers requests until it has sent that end to the peer.
    private volatile boolean isClosed;

    @SuppressWarnings("unchecked") // a ServerCall has no requests, only their type
    BoundedCall(ServerMethodDefinition<Q, R> definition, ServerCall<InputStream, R> call, Metadata headers) {
        this.call = call;
        method = definition.getMethodDescriptor();
        isReplication = method.getFullMethodName().equals("redpoll.shard.Replication/Stream");
        service = definition.getServerCallHandler().startCall(new Replies((ServerCall<Q, R>) call), headers);
    }

    @Override
    public void onMessage(InputStream encoded) {
        // gRPC keeps a single request until the call ends, and a master keeps the first message of a replica.
        boolean isKept = method.getType().clientSendsOneMessage() || (isFirst && isReplication);
        isFirst = false;
        long before = requestBytes;
        try {
            if (!isRefused && !isClosed) {
                service.onMessage(parse(encoded));
            }
        } catch (InvalidProtocolBufferException malformed) {
            isRefused = true;
            throw Status.INTERNAL.withCause(malformed).asRuntimeException(); // gRPC ends the call
        } catch (IOException refused) {
            isRefused = true;
            connection.refuse("bad request for " + method.getFullMethodName() + ": " + refused.getMessage());
        } finally {
            if (!isKept) {
                releaseDownTo(before);
            }
        }
    }

    private static boolean isCausedByPeer(@Nullable Throwable thrown) {
        return thrown != null && thrown.getCause() instanceof InvalidProtocolBufferException;
    }

    private Q parse(InputStream encoded) throws IOException {
        int length = encoded.available();
        if (length > SMALL_REQUEST_BYTES_MAX && !WITH_LARGE_REQUESTS.contains(method.getFullMethodName())) {
            throw new IOException("it is too large");
        }
        return MessageParser.parse(method.getRequestMarshaller(), encoded, this::charge);
    }

    private void charge(long bytes) throws IOException {
        if (bytes <= PREPAID_BYTES) {
            return;
        }
        boolean isRetained = WITH_RETAINED_REQUESTS.contains(method.getFullMethodName());
        if (requestBytes + bytes > HeapBudget.PEERS.bytesMax() || (isRetained && bytes > SMALL_REQUEST_BYTES_MAX)) {
            throw new IOException("it is too large for the heap");
        }
        for (int waitedMs = 0; !usage.tryChargeMessage(bytes); waitedMs += RETRY_MS) {
            if (usage.isClosed()) {
                throw new IOException("the connection is closed");
            }
            if (waitedMs >= WAIT_MS_MAX || !Thread.currentThread().isVirtual()) {
                usage.makeRoomForMessages();
                throw new IOException("the heap has no room for it");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
        }
        requestBytes += bytes;
    }

    private void releaseDownTo(long bytes) {
        if (requestBytes > bytes) {
            usage.releaseMessage(requestBytes - bytes);
            requestBytes = bytes;
        }
    }

    @Override
    public void onHalfClose() {
        if (!isRefused) {
            service.onHalfClose();
        }
    }

    @Override
    public void onReady() {
        if (call.isReady() && replyBytes.get() > 0) {
            usage.charge(0, -replyBytes.getAndSet(0));
        }
        releaseUnsent();
        service.onReady();
    }

    @Override
    public void onCancel() {
        releaseAll();
        service.onCancel();
    }

    /// gRPC also completes a call that it has ended after an exception. The service must then clean up.
    @Override
    public void onComplete() {
        releaseAll();
        if (isClosed) {
            service.onComplete();
        } else {
            service.onCancel();
        }
    }

    private void releaseAll() {
        releaseDownTo(0);
        releaseUnsent();
        usage.charge(0, -replyBytes.getAndSet(Long.MIN_VALUE));
    }

    private void releaseUnsent() {
        usage.charge(-unsentBytes.getAndSet(0), 0);
    }

    private final class Replies extends SimpleForwardingServerCall<Q, R> {
        Replies(ServerCall<Q, R> call) {
            super(call);
        }

        @Override
        public void sendMessage(R reply) {
            // The replication service limits its buffers itself.
            int bytes = isReplication ? 0 : ((Message) reply).getSerializedSize();
            if (bytes >= LARGE_REPLY_BYTES && replyBytes.getAndAdd(bytes) >= 0) {
                usage.charge(0, bytes);
                if (usage.isClosed()) {
                    return;
                }
            }
            if (!isReady() && !isCancelled()) {
                unsentBytes.addAndGet(InboundFrames.BUFFER_OVERHEAD_BYTES);
                usage.charge(InboundFrames.BUFFER_OVERHEAD_BYTES, 0);
            }
            super.sendMessage(reply);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            isClosed = true;
            super.close(status, trailers);
        }
    }
}
