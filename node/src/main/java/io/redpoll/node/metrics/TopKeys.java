package io.redpoll.node.metrics;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the keys with the largest sums among any number of keys, in little memory. A count-min sketch with
/// conservative update (Estan and Varghese, 2002; Cormode and Muthukrishnan, 2005) estimates a key's sum until the key
/// is among the largest. From then on the key is counted exactly. A sum is never underestimated, and is overestimated
/// by less than a thousandth of the total of all keys. Not thread-safe.
final class TopKeys {
    private static final int SKETCH_ROWS = 4;
    private static final int SKETCH_COLUMNS = 1 << 13;

    private static final class Kept {
        final byte[] keyName;
        final long hash;
        long totalCost;

        Kept(Slice key, long totalCost) {
            this.keyName = key.toBytes();
            this.hash = key.hash();
            this.totalCost = totalCost;
        }

        boolean hasName(Slice key) {
            if (hash != key.hash() || keyName.length != key.length()) {
                return false;
            }
            int matchingByteCount = 0;
            while (matchingByteCount < keyName.length && keyName[matchingByteCount] == key.at(matchingByteCount)) {
                matchingByteCount++;
            }
            return matchingByteCount == keyName.length;
        }
    }

    private final long[] countMinSketch = new long[SKETCH_ROWS * SKETCH_COLUMNS];
    private final @Nullable Kept[] topKeys;

    /// For the names. A search has two rankings.
    private final HeapAccount heapAccount = HeapBudget.LOGS.openAccount(RecentEntries.HEAP_BYTES_MAX / 2);

    /// @param topKeyCount how many keys are wanted, at least one
    TopKeys(int topKeyCount) {
        topKeys = new Kept[topKeyCount];
    }

    /// @param key copied if it becomes one of the top keys; ignored if it is longer than `Slice.TEXT_BYTES_MAX`
    void add(Slice key, long cost) {
        if (key.length() > Slice.TEXT_BYTES_MAX) {
            return;
        }
        long estimatedCost = addToSketch(key.hash(), cost);
        int cheapestIndex = 0;
        for (int i = 0; i < topKeys.length; i++) {
            var topKey = topKeys[i];
            if (topKey == null) {
                storeTopKey(i, key, estimatedCost);
                return;
            }
            if (topKey.hasName(key)) {
                topKey.totalCost += cost;
                return;
            }
            if (topKey.totalCost < totalCostAt(cheapestIndex)) {
                cheapestIndex = i;
            }
        }
        if (estimatedCost > totalCostAt(cheapestIndex)) {
            storeTopKey(cheapestIndex, key, estimatedCost);
        }
    }

    /// Ignores the key if there is no room for its name.
    private void storeTopKey(int index, Slice key, long estimatedCost) {
        var replaced = topKeys[index];
        if (heapAccount.tryCharge((long) key.length() - (replaced == null ? 0 : replaced.keyName.length))) {
            topKeys[index] = new Kept(key, estimatedCost);
        }
    }

    void clear() {
        Arrays.fill(topKeys, null);
        heapAccount.release(heapAccount.usedBytes());
    }

    private long totalCostAt(int index) {
        var topKey = topKeys[index];
        return topKey == null ? 0 : topKey.totalCost;
    }

    /// Adds to the sketch and returns the sum that it now estimates.
    private long addToSketch(long hash, long cost) {
        long estimatedCost = Long.MAX_VALUE;
        for (int row = 0; row < SKETCH_ROWS; row++) {
            estimatedCost = Math.min(estimatedCost, countMinSketch[cellIndex(row, hash)]);
        }
        estimatedCost += cost;
        for (int row = 0; row < SKETCH_ROWS; row++) {
            int cell = cellIndex(row, hash);
            countMinSketch[cell] = Math.max(countMinSketch[cell], estimatedCost);
        }
        return estimatedCost;
    }

    /// A cell in a row of the sketch. The hash functions of all rows are made from two halves of one hash (Kirsch and
    /// Mitzenmacher, 2006).
    private static int cellIndex(int row, long hash) {
        int column =
                ((int) hash + row * (int) ((hash >>> 32) | 1)) >>> (32 - Integer.numberOfTrailingZeros(SKETCH_COLUMNS));
        return row * SKETCH_COLUMNS + column;
    }

    /// The keys with the largest sums, the largest first.
    List<HotKeys.Ranked> ranking() {
        return Arrays.stream(topKeys)
                .flatMap(Stream::ofNullable)
                .map(each -> new HotKeys.Ranked(each.keyName, each.totalCost))
                .sorted(Comparator.comparingLong((HotKeys.Ranked each) -> each.totalNsOrBytes)
                        .reversed())
                .toList();
    }
}
