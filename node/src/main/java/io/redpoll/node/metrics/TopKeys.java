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
        final byte[] name;
        final long hash;
        long sum;

        Kept(Slice key, long sum) {
            this.name = key.toBytes();
            this.hash = key.hash();
            this.sum = sum;
        }

        boolean hasName(Slice key) {
            if (hash != key.hash() || name.length != key.length()) {
                return false;
            }
            int same = 0;
            while (same < name.length && name[same] == key.at(same)) {
                same++;
            }
            return same == name.length;
        }
    }

    private final long[] countMinSketch = new long[SKETCH_ROWS * SKETCH_COLUMNS];
    private final @Nullable Kept[] topKeys;

    /// For the names. A search has two rankings.
    private final HeapAccount heapAccount = HeapBudget.LOGS.openAccount(RecentEntries.BYTES_MAX / 2);

    /// @param count how many keys are wanted, at least one
    TopKeys(int count) {
        topKeys = new Kept[count];
    }

    /// @param key copied if it becomes one of the top keys; ignored if it is longer than `Slice.TEXT_BYTES_MAX`
    void add(Slice key, long amount) {
        if (key.length() > Slice.TEXT_BYTES_MAX) {
            return;
        }
        long sum = addToSketch(key.hash(), amount);
        int least = 0;
        for (int i = 0; i < topKeys.length; i++) {
            var each = topKeys[i];
            if (each == null) {
                storeTopKey(i, key, sum);
                return;
            }
            if (each.hasName(key)) {
                each.sum += amount;
                return;
            }
            if (each.sum < sumAt(least)) {
                least = i;
            }
        }
        if (sum > sumAt(least)) {
            storeTopKey(least, key, sum);
        }
    }

    /// Ignores the key if there is no room for its name.
    private void storeTopKey(int index, Slice key, long sum) {
        var replaced = topKeys[index];
        if (heapAccount.tryCharge((long) key.length() - (replaced == null ? 0 : replaced.name.length))) {
            topKeys[index] = new Kept(key, sum);
        }
    }

    void clear() {
        Arrays.fill(topKeys, null);
        heapAccount.release(heapAccount.usedBytes());
    }

    private long sumAt(int index) {
        var each = topKeys[index];
        return each == null ? 0 : each.sum;
    }

    /// Adds to the sketch and returns the sum that it now estimates.
    private long addToSketch(long hash, long amount) {
        long sum = Long.MAX_VALUE;
        for (int row = 0; row < SKETCH_ROWS; row++) {
            sum = Math.min(sum, countMinSketch[cellIndex(row, hash)]);
        }
        sum += amount;
        for (int row = 0; row < SKETCH_ROWS; row++) {
            int cell = cellIndex(row, hash);
            countMinSketch[cell] = Math.max(countMinSketch[cell], sum);
        }
        return sum;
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
                .map(each -> new HotKeys.Ranked(each.name, each.sum))
                .sorted(Comparator.comparingLong((HotKeys.Ranked each) -> each.cost)
                        .reversed())
                .toList();
    }
}
