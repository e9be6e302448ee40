package io.redpoll.node.replication;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.replication.stream.Feeds;
import io.redpoll.node.replication.stream.GrpcReplica;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerConnection;
import io.redpoll.proto.peer.Right;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.Refusal;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.ReplicationGrpc;
import io.redpoll.proto.rpc.StandbyHeartbeat;
import io.redpoll.proto.rpc.StandbyRequest;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Accepts the streams of replicas: each gets a [GrpcReplica], or a refusal. Called on the event loop of the
/// connection.
final class ReplicationGrpcService extends ReplicationGrpc.ReplicationImplBase {
    /// How many bytes gRPC buffers before a feed has to wait: several parts of a large value, so that one part is sent
    /// while the next one is prepared.
    private static final int UNDER_WAY_BYTES = (int) Math.min(1 << 20, HeapBudget.PEERS.bytesMax() / 16);

    /// Further streams get an eighth of that, because small messages take several times their size on the heap.
    private static final int LARGE_BUFFERS_MAX = 4;

    /// The limit for a node ID, which appears in INFO and in the log.
    private static final int NAME_LENGTH_MAX = 255;

    private final FeedAdmission admission;
    private final Feeds feeds;
    private final Supplier<ReplicationConfig> config;
    private final MonotonicClock clock;

    /// Includes the streams whose feed has ended, as long as they have unsent output.
    private final AtomicInteger streamCount = new AtomicInteger();

    ReplicationGrpcService(
            FeedAdmission admission, Feeds feeds, Supplier<ReplicationConfig> config, MonotonicClock clock) {
        this.admission = admission;
        this.feeds = feeds;
        this.config = config;
        this.clock = clock;
    }

    @Override
    public StreamObserver<ReplicaMessage> stream(StreamObserver<MasterMessage> observer) {
        var down = (ServerCallStreamObserver<MasterMessage>) observer;
        int count = streamCount.incrementAndGet();
        var up = new Up(down, PeerConnection.current());
        Context.current().addListener(over -> up.leave(), Runnable::run);
        down.setOnReadyThreshold(count <= LARGE_BUFFERS_MAX ? UNDER_WAY_BYTES : UNDER_WAY_BYTES / 8);
        // With a handler, sending to a replica that has disconnected is not an error.
        down.setOnCancelHandler(up::gone);
        down.setOnReadyHandler(up::ready);
        if (count > 2 * Feeds.REPLICAS_MAX) {
            up.hasHello = true;
            down.onError(
                    Status.RESOURCE_EXHAUSTED.withDescription(Feeds.TOO_MANY).asRuntimeException());
        }
        return up;
    }

    @Override
    public void standby(StandbyRequest request, StreamObserver<StandbyHeartbeat> observer) {
        var call = (ServerCallStreamObserver<StandbyHeartbeat>) observer;
        var checks = PeerConnection.current()
                .eventLoop()
                .scheduleWithFixedDelay(() -> standIn(request.getNodeId(), call), 1, 1, TimeUnit.SECONDS);
        call.setOnCancelHandler(() -> checks.cancel(false));
        call.onNext(StandbyHeartbeat.getDefaultInstance());
    }

    /// While the event loop of a stream is blocked, neither side can hear the other, and neither must count as silent.
    private void standIn(String nodeId, ServerCallStreamObserver<StandbyHeartbeat> call) {
        for (var feed : feeds.nodes()) {
            if (feed.nodeId().equals(nodeId) && feed.stalledNs() > 0 && call.isReady()) {
                feed.progress().heard(clock.nowNs());
                call.onNext(StandbyHeartbeat.getDefaultInstance());
            }
        }
    }

    private final class Up implements StreamObserver<ReplicaMessage> {
        private final ServerCallStreamObserver<MasterMessage> down;
        private final PeerConnection peer;

        /// The call, and the thread that handles its first message. The stream counts until both have ended.
        private final AtomicInteger users = new AtomicInteger(1);

        private boolean hasHello;
        private volatile boolean isGone;
        private volatile @Nullable GrpcReplica feed;

        Up(ServerCallStreamObserver<MasterMessage> down, PeerConnection peer) {
            this.down = down;
            this.peer = peer;
        }

        @Override
        public void onNext(ReplicaMessage message) {
            if (message.hasHello() && !hasHello && users.compareAndSet(1, 2)) {
                hasHello = true;
                Thread.startVirtualThread(() -> {
                    try {
                        begin(message.getHello()); // it may wait for a change of the role
                    } finally {
                        leave();
                    }
                });
            } else if (message.hasAck()) {
                var feeding = feed;
                if (feeding != null) {
                    feeding.acknowledged(message.getAck());
                }
            }
        }

        private void leave() {
            if (users.decrementAndGet() == 0) {
                streamCount.decrementAndGet();
            }
        }

        private void begin(Hello hello) {
            var host = hello.getHost().isEmpty() ? peer.host() : hello.getHost();
            if (!HostAndPort.isValid(host, hello.getPort()) || hello.getNodeId().length() > NAME_LENGTH_MAX) {
                refuse(admission.refusal("its address is invalid, or its ID is too long"));
                return;
            }
            var denial = admission.claimsMembership(hello) ? peer.user().refusal(Right.CLUSTER) : null;
            var refusal = denial == null ? admission.admit(hello, host) : admission.refusal(denial);
            var admitted = refusal == null ? admission.feed(hello, host, down, peer.eventLoop()) : null;
            if (admitted == null) {
                refuse(refusal == null ? admission.refusal("not the master") : refusal);
                return;
            }
            feed = admitted;
            if (isGone) {
                gone();
            }
            admitted.start(config.get().timeoutSeconds());
        }

        private void refuse(Refusal refusal) {
            down.onNext(MasterMessage.newBuilder().setRefusal(refusal).build());
            down.onCompleted();
        }

        private void ready() {
            var feeding = feed;
            if (feeding != null) {
                feeding.wake();
            }
        }

        private void gone() {
            isGone = true;
            var feeding = feed;
            if (feeding != null) {
                feeding.end("the replica has disconnected");
            }
        }

        @Override
        public void onError(Throwable broken) {
            gone();
        }

        @Override
        public void onCompleted() {
            gone();
        }
    }
}
