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
        long startAddress = textBuffer.address();
        long writeAddress = writeNumber(startAddress, ms);
        Memory.putByte(writeAddress++, (byte) '-');
        return view.point(startAddress, (int) (writeNumber(writeAddress, seq) - startAddress));
    }

    private static long writeNumber(long writeAddress, long number) {
        if (number >= 0) {
            return writeAddress + Numbers.write(writeAddress, number);
        }
        var digits = Long.toUnsignedString(number).getBytes(StandardCharsets.US_ASCII);
        Memory.copy(digits, 0, writeAddress, digits.length);
        return writeAddress + digits.length;
    }
}
