package io.redpoll.node.command;

import io.redpoll.node.command.KeySpec.Counted;
import io.redpoll.node.command.KeySpec.Range;
import io.redpoll.proto.resp.Arguments;
import java.util.List;

/// Finds the keys of a call, without allocation.
public final class KeyFinder {
    /// A method that finds the keys of a command whose syntax does not show them.
    @FunctionalInterface
    public interface Finder {
        /// Adds the position of each key; or returns false, and adds none, if the call is not a valid one.
        boolean find(Arguments call, KeyPositions into);
    }

    private final KeySpec[] specs;
    private final KeyAccess[] accesses;

    KeyFinder(List<KeySpec> specs, List<KeyAccess> accesses) {
        this.specs = specs.toArray(new KeySpec[0]);
        this.accesses = accesses.toArray(new KeyAccess[0]);
    }

    /// Adds the positions of the keys in the order of the arguments; none if the call has fewer keys than it says.
    boolean find(Arguments call, KeyPositions into) {
        for (int i = 0; i < specs.length; i++) {
            boolean isValid = switch (specs[i]) {
                case Range range -> findKeysInRange(range, call, accesses[i], into);
                case Counted counted -> findKeysAfterNumkeys(counted, call, accesses[i], into);
                case KeySpec other -> throw new IllegalStateException("the keys of " + call.at(0) + " need a method");
            };
            if (!isValid) {
                into.clear();
                return false;
            }
        }
        return true;
    }

    private static boolean findKeysInRange(Range range, Arguments call, KeyAccess access, KeyPositions into) {
        int last = range.last() < 0 ? call.count() + range.last() : range.first() + range.last();
        for (int position = range.first(); position <= last; position += range.step()) {
            into.add(position, access);
        }
        return true;
    }

    private static boolean findKeysAfterNumkeys(Counted counted, Arguments call, KeyAccess access, KeyPositions into) {
        var number = call.at(counted.numkeysIndex());
        long keys = number.isLong() ? number.toLong() : -1;
        if (keys < 0 || keys > call.count() || counted.numkeysIndex() + keys * counted.step() >= call.count()) {
            return false;
        }
        for (int i = 0; i < keys; i++) {
            into.add(counted.numkeysIndex() + 1 + i * counted.step(), access);
        }
        return true;
    }
}
