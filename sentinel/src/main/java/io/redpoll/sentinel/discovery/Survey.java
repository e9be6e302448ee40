package io.redpoll.sentinel.discovery;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.ControlState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// The replies of sentinels that were asked for their groups. Members are asked at once, and strangers a few at a time.
///
/// @param failuresByAddress the addresses at which no sentinel has accepted our login and answered
record Survey(List<GroupView> answers, Map<HostAndPort, StatusRuntimeException> failuresByAddress) {
    /// Long, because a process that is just starting on a busy machine needs time for its first answer.
    static final int REPLY_TIMEOUT_MS = 2_000;

    /// One connection stays free, to call back a sentinel that wants to join.
    private static final int NON_MEMBER_CONNECTIONS_MAX = RpcChannels.NON_MEMBER_CONNECTIONS_MAX - 1;

    /// For how long further candidates are asked.
    private static final long CANDIDATE_SURVEY_TIME_NS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /// Asks, and waits for all replies.
    ///
    /// @param requiredAddresses addresses that are always asked
    /// @param candidates addresses that are asked in this order, as far as there is time
    /// @param ownState an answer keeps only a master that this state has, too
    /// @param onCandidateAsked told on the caller's thread about each candidate that is asked
    static Survey askSentinels(
            Collection<HostAndPort> requiredAddresses,
            List<HostAndPort> candidates,
            ControlState ownState,
            RpcChannels channels,
            Consumer<HostAndPort> onCandidateAsked)
            throws InterruptedException {
        var answers = new ConcurrentLinkedQueue<GroupView>();
        var failuresByAddress = new ConcurrentHashMap<HostAndPort, StatusRuntimeException>();
        Consumer<HostAndPort> askSentinel = address -> {
            try {
                var reply = channels.askForGroup(
                        address.host(), address.port(), GroupRequest.getDefaultInstance(), REPLY_TIMEOUT_MS);
                answers.add(GroupView.ofReply(reply, ownState));
            } catch (StatusRuntimeException unanswered) {
                failuresByAddress.put(address, unanswered);
            }
        };
        var connectionPermits = new Semaphore(NON_MEMBER_CONNECTIONS_MAX);
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            Consumer<HostAndPort> askAndReleasePermit = address -> executor.execute(() -> {
                try {
                    askSentinel.accept(address);
                } finally {
                    connectionPermits.release();
                }
            });
            for (var address : Set.copyOf(requiredAddresses)) {
                if (channels.isKnownSentinel(address.host(), address.port())) {
                    executor.execute(() -> askSentinel.accept(address));
                } else {
                    connectionPermits.acquire();
                    askAndReleasePermit.accept(address);
                }
            }
            connectionPermits.acquire(); // the time of the candidates begins when the first one can be asked
            connectionPermits.release();
            long deadlineNs = System.nanoTime() + CANDIDATE_SURVEY_TIME_NS_MAX;
            for (var address : candidates) {
                long remainingNs = deadlineNs - System.nanoTime();
                if (remainingNs <= 0 || !connectionPermits.tryAcquire(remainingNs, TimeUnit.NANOSECONDS)) {
                    break;
                }
                onCandidateAsked.accept(address);
                askAndReleasePermit.accept(address);
            }
        }
        return new Survey(List.copyOf(answers), failuresByAddress);
    }

    /// Asks all members except `ownPeer`.
    static Survey askMembers(List<Peer> members, Peer ownPeer, RpcChannels channels) throws InterruptedException {
        return askSentinels(
                members.stream()
                        .map(Peer::address)
                        .filter(address -> !address.equals(ownPeer.address()))
                        .toList(),
                List.of(),
                ControlState.empty(),
                channels,
                _ -> {});
    }

    boolean hasAnswered(Peer member) {
        return answers.stream().anyMatch(answer -> answer.isReportedBy(member));
    }
}
