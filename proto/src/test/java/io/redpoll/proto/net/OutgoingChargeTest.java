package io.redpoll.proto.net;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class OutgoingChargeTest {
    @Test
    void stalledHandshakesCrowdOutOnlyLargeOnes() {
        var stalled = new OutgoingCharge();
        var next = new OutgoingCharge();
        int allBytes = (int) (OutgoingCharge.HEAP_BYTES_MAX / HandshakeLimit.JDK_HEAP_PER_BYTE);
        try {
            assertTrue(stalled.tryGrowTo(allBytes));
            assertTrue(next.tryGrowTo(OutgoingCharge.UNCHARGED_BYTES_MAX));
            assertFalse(next.tryGrowTo(OutgoingCharge.BYTES_MAX));

            stalled.release();
            assertTrue(next.tryGrowTo(OutgoingCharge.BYTES_MAX));
        } finally {
            stalled.release();
            next.release();
        }
    }
}
