package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaString;

/// `string.format`.
final class StringFormat {
    /// Strings from this length on are written without padding, unless a precision shortens them.
    private static final int UNPADDED_LENGTH_MIN = 100;

    private StringFormat() {}

    static void format(HostCall call) {
        byte[] format = call.stringArgument(1).bytes();
        var text = new ByteText(call.run());
        int argument = 1;
        int at = 0;
        while (at < format.length) {
            byte c = format[at++];
            if (c != '%') {
                text.add(c);
            } else if (at < format.length && format[at] == '%') {
                text.add(format[at++]);
            } else {
                if (++argument > call.count()) {
                    throw call.argumentError(argument, "no value");
                }
                var directive = parseDirective(call, format, at);
                write(call, text, directive, argument);
                at = directive.end();
            }
        }
        call.push(text.toLuaString());
    }

    private static FormatDirective parseDirective(HostCall call, byte[] format, int from) {
        try {
            return new FormatDirective(format, from);
        } catch (FormatDirective.Malformed malformed) {
            throw call.error(malformed.errorText);
        }
    }

    private static void write(HostCall call, ByteText text, FormatDirective directive, int argument) {
        switch (directive.conversionLetter()) {
            case 'c' -> directive.writeCharacter(text, toInt(call.numberArgument(argument)) & 0xff);
            case 'd', 'i' -> directive.writeSigned(text, HostCall.toInteger(call.numberArgument(argument)));
            case 'o', 'u', 'x', 'X' -> directive.writeUnsigned(text, toUnsigned(call.numberArgument(argument)));
            case 'e', 'E', 'f', 'g', 'G' ->
                directive.writeFloat(text, call.run().withRepeatableNanSign(call.numberArgument(argument)));
            case 'q' -> writeQuoted(text, call.stringArgument(argument));
            case 's' -> {
                var string = call.stringArgument(argument);
                if (directive.hasPrecision() || string.length() < UNPADDED_LENGTH_MIN) {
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
