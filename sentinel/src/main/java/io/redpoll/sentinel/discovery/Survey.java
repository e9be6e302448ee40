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
/// @param failures the addresses at which no sentinel has accepted our login and answered
record Survey(List<GroupView> answers, Map<HostAndPort, StatusRuntimeException> failures) {
    /// Long, because a process that is just starting on a busy machine needs time for its first answer.
    static final int REPLY_TIMEOUT_MS = 2_000;

    /// One connection stays free, to call back a sentinel that wants to join.
    private static final int NON_MEMBER_CONNECTIONS_MAX = RpcChannels.NON_MEMBER_CONNECTIONS_MAX - 1;

    /// For how long further candidates are asked.
    private static final long CANDIDATE_SURVEY_TIME_NS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /// Asks, and waits for all replies.
    ///
    /// @param required addresses that are always asked
    /// @param candidates addresses that are asked in this order, as far as there is time
    /// @param ownState an answer keeps only a master that this state has, too
    /// @param onAsked told on the caller's thread about each candidate that is asked
    static Survey askSentinels(
            Collection<HostAndPort> required,
            List<HostAndPort> candidates,
            ControlState ownState,
            RpcChannels channels,
            Consumer<HostAndPort> onAsked)
            throws InterruptedException {
        var answers = new ConcurrentLinkedQueue<GroupView>();
        var failures = new ConcurrentHashMap<HostAndPort, StatusRuntimeException>();
        Consumer<HostAndPort> ask = address -> {
            try {
                var reply = channels.askForGroup(
                        address.host(), address.port(), GroupRequest.getDefaultInstance(), REPLY_TIMEOUT_MS);
                answers.add(GroupView.ofReply(reply, ownState));
            } catch (StatusRuntimeException unanswered) {
                failures.put(address, unanswered);
            }
        };
        var connectionPermits = new Semaphore(NON_MEMBER_CONNECTIONS_MAX);
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Consumer<HostAndPort> askInTurn = address -> threads.execute(() -> {
                try {
                    ask.accept(address);
                } finally {
                    connectionPermits.release();
                }
            });
            for (var address : Set.copyOf(required)) {
                if (channels.isKnownSentinel(address.host(), address.port())) {
                    threads.execute(() -> ask.accept(address));
                } else {
                    connectionPermits.acquire();
                    askInTurn.accept(address);
                }
            }
            connectionPermits.acquire(); // the time of the candidates begins when the first one can be asked
            connectionPermits.release();
            long endNs = System.nanoTime() + CANDIDATE_SURVEY_TIME_NS_MAX;
            for (var address : candidates) {
                long leftNs = endNs - System.nanoTime();
                if (leftNs <= 0 || !connectionPermits.tryAcquire(leftNs, TimeUnit.NANOSECONDS)) {
                    break;
                }
                onAsked.accept(address);
                askInTurn.accept(address);
            }
        }
        return new Survey(List.copyOf(answers), failures);
    }

    /// Asks all members except `self`.
    static Survey askMembers(List<Peer> members, Peer self, RpcChannels channels) throws InterruptedException {
        return askSentinels(
                members.stream()
                        .map(Peer::address)
                        .filter(address -> !address.equals(self.address()))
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
