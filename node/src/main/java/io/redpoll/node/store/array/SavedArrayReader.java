package io.redpoll.node.store.array;

import io.redpoll.node.module.ModuleDataException;
import io.redpoll.node.module.ModuleInput;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;

/// Reads and checks an array in RDB data:
///
/// ```
/// elements · 0, or 1 and the last index that was inserted · for each element: index · tag · value
/// ```
///
/// The tag says whether the value is a string, an integer or a double. As in Redis, the indexes may be in any order.
final class SavedArrayReader {
    static final int STRING_TAG = 0;

    private static final int INTEGER_TAG = 1;
    private static final int DOUBLE_TAG = 2;
    private static final int SHORT_STRING_TAG = 3;
    private static final int SHORT_STRING_BYTES_MAX = 7;

    private final ModuleInput in;
    private final long count;
    private final long nextIndex;

    /// Reads up to the first element.
    SavedArrayReader(ModuleInput in) throws ModuleDataException {
        this.in = in;
        count = in.readUnsigned();
        if (count <= 0) {
            throw new ModuleDataException("the number of elements is invalid");
        }
        long hasInserted = in.readUnsigned();
        if (hasInserted != 0 && hasInserted != 1) {
            throw new ModuleDataException("the insert position is invalid");
        }
        nextIndex = hasInserted == 0 ? 0 : readIndex() + 1;
    }

    /// How often to call [#readIndex()] and then [#readValue()].
    long count() {
        return count;
    }

    /// See [SparseArray#nextIndex()].
    long nextIndex() {
        return nextIndex;
    }

    long readIndex() throws ModuleDataException {
        long index = in.readUnsigned();
        if (Long.compareUnsigned(index, SparseArray.INDEX_MAX) > 0) {
            throw new ModuleDataException("an index is too high");
        }
        return index;
    }

    /// The value as clients see it, valid until the next read.
    Slice readValue() throws ModuleDataException {
        long tag = in.readUnsigned();
        if (tag == INTEGER_TAG) {
            long number = in.readSigned();
            var text = in.scratchBuffer(Numbers.LONG_TEXT_BYTES_MAX);
            return text.point(text.address(), Numbers.write(text.address(), number));
        }
        if (tag == DOUBLE_TAG) {
            double number = in.readDouble();
            return ArrayDoubles.format(number, in.scratchBuffer(ArrayDoubles.TEXT_BYTES_MAX));
        }
        if (tag != STRING_TAG && tag != SHORT_STRING_TAG) {
            throw new ModuleDataException("an element has an unknown encoding");
        }
        var value = in.readString();
        if (tag == SHORT_STRING_TAG && value.length() > SHORT_STRING_BYTES_MAX) {
            throw new ModuleDataException("a short string is too long");
        }
        return value;
    }
}
