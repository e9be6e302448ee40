package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaString;

/// `string.format`.
final class StringFormat {
    /// Strings from this length on are written without padding, unless a precision shortens them.
    private static final int UNFORMATTED_STRING_BYTES_MIN = 100;

    private StringFormat() {}

    static void format(HostCall call) {
        byte[] format = call.stringArgument(1).bytes();
        var text = new ByteText(call.run());
        int argumentNumber = 1;
        int formatOffset = 0;
        while (formatOffset < format.length) {
            byte c = format[formatOffset++];
            if (c != '%') {
                text.add(c);
            } else if (formatOffset < format.length && format[formatOffset] == '%') {
                text.add(format[formatOffset++]);
            } else {
                if (++argumentNumber > call.argumentCount()) {
                    throw call.argumentError(argumentNumber, "no value");
                }
                var directive = parseDirective(call, format, formatOffset);
                writeArgument(call, text, directive, argumentNumber);
                formatOffset = directive.endOffset();
            }
        }
        call.push(text.toLuaString());
    }

    private static FormatDirective parseDirective(HostCall call, byte[] format, int flagsOffset) {
        try {
            return new FormatDirective(format, flagsOffset);
        } catch (FormatDirective.Malformed malformed) {
            throw call.error(malformed.errorMessage);
        }
    }

    private static void writeArgument(HostCall call, ByteText text, FormatDirective directive, int argumentNumber) {
        switch (directive.conversionLetter()) {
            case 'c' -> directive.writeCharacter(text, toInt(call.numberArgument(argumentNumber)) & 0xff);
            case 'd', 'i' -> directive.writeSigned(text, HostCall.toInteger(call.numberArgument(argumentNumber)));
            case 'o', 'u', 'x', 'X' -> directive.writeUnsigned(text, toUnsigned(call.numberArgument(argumentNumber)));
            case 'e', 'E', 'f', 'g', 'G' ->
                directive.writeFloat(text, call.run().withRepeatableNanSign(call.numberArgument(argumentNumber)));
            case 'q' -> writeQuoted(text, call.stringArgument(argumentNumber));
            case 's' -> {
                var string = call.stringArgument(argumentNumber);
                if (directive.hasPrecision() || string.length() < UNFORMATTED_STRING_BYTES_MIN) {
                    directive.writeString(text, string.bytes());
                } else {
                    text.add(string);
                }
            }
            default -> throw invalidOptionError(call, directive.conversionLetter());
        }
    }

    private static RuntimeException invalidOptionError(HostCall call, int letter) {
        String shown = letter == 0 ? "" : String.valueOf((char) letter);
        return StringLibrary.latin1Error(call, "invalid option '%" + shown + "' to 'format'");
    }

    /// Converts a double to 32 bits as in C: a value that does not fit becomes the least integer.
    static int toInt(double value) {
        return value > Integer.MIN_VALUE - 1.0 && value < Integer.MAX_VALUE + 1.0 ? (int) value : Integer.MIN_VALUE;
    }

    /// Converts a double to an unsigned integer of 64 bits as in C. A value that does not fit has the same result as on
    /// x86-64.
    static long toUnsigned(double value) {
        return value >= 0x1p63 ? HostCall.toInteger(value - 0x1p63) ^ Long.MIN_VALUE : HostCall.toInteger(value);
    }

    /// Formats `%q`: a string literal of Lua.
    private static void writeQuoted(ByteText text, LuaString string) {
        text.add('"');
        for (byte c : string.bytes()) {
            switch (c) {
                case '"', '\\', '\n' -> text.add('\\').add(c);
                case '\r' -> text.add("\\r");
                case 0 -> text.add("\\000");
                default -> text.add(c);
            }
        }
        text.add('"');
    }
}
