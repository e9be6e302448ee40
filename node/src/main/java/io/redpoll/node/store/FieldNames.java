package io.redpoll.node.store;

import io.redpoll.platform.bytes.Slice;

/// Some fields of a hash, by index.
public interface FieldNames {
    int count();

    /// Valid until the next call.
    Slice name(int index);
}
