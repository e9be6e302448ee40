package io.redpoll.sentinel.raft;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.proto.RaftProtos.RaftClientReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.DiscardUnknownFieldsParser;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.util.SizeInBytes;

/// Parses and checks the messages of Ratis, which trusts its peers completely. Each method throws an [IOException]
/// for a message that no sentinel sends.
final class RaftMessages {
    static final SizeInBytes ENTRY_SIZE_MAX = SizeInBytes.valueOf("512KB");

    /// How long a request may take while a majority of the members may be running. Less than the minute for which
    /// Ratis remembers a call id.
    static final long REQUEST_TIMEOUT_MS_MAX = 30_000;

    /// The heap for a message without entries of the log. It may have two lists of members.
    private static final int PARSED_HEAP_BYTES_MAX = 128 << 10;

    /// A message of this length cannot exceed that.
    private static final int SIZE_CHECK_THRESHOLD_BYTES = 2 << 10;

    /// Terms and indexes may exceed the time in milliseconds by this much. With a fixed limit, a forged term at
    /// the limit would prevent all further elections.
    private static final long TERM_OR_INDEX_ABOVE_CLOCK_MAX = 1L << 50;

    private RaftMessages() {}

    /// The types of Ratis for our version of protobuf. Loaded only for the first large message.
    private static final class Types {
        static final FileDescriptor RAFT_PROTO_FILE = loadRaftProtoFile();

        private static FileDescriptor loadRaftProtoFile() {
            try {
                var file = FileDescriptorProto.parseFrom(
                        RaftProtos.getDescriptor().toProto().toByteArray());
                return FileDescriptor.buildFrom(file, new FileDescriptor[0]);
            } catch (IOException | DescriptorValidationException impossible) {
                throw new AssertionError(impossible);
            }
        }
    }

    static <M extends Message> M parse(M prototype, ByteBuffer bytes) throws IOException {
        return parse(prototype, bytes, PARSED_HEAP_BYTES_MAX);
    }

    /// Drops unknown fields.
    @SuppressWarnings("unchecked") // a parser returns its own type
    static <M extends Message> M parse(M prototype, ByteBuffer bytes, long parsedBytesMax) throws IOException {
        if (bytes.remaining() > SIZE_CHECK_THRESHOLD_BYTES) {
            var descriptor = Types.RAFT_PROTO_FILE.findMessageTypeByName(
                    prototype.getDescriptorForType().getName());
            requireValid(StateLimits.estimateParsedBytes(descriptor, bytes.duplicate()) <= parsedBytesMax, "size");
        }
        return (M) DiscardUnknownFieldsParser.wrap(prototype.getParserForType()).parseFrom(bytes);
    }

    /// Parses the reply to a client's request. Drops stack traces and causes, which Ratis would deserialize as
    /// Java objects of any class and size.
    static RaftClientReply parseClientReply(ByteBuffer bytes) throws IOException {
        var reply = parse(RaftClientReplyProto.getDefaultInstance(), bytes).toBuilder()
                .clearCommitInfos();
        checkAndRegisterPeerId(reply.getRpcReply().getReplyId());
        switch (reply.getExceptionDetailsCase()) {
            case NOTLEADEREXCEPTION -> {
                var notLeaderException = reply.getNotLeaderExceptionBuilder().clearPeersInConf();
                if (notLeaderException.hasSuggestedLeader()) {
                    checkMembers(List.of(notLeaderException.getSuggestedLeader()));
                }
            }
            case LEADERNOTREADYEXCEPTION ->
                checkAndRegisterPeerId(
                        reply.getLeaderNotReadyException().getServerId().getPeerId());
            case LEADERSTEPPINGDOWNEXCEPTION ->
                reply.getLeaderSteppingDownExceptionBuilder().clearStackTrace().clearCause();
            default -> reply.clearExceptionDetails();
        }
        try {
            return ClientProtoUtils.toRaftClientReply(reply.build());
        } catch (RuntimeException malformed) {
            throw new IOException("the Raft reply is malformed", malformed);
        }
    }

    static void checkClientHeader(RaftRpcRequestProto header) throws IOException {
        requireValid(
                header.getRoutingTable().getRoutesCount() == 0
                        && header.getRepliedCallIdsCount() == 0
                        && header.getSpanContext().getSerializedSize() == 0,
                "header");
        requireValid(header.getTimeoutMs() >= 0 && header.getTimeoutMs() <= REQUEST_TIMEOUT_MS_MAX, "timeout");
        checkClientId(header.getRequestorId());
        checkAndRegisterPeerId(header.getReplyId());
    }

    static void checkClientId(ByteString uuid) throws IOException {
        requireValid(uuid.size() == 2 * Long.BYTES, "client id");
    }

    static void checkServerHeader(RaftRpcRequestProto header, long term) throws IOException {
        checkTermOrIndex(term);
        checkAndRegisterPeerId(header.getRequestorId());
        checkAndRegisterPeerId(header.getReplyId());
    }

    static void checkServerReply(RaftRpcReplyProto header, long term) throws IOException {
        checkTermOrIndex(term);
        checkAndRegisterPeerId(header.getReplyId());
    }

    /// Keeps a term or an index from overflowing.
    static void checkTermOrIndex(long termOrIndex) throws IOException {
        requireValid(
                termOrIndex >= 0 && termOrIndex <= TERM_OR_INDEX_ABOVE_CLOCK_MAX + System.currentTimeMillis(),
                "term or index");
    }

    /// Checks the members before and after a change.
    static void checkMembers(List<RaftPeerProto> currentMembers, List<RaftPeerProto> newMembers) throws IOException {
        var ids = new HashSet<ByteString>();
        currentMembers.forEach(member -> ids.add(member.getId()));
        newMembers.forEach(member -> ids.add(member.getId()));
        checkMemberCount(ids.size());
        checkMembers(currentMembers);
        checkMembers(newMembers);
    }

    static void checkMemberCount(int count) throws IOException {
        int membersMax = StateLimits.PROCESS_WIDE.raftMembersMax();
        if (count > membersMax) {
            throw new IOException("the heap of the sentinels is too small for more than " + membersMax + " members");
        }
    }

    private static void checkMembers(List<RaftPeerProto> members) throws IOException {
        if (members.size() > StateLimits.SENTINELS_MAX) {
            throw new IOException("a group has at most " + StateLimits.SENTINELS_MAX + " sentinels");
        }
        var ids = new HashSet<ByteString>();
        for (var member : members) {
            boolean isVoter = !member.hasStartupRole() || member.getStartupRole() == RaftPeerRole.FOLLOWER;
            boolean hasOneAddress = member.getAdminAddress().isEmpty()
                    && member.getClientAddress().isEmpty()
                    && member.getDataStreamAddress().isEmpty();
            requireValid(isVoter && hasOneAddress && member.getPriority() == 0 && ids.add(member.getId()), "member");
            requireValid(isAddress(member.getAddress()), "address");
            checkAndRegisterPeerId(member.getId());
        }
    }

    private static boolean isAddress(String text) {
        return text.matches(".*:[0-9]{1,5}") && Peer.isValidAddress(HostAndPort.parse(text));
    }

    static void checkAndRegisterPeerId(ByteString id) throws IOException {
        requireValid(id.isValidUtf8(), "id");
        RaftIds.PROCESS_WIDE.addWithinHeapLimit(id.toStringUtf8());
    }

    static void requireValid(boolean isValid, String partName) throws IOException {
        if (!isValid) {
            throw new IOException("the Raft message has an invalid " + partName);
        }
    }
}
