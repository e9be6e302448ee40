package io.redpoll.node.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.testing.Seed;
import java.util.HashMap;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LiveBlocksTest {
    private static final long BASE = 1L << 40;

    private final LiveBlocks blocks = new LiveBlocks();

    private void refuses(long address, long length) {
        assertThrows(AssertionError.class, () -> blocks.requireAllocated(address, length));
    }

    @Test
    void onlyRangesWithinOneBlockAreLive() {
        blocks.onAllocated(BASE, 24);
        blocks.onAllocated(BASE + 24, 40);
        blocks.requireAllocated(BASE, 24);
        blocks.requireAllocated(BASE + 23, 1);
        blocks.requireAllocated(BASE + 24, 40);
        refuses(BASE, 25);
        refuses(BASE + 17, 8);
        refuses(BASE + 24, 41);
        refuses(BASE + 64, 1);
        refuses(0, 1);
        refuses(BASE, -1);
        blocks.onFreed(BASE, 24);
        refuses(BASE, 1);
        blocks.requireAllocated(BASE + 24, 8);
        blocks.requireAllocated(BASE + (1L << 30), 1 << 20); // this memory was never reported
    }

    @Test
    void partialFreeAndOverlappingAllocationAreRejected() {
        blocks.onAllocated(BASE, 64);
        assertThrows(AssertionError.class, () -> blocks.onFreed(BASE + 8, 56));
        assertThrows(AssertionError.class, () -> blocks.onFreed(BASE, 56));
        assertThrows(AssertionError.class, () -> blocks.onFreed(BASE, 128));
        assertThrows(AssertionError.class, () -> blocks.onAllocated(BASE + 56, 16));
    }

    /// Compares the result with a map of the owner of each byte, around the border of two regions.
    @Test
    void everyRangeIsClassifiedCorrectly() {
        var random = new SplittableRandom(Seed.get());
        var owners = new HashMap<Long, Integer>();
        long border = BASE + (2 << 20);
        long at = border - 6000;
        for (int block = 0; at < border + 6000; block++) {
            int length = 8 * (1 + random.nextInt(1 << random.nextInt(9)));
            if (random.nextInt(4) > 0) {
                blocks.onAllocated(at, length);
                for (int i = 0; i < length; i++) {
                    owners.put(at + i, block);
                }
            }
            at += length;
        }
        blocks.onAllocated(border - 10_000, 8); // so that both regions are known
        blocks.onAllocated(border + 10_000, 8);
        for (int i = 0; i < 20_000; i++) {
            long from = border - 6000 + random.nextInt(11_000);
            int length = 1 + random.nextInt(1 << random.nextInt(10));
            var owner = owners.get(from);
            boolean expected = owner != null;
            for (long each = from; expected && each < from + length; each++) {
                expected = Objects.equals(owner, owners.get(each));
            }
            boolean live = true;
            try {
                blocks.requireAllocated(from, length);
            } catch (AssertionError e) {
                live = false;
            }
            assertEquals(expected, live, from - border + " + " + length);
        }
    }
}
