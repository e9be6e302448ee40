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

    private final SentinelRequests requests;
    private final TakeOver takeOver;
    private final StatusReporter statusReporter;
    private final ServingState state;
    private final Consumer<ClusterMap> maps;
    private final WatchingSentinels sentinels;
    private final @Nullable SlotOwnership slots;
    private final @Nullable ControlLink control;

    /// @param maps applies a cluster map that was part of a request; returns when it is in use
    /// @param slots null outside a cluster
    /// @param control null outside a cluster
    ShardService(
            SentinelRequests requests,
            TakeOver takeOver,
            StatusReporter statusReporter,
            ServingState state,
            Consumer<ClusterMap> maps,
            WatchingSentinels sentinels,
            @Nullable SlotOwnership slots,
            @Nullable ControlLink control) {
        this.requests = requests;
        this.takeOver = takeOver;
        this.statusReporter = statusReporter;
        this.state = state;
        this.maps = maps;
        this.sentinels = sentinels;
        this.slots = slots;
        this.control = control;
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
        answer(reply, () -> {
            var status = statusReporter.detailedStatus();
            if (control != null) {
                var self = control.self();
                status.setTlsPort(self.getTlsPort())
                        .setBusPort(self.getBusPort())
                        .setSentinelError(control.refusal());
            }
            if (request.getWithMap()) {
                var map = state.slots().map();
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
                    sentinels.heard(stream, request);
                    if (request.hasLeaseTerms()) {
                        requests.leaseTerms(request.getLeaseTerms());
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
        sentinels.handedOver(outcome);
        answer(reply, HandOverReported::getDefaultInstance);
    }

    @Override
    public void grantLease(LeaseRequest request, StreamObserver<LeaseGranted> reply) {
        requests.leaseGranted(request);
        answer(reply, LeaseGranted::getDefaultInstance);
    }

    @Override
    public void endLease(EndLeaseRequest request, StreamObserver<LeaseEnded> reply) {
        if (control == null) { // SENTINEL REMOVE says nothing about the lease of a cluster
            requests.leaseTerms(LeaseTerms.getDefaultInstance());
        }
        answer(reply, LeaseEnded::getDefaultInstance);
    }

    @Override
    public void promise(PromiseRequest request, StreamObserver<PromiseReply> reply) {
        answerForShard(request.getShardId(), reply, () -> requests.promise(request));
    }

    @Override
    public void lead(LeadRequest request, StreamObserver<LeadReply> reply) {
        var withoutMap = request.toBuilder().clearMap().build();
        if (ParsedSize.of(withoutMap) > ParsedSize.RETAINED_BYTES_MAX) {
            answer(reply, LeadReply.newBuilder().setReason("the request is too large")::build);
            return;
        }
        if (request.hasMap()) {
            maps.accept(request.getMap());
        }
        answer(reply, () -> requests.becomeMaster(request));
    }

    @Override
    public void takeOver(TakeOverRequest request, StreamObserver<LeadReply> reply) {
        answer(reply, () -> takeOver.run(request));
    }

    @Override
    public void follow(FollowRequest request, StreamObserver<FollowReply> reply) {
        answerForShard(
                request.getShardId(),
                reply,
                () -> HostAndPort.isValid(request.getMasterHost(), request.getMasterPort())
                                && (request.getMasterId().isEmpty() || Ids.isValid(request.getMasterId()))
                        ? requests.follow(request)
                        : FollowReply.newBuilder()
                                .setReason("the address or the ID is invalid")
                                .build());
    }

    @Override
    public void pause(PauseRequest request, StreamObserver<PauseReply> reply) {
        answer(reply, () -> requests.pause(request));
    }

    @Override
    public void agree(AgreeRequest request, StreamObserver<AgreeReply> reply) {
        answer(reply, () -> requests.agree(request));
    }

    @Override
    public void giveSlot(GiveSlotRequest request, StreamObserver<ProposalReply> reply) {
        if (request.getSlot() < 0 || request.getSlot() >= HashSlot.COUNT) {
            reply.onError(
                    Status.INVALID_ARGUMENT.withDescription("Invalid slot").asRuntimeException());
            return;
        }
        answer(
                reply,
                () -> slots == null
                        ? ProposalReply.newBuilder()
                                .setReason("this node is in no cluster")
                                .build()
                        : slots.giveIfOwner(request.getSlot(), request.getTargetId()));
    }

    private interface Answer<R> {
        R get() throws IOException;
    }

    /// A request without a shard id comes from `sentinel monitor`, which would compete with the node's cluster.
    private <R> void answerForShard(String shardId, StreamObserver<R> to, Answer<R> answer) {
        if (control != null && shardId.isEmpty()) {
            to.onError(Status.FAILED_PRECONDITION
                    .withDescription("this node is in cluster mode")
                    .asRuntimeException());
        } else {
            answer(to, answer);
        }
    }

    private static <R> void answer(StreamObserver<R> to, Answer<R> answer) {
        try {
            var reply = answer.get();
            to.onNext(reply);
            to.onCompleted();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.SEVERE, "A request from a sentinel failed", e);
            to.onError(Status.INTERNAL.withDescription(ErrorText.of(e)).asRuntimeException());
        }
    }
}
