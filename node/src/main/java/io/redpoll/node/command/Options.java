package io.redpoll.node.command;

import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;

/// Walks over the options of a call, each a word with or without arguments of its own.
///
///     var options = call.optionsFrom(3);
///     while (options.next()) {
///         if (options.is("EX")) seconds = options.number();
///         else if (options.is("NX")) …
///         else throw SYNTAX;
///     }
public final class Options {
    private final Arguments arguments;
    private int currentIndex;

    /// Each call object has one instance, which is reused for every command.
    Options(Arguments arguments) {
        this.arguments = arguments;
    }

    Options startAt(int index) {
        currentIndex = index - 1;
        return this;
    }

    /// Moves to the next argument; false at the end.
    public boolean next() {
        return ++currentIndex < arguments.count();
    }

    /// Whether the current argument is the word, in any case.
    public boolean is(String word) {
        return arguments.at(currentIndex).is(word);
    }

    /// Position of the current argument in the call.
    public int argumentIndex() {
        return currentIndex;
    }

    public Slice currentArgument() {
        return arguments.at(currentIndex);
    }

    /// Whether `count` more arguments follow the current one.
    public boolean hasArgumentsLeft(int count) {
        return currentIndex + count < arguments.count();
    }

    /// Moves to the next argument and returns it.
    ///
    /// @throws CommandException `SYNTAX` if there is none
    public Slice value() {
        if (!next()) {
            throw CommandException.SYNTAX;
        }
        return arguments.at(currentIndex);
    }

    /// Moves to the next argument and returns it as a number.
    ///
    /// @throws CommandException `SYNTAX` if there is none, `NOT_AN_INTEGER` if it is not a number
    public long nextLong() {
        var value = value();
        if (!value.isLong()) {
            throw CommandException.NOT_AN_INTEGER;
        }
        return value.toLong();
    }

    /// Moves to the next argument and returns it as a non-negative integer.
    ///
    /// @param errorIfInvalid the error to throw if the argument is not such a number
    public long nextNonNegativeLong(CommandException errorIfInvalid) {
        var value = value();
        if (!value.isLong() || value.toLong() < 0) {
            throw errorIfInvalid;
        }
        return value.toLong();
    }
}
