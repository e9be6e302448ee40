package io.redpoll.node.rdb;

/// Thrown for bytes that are not RDB, or that have an unsupported type; the message says which.
public final class RdbException extends Exception {
    private static final long serialVersionUID = 1;

    private long position = -1;
    private long entryStartPosition = -1;

    RdbException(String message) {
        super(message);
    }

    /// Adds the position of the error, unless it has one.
    ///
    /// @param errorPosition position in the file where the error was found
    /// @param entryPosition position in the file where the entry begins
    RdbException withPosition(long errorPosition, long entryPosition) {
        if (position < 0) {
            position = errorPosition;
            entryStartPosition = entryPosition;
        }
        return this;
    }

    /// The position of the error; −1 if unknown.
    long position() {
        return position;
    }

    /// The position where the entry begins; −1 if unknown.
    long entryStartPosition() {
        return entryStartPosition;
    }
}
