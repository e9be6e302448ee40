package io.redpoll.sentinel;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.LocationRequest;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.discovery.GroupView;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.ControlState;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Asks the other sentinels whether they already form a group.
///
/// A sentinel without data must know this. It may have lost its disk, and with its empty log it could then cast votes
/// that contradict its earlier votes.
///
/// @param leavingMembers members that this sentinel replaces
record GroupSearch(List<HostAndPort> otherSentinels, List<HostAndPort> leavingMembers, RpcChannels channels) {
    /// Long, because a process that is just starting on a busy machine needs time for its first answer.
    private static final int ANSWER_TIMEOUT_MS = 2_000;

    private static final long RETRY_PAUSE_MS = 100;

    /// How long a sentinel without data waits for others that do not answer. If all sentinels lost power at the same
    /// time, those with data should be running again by then.
    private static final long SILENT_PEER_WAIT_NS = TimeUnit.SECONDS.toNanos(10);

    /// The same for others whose machines accept the connection, so that they are running.
    private static final long SLOW_PEER_WAIT_NS = TimeUnit.SECONDS.toNanos(60);

    /// How long a member may be silent before it is removed from the group.
    private static final int REMOVAL_TIMEOUT_MS = 10_000;

    /// Waits until a sentinel knows the members of the group, or until all others have answered that they are new.
    ///
    /// @param mayBeFirstStart whether the others may not have started yet. If so, they count as new after a while
    /// @return empty if there is no group yet
    List<Peer> awaitGroupOrAllPeersNew(Events events, boolean mayBeFirstStart, WaitLimit waitLimit)
            throws IOException, InterruptedException {
        var notKnownToBeNew = new LinkedHashSet<>(otherSentinels);
        long startedAtNs = System.nanoTime();
        while (true) {
            var timedOutSentinels = ConcurrentHashMap.<HostAndPort>newKeySet();
            var membersBySentinel = askAllInParallel(
                    other -> membersIn(askForGroup(other, ANSWER_TIMEOUT_MS, () -> timedOutSentinels.add(other))));
            membersBySentinel.forEach((member, peers) -> {
                if (peers.isEmpty()) {
                    notKnownToBeNew.remove(member);
                }
            });
            if (notKnownToBeNew.isEmpty()) {
                return List.of();
            }
            var groupMembers = firstReportedGroup(membersBySentinel);
            if (!groupMembers.isEmpty()) {
                return groupMembers;
            }
            if (mayBeFirstStart
                    && System.nanoTime() - startedAtNs
                            > (timedOutSentinels.isEmpty() ? SILENT_PEER_WAIT_NS : SLOW_PEER_WAIT_NS)) {
                events.logNotice("creates a new group without an answer from " + notKnownToBeNew
                        + ". That is normal if they have never run");
                return List.of();
            }
            waitLimit.throwIfExceeded();
            Thread.sleep(RETRY_PAUSE_MS);
        }
    }

    /// Waits until another sentinel returns the members of the group. Used if an operator has assigned this
    /// sentinel to the group.
    List<Peer> awaitGroup(Events events) throws InterruptedException {
        var groupMembers = firstReportedGroup(askAllForMembers());
        if (groupMembers.isEmpty()) {
            events.logNotice("Waiting for one of " + otherSentinels + " to answer, to join their group");
        }
        while (groupMembers.isEmpty()) {
            Thread.sleep(RETRY_PAUSE_MS);
            groupMembers = firstReportedGroup(askAllForMembers());
        }
        return groupMembers;
    }

    static List<Peer> firstReportedGroup(Map<HostAndPort, List<Peer>> membersBySentinel) {
        return membersBySentinel.values().stream()
                .filter(peers -> !peers.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    /// The answers of all sentinels that reply. They are asked in parallel.
    Map<HostAndPort, List<Peer>> askAllForMembers() {
        return askAllInParallel(other -> membersIn(askForGroup(other)));
    }

    /// Asks the other members for their current addresses.
    ///
    /// @param self this sentinel with its current address, which is sent along with the request
    Collection<Peer> exchangeAddressesWithAll(Peer self) {
        var request = LocationRequest.newBuilder().setSelf(self.toGroupPeer()).build();
        return this.<Peer>askAllInParallel(other -> {
                    try {
                        return Optional.of(
                                        Peer.of(channels.sentinelPeerStub(other.host(), other.port(), ANSWER_TIMEOUT_MS)
                                                .location(request)
                                                .getSelf()))
                                .filter(Peer::isValid);
                    } catch (StatusRuntimeException unanswered) {
                        return Optional.empty();
                    }
                })
                .values();
    }

    private <T> Map<HostAndPort, T> askAllInParallel(Function<HostAndPort, Optional<T>> askOneSentinel) {
        var pendingAnswers = new HashMap<HostAndPort, CompletableFuture<Optional<T>>>();
        for (var other : otherSentinels) {
            pendingAnswers.put(
                    other,
                    CompletableFuture.supplyAsync(() -> askOneSentinel.apply(other), Thread::startVirtualThread));
        }
        var answers = new HashMap<HostAndPort, T>();
        pendingAnswers.forEach((member, answer) -> answer.join().ifPresent(reply -> answers.put(member, reply)));
        return answers;
    }

    /// Whether a member of the group may be replaced: it is leaving, or it is not configured and does not answer.
    boolean mayReplaceMember(HostAndPort member) {
        return leavingMembers.contains(member)
                || (!otherSentinels.contains(member)
                        && askForGroup(member, REMOVAL_TIMEOUT_MS, () -> {}).isEmpty());
    }

    /// The other sentinels that are running and are in no group, ordered by address.
    List<Peer> findSentinelsWithoutGroup() {
        return otherSentinels.stream()
                .map(this::askForGroup)
                .flatMap(Optional::stream)
                .filter(reply -> reply.hasSelf() && !reply.getPeersList().contains(reply.getSelf()))
                .map(reply -> Peer.of(reply.getSelf()))
                .sorted(Comparator.comparing(peer -> peer.address().toString()))
                .toList();
    }

    private static Optional<List<Peer>> membersIn(Optional<GroupReply> reply) {
        return reply.map(answer -> answer.getPeersList().stream().map(Peer::of).toList());
    }

    private Optional<GroupReply> askForGroup(HostAndPort sentinelAddress) {
        return askForGroup(sentinelAddress, ANSWER_TIMEOUT_MS, () -> {});
    }

    private Optional<GroupReply> askForGroup(HostAndPort sentinelAddress, int timeoutMs, Runnable onTimeout) {
        try {
            var reply = channels.sentinelPeerStub(sentinelAddress.host(), sentinelAddress.port(), timeoutMs)
                    .group(GroupRequest.getDefaultInstance());
            return Optional.of(GroupView.ofReply(reply, ControlState.empty()).reply());
        } catch (StatusRuntimeException unanswered) {
            if (PeerErrors.isTimeout(unanswered)) {
                onTimeout.run();
            }
            return Optional.empty();
        }
    }
}
