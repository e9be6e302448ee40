package io.redpoll.node.rdb;

import io.redpoll.node.store.listpack.BackLength;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// Iterates over the entries of a packed block from an untrusted source: a listpack, or one of its predecessors,
/// ziplist and zipmap. Every byte is checked.
///
/// An entry is decoded when it is read, so that a block needs no memory besides its own bytes.
final class PackedEntries {
    enum Format {
        LISTPACK,
        ZIPLIST,
        ZIPMAP
    }

    private static final int END = 0xff;
    private static final int COUNT_UNKNOWN = 0xffff;
    private static final int LISTPACK_HEADER_BYTES = 6;
    private static final int ZIPLIST_HEADER_BYTES = 10;

    private Format format = Format.LISTPACK;
    private long start;
    private long end;
    private int count;

    private long at;
    private int read;

    /// Begins before the first entry of a block.
    ///
    /// @throws RdbException if the block's header is wrong
    PackedEntries open(Format newFormat, Slice block) throws RdbException {
        format = newFormat;
        at = block.address();
        end = at + block.length();
        count = COUNT_UNKNOWN;
        if (format == Format.ZIPMAP) {
            pass(1);
        } else {
            long header = pass(format == Format.LISTPACK ? LISTPACK_HEADER_BYTES : ZIPLIST_HEADER_BYTES);
            if (Memory.getInt(header) != block.length()) {
                throw damaged();
            }
            if (format == Format.LISTPACK) {
                count = Memory.getShort(header + 4) & 0xffff;
            }
        }
        start = at;
        read = 0;
        return this;
    }

    /// Starts at the current position of another iterator, in the same block.
    PackedEntries open(PackedEntries other) {
        format = other.format;
        start = other.at;
        end = other.end;
        count = COUNT_UNKNOWN;
        restart();
        return this;
    }

    /// Returns to the position at which this iterator was opened.
    void restart() {
        at = start;
        read = 0;
    }

    /// How many entries were read since this iterator was opened.
    int read() {
        return read;
    }

    /// Whether there is another entry.
    ///
    /// @throws RdbException if there is none, and the block does not end here
    boolean hasNext() throws RdbException {
        if (at == end) {
            throw damaged();
        }
        if ((Memory.getByte(at) & 0xff) != END) {
            return true;
        }
        if (at + 1 != end || (count != COUNT_UNKNOWN && count != read)) {
            throw damaged();
        }
        return false;
    }

    /// Reads the next entry; a number is converted to text.
    ///
    /// @param into holds the entry, until it is used to read another string
    /// @throws RdbException if there is no next entry, or it is damaged
    Slice next(RdbString into) throws RdbException {
        if (!hasNext()) {
            throw damaged();
        }
        read++;
        return switch (format) {
            case LISTPACK -> listpackEntry(into);
            case ZIPLIST -> ziplistEntry(into);
            case ZIPMAP -> zipmapEntry(into);
        };
    }

    /// Like [#next], for an entry that must be a whole number.
    long nextNumber(RdbString into) throws RdbException {
        var text = next(into);
        if (!text.isLong()) {
            throw damaged();
        }
        return text.toLong();
    }

    private Slice listpackEntry(RdbString into) throws RdbException {
        long entry = at;
        int encoding = oneByte();
        var value = listpackEntry(into, encoding);
        pass(BackLength.bytes(at - entry));
        return value;
    }

    private Slice listpackEntry(RdbString into, int encoding) throws RdbException {
        if (encoding < 0x80) {
            return into.of(encoding);
        }
        if (encoding < 0xc0) {
            return string(into, encoding & 63);
        }
        if (encoding < 0xe0) {
            return into.of(((encoding << 27) >> 19) | oneByte());
        }
        if (encoding < 0xf0) {
            return string(into, ((encoding & 15) << 8) | oneByte());
        }
        return switch (encoding) {
            case 0xf0 -> string(into, Memory.getInt(pass(4)));
            case 0xf1 -> into.of(Memory.getShort(pass(2)));
            case 0xf2 -> into.of(threeBytes());
            case 0xf3 -> into.of(Memory.getInt(pass(4)));
            case 0xf4 -> into.of(Memory.getLong(pass(8)));
            default -> throw damaged();
        };
    }

    private Slice ziplistEntry(RdbString into) throws RdbException {
        boolean isLong = oneByte() == 254; // the length of the previous entry
        if (isLong) {
            pass(4);
        }
        int encoding = oneByte();
        if (encoding < 0x40) {
            return string(into, encoding);
        }
        if (encoding < 0x80) {
            return string(into, ((encoding & 63) << 8) | oneByte());
        }
        return switch (encoding) {
            case 0x80 -> string(into, Integer.reverseBytes(Memory.getInt(pass(4))));
            case 0xc0 -> into.of(Memory.getShort(pass(2)));
            case 0xd0 -> into.of(Memory.getInt(pass(4)));
            case 0xe0 -> into.of(Memory.getLong(pass(8)));
            case 0xf0 -> into.of(threeBytes());
            case 0xfe -> into.of(Memory.getByte(pass(1)));
            default -> {
                if (encoding < 0xf1 || encoding > 0xfd) {
                    throw damaged();
                }
                yield into.of(encoding - 0xf1);
            }
        };
    }

    /// Reads an entry of a zipmap, in which names and values alternate. Each is preceded by its length: one byte,
    /// or the byte 254 followed by four bytes. A value's length is followed by the number of unused bytes after the
    /// value.
    private Slice zipmapEntry(RdbString into) throws RdbException {
        int lead = oneByte();
        int length = lead == 254 ? Memory.getInt(pass(4)) : lead;
        boolean isValue = read % 2 == 0;
        int unused = isValue ? oneByte() : 0;
        var value = string(into, length);
        pass(unused);
        return value;
    }

    private Slice string(RdbString into, int length) throws RdbException {
        return into.of(pass(length), length);
    }

    private int threeBytes() throws RdbException {
        long bytes = pass(3);
        return (Memory.getByte(bytes + 2) << 16) | (Memory.getShort(bytes) & 0xffff);
    }

    private int oneByte() throws RdbException {
        return Memory.getByte(pass(1)) & 0xff;
    }

    /// Skips the next `length` bytes, after checking that they exist.
    private long pass(long length) throws RdbException {
        if (length < 0 || length > end - at) {
            throw damaged();
        }
        long here = at;
        at += length;
        return here;
    }

    private static RdbException damaged() {
        return new RdbException("a packed block is damaged");
    }
}
