package io.redpoll.node.replication;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.replication.stream.ConnectedReplicas;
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
    private static final int SEND_BUFFER_BYTES = (int) Math.min(1 << 20, HeapBudget.PEERS.bytesMax() / 16);

    /// Further streams get an eighth of that, because small messages take several times their size on the heap.
    private static final int STREAMS_WITH_LARGE_BUFFER_MAX = 4;

    /// The limit for a node ID, which appears in INFO and in the log.
    private static final int NODE_ID_LENGTH_MAX = 255;

    private final ReplicaAdmission replicaAdmission;
    private final ConnectedReplicas replicas;
    private final Supplier<ReplicationConfig> config;
    private final MonotonicClock clock;

    /// Includes the streams whose feed has ended, as long as they have unsent output.
    private final AtomicInteger openReplicaStreamCount = new AtomicInteger();

    ReplicationGrpcService(
            ReplicaAdmission replicaAdmission,
            ConnectedReplicas replicas,
            Supplier<ReplicationConfig> config,
            MonotonicClock clock) {
        this.replicaAdmission = replicaAdmission;
        this.replicas = replicas;
        this.config = config;
        this.clock = clock;
    }

    @Override
    public StreamObserver<ReplicaMessage> stream(StreamObserver<MasterMessage> observer) {
        var replicaStream = (ServerCallStreamObserver<MasterMessage>) observer;
        int openStreamCount = openReplicaStreamCount.incrementAndGet();
        var receiver = new ReplicaMessages(replicaStream, PeerConnection.current());
        Context.current().addListener(over -> receiver.releaseReference(), Runnable::run);
        replicaStream.setOnReadyThreshold(
                openStreamCount <= STREAMS_WITH_LARGE_BUFFER_MAX ? SEND_BUFFER_BYTES : SEND_BUFFER_BYTES / 8);
        // With a handler, sending to a replica that has disconnected is not an error.
        replicaStream.setOnCancelHandler(receiver::onDisconnected);
        replicaStream.setOnReadyHandler(receiver::onReady);
        if (openStreamCount > 2 * ConnectedReplicas.REPLICAS_MAX) {
            receiver.hasReceivedHello = true;
            replicaStream.onError(Status.RESOURCE_EXHAUSTED
                    .withDescription(ConnectedReplicas.TOO_MANY_REPLICAS_ERROR)
                    .asRuntimeException());
        }
        return receiver;
    }

    @Override
    public void standby(StandbyRequest request, StreamObserver<StandbyHeartbeat> observer) {
        var call = (ServerCallStreamObserver<StandbyHeartbeat>) observer;
        var heartbeatTask = PeerConnection.current()
                .eventLoop()
                .scheduleWithFixedDelay(() -> sendStandbyHeartbeat(request.getNodeId(), call), 1, 1, TimeUnit.SECONDS);
        call.setOnCancelHandler(() -> heartbeatTask.cancel(false));
        call.onNext(StandbyHeartbeat.getDefaultInstance());
    }

    /// While the event loop of a stream is blocked, neither side can hear the other, and neither must count as silent.
    private void sendStandbyHeartbeat(String nodeId, ServerCallStreamObserver<StandbyHeartbeat> call) {
        for (var replica : replicas.grpcReplicas()) {
            if (replica.nodeId().equals(nodeId) && replica.eventLoopStallNs() > 0 && call.isReady()) {
                replica.progress().noteMessageReceived(clock.nowNs());
                call.onNext(StandbyHeartbeat.getDefaultInstance());
            }
        }
    }

    private final class ReplicaMessages implements StreamObserver<ReplicaMessage> {
        private final ServerCallStreamObserver<MasterMessage> replicaStream;
        private final PeerConnection peerConnection;

        /// The call, and the thread that handles its first message. The stream counts until both have ended.
        private final AtomicInteger referenceCount = new AtomicInteger(1);

        private boolean hasReceivedHello;
        private volatile boolean isDisconnected;
        private volatile @Nullable GrpcReplica replica;

        ReplicaMessages(ServerCallStreamObserver<MasterMessage> replicaStream, PeerConnection peerConnection) {
            this.replicaStream = replicaStream;
            this.peerConnection = peerConnection;
        }

        @Override
        public void onNext(ReplicaMessage message) {
            if (message.hasHello() && !hasReceivedHello && referenceCount.compareAndSet(1, 2)) {
                hasReceivedHello = true;
                Thread.startVirtualThread(() -> {
                    try {
                        handleHello(message.getHello()); // it may wait for a change of the role
                    } finally {
                        releaseReference();
                    }
                });
            } else if (message.hasAck()) {
                var admittedReplica = replica;
                if (admittedReplica != null) {
                    admittedReplica.onAck(message.getAck());
                }
            }
        }

        private void releaseReference() {
            if (referenceCount.decrementAndGet() == 0) {
                openReplicaStreamCount.decrementAndGet();
            }
        }

        private void handleHello(Hello hello) {
            var host = hello.getHost().isEmpty() ? peerConnection.peerIp() : hello.getHost();
            if (!HostAndPort.isValid(host, hello.getPort()) || hello.getNodeId().length() > NODE_ID_LENGTH_MAX) {
                refuse(replicaAdmission.buildRefusal("its address is invalid, or its ID is too long"));
                return;
            }
            var permissionError = replicaAdmission.needsClusterPermission(hello)
                    ? peerConnection.user().permissionError(Right.CLUSTER)
                    : null;
            var refusal = permissionError == null
                    ? replicaAdmission.processHelloAndFindRefusal(hello, host)
                    : replicaAdmission.buildRefusal(permissionError);
            var admitted = refusal == null
                    ? replicaAdmission.tryRegisterReplica(hello, host, replicaStream, peerConnection.eventLoop())
                    : null;
            if (admitted == null) {
                refuse(refusal == null ? replicaAdmission.buildRefusal("not the master") : refusal);
                return;
            }
            replica = admitted;
            if (isDisconnected) {
                onDisconnected();
            }
            admitted.start(config.get().replicationTimeoutSeconds());
        }

        private void refuse(Refusal refusal) {
            replicaStream.onNext(MasterMessage.newBuilder().setRefusal(refusal).build());
            replicaStream.onCompleted();
        }

        private void onReady() {
            var admittedReplica = replica;
            if (admittedReplica != null) {
                admittedReplica.wake();
            }
        }

        private void onDisconnected() {
            isDisconnected = true;
            var admittedReplica = replica;
            if (admittedReplica != null) {
                admittedReplica.disconnect("the replica has disconnected");
            }
        }

        @Override
        public void onError(Throwable broken) {
            onDisconnected();
        }

        @Override
        public void onCompleted() {
            onDisconnected();
        }
    }
}
