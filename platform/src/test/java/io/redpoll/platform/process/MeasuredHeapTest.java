package io.redpoll.platform.process;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.SmallHeap;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class MeasuredHeapTest {
    @Test
    void growthIsLimitedByTheMeasuredFreeHeap() {
        var runtime = Runtime.getRuntime();

        assertTrue(MeasuredHeap.allowsGrowth(1 << 20, 1 << 20));
        assertFalse(MeasuredHeap.allowsGrowth(runtime.maxMemory(), runtime.maxMemory()));
        assertTrue(MeasuredHeap.allowsGrowth(1 << 20, 1 << 20), "a refusal does not affect charges that fit");
    }

    @Test
    void memoryThatScriptsWereGrantedIsNotGivenToOthers() {
        long grantedBytes = HeapBudget.COMMANDS.bytesMax();
        System.gc();
        long wantedBytes = MeasuredHeap.usedBytesMax() - MeasuredHeap.usedBytes() - grantedBytes / 4;
        assertTrue(MeasuredHeap.allowsGrowth(wantedBytes, wantedBytes));
        var scripts = HeapBudget.COMMANDS.openAccount();
        scripts.forceCharge(grantedBytes);
        try {
            assertFalse(MeasuredHeap.allowsGrowth(wantedBytes, wantedBytes));
        } finally {
            scripts.release(grantedBytes);
        }
    }

    @Test
    void scriptGrantsReduceRoomForLoadsAndTemporaryCopies() {
        long halfBytes = Runtime.getRuntime().maxMemory() / 2;
        assertTrue(MeasuredHeap.hasRoom(halfBytes));
        var grant = new HeapGrant();
        grant.resize(halfBytes / 4 * 5);
        try {
            assertFalse(MeasuredHeap.hasRoom(halfBytes));
            assertFalse(MeasuredHeap.hasRoomForTemporaryBytes(halfBytes));
        } finally {
            grant.resize(0);
        }
        assertTrue(MeasuredHeap.hasRoom(halfBytes));
    }

    @Test
    @Needs(PROCESS)
    void smallChargesAreRefusedBeforeALeakFillsTheHeap() throws Exception {
        SmallHeap.run(Leak.class);
    }

    /// Keeps the memory of charges that it has released, until one is refused. Then frees it, and charges again.
    static final class Leak {
        private static final int BYTES = 1 << 10;

        private Leak() {}

        static void main() {
            var leaked = new ArrayList<byte[]>();
            while (MeasuredHeap.allowsGrowth(BYTES, BYTES)) {
                leaked.add(new byte[BYTES]);
            }
            assertTrue(leaked.size() > 32 << 10, "refused too early");
            leaked.clear();
            Await.until("charges are accepted again", () -> MeasuredHeap.allowsGrowth(BYTES, BYTES));
        }
    }
}
