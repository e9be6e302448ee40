package io.redpoll.node.replication.psync;

import com.google.common.base.Ascii;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// A command in a record of the journal, which is known to be valid RESP.
///
/// It takes no memory for its words, of which there may be millions. So reading them is fast only in ascending
/// order.
final class JournalledCommand {
    private static final int NAME_BYTES_MAX = 64;

    private final long address;
    private final long firstWordAddress;
    private final int count;
    private long cursorAddress;
    private int cursorIndex;

    JournalledCommand(long address) {
        this.address = address;
        this.cursorAddress = address;
        this.count = readLength();
        this.firstWordAddress = cursorAddress;
    }

    private int readLength() {
        int length = 0;
        for (cursorAddress++; Memory.getByte(cursorAddress) != '\r'; cursorAddress++) {
            length = 10 * length + Memory.getByte(cursorAddress) - '0';
        }
        cursorAddress += 2;
        return length;
    }

    long address() {
        return address;
    }

    /// The size of the command in bytes.
    int length() {
        seek(count);
        return (int) (cursorAddress - address);
    }

    /// The number of words, including the name.
    int count() {
        return count;
    }

    /// The name in upper case.
    String name() {
        return keywordAt(0);
    }

    /// A word in upper case, truncated if it is longer than any keyword.
    String keywordAt(int index) {
        return Ascii.toUpperCase(at(index).prefixAsText(NAME_BYTES_MAX));
    }

    Slice at(int index) {
        if (index >= count) {
            throw new IndexOutOfBoundsException(index);
        }
        seek(index);
        int length = readLength();
        var word = new Slice().point(cursorAddress, length);
        cursorAddress += length + 2L;
        cursorIndex++;
        return word;
    }

    /// The index of the first such word in a range whose end is exclusive; -1 if there is none.
    int indexOf(String keyword, int fromIndex, int toIndex) {
        for (int i = fromIndex; i < toIndex; i++) {
            if (at(i).is(keyword)) {
                return i;
            }
        }
        return -1;
    }

    private void seek(int index) {
        if (index < cursorIndex) {
            cursorAddress = firstWordAddress;
            cursorIndex = 0;
        }
        for (; cursorIndex < index; cursorIndex++) {
            int length = readLength();
            cursorAddress += length + 2L;
        }
    }
}
