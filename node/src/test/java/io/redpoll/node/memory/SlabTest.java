package io.redpoll.node.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import java.util.ArrayList;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SlabTest {
    private static final long ADDRESS_BYTES = 1L << 32;

    private final Slab slab = new Slab(ADDRESS_BYTES);

    /// A block with the value that was written to it.
    record Block(long address, long bytes, byte mark) {
        static Block of(SlabCache cache, long bytes, int mark) {
            var block = new Block(cache.allocate(bytes), bytes, (byte) mark);
            Memory.fill(block.address, bytes, block.mark);
            return block;
        }

        void free(SlabCache cache) {
            for (long i = 0; i < bytes; i++) {
                assertEquals(mark, Memory.getByte(address + i));
            }
            cache.free(address, bytes);
        }
    }

    @Test
    @Rotates
    void blocksDoNotOverlap() throws Exception {
        var random = new SplittableRandom(Seed.get());
        Leaks.none(slab, () -> {
            var cache = slab.openThreadCache();
            var blocks = new ArrayList<Block>();
            for (int i = 0; i < 40_000; i++) {
                if (blocks.isEmpty() || random.nextInt(5) < 3) {
                    long bytes = 1 + (random.nextLong(1L << 40) >>> (22 + random.nextInt(18)));
                    blocks.add(Block.of(cache, bytes, i));
                } else {
                    int last = blocks.size() - 1;
                    int index = random.nextInt(blocks.size());
                    var block = blocks.set(index, blocks.get(last));
                    blocks.removeLast();
                    block.free(cache);
                }
            }
            blocks.forEach(block -> block.free(cache));
        });
    }

    @Test
    void blocksOfWholeCacheLinesAreAligned() {
        var cache = slab.openThreadCache();
        for (long bytes = 64; bytes <= 9216; bytes += 64) {
            if (SizeClass.roundUpToBlockBytes(bytes) == bytes) {
                for (int i = 0; i < 10; i++) {
                    assertEquals(0, cache.allocate(bytes) % 64);
                }
            }
        }
    }

    @Test
    @Rotates
    void freedSpansAreReusedForOtherSizeClasses() {
        var cache = slab.openThreadCache();
        long reserved = 0;
        for (int bytes = 24; bytes <= 120; bytes += 8) {
            var blocks = new long[400_000];
            for (int i = 0; i < blocks.length; i++) {
                blocks[i] = cache.allocate(bytes);
            }
            for (long block : blocks) {
                cache.free(block, bytes);
            }
            reserved = Math.max(reserved, slab.reservedBytes());
        }
        assertTrue(reserved < 400_000L * 120 * 5 / 4, "reserved " + reserved);
    }

    @Test
    void emptyRegionsGoBackToTheSystem() {
        var cache = slab.openThreadCache();
        var blocks = new long[2_000_000];
        for (int i = 0; i < blocks.length; i++) {
            blocks[i] = cache.allocate(40);
        }
        assertTrue(slab.reservedBytes() >= 80_000_000);
        for (long block : blocks) {
            cache.free(block, 40);
        }
        cache.close();
        assertEquals(0, slab.usedBytes());
        assertTrue(slab.reservedBytes() <= 20_000_000, "reserved " + slab.reservedBytes());
    }

    @Test
    void freeSpansOfAPartlyUsedRegionAreReturnedToTheOs() {
        var cache = slab.openThreadCache();
        var blocks = new ArrayList<Block>();
        for (int i = 0; i < 1_000; i++) {
            blocks.add(Block.of(cache, 1 << 10, 7));
        }
        var kept = blocks.removeFirst();
        blocks.forEach(block -> block.free(cache));
        cache.releaseCachedBlocks();

        slab.returnFreePagesToOs();
        long filled = blocks.stream()
                .filter(block -> Memory.getLongUnchecked(block.address() + Long.BYTES) != 0)
                .count();
        assertTrue(filled << 10 <= 2 * Spans.SMALL_SPAN_BYTES, filled + " freed blocks still have their pages");
        kept.free(cache);
        Block.of(cache, 2 << 10, 9).free(cache);
        cache.close();
    }

    @Test
    void freeLargeBlocksOfAPartlyUsedSpanAreReturnedToTheOs() {
        int bytes = 18 << 10;
        var cache = slab.openThreadCache();
        var kept = new ArrayList<Block>();
        var freed = new ArrayList<Block>();
        for (int i = 0; i < 50; i++) {
            kept.add(Block.of(cache, bytes, 7));
            freed.add(Block.of(cache, bytes, 7));
        }
        freed.forEach(block -> block.free(cache));
        cache.releaseCachedBlocks();

        slab.returnFreePagesToOs();
        freed.forEach(block -> assertEquals(0, Memory.getLongUnchecked(block.address() + bytes / 2)));
        freed.forEach(_ -> kept.add(Block.of(cache, bytes, 9)));
        assertEquals(Spans.LARGE_SPAN_BYTES, slab.reservedBytes(), "the freed blocks are used again");
        kept.forEach(block -> block.free(cache));
        cache.close();
    }

    @Test
    void largeAllocationsAreCountedAndReused() {
        var cache = slab.openThreadCache();
        long first = cache.allocate(1_000_000);
        assertEquals(SizeClass.roundUpToBlockBytes(1_000_000), slab.exactUsedBytes());
        cache.free(first, 1_000_000);
        assertEquals(0, slab.reservedBytes());
        assertEquals(first, cache.allocate(990_000));
    }

    /// Sizes change all the time, and the reserved addresses are only four times the memory in use.
    @Test
    void addressesDoNotRunOutWhenSizesChange() throws Exception {
        long inUseMax = 64 << 20;
        var small = new Slab(4 * inUseMax);
        var random = new SplittableRandom(Seed.get());
        Leaks.none(small, () -> {
            var cache = small.openThreadCache();
            var blocks = new ArrayList<long[]>();
            long taken = 0;
            for (int round = 0; round < 25; round++) {
                long longest = (256 << 10) + random.nextLong(inUseMax / 4);
                for (int i = 0; i < 200; i++) {
                    long bytes = SizeClass.SMALL_BLOCK_BYTES_MAX + 1 + random.nextLong(longest);
                    while (taken + SizeClass.roundUpToBlockBytes(bytes) > inUseMax) {
                        var freed = blocks.remove(random.nextInt(blocks.size()));
                        assertEquals(freed[0] ^ freed[1], Memory.getLong(freed[0]));
                        assertEquals(freed[0], Memory.getLong(freed[0] + freed[1] - 8));
                        cache.free(freed[0], freed[1]);
                        taken -= SizeClass.roundUpToBlockBytes(freed[1]);
                    }
                    long address = cache.allocate(bytes);
                    Memory.putLong(address, address ^ bytes);
                    Memory.putLong(address + bytes - 8, address);
                    blocks.add(new long[] {address, bytes});
                    taken += SizeClass.roundUpToBlockBytes(bytes);
                    assertEquals(taken, small.reservedBytes());
                }
            }
            blocks.forEach(block -> cache.free(block[0], block[1]));
        });
        assertEquals(0, small.reservedBytes());
    }

    /// With best fit, each round would leave a hole that is just too small for the large pieces.
    @Test
    void gapsBetweenSmallAllocationsAreReused() {
        long small = SizeClass.SMALL_BLOCK_BYTES_MAX + 1;
        long large = 48 << 20;
        long larger = 64 << 20;
        var cache = new Slab().openThreadCache();
        long top = cache.allocate(large);
        long second = cache.allocate(large);
        long guard = cache.allocate(large);
        cache.free(top, large);
        cache.free(second, large);
        for (int round = 0; round < 100; round++) {
            long filler = cache.allocate(larger);
            long temporary = cache.allocate(small);
            cache.free(filler, larger);
            filler = cache.allocate(large);
            cache.allocate(small);
            cache.free(temporary, small);
            long nextGuard = cache.allocate(large);
            cache.free(filler, large);
            cache.free(guard, large);
            guard = nextGuard;
        }
        assertTrue(top - guard < 20 * large, (top - guard) / large + " times the large piece");
    }

    @Test
    void cacheCanFreeBlocksOfAnotherCache() throws Exception {
        var handed = new ConcurrentLinkedQueue<Block>();
        Leaks.none(slab, () -> {
            var threads = new ArrayList<Thread>();
            for (int t = 0; t < 3; t++) {
                int seed = t;
                threads.add(Thread.ofPlatform().start(() -> {
                    var cache = slab.openThreadCache();
                    var random = new SplittableRandom(Seed.of(seed));
                    for (int i = 0; i < 20_000; i++) {
                        handed.add(Block.of(cache, 1 + random.nextInt(300), i));
                        if (handed.size() > 500) {
                            var block = handed.poll();
                            if (block != null) {
                                block.free(cache);
                            }
                        }
                    }
                    cache.close();
                }));
            }
            for (var thread : threads) {
                thread.join();
            }
            var cache = slab.openThreadCache();
            handed.forEach(block -> block.free(cache));
        });
    }

    @Test
    void slabContainsOnlyItsOwnAddresses() {
        var cache = slab.openThreadCache();
        long small = cache.allocate(8);
        long large = cache.allocate(10_000_000);
        assertTrue(slab.isSafeToRead(small));
        assertTrue(slab.isSafeToRead(large));
        assertTrue(slab.isSafeToRead(large + 9_999_000));
        assertFalse(slab.isSafeToRead(0));
        assertFalse(slab.isSafeToRead(-8));
        assertFalse(slab.isSafeToRead(large - (1 << 20)));
    }

    @Test
    void largeAllocationIsNeverCountedAsWaste() {
        var changes = CompletableFuture.runAsync(() -> {
            var cache = slab.openThreadCache();
            for (int i = 0; i < 10_000; i++) {
                cache.free(cache.allocate(1 << 20), 1 << 20);
            }
        });

        while (!changes.isDone()) {
            assertEquals(0, slab.unusedBytesInSpans());
        }
        changes.join();
    }
}
