package io.redpoll.node.module;

import io.redpoll.platform.bytes.Slice;

/// Receives the commands that rebuild the value of one key.
public interface CommandOutput {
    /// Begins a command whose first argument is the key.
    ///
    /// @param argumentCount how many follow the key
    void beginCommand(String name, int argumentCount);

    void addArgument(long value);

    void addArgument(byte[] value);

    /// The value is valid during the call only.
    void addArgument(Slice value);
}
