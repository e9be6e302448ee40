package io.redpoll.sentinel.channel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.UnknownFieldSet;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.StatusReply;
import org.junit.jupiter.api.Test;

class StatusTrimmingTest {
    private final StatusReply usual = StatusReply.newBuilder()
            .setNodeId("a".repeat(40))
            .setPosition(Position.newBuilder().setEpoch(1).setOffset(2))
            .setReplicaPriority(0)
            .build();

    @Test
    void normalStatusIsNotTrimmed() {
        assertSame(usual, StatusTrimming.trimIfOversized(usual));
    }

    @Test
    void onlyUnusedFieldsAreTrimmedFromALargeStatus() {
        var unknown = UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build();
        var large = usual.toBuilder().setLinkError("x".repeat(15_000)).setUnknownFields(unknown);
        large.getPositionBuilder().setUnknownFields(unknown);
        large.getMapBuilder().addNodesBuilder();
        assertEquals(
                usual.toBuilder().setLinkError("x".repeat(512)).build(), StatusTrimming.trimIfOversized(large.build()));
    }
}
