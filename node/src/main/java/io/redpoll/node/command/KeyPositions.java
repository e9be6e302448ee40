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

        int firstArgumentPosition;
        int positionStep;
        KeyAccess access = KeyAccess.NAMES;

        int positionOf(int keyIndex) {
            return firstArgumentPosition + (keyIndex - firstKeyIndex) * positionStep;
        }
    }

    private Run[] evenlySpacedRuns = {new Run()};
    private int runCount;
    private int keyCount;

    public void clear() {
        keyCount = 0;
        runCount = 0;
        if (evenlySpacedRuns.length > RETAINED_RUNS_MAX) {
            evenlySpacedRuns = Arrays.copyOf(evenlySpacedRuns, RETAINED_RUNS_MAX);
        }
    }

    public int count() {
        return keyCount;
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
            if (evenlySpacedRuns[middle].firstKeyIndex <= keyIndex) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return evenlySpacedRuns[low];
    }

    public void add(int argumentPosition, KeyAccess access) {
        if (runCount == 0 || !tryExtendRun(evenlySpacedRuns[runCount - 1], argumentPosition, access)) {
            beginRun(argumentPosition, access);
        }
        keyCount++;
    }

    private boolean tryExtendRun(Run run, int argumentPosition, KeyAccess access) {
        if (keyCount == run.firstKeyIndex + 1) {
            run.positionStep = argumentPosition - run.firstArgumentPosition;
        }
        return run.access == access && run.positionOf(keyCount) == argumentPosition;
    }

    private void beginRun(int argumentPosition, KeyAccess access) {
        if (runCount == evenlySpacedRuns.length) {
            evenlySpacedRuns = Arrays.copyOf(evenlySpacedRuns, 2 * runCount);
            for (int i = runCount; i < evenlySpacedRuns.length; i++) {
                evenlySpacedRuns[i] = new Run();
            }
        }
        var run = evenlySpacedRuns[runCount++];
        run.firstKeyIndex = keyCount;
        run.firstArgumentPosition = argumentPosition;
        run.access = access;
    }
}
