package io.redpoll.node.command;

import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.error.CommandException;
import io.redpoll.proto.resp.Arguments;

/// Finds keys for COMMAND GETKEYS. Unlike [Command#findKeys], it follows the key specifications as a client would, so
/// it also finds keys in some calls that would fail, and a key that a later option overrides.
public final class ReportedKeys {
    private ReportedKeys() {}

    /// The positions of the keys of a call whose arity is right.
    ///
    /// @throws CommandException if the arguments do not show the keys
    public static KeyPositions find(Command command, Arguments call, Dialect dialect) {
        var keys = new KeyPositions();
        boolean isValid = command.findKeys(call, keys);
        var specs = command.keySpecs();
        if (specs.getLast() instanceof KeySpec.Behind) {
            return findAfterKeywords(command, call);
        }
        for (var spec : specs) {
            switch (spec) {
                case KeySpec.Counted counted ->
                    isValid &= !call.at(counted.numkeysIndex()).is("0");
                case KeySpec.Range range ->
                    isValid &=
                            range.firstKeyIndex() < call.count() || !dialect.has(Behavior.GETKEYS_NEEDS_OPTIONAL_KEYS);
                case KeySpec.HalfAfter half -> isValid = isValid || addHalfAfter(half, command, call, keys);
                default -> {}
            }
        }
        if (!isValid && !command.has(Flag.NO_MANDATORY_KEYS)) {
            throw CommandException.INVALID_COMMAND_ARGUMENTS;
        }
        return keys;
    }

    /// @return whether there was a key to add
    private static boolean addHalfAfter(KeySpec.HalfAfter spec, Command command, Arguments call, KeyPositions keys) {
        int first = indexAfter(spec.keyword(), spec.searchStartIndex(), call);
        for (int i = 0; i < (call.count() - first) / 2; i++) {
            keys.add(first + i, command.keyAccesses().getFirst());
        }
        return keys.count() > 0;
    }

    private static KeyPositions findAfterKeywords(Command command, Arguments call) {
        var keys = new KeyPositions();
        for (int i = 0; i < command.keySpecs().size(); i++) {
            int position = command.keySpecs().get(i) instanceof KeySpec.Behind behind
                    ? indexAfter(behind.keyword(), behind.searchStartIndex(), call)
                    : command.firstKeyIndex;
            if (position < call.count()) {
                keys.add(position, command.keyAccesses().get(i));
            }
        }
        return keys;
    }

    /// The index after the first occurrence of a keyword; the number of arguments if there is none.
    private static int indexAfter(String keyword, int startIndex, Arguments call) {
        for (int i = startIndex; i < call.count(); i++) {
            if (call.at(i).is(keyword)) {
                return i + 1;
            }
        }
        return call.count();
    }
}
