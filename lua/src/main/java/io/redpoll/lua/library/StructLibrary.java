package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;

/// `struct`: converts values to the bytes of C structures and back.
public final class StructLibrary {
    private StructLibrary() {}

    public static LuaTable open(LuaRun run) {
        return new LibraryTable(run, 3)
                .add("pack", StructLibrary::pack)
                .add("unpack", StructLibrary::unpack)
                .add("size", StructLibrary::size)
                .table();
    }

    private static void pack(HostCall call) {
        var format = new StructFormat(call, call.stringArgument(1).bytes());
        var text = new ByteText(call.run());
        int argument = 2;
        long total = 0;
        while (format.nextOption()) {
            int size = format.optionBytes();
            int padding = format.paddingBytes(total);
            text.addRepeated(0, padding);
            switch (format.option()) {
                case 'b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'I' ->
                    text.addInteger(toInteger(numberArgument(call, argument++)), size, format.isBigEndian());
                case 'x' -> text.add(0);
                case 'f' -> {
                    int bits = Float.floatToRawIntBits((float) numberArgument(call, argument++));
                    text.addInteger(bits, size, format.isBigEndian());
                }
                case 'd' -> {
                    long bits = Double.doubleToRawLongBits(numberArgument(call, argument++));
                    text.addInteger(bits, size, format.isBigEndian());
                }
                case 'c', 's' -> {
                    requireArgument(call, argument, "string");
                    var string = call.stringArgument(argument++);
                    size = size == 0 ? string.length() : size;
                    if (string.length() < size) {
                        throw call.argumentError(argument, "string too short");
                    }
                    text.add(string.bytes(), 0, size);
                    if (format.option() == 's') {
                        text.add(0);
                        size++;
                    }
                }
                default -> format.applyLayoutOption();
            }
            total += padding + (long) size;
        }
        call.push(text.toLuaString());
    }

    private static double numberArgument(HostCall call, int argument) {
        requireArgument(call, argument, "number");
        return call.numberArgument(argument);
    }

    /// Raises the C library's error for a missing argument, which says that nil was given.
    private static void requireArgument(HostCall call, int argument, String type) {
        if (argument == call.count() + 1) {
            throw call.argumentError(argument, type + " expected, got nil");
        }
    }

    private static long toInteger(double value) {
        return value < 0 ? HostCall.toInteger(value) : StringFormat.toUnsigned(value);
    }

    private static void unpack(HostCall call) {
        var format = new StructFormat(call, call.stringArgument(1).bytes());
        var data = call.stringArgument(2);
        long position = call.integerArgument(3, 1);
        if (position == 0) {
            throw call.argumentError(3, "offset must be 1 or greater");
        }
        position--;
        while (format.nextOption()) {
            position += format.paddingBytes(position);
            checkDataLength(call, data, position, format.optionBytes());
            if (!call.tryReserveResults(2)) {
                throw call.error("stack overflow (too many results)");
            }
            position += unpackOption(call, format, data, (int) position);
        }
        call.push((double) (position + 1));
    }

    private static void checkDataLength(HostCall call, LuaString data, long position, long size) {
        long last = data.length() - size;
        if (Long.compareUnsigned(size, data.length()) > 0 || Long.compareUnsigned(position, last) > 0) {
            throw call.argumentError(2, "data string too short");
        }
    }

    /// Pushes the value of an option and returns its size in bytes.
    private static int unpackOption(HostCall call, StructFormat format, LuaString data, int at) {
        int size = format.optionBytes();
        byte[] bytes = data.bytes();
        switch (format.option()) {
            case 'b', 'h', 'l', 'i' -> call.push(signExtend(readInteger(bytes, at, size, format.isBigEndian()), size));
            case 'B', 'H', 'L', 'T', 'I' ->
                call.push(LuaNumbers.unsignedToDouble(readInteger(bytes, at, size, format.isBigEndian())));
            case 'x' -> {}
            case 'f' ->
                call.push((double) Float.intBitsToFloat((int) readInteger(bytes, at, size, format.isBigEndian())));
            case 'd' -> call.push(Double.longBitsToDouble(readInteger(bytes, at, size, format.isBigEndian())));
            case 'c' -> {
                if (size == 0) {
                    size = popStringLength(call, data, at);
                }
                pushText(call, bytes, at, at + size);
            }
            case 's' -> {
                int end = indexOfZeroTerminator(call, bytes, at);
                pushText(call, bytes, at, end);
                size = end + 1 - at;
            }
            default -> format.applyLayoutOption();
        }
        return size;
    }

    /// The length of the string for the option `c0`: pops the value that was read last, which the string replaces in
    /// the results.
    private static int popStringLength(HostCall call, LuaString data, int at) {
        var value = call.resultCount() == 0 ? null : LuaNumbers.asNumber(call.pop());
        if (value == null) {
            throw call.error("format 'c0' needs a previous size");
        }
        long size = StringFormat.toUnsigned(value);
        checkDataLength(call, data, at, size);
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

    private static void pushText(HostCall call, byte[] bytes, int from, int to) {
        call.run().chargeString(to - from);
        call.push(LuaString.copyOf(bytes, from, to));
    }

    private static long readInteger(byte[] bytes, int at, int size, boolean isBigEndian) {
        long value = 0;
        for (int i = 0; i < size; i++) {
            value = value << 8 | (bytes[isBigEndian ? at + i : at + size - 1 - i] & 0xff);
        }
        return value;
    }

    /// Sign-extends an integer of `size` bytes. Above 8 bytes, the shift count wraps around as in the C library on
    /// x86-64.
    private static double signExtend(long value, int size) {
        long mask = -1L << (size * 8 - 1);
        return (value & mask) != 0 ? value | mask : value;
    }

    private static void size(HostCall call) {
        var format = new StructFormat(call, call.stringArgument(1).bytes());
        long position = 0;
        while (format.nextOption()) {
            position += format.paddingBytes(position);
            char option = format.option();
            if (option == 's') {
                throw call.argumentError(1, "option 's' has no fixed size");
            }
            if (option == 'c' && format.optionBytes() == 0) {
                throw call.argumentError(1, "option 'c0' has no fixed size");
            }
            if (!isLetterOrDigit(option)) {
                format.applyLayoutOption();
            }
            position += format.optionBytes();
        }
        call.push((double) position);
    }

    private static boolean isLetterOrDigit(char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    }
}
