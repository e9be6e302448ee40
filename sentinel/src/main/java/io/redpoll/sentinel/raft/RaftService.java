package io.redpoll.sentinel.raft;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.RaftGrpc;
import io.redpoll.proto.rpc.RaftReply;
import io.redpoll.proto.rpc.RaftRequest;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.RaftClientRequestProto;
import org.apache.ratis.proto.RaftProtos.ReplicationLevel;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.SetConfigurationRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TransferLeadershipRequestProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.util.IOUtils;

/// Passes the requests that a [RaftTransport] sends to this member's Ratis server.
final class RaftService extends RaftGrpc.RaftImplBase {
    /// An election has a thread for each member that does not answer, even after the next election has begun.
    private static final long ELECTION_INTERVAL_NS_MIN = TimeUnit.MILLISECONDS.toNanos(200);

    /// A transfer of the leadership has a thread until the successor answers, even after its own timeout.
    private static final long LEADER_TRANSFER_INTERVAL_NS_MIN = TimeUnit.MILLISECONDS.toNanos(25);

    private static final long STOP_CHECK_INTERVAL_MS = 250;

    private final RaftServer server;
    private final EntryAdmission entryAdmission;
    private final FollowerAdmission followerAdmission;
    private final LogPositions logPositions;

    /// Ratis keeps each list of members until it stops. Every new leader writes one.
    private final EntryRate memberListRateLimiter =
            new EntryRate(StateLimits.PROCESS_WIDE.heapBudgetBytes() / 8, Duration.ofDays(1), MonotonicClock.SYSTEM);

    private final AtomicLong lastCandidacyTerm = new AtomicLong();
    private long nextElectionAllowedAtNs = System.nanoTime();
    private long nextTransferAllowedAtNs = nextElectionAllowedAtNs;

    RaftService(RaftServer server, Supplier<ControlState> state, UnaryOperator<Peer> peerAddressUpdater) {
        this.server = server;
        this.entryAdmission = new EntryAdmission(server, state, peerAddressUpdater);
        this.logPositions = new LogPositions(server, StateLimits.PROCESS_WIDE.heapBudgetBytes());
        this.followerAdmission =
                new FollowerAdmission(server, state, memberListRateLimiter, logPositions, StateLimits.PROCESS_WIDE);
    }

    /// When machines swap their addresses, a request for one member may reach another one. Ratis itself would answer
    /// it, and one vote would count twice.
    boolean isRecipient(String peerId) {
        return server.getId().toString().equals(peerId);
    }

    /// The leader according to this member; empty if it knows none, or has left its group.
    Optional<RaftPeerId> leaderId() {
        try {
            var info = server.getDivision(RaftIds.GROUP_ID).getInfo();
            return info.isAlive() ? Optional.ofNullable(info.getLeaderId()) : Optional.empty();
        } catch (IOException closing) {
            return Optional.empty();
        }
    }

    @Override
    public void call(RaftRequest request, StreamObserver<RaftReply> replies) {
        try {
            if (!isRecipient(request.getRecipient())) {
                throw new IOException("another sentinel answers there");
            }
            replies.onNext(RaftReply.newBuilder()
                    .setReply(handleRequest(request, RaftMessages.REQUEST_TIMEOUT_MS_MAX))
                    .build());
            replies.onCompleted();
        } catch (IOException failed) {
            var status = failed instanceof SetConfigurationException ? Status.FAILED_PRECONDITION : Status.UNAVAILABLE;
            replies.onError(status.withDescription(failed.getMessage()).asRuntimeException());
        }
    }

    /// @param timeoutMs how long to wait for the group's decision on a client's request
    ByteString handleRequest(RaftRequest request, long timeoutMs) throws IOException {
        try {
            return RaftTransport.serialize(dispatchRequest(request, timeoutMs));
        } catch (SetConfigurationException outdated) {
            throw new SetConfigurationException("the group has other members by now");
        } catch (ReconfigurationTimeoutException silent) {
            throw new IOException("a new member does not answer the leader", silent);
        } catch (ServerNotReadyException | GroupMismatchException | RuntimeException closing) {
            throw new IOException("the sentinel is starting or stopping", closing);
        }
    }

    private MessageLite dispatchRequest(RaftRequest request, long timeoutMs) throws IOException {
        return switch (request.getRequestCase()) {
            case REQUEST_VOTE -> {
                var voteRequest = parse(RequestVoteRequestProto.getDefaultInstance(), request.getRequestVote());
                RaftMessages.checkServerHeader(voteRequest.getServerRequest(), voteRequest.getCandidateTerm());
                logPositions.admit(voteRequest.getCandidateLastEntry());
                yield server.requestVote(voteRequest);
            }
            case APPEND_ENTRIES ->
                followerAdmission.appendEntries(request.getAppendEntries().asReadOnlyByteBuffer());
            case INSTALL_SNAPSHOT ->
                followerAdmission.installSnapshot(request.getInstallSnapshot().asReadOnlyByteBuffer());
            case START_ELECTION -> {
                var electionRequest =
                        parse(StartLeaderElectionRequestProto.getDefaultInstance(), request.getStartElection());
                RaftMessages.checkServerHeader(
                        electionRequest.getServerRequest(),
                        electionRequest.getLeaderLastEntry().getTerm());
                logPositions.admit(electionRequest.getLeaderLastEntry());
                yield startElection(electionRequest);
            }
            case SUBMIT -> ClientProtoUtils.toRaftClientReplyProto(submit(request.getSubmit(), timeoutMs));
            case SET_CONFIGURATION ->
                ClientProtoUtils.toRaftClientReplyProto(changeMembers(request.getSetConfiguration(), timeoutMs));
            case TRANSFER_LEADERSHIP ->
                ClientProtoUtils.toRaftClientReplyProto(transferLeadership(request.getTransferLeadership(), timeoutMs));
            case REQUEST_NOT_SET -> throw new IOException("the request is empty");
        };
    }

    private static <M extends Message> M parse(M type, ByteString bytes) throws IOException {
        return RaftMessages.parse(type, bytes.asReadOnlyByteBuffer());
    }

    private synchronized MessageLite startElection(StartLeaderElectionRequestProto request) throws IOException {
        if (System.nanoTime() - nextElectionAllowedAtNs < 0) {
            throw new IOException("it has just started an election");
        }
        var reply = server.startLeaderElection(request);
        if (reply.getServerReply().getSuccess()) {
            nextElectionAllowedAtNs = System.nanoTime() + ELECTION_INTERVAL_NS_MIN;
        }
        return reply;
    }

    /// Charges the list of members that this member writes if it wins an election.
    ///
    /// @throws IOException if it must not ask for votes
    void rateLimitCandidacy(long term) throws IOException {
        if (lastCandidacyTerm.get() == term) {
            return;
        }
        if (!memberListRateLimiter.refillAndCheckTokens()) {
            throw new IOException("this sentinel has had too many elections");
        }
        if (lastCandidacyTerm.getAndSet(term) != term) {
            var members = server.getDivision(RaftIds.GROUP_ID).getRaftConf().getAllPeers();
            memberListRateLimiter.charge(members.stream()
                    .mapToInt(member -> member.getRaftPeerProto().getSerializedSize())
                    .sum());
        }
    }

    /// @throws IOException if Ratis must not get the reply: see [LogPositions]
    void admitVoterLogPosition(RequestVoteReplyProto reply) throws IOException {
        logPositions.admit(reply.getLastEntry());
    }

    private RaftClientReply submit(ByteString bytes, long timeoutMs) throws IOException {
        var requestProto = parse(RaftClientRequestProto.getDefaultInstance(), bytes);
        RaftMessages.checkClientHeader(requestProto.getRpcRequest());
        RaftMessages.requireValid(
                requestProto.getWrite().getReplication() == ReplicationLevel.MAJORITY, "replication level");
        var request = ClientProtoUtils.toRaftClientRequest(requestProto);
        return entryAdmission.submit(request, () -> awaitReply(server.submitClientRequestAsync(request), timeoutMs));
    }

    /// While another change is in progress, the caller is told to ask again.
    private RaftClientReply changeMembers(ByteString bytes, long timeoutMs) throws IOException {
        var requestProto = parse(SetConfigurationRequestProto.getDefaultInstance(), bytes);
        RaftMessages.checkClientHeader(requestProto.getRpcRequest());
        RaftMessages.requireValid(
                requestProto.getMode() == SetConfigurationRequestProto.Mode.COMPARE_AND_SET
                        && requestProto.getPeersCount() > 0
                        && requestProto.getListenersCount() + requestProto.getCurrentListenersCount() == 0,
                "list of members");
        RaftMessages.checkMembers(requestProto.getCurrentPeersList(), requestProto.getPeersList());
        var request = ClientProtoUtils.toSetConfigurationRequest(requestProto);
        if (!memberListRateLimiter.refillAndCheckTokens()) {
            throw new IOException("the members have changed too often, try again later");
        }
        try {
            var reply = awaitReply(server.setConfigurationAsync(request), timeoutMs);
            if (reply.isSuccess()) {
                memberListRateLimiter.charge(2 * bytes.size()); // a change takes two entries
            }
            return reply;
        } catch (ReconfigurationInProgressException busy) {
            return entryAdmission.retryLaterReply(request);
        }
    }

    private RaftClientReply transferLeadership(ByteString bytes, long timeoutMs) throws IOException {
        var transfer = parse(TransferLeadershipRequestProto.getDefaultInstance(), bytes);
        RaftMessages.checkClientHeader(transfer.getRpcRequest());
        RaftMessages.checkAndRegisterPeerId(transfer.getNewLeader().getId());
        rateLimitLeadershipTransfer();
        return awaitReply(
                server.transferLeadershipAsync(ClientProtoUtils.toTransferLeadershipRequest(transfer)), timeoutMs);
    }

    private synchronized void rateLimitLeadershipTransfer() throws IOException {
        if (System.nanoTime() - nextTransferAllowedAtNs < 0) {
            throw new IOException("it has just begun a transfer of the leadership");
        }
        nextTransferAllowedAtNs = System.nanoTime() + LEADER_TRANSFER_INTERVAL_NS_MIN;
    }

    /// Also ends if this member stops, because Ratis may never answer a request that arrives at that moment.
    private RaftClientReply awaitReply(CompletableFuture<RaftClientReply> reply, long timeoutMs) throws IOException {
        for (long remainingMs = timeoutMs; remainingMs > 0; remainingMs -= STOP_CHECK_INTERVAL_MS) {
            try {
                return reply.get(Math.min(remainingMs, STOP_CHECK_INTERVAL_MS), TimeUnit.MILLISECONDS);
            } catch (ExecutionException failed) {
                throw IOUtils.toIOException(failed);
            } catch (TimeoutException slow) {
                if (server.getLifeCycleState().isClosingOrClosed()) {
                    throw new IOException("the sentinel has left its group", slow);
                }
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            }
        }
        throw new IOException("the group has not decided within " + timeoutMs + " ms");
    }
}
