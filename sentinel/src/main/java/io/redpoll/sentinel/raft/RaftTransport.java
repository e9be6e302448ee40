package io.redpoll.sentinel.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.GrowingTimeout;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.RaftGrpc;
import io.redpoll.proto.rpc.RaftRequest;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.jspecify.annotations.Nullable;

/// Sends the requests of Ratis's server and of a [GroupClient] over our gRPC channels. [RaftService] receives them.
/// Safe for use by any thread.
///
/// Ratis stores the address that a member had when it entered the group, and never changes it. This class knows the
/// members that have [moved][#updateAddress] since.
final class RaftTransport implements RaftServerRpc {
    /// The pause after a follower was not reachable. Ratis alone would try to connect 20 times a second.
    private static final long UNREACHABLE_PAUSE_MS = 150;

    static final int UPDATED_ADDRESSES_MAX = 256;

    /// The limit for replies without a cluster map.
    private static final int REPLY_BYTES_MAX = 64 << 10;

    private static final int SNAPSHOT_BYTES_IN_FLIGHT_MAX = 2 * StateLimits.PROCESS_WIDE.stateBytesMax();

    /// One permit for each byte of the snapshots that are being sent.
    private final Semaphore snapshotBytePermits = new Semaphore(SNAPSHOT_BYTES_IN_FLIGHT_MAX, true);

    private final Function<HostAndPort, Channel> channelProvider;
    private final int serverRpcTimeoutMs;
    private final Map<String, HostAndPort> raftConfigAddressById = new ConcurrentHashMap<>();
    private final Map<String, HostAndPort> updatedAddressById = new ConcurrentHashMap<>();
    private final Map<String, GrowingTimeout> followerTimeouts = new ConcurrentHashMap<>();
    private volatile @Nullable RaftService localService;
    private volatile long lastVoteRequestAtNs = System.nanoTime();

    /// @param serverRpcTimeoutMs the timeout for votes, and the usual one for log entries
    RaftTransport(Function<HostAndPort, Channel> channelProvider, int serverRpcTimeoutMs) {
        this.channelProvider = channelProvider;
        this.serverRpcTimeoutMs = serverRpcTimeoutMs;
    }

    /// Sets the service of this member, which then gets its own requests without a connection or a login.
    void setLocalService(RaftService service) {
        localService = service;
    }

    /// The leader according to this member; empty if it knows none.
    Optional<RaftPeerId> leaderId() {
        var service = localService;
        return service == null ? Optional.empty() : service.leaderId();
    }

    /// Records the present address of a member.
    void updateAddress(Peer peer) {
        updatedAddressById.put(peer.id(), peer.address());
    }

    /// Keeps only the addresses of the members if there are many, because a caller may announce any id.
    void pruneUpdatedAddresses(Supplier<List<Peer>> members) {
        if (updatedAddressById.size() >= UPDATED_ADDRESSES_MAX) {
            updatedAddressById
                    .keySet()
                    .retainAll(members.get().stream().map(Peer::id).toList());
        }
    }

    /// The member with its present address.
    Peer withCurrentAddress(Peer peer) {
        return new Peer(peer.id(), updatedAddressById.getOrDefault(peer.id(), peer.address()));
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        peers.forEach(peer -> RaftIds.PROCESS_WIDE.addUnchecked(peer.getId().toString()));
        peers.stream().map(Peer::of).forEach(peer -> raftConfigAddressById.put(peer.id(), peer.address()));
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto voteRequest) throws IOException {
        lastVoteRequestAtNs = System.nanoTime();
        var service = localService;
        if (service != null && !voteRequest.getPreVote()) {
            service.rateLimitCandidacy(voteRequest.getCandidateTerm());
        }
        var request = newRequestBuilder(voteRequest.getServerRequest()).setRequestVote(serialize(voteRequest));
        var reply = RaftMessages.parse(RequestVoteReplyProto.getDefaultInstance(), call(request, serverRpcTimeoutMs));
        RaftMessages.checkServerReply(reply.getServerReply(), reply.getTerm());
        if (service != null) {
            service.admitVoterLogPosition(reply);
        }
        return reply;
    }

    /// When this member last asked for a vote, or else when it started, by [System#nanoTime()].
    long lastVoteRequestAtNs() {
        return lastVoteRequestAtNs;
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto appendRequest) throws IOException {
        var request = newRequestBuilder(appendRequest.getServerRequest()).setAppendEntries(serialize(appendRequest));
        var reply = RaftMessages.parse(AppendEntriesReplyProto.getDefaultInstance(), callFollower(request));
        RaftMessages.checkServerReply(reply.getServerReply(), reply.getTerm());
        return reply;
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto chunkRequest) throws IOException {
        int permits = Math.min(chunkRequest.getSerializedSize(), SNAPSHOT_BYTES_IN_FLIGHT_MAX);
        try {
            snapshotBytePermits.acquire(permits);
        } catch (InterruptedException closing) {
            throw shutdownException();
        }
        try {
            var request =
                    newRequestBuilder(chunkRequest.getServerRequest()).setInstallSnapshot(serialize(chunkRequest));
            var reply = RaftMessages.parse(InstallSnapshotReplyProto.getDefaultInstance(), callFollower(request));
            RaftMessages.checkServerReply(reply.getServerReply(), reply.getTerm());
            return reply;
        } finally {
            snapshotBytePermits.release(permits);
        }
    }

    private ByteBuffer callFollower(RaftRequest.Builder request) throws IOException {
        var timeout = followerTimeouts.computeIfAbsent(request.getRecipient(), _ -> new GrowingTimeout());
        long startedAtNs = System.nanoTime();
        try {
            var reply = call(request, timeout.scaledTimeout(serverRpcTimeoutMs));
            if (System.nanoTime() - startedAtNs < TimeUnit.MILLISECONDS.toNanos(serverRpcTimeoutMs)) {
                timeout.reset();
            }
            return reply;
        } catch (IOException unanswered) {
            if (PeerErrors.isTimeout(unanswered)) {
                timeout.doubleUpToLimit();
            } else {
                timeout.reset();
                pause(UNREACHABLE_PAUSE_MS);
            }
            throw unanswered;
        }
    }

    static void pause(long ms) throws InterruptedIOException {
        try {
            Thread.sleep(ms);
        } catch (InterruptedException closing) {
            throw shutdownException();
        }
    }

    /// Keeps the thread interrupted.
    static InterruptedIOException shutdownException() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("this sentinel is shutting down");
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto electionRequest)
            throws IOException {
        var request =
                newRequestBuilder(electionRequest.getServerRequest()).setStartElection(serialize(electionRequest));
        return RaftMessages.parse(
                StartLeaderElectionReplyProto.getDefaultInstance(), call(request, serverRpcTimeoutMs));
    }

    /// Sends a client's request to the member that it names.
    ///
    /// @param extraReplyBytesMax the size of the cluster map that the reply may contain; the caller has reserved
    ///     its heap
    RaftClientReply send(RaftClientRequest clientRequest, long timeoutMs, int extraReplyBytesMax) throws IOException {
        var request = RaftRequest.newBuilder()
                .setRecipient(clientRequest.getServerId().toString());
        switch (clientRequest) {
            case SetConfigurationRequest configurationRequest ->
                request.setSetConfiguration(
                        serialize(ClientProtoUtils.toSetConfigurationRequestProto(configurationRequest)));
            case TransferLeadershipRequest transfer ->
                request.setTransferLeadership(serialize(ClientProtoUtils.toTransferLeadershipRequestProto(transfer)));
            default -> request.setSubmit(serialize(ClientProtoUtils.toRaftClientRequestProto(clientRequest)));
        }
        return RaftMessages.parseClientReply(call(request, timeoutMs, extraReplyBytesMax));
    }

    private static RaftRequest.Builder newRequestBuilder(RaftRpcRequestProto header) {
        return RaftRequest.newBuilder().setRecipient(header.getReplyId().toStringUtf8());
    }

    static ByteString serialize(MessageLite message) {
        return UnsafeByteOperations.unsafeWrap(message.toByteArray());
    }

    private ByteBuffer call(RaftRequest.Builder request, long timeoutMs) throws IOException {
        return call(request, timeoutMs, 0);
    }

    private ByteBuffer call(RaftRequest.Builder request, long timeoutMs, int extraReplyBytesMax) throws IOException {
        var recipientId = request.getRecipient();
        var service = localService;
        if (service != null && service.isRecipient(recipientId)) {
            return service.handleRequest(request.build(), timeoutMs).asReadOnlyByteBuffer();
        }
        var recipientAddress = updatedAddressById.getOrDefault(recipientId, raftConfigAddressById.get(recipientId));
        if (recipientAddress == null) {
            throw new IOException("the address of " + recipientId + " is not known");
        }
        try {
            return RaftGrpc.newBlockingStub(channelProvider.apply(recipientAddress))
                    .withMaxInboundMessageSize(REPLY_BYTES_MAX + extraReplyBytesMax)
                    .withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS)
                    .call(request.build())
                    .getReply()
                    .asReadOnlyByteBuffer();
        } catch (StatusRuntimeException failed) {
            if (Thread.currentThread().isInterrupted()) {
                throw shutdownException();
            }
            if (failed.getStatus().getCode() == Status.Code.FAILED_PRECONDITION) {
                throw new SetConfigurationException(
                        String.valueOf(failed.getStatus().getDescription()));
            }
            throw new IOException(recipientAddress + ": " + PeerErrors.describe(failed), failed);
        }
    }

    @Override
    public RpcType getRpcType() {
        return new RaftTransportType();
    }

    /// Ratis uses this address only for a member that is in no group yet, and sends it to nobody.
    @Override
    public InetSocketAddress getInetSocketAddress() {
        return InetSocketAddress.createUnresolved("localhost", 0);
    }

    /// The channels reconnect by themselves.
    @Override
    public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {}

    @Override
    public void start() {}

    /// The channels belong to the caller of the constructor.
    @Override
    public void close() {}
}
