package io.redpoll.node.replication;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.cluster.ControlLink;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotOwnership;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.Ids;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.peer.PeerConnection;
import io.redpoll.proto.peer.Right;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.EndLeaseRequest;
import io.redpoll.proto.rpc.FollowReply;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.GiveSlotRequest;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverReported;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.LeaseEnded;
import io.redpoll.proto.rpc.LeaseGranted;
import io.redpoll.proto.rpc.LeaseRequest;
import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.proto.rpc.PauseReply;
import io.redpoll.proto.rpc.PauseRequest;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.proto.rpc.TakeOverRequest;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Implements the service of shard.proto by calling [SentinelRequests], [TakeOver] and [StatusReporter].
final class ShardService extends ShardGrpc.ShardImplBase {
    private static final Logger LOG = Logger.getLogger(ShardService.class.getName());

    private final SentinelRequests sentinelRequests;
    private final TakeOver takeOverHandler;
    private final StatusReporter statusReporter;
    private final ServingState servingState;
    private final Consumer<ClusterMap> applyClusterMap;
    private final WatchingSentinels sentinels;
    private final @Nullable SlotOwnership slotOwnership;
    private final @Nullable ControlLink controlLink;

    /// @param applyClusterMap applies a cluster map that was part of a request; returns when it is in use
    /// @param slotOwnership null outside a cluster
    /// @param controlLink null outside a cluster
    ShardService(
            SentinelRequests sentinelRequests,
            TakeOver takeOverHandler,
            StatusReporter statusReporter,
            ServingState servingState,
            Consumer<ClusterMap> applyClusterMap,
            WatchingSentinels sentinels,
            @Nullable SlotOwnership slotOwnership,
            @Nullable ControlLink controlLink) {
        this.sentinelRequests = sentinelRequests;
        this.takeOverHandler = takeOverHandler;
        this.statusReporter = statusReporter;
        this.servingState = servingState;
        this.applyClusterMap = applyClusterMap;
        this.sentinels = sentinels;
        this.slotOwnership = slotOwnership;
        this.controlLink = controlLink;
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusReply> reply) {
        var user = PeerConnection.current().user();
        var refusal =
                request.getWithMap() && !user.hasRight(Right.FAILOVER) ? user.permissionError(Right.TOPOLOGY) : null;
        if (refusal != null) {
            reply.onError(Status.PERMISSION_DENIED.withDescription(refusal).asRuntimeException());
            return;
        }
        sendReply(reply, () -> {
            var status = statusReporter.detailedStatus();
            if (controlLink != null) {
                var ownNodeEntry = controlLink.ownNode();
                status.setTlsPort(ownNodeEntry.getTlsPort())
                        .setBusPort(ownNodeEntry.getBusPort())
                        .setSentinelError(controlLink.authFailureReason());
            }
            if (request.getWithMap()) {
                var map = servingState.slotMap().clusterMap();
                status.setMap(
                        user.hasRight(Right.FAILOVER)
                                ? map
                                : map.toBuilder().clearUsers().build());
            }
            return status.build();
        });
    }

    /// A sentinel counts only while its user may replace this node.
    @Override
    public StreamObserver<StatusRequest> watch(StreamObserver<StatusReply> replies) {
        var user = PeerConnection.current().user();
        var call = (ServerCallStreamObserver<StatusReply>) replies;
        var stream = new WatchingSentinels.Stream(replies);
        return new StreamObserver<>() {
            @Override
            public void onNext(StatusRequest request) {
                var refusal = user.permissionError(Right.FAILOVER);
                if (refusal == null) {
                    sentinels.recordHeartbeat(stream, request);
                    if (request.hasLeaseTerms()) {
                        sentinelRequests.applyLeaseTerms(request.getLeaseTerms());
                    }
                }
                if (call.isReady()) { // otherwise the caller has many unread replies
                    stream.send(statusReporter
                            .heartbeatStatus()
                            .setFailoverRefusal(refusal == null ? "" : refusal)
                            .build());
                }
            }

            @Override
            public void onError(Throwable gone) {
                stream.end();
            }

            @Override
            public void onCompleted() {
                stream.end();
                replies.onCompleted();
            }
        };
    }

    @Override
    public void reportHandOver(HandOverReply outcome, StreamObserver<HandOverReported> reply) {
        sentinels.onHandOverOutcome(outcome);
        sendReply(reply, HandOverReported::getDefaultInstance);
    }

    @Override
    public void grantLease(LeaseRequest request, StreamObserver<LeaseGranted> reply) {
        sentinelRequests.onLeaseGranted(request);
        sendReply(reply, LeaseGranted::getDefaultInstance);
    }

    @Override
    public void endLease(EndLeaseRequest request, StreamObserver<LeaseEnded> reply) {
        if (controlLink == null) { // SENTINEL REMOVE says nothing about the lease of a cluster
            sentinelRequests.applyLeaseTerms(LeaseTerms.getDefaultInstance());
        }
        sendReply(reply, LeaseEnded::getDefaultInstance);
    }

    @Override
    public void promise(PromiseRequest request, StreamObserver<PromiseReply> reply) {
        sendReplyForShard(request.getShardId(), reply, () -> sentinelRequests.promiseEpoch(request));
    }

    @Override
    public void lead(LeadRequest request, StreamObserver<LeadReply> reply) {
        var requestWithoutMap = request.toBuilder().clearMap().build();
        if (ParsedSize.of(requestWithoutMap) > ParsedSize.RETAINED_MESSAGE_BYTES_MAX) {
            sendReply(reply, LeadReply.newBuilder().setReason("the request is too large")::build);
            return;
        }
        if (request.hasMap()) {
            applyClusterMap.accept(request.getMap());
        }
        sendReply(reply, () -> sentinelRequests.becomeMaster(request));
    }

    @Override
    public void takeOver(TakeOverRequest request, StreamObserver<LeadReply> reply) {
        sendReply(reply, () -> takeOverHandler.becomeMaster(request));
    }

    @Override
    public void follow(FollowRequest request, StreamObserver<FollowReply> reply) {
        sendReplyForShard(
                request.getShardId(),
                reply,
                () -> HostAndPort.isValid(request.getMasterHost(), request.getMasterPort())
                                && (request.getMasterId().isEmpty() || Ids.isValid(request.getMasterId()))
                        ? sentinelRequests.followMaster(request)
                        : FollowReply.newBuilder()
                                .setReason("the address or the ID is invalid")
                                .build());
    }

    @Override
    public void pause(PauseRequest request, StreamObserver<PauseReply> reply) {
        sendReply(reply, () -> sentinelRequests.pauseWrites(request));
    }

    @Override
    public void agree(AgreeRequest request, StreamObserver<AgreeReply> reply) {
        sendReply(reply, () -> sentinelRequests.agreeOnVoters(request));
    }

    @Override
    public void giveSlot(GiveSlotRequest request, StreamObserver<ProposalReply> reply) {
        if (request.getSlot() < 0 || request.getSlot() >= HashSlot.COUNT) {
            reply.onError(
                    Status.INVALID_ARGUMENT.withDescription("Invalid slot").asRuntimeException());
            return;
        }
        sendReply(
                reply,
                () -> slotOwnership == null
                        ? ProposalReply.newBuilder()
                                .setReason("this node is in no cluster")
                                .build()
                        : slotOwnership.transferSlotIfOwner(request.getSlot(), request.getTargetId()));
    }

    private interface Answer<R> {
        R get() throws IOException;
    }

    /// A request without a shard id comes from `sentinel monitor`, which would compete with the node's cluster.
    private <R> void sendReplyForShard(String shardId, StreamObserver<R> observer, Answer<R> replySupplier) {
        if (controlLink != null && shardId.isEmpty()) {
            observer.onError(Status.FAILED_PRECONDITION
                    .withDescription("this node is in cluster mode")
                    .asRuntimeException());
        } else {
            sendReply(observer, replySupplier);
        }
    }

    private static <R> void sendReply(StreamObserver<R> observer, Answer<R> replySupplier) {
        try {
            var reply = replySupplier.get();
            observer.onNext(reply);
            observer.onCompleted();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.SEVERE, "A request from a sentinel failed", e);
            observer.onError(Status.INTERNAL.withDescription(ErrorText.of(e)).asRuntimeException());
        }
    }
}
