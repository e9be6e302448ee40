package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import java.util.BitSet;
import java.util.concurrent.ThreadLocalRandom;

/// A random selection of indexes, each at most once (Floyd's algorithm).
final class RandomChoice {
    private final int chosenCount;
    private final BitSet chosenIndexes;

    private RandomChoice(int totalCount, int chosenCount) {
        this.chosenCount = chosenCount;
        this.chosenIndexes = new BitSet(totalCount);
    }

    /// Chooses `wantedCount` of the indexes from 0 to `totalCount` − 1, or all of them if more are wanted.
    static RandomChoice chooseIndexes(Call call, int totalCount, long wantedCount) {
        call.memory().reserveHeap(totalCount / Byte.SIZE);
        var choice = new RandomChoice(totalCount, (int) Math.min(totalCount, wantedCount));
        var random = ThreadLocalRandom.current();
        for (int i = totalCount - choice.chosenCount; i < totalCount; i++) {
            int randomIndex = random.nextInt(i + 1);
            choice.chosenIndexes.set(choice.chosenIndexes.get(randomIndex) ? i : randomIndex);
        }
        return choice;
    }

    int chosenCount() {
        return chosenCount;
    }

    /// The first chosen index that is at least `fromIndex`; −1 if there is none.
    int nextChosenIndex(int fromIndex) {
        return chosenIndexes.nextSetBit(fromIndex);
    }

    boolean isChosen(int index) {
        return chosenIndexes.get(index);
    }
}
