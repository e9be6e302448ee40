package io.redpoll.sentinel.raft;

import io.grpc.Context;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/// Sends requests to the leader of a group. Safe for any thread.
///
/// Ratis's own client has one timeout for a leader that is slow and for one that is gone, and drops the request after
/// it. This client keeps the request open while it asks the other members who leads. So a slow leader gets a request
/// only once, and a new leader is found soon. All attempts have the same call id, so that the group applies an entry
/// only once.
final class GroupClient implements AutoCloseable {
    /// How long a request is repeated if most members cannot be reached.
    private static final long MAJORITY_UNREACHABLE_MS_MAX = 2_000;

    /// How long to wait for a member before asking who leads.
    private static final long MEMBER_REPLY_WAIT_MS = 250;

    /// How many addresses outside the given members one request may try, because a reply can name any leader.
    static final int UNKNOWN_LEADERS_MAX = 3;

    private static final long RETRY_PAUSE_MS_MAX = 200;
    private static final long NO_OP_PERIOD_MS_MIN = 1_000;

    /// Ratis gives up a change whose new members are gone only if it gets no entry for an election timeout.
    private static final long NO_OP_PERIOD_MS_MAX = 8_000;

    /// One permit for each open attempt of a request besides its first. Each has a thread and a call, for which
    /// the caller is not charged.
    private static final Semaphore EXTRA_ATTEMPT_PERMITS =
            new Semaphore((int) (StateLimits.PROCESS_WIDE.heapBudgetBytes() >> 15));

    private final ClientId clientId = ClientId.randomId();
    private final RaftTransport transport;
    private volatile boolean isClosed;

    GroupClient(RaftTransport transport) {
        this.transport = transport;
    }

    /// An entry that changes nothing.
    static ControlEntry.Builder noOpEntry() {
        return ControlEntry.newBuilder().setPart("");
    }

    /// Commits an entry.
    ///
    /// @throws IOException if the group did not answer: the entry may or may not be committed
    RaftClientReply submit(List<Peer> members, ControlEntry.Builder entry) throws IOException {
        long callId = CallId.getAndIncrement();
        var message = Message.valueOf(ByteString.copyFrom(entry.build().toByteArray()));
        return send(
                members,
                entry.hasProposal() ? StateLimits.PROCESS_WIDE.stateBytesMax() : 0,
                to -> RaftClientRequest.newBuilder()
                        .setClientId(clientId)
                        .setServerId(to)
                        .setGroupId(RaftIds.GROUP_ID)
                        .setCallId(callId)
                        .setMessage(message)
                        .setType(RaftClientRequest.writeRequestType())
                        .build());
    }

    /// Replaces the members, if the group still has the existing ones.
    void changeMembers(List<Peer> existingMembers, List<Peer> newMembers) throws IOException {
        RaftIds.PROCESS_WIDE.addAllWithinHeapLimit(existingMembers);
        RaftIds.PROCESS_WIDE.addAllWithinHeapLimit(newMembers);
        long callId = CallId.getAndIncrement();
        var arguments = SetConfigurationRequest.Arguments.newBuilder()
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .setServersInCurrentConf(
                        existingMembers.stream().map(Peer::toRaftPeer).toList())
                .setServersInNewConf(newMembers.stream().map(Peer::toRaftPeer).toList())
                .build();
        var changeReply = startCall(() -> send(
                existingMembers,
                0,
                to -> new SetConfigurationRequest(clientId, to, RaftIds.GROUP_ID, callId, arguments)));
        // If the leader has missed a reply from a new member, it learns that the member is up to date only after
        // sending another entry.
        Future<RaftClientReply> noOpReply = null;
        long noOpPeriodMs = NO_OP_PERIOD_MS_MIN;
        while (awaitReply(changeReply, noOpPeriodMs) == null) {
            noOpPeriodMs = Math.min(noOpPeriodMs + noOpPeriodMs / 2, NO_OP_PERIOD_MS_MAX);
            if (noOpReply == null || noOpReply.isDone()) {
                noOpReply = startCall(() -> submit(existingMembers, noOpEntry()));
            }
        }
    }

    /// Asks the leader to hand its role to another member. Meanwhile, it accepts no entries.
    ///
    /// @throws IOException if the successor does not lead after the timeout; it may still do so later
    void transferLeadership(Peer leader, Peer successor, long timeoutMs) throws IOException {
        transport.addRaftPeers(List.of(leader.toRaftPeer()));
        var request = new TransferLeadershipRequest(
                clientId, leader.raftId(), RaftIds.GROUP_ID, CallId.getAndIncrement(), successor.raftId(), timeoutMs);
        if (!transport.send(request, timeoutMs + MEMBER_REPLY_WAIT_MS, 0).isSuccess()) {
            throw new IOException(successor.address() + " has not become the leader");
        }
    }

    /// @param replyMapBytesMax see [RaftTransport#send]
    private RaftClientReply send(
            List<Peer> members, int replyMapBytesMax, Function<RaftPeerId, RaftClientRequest> requestFactory)
            throws IOException {
        RaftIds.PROCESS_WIDE.addAllWithinHeapLimit(members);
        transport.addRaftPeers(members.stream().map(Peer::toRaftPeer).toList());
        try (var attempts = new Attempts(members, replyMapBytesMax, requestFactory)) {
            return attempts.sendUntilAnswered();
        }
    }

    /// The attempts to get one request to the leader.
    private final class Attempts implements AutoCloseable {
        private final List<Peer> members;
        private final int replyMapBytesMax;
        private final Function<RaftPeerId, RaftClientRequest> requestFactory;
        private final long startedAtNs = System.nanoTime();
        private final Map<RaftPeerId, Future<RaftClientReply>> pendingCalls = new HashMap<>();
        private final Context.CancellableContext context = Context.ROOT.withCancellation();

        /// Why the last attempt at a member has failed.
        private final Map<RaftPeerId, String> failureByMember = new LinkedHashMap<>();

        private final Set<Peer> unknownLeaders = new HashSet<>();

        /// The leader according to the last reply; null if it has named none.
        private @Nullable RaftPeerId suggestedLeader;

        private int nextMemberIndex;
        private int heldExtraAttemptPermits;

        Attempts(List<Peer> members, int replyMapBytesMax, Function<RaftPeerId, RaftClientRequest> requestFactory) {
            this.members = members;
            this.replyMapBytesMax = replyMapBytesMax;
            this.requestFactory = requestFactory;
        }

        RaftClientReply sendUntilAnswered() throws IOException {
            while (true) {
                throwIfShouldGiveUp();
                var reply = trySendTo(nextRecipient());
                if (reply != null) {
                    return reply;
                }
            }
        }

        private void throwIfShouldGiveUp() throws IOException {
            if (isClosed || members.isEmpty()) {
                throw new IOException("this sentinel is leaving its group");
            }
            if (Context.current().isCancelled()) {
                throw new IOException("the caller no longer waits");
            }
            if (elapsedMs() >= RaftMessages.REQUEST_TIMEOUT_MS_MAX) {
                throw new IOException("no majority of the sentinels has agreed within "
                        + RaftMessages.REQUEST_TIMEOUT_MS_MAX / 1000 + " s");
            }
            long failedMemberCount = members.stream()
                    .filter(member -> failureByMember.containsKey(member.raftId()))
                    .count();
            if (2 * failedMemberCount >= members.size() && elapsedMs() > MAJORITY_UNREACHABLE_MS_MAX) {
                throw new IOException(
                        "no majority of the sentinels answers: " + String.join("; ", failureByMember.values()));
            }
        }

        private long elapsedMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedAtNs);
        }

        /// The leader as far as it is known, or else the members in turn.
        private RaftPeerId nextRecipient() {
            var hintedLeader = suggestedLeader;
            suggestedLeader = null;
            return hintedLeader != null
                    ? hintedLeader
                    : transport
                            .leaderId()
                            .filter(leader -> !failureByMember.containsKey(leader))
                            .orElseGet(() -> members.get(nextMemberIndex++ % members.size())
                                    .raftId());
        }

        /// Returns null if there is no decision yet.
        private @Nullable RaftClientReply trySendTo(RaftPeerId member) throws IOException {
            if (pendingCalls.size() > heldExtraAttemptPermits && !pendingCalls.containsKey(member)) {
                if (!EXTRA_ATTEMPT_PERMITS.tryAcquire()) {
                    throw new IOException("too many requests wait for sentinels that do not answer");
                }
                heldExtraAttemptPermits++;
            }
            var call = pendingCalls.computeIfAbsent(
                    member,
                    _ -> startCall(context.wrap(() -> transport.send(
                            requestFactory.apply(member),
                            RaftMessages.REQUEST_TIMEOUT_MS_MAX - elapsedMs(),
                            replyMapBytesMax))));
            RaftClientReply reply;
            try {
                reply = awaitReply(call, MEMBER_REPLY_WAIT_MS);
            } catch (SetConfigurationException | InterruptedIOException fatalFailure) {
                throw fatalFailure;
            } catch (IOException failed) {
                pendingCalls.remove(member);
                failureByMember.put(member, ErrorText.of(failed));
                backOff();
                return null;
            }
            failureByMember.remove(member);
            if (reply == null) {
                return null;
            }
            pendingCalls.remove(member);
            if (reply.isSuccess()) {
                return reply;
            }
            handleRefusal(member, reply);
            backOff();
            return null;
        }

        private void handleRefusal(RaftPeerId member, RaftClientReply reply) throws IOException {
            switch (reply.getException()) {
                case NotLeaderException notLeader -> {
                    var leader = notLeader.getSuggestedLeader();
                    if (leader != null) {
                        suggestedLeader = leader.getId();
                        // The addresses in the log may be older than those that the caller knows.
                        if (members.stream().map(Peer::raftId).noneMatch(leader.getId()::equals)) {
                            unknownLeaders.add(Peer.of(leader));
                            if (unknownLeaders.size() > UNKNOWN_LEADERS_MAX) {
                                throw new IOException("the sentinels have named too many unknown leaders");
                            }
                            transport.addRaftPeers(List.of(leader));
                        }
                    }
                }
                case LeaderNotReadyException _, LeaderSteppingDownException _ -> suggestedLeader = member;
                case null, default -> throw new IOException("the sentinels' leader has refused the change");
            }
        }

        /// The longer the request has taken, the longer the pause.
        private void backOff() throws InterruptedIOException {
            RaftTransport.pause(Math.clamp(elapsedMs() / 4, 2, RETRY_PAUSE_MS_MAX));
        }

        /// Cancels the open attempts, because nobody is charged for their memory any more. An attempt at this
        /// member itself cannot be cancelled, so the thread of a cancelled call waits for it.
        @Override
        public void close() throws IOException {
            context.close();
            EXTRA_ATTEMPT_PERMITS.release(heldExtraAttemptPermits);
            while (Context.current().isCancelled()
                    && !isClosed
                    && !pendingCalls.values().stream().allMatch(Future::isDone)) {
                backOff();
            }
        }
    }

    /// Runs a call on a thread of its own. It is never interrupted, because that would close the log of Ratis.
    private static Future<RaftClientReply> startCall(Callable<RaftClientReply> call) {
        var task = new FutureTask<>(call);
        Thread.ofVirtual().name("raft request").start(task);
        return task;
    }

    /// Returns null after the timeout.
    private static @Nullable RaftClientReply awaitReply(Future<RaftClientReply> call, long timeoutMs)
            throws IOException {
        try {
            return call.get(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (TimeoutException timeout) {
            return null;
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException ioFailure
                    ? ioFailure
                    : new IOException(ErrorText.of(failed), failed);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("this sentinel is shutting down");
        }
    }

    /// Makes the requests in progress fail.
    @Override
    public void close() {
        isClosed = true;
    }
}
