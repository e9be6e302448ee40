package io.redpoll.cli.membership;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.cli.cluster.ClusterReadyWaiter;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.AttachmentGrpc;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.EnterRequest;
import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.KeepRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PeersGrpc;
import io.redpoll.proto.rpc.ReleaseReply;
import io.redpoll.proto.rpc.ReleaseRequest;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusRequest;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Changes the members of the sentinels' Raft group. Each step can be repeated.
record SentinelGroup(RpcChannels channels, ClusterReadyWaiter.Deadline deadline) {
    private static final long READ_TIMEOUT_SECONDS = 5;

    /// The timeout for a change of the group, which may have to wait for an election.
    private static final long CHANGE_TIMEOUT_SECONDS = 20;

    static HostAndPort address(GroupPeer peer) {
        return new HostAndPort(peer.getHost(), peer.getPort());
    }

    static HostAndPort address(SentinelEntry sentinel) {
        return new HostAndPort(sentinel.getHost(), sentinel.getPort());
    }

    static GroupPeer toPeer(HostAndPort address) {
        return GroupPeer.newBuilder()
                .setHost(address.host())
                .setPort(address.port())
                .build();
    }

    static ClusterMap requireCluster(ClusterMap map) {
        if (map.getNodesCount() == 0) {
            throw new OperatorException("there is no cluster yet: cluster-cli create makes one");
        }
        return map;
    }

    /// The members of the Raft group, as one of the sentinels in the map reports them. Retries until a sentinel that is
    /// itself a member answers.
    List<GroupPeer> readMembers(ClusterMap map) {
        while (true) {
            for (var sentinel : map.getSentinelsList()) {
                var reply = readGroupMembership(address(sentinel));
                // A sentinel that was removed may still report the old members.
                if (reply != null && reply.getPeersList().contains(reply.getSelf())) {
                    return reply.getPeersList();
                }
            }
            deadline.sleepOrThrow("no sentinel of the cluster reports the members of the group");
        }
    }

    /// What a sentinel knows of its group; null if it does not answer.
    ///
    /// @throws OperatorException if it refuses the login or the call
    @Nullable
    GroupReply readGroupMembership(HostAndPort sentinel) {
        try {
            return PeersGrpc.newBlockingStub(channels.channelToSentinel(sentinel))
                    .withDeadlineAfter(READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .group(GroupRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            if (PeerErrors.isAccessDenied(e)) {
                throw new OperatorException(
                        "sentinel " + sentinel.displayText() + " " + RpcChannels.describeFailure(e));
            }
            return null;
        }
    }

    /// Makes a sentinel process leave its group and wait for a new one.
    ///
    /// @param members the members of the cluster's group
    /// @return the reply, with the address under which the others will reach it
    ReleaseReply releaseFromGroup(HostAndPort sentinel, List<GroupPeer> members) {
        while (true) {
            try {
                return AttachmentGrpc.newBlockingStub(channels.channelToSentinel(sentinel))
                        .withDeadlineAfter(READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .release(ReleaseRequest.newBuilder()
                                .setAskedHost(sentinel.host())
                                .addAllGroup(members)
                                .build());
            } catch (StatusRuntimeException e) {
                sleepIfUnavailableElseThrow(sentinel, e);
            }
        }
    }

    /// Tells a sentinel that has left its former group (see `releaseFromGroup`) the members of its new group.
    void enterGroup(HostAndPort sentinel, Collection<GroupPeer> otherMembers) {
        while (true) {
            try {
                var ignored = AttachmentGrpc.newBlockingStub(channels.channelToSentinel(sentinel))
                        .withDeadlineAfter(READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .enter(EnterRequest.newBuilder()
                                .addAllOthers(otherMembers)
                                .build());
                return;
            } catch (StatusRuntimeException e) {
                sleepIfUnavailableElseThrow(sentinel, e);
            }
        }
    }

    /// Waits before a retry if the failure may mean that the sentinel is still starting: it then answers no calls, or
    /// only some. Throws for any other failure.
    private void sleepIfUnavailableElseThrow(HostAndPort sentinel, StatusRuntimeException failure) {
        if (failure.getStatus().getCode() != Status.Code.UNAVAILABLE || PeerErrors.isAccessDenied(failure)) {
            throw new OperatorException(
                    "sentinel " + sentinel.displayText() + " refuses: " + RpcChannels.failureReason(failure));
        }
        deadline.sleepOrThrow(
                "sentinel " + sentinel.displayText() + " still cannot be asked: " + RpcChannels.failureReason(failure));
    }

    /// Waits until all of these sentinels are in the group and in the cluster map.
    ///
    /// @param mapReader supplies the newest cluster map
    void awaitMembers(Collection<HostAndPort> sentinels, Supplier<ClusterMap> mapReader) {
        while (true) {
            String reason;
            try {
                var currentMap = mapReader.get();
                var sentinelsInMap = currentMap.getSentinelsList().stream()
                        .map(SentinelGroup::address)
                        .toList();
                var members = readMembers(currentMap).stream()
                        .map(SentinelGroup::address)
                        .toList();
                var missingSentinels = sentinels.stream()
                        .filter(sentinel -> !sentinelsInMap.contains(sentinel) || !members.contains(sentinel))
                        .toList();
                if (missingSentinels.isEmpty()) {
                    return;
                }
                reason = "these sentinels are still not in the group: "
                        + missingSentinels.stream()
                                .map(HostAndPort::displayText)
                                .toList() + ". Their logs say why";
            } catch (OperatorException silent) {
                reason = String.valueOf(silent.getMessage());
            }
            deadline.sleepOrThrow(reason);
        }
    }

    /// Keeps only these sentinels in the group, and removes all other members.
    void removeAllMembersExcept(List<HostAndPort> keptSentinels) {
        var request = KeepRequest.newBuilder();
        keptSentinels.forEach(sentinel -> request.addMembers(toPeer(sentinel)));
        while (true) {
            String failureReason;
            try {
                failureReason = AttachmentGrpc.newBlockingStub(channels.channelToSentinel(keptSentinels.getFirst()))
                        .withDeadlineAfter(CHANGE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .keep(request.build())
                        .getRefusal();
            } catch (StatusRuntimeException e) {
                failureReason = RpcChannels.failureReason(e);
            }
            if (failureReason.isEmpty()) {
                return;
            }
            deadline.sleepOrThrow("the other sentinels are still in the group: " + failureReason);
        }
    }

    /// Waits until the nodes that are up know who the sentinels are now.
    void awaitNodesHaveMap(ClusterMap map) {
        for (var node : map.getNodesList()) {
            while (!node.getFailing() && readMapVersion(node) < map.getVersion()) {
                deadline.sleepOrThrow("node " + HostAndPort.of(node).displayText() + " still has an older cluster map");
            }
        }
    }

    private long readMapVersion(NodeEntry node) {
        try {
            return ShardGrpc.newBlockingStub(channels.channelToNode(channels.connectAddressOf(node)))
                    .withDeadlineAfter(READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .status(StatusRequest.newBuilder().setWithMap(true).build())
                    .getMap()
                    .getVersion();
        } catch (StatusRuntimeException silent) {
            return 0;
        }
    }
}
