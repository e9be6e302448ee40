package io.redpoll.node.replication.stream;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.redpoll.node.bus.Publications;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.ReplicationChain;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.ReplicationGrpc;
import io.redpoll.proto.rpc.StandbyRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The link to a master that is a Redpoll node: drives a [FeedReceiver] over a gRPC stream.
///
/// Everything runs on one event loop, which also reads the connections and serves no others. So it may block, and the
/// master then waits. Other threads only start and stop the link and read its state for INFO. The event loop never
/// takes a lock that its caller holds while it waits in [#stop()].
public final class GrpcLink implements MasterLink, FeedReceiver.Transport {
    private static final long TICK_INTERVAL_MS = 1_000;
    private static final long INVALIDATION_RETRY_MS = 1;

    /// The connect timeout. It is short because, after a network failure, a new attempt succeeds at once, while an old
    /// attempt waits for the system to retransmit its first packet.
    private static final int CONNECT_TIMEOUT_MS = 1_000;

    /// The limit for a master's message. Parts of data are smaller; published messages are limited by the queue
    /// for a replica.
    private static final int MESSAGE_BYTES_MAX = Publications.QUEUED_BYTES_PER_RECEIVER_MAX + (64 << 10);

    /// The flow-control window, as large as gRPC would choose for a fast, distant master. It is fixed, because
    /// otherwise gRPC sends an additional PING for each message to measure the round-trip time.
    private static final int FLOW_CONTROL_WINDOW_BYTES = 8 << 20;

    private final LocalData localDataset;
    private final ReplicaData replicaData;
    private final PeerChannels peerChannels;
    private final EventLoop loop;
    private final Consumer<MasterLink> onMasterNeedsPsync;
    private final FeedReceiver feedReceiver;

    /// Used only by the event loop.
    private @Nullable Connections currentConnectionAttempt;

    private boolean isInvalidationScheduled;

    /// They are cancelled at the end, because they would keep this link and its parsers in the heap.
    private final Set<Future<?>> timers = ConcurrentHashMap.newKeySet();

    /// Keeps the loop's queue from growing while a record waits for its locks.
    private final AtomicBoolean isAckQueued = new AtomicBoolean();

    /// @param loop must not be shut down while links use it
    /// @param onMasterNeedsPsync called if the master turns out to need PSYNC; must not block
    /// @param feedReceiverFactory creates the receiver that applies to `replicaData`
    public GrpcLink(
            LocalData localDataset,
            ReplicaData replicaData,
            PeerChannels peerChannels,
            EventLoop loop,
            Consumer<MasterLink> onMasterNeedsPsync,
            Function<FeedReceiver.Transport, FeedReceiver> feedReceiverFactory) {
        this.localDataset = localDataset;
        this.replicaData = replicaData;
        this.peerChannels = peerChannels;
        this.loop = loop;
        this.onMasterNeedsPsync = onMasterNeedsPsync;
        this.feedReceiver = feedReceiverFactory.apply(this);
    }

    @Override
    public void start() {
        loop.execute(feedReceiver::connect);
        schedule(this::tick, TICK_INTERVAL_MS);
    }

    private void tick() {
        if (!feedReceiver.isStopped()) {
            feedReceiver.reconnectIfTimedOut();
            replicaData.releaseCachedBlocks();
            schedule(this::tick, TICK_INTERVAL_MS);
        }
    }

    private void onMasterMessage(MasterMessage message) {
        feedReceiver.onMessage(message);
        if (!isInvalidationScheduled) {
            sendInvalidations();
        }
    }

    private void sendInvalidations() {
        isInvalidationScheduled = !feedReceiver.isStopped() && !replicaData.trySendInvalidations();
        if (isInvalidationScheduled) {
            schedule(this::sendInvalidations, INVALIDATION_RETRY_MS);
        }
    }

    @Override
    public void stop() {
        feedReceiver.stop();
        replicaData.cancelWaits();
        var stopCompleted = new CompletableFuture<@Nullable Void>();
        try {
            loop.execute(() -> {
                try {
                    feedReceiver.disconnect();
                    replicaData.close();
                } finally {
                    timers.forEach(timer -> timer.cancel(false));
                    stopCompleted.complete(null);
                }
            });
        } catch (RejectedExecutionException closed) {
            return;
        }
        stopCompleted.join();
    }

    @Override
    public Master master() {
        return feedReceiver.master();
    }

    @Override
    public FeedReceiver.Link linkState() {
        return feedReceiver.linkState();
    }

    @Override
    public @Nullable ReplicationChain upstreamChain() {
        return feedReceiver.replicationChain();
    }

    @Override
    public boolean hasCompleteCopy() {
        return feedReceiver.hasCompleteCopy();
    }

    @Override
    public boolean hasMasterData() {
        return feedReceiver.hasSyncedWithMaster();
    }

    @Override
    public boolean mayReplaceLocalData() {
        return feedReceiver.masterMayReplaceData();
    }

    @Override
    public boolean isReplacedDataDurable() {
        return master().mayReplaceReplicaData()
                && linkState() == FeedReceiver.Link.CONNECTED
                && (localDataset.recovery().appendOnlyFile().writer() == null
                        || localDataset.journal().file().durable() > 0);
    }

    @Override
    public void onReplacedDataDurable() {
        feedReceiver.forbidDataReplacement();
    }

    @Override
    public long lastHeardAtNs() {
        return feedReceiver.lastHeardAtNs();
    }

    @Override
    public long downSinceNs() {
        return feedReceiver.linkDownSinceNs();
    }

    @Override
    public String linkError() {
        return feedReceiver.linkError();
    }

    @Override
    public long fullSyncReceivedBytes() {
        return feedReceiver.snapshotBytesReceived();
    }

    @Override
    public void onAofSynced() {
        try {
            if (!isAckQueued.getAndSet(true)) {
                loop.execute(this::acknowledge);
            }
        } catch (RejectedExecutionException closed) {
            // The node is shutting down.
        }
    }

    private void acknowledge() {
        isAckQueued.set(false);
        feedReceiver.acknowledge();
    }

    @Override
    public void connect(Master master) {
        currentConnectionAttempt = new Connections(master);
    }

    @Override
    public void send(ReplicaMessage message) {
        if (currentConnectionAttempt != null) {
            currentConnectionAttempt.send(message);
        }
    }

    @Override
    public void disconnect() {
        var endedAttempt = currentConnectionAttempt;
        currentConnectionAttempt = null;
        if (endedAttempt != null) {
            endedAttempt.channels.forEach(ManagedChannel::shutdownNow);
        }
        replicaData.dropIncompleteRecord();
    }

    @Override
    public void schedule(Runnable task, long delayMs) {
        timers.removeIf(Future::isDone);
        timers.add(loop.schedule(task, delayMs, TimeUnit.MILLISECONDS));
    }

    private void runOnLoop(Runnable callback) {
        if (loop.inEventLoop()) {
            callback.run();
        } else {
            loop.execute(callback);
        }
    }

    /// One attempt to follow the master. The master may send the stream from the event loop that runs its
    /// commands. So a standby connection is opened first, on which it sends heartbeats while a command blocks that
    /// loop.
    private final class Connections {
        private final Master master;
        private final List<ManagedChannel> channels = new ArrayList<>();
        private @Nullable ReplicaMessage helloMessage;
        private @Nullable ClientCallStreamObserver<ReplicaMessage> requestStream;

        /// The newest acknowledgement, while the master does not read. It makes the earlier ones needless.
        private @Nullable ReplicaMessage unsentAck;

        Connections(Master master) {
            this.master = master;
        }

        void send(ReplicaMessage message) {
            if (requestStream != null) {
                unsentAck = message;
                sendAck();
            } else if (message.hasHello()) {
                helloMessage = message;
                var request =
                        StandbyRequest.newBuilder().setNodeId(message.getHello().getNodeId());
                openChannel(peerChannels.builderFor(master.host(), master.port()))
                        .standby(request.build(), new Receiver<>(_ -> onStandbyHeartbeat()));
            }
        }

        private void sendAck() {
            var ack = unsentAck;
            if (ack != null && requestStream != null && requestStream.isReady()) {
                unsentAck = null;
                requestStream.onNext(ack);
            }
        }

        private ReplicationGrpc.ReplicationStub openChannel(NettyChannelBuilder builder) {
            channels.add(builder.eventLoopGroup(loop)
                    .executor(GrpcLink.this::runOnLoop)
                    .disableRetry()
                    .maxInboundMessageSize(MESSAGE_BYTES_MAX)
                    .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                    .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                    .build());
            return ReplicationGrpc.newStub(channels.getLast());
        }

        private void onStandbyHeartbeat() {
            feedReceiver.noteMasterAlive();
            if (requestStream == null) {
                openStream(peerChannels.builderForReplication(master.host(), master.port()));
            }
        }

        private void openStream(NettyChannelBuilder builder) {
            requestStream = (ClientCallStreamObserver<ReplicaMessage>)
                    openChannel(builder).stream(new Receiver<>(GrpcLink.this::onMasterMessage));
            requestStream.onNext(Objects.requireNonNull(helloMessage));
        }

        private void onFailure(Throwable failure) {
            // Operators search the log for these words.
            var reason = (PeerErrors.isAccessDenied(failure) ? "Unable to AUTH to MASTER: " : "")
                    + PeerErrors.describe(failure);
            if (PeerErrors.isPeerNotRedpoll(failure)
                    && feedReceiver.isMasterSetByOperator()
                    && !localDataset.servingState().isClusterEnabled()) {
                feedReceiver.disconnect();
                onMasterNeedsPsync.accept(GrpcLink.this);
            } else if (requestStream == null && PeerErrors.isMethodNotOffered(failure)) {
                openStream(peerChannels.builderForBulkTransfer(master.host(), master.port()));
            } else if (PeerErrors.isMisconfigured(failure)) {
                feedReceiver.warnAndReconnectLater(reason);
            } else {
                feedReceiver.warnAndReconnect(reason);
            }
        }

        /// Passes on the messages of a call, until there is a newer attempt.
        private final class Receiver<M> implements ClientResponseObserver<Object, M> {
            private final Consumer<M> onMessage;

            Receiver(Consumer<M> onMessage) {
                this.onMessage = onMessage;
            }

            @Override
            public void beforeStart(ClientCallStreamObserver<Object> call) {
                call.setOnReadyHandler(Connections.this::sendAck);
            }

            private boolean isCurrentAttempt() {
                return currentConnectionAttempt == Connections.this && !feedReceiver.isStopped();
            }

            @Override
            public void onNext(M message) {
                if (isCurrentAttempt()) {
                    onMessage.accept(message);
                }
            }

            /// Continues in another task, because the call may still be opening.
            @Override
            public void onError(Throwable failure) {
                if (isCurrentAttempt()) {
                    loop.execute(() -> {
                        if (isCurrentAttempt()) {
                            onFailure(failure);
                        }
                    });
                }
            }

            @Override
            public void onCompleted() {
                if (isCurrentAttempt()) {
                    feedReceiver.reconnect();
                }
            }
        }
    }
}
