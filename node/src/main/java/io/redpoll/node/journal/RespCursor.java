package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;
import java.util.function.IntUnaryOperator;

/// Reads commands from a mapped file: arrays of bulk strings, strictly, nothing else.
///
/// Not thread-safe.
final class RespCursor {
    /// The bytes end within the command.
    static final long RESULT_INCOMPLETE = -1;

    /// The bytes are not a command; [#errorOffset()] says where.
    static final long RESULT_MALFORMED = -2;

    /// Slices for more arguments than this are not kept for a shorter command.
    private static final int REUSED_SLICES_MAX = 16_384;

    private final long fileAddress;
    private final long fileBytes;
    private final IntUnaryOperator argumentCountToKeep;
    private Slice[] arguments = new Slice[8];
    private int argumentCount;
    private long errorOffset;
    private long lastLengthPrefix;

    RespCursor(long fileAddress, long fileBytes) {
        this(fileAddress, fileBytes, count -> count);
    }

    /// @param argumentCountToKeep see [CommandSink#argumentCountToKeep(int)]
    RespCursor(long fileAddress, long fileBytes, IntUnaryOperator argumentCountToKeep) {
        this.argumentCountToKeep = argumentCountToKeep;
        this.fileAddress = fileAddress;
        this.fileBytes = fileBytes;
        Arrays.setAll(arguments, i -> new Slice());
    }

    /// Reads the command that begins at a byte of the file.
    ///
    /// @return the byte after it, [#RESULT_INCOMPLETE] or [#RESULT_MALFORMED]
    long readCommand(long startOffset) {
        long offset = readLengthPrefix(startOffset, '*');
        if (offset < 0) {
            return offset;
        }
        if (lastLengthPrefix < 1
                || lastLengthPrefix > Integer.MAX_VALUE) { // SREM for SPOP has as many arguments as members
            return markMalformed(startOffset);
        }
        argumentCount = (int) lastLengthPrefix;
        int keptArgumentsMax = argumentCountToKeep.applyAsInt(argumentCount);
        if (arguments.length > Math.max(argumentCount, REUSED_SLICES_MAX)) {
            arguments = Arrays.copyOf(arguments, Math.max(argumentCount, REUSED_SLICES_MAX));
        }
        for (int i = 0; i < argumentCount; i++) {
            long headerOffset = offset;
            offset = readLengthPrefix(offset, '$');
            if (offset < 0) {
                return offset;
            }
            if (lastLengthPrefix > Integer.MAX_VALUE) {
                return markMalformed(headerOffset);
            }
            if (lastLengthPrefix + 2 > fileBytes - offset) {
                return RESULT_INCOMPLETE;
            }
            if (i < keptArgumentsMax) {
                ensureArgumentCapacity(i + 1); // grown step by step, because the number may be damaged
                arguments[i].point(fileAddress + offset, (int) lastLengthPrefix);
            }
            offset += lastLengthPrefix;
            if (byteAt(offset) != '\r' || byteAt(offset + 1) != '\n') {
                return markMalformed(offset);
            }
            offset += 2;
        }
        return offset;
    }

    /// Reads a type byte, a whole number that is not negative, and the line's end.
    private long readLengthPrefix(long startOffset, char type) {
        if (startOffset >= fileBytes) {
            return RESULT_INCOMPLETE;
        }
        if (byteAt(startOffset) != type) {
            return markMalformed(startOffset);
        }
        long offset = startOffset + 1;
        long value = 0;
        while (offset < fileBytes && byteAt(offset) >= '0' && byteAt(offset) <= '9') {
            value = value * 10 + (byteAt(offset) - '0');
            if (offset - startOffset > 10) {
                return markMalformed(startOffset);
            }
            offset++;
        }
        if (offset == fileBytes) {
            return RESULT_INCOMPLETE;
        }
        if (offset == startOffset + 1 || byteAt(offset) != '\r') {
            return markMalformed(offset);
        }
        if (offset + 1 == fileBytes) {
            return RESULT_INCOMPLETE;
        }
        if (byteAt(offset + 1) != '\n') {
            return markMalformed(offset + 1);
        }
        lastLengthPrefix = value;
        return offset + 2;
    }

    private long markMalformed(long offset) {
        errorOffset = offset;
        return RESULT_MALFORMED;
    }

    private byte byteAt(long offset) {
        return Memory.getByte(fileAddress + offset);
    }

    private void ensureArgumentCapacity(int needed) {
        int oldLength = arguments.length;
        if (needed > oldLength) {
            arguments = Arrays.copyOf(arguments, Math.min(argumentCount, oldLength * 2));
            for (int i = oldLength; i < arguments.length; i++) {
                arguments[i] = new Slice();
            }
        }
    }

    /// The arguments of the last command; valid until the next.
    Slice[] arguments() {
        return arguments;
    }

    int argumentCount() {
        return argumentCount;
    }

    long errorOffset() {
        return errorOffset;
    }

    /// Whether the last command is this one, with this number of arguments including the name.
    boolean isCommand(String name, int expectedArgumentCount) {
        return argumentCount == expectedArgumentCount && this.arguments[0].is(name);
    }
}
