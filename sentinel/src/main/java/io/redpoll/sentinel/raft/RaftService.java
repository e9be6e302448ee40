package io.redpoll.sentinel.raft;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.rpc.RaftGrpc;
import io.redpoll.proto.rpc.RaftReply;
import io.redpoll.proto.rpc.RaftRequest;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftClientRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.SetConfigurationRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TransferLeadershipRequestProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.util.IOUtils;

/// Passes the requests that a [RaftTransport] sends to this member's Ratis server.
final class RaftService extends RaftGrpc.RaftImplBase {
    private static final int CONFIGURATION_BYTES_MAX = 64 << 10;

    private final RaftServer server;
    private final EntryAdmission admission;

    RaftService(RaftServer server, Supplier<ControlState> state) {
        this.server = server;
        this.admission = new EntryAdmission(server, state);
    }

    /// When machines swap their addresses, a request for one member may reach another one. Ratis itself would answer
    /// it, and one vote would count twice.
    boolean isRecipient(String id) {
        return server.getId().toString().equals(id);
    }

    /// The leader according to this member; empty if it knows none, or has left its group.
    Optional<RaftPeerId> leader() {
        try {
            var info = server.getDivision(RaftInstance.GROUP).getInfo();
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
                    .setReply(answer(request, GroupClient.REQUEST_MS_MAX))
                    .build());
            replies.onCompleted();
        } catch (IOException failed) {
            var status = failed instanceof SetConfigurationException ? Status.FAILED_PRECONDITION : Status.UNAVAILABLE;
            replies.onError(status.withDescription(failed.getMessage()).asRuntimeException());
        }
    }

    /// @param timeoutMs how long to wait for the group's decision on a client's request
    ByteString answer(RaftRequest request, long timeoutMs) throws IOException {
        try {
            return RaftTransport.bytes(reply(request, timeoutMs));
        } catch (SetConfigurationException outdated) {
            throw new SetConfigurationException("the group has other members by now");
        } catch (ReconfigurationTimeoutException silent) {
            throw new IOException("a new member does not answer the leader", silent);
        } catch (ServerNotReadyException | GroupMismatchException | RuntimeException closing) {
            throw new IOException("the sentinel is starting or stopping", closing);
        }
    }

    private MessageLite reply(RaftRequest request, long timeoutMs) throws IOException {
        return switch (request.getRequestCase()) {
            case REQUEST_VOTE ->
                server.requestVote(RequestVoteRequestProto.parseFrom(
                        request.getRequestVote().toByteArray()));
            case APPEND_ENTRIES ->
                server.appendEntries(AppendEntriesRequestProto.parseFrom(
                        request.getAppendEntries().toByteArray()));
            case INSTALL_SNAPSHOT ->
                server.installSnapshot(InstallSnapshotRequestProto.parseFrom(
                        request.getInstallSnapshot().toByteArray()));
            case START_ELECTION ->
                server.startLeaderElection(StartLeaderElectionRequestProto.parseFrom(
                        request.getStartElection().toByteArray()));
            case SUBMIT -> {
                var entry = RaftClientRequestProto.parseFrom(request.getSubmit().toByteArray());
                var asked = ClientProtoUtils.toRaftClientRequest(entry);
                yield ClientProtoUtils.toRaftClientReplyProto(
                        admission.submit(asked, () -> await(server.submitClientRequestAsync(asked), timeoutMs)));
            }
            case SET_CONFIGURATION -> {
                if (request.getSetConfiguration().size() > CONFIGURATION_BYTES_MAX) {
                    throw new IOException("the list of members is too long");
                }
                var members = SetConfigurationRequestProto.parseFrom(
                        request.getSetConfiguration().toByteArray());
                if (members.getPeersCount() > StateLimits.SENTINELS_MAX || members.getListenersCount() > 0) {
                    throw new IOException("a group has at most " + StateLimits.SENTINELS_MAX + " sentinels");
                }
                yield ClientProtoUtils.toRaftClientReplyProto(
                        changeMembers(ClientProtoUtils.toSetConfigurationRequest(members), timeoutMs));
            }
            case TRANSFER_LEADERSHIP -> {
                var transfer = TransferLeadershipRequestProto.parseFrom(
                        request.getTransferLeadership().toByteArray());
                var reply = server.transferLeadershipAsync(ClientProtoUtils.toTransferLeadershipRequest(transfer));
                yield ClientProtoUtils.toRaftClientReplyProto(await(reply, timeoutMs));
            }
            case REQUEST_NOT_SET -> throw new IOException("the request is empty");
        };
    }

    /// While another change is in progress, the caller is told to ask again.
    private RaftClientReply changeMembers(SetConfigurationRequest request, long timeoutMs) throws IOException {
        try {
            return await(server.setConfigurationAsync(request), timeoutMs);
        } catch (ReconfigurationInProgressException busy) {
            return admission.askAgain(request);
        }
    }

    private static RaftClientReply await(CompletableFuture<RaftClientReply> reply, long timeoutMs) throws IOException {
        try {
            return reply.get(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            throw IOUtils.toIOException(failed);
        } catch (TimeoutException slow) {
            throw new IOException("the group has not decided within " + timeoutMs + " ms", slow);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }
}
