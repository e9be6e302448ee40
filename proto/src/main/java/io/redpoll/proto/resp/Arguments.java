package io.redpoll.proto.resp;

import io.redpoll.platform.bytes.Slice;

/// The arguments of one command, its name first.
public interface Arguments {
    /// The number of arguments, including the command name.
    int count();

    /// The argument at `index`, from 0; valid until the call ends.
    Slice at(int index);

    /// The arguments from an index on, for a command that is itself an argument.
    default Arguments from(int firstIndex) {
        var allArguments = this;
        return new Arguments() {
            @Override
            public int count() {
                return allArguments.count() - firstIndex;
            }

            @Override
            public Slice at(int index) {
                return allArguments.at(firstIndex + index);
            }
        };
    }
}
