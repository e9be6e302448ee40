package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.MigrationProgress;
import org.junit.jupiter.api.Test;

class BoundedRepliesTest {
    private static final UnknownFieldSet UNKNOWN = UnknownFieldSet.newBuilder()
            .addField(
                    99,
                    UnknownFieldSet.Field.newBuilder()
                            .addLengthDelimited(ByteString.copyFrom(new byte[1 << 20]))
                            .build())
            .build();

    @Test
    void callerGetsNoLongTextsAndNoUnknownFields() {
        var reply = BoundedReplies.withTruncatedStringFields(MigrationProgress.newBuilder()
                .setState(MigrationProgress.State.ENDED)
                .setMessage("why" + "x".repeat(1 << 20))
                .setUnknownFields(UNKNOWN)
                .build());

        assertEquals(MigrationProgress.State.ENDED, reply.getState());
        assertTrue(reply.getMessage().startsWith("whyx"));
        assertTrue(reply.getSerializedSize() < 8 << 10);
    }

    @Test
    void clusterMapKeepsTheFieldsOfANewerVersion() {
        var map = ClusterMap.newBuilder().setUnknownFields(UNKNOWN).build();

        assertSame(map, BoundedReplies.withTruncatedStringFields(map));
    }
}
