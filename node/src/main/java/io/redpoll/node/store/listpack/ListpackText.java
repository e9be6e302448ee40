package io.redpoll.node.store.listpack;

import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// Converts listpack entries to text, one at a time, including entries that are stored as numbers.
public final class ListpackText {
    private final MemorySegment digitBuffer = Arena.ofAuto().allocate(Numbers.LONG_TEXT_BYTES_MAX);
    private final Slice view = new Slice();

    /// The entry's text, valid until the next call or until the listpack changes.
    public Slice ofEntry(long entryAddress) {
        return Listpack.isNumber(entryAddress)
                ? ofNumber(Listpack.number(entryAddress))
                : Listpack.string(entryAddress, view);
    }

    /// A number's text, valid until the next call.
    public Slice ofNumber(long number) {
        return view.point(digitBuffer.address(), Numbers.write(digitBuffer.address(), number));
    }
}
