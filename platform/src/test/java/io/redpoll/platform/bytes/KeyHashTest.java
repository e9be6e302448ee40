package io.redpoll.platform.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Chance;
import java.util.HashMap;
import java.util.HashSet;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KeyHashTest {
    private static final int KEYS = 1 << 16;

    @Test
    void hashDoesNotDependOnTheAddress() {
        Chance.runRounds(1000, chance -> {
            byte[] bytes = chance.bytes(0, 100);
            int shift = chance.upTo(9);
            var room = Slice.of(new byte[bytes.length + 30]);
            Memory.fill(room.address(), room.length(), (byte) 0x5a);
            Memory.copy(bytes, 0, room.address() + shift, bytes.length);
            assertEquals(Slice.of(bytes).hash(), KeyHash.of(room.address() + shift, bytes.length));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"%d", "key:%d", "key:%012d", "user:{%d}:profile:and:a:long:tail"})
    void sequentialKeysSpreadOverHighAndLowBits(String format) {
        var hashes = IntStream.range(0, KEYS)
                .mapToLong(i -> Slice.of(format.formatted(i)).hash())
                .toArray();
        assertEquals(KEYS, new HashSet<>(java.util.Arrays.stream(hashes).boxed().toList()).size());
        for (LongUnaryOperator bits :
                new LongUnaryOperator[] {h -> h >>> 52, h -> h & 0xfff, h -> (h >>> 16) & 0xfff}) {
            var counts = new HashMap<Long, Integer>();
            for (long hash : hashes) {
                counts.merge(bits.applyAsLong(hash), 1, Integer::sum);
            }
            // Each of the 4096 values is expected 16 times; a count of 60 would be 11 standard deviations above that.
            assertTrue(counts.values().stream().allMatch(count -> count < 60), format);
            assertEquals(4096, counts.size(), 10, format);
        }
    }

    /// The values are those of Python 3.11: `hash(bytes(range(length)))` with PYTHONHASHSEED=0.
    @ParameterizedTest
    @CsvSource({
        "1, 68a914128e01e473",
        "7, 2f098ab0c751325a",
        "8, ead411e67ebe2eea",
        "9, 75927f9d95124362",
        "15, f30eb725bb91c9ea",
        "16, 8972188433a5c5b7",
        "31, 169739443111d49b"
    })
    void hashIsSipHash13(int length, String expected) {
        var bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) i;
        }
        assertEquals(expected, "%016x".formatted(KeyHash.of(Slice.of(bytes).address(), length, 0, 0)));
    }

    @Test
    void hashDependsOnTheLength() {
        var hashes = new HashSet<Long>();
        for (int length = 0; length < 64; length++) {
            hashes.add(Slice.of(new byte[length]).hash());
        }
        assertEquals(64, hashes.size());
    }
}
