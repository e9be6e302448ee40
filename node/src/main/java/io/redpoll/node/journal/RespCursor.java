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
    static final long INCOMPLETE = -1;

    /// The bytes are not a command; [#errorOffset()] says where.
    static final long MALFORMED = -2;

    /// Slices for more arguments than this are not kept for a shorter command.
    private static final int REUSED_SLICES_MAX = 16_384;

    private final long address;
    private final long fileBytes;
    private final IntUnaryOperator argumentCountToKeep;
    private Slice[] arguments = new Slice[8];
    private int argumentCount;
    private long errorOffset;
    private long lastHeaderValue;

    RespCursor(long address, long fileBytes) {
        this(address, fileBytes, count -> count);
    }

    /// @param argumentCountToKeep see [CommandSink#argumentCountToKeep(int)]
    RespCursor(long address, long fileBytes, IntUnaryOperator argumentCountToKeep) {
        this.argumentCountToKeep = argumentCountToKeep;
        this.address = address;
        this.fileBytes = fileBytes;
        Arrays.setAll(arguments, i -> new Slice());
    }

    /// Reads the command that begins at a byte of the file.
    ///
    /// @return the byte after it, [#INCOMPLETE] or [#MALFORMED]
    long readCommand(long from) {
        long at = readHeader(from, '*');
        if (at < 0) {
            return at;
        }
        if (lastHeaderValue < 1
                || lastHeaderValue > Integer.MAX_VALUE) { // SREM for SPOP has as many arguments as members
            return markMalformed(from);
        }
        argumentCount = (int) lastHeaderValue;
        int keptMax = argumentCountToKeep.applyAsInt(argumentCount);
        if (arguments.length > Math.max(argumentCount, REUSED_SLICES_MAX)) {
            arguments = Arrays.copyOf(arguments, Math.max(argumentCount, REUSED_SLICES_MAX));
        }
        for (int i = 0; i < argumentCount; i++) {
            long header = at;
            at = readHeader(at, '$');
            if (at < 0) {
                return at;
            }
            if (lastHeaderValue > Integer.MAX_VALUE) {
                return markMalformed(header);
            }
            if (lastHeaderValue + 2 > fileBytes - at) {
                return INCOMPLETE;
            }
            if (i < keptMax) {
                ensureArgumentCapacity(i + 1); // grown step by step, because the number may be damaged
                arguments[i].point(address + at, (int) lastHeaderValue);
            }
            at += lastHeaderValue;
            if (byteAt(at) != '\r' || byteAt(at + 1) != '\n') {
                return markMalformed(at);
            }
            at += 2;
        }
        return at;
    }

    /// Reads a type byte, a whole number that is not negative, and the line's end.
    private long readHeader(long from, char type) {
        if (from >= fileBytes) {
            return INCOMPLETE;
        }
        if (byteAt(from) != type) {
            return markMalformed(from);
        }
        long at = from + 1;
        long value = 0;
        while (at < fileBytes && byteAt(at) >= '0' && byteAt(at) <= '9') {
            value = value * 10 + (byteAt(at) - '0');
            if (at - from > 10) {
                return markMalformed(from);
            }
            at++;
        }
        if (at == fileBytes) {
            return INCOMPLETE;
        }
        if (at == from + 1 || byteAt(at) != '\r') {
            return markMalformed(at);
        }
        if (at + 1 == fileBytes) {
            return INCOMPLETE;
        }
        if (byteAt(at + 1) != '\n') {
            return markMalformed(at + 1);
        }
        lastHeaderValue = value;
        return at + 2;
    }

    private long markMalformed(long at) {
        errorOffset = at;
        return MALFORMED;
    }

    private byte byteAt(long at) {
        return Memory.getByte(address + at);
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
    boolean isCommand(String name, int arguments) {
        return argumentCount == arguments && this.arguments[0].is(name);
    }
}
