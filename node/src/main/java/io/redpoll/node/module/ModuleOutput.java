package io.redpoll.node.module;

import io.redpoll.platform.bytes.Slice;

/// Receives a value as a sequence of items, as Redis's modules save it.
public interface ModuleOutput {
    void unsigned(long value);

    void real(double value);

    /// The value is valid during the call only.
    void string(Slice value);
}
