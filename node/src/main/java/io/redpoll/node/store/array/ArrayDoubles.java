package io.redpoll.node.store.array;

import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// The elements that Redis stores as doubles, although clients send and get text. This shows in RDB data, and in the
/// last digits of sums.
public final class ArrayDoubles {
    public static final int TEXT_BYTES_MAX = Doubles.WRITTEN_BYTES_MAX + 2;

    /// Redis uses these bits of a double for a tag.
    private static final long TAG_BITS = 3;

    private ArrayDoubles() {}

    /// The double that Redis stores for a text; NaN if it stores something else.
    ///
    /// @param scratch has [#TEXT_BYTES_MAX] bytes
    public static double parse(Slice text, Slice scratch) {
        if (text.length() > TEXT_BYTES_MAX) {
            return Double.NaN;
        }
        for (int i = 0; i < text.length(); i++) {
            if (text.at(i) > '9' || text.at(i) < '-') {
                return Double.NaN;
            }
        }
        double number = Doubles.parse(text.address(), text.length());
        boolean fits = (Double.doubleToRawLongBits(number) & TAG_BITS) == 0;
        return fits && format(number, new Slice().point(scratch)).sameAs(text) ? number : Double.NaN;
    }

    /// Writes the shortest text of a number, with `.0` after a whole one.
    ///
    /// @param into has [#TEXT_BYTES_MAX] bytes; is shortened to the text, and returned
    static Slice format(double number, Slice into) {
        long address = into.address();
        int length = Doubles.write(address, number);
        for (int i = 0; i < length; i++) {
            if (into.at(i) == '.' || into.at(i) > '9') {
                return into.point(address, length);
            }
        }
        Memory.putByte(address + length, (byte) '.');
        Memory.putByte(address + length + 1, (byte) '0');
        return into.point(address, length + 2);
    }
}
