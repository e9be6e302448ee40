package io.redpoll.sentinel.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.StatusReply;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandOverTest {
    @Test
    void lowestPriorityIsPreferredAmongReplicasThatCanCatchUp() {
        assertEquals("b", best(replica("a", 50_000_100, 100), replica("b", 50_000_000, 10)));
        assertEquals("a", best(replica("a", 50_000_100, 100), replica("b", 100, 10)));
        assertEquals("b", best(replica("a", 100, 100), replica("b", 108, 100)));
        assertEquals("b", best(replica("a", 108, 0), replica("b", 100, 100)));
    }

    private static String best(StatusReply... replicas) {
        return HandOver.bestCandidate(List.of(replicas)).orElseThrow().getNodeId();
    }

    private static StatusReply replica(String id, long offset, int priority) {
        return StatusReply.newBuilder()
                .setNodeId(id)
                .setPosition(Position.newBuilder().setOffset(offset))
                .setReplicaPriority(priority)
                .build();
    }
}
