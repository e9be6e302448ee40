package io.redpoll.node.bus;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.netty.channel.EventLoop;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.BusGrpc;
import io.redpoll.proto.rpc.DeliverySummary;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Publication;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The connection to one other node: a queue of messages, and a stream that the first message opens. The stream then
/// stays open, so messages cannot overtake each other.
///
/// Messages are given to gRPC only when it is ready for them, so that the [Outbox] limits how many wait. While the node
/// cannot be reached, messages are dropped, because old messages are of no use. The attempts to connect end when no
/// more messages come. Its fields belong to the bus's thread.
final class BusConnection {
    private static final Logger LOG = Logger.getLogger(BusConnection.class.getName());
    private static final long RECONNECT_DELAY_MS = 500;

    /// A node may be connected to all others, so a shorter interval would keep idle nodes busy with keep-alives.
    private static final long KEEP_ALIVE_SECONDS = 30;

    private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 5;

    /// The heap of a channel with its stream. TLS needs the larger part.
    private static final int CHANNEL_HEAP_BYTES = 16 << 10;

    private static final int TLS_CHANNEL_HEAP_BYTES = 40 << 10;

    /// gRPC queues each message for the channel's event loop, in 230 bytes of heap. They are charged in groups.
    private static final int MESSAGES_PER_BATCH = 16;

    private static final int BATCH_HEAP_BYTES = MESSAGES_PER_BATCH * 256;

    /// The groups of all connections that wait for their loops. Each connection has paid for one further group.
    private static final HeapAccount QUEUED_BATCHES_HEAP =
            HeapBudget.COMMANDS.openAccount(HeapBudget.COMMANDS.bytesMax() / 8);

    private final HeapAccount heapAccount = HeapBudget.COMMANDS.openAccount();
    private final EventLoop eventLoop = PeerChannels.nextEventLoop();
    private final String peerHost;
    private final int peerRespPort;
    private final int peerGrpcPort;
    private final PeerChannels peerChannels;
    private final ScheduledExecutorService senderExecutor;
    private final LongAdder droppedMessageCount;
    private final Outbox outbox;
    private final AtomicBoolean isSendScheduled = new AtomicBoolean();
    private final AtomicBoolean hasWarnedOfDroppedMessages = new AtomicBoolean();
    /// Whether the last attempt to connect failed. Messages wait until the first attempt has ended.
    private volatile boolean isUnreachable;

    /// Whether a message was dropped since the last attempt began, because the node cannot be reached.
    private volatile boolean isReconnectNeeded;

    private volatile boolean isConnected;

    /// Set at once, so that tasks which are queued already open no channel.
    private volatile boolean isClosed;

    private @Nullable ManagedChannel grpcChannel;
    private @Nullable Stream deliveryStream;
    private int messagesInBatch;
    private boolean isWaitingForEventLoop;

    BusConnection(
            NodeEntry node,
            PeerChannels peerChannels,
            ScheduledExecutorService senderExecutor,
            LongAdder droppedMessageCount) {
        this.peerHost = node.getHost(); // the whole entry may be large
        this.peerRespPort = node.getPort();
        this.peerGrpcPort = node.getPeerPort();
        this.peerChannels = peerChannels;
        this.senderExecutor = senderExecutor;
        this.droppedMessageCount = droppedMessageCount;
        this.outbox = new Outbox(droppedMessageCount);
    }

    /// Safe for any thread. Never blocks.
    void enqueueOrDrop(Publication publication) {
        if (isUnreachable) {
            isReconnectNeeded = true;
            droppedMessageCount.increment();
            warnOfDroppedMessagesOnce("it cannot be reached");
        } else if (!outbox.offer(publication)) {
            warnOfDroppedMessagesOnce("it reads them too slowly");
        } else if (isSendScheduled.compareAndSet(false, true)) {
            runOnSenderThread(this::sendQueuedMessages);
        }
    }

    private void runOnSenderThread(Runnable task) {
        try {
            senderExecutor.execute(task);
        } catch (RejectedExecutionException ending) {
            // The node is shutting down.
        }
    }

    /// Logs a failure once, until the connection works again.
    private void warnOfDroppedMessagesOnce(String reason) {
        if (!hasWarnedOfDroppedMessages.get() && hasWarnedOfDroppedMessages.compareAndSet(false, true)) {
            LOG.log(Level.WARNING, "Pub/sub messages do not reach {0}:{1}: {2}", new Object[] {
                peerHost, Integer.toString(peerRespPort), reason
            });
        }
    }

    /// Connects again if messages keep coming. Otherwise the next message does that, and waits for the connection.
    private void reconnectIfNeeded() {
        outbox.dropAll(); // a publisher may have added a message just when the stream broke
        if (isReconnectNeeded) {
            isReconnectNeeded = false;
            connect();
        } else {
            isUnreachable = false;
        }
    }

    private void connect() {
        if (isClosed) {
            return;
        }
        if (!heapAccount.tryCharge(
                BATCH_HEAP_BYTES + (peerChannels.usesTls() ? TLS_CHANNEL_HEAP_BYTES : CHANNEL_HEAP_BYTES))) {
            warnOfDroppedMessagesOnce("the heap has no room for the connection");
            disconnectAndRetryLater();
            return;
        }
        var newChannel = peerChannels
                .builderFor(peerHost, peerGrpcPort)
                .eventLoopGroup(eventLoop)
                .directExecutor()
                .disableRetry() // gRPC would keep the messages until the stream's only reply
                .flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .build();
        grpcChannel = newChannel;
        var newStream = new Stream();
        deliveryStream = newStream;
        BusGrpc.newStub(newChannel).deliver(newStream);
    }

    private void sendQueuedMessages() {
        isSendScheduled.set(false);
        if (deliveryStream == null && !isUnreachable && !outbox.isEmpty()) {
            connect();
        }
        var call = deliveryStream == null ? null : deliveryStream.requestStream;
        if (call == null || isWaitingForEventLoop || !call.isReady()) {
            return;
        }
        isUnreachable = false;
        isConnected = true;
        for (var next = outbox.pollDroppingIfMemoryIsLow(); next != null; next = outbox.pollDroppingIfMemoryIsLow()) {
            call.onNext(next);
            if (++messagesInBatch == MESSAGES_PER_BATCH) {
                endBatchAndThrottle();
            }
            if (isWaitingForEventLoop || !call.isReady()) {
                return;
            }
        }
        if (hasWarnedOfDroppedMessages.compareAndSet(true, false)) {
            LOG.log(Level.INFO, "Pub/sub messages reach {0}:{1} again", new Object[] {
                peerHost, Integer.toString(peerRespPort)
            });
        }
    }

    /// The loop runs its tasks in order, so gRPC has taken the group when the next task runs.
    private void endBatchAndThrottle() {
        messagesInBatch = 0;
        if (QUEUED_BATCHES_HEAP.tryCharge(BATCH_HEAP_BYTES)) {
            eventLoop.execute(() -> QUEUED_BATCHES_HEAP.release(BATCH_HEAP_BYTES));
        } else {
            isWaitingForEventLoop = true;
            eventLoop.execute(() -> runOnSenderThread(this::onEventLoopCaughtUp));
        }
    }

    private void onEventLoopCaughtUp() {
        isWaitingForEventLoop = false;
        sendQueuedMessages();
    }

    private void onStreamEnded(Stream failedStream) {
        if (deliveryStream == failedStream) {
            disconnectAndRetryLater();
        }
    }

    private void disconnectAndRetryLater() {
        isUnreachable = true;
        isConnected = false;
        disconnect();
        if (!outbox.isEmpty()) {
            warnOfDroppedMessagesOnce("it cannot be reached");
        }
        outbox.dropAll();
        if (!isClosed) {
            senderExecutor.schedule(this::reconnectIfNeeded, RECONNECT_DELAY_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void disconnect() {
        deliveryStream = null;
        if (grpcChannel != null) {
            grpcChannel.shutdownNow();
            grpcChannel = null;
            heapAccount.release(heapAccount.usedBytes());
        }
    }

    void close() {
        isClosed = true;
        runOnSenderThread(() -> {
            disconnect();
            outbox.close();
        });
    }

    /// Whether the connection works, as of the last attempt.
    boolean isConnected() {
        return isConnected;
    }

    /// The events of one connection. Those of an earlier connection are ignored.
    private final class Stream implements ClientResponseObserver<Publication, DeliverySummary> {
        private @Nullable ClientCallStreamObserver<Publication> requestStream;

        @Override
        public void beforeStart(ClientCallStreamObserver<Publication> newRequestStream) {
            requestStream = newRequestStream;
            newRequestStream.setOnReadyHandler(() -> runOnSenderThread(BusConnection.this::sendQueuedMessages));
        }

        @Override
        public void onNext(DeliverySummary summary) {}

        @Override
        public void onError(Throwable broken) {
            runOnSenderThread(() -> onStreamEnded(this));
        }

        @Override
        public void onCompleted() {
            runOnSenderThread(() -> onStreamEnded(this));
        }
    }
}
