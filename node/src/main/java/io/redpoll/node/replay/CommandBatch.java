package io.redpoll.node.replay;

import io.redpoll.node.command.Command;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;

/// Commands with one key each, on their way from the thread that reads them to the one that applies them. The arguments
/// are not copied.
final class CommandBatch {
    private static final int COMMANDS_MAX = 2048;

    /// A batch with more arguments is full. No command may have more, because a batch keeps its arrays.
    static final int ARGUMENTS_MAX = 16_384;

    private final Command[] commands = new Command[COMMANDS_MAX];
    private final int[] databases = new int[COMMANDS_MAX];

    /// The offset at which each command's arguments begin. An extra entry marks the end of the last command.
    private final int[] firstArgumentIndexes = new int[COMMANDS_MAX + 1];

    private long[] argumentAddresses = new long[4 * COMMANDS_MAX];
    private int[] argumentLengths = new int[4 * COMMANDS_MAX];
    private int count;

    boolean isFull() {
        return count == COMMANDS_MAX || firstArgumentIndexes[count] > ARGUMENTS_MAX;
    }

    int count() {
        return count;
    }

    void clear() {
        count = 0;
    }

    /// Frees the arrays for the arguments of an empty batch.
    void shrink() {
        argumentAddresses = new long[0];
        argumentLengths = new int[0];
    }

    void add(Command command, int database, Slice[] arguments, int argumentCount) {
        int at = firstArgumentIndexes[count];
        int end = at + argumentCount;
        if (end > argumentAddresses.length) {
            argumentAddresses = Arrays.copyOf(argumentAddresses, 2 * end);
            argumentLengths = Arrays.copyOf(argumentLengths, 2 * end);
        }
        for (int i = 0; i < argumentCount; i++) {
            argumentAddresses[at + i] = arguments[i].address();
            argumentLengths[at + i] = arguments[i].length();
        }
        commands[count] = command;
        databases[count] = database;
        count++;
        firstArgumentIndexes[count] = end;
    }

    Command command(int index) {
        return commands[index];
    }

    int database(int index) {
        return databases[index];
    }

    int argumentCount(int index) {
        return firstArgumentIndexes[index + 1] - firstArgumentIndexes[index];
    }

    /// Points a slice at an argument of a command. Argument 0 is the command name.
    Slice argument(int index, int argument, Slice into) {
        int at = firstArgumentIndexes[index] + argument;
        return into.point(argumentAddresses[at], argumentLengths[at]);
    }
}
