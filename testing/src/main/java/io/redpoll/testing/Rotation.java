package io.redpoll.testing;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/// Chooses among cases that together take too long for CI, so that other commits run other cases.
public final class Rotation {
    private Rotation() {}

    /// All cases in [Tier#FULL]; otherwise at most `count` of them, chosen by the [Seed].
    ///
    /// @param cases with a `toString` that is the same in every run
    public static <T> List<T> sample(List<T> cases, int count) {
        return Tier.current() == Tier.FULL ? cases : sample(cases, count, Seed.get());
    }

    static <T> List<T> sample(List<T> cases, int count, long seed) {
        // The names take part, so that two lists of the same length do not always give the same positions.
        long names = cases.toString().hashCode();
        var shuffled = new ArrayList<>(cases);
        Collections.shuffle(shuffled, new SplittableRandom(seed + names));
        return shuffled.subList(0, Math.min(count, shuffled.size()));
    }
}
