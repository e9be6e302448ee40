package io.redpoll.node.store;

import java.util.concurrent.ThreadLocalRandom;

/// How often a key is used (for the LFU policies): a probabilistic counter from 0 to 255, which grows more slowly the
/// larger it is, and decreases with time. It is stored in the 24 bits that otherwise contain the time of the last use.
///
/// ```
/// bits 8–23  minutes since 1970 of the last use, modulo 65536
/// bits 0–7   the count
/// ```
///
/// As in Redis (evict.c, "LFU"): a new key begins at 5, so that it is not evicted first.
final class Frequency {
    private static final int INITIAL_LFU_COUNTER = 5;
    private static final int LFU_COUNTER_MAX = 255;
    private static final int MINUTES_MASK = 0xffff;
    private static final int MINUTES_PER_DAY = 24 * 60;

    private Frequency() {}

    /// The 24-bit value for a new key that is created at this time, in milliseconds since 1970.
    static int initialLfuValue(long nowMs) {
        return ((int) (nowMs / 60_000) & MINUTES_MASK) << 8 | INITIAL_LFU_COUNTER;
    }

    /// The 24-bit value for this count and the current time.
    ///
    /// @param currentLfuValue the result of [#initialLfuValue(long)] for the current time
    static int encodeLfuValue(int currentLfuValue, int count) {
        return (currentLfuValue & ~0xff) | count;
    }

    /// The 24-bit value after one more use.
    ///
    /// @param storedLfuValue the current 24-bit value
    /// @param currentLfuValue the result of [#initialLfuValue(long)] for the current time
    /// @param decayMinutes minutes without use after which the counter is decremented; 0 for never
    /// @param logFactor the larger it is, the more slowly the counter grows
    static int lfuValueAfterAccess(int storedLfuValue, int currentLfuValue, int decayMinutes, int logFactor) {
        int count = decayedCount(storedLfuValue, currentLfuValue, decayMinutes);
        if (count < LFU_COUNTER_MAX) {
            double countAboveInitial = Math.max(0, count - INITIAL_LFU_COUNTER);
            if (ThreadLocalRandom.current().nextDouble() < 1.0 / (countAboveInitial * logFactor + 1)) {
                count++;
            }
        }
        return encodeLfuValue(currentLfuValue, count);
    }

    /// The counter of a key, reduced by the decay since its last use. There is no decay if the clock was set back by up
    /// to a day.
    static int decayedCount(int storedLfuValue, int currentLfuValue, int decayMinutes) {
        int count = storedLfuValue & 0xff;
        if (decayMinutes == 0) {
            return count;
        }
        int idleMinutes = ((currentLfuValue >>> 8) - (storedLfuValue >>> 8)) & MINUTES_MASK;
        return idleMinutes > MINUTES_MASK - MINUTES_PER_DAY ? count : Math.max(0, count - idleMinutes / decayMinutes);
    }
}
