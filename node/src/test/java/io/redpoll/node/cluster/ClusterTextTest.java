package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.session.Connection;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class ClusterTextTest {
    @Test
    void nodeLineWithManyMigratingSlotsIsWrittenInChunks() {
        var self = NodeEntry.newBuilder().setId("self").build();
        var map = ClusterMap.newBuilder()
                .addNodes(self)
                .addShards(ShardEntry.newBuilder()
                        .setId("a")
                        .setMaster("self")
                        .addSlots(SlotRanges.range(0, HashSlot.COUNT - 1)))
                .addShards(ShardEntry.newBuilder().setId("b").setMaster("other"));
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            map.addMoves(SlotMove.newBuilder().setSlot(slot).setSource("a").setTarget("b"));
        }
        var pieces = new ArrayList<String>();

        ClusterText.writeNodeLines(new SlotMap(map.build(), "self"), self, unencryptedSession(), pieces::add);

        var text = String.join("", pieces);
        assertTrue(text.contains(" connected 0-16383 [0->-other] [1->-other] "));
        assertTrue(text.endsWith(" [16383->-other]\n"));
        assertTrue(pieces.stream().allMatch(piece -> piece.length() < 100));
    }

    private static Session unencryptedSession() {
        var connection = (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(), new Class<?>[] {Connection.class}, (_, _, _) -> false);
        return new Session(1, connection, new RespWriter(UnpooledByteBufAllocator.DEFAULT), 0);
    }
}
