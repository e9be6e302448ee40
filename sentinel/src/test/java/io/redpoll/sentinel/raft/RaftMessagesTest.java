package io.redpoll.sentinel.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.ratis.proto.RaftProtos.RaftClientReplyProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;

class RaftMessagesTest {
    @Test
    void replyIsNotDeserializedAsJavaObjects() throws IOException {
        var array = ProtoUtils.writeObject2ByteString(new long[0]).toByteArray();
        ByteBuffer.wrap(array).putInt(array.length - Integer.BYTES, Integer.MAX_VALUE);
        var reply = RaftClientReplyProto.newBuilder();
        reply.getRpcReplyBuilder()
                .setRequestorId(ClientId.randomId().toByteString())
                .setReplyId(ByteString.copyFromUtf8("leader"))
                .getRaftGroupIdBuilder()
                .setId(RaftIds.GROUP_ID.toByteString());
        reply.getLeaderSteppingDownExceptionBuilder()
                .setClassName(LeaderSteppingDownException.class.getName())
                .setCause(ByteString.copyFrom(array));

        var parsed = RaftMessages.parseClientReply(reply.build().toByteString().asReadOnlyByteBuffer());
        assertInstanceOf(LeaderSteppingDownException.class, parsed.getException());

        reply.getStateMachineExceptionBuilder().setStacktrace(ByteString.copyFrom(array));
        assertFalse(RaftMessages.parseClientReply(reply.build().toByteString().asReadOnlyByteBuffer())
                .isSuccess());
    }

    @Test
    void founderWithTheLongestHostHasAValidId() {
        var member = new HostAndPort("a".repeat(StateLimits.TEXT_LENGTH_MAX), StateLimits.PORT_MAX);

        assertTrue(Peer.isValidAddress(member));
        assertTrue(Peer.founder(member).isValid());
    }

    @Test
    void onlyKnownIdsAreAdmittedBeyondTheLimit() throws IOException {
        var ids = new RaftIds(1);
        ids.addWithinHeapLimit("first");
        ids.addUnchecked("own");
        assertThrows(IOException.class, () -> ids.addWithinHeapLimit("second"));
        ids.addWithinHeapLimit("first");
        ids.addWithinHeapLimit("own");
    }
}
