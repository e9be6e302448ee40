package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;

/// Hashes: a [Listpack], or a [MemberTable] that may have [FieldTimes].
final class HashType implements ValueType {
    @Override
    public int code() {
        return Type.HASH;
    }

    @Override
    public String name() {
        return "hash";
    }

    @Override
    public String encodingName(long record, EncodingConfig limits) {
        return switch (KeyRecord.encoding(record)) {
            case Encoding.TABLE -> "hashtable";
            case Encoding.TIMED_TABLE -> fitsListpack(record, limits) ? "listpackex" : "hashtable";
            default -> "listpack";
        };
    }

    /// Whether Redis would store this hash with expiring fields in a listpack.
    private static boolean fitsListpack(long record, EncodingConfig limits) {
        var fields = new ElementIterator().open(KeyRecord.kind(record), KeyRecord.valueAddress(record));
        if (fields.count() > limits.hashEntriesMax()) {
            return false;
        }
        while (fields.next()) {
            if (fields.name().length() > limits.hashValueBytesMax()
                    || fields.value().length() > limits.hashValueBytesMax()) {
                return false;
            }
        }
        return true;
    }

    @Override
    public long extent(int encoding, long value) {
        return MemberTable.count(value);
    }

    @Override
    public long blocks(int encoding, long value) {
        return MemberTable.count(value);
    }

    @Override
    public long bytes(int encoding, long value, long samples) {
        return MemberTable.bytes(value, samples);
    }

    @Override
    public void free(SlabCache cache, int encoding, long value) {
        MemberTable.free(cache, value);
    }

    @Override
    public void copy(SlabCache cache, int encoding, long value) {
        if (encoding == Encoding.TIMED_TABLE) {
            FieldTimes.copy(cache, value);
        } else {
            MemberTable.copy(cache, value);
        }
    }

    @Override
    public long move(ValueMover mover, int encoding, long value, long position) {
        return mover.moveTable(value, position);
    }
}
