package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;

/// Counts the comparisons of a read that searches many texts. It declares them as the call's work, and ends a search
/// that needs far more of them than the texts have bytes, because a client can choose one that would take days.
final class SearchWork {
    /// How many comparisons a search may always use.
    private static final int FREE_COMPARISONS = 1 << 24;

    /// How many more it may use for each byte of the texts: enough for the longest regular expression of ARGREP, unless
    /// it has counted repetitions.
    private static final int COMPARISONS_PER_BYTE_MAX = 4096;

    /// That allowance ends here. Beyond it, a search may use only [#COMPARISONS_PER_STEP] for each byte.
    private static final long ALLOWANCE_MAX = 1L << 31;

    private static final int COMPARISONS_PER_STEP = 16;

    private final Call call;
    private long comparisons;
    private long searchedBytes;
    private long comparisonsMax = FREE_COMPARISONS;

    SearchWork(Call call) {
        this.call = call;
    }

    /// Counts a text, and reading it once.
    void beginText(int length) {
        searchedBytes += length + 1L;
        comparisonsMax = FREE_COMPARISONS
                + Math.min(searchedBytes * COMPARISONS_PER_BYTE_MAX, ALLOWANCE_MAX)
                + searchedBytes * COMPARISONS_PER_STEP;
        add(COMPARISONS_PER_STEP + length);
    }

    /// @throws CommandException if they are too many
    void add(long moreComparisons) {
        comparisons += moreComparisons;
        if (comparisons > comparisonsMax) {
            throw tooComplexError();
        }
        expect(0);
    }

    /// Declares comparisons that may follow, without counting them.
    void expect(long moreComparisons) {
        call.expectWork((comparisons + moreComparisons) / COMPARISONS_PER_STEP);
    }

    static CommandException tooComplexError() {
        return CommandException.error("the search needs too many comparisons, use simpler patterns");
    }
}
