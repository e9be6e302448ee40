package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotTransfer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SlotMapTest {
    private static final ClusterMap MAP = ClusterMap.newBuilder()
            .addShards(ShardEntry.newBuilder()
                    .setId("own")
                    .setMaster("self")
                    .addSlots(SlotRanges.range(0, 1))
                    .addMovedAway(SlotRanges.range(4, 4)))
            .addShards(ShardEntry.newBuilder().setId("other").setMaster("peer").addSlots(SlotRanges.range(2, 5)))
            .addMoves(SlotMove.newBuilder().setSlot(1).setSource("own").setTarget("other"))
            .addMoves(SlotMove.newBuilder().setSlot(2).setSource("other").setTarget("own"))
            .addTransfers(SlotTransfer.newBuilder()
                    .setSource("other")
                    .setTarget("own")
                    .addSlots(SlotRanges.range(3, 3)))
            .build();

    private static final List<SlotState> STATES = List.of(
            SlotState.OWNED,
            SlotState.MIGRATING,
            SlotState.IMPORTING,
            SlotState.IMPORTING_ATOMICALLY,
            SlotState.MOVED_AWAY,
            SlotState.FOREIGN);

    @Test
    void eachSlotHasTheStateThatTheMapDescribes() {
        var slots = new SlotMap(MAP, "self");
        assertEquals(STATES, statesOf(slots));
        assertEquals(
                List.of(0),
                IntStream.range(0, STATES.size())
                        .filter(slots::isOwnedAndNotFrozen)
                        .boxed()
                        .toList());
    }

    @Test
    void frozenSlotKeepsItsState() {
        var slots = new SlotMap(MAP, "self", List.of(SlotRanges.range(0, 4)), null);
        assertEquals(STATES, statesOf(slots));
        assertTrue(slots.isFrozen(4));
        assertFalse(slots.isFrozen(5));
        assertFalse(slots.isOwnedAndNotFrozen(0));
        assertFalse(slots.isServed(0));
    }

    @Test
    void removedNodeRemembersOnlyTheSlotsThatMovedAway() {
        var slots = new SlotMap(ClusterMap.getDefaultInstance(), "self", List.of(), new SlotMap(MAP, "self"));
        assertEquals(SlotState.MOVED_AWAY, slots.stateOf(4));
        assertEquals(SlotState.FOREIGN, slots.stateOf(0));
    }

    private static List<SlotState> statesOf(SlotMap slots) {
        return IntStream.range(0, STATES.size()).mapToObj(slots::stateOf).toList();
    }
}
