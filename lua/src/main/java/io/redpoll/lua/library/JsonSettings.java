package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;

/// The settings of `cjson`, which scripts can change. Not thread-safe: [JsonLibrary] changes a copy of shared settings.
final class JsonSettings {
    private static final String[] OFF_ON = {"off", "on"};
    private static final String[] OFF_ON_NULL = {"off", "on", "null"};
    static final int INVALID_AS_NULL = 2;

    private int convertsSparse;
    private int sparseRatio = 2;
    private int sparseSafe = 10;
    private int encodeDepth = 1000;
    private int decodeDepth = 1000;
    private int encodesInvalid;
    private int decodesInvalid = 1;
    private int keepsBuffer = 1;
    private int precision = 14;

    JsonSettings copy() {
        var copy = new JsonSettings();
        copy.convertsSparse = convertsSparse;
        copy.sparseRatio = sparseRatio;
        copy.sparseSafe = sparseSafe;
        copy.encodeDepth = encodeDepth;
        copy.decodeDepth = decodeDepth;
        copy.encodesInvalid = encodesInvalid;
        copy.decodesInvalid = decodesInvalid;
        copy.keepsBuffer = keepsBuffer;
        copy.precision = precision;
        return copy;
    }

    boolean convertsSparse() {
        return convertsSparse != 0;
    }

    /// Whether an array with `items` elements and the highest index `indexMax` has too many holes. The
    /// multiplication overflows as in C.
    boolean isTooSparse(int indexMax, int items) {
        return sparseRatio > 0 && indexMax > items * sparseRatio && indexMax > sparseSafe;
    }

    int encodeDepth() {
        return encodeDepth;
    }

    int decodeDepth() {
        return decodeDepth;
    }

    /// 0: infinity and NaN are errors, 1: they are written, [#INVALID_AS_NULL]: they become null.
    int encodesInvalid() {
        return encodesInvalid;
    }

    boolean decodesInvalid() {
        return decodesInvalid != 0;
    }

    int precision() {
        return precision;
    }

    void sparseArray(HostCall call) {
        checkCount(call, 3);
        convertsSparse = choice(call, 1, convertsSparse, OFF_ON);
        sparseRatio = integer(call, 2, sparseRatio, 0, Integer.MAX_VALUE);
        sparseSafe = integer(call, 3, sparseSafe, 0, Integer.MAX_VALUE);
    }

    void encodeDepth(HostCall call) {
        checkCount(call, 1);
        encodeDepth = integer(call, 1, encodeDepth, 1, Integer.MAX_VALUE);
    }

    void decodeDepth(HostCall call) {
        checkCount(call, 1);
        decodeDepth = integer(call, 1, decodeDepth, 1, Integer.MAX_VALUE);
    }

    void precision(HostCall call) {
        checkCount(call, 1);
        precision = integer(call, 1, precision, 1, 14);
    }

    /// Stores the setting, which has no visible effect.
    void keepBuffer(HostCall call) {
        checkCount(call, 1);
        keepsBuffer = choice(call, 1, keepsBuffer, OFF_ON);
    }

    void encodesInvalid(HostCall call) {
        checkCount(call, 1);
        encodesInvalid = choice(call, 1, encodesInvalid, OFF_ON_NULL);
    }

    void decodesInvalid(HostCall call) {
        checkCount(call, 1);
        decodesInvalid = choice(call, 1, decodesInvalid, OFF_ON);
    }

    private static void checkCount(HostCall call, int max) {
        if (call.count() > max) {
            throw call.argumentError(max + 1, "found too many arguments");
        }
    }

    /// Returns and pushes the new value, or the old one if there is no argument.
    private static int integer(HostCall call, int argument, int old, int min, int max) {
        int value = old;
        if (call.at(argument) != null) {
            value = call.int32(argument);
            if (value < min || value > max) {
                throw call.argumentError(1, "expected integer between " + min + " and " + max);
            }
        }
        call.push((double) value);
        return value;
    }

    private static int choice(HostCall call, int argument, int old, String[] names) {
        int value = old;
        var option = call.at(argument);
        if (option instanceof Boolean flag) {
            value = flag ? 1 : 0;
        } else if (option != null) {
            value = indexOf(call, argument, names);
        }
        if (value < 2) {
            call.push(value == 1);
        } else {
            call.push(call.run().string(names[value]));
        }
        return value;
    }

    private static int indexOf(HostCall call, int argument, String[] names) {
        byte[] option = call.string(argument).bytes();
        call.run().charge(4L * option.length); // the copies for the error
        String text =
                new String(option, 0, LuaPattern.lengthOfText(option), java.nio.charset.StandardCharsets.ISO_8859_1);
        for (int i = 0; i < names.length; i++) {
            if (names[i].equals(text)) {
                return i;
            }
        }
        throw call.argumentError(argument, "invalid option '" + text + "'");
    }
}
