package io.redpoll.sentinel.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A sentinel in a group with newer ones, during an update.
@Tag("slow")
class NewerEntryTest {
    private static final HostAndPort SELF = new HostAndPort("127.0.0.1", Ports.take(3));

    @TempDir
    Path directory;

    @Test
    void aSentinelLeavesTheGroupRatherThanIgnoreAChange() throws Exception {
        var newer = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
        var entry = ControlEntry.newBuilder().setUnknownFields(newer);
        var join = ControlEntry.newBuilder()
                .setJoin(SentinelEntry.newBuilder().setId("s").setHost("h").setPort(1));
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            Await.until("it leads", group::isLeader);
            assertTrue(group.commitAndAwaitApplied(join).getAccepted());
            var refusal = group.commitAndAwaitApplied(entry.clone());
            assertFalse(refusal.getAccepted());
            assertEquals(
                    "this version does not know a change of a newer one: ControlEntry with field 99."
                            + " Update all sentinels first",
                    refusal.getReason());
            try (var client = new GroupClient(new RaftTransport(member::channel, 1_000))) {
                client.submit(List.of(Peer.founder(SELF)), entry);
                assertTrue(
                        group.commitAndAwaitApplied(join).getAccepted(),
                        "the leader keeps such an entry out of the log");

                // A newer leader would let it in.
                var server = group.division().getRaftServer();
                var request = RaftClientRequest.newBuilder()
                        .setClientId(ClientId.randomId())
                        .setServerId(server.getId())
                        .setGroupId(RaftIds.GROUP_ID)
                        .setMessage(Message.valueOf(
                                ByteString.copyFrom(entry.build().toByteArray())))
                        .setType(RaftClientRequest.writeRequestType())
                        .build();
                var sending = new FutureTask<>(() -> server.submitClientRequest(request));
                Thread.startVirtualThread(sending); // there may be no reply
                Await.until("it has left the group", () -> !group.isLeader());
            }
            assertEquals(1, group.state().sentinels().size());
        }
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            Await.until("it has read its log", () -> group.state().sentinels().size() == 1);
            assertFalse(group.isLeader());
        }
    }
}
