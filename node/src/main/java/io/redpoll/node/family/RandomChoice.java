package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import java.util.BitSet;
import java.util.concurrent.ThreadLocalRandom;

/// A random selection of indexes, each at most once (Floyd's algorithm).
final class RandomChoice {
    private final int count;
    private final BitSet chosen;

    private RandomChoice(int all, int count) {
        this.count = count;
        this.chosen = new BitSet(all);
    }

    /// Chooses `wanted` of the indexes from 0 to `all` − 1, or all of them if more are wanted.
    static RandomChoice of(Call call, int all, long wanted) {
        call.memory().reserveHeap(all / Byte.SIZE);
        var choice = new RandomChoice(all, (int) Math.min(all, wanted));
        var random = ThreadLocalRandom.current();
        for (int i = all - choice.count; i < all; i++) {
            int place = random.nextInt(i + 1);
            choice.chosen.set(choice.chosen.get(place) ? i : place);
        }
        return choice;
    }

    int count() {
        return count;
    }

    /// The first chosen index that is at least `from`; −1 if there is none.
    int next(int from) {
        return chosen.nextSetBit(from);
    }

    boolean has(int place) {
        return chosen.get(place);
    }
}
