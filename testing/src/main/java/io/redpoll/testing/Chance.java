package io.redpoll.testing;

import java.util.Arrays;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// Random input for tests, with more values near the limits of a range than a uniform distribution.
///
/// It depends only on the [Seed]. `-Drounds=1000000` sets the number of rounds.
public final class Chance {
    private static final long[] EDGE_LONGS = {
        0, 1, -1, 2, -2, Long.MAX_VALUE, Long.MAX_VALUE - 1, Long.MIN_VALUE, Long.MIN_VALUE + 1
    };
    private static final byte[] EDGE_BYTES = {0, 1, -1, Byte.MAX_VALUE, Byte.MIN_VALUE};

    private final SplittableRandom random;

    private Chance(long seed) {
        random = new SplittableRandom(seed);
    }

    /// Runs a check `count` times, each time with another seed.
    public static void runRounds(int count, Consumer<Chance> check) {
        long rounds = Long.getLong("rounds", count);
        for (long round = 1; round <= rounds; round++) {
            try {
                check.accept(new Chance(Seed.of(round)));
            } catch (RuntimeException | AssertionError failure) {
                throw new AssertionError("in round " + round + ": " + failure, failure);
            }
        }
    }

    /// The same source as a `java.util.Random`.
    public Random random() {
        return Random.from(random);
    }

    public long anyLong() {
        return shouldPickEdgeCase()
                ? EDGE_LONGS[random.nextInt(EDGE_LONGS.length)]
                : random.nextLong() >> random.nextInt(Long.SIZE);
    }

    /// A number from 0 to `max`, both inclusive.
    public int upTo(int max) {
        if (shouldPickEdgeCase()) {
            return random.nextBoolean() ? 0 : max;
        }
        int end = random.nextBoolean() ? max : random.nextInt(max + 1);
        return random.nextInt(end + 1);
    }

    /// Random bytes, or the same byte repeated.
    public byte[] bytes(int lengthMin, int lengthMax) {
        var bytes = new byte[lengthMin + upTo(lengthMax - lengthMin)];
        if (shouldPickEdgeCase()) {
            Arrays.fill(bytes, EDGE_BYTES[random.nextInt(EDGE_BYTES.length)]);
        } else {
            random.nextBytes(bytes);
        }
        return bytes;
    }

    public String text(String alphabet, int lengthMax) {
        var text = new StringBuilder();
        for (int i = upTo(lengthMax); i > 0; i--) {
            text.append(alphabet.charAt(random.nextInt(alphabet.length())));
        }
        return text.toString();
    }

    private boolean shouldPickEdgeCase() {
        return random.nextInt(16) == 0;
    }
}
