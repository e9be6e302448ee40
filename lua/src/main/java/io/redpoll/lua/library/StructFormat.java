package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaError;

/// Reads a format of `struct`: the next option, its size and its alignment. Handles the options for byte order and
/// alignment.
final class StructFormat {
    private static final int INTEGER_BYTES_MAX = 32;
    private static final int DEFAULT_ALIGNMENT = 8;
    private static final int DEFAULT_INTEGER_BYTES = 4;

    private final HostCall call;
    private final byte[] format;
    private final int formatLength;
    private int formatOffset;
    private int alignmentBytesMax = 1;
    private boolean isBigEndian;
    private char optionLetter;
    private int optionValueBytes;

    StructFormat(HostCall call, byte[] format) {
        this.call = call;
        this.format = format;
        this.formatLength = LuaPattern.lengthUntilZeroByte(format);
    }

    /// Reads the next option and its size. Returns false at the end.
    boolean tryReadNextOption() {
        if (formatOffset == formatLength) {
            return false;
        }
        optionLetter = (char) (format[formatOffset++] & 0xff);
        optionValueBytes = readOptionValueBytes();
        return true;
    }

    char optionLetter() {
        return optionLetter;
    }

    /// Size of the option in bytes: 0 if the format does not determine it, and for options of byte order and alignment.
    int optionValueBytes() {
        return optionValueBytes;
    }

    boolean isBigEndian() {
        return isBigEndian;
    }

    private int readOptionValueBytes() {
        return switch (optionLetter) {
            case 'B', 'b', 'x' -> 1;
            case 'H', 'h' -> 2;
            case 'L', 'l', 'T', 'd' -> 8;
            case 'f' -> 4;
            case 'c' -> readNumber(1);
            case 'i', 'I' -> {
                int bytes = readNumber(DEFAULT_INTEGER_BYTES);
                if (bytes > INTEGER_BYTES_MAX) {
                    throw call.error("integral size " + bytes + " is larger than limit of " + INTEGER_BYTES_MAX);
                }
                yield bytes;
            }
            default -> 0;
        };
    }

    private int readNumber(int defaultValue) {
        if (!isAtDigit()) {
            return defaultValue;
        }
        long value = 0;
        while (isAtDigit()) {
            value = value * 10 + format[formatOffset++] - '0';
            if (value > Integer.MAX_VALUE) {
                throw call.error("integral size overflow");
            }
        }
        return (int) value;
    }

    private boolean isAtDigit() {
        return formatOffset < formatLength && format[formatOffset] >= '0' && format[formatOffset] <= '9';
    }

    /// Number of zero bytes before the option at a position.
    int paddingBytes(long dataOffset) {
        if (optionValueBytes == 0 || optionLetter == 'c') {
            return 0;
        }
        int alignmentBytes = Math.min(optionValueBytes, alignmentBytesMax);
        return (alignmentBytes - (int) (dataOffset & (alignmentBytes - 1))) & (alignmentBytes - 1);
    }

    /// Applies an option of byte order or alignment; any other option is an error.
    void applyLayoutOption() {
        switch (optionLetter) {
            case ' ' -> {}
            case '>' -> isBigEndian = true;
            case '<' -> isBigEndian = false;
            case '!' -> {
                int newAlignment = readNumber(DEFAULT_ALIGNMENT);
                if (Integer.bitCount(newAlignment) != 1) {
                    throw call.error("alignment " + newAlignment + " is not a power of 2");
                }
                alignmentBytesMax = newAlignment;
            }
            default -> throw invalidOptionError();
        }
    }

    private LuaError invalidOptionError() {
        return call.argumentError(1, "invalid format option '" + optionLetter + "'");
    }
}
