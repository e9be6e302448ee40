package io.redpoll.sentinel.discovery;

import io.grpc.Status;
import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import java.util.List;

/// What one sentinel says about itself and its group.
public record GroupView(GroupReply reply) {
    /// The heap for a reply without its masters.
    private static final int PARSED_BYTES_MAX = 32 << 10;

    /// The view of this sentinel.
    public static GroupView ofThisSentinel(String sentinelId, ControlGroup group) {
        var state = group.state();
        var reply = GroupReply.newBuilder()
                .setSentinelId(sentinelId)
                .addAllPeers(
                        group.establishedPeers().stream().map(Peer::toGroupPeer).toList())
                .setHasCluster(state.hasCluster())
                .addAllMonitored(state.snapshot().getMonitoredList());
        var ownPeer = group.selfAsPeer();
        if (!ownPeer.id().isEmpty()) {
            reply.setSelf(ownPeer.toGroupPeer());
        }
        group.leaderAsPeer().ifPresent(leader -> reply.setLeader(leader.toGroupPeer()));
        return new GroupView(reply.build());
    }

    /// Returns a reply with only one of its masters, so that many replies can be kept.
    ///
    /// @param ownState the master that stays is one that this state has, too
    /// @throws StatusRuntimeException if no sentinel would send the reply
    public static GroupView ofReply(GroupReply reply, ControlState ownState) {
        var trimmedReply = reply.toBuilder().clearMonitored();
        if (reply.getPeersCount() > StateLimits.SENTINELS_MAX
                || hasDuplicateMemberId(reply)
                || ParsedSize.of(trimmedReply.build()) > PARSED_BYTES_MAX
                || (reply.hasSelf() && !Peer.of(reply.getSelf()).isValid())
                || (reply.hasLeader() && !Peer.of(reply.getLeader()).isValid())
                || !reply.getPeersList().stream().map(Peer::of).allMatch(Peer::isValid)) {
            throw Status.INTERNAL
                    .withDescription("its reply is too large or invalid")
                    .asRuntimeException();
        }
        ownState.firstMonitoredOf(reply.getMonitoredList()).ifPresent(trimmedReply::addMonitored);
        return new GroupView(trimmedReply.build());
    }

    private static boolean hasDuplicateMemberId(GroupReply reply) {
        return reply.getPeersList().stream().map(GroupPeer::getId).distinct().count() < reply.getPeersCount();
    }

    String reportingSentinelId() {
        return reply.getSentinelId();
    }

    Peer reportingPeer() {
        return Peer.of(reply.getSelf());
    }

    List<Peer> members() {
        return reply.getPeersList().stream().map(Peer::of).toList();
    }

    int memberCount() {
        return reply.getPeersCount();
    }

    boolean isReportedByLeader() {
        return reply.hasLeader()
                && reply.getLeader().getId().equals(reply.getSelf().getId());
    }

    /// Whether a member is in the group, at whatever address.
    boolean hasMember(Peer member) {
        return reply.getPeersList().stream().anyMatch(peer -> peer.getId().equals(member.id()));
    }

    /// Whether this sentinel is the member.
    boolean isReportedBy(Peer member) {
        return reply.getSelf().getId().equals(member.id());
    }

    /// Whether this sentinel has the address or the id of a member, but not its data.
    boolean isReplacementOf(Peer member) {
        return !isReportedBy(member)
                && (reportingPeer().address().equals(member.address())
                        || member.belongsToSentinel(reportingSentinelId()));
    }
}
