package io.redpoll.node.command;

import io.redpoll.platform.bytes.Glob;
import io.redpoll.platform.bytes.Slice;

/// A glob pattern that a command matches against many names. It counts the compared bytes, and moves the command to a
/// worker thread if they are too many for an event loop. Use it only before the command changes anything.
public final class NamePattern {
    /// About how many bytes are compared in one step of [Call#expectWork(long)].
    private static final int BYTES_COMPARED_PER_WORK_STEP = 50;

    private final Call call;
    private final Slice globPattern;
    private final boolean ignoresCase;
    private long comparedBytes;

    /// @param ignoresCase whether ASCII letters match in either case
    public NamePattern(Call call, Slice globPattern, boolean ignoresCase) {
        this.call = call;
        this.globPattern = globPattern;
        this.ignoresCase = ignoresCase;
    }

    public boolean matches(Slice name) {
        int signedComparedBytes =
                Glob.matchAndCountBytes(globPattern, name, ignoresCase, Glob.REPEATED_COMPARISONS_MAX);
        comparedBytes += Math.abs(signedComparedBytes);
        call.expectWork(comparedBytes / BYTES_COMPARED_PER_WORK_STEP);
        return signedComparedBytes > 0;
    }
}
