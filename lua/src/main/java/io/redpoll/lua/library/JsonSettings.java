package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;

/// The settings of `cjson`, which scripts can change. Not thread-safe: [JsonLibrary] changes a copy of shared settings.
final class JsonSettings {
    private static final String[] OFF_ON_CHOICES = {"off", "on"};
    private static final String[] OFF_ON_NULL_CHOICES = {"off", "on", "null"};
    static final int INVALID_AS_NULL = 2;

    private int convertsSparseArrays;
    private int sparseRatio = 2;
    private int sparseSafeIndexMax = 10;
    private int encodeDepthMax = 1000;
    private int decodeDepthMax = 1000;
    private int invalidNumberEncoding;
    private int decodesInvalidNumbers = 1;
    private int keepsBuffer = 1;
    private int numberPrecision = 14;

    JsonSettings copy() {
        var copy = new JsonSettings();
        copy.convertsSparseArrays = convertsSparseArrays;
        copy.sparseRatio = sparseRatio;
        copy.sparseSafeIndexMax = sparseSafeIndexMax;
        copy.encodeDepthMax = encodeDepthMax;
        copy.decodeDepthMax = decodeDepthMax;
        copy.invalidNumberEncoding = invalidNumberEncoding;
        copy.decodesInvalidNumbers = decodesInvalidNumbers;
        copy.keepsBuffer = keepsBuffer;
        copy.numberPrecision = numberPrecision;
        return copy;
    }

    boolean convertsSparseArrays() {
        return convertsSparseArrays != 0;
    }

    /// Whether an array with `items` elements and the highest index `indexMax` has too many holes. The
    /// multiplication overflows as in C.
    boolean isTooSparse(int indexMax, int items) {
        return sparseRatio > 0 && indexMax > items * sparseRatio && indexMax > sparseSafeIndexMax;
    }

    int encodeDepthMax() {
        return encodeDepthMax;
    }

    int decodeDepthMax() {
        return decodeDepthMax;
    }

    /// 0: infinity and NaN are errors, 1: they are written, [#INVALID_AS_NULL]: they become null.
    int invalidNumberEncoding() {
        return invalidNumberEncoding;
    }

    boolean decodesInvalidNumbers() {
        return decodesInvalidNumbers != 0;
    }

    int numberPrecision() {
        return numberPrecision;
    }

    void configureSparseArrays(HostCall call) {
        checkArgumentCount(call, 3);
        convertsSparseArrays = readChoiceSetting(call, 1, convertsSparseArrays, OFF_ON_CHOICES);
        sparseRatio = readIntegerSetting(call, 2, sparseRatio, 0, Integer.MAX_VALUE);
        sparseSafeIndexMax = readIntegerSetting(call, 3, sparseSafeIndexMax, 0, Integer.MAX_VALUE);
    }

    void configureEncodeDepth(HostCall call) {
        checkArgumentCount(call, 1);
        encodeDepthMax = readIntegerSetting(call, 1, encodeDepthMax, 1, Integer.MAX_VALUE);
    }

    void configureDecodeDepth(HostCall call) {
        checkArgumentCount(call, 1);
        decodeDepthMax = readIntegerSetting(call, 1, decodeDepthMax, 1, Integer.MAX_VALUE);
    }

    void configurePrecision(HostCall call) {
        checkArgumentCount(call, 1);
        numberPrecision = readIntegerSetting(call, 1, numberPrecision, 1, 14);
    }

    /// Stores the setting, which has no visible effect.
    void configureKeepBuffer(HostCall call) {
        checkArgumentCount(call, 1);
        keepsBuffer = readChoiceSetting(call, 1, keepsBuffer, OFF_ON_CHOICES);
    }

    void configureEncodeInvalidNumbers(HostCall call) {
        checkArgumentCount(call, 1);
        invalidNumberEncoding = readChoiceSetting(call, 1, invalidNumberEncoding, OFF_ON_NULL_CHOICES);
    }

    void configureDecodeInvalidNumbers(HostCall call) {
        checkArgumentCount(call, 1);
        decodesInvalidNumbers = readChoiceSetting(call, 1, decodesInvalidNumbers, OFF_ON_CHOICES);
    }

    private static void checkArgumentCount(HostCall call, int max) {
        if (call.count() > max) {
            throw call.argumentError(max + 1, "found too many arguments");
        }
    }

    /// Returns and pushes the new value, or the old one if there is no argument.
    private static int readIntegerSetting(HostCall call, int argument, int old, int min, int max) {
        int value = old;
        if (call.at(argument) != null) {
            value = call.int32Argument(argument);
            if (value < min || value > max) {
                throw call.argumentError(1, "expected integer between " + min + " and " + max);
            }
        }
        call.push((double) value);
        return value;
    }

    private static int readChoiceSetting(HostCall call, int argument, int old, String[] names) {
        int value = old;
        var option = call.at(argument);
        if (option instanceof Boolean flag) {
            value = flag ? 1 : 0;
        } else if (option != null) {
            value = indexOfOption(call, argument, names);
        }
        if (value < 2) {
            call.push(value == 1);
        } else {
            call.push(call.run().newString(names[value]));
        }
        return value;
    }

    private static int indexOfOption(HostCall call, int argument, String[] names) {
        byte[] option = call.stringArgument(argument).bytes();
        call.run().charge(4L * option.length); // the copies for the error
        String text = new String(
                option, 0, LuaPattern.lengthUntilZeroByte(option), java.nio.charset.StandardCharsets.ISO_8859_1);
        for (int i = 0; i < names.length; i++) {
            if (names[i].equals(text)) {
                return i;
            }
        }
        throw call.argumentError(argument, "invalid option '" + text + "'");
    }
}
