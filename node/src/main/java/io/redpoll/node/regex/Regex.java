package io.redpoll.node.regex;

import io.redpoll.platform.bytes.Slice;
import java.util.function.LongConsumer;

/// A compiled regular expression in the syntax of [RegexParser]. Used by one thread.
///
/// It follows all paths through the automaton at once (Thompson, "Regular Expression Search Algorithm", 1968), so each
/// byte of a text visits each instruction at most once. `java.util.regex` would not do for the patterns of clients: it
/// can take exponential time, and overflows the stack on long texts.
public final class Regex {
    /// Work is reported in portions of this many instructions.
    private static final int UNREPORTED_VISITS_MAX = 4096;

    private final Program program;
    private final LongConsumer onWork;

    /// For each instruction, the last [#round] in which it was reached.
    private final long[] reachedInRound;

    /// The instructions that were reached at the current position of the text.
    private int[] reached;

    private int[] reachedBefore;
    private int reachedCount;

    /// Counts the positions of all texts.
    private long round;

    /// @param ignoresCase whether ASCII letters match in either case
    /// @param onWork gets the number of instructions that were written or visited; may throw to stop the work
    public Regex(byte[] pattern, boolean ignoresCase, LongConsumer onWork) throws RegexException {
        this.onWork = onWork;
        program = new Program(onWork);
        new RegexParser(pattern, ignoresCase, program).parse();
        reachedInRound = new long[program.size() + 1];
        reached = new int[program.size() + 1];
        reachedBefore = new int[program.size() + 1];
    }

    /// About how much of the heap this object takes.
    public long heapBytes() {
        return program.heapBytes() + (Long.BYTES + 2L * Integer.BYTES) * reached.length;
    }

    /// Whether any part of the text matches.
    public boolean occursIn(Slice text) {
        long visits = 0;
        beginRound();
        for (int position = 0; ; position++) {
            reach(0);
            boolean isMatch = followJumps(text, position);
            boolean isDone = isMatch || position == text.length();
            visits += reachedCount;
            if (isDone || visits > UNREPORTED_VISITS_MAX) {
                onWork.accept(visits);
                visits = 0;
            }
            if (isDone) {
                return isMatch;
            }
            consume(text.at(position) & 0xff);
        }
    }

    /// Reaches all instructions that need no further byte. Returns whether the end is among them.
    private boolean followJumps(Slice text, int position) {
        for (int i = 0; i < reachedCount; i++) {
            int at = reached[i];
            if (at == program.size()) {
                return true;
            }
            switch (program.operation(at)) {
                case Program.JUMP -> reach(at + program.operand(at));
                case Program.FORK -> {
                    reach(at + 1);
                    reach(at + program.operand(at));
                }
                case Program.ANCHOR -> {
                    if (program.anchor(at).holdsAt(text, position)) {
                        reach(at + 1);
                    }
                }
                default -> {}
            }
        }
        return false;
    }

    private void consume(int value) {
        int count = reachedCount;
        int[] before = reached;
        reached = reachedBefore;
        reachedBefore = before;
        beginRound();
        for (int i = 0; i < count; i++) {
            int at = before[i];
            int operation = program.operation(at);
            if ((operation == Program.BYTE && program.operand(at) == value)
                    || (operation == Program.CLASS && program.byteClass(at).get(value))) {
                reach(at + 1);
            }
        }
    }

    private void beginRound() {
        round++;
        reachedCount = 0;
    }

    private void reach(int at) {
        if (reachedInRound[at] != round) {
            reachedInRound[at] = round;
            reached[reachedCount++] = at;
        }
    }
}
