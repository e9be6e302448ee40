package io.redpoll.node.rdb;

import io.redpoll.platform.bytes.Slice;

/// Thrown for bytes that are not RDB, or that have an unsupported type; the message says which.
public final class RdbException extends Exception {
    private static final long serialVersionUID = 1;
    private static final int KEY_BYTES_SHOWN_MAX = 100;

    private long position = -1;
    private long entryStartPosition = -1;

    RdbException(String message) {
        super(message);
    }

    static RdbException unsupportedType(int type) {
        return new RdbException("values of type " + type + " are not supported");
    }

    /// The same error, for the value of this key.
    RdbException withKey(Slice key, int database) {
        return new RdbException("key " + describeKey(key, database) + ": " + getMessage());
    }

    /// A key's name for a message of one line.
    static String describeKey(Slice key, int database) {
        var name = key.prefixAsText(KEY_BYTES_SHOWN_MAX).replaceAll("\\p{Cc}", "?");
        return "'%s%s' in database %d".formatted(name, key.length() > KEY_BYTES_SHOWN_MAX ? "..." : "", database);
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
