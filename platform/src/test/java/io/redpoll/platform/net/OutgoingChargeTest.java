package io.redpoll.platform.net;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OutgoingChargeTest {
    @Test
    void stalledHandshakesBlockOnlyLargeHandshakes() {
        var stalled = new OutgoingCharge();
        var next = new OutgoingCharge();
        int allBytes = (int) (OutgoingCharge.TOTAL_HEAP_BYTES_MAX / HandshakeLimit.HEAP_BYTES_PER_RECEIVED_BYTE);
        try {
            assertTrue(stalled.tryChargeForReceived(allBytes));
            assertTrue(next.tryChargeForReceived(OutgoingCharge.UNCHARGED_BYTES_MAX));
            assertFalse(next.tryChargeForReceived(OutgoingCharge.HANDSHAKE_BYTES_MAX));

            stalled.release();
            assertTrue(next.tryChargeForReceived(OutgoingCharge.HANDSHAKE_BYTES_MAX));
        } finally {
            stalled.release();
            next.release();
        }
    }

    @Test
    void manySmallHandshakesNeedRoomInTheHeap() {
        var hasHeap = new AtomicBoolean();
        var stalled = Stream.generate(() -> new OutgoingCharge(hasHeap::get))
                .limit(OutgoingCharge.HANDSHAKES_BEFORE_HEAP_CHECK)
                .toList();
        var next = new OutgoingCharge(hasHeap::get);
        try {
            stalled.forEach(charge -> assertTrue(charge.tryChargeForReceived(1)));
            assertFalse(next.tryChargeForReceived(1));

            hasHeap.set(true);
            assertTrue(next.tryChargeForReceived(1));

            hasHeap.set(false);
            assertFalse(next.tryChargeForReceived(2));

            stalled.getFirst().release();
            assertTrue(next.tryChargeForReceived(2));
        } finally {
            stalled.forEach(OutgoingCharge::release);
            next.release();
        }
    }
}
