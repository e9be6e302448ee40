package io.redpoll.sentinel.control;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.LocationReply;
import io.redpoll.proto.rpc.LocationRequest;
import io.redpoll.proto.rpc.NewNodesReply;
import io.redpoll.proto.rpc.NewNodesRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.OpinionsReply;
import io.redpoll.proto.rpc.OpinionsRequest;
import io.redpoll.proto.rpc.PeersGrpc;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.discovery.GroupView;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.StateLimits;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/// The service for other sentinels. It also works while this sentinel has not found its group yet.
public final class PeersService extends PeersGrpc.PeersImplBase {
    private static final int REACHABILITY_CHECK_TIMEOUT_MS = 2_000;
    private static final int REACHABILITY_CHECKS_MAX = 16;

    private final String sentinelId;
    private final ControlGroup group;
    private final RpcChannels channels;
    private final Supplier<OpinionsReply> opinionsSupplier;
    private final Supplier<List<NodeEntry>> newNodesSupplier;
    private final Semaphore reachabilityCheckPermits = new Semaphore(REACHABILITY_CHECKS_MAX);

    /// @param newNodesSupplier returns the nodes that are connected to this sentinel and are not in the cluster
    ///     map
    public PeersService(
            String sentinelId,
            ControlGroup group,
            RpcChannels channels,
            Supplier<OpinionsReply> opinionsSupplier,
            Supplier<List<NodeEntry>> newNodesSupplier) {
        this.sentinelId = sentinelId;
        this.group = group;
        this.channels = channels;
        this.opinionsSupplier = opinionsSupplier;
        this.newNodesSupplier = newNodesSupplier;
    }

    /// A sentinel with data must not look like a new one while it reads its log.
    @Override
    public void group(GroupRequest request, StreamObserver<GroupReply> replies) {
        if (!group.isStarted() && group.directory().hasData()) {
            replies.onError(stillStartingError());
            return;
        }
        var unreachableReason = request.hasCallBack() ? callerUnreachableReason(request.getCallBack()) : "";
        replies.onNext(GroupView.ofThisSentinel(sentinelId, group).reply().toBuilder()
                .setCallBackFailure(unreachableReason)
                .build());
        replies.onCompleted();
    }

    private String callerUnreachableReason(GroupPeer caller) {
        if (!reachabilityCheckPermits.tryAcquire()) {
            return "too many sentinels are joining at once";
        }
        try {
            var reply = channels.askForGroup(
                    caller.getHost(),
                    caller.getPort(),
                    GroupRequest.getDefaultInstance(),
                    REACHABILITY_CHECK_TIMEOUT_MS);
            return reply.getSelf().getId().equals(caller.getId()) ? "" : "another sentinel answers there";
        } catch (StatusRuntimeException unanswered) {
            return PeerErrors.describe(unanswered);
        } finally {
            reachabilityCheckPermits.release();
        }
    }

    private static StatusRuntimeException stillStartingError() {
        return Status.UNAVAILABLE.withDescription("this sentinel is starting").asRuntimeException();
    }

    @Override
    public void location(LocationRequest request, StreamObserver<LocationReply> replies) {
        if (!group.isStarted()) {
            replies.onError(stillStartingError());
            return;
        }
        if (StateLimits.describeInvalidField(request).isEmpty()) {
            group.updatePeerAddress(Peer.of(request.getSelf()));
        }
        replies.onNext(LocationReply.newBuilder()
                .setSelf(group.selfAsPeer().toGroupPeer())
                .build());
        replies.onCompleted();
    }

    @Override
    public void newNodes(NewNodesRequest request, StreamObserver<NewNodesReply> replies) {
        replies.onNext(
                NewNodesReply.newBuilder().addAllNodes(newNodesSupplier.get()).build());
        replies.onCompleted();
    }

    @Override
    public StreamObserver<OpinionsRequest> opinions(StreamObserver<OpinionsReply> replies) {
        return new StreamObserver<>() {
            @Override
            public void onNext(OpinionsRequest request) {
                // A sentinel reads each reply before it asks again.
                if (((ServerCallStreamObserver<OpinionsReply>) replies).isReady()) {
                    replies.onNext(opinionsSupplier.get());
                }
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {
                replies.onCompleted();
            }
        };
    }
}
