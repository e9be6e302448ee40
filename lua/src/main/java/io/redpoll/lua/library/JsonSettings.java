package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;

/// The settings of `cjson`, which scripts can change. Not thread-safe: [JsonLibrary] changes a copy of shared settings.
final class JsonSettings {
    private static final String[] OFF_ON_CHOICES = {"off", "on"};
    private static final String[] OFF_ON_NULL_CHOICES = {"off", "on", "null"};
    static final int ENCODE_INVALID_NUMBER_AS_NULL = 2;

    private int convertsSparseArrays;
    private int sparseArrayRatioMax = 2;
    private int neverSparseIndexMax = 10;
    private int encodeDepthMax = 1000;
    private int decodeDepthMax = 1000;
    private int invalidNumberEncoding;
    private int decodesInvalidNumbers = 1;
    private int keepBufferSetting = 1;
    private int numberPrecision = 14;
    private int marksDecodedArrays;

    JsonSettings copy() {
        var copy = new JsonSettings();
        copy.convertsSparseArrays = convertsSparseArrays;
        copy.sparseArrayRatioMax = sparseArrayRatioMax;
        copy.neverSparseIndexMax = neverSparseIndexMax;
        copy.encodeDepthMax = encodeDepthMax;
        copy.decodeDepthMax = decodeDepthMax;
        copy.invalidNumberEncoding = invalidNumberEncoding;
        copy.decodesInvalidNumbers = decodesInvalidNumbers;
        copy.keepBufferSetting = keepBufferSetting;
        copy.numberPrecision = numberPrecision;
        copy.marksDecodedArrays = marksDecodedArrays;
        return copy;
    }

    boolean convertsSparseArrays() {
        return convertsSparseArrays != 0;
    }

    /// Whether an array with `itemCount` elements and the highest index `indexMax` has too many holes. The
    /// multiplication overflows as in C.
    boolean isTooSparse(int indexMax, int itemCount) {
        return sparseArrayRatioMax > 0 && indexMax > itemCount * sparseArrayRatioMax && indexMax > neverSparseIndexMax;
    }

    int encodeDepthMax() {
        return encodeDepthMax;
    }

    int decodeDepthMax() {
        return decodeDepthMax;
    }

    /// 0: infinity and NaN are errors, 1: they are written, [#ENCODE_INVALID_NUMBER_AS_NULL]: they become null.
    int invalidNumberEncoding() {
        return invalidNumberEncoding;
    }

    boolean decodesInvalidNumbers() {
        return decodesInvalidNumbers != 0;
    }

    int numberPrecision() {
        return numberPrecision;
    }

    /// Whether decoded arrays get a metatable with [JsonWriter#ARRAY_MARK], so that an empty one stays an array.
    boolean marksDecodedArrays() {
        return marksDecodedArrays != 0;
    }

    void configureArrayMarking(HostCall call) {
        checkArgumentCount(call, 1);
        marksDecodedArrays = readAndPushChoiceSetting(call, 1, marksDecodedArrays, OFF_ON_CHOICES);
    }

    void configureSparseArrays(HostCall call) {
        checkArgumentCount(call, 3);
        convertsSparseArrays = readAndPushChoiceSetting(call, 1, convertsSparseArrays, OFF_ON_CHOICES);
        sparseArrayRatioMax = readAndPushIntegerSetting(call, 2, sparseArrayRatioMax, 0, Integer.MAX_VALUE);
        neverSparseIndexMax = readAndPushIntegerSetting(call, 3, neverSparseIndexMax, 0, Integer.MAX_VALUE);
    }

    void configureEncodeDepth(HostCall call) {
        checkArgumentCount(call, 1);
        encodeDepthMax = readAndPushIntegerSetting(call, 1, encodeDepthMax, 1, Integer.MAX_VALUE);
    }

    void configureDecodeDepth(HostCall call) {
        checkArgumentCount(call, 1);
        decodeDepthMax = readAndPushIntegerSetting(call, 1, decodeDepthMax, 1, Integer.MAX_VALUE);
    }

    void configurePrecision(HostCall call) {
        checkArgumentCount(call, 1);
        numberPrecision = readAndPushIntegerSetting(call, 1, numberPrecision, 1, 14);
    }

    /// Stores the setting, which has no visible effect.
    void configureKeepBuffer(HostCall call) {
        checkArgumentCount(call, 1);
        keepBufferSetting = readAndPushChoiceSetting(call, 1, keepBufferSetting, OFF_ON_CHOICES);
    }

    void configureEncodeInvalidNumbers(HostCall call) {
        checkArgumentCount(call, 1);
        invalidNumberEncoding = readAndPushChoiceSetting(call, 1, invalidNumberEncoding, OFF_ON_NULL_CHOICES);
    }

    void configureDecodeInvalidNumbers(HostCall call) {
        checkArgumentCount(call, 1);
        decodesInvalidNumbers = readAndPushChoiceSetting(call, 1, decodesInvalidNumbers, OFF_ON_CHOICES);
    }

    private static void checkArgumentCount(HostCall call, int argumentCountMax) {
        if (call.argumentCount() > argumentCountMax) {
            throw call.argumentError(argumentCountMax + 1, "found too many arguments");
        }
    }

    /// Returns and pushes the new value, or the old one if there is no argument.
    private static int readAndPushIntegerSetting(
            HostCall call, int argumentNumber, int currentValue, int min, int max) {
        int value = currentValue;
        if (call.at(argumentNumber) != null) {
            value = call.int32Argument(argumentNumber);
            if (value < min || value > max) {
                throw call.argumentError(1, "expected integer between " + min + " and " + max);
            }
        }
        call.push((double) value);
        return value;
    }

    private static int readAndPushChoiceSetting(
            HostCall call, int argumentNumber, int currentValue, String[] choiceNames) {
        int value = currentValue;
        var option = call.at(argumentNumber);
        if (option instanceof Boolean flag) {
            value = flag ? 1 : 0;
        } else if (option != null) {
            value = indexOfOption(call, argumentNumber, choiceNames);
        }
        if (value < 2) {
            call.push(value == 1);
        } else {
            call.push(call.run().newString(choiceNames[value]));
        }
        return value;
    }

    private static int indexOfOption(HostCall call, int argumentNumber, String[] choiceNames) {
        byte[] option = call.stringArgument(argumentNumber).bytes();
        call.run().charge(4L * option.length); // the copies for the error
        String text = new String(
                option, 0, LuaPattern.lengthUntilZeroByte(option), java.nio.charset.StandardCharsets.ISO_8859_1);
        for (int i = 0; i < choiceNames.length; i++) {
            if (choiceNames[i].equals(text)) {
                return i;
            }
        }
        throw call.argumentError(argumentNumber, "invalid option '" + text + "'");
    }
}
