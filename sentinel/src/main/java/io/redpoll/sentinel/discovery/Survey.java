package io.redpoll.sentinel.discovery;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.raft.Member;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.ControlState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;

/// The replies of sentinels that were asked for their groups at the same time.
///
/// @param failures the addresses at which no sentinel has accepted our login and answered
record Survey(List<GroupView> answers, Map<Member, StatusRuntimeException> failures) {
    /// Long, because a process that is just starting on a busy machine needs time for its first answer.
    static final int ANSWER_MS_MAX = 2_000;

    /// Asks, and waits for all replies.
    ///
    /// @param own an answer keeps only a master that this state has, too
    static Survey of(Collection<Member> addresses, ControlState own, RpcChannels channels) {
        var answers = new ConcurrentLinkedQueue<GroupView>();
        var failures = new ConcurrentHashMap<Member, StatusRuntimeException>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var address : Set.copyOf(addresses)) {
                threads.execute(() -> {
                    try {
                        var reply = channels.askForGroup(
                                address.host(), address.port(), GroupRequest.getDefaultInstance(), ANSWER_MS_MAX);
                        answers.add(GroupView.ofReply(reply, own));
                    } catch (StatusRuntimeException unanswered) {
                        failures.put(address, unanswered);
                    }
                });
            }
        }
        return new Survey(List.copyOf(answers), failures);
    }

    /// Asks all members except `self`.
    static Survey ofMembers(List<Peer> members, Peer self, RpcChannels channels) {
        return of(
                members.stream()
                        .map(Peer::member)
                        .filter(address -> !address.equals(self.member()))
                        .toList(),
                ControlState.empty(),
                channels);
    }

    boolean hasAnswered(Peer member) {
        return answers.stream().anyMatch(answer -> answer.is(member));
    }
}
