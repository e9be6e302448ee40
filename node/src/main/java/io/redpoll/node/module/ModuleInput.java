package io.redpoll.node.module;

import io.redpoll.platform.bytes.Slice;

/// Reads the items that a [ModuleOutput] has written. Each method throws if the next item is damaged or has another
/// kind.
public interface ModuleInput {
    /// A number of 64 bits; negative if the highest is set.
    long readUnsigned() throws ModuleDataException;

    long readSigned() throws ModuleDataException;

    double readDouble() throws ModuleDataException;

    /// Valid until the next item is read.
    Slice readString() throws ModuleDataException;

    /// Memory for the caller to fill, valid until the next item is read.
    Slice scratchBuffer(int length);
}
