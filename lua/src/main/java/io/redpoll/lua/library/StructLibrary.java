package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;

/// `struct`: converts values to the bytes of C structures and back.
public final class StructLibrary {
    private StructLibrary() {}

    public static LuaTable createLibraryTable(LuaRun run) {
        return new LibraryTable(run, 3)
                .add("pack", StructLibrary::pack)
                .add("unpack", StructLibrary::unpack)
                .add("size", StructLibrary::size)
                .table();
    }

    private static void pack(HostCall call) {
        var format = new StructFormat(call, call.stringArgument(1).bytes());
        var packedBytes = new ByteText(call.run());
        int argumentNumber = 2;
        long packedByteCount = 0;
        while (format.tryReadNextOption()) {
            int byteCount = format.optionValueBytes();
            int padding = format.paddingBytes(packedByteCount);
            packedBytes.addRepeated(0, padding);
            switch (format.optionLetter()) {
                case 'b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'I' ->
                    packedBytes.addInteger(
                            toInteger(numberArgument(call, argumentNumber++)), byteCount, format.isBigEndian());
                case 'x' -> packedBytes.add(0);
                case 'f' -> {
                    int bits = Float.floatToRawIntBits((float) numberArgument(call, argumentNumber++));
                    packedBytes.addInteger(bits, byteCount, format.isBigEndian());
                }
                case 'd' -> {
                    long bits = Double.doubleToRawLongBits(numberArgument(call, argumentNumber++));
                    packedBytes.addInteger(bits, byteCount, format.isBigEndian());
                }
                case 'c', 's' -> {
                    requireArgument(call, argumentNumber, "string");
                    var string = call.stringArgument(argumentNumber++);
                    byteCount = byteCount == 0 ? string.length() : byteCount;
                    if (string.length() < byteCount) {
                        throw call.argumentError(argumentNumber, "string too short");
                    }
                    packedBytes.add(string.bytes(), 0, byteCount);
                    if (format.optionLetter() == 's') {
                        packedBytes.add(0);
                        byteCount++;
                    }
                }
                default -> format.applyLayoutOption();
            }
            packedByteCount += padding + (long) byteCount;
        }
        call.push(packedBytes.toLuaString());
    }

    private static double numberArgument(HostCall call, int argumentNumber) {
        requireArgument(call, argumentNumber, "number");
        return call.numberArgument(argumentNumber);
    }

    /// Raises the C library's error for a missing argument, which says that nil was given.
    private static void requireArgument(HostCall call, int argumentNumber, String expectedTypeName) {
        if (argumentNumber == call.argumentCount() + 1) {
            throw call.argumentError(argumentNumber, expectedTypeName + " expected, got nil");
        }
    }

    private static long toInteger(double value) {
        return value < 0 ? HostCall.toInteger(value) : StringFormat.toUnsigned(value);
    }

    private static void unpack(HostCall call) {
        var format = new StructFormat(call, call.stringArgument(1).bytes());
        var packedData = call.stringArgument(2);
        long dataOffset = call.integerArgument(3, 1);
        if (dataOffset == 0) {
            throw call.argumentError(3, "offset must be 1 or greater");
        }
        dataOffset--;
        while (format.tryReadNextOption()) {
            dataOffset += format.paddingBytes(dataOffset);
            checkDataLength(call, packedData, dataOffset, format.optionValueBytes());
            if (!call.tryReserveResults(2)) {
                throw call.error("stack overflow (too many results)");
            }
            dataOffset += unpackOption(call, format, packedData, (int) dataOffset);
        }
        call.push((double) (dataOffset + 1));
    }

    private static void checkDataLength(HostCall call, LuaString packedData, long dataOffset, long size) {
        long lastValidOffset = packedData.length() - size;
        if (Long.compareUnsigned(size, packedData.length()) > 0
                || Long.compareUnsigned(dataOffset, lastValidOffset) > 0) {
            throw call.argumentError(2, "data string too short");
        }
    }

    /// Pushes the value of an option and returns its size in bytes.
    private static int unpackOption(HostCall call, StructFormat format, LuaString packedData, int dataOffset) {
        int byteCount = format.optionValueBytes();
        byte[] bytes = packedData.bytes();
        switch (format.optionLetter()) {
            case 'b', 'h', 'l', 'i' ->
                call.push(signExtend(readInteger(bytes, dataOffset, byteCount, format.isBigEndian()), byteCount));
            case 'B', 'H', 'L', 'T', 'I' ->
                call.push(LuaNumbers.unsignedToDouble(readInteger(bytes, dataOffset, byteCount, format.isBigEndian())));
            case 'x' -> {}
            case 'f' ->
                call.push((double)
                        Float.intBitsToFloat((int) readInteger(bytes, dataOffset, byteCount, format.isBigEndian())));
            case 'd' ->
                call.push(Double.longBitsToDouble(readInteger(bytes, dataOffset, byteCount, format.isBigEndian())));
            case 'c' -> {
                if (byteCount == 0) {
                    byteCount = popStringLength(call, packedData, dataOffset);
                }
                pushSubstring(call, bytes, dataOffset, dataOffset + byteCount);
            }
            case 's' -> {
                int end = indexOfZeroTerminator(call, bytes, dataOffset);
                pushSubstring(call, bytes, dataOffset, end);
                byteCount = end + 1 - dataOffset;
            }
            default -> format.applyLayoutOption();
        }
        return byteCount;
    }

    /// The length of the string for the option `c0`: pops the value that was read last, which the string replaces in
    /// the results.
    private static int popStringLength(HostCall call, LuaString packedData, int dataOffset) {
        var value = call.resultCount() == 0 ? null : LuaNumbers.asNumber(call.pop());
        if (value == null) {
            throw call.error("format 'c0' needs a previous size");
        }
        long size = StringFormat.toUnsigned(value);
        checkDataLength(call, packedData, dataOffset, size);
        return (int) size;
    }

    private static int indexOfZeroTerminator(HostCall call, byte[] bytes, int from) {
        for (int i = from; i < bytes.length; i++) {
            if (bytes[i] == 0) {
                return i;
            }
        }
        throw call.error("unfinished string in data");
    }

    private static void pushSubstring(HostCall call, byte[] bytes, int from, int to) {
        call.run().chargeString(to - from);
        call.push(LuaString.copyOf(bytes, from, to));
    }

    private static long readInteger(byte[] bytes, int dataOffset, int byteCount, boolean isBigEndian) {
        long value = 0;
        for (int i = 0; i < byteCount; i++) {
            value = value << 8 | (bytes[isBigEndian ? dataOffset + i : dataOffset + byteCount - 1 - i] & 0xff);
        }
        return value;
    }

    /// Sign-extends an integer of `byteCount` bytes. Above 8 bytes, the shift count wraps around as in the C
    /// library on x86-64.
    private static double signExtend(long value, int byteCount) {
        long mask = -1L << (byteCount * 8 - 1);
        return (value & mask) != 0 ? value | mask : value;
    }

    private static void size(HostCall call) {
        var format = new StructFormat(call, call.stringArgument(1).bytes());
        long totalBytes = 0;
        while (format.tryReadNextOption()) {
            totalBytes += format.paddingBytes(totalBytes);
            char option = format.optionLetter();
            if (option == 's') {
                throw call.argumentError(1, "option 's' has no fixed size");
            }
            if (option == 'c' && format.optionValueBytes() == 0) {
                throw call.argumentError(1, "option 'c0' has no fixed size");
            }
            if (!isLetterOrDigit(option)) {
                format.applyLayoutOption();
            }
            totalBytes += format.optionValueBytes();
        }
        call.push((double) totalBytes);
    }

    private static boolean isLetterOrDigit(char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    }
}
