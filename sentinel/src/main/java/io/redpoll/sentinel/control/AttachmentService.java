package io.redpoll.sentinel.control;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.AttachmentGrpc;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.EnterReply;
import io.redpoll.proto.rpc.EnterRequest;
import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.KeepReply;
import io.redpoll.proto.rpc.KeepRequest;
import io.redpoll.proto.rpc.ReleaseReply;
import io.redpoll.proto.rpc.ReleaseRequest;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Serves `cluster-cli sentinels`, which changes the members of the group. Calls run in virtual threads and may wait.
public final class AttachmentService extends AttachmentGrpc.AttachmentImplBase {
    private static final int REPLY_TIMEOUT_MS = 2_000;

    private final ControlGroup group;
    private final RpcChannels channels;

    /// Held while a call asks other sentinels, because each question has a connection of its own.
    private final ReentrantLock removalCheckLock = new ReentrantLock();

    private volatile @Nullable Function<ReleaseRequest, HostAndPort> releaseHandler;

    public AttachmentService(ControlGroup group, RpcChannels channels) {
        this.group = group;
        this.channels = channels;
    }

    /// Sets the action for `release`.
    ///
    /// @param handler makes this sentinel leave its group, and returns the address under which it will join the
    ///     next group
    public void setReleaseHandler(Function<ReleaseRequest, HostAndPort> handler) {
        releaseHandler = handler;
    }

    @Override
    public void release(ReleaseRequest request, StreamObserver<ReleaseReply> replies) {
        var handler = releaseHandler;
        var reply = ReleaseReply.newBuilder();
        if (handler == null) {
            reply.setRefusal("this sentinel belongs to a node, or is starting");
        } else if (request.getGroupCount() > StateLimits.SENTINELS_MAX
                || StateLimits.describeInvalidField(request).isPresent()
                || !Peer.isValidAddress(new HostAndPort(request.getAskedHost(), 1))) {
            reply.setRefusal("the request has too many addresses, or an invalid one");
        } else if (hasClusterOrMonitoredMasters() && !wasRemovedFromGroup(request)) {
            reply.setRefusal("this sentinel watches masters already");
        } else if (!group.tryAcquireGroupChangePermit()) {
            reply.setRefusal(ControlGroup.TOO_MANY_CHANGES_ERROR);
        } else {
            reply.setSelf(toGroupPeer(handler.apply(request)));
        }
        replies.onNext(reply.build());
        replies.onCompleted();
    }

    private boolean hasClusterOrMonitoredMasters() {
        var state = group.state();
        return state.map().getNodesCount() > 0 || !state.shards().isEmpty();
    }

    /// Whether the other members report that this sentinel was removed from the group. False while another call asks.
    private boolean wasRemovedFromGroup(ReleaseRequest request) {
        if (!removalCheckLock.tryLock()) {
            return false;
        }
        try {
            return isReportedRemoved(request);
        } finally {
            removalCheckLock.unlock();
        }
    }

    private boolean isReportedRemoved(ReleaseRequest request) {
        var ownPeer = group.selfAsPeer();
        boolean hasAnyMemberAnswered = false;
        for (var groupPeer : request.getGroupList()) {
            if (Context.current().isCancelled()) {
                return false;
            }
            var memberAddress = Peer.of(groupPeer).address();
            try {
                var peers = channels.askForGroup(
                                memberAddress.host(),
                                memberAddress.port(),
                                GroupRequest.getDefaultInstance(),
                                REPLY_TIMEOUT_MS)
                        .getPeersList();
                hasAnyMemberAnswered |= !peers.isEmpty();
                if (peers.stream().anyMatch(peer -> peer.getId().equals(ownPeer.id()))) {
                    return false;
                }
            } catch (StatusRuntimeException unanswered) {
                // The answer of one member is enough.
            }
        }
        return hasAnyMemberAnswered;
    }

    private static GroupPeer toGroupPeer(HostAndPort memberAddress) {
        return new Peer("", memberAddress).toGroupPeer();
    }

    @Override
    public void enter(EnterRequest request, StreamObserver<EnterReply> replies) {
        replies.onError(Status.UNAVAILABLE
                .withDescription("this sentinel is not waiting to be attached")
                .asRuntimeException());
    }

    @Override
    public void keep(KeepRequest request, StreamObserver<KeepReply> replies) {
        var membersToKeep = request.getMembersList().stream()
                .map(peer -> Peer.of(peer).address())
                .toList();
        var reply = KeepReply.newBuilder();
        try {
            group.keepOnlyMembers(membersToKeep);
            for (var sentinel : group.state().sentinels()) {
                if (!membersToKeep.contains(new HostAndPort(sentinel.getHost(), sentinel.getPort()))) {
                    group.commitAndAwaitApplied(ControlEntry.newBuilder().setPart(sentinel.getId()));
                }
            }
        } catch (IOException consensusFailure) {
            reply.setRefusal(String.valueOf(consensusFailure.getMessage()));
        }
        replies.onNext(reply.build());
        replies.onCompleted();
    }
}
