package io.redpoll.lua.library;

import java.util.concurrent.atomic.AtomicLong;

/// The numbers of `math.random` as in Redis: the linear congruential generator `drand48` with a fixed seed.
///
/// Redis has one sequence for the whole process, which continues from script to script. Any thread may use it.
public final class RandomSequence {
    private static final long INITIAL_STATE = 0x1234_ABCD_330EL;
    private static final long SEED_LOW_BITS = 0x330E;
    private static final long MULTIPLIER = 0x5_DEEC_E66DL;
    private static final long INCREMENT = 0xB;
    private static final long STATE_MASK = (1L << 48) - 1;

    private final AtomicLong state = new AtomicLong(INITIAL_STATE);

    void seed(int seed) {
        state.set(((seed & 0xffff_ffffL) << 16) | SEED_LOW_BITS);
    }

    /// The next number, from 0 to below 1.
    double next() {
        long nextState = state.updateAndGet(before -> (before * MULTIPLIER + INCREMENT) & STATE_MASK);
        return (double) ((nextState >>> 17) % Integer.MAX_VALUE) / Integer.MAX_VALUE;
    }
}
