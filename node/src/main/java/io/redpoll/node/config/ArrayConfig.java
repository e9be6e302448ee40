package io.redpoll.node.config;

import java.util.List;

/// The directives with which Redis tunes the memory of arrays. Here, they change only the statistics of ARINFO.
///
/// @param sliceSize `array-slice-size`: how many indexes a slice of a new array has; a power of two
/// @param sparseElementsMax `array-sparse-kmax`: a slice with more elements is dense
public record ArrayConfig(int sliceSize, int sparseElementsMax) {
    public static final ArrayConfig DEFAULTS = new ArrayConfig(4096, 10);

    private static final int SPARSE_ELEMENTS_LIMIT = 256;

    static final Settings ALL = new Settings();
    static final Setting<Integer> SLICE_SIZE = ALL.add(
            "array-slice-size", SettingType.of(ArrayConfig::parseSliceSize, String::valueOf), DEFAULTS.sliceSize);
    static final Setting<Integer> SPARSE_KMAX =
            ALL.number("array-sparse-kmax", DEFAULTS.sparseElementsMax, 0, SPARSE_ELEMENTS_LIMIT);

    /// The settings as they are now.
    public static ArrayConfig of(Config config) {
        return new ArrayConfig(config.get(SLICE_SIZE), config.get(SPARSE_KMAX));
    }

    private static int parseSliceSize(String word) throws ConfigException {
        int size = SettingType.intNumber(256, 65536).parse(List.of(word));
        if (Integer.bitCount(size) != 1) {
            throw new ConfigException("array-slice-size must be a power of two");
        }
        return size;
    }
}
