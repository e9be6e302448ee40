package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class StateChargeTest {
    @Test
    void largeStateUsesHalfOfTheCommandHeapBudget() {
        var large = ControlSnapshot.newBuilder();
        large.getMapBuilder()
                .addAllNodes(Collections.nCopies(StateLimits.PROCESS_WIDE.nodesMax(), NodeEntry.getDefaultInstance()));
        long half = HeapBudget.COMMANDS.bytesMax() / 2;
        try (var charge = new StateCharge()) {
            charge.onApplied(ControlState.empty(), new ControlState(large.build()), ControlEntry.getDefaultInstance());
            assertTrue(HeapBudget.COMMANDS.usedBytes() >= half);
        }
        assertTrue(HeapBudget.COMMANDS.usedBytes() < half);
    }
}
