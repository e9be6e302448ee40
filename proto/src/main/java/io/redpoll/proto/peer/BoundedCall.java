package io.redpoll.proto.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.redpoll.platform.process.HeapBudget;
import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Stands between gRPC and a service, and charges the messages of one call: requests before they are parsed, and
/// replies that the peer does not read.
///
/// A request that does not fit closes the connection. A malformed one, or an exception of the service, ends the
/// call.
final class BoundedCall<Q, R> extends ServerCall.Listener<InputStream> {
    /// The size limit for requests that carry neither data nor a cluster map.
    private static final int SMALL_REQUEST_BYTES_MAX = 256 << 10;

    private static final Set<String> LARGE_REQUEST_METHODS = Set.of(
            "redpoll.control.Bus/Deliver",
            "redpoll.control.Control/Propose",
            "redpoll.control.Control/Watch",
            "redpoll.control.Joining/Join",
            "redpoll.sentinel.Raft/Call",
            "redpoll.shard.Shard/Lead",
            "redpoll.shard.SlotReceiver/DeleteCopies",
            "redpoll.shard.SlotReceiver/Receive");

    /// A node keeps these requests after their calls, without a charge. So they must also be small after parsing.
    private static final Set<String> RETAINED_REQUEST_METHODS =
            Set.of("redpoll.shard.Replication/Stream", "redpoll.shard.Shard/Agree", "redpoll.shard.Shard/Watch");

    /// This much is part of the charge for the call, so that heartbeats and acknowledgements always fit.
    private static final int PRECHARGED_MESSAGE_BYTES = 2 << 10;

    /// From this size on, gRPC reports when it has sent a reply of a stream. [UnsentFrames] charges smaller ones.
    private static final int CHARGED_STREAM_REPLY_BYTES_MIN = 32 << 10;

    /// How long a call waits for others to release their memory.
    private static final int MEMORY_WAIT_MS_MAX = 1_000;

    private static final int MEMORY_RETRY_INTERVAL_MS = 10;

    private static final Status NO_MEMORY_STATUS =
            Status.RESOURCE_EXHAUSTED.withDescription("there is no memory for a reply");

    private static final Logger LOG = Logger.getLogger(BoundedCall.class.getName());

    private final PeerConnection connection = PeerConnection.current();
    private final PeerMemory.Usage memoryUsage = connection.memoryUsage();
    private final AtomicLong unsentReplyOverheadBytes = new AtomicLong();
    private final MethodDescriptor<Q, R> method;
    private final Replies replyingCall;
    private final boolean isReplicationStream;

    /// Dropped at the end of the call, because it may refer to a request, and the peer can keep the stream open.
    private ServerCall.Listener<Q> serviceListener;

    /// The size of the large replies that wait in buffers; negative after the call.
    private final AtomicLong bufferedReplyBytes = new AtomicLong();

    private long chargedRequestBytes;
    private boolean isFirstRequest = true;
    private boolean ignoresFurtherRequests;

    /// Whether the service has ended the call. gRPC delivers requests until it has sent that end to the peer.
    private volatile boolean isClosedByService;

    @SuppressWarnings("unchecked") // a ServerCall has no requests, only their type
    BoundedCall(ServerMethodDefinition<Q, R> definition, ServerCall<InputStream, R> call, Metadata headers) {
        replyingCall = new Replies((ServerCall<Q, R>) call);
        method = definition.getMethodDescriptor();
        isReplicationStream = method.getFullMethodName().equals("redpoll.shard.Replication/Stream");
        serviceListener = definition.getServerCallHandler().startCall(replyingCall, headers);
        memoryUsage.beginCall();
    }

    @Override
    public void onMessage(InputStream encodedRequest) {
        // gRPC keeps a single request until the call ends, and a master keeps the first message of a replica.
        boolean isChargedUntilCallEnds =
                method.getType().clientSendsOneMessage() || (isFirstRequest && isReplicationStream);
        if (isFirstRequest && !method.getType().clientSendsOneMessage()) {
            awaitMemoryOrEndCall();
        }
        isFirstRequest = false;
        long previouslyChargedBytes = chargedRequestBytes;
        try {
            if (!ignoresFurtherRequests && !isClosedByService) {
                serviceListener.onMessage(chargeAndParseRequest(encodedRequest));
            }
        } catch (InvalidProtocolBufferException | RuntimeException thrown) {
            failCall(thrown);
        } catch (IOException refused) {
            ignoresFurtherRequests = true;
            connection.logRefusalAndClose(
                    "bad request for " + method.getFullMethodName() + ": " + refused.getMessage());
        } finally {
            if (!isChargedUntilCallEnds) {
                releaseRequestBytesDownTo(previouslyChargedBytes);
            }
        }
    }

    /// Ends the call. If the exception reached gRPC, it would do so while another thread may be sending.
    private void failCall(Exception thrown) {
        ignoresFurtherRequests = true;
        boolean isMalformed = thrown instanceof InvalidProtocolBufferException
                || thrown.getCause() instanceof InvalidProtocolBufferException;
        if (!isMalformed) {
            LOG.log(Level.SEVERE, "A call of " + method.getFullMethodName() + " has failed", thrown);
        }
        replyingCall.closeOnce(
                Status.UNKNOWN.withDescription(isMalformed ? "malformed request" : "the call has failed"),
                new Metadata());
    }

    private Q chargeAndParseRequest(InputStream encodedRequest) throws IOException {
        int length = encodedRequest.available();
        if (length > SMALL_REQUEST_BYTES_MAX && !LARGE_REQUEST_METHODS.contains(method.getFullMethodName())) {
            throw new IOException("it is too large");
        }
        return MessageParser.parse(method.getRequestMarshaller(), encodedRequest, this::chargeRequestBytes);
    }

    private void chargeRequestBytes(long bytes) throws IOException {
        if (bytes <= PRECHARGED_MESSAGE_BYTES) {
            return;
        }
        boolean isRetained = RETAINED_REQUEST_METHODS.contains(method.getFullMethodName());
        if (chargedRequestBytes + bytes > HeapBudget.PEERS.bytesMax()
                || (isRetained && bytes > ParsedSize.RETAINED_MESSAGE_BYTES_MAX)) {
            throw new IOException("it is too large for the heap");
        }
        for (int waitedMs = 0; !memoryUsage.tryChargeMessage(bytes); waitedMs += MEMORY_RETRY_INTERVAL_MS) {
            if (memoryUsage.isClosed()) {
                throw new IOException("the connection is closed");
            }
            if (waitedMs >= MEMORY_WAIT_MS_MAX || !Thread.currentThread().isVirtual()) {
                memoryUsage.evictLargestMessageHolder();
                throw new IOException("the heap has no room for it");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(MEMORY_RETRY_INTERVAL_MS));
        }
        chargedRequestBytes += bytes;
    }

    private void releaseRequestBytesDownTo(long keptBytes) {
        if (chargedRequestBytes > keptBytes) {
            memoryUsage.releaseMessage(chargedRequestBytes - keptBytes);
            chargedRequestBytes = keptBytes;
        }
    }

    /// Ends the call unless evicted connections are closed soon. Otherwise many threads would make replies faster than
    /// the event loops free them. The wait comes before the service runs, because a reply may take much heap.
    /// If the peer has left, the service does not run, so that its queued calls cause no more work.
    private void awaitMemoryOrEndCall() {
        for (int waitedMs = 0;
                Thread.currentThread().isVirtual() && memoryUsage.mustAwaitClosingConnections();
                waitedMs += MEMORY_RETRY_INTERVAL_MS) {
            if (waitedMs >= MEMORY_WAIT_MS_MAX) {
                ignoresFurtherRequests = true;
                replyingCall.closeOnce(NO_MEMORY_STATUS, new Metadata());
                return;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(MEMORY_RETRY_INTERVAL_MS));
        }
        ignoresFurtherRequests |= memoryUsage.isClosed();
    }

    @Override
    public void onHalfClose() {
        try {
            if (method.getType().clientSendsOneMessage()) {
                awaitMemoryOrEndCall();
            }
            if (!ignoresFurtherRequests) {
                serviceListener.onHalfClose();
            }
        } catch (RuntimeException thrown) {
            failCall(thrown);
        }
    }

    @Override
    public void onReady() {
        if (replyingCall.isReady() && bufferedReplyBytes.get() > 0) {
            memoryUsage.chargeAndEvictIfFull(0, -bufferedReplyBytes.getAndSet(0));
        }
        releaseUnsentOverhead();
        try {
            serviceListener.onReady();
        } catch (RuntimeException thrown) {
            failCall(thrown);
        }
    }

    @Override
    public void onCancel() {
        releaseChargesAndTakeListener().onCancel();
    }

    /// A call that has [failed][#failCall] is complete, too. The service must then clean up.
    @Override
    public void onComplete() {
        if (isClosedByService) {
            releaseChargesAndTakeListener().onComplete();
        } else {
            onCancel();
        }
    }

    /// @return the service, for its last callback
    private ServerCall.Listener<Q> releaseChargesAndTakeListener() {
        memoryUsage.endCall();
        releaseRequestBytesDownTo(0);
        releaseUnsentOverhead();
        memoryUsage.chargeAndEvictIfFull(0, -bufferedReplyBytes.getAndSet(Long.MIN_VALUE));
        var formerListener = serviceListener;
        serviceListener = new EndedCall<>();
        return formerListener;
    }

    private void releaseUnsentOverhead() {
        memoryUsage.chargeAndEvictIfFull(-unsentReplyOverheadBytes.getAndSet(0), 0);
    }

    private static final class EndedCall<Q> extends ServerCall.Listener<Q> {}

    /// The lock keeps the end of the call from freeing the buffer into which another thread writes a reply.
    private final class Replies extends SimpleForwardingServerCall<Q, R> {
        @GuardedBy("this")
        private boolean isCallClosed;

        Replies(ServerCall<Q, R> call) {
            super(call);
        }

        /// gRPC knows the method by another type, but the service checks the declared one.
        @Override
        public MethodDescriptor<Q, R> getMethodDescriptor() {
            return method;
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!isCallClosed) {
                super.sendHeaders(headers);
            }
        }

        @Override
        public void sendMessage(R reply) {
            // The replication service limits its buffers itself.
            int replyBytes = isReplicationStream ? 0 : ((Message) reply).getSerializedSize();
            // UnsentFrames charges a reply, too, but only when the event loop gets to it.
            int chargedReplyBytesMin = method.getType().serverSendsOneMessage()
                    ? PRECHARGED_MESSAGE_BYTES
                    : CHARGED_STREAM_REPLY_BYTES_MIN;
            if (replyBytes >= chargedReplyBytesMin && memoryUsage.mustDropReplies()) {
                closeOnce(NO_MEMORY_STATUS, new Metadata());
                return;
            }
            if (replyBytes >= chargedReplyBytesMin && bufferedReplyBytes.getAndAdd(replyBytes) >= 0) {
                memoryUsage.chargeAndEvictIfFull(0, replyBytes);
                if (memoryUsage.isClosed()) {
                    return;
                }
            }
            if (!isReady() && !isCancelled()) {
                unsentReplyOverheadBytes.addAndGet(InboundFrames.BUFFER_OVERHEAD_BYTES);
                memoryUsage.chargeAndEvictIfFull(InboundFrames.BUFFER_OVERHEAD_BYTES, 0);
            }
            synchronized (this) {
                if (!isCallClosed) {
                    super.sendMessage(reply);
                }
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            isClosedByService = true;
            closeOnce(status, trailers);
        }

        synchronized void closeOnce(Status status, Metadata trailers) {
            if (!isCallClosed) {
                isCallClosed = true;
                super.close(status, trailers);
            }
        }
    }
}
