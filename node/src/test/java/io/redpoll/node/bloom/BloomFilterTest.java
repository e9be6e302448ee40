package io.redpoll.node.bloom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.memory.Slab;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Seed;
import java.util.HexFormat;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BloomFilterTest {
    private static final Slab SLAB = new Slab(1L << 30);
    private static final int CAPACITY = 10_000;
    private static final int QUERIES = 200_000;

    private final SlabCache cache = SLAB.openThreadCache();
    private final long text = cache.allocate(Numbers.LONG_TEXT_BYTES_MAX);
    private final long first = Seed.get() >>> 2;

    /// @param expansion 0 for a filter that does not scale
    @ParameterizedTest
    @CsvSource({
        "0.01, 0, 10000, 1",
        "0.01, 2, 10000, 1",
        "0.001, 2, 10000, 1",
        "0.01, 2, 150000, 4",
        "0.001, 2, 150000, 4",
        "0.1, 1, 50000, 5"
    })
    void falsePositiveRateIsWithinItsBound(double errorRate, int expansion, int items, int subFilters) {
        var filter = BloomFilter.create(cache, Objects.requireNonNull(BloomLayout.of(CAPACITY, errorRate, expansion)));
        for (int i = 0; i < items; i++) {
            filter.add(item(i), cache);
        }

        assertEquals(subFilters, filter.subFilterCount());
        assertEquals(items, found(filter, 0, items));
        long falsePositives = found(filter, items, items + QUERIES);
        // The rate of a full filter is close to the bound, so the noise of the sample must be allowed for.
        double expectedMax = errorRate * QUERIES;
        assertTrue(falsePositives < expectedMax + 6 * Math.sqrt(expectedMax), falsePositives + " false positives");
        filter.free(cache);
    }

    /// The example in Redis's reference for BF.SCANDUMP shows these bytes.
    @Test
    void headerAndBitsMatchRedis() {
        var filter = BloomFilter.create(cache, Objects.requireNonNull(BloomLayout.of(10, 0.1, 2)));

        filter.add(Slice.of("item1"), cache);

        assertEquals(
                "0100000000000000 01000000 05000000 02000000 0800000000000000 4000000000000000 0100000000000000"
                        .concat("9a9999999999a93f 4af7d49edef01840 05000000 0a00000000000000 00")
                        .replace(" ", ""),
                HexFormat.of().formatHex(filter.layout().scanDumpHeader()));
        assertEquals(
                "0108008000042000",
                HexFormat.of().formatHex(filter.scanDumpChunkFrom(0).toBytes()));
        filter.free(cache);
    }

    private long found(BloomFilter filter, long from, long to) {
        return LongStream.range(from, to)
                .filter(i -> filter.mayContain(item(i)))
                .count();
    }

    private Slice item(long number) {
        return new Slice().point(text, Numbers.write(text, first + number));
    }
}
