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
        boolean find(Arguments call, KeyPositions keyPositions);
    }

    private final KeySpec[] keySpecs;
    private final KeyAccess[] accessBySpec;

    KeyFinder(List<KeySpec> keySpecs, List<KeyAccess> accessBySpec) {
        this.keySpecs = keySpecs.toArray(new KeySpec[0]);
        this.accessBySpec = accessBySpec.toArray(new KeyAccess[0]);
    }

    /// Adds the positions of the keys in the order of the arguments; none if the call has fewer keys than it says.
    boolean find(Arguments call, KeyPositions keyPositions) {
        for (int i = 0; i < keySpecs.length; i++) {
            boolean isValid = switch (keySpecs[i]) {
                case Range range -> findKeysInRange(range, call, accessBySpec[i], keyPositions);
                case Counted counted -> findKeysAfterNumkeys(counted, call, accessBySpec[i], keyPositions);
                case KeySpec other -> throw new IllegalStateException("the keys of " + call.at(0) + " need a method");
            };
            if (!isValid) {
                keyPositions.clear();
                return false;
            }
        }
        return true;
    }

    private static boolean findKeysInRange(Range range, Arguments call, KeyAccess access, KeyPositions keyPositions) {
        int lastKeyPosition = range.lastKeyOffset() < 0
                ? call.count() + range.lastKeyOffset()
                : range.firstKeyIndex() + range.lastKeyOffset();
        for (int position = range.firstKeyIndex(); position <= lastKeyPosition; position += range.keyStep()) {
            keyPositions.add(position, access);
        }
        return true;
    }

    private static boolean findKeysAfterNumkeys(
            Counted numkeysSpec, Arguments call, KeyAccess access, KeyPositions keyPositions) {
        var numkeysArgument = call.at(numkeysSpec.numkeysIndex());
        long keyCount = numkeysArgument.isLong() ? numkeysArgument.toLong() : -1;
        if (keyCount < 0
                || keyCount > call.count()
                || numkeysSpec.numkeysIndex() + keyCount * numkeysSpec.keyStep() >= call.count()) {
            return false;
        }
        for (int i = 0; i < keyCount; i++) {
            keyPositions.add(numkeysSpec.numkeysIndex() + 1 + i * numkeysSpec.keyStep(), access);
        }
        return true;
    }
}
