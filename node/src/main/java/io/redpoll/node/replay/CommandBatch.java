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
    private int commandCount;

    boolean isFull() {
        return commandCount == COMMANDS_MAX || firstArgumentIndexes[commandCount] > ARGUMENTS_MAX;
    }

    int commandCount() {
        return commandCount;
    }

    void clear() {
        commandCount = 0;
    }

    /// Frees the arrays for the arguments of an empty batch.
    void releaseArgumentArrays() {
        argumentAddresses = new long[0];
        argumentLengths = new int[0];
    }

    void add(Command command, int database, Slice[] arguments, int argumentCount) {
        int argumentIndex = firstArgumentIndexes[commandCount];
        int endArgumentIndex = argumentIndex + argumentCount;
        if (endArgumentIndex > argumentAddresses.length) {
            argumentAddresses = Arrays.copyOf(argumentAddresses, 2 * endArgumentIndex);
            argumentLengths = Arrays.copyOf(argumentLengths, 2 * endArgumentIndex);
        }
        for (int i = 0; i < argumentCount; i++) {
            argumentAddresses[argumentIndex + i] = arguments[i].address();
            argumentLengths[argumentIndex + i] = arguments[i].length();
        }
        commands[commandCount] = command;
        databases[commandCount] = database;
        commandCount++;
        firstArgumentIndexes[commandCount] = endArgumentIndex;
    }

    Command command(int commandIndex) {
        return commands[commandIndex];
    }

    int database(int commandIndex) {
        return databases[commandIndex];
    }

    int argumentCount(int commandIndex) {
        return firstArgumentIndexes[commandIndex + 1] - firstArgumentIndexes[commandIndex];
    }

    /// Points a slice at an argument of a command. Argument 0 is the command name.
    Slice argument(int commandIndex, int argument, Slice into) {
        int argumentIndex = firstArgumentIndexes[commandIndex] + argument;
        return into.point(argumentAddresses[argumentIndex], argumentLengths[argumentIndex]);
    }
}
