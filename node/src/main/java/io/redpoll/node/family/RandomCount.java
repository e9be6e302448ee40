package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;

/// The count argument of SRANDMEMBER, HRANDFIELD and ZRANDMEMBER. A negative count allows repetitions.
final class RandomCount {
    /// The most elements in a reply with repetitions: even the shortest ones take almost 1 GB.
    private static final int REPEATED_ELEMENTS_MAX = 1 << 27;

    /// The cost of choosing an element and writing it to the reply, in steps.
    private static final int STEPS_PER_DRAW = 2;

    /// If more than one in this many elements is wanted, iterating over all elements is faster than drawing them.
    private static final int TOTAL_TO_WANTED_RATIO_MIN = 16;

    private RandomCount() {}

    /// The argument at `index`.
    ///
    /// @param repliesInPairs whether each element comes with its value or score
    /// @throws CommandException if Redis refuses the count (object.c, getRangeLongFromObjectOrReply)
    static long parseAt(Call call, int index, boolean repliesInPairs) {
        long count = call.longAt(index);
        if (count == Long.MIN_VALUE) {
            throw CommandException.COUNT_OUT_OF_RANGE;
        }
        if (repliesInPairs && Math.abs(count) > Long.MAX_VALUE / 2) {
            throw CommandException.OUT_OF_RANGE;
        }
        return count;
    }

    /// Whether `count` different elements of a key should be drawn one by one, instead of iterating over
    /// `totalCount` of them.
    static boolean shouldDrawOneByOne(Call call, long count, int totalCount) {
        boolean shouldDrawOneByOne = count <= totalCount / TOTAL_TO_WANTED_RATIO_MIN;
        call.expectWork(shouldDrawOneByOne ? count * STEPS_PER_DRAW : totalCount);
        return shouldDrawOneByOne;
    }

    /// How many elements to return for a negative count, if the key is not empty.
    ///
    /// @throws CommandException `OUT_OF_RANGE` if they do not fit into a reply
    static int countWithRepeats(Call call, long count) {
        if (count < -REPEATED_ELEMENTS_MAX) {
            throw CommandException.OUT_OF_RANGE;
        }
        call.expectWork(-count * STEPS_PER_DRAW);
        return (int) -count;
    }
}
