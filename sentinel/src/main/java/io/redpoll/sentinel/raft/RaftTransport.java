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

    static final int MOVED_ADDRESSES_MAX = 256;

    /// The limit for replies without a cluster map.
    private static final int REPLY_BYTES_MAX = 64 << 10;

    private static final int SNAPSHOT_BYTES_MAX = 2 * StateLimits.PROCESS_WIDE.stateBytesMax();

    /// One permit for each byte of the snapshots that are being sent.
    private final Semaphore snapshotBytePermits = new Semaphore(SNAPSHOT_BYTES_MAX, true);

    private final Function<HostAndPort, Channel> channels;
    private final int serverRpcTimeoutMs;
    private final Map<String, HostAndPort> storedAddresses = new ConcurrentHashMap<>();
    private final Map<String, HostAndPort> movedAddresses = new ConcurrentHashMap<>();
    private final Map<String, GrowingTimeout> followerTimeouts = new ConcurrentHashMap<>();
    private volatile @Nullable RaftService localService;
    private volatile long askedForVoteAtNs = System.nanoTime();

    /// @param serverRpcTimeoutMs the timeout for votes, and the usual one for log entries
    RaftTransport(Function<HostAndPort, Channel> channels, int serverRpcTimeoutMs) {
        this.channels = channels;
        this.serverRpcTimeoutMs = serverRpcTimeoutMs;
    }

    /// Sets the service of this member, which then gets its own requests without a connection or a login.
    void setLocalService(RaftService service) {
        localService = service;
    }

    /// The leader according to this member; empty if it knows none.
    Optional<RaftPeerId> leader() {
        var service = localService;
        return service == null ? Optional.empty() : service.leader();
    }

    /// Records the present address of a member.
    void updateAddress(Peer peer) {
        movedAddresses.put(peer.id(), peer.address());
    }

    /// Keeps only the addresses of the members if there are many, because a caller may announce any id.
    void pruneMovedAddresses(Supplier<List<Peer>> members) {
        if (movedAddresses.size() >= MOVED_ADDRESSES_MAX) {
            movedAddresses
                    .keySet()
                    .retainAll(members.get().stream().map(Peer::id).toList());
        }
    }

    /// The member with its present address.
    Peer withCurrentAddress(Peer peer) {
        return new Peer(peer.id(), movedAddresses.getOrDefault(peer.id(), peer.address()));
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        peers.forEach(peer -> RaftIds.PROCESS_WIDE.addUnchecked(peer.getId().toString()));
        peers.stream().map(Peer::of).forEach(peer -> storedAddresses.put(peer.id(), peer.address()));
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto vote) throws IOException {
        askedForVoteAtNs = System.nanoTime();
        var service = localService;
        if (service != null && !vote.getPreVote()) {
            service.admitCandidacy(vote.getCandidateTerm());
        }
        var request = requestTo(vote.getServerRequest()).setRequestVote(serialize(vote));
        var reply = RaftMessages.parse(RequestVoteReplyProto.getDefaultInstance(), call(request, serverRpcTimeoutMs));
        RaftMessages.checkServerReply(reply.getServerReply(), reply.getTerm());
        if (service != null) {
            service.admitVote(reply);
        }
        return reply;
    }

    /// When this member last asked for a vote, or else when it started, by [System#nanoTime()].
    long askedForVoteAtNs() {
        return askedForVoteAtNs;
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto entries) throws IOException {
        var request = requestTo(entries.getServerRequest()).setAppendEntries(serialize(entries));
        var reply = RaftMessages.parse(AppendEntriesReplyProto.getDefaultInstance(), callFollower(request));
        RaftMessages.checkServerReply(reply.getServerReply(), reply.getTerm());
        return reply;
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto part) throws IOException {
        int permits = Math.min(part.getSerializedSize(), SNAPSHOT_BYTES_MAX);
        try {
            snapshotBytePermits.acquire(permits);
        } catch (InterruptedException closing) {
            throw shutdownException();
        }
        try {
            var request = requestTo(part.getServerRequest()).setInstallSnapshot(serialize(part));
            var reply = RaftMessages.parse(InstallSnapshotReplyProto.getDefaultInstance(), callFollower(request));
            RaftMessages.checkServerReply(reply.getServerReply(), reply.getTerm());
            return reply;
        } finally {
            snapshotBytePermits.release(permits);
        }
    }

    private ByteBuffer callFollower(RaftRequest.Builder request) throws IOException {
        var timeout = followerTimeouts.computeIfAbsent(request.getRecipient(), _ -> new GrowingTimeout());
        long beganNs = System.nanoTime();
        try {
            var reply = call(request, timeout.scaledTimeout(serverRpcTimeoutMs));
            if (System.nanoTime() - beganNs < TimeUnit.MILLISECONDS.toNanos(serverRpcTimeoutMs)) {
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
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto start) throws IOException {
        var request = requestTo(start.getServerRequest()).setStartElection(serialize(start));
        return RaftMessages.parse(
                StartLeaderElectionReplyProto.getDefaultInstance(), call(request, serverRpcTimeoutMs));
    }

    /// Sends a client's request to the member that it names.
    ///
    /// @param mapBytesMax the size of the cluster map that the reply may contain; the caller has reserved its heap
    RaftClientReply send(RaftClientRequest clientRequest, long timeoutMs, int mapBytesMax) throws IOException {
        var request = RaftRequest.newBuilder()
                .setRecipient(clientRequest.getServerId().toString());
        switch (clientRequest) {
            case SetConfigurationRequest members ->
                request.setSetConfiguration(serialize(ClientProtoUtils.toSetConfigurationRequestProto(members)));
            case TransferLeadershipRequest transfer ->
                request.setTransferLeadership(serialize(ClientProtoUtils.toTransferLeadershipRequestProto(transfer)));
            default -> request.setSubmit(serialize(ClientProtoUtils.toRaftClientRequestProto(clientRequest)));
        }
        return RaftMessages.parseClientReply(call(request, timeoutMs, mapBytesMax));
    }

    private static RaftRequest.Builder requestTo(RaftRpcRequestProto header) {
        return RaftRequest.newBuilder().setRecipient(header.getReplyId().toStringUtf8());
    }

    static ByteString serialize(MessageLite message) {
        return UnsafeByteOperations.unsafeWrap(message.toByteArray());
    }

    private ByteBuffer call(RaftRequest.Builder request, long timeoutMs) throws IOException {
        return call(request, timeoutMs, 0);
    }

    private ByteBuffer call(RaftRequest.Builder request, long timeoutMs, int mapBytesMax) throws IOException {
        var id = request.getRecipient();
        var service = localService;
        if (service != null && service.isRecipient(id)) {
            return service.handleRequest(request.build(), timeoutMs).asReadOnlyByteBuffer();
        }
        var member = movedAddresses.getOrDefault(id, storedAddresses.get(id));
        if (member == null) {
            throw new IOException("the address of " + id + " is not known");
        }
        try {
            return RaftGrpc.newBlockingStub(channels.apply(member))
                    .withMaxInboundMessageSize(REPLY_BYTES_MAX + mapBytesMax)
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
            throw new IOException(member + ": " + PeerErrors.describe(failed), failed);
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
