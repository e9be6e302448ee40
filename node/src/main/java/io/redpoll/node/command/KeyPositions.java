package io.redpoll.node.command;

import java.util.Arrays;

/// The positions of the keys among the arguments of a call. One object serves many calls.
///
/// Keys with equal distances and the same access are stored as one run, so that a million keys take no more memory
/// than one.
public final class KeyPositions {
    /// An array for more runs than this is not kept for the next call.
    private static final int RETAINED_RUNS_MAX = 64;

    private static final class Run {
        /// The number of keys in earlier runs.
        int firstKeyIndex;

        int firstPosition;
        int step;
        KeyAccess access = KeyAccess.NAMES;

        int positionOf(int keyIndex) {
            return firstPosition + (keyIndex - firstKeyIndex) * step;
        }
    }

    private Run[] runs = {new Run()};
    private int runCount;
    private int count;

    public void clear() {
        count = 0;
        runCount = 0;
        if (runs.length > RETAINED_RUNS_MAX) {
            runs = Arrays.copyOf(runs, RETAINED_RUNS_MAX);
        }
    }

    public int count() {
        return count;
    }

    /// The index among the arguments of the `keyIndex` key, from 0.
    public int positionOf(int keyIndex) {
        return runOf(keyIndex).positionOf(keyIndex);
    }

    /// What the command does to the `keyIndex` key, from 0.
    public KeyAccess accessOf(int keyIndex) {
        return runOf(keyIndex).access;
    }

    private Run runOf(int keyIndex) {
        int low = 0;
        int high = runCount - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (runs[middle].firstKeyIndex <= keyIndex) {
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
        if (count == run.firstKeyIndex + 1) {
            run.step = position - run.firstPosition;
        }
        return run.access == access && run.positionOf(count) == position;
    }

    private void beginRun(int position, KeyAccess access) {
        if (runCount == runs.length) {
            runs = Arrays.copyOf(runs, 2 * runCount);
            for (int i = runCount; i < runs.length; i++) {
                runs[i] = new Run();
            }
        }
        var run = runs[runCount++];
        run.firstKeyIndex = count;
        run.firstPosition = position;
        run.access = access;
    }
}
