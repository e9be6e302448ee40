package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Numbers;

/// Strings, which are always in the record as a whole.
final class StringType implements ValueType {
    /// The longest string that Redis calls `embstr` (object.c).
    private static final int EMBSTR_BYTES_MAX = 44;

    @Override
    public String name() {
        return "string";
    }

    @Override
    public String encodingName(int encoding, long valueAddress, int length, EncodingConfig limits) {
        if (encoding == Encoding.EDITED_STRING) {
            return "raw";
        }
        if (encoding != Encoding.FLOAT_STRING && Numbers.isLong(valueAddress, length)) {
            return "int";
        }
        return length <= EMBSTR_BYTES_MAX ? "embstr" : "raw";
    }

    @Override
    public long estimateElements(int encoding, long valueAddress) {
        return 0;
    }

    @Override
    public long estimateBlocks(int encoding, long valueAddress) {
        return 0;
    }

    @Override
    public long externalBytes(int encoding, long valueAddress, long sampleCount) {
        return 0;
    }

    @Override
    public void free(SlabCache cache, int encoding, long valueAddress) {}

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long valueAddress) {}

    @Override
    public long defrag(ValueMover mover, int encoding, long valueAddress, long position) {
        return 0;
    }
}
