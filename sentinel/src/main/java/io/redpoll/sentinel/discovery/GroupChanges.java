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
/// @param ownSentinelEntry returns the entry of this sentinel
record GroupChanges(Supplier<SentinelEntry> ownSentinelEntry, ControlGroup group, RpcChannels channels, Events events) {
    private static final long JOIN_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_DELAY_MS = 50;

    /// Enters the group of a leader. If that fails half-way, this sentinel founds a group of one.
    ///
    /// @param isRejoiningOwnGroup whether that group has removed it. It then brings no masters along, because the
    ///     group may have removed them, too
    /// @throws IOException if this sentinel has stayed in its group
    void moveToGroupOf(GroupView leaderView, boolean isRejoiningOwnGroup) throws IOException, InterruptedException {
        requireSelfReachableFrom(leaderView.reportingPeer().address());
        group.switchGroupWithNewId(() -> {
            var monitoredMasterEntries = monitoredMasterEntries();
            if (!isRejoiningOwnGroup) {
                for (var entry : monitoredMasterEntries) {
                    group.commitInOtherGroup(leaderView.reportingPeer(), entry.toBuilder());
                }
            }
            group.startAsNonMember(ownSentinelEntry.get().getId(), leaderView.members());
            try {
                enterGroup(leaderView.members());
            } catch (IOException | RuntimeException failed) {
                events.logNotice("Cannot enter the group of "
                        + leaderView.reportingPeer().address() + ", starting a group of one: " + failed.getMessage());
                createGroupWith(monitoredMasterEntries);
            }
        });
        events.logNotice(
                "Joined the group of " + group.memberAddresses().size() + " sentinels: " + group.memberAddresses());
    }

    private void requireSelfReachableFrom(HostAndPort leaderAddress) throws IOException {
        var request = GroupRequest.newBuilder().setCallBack(group.selfAsPeer().toGroupPeer());
        try {
            var unreachableReason = channels.askForGroup(
                            leaderAddress.host(), leaderAddress.port(), request.build(), 2 * Survey.REPLY_TIMEOUT_MS)
                    .getCallBackFailure();
            if (!unreachableReason.isEmpty()) {
                throw new IOException("it cannot connect to this sentinel at " + group.selfAddress()
                        + " (sentinel announce-ip and announce-port): " + unreachableReason);
            }
        } catch (StatusRuntimeException unanswered) {
            throw new IOException(PeerErrors.describe(unanswered), unanswered);
        }
    }

    private List<ControlEntry> monitoredMasterEntries() {
        return group.state().toMergeLogEntries();
    }

    /// Retries, because the group accepts one sentinel at a time.
    private void enterGroup(List<Peer> initialMembers) throws IOException, InterruptedException {
        long startedAtNs = System.nanoTime();
        var knownMembers = initialMembers;
        while (true) {
            var survey = Survey.askMembers(knownMembers, group.selfAsPeer(), channels);
            var askedMembers = knownMembers;
            var leaderOrMemberView = survey.answers().stream()
                    .filter(answer -> askedMembers.stream().anyMatch(answer::isReportedBy))
                    .max(Comparator.comparing(GroupView::isReportedByLeader))
                    .orElseThrow(() -> new IOException("its members have left it, or do not answer"));
            knownMembers = leaderOrMemberView.members().isEmpty() ? knownMembers : leaderOrMemberView.members();
            try {
                enterThroughLeader(leaderOrMemberView, survey);
                return;
            } catch (IOException joinFailure) {
                if (System.nanoTime() - startedAtNs > JOIN_TIMEOUT_NS) {
                    throw joinFailure;
                }
                Thread.sleep(RETRY_DELAY_MS);
            }
        }
    }

    private void enterThroughLeader(GroupView leaderView, Survey survey) throws IOException {
        if (!leaderView.isReportedByLeader()) {
            throw new IOException("it has no leader");
        }
        var ownPeer = group.selfAsPeer();
        leaderView.members().stream()
                .filter(peer -> !peer.id().equals(ownPeer.id()))
                .forEach(group::updatePeerAddress);
        if (!leaderView.hasMember(ownPeer)) {
            var newMembers = new ArrayList<>(leaderView.members());
            newMembers.removeAll(membersToReplace(leaderView, survey));
            newMembers.add(ownPeer);
            group.changeMembers(leaderView.members(), newMembers);
        }
        commitJoinEntry();
        if (group.isSelfMissingFromRaftConfig()) {
            throw new IOException("its log does not list this sentinel");
        }
    }

    /// The members whose place this sentinel takes: those with its address or id, or else one that is down. Otherwise
    /// a group would lose its majority when its machines are replaced one after the other.
    private List<Peer> membersToReplace(GroupView leaderView, Survey survey) {
        var ownView = GroupView.ofThisSentinel(ownSentinelEntry.get().getId(), group);
        var unresponsiveMembers = leaderView.members().stream()
                .filter(peer -> !survey.hasAnswered(peer))
                .toList();
        var ownFormerIdentities =
                unresponsiveMembers.stream().filter(ownView::isReplacementOf).toList();
        if (!ownFormerIdentities.isEmpty() || leaderView.reply().getHasCluster()) {
            return ownFormerIdentities;
        }
        return unresponsiveMembers.stream()
                .filter(peer -> survey.failuresByAddress().containsKey(peer.address()))
                .limit(1)
                .toList();
    }

    /// Founds a group of one that has the masters of the present group.
    void startGroupOfOne() throws IOException, InterruptedException {
        group.switchGroupWithNewId(() -> createGroupWith(monitoredMasterEntries()));
    }

    private void createGroupWith(List<ControlEntry> monitoredMasterEntries) throws IOException {
        group.startAlone(ownSentinelEntry.get().getId());
        for (var entry : monitoredMasterEntries) {
            var outcome = group.commit(entry.toBuilder());
            if (!outcome.getAccepted()) {
                events.logWarning(entry.getMerge().getMonitoredCount() + " masters are no longer monitored: "
                        + outcome.getReason());
            }
        }
        commitJoinEntry();
    }

    private void commitJoinEntry() throws IOException {
        group.commit(ControlEntry.newBuilder().setJoin(ownSentinelEntry.get()));
        group.catchUpWithLeader();
    }

    /// Removes the sentinels that are not members from the state.
    void removeNonMemberEntries() throws IOException {
        var sentinels = group.state().sentinels(); // first, because a sentinel becomes a member before it gets an entry
        var members = group.establishedPeers();
        for (var sentinel : sentinels) {
            var address = new HostAndPort(sentinel.getHost(), sentinel.getPort());
            if (members.stream()
                    .noneMatch(peer -> peer.belongsToSentinel(sentinel.getId())
                            || peer.address().equals(address))) {
                group.commitAndAwaitApplied(ControlEntry.newBuilder().setPart(sentinel.getId()));
            }
        }
    }

    /// Removes the members that do not answer. If they are too many for that, this sentinel founds a group of one.
    void removeUnreachableMembers() throws IOException, InterruptedException {
        var ownPeer = group.selfAsPeer();
        var members = group.establishedPeers();
        var survey = Survey.askMembers(members, ownPeer, channels);
        var respondingMembers = members.stream()
                .filter(peer -> peer.equals(ownPeer) || survey.hasAnswered(peer))
                .toList();
        if (!respondingMembers.contains(ownPeer) || 2 * respondingMembers.size() <= members.size()) {
            events.logNotice("Only " + respondingMembers.size() + " of " + members.size()
                    + " sentinels answer, starting a new group");
            startGroupOfOne();
            return;
        }
        if (respondingMembers.size() < members.size()) {
            removeAllExcept(respondingMembers, members);
        }
        group.catchUpAtClientPriority();
        removeNonMemberEntries();
    }

    /// The first attempt fails if the leader is among the removed members and its successor is not elected in time, or
    /// if another sentinel changes the members, too.
    private void removeAllExcept(List<Peer> respondingMembers, List<Peer> members) throws IOException {
        try {
            group.changeMembers(members, respondingMembers);
        } catch (IOException refused) {
            group.catchUpWithLeader();
            if (group.establishedPeers().equals(members)) {
                group.changeMembers(members, respondingMembers);
            }
        }
    }
}
