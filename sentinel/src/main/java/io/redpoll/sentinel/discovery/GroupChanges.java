package io.redpoll.sentinel.discovery;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.Peer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Takes this sentinel to another group, and removes members that are gone. Used by one thread at a time.
///
/// A sentinel that leaves a group drops its log and takes a new Raft id. To its former group, that is the same as a
/// lost disk, so no vote and no committed entry is ever contradicted.
///
/// @param ownEntry returns the entry of this sentinel
record GroupChanges(Supplier<SentinelEntry> ownEntry, ControlGroup group, RpcChannels channels, Events events) {
    private static final long JOIN_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_DELAY_MS = 50;

    /// Enters the group of a leader. If that fails half-way, this sentinel founds a group of one.
    ///
    /// @param isReturning whether that group has removed it. It then brings no masters along, because the group may
    ///     have removed them, too
    /// @throws IOException if this sentinel has stayed in its group
    void moveToGroupOf(GroupView leader, boolean isReturning) throws IOException, InterruptedException {
        requireReachableFrom(leader.reportingPeer().address());
        group.runGroupMoveWithNewId(() -> {
            var masters = monitoredMasterEntries();
            if (!isReturning) {
                for (var entry : masters) {
                    group.commitInOtherGroup(leader.reportingPeer(), entry.toBuilder());
                }
            }
            group.startAsNonMember(ownEntry.get().getId(), leader.peers());
            try {
                enterGroup(leader.peers());
            } catch (IOException | RuntimeException failed) {
                events.logNotice("Cannot enter the group of "
                        + leader.reportingPeer().address() + ", starting a group of one: " + failed.getMessage());
                createGroupWith(masters);
            }
        });
        events.logNotice(
                "Joined the group of " + group.memberAddresses().size() + " sentinels: " + group.memberAddresses());
    }

    private void requireReachableFrom(HostAndPort leader) throws IOException {
        var request = GroupRequest.newBuilder().setCallBack(group.selfAsPeer().toGroupPeer());
        try {
            var failure = channels.askForGroup(
                            leader.host(), leader.port(), request.build(), 2 * Survey.REPLY_TIMEOUT_MS)
                    .getCallBackFailure();
            if (!failure.isEmpty()) {
                throw new IOException("it cannot connect to this sentinel at " + group.selfAddress()
                        + " (sentinel announce-ip and announce-port): " + failure);
            }
        } catch (StatusRuntimeException unanswered) {
            throw new IOException(PeerErrors.describe(unanswered), unanswered);
        }
    }

    private List<ControlEntry> monitoredMasterEntries() {
        return group.state().toMergeEntries();
    }

    /// Retries, because the group accepts one sentinel at a time.
    private void enterGroup(List<Peer> firstKnown) throws IOException, InterruptedException {
        long beganNs = System.nanoTime();
        var known = firstKnown;
        while (true) {
            var survey = Survey.askMembers(known, group.selfAsPeer(), channels);
            var asked = known;
            var member = survey.answers().stream()
                    .filter(answer -> asked.stream().anyMatch(answer::isReportedBy))
                    .max(Comparator.comparing(GroupView::isLeader))
                    .orElseThrow(() -> new IOException("its members have left it, or do not answer"));
            known = member.peers().isEmpty() ? known : member.peers();
            try {
                enterThroughLeader(member, survey);
                return;
            } catch (IOException notYet) {
                if (System.nanoTime() - beganNs > JOIN_TIMEOUT_NS) {
                    throw notYet;
                }
                Thread.sleep(RETRY_DELAY_MS);
            }
        }
    }

    private void enterThroughLeader(GroupView leader, Survey survey) throws IOException {
        if (!leader.isLeader()) {
            throw new IOException("it has no leader");
        }
        var own = group.selfAsPeer();
        leader.peers().stream().filter(peer -> !peer.id().equals(own.id())).forEach(group::updatePeerAddress);
        if (!leader.hasMember(own)) {
            var next = new ArrayList<>(leader.peers());
            next.removeAll(membersToReplace(leader, survey));
            next.add(own);
            group.changeMembers(leader.peers(), next);
        }
        commitJoinEntry();
        if (group.isUnknownToLeader()) {
            throw new IOException("its log does not list this sentinel");
        }
    }

    /// The members whose place this sentinel takes: those with its address or id, or else one that is down. Otherwise
    /// a group would lose its majority when its machines are replaced one after the other.
    private List<Peer> membersToReplace(GroupView leader, Survey survey) {
        var own = GroupView.ofThisSentinel(ownEntry.get().getId(), group);
        var silent = leader.peers().stream()
                .filter(peer -> !survey.hasAnswered(peer))
                .toList();
        var former = silent.stream().filter(own::isReplacementOf).toList();
        if (!former.isEmpty() || leader.reply().getHasCluster()) {
            return former;
        }
        return silent.stream()
                .filter(peer -> survey.failures().containsKey(peer.address()))
                .limit(1)
                .toList();
    }

    /// Founds a group of one that has the masters of the present group.
    void startGroupOfOne() throws IOException, InterruptedException {
        group.runGroupMoveWithNewId(() -> createGroupWith(monitoredMasterEntries()));
    }

    private void createGroupWith(List<ControlEntry> masters) throws IOException {
        group.startAlone(ownEntry.get().getId());
        for (var entry : masters) {
            var outcome = group.commit(entry.toBuilder());
            if (!outcome.getAccepted()) {
                events.logWarning(entry.getMerge().getMonitoredCount() + " masters are no longer monitored: "
                        + outcome.getReason());
            }
        }
        commitJoinEntry();
    }

    private void commitJoinEntry() throws IOException {
        group.commit(ControlEntry.newBuilder().setJoin(ownEntry.get()));
        group.catchUp();
    }

    /// Removes the sentinels that are not members from the state.
    void removeNonMemberEntries() throws IOException {
        var sentinels = group.state().sentinels(); // first, because a sentinel becomes a member before it gets an entry
        var members = group.establishedPeers();
        for (var sentinel : sentinels) {
            var address = new HostAndPort(sentinel.getHost(), sentinel.getPort());
            if (members.stream()
                    .noneMatch(peer ->
                            peer.belongsTo(sentinel.getId()) || peer.address().equals(address))) {
                group.commitAndAwaitApplied(ControlEntry.newBuilder().setPart(sentinel.getId()));
            }
        }
    }

    /// Removes the members that do not answer. If they are too many for that, this sentinel founds a group of one.
    void removeUnreachableMembers() throws IOException, InterruptedException {
        var own = group.selfAsPeer();
        var members = group.establishedPeers();
        var survey = Survey.askMembers(members, own, channels);
        var running = members.stream()
                .filter(peer -> peer.equals(own) || survey.hasAnswered(peer))
                .toList();
        if (!running.contains(own) || 2 * running.size() <= members.size()) {
            events.logNotice(
                    "Only " + running.size() + " of " + members.size() + " sentinels answer, starting a new group");
            startGroupOfOne();
            return;
        }
        if (running.size() < members.size()) {
            removeAllExcept(running, members);
        }
        group.catchUpForClient();
        removeNonMemberEntries();
    }

    /// The first attempt fails if the leader is among the removed members and its successor is not elected in time, or
    /// if another sentinel changes the members, too.
    private void removeAllExcept(List<Peer> running, List<Peer> members) throws IOException {
        try {
            group.changeMembers(members, running);
        } catch (IOException refused) {
            group.catchUp();
            if (group.establishedPeers().equals(members)) {
                group.changeMembers(members, running);
            }
        }
    }
}
