package io.redpoll.node.store.stream;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/// Converts ids of streams to text, one at a time.
final class StreamIdText {
    private final MemorySegment textBuffer = Arena.ofAuto().allocate(2L * Numbers.LONG_TEXT_BYTES_MAX + 1);
    private final Slice view = new Slice();

    /// The id's text, valid until the next call.
    Slice of(long ms, long seq) {
        long begin = textBuffer.address();
        long at = writeNumber(begin, ms);
        Memory.putByte(at++, (byte) '-');
        return view.point(begin, (int) (writeNumber(at, seq) - begin));
    }

    private static long writeNumber(long at, long number) {
        if (number >= 0) {
            return at + Numbers.write(at, number);
        }
        var digits = Long.toUnsignedString(number).getBytes(StandardCharsets.US_ASCII);
        Memory.copy(digits, 0, at, digits.length);
        return at + digits.length;
    }
}
