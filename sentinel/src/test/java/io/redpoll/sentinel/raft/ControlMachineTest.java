package io.redpoll.sentinel.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class ControlMachineTest {
    private static final long TERM = 1;

    private final ControlMachine machine = new ControlMachine(() -> {});

    private void apply(long index, byte[] entry) {
        machine.applyTransaction(TransactionContext.newBuilder()
                .setStateMachine(machine)
                .setServerRole(RaftPeerRole.FOLLOWER)
                .setLogEntry(LogEntryProto.newBuilder()
                        .setTerm(TERM)
                        .setIndex(index)
                        .setStateMachineLogEntry(
                                StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(entry)))
                        .build())
                .build());
    }

    /// If a snapshot claimed to include the change, the updated sentinel would never apply it.
    @Test
    void applyingStopsAtAnEntryOfANewerVersion() {
        var sentinel = SentinelEntry.newBuilder().setId("s").setHost("h").setPort(1);
        apply(1, ControlEntry.newBuilder().setJoin(sentinel).build().toByteArray());
        byte[] field99 = {(byte) 0x98, 6, 1};
        apply(2, field99);
        machine.notifyTermIndexUpdated(TERM, 3);
        assertEquals(1, machine.getLastAppliedTermIndex().getIndex());
    }
}
