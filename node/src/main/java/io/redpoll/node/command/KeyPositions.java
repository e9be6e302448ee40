package io.redpoll.node.command;

import java.util.Arrays;

/// The positions of the keys among the arguments of a call. One object serves many calls.
///
/// Keys with equal distances and the same access are stored as one run, so that a million keys take no more memory
/// than one.
public final class KeyPositions {
    /// An array for more runs than this is not kept for the next call.
    private static final int KEPT_MAX = 64;

    private static final class Run {
        /// The number of keys in earlier runs.
        int start;

        int position;
        int step;
        KeyAccess access = KeyAccess.NAMES;

        int at(int nth) {
            return position + (nth - start) * step;
        }
    }

    private Run[] runs = {new Run()};
    private int runCount;
    private int count;

    public void clear() {
        count = 0;
        runCount = 0;
        if (runs.length > KEPT_MAX) {
            runs = Arrays.copyOf(runs, KEPT_MAX);
        }
    }

    public int count() {
        return count;
    }

    /// The index among the arguments of the `nth` key, from 0.
    public int at(int nth) {
        return runOf(nth).at(nth);
    }

    /// What the command does to the `nth` key, from 0.
    public KeyAccess access(int nth) {
        return runOf(nth).access;
    }

    private Run runOf(int nth) {
        int low = 0;
        int high = runCount - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (runs[middle].start <= nth) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return runs[low];
    }

    public void add(int position, KeyAccess access) {
        if (runCount == 0 || !tryExtend(runs[runCount - 1], position, access)) {
            beginRun(position, access);
        }
        count++;
    }

    private boolean tryExtend(Run run, int position, KeyAccess access) {
        if (count == run.start + 1) {
            run.step = position - run.position;
        }
        return run.access == access && run.at(count) == position;
    }

    private void beginRun(int position, KeyAccess access) {
        if (runCount == runs.length) {
            runs = Arrays.copyOf(runs, 2 * runCount);
            for (int i = runCount; i < runs.length; i++) {
                runs[i] = new Run();
            }
        }
        var run = runs[runCount++];
        run.start = count;
        run.position = position;
        run.access = access;
    }
}
