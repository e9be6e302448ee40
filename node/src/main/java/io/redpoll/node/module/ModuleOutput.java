package io.redpoll.node.module;

import io.redpoll.platform.bytes.Slice;

/// Receives a value as a sequence of items, as Redis's modules save it.
public interface ModuleOutput {
    void writeUnsigned(long value);

    void writeDouble(double value);

    /// The value is valid during the call only.
    void writeString(Slice value);
}
