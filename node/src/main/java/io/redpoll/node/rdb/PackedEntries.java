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

    private static final int END_MARKER = 0xff;
    private static final int COUNT_UNKNOWN = 0xffff;
    private static final int LISTPACK_HEADER_BYTES = 6;
    private static final int ZIPLIST_HEADER_BYTES = 10;

    private Format format = Format.LISTPACK;
    private long startAddress;
    private long endAddress;
    private int declaredCount;

    private long nextAddress;
    private int entriesRead;

    /// Begins before the first entry of a block.
    ///
    /// @throws RdbException if the block's header is wrong
    PackedEntries open(Format newFormat, Slice block) throws RdbException {
        format = newFormat;
        nextAddress = block.address();
        endAddress = nextAddress + block.length();
        declaredCount = COUNT_UNKNOWN;
        if (format == Format.ZIPMAP) {
            consumeBytes(1);
        } else {
            long header = consumeBytes(format == Format.LISTPACK ? LISTPACK_HEADER_BYTES : ZIPLIST_HEADER_BYTES);
            if (Memory.getInt(header) != block.length()) {
                throw corruptDataError();
            }
            if (format == Format.LISTPACK) {
                declaredCount = Memory.getShort(header + 4) & 0xffff;
            }
        }
        startAddress = nextAddress;
        entriesRead = 0;
        return this;
    }

    /// Starts at the current position of another iterator, in the same block.
    PackedEntries openAtPositionOf(PackedEntries other) {
        format = other.format;
        startAddress = other.nextAddress;
        endAddress = other.endAddress;
        declaredCount = COUNT_UNKNOWN;
        restart();
        return this;
    }

    /// Returns to the position at which this iterator was opened.
    void restart() {
        nextAddress = startAddress;
        entriesRead = 0;
    }

    /// How many entries were read since this iterator was opened.
    int entriesRead() {
        return entriesRead;
    }

    /// Whether there is another entry.
    ///
    /// @throws RdbException if there is none, and the block does not end here
    boolean hasNext() throws RdbException {
        if (nextAddress == endAddress) {
            throw corruptDataError();
        }
        if ((Memory.getByte(nextAddress) & 0xff) != END_MARKER) {
            return true;
        }
        if (nextAddress + 1 != endAddress || (declaredCount != COUNT_UNKNOWN && declaredCount != entriesRead)) {
            throw corruptDataError();
        }
        return false;
    }

    /// Reads the next entry; a number is converted to text.
    ///
    /// @param into holds the entry, until it is used to read another string
    /// @throws RdbException if there is no next entry, or it is damaged
    Slice next(RdbString into) throws RdbException {
        if (!hasNext()) {
            throw corruptDataError();
        }
        entriesRead++;
        return switch (format) {
            case LISTPACK -> readListpackEntry(into);
            case ZIPLIST -> readZiplistEntry(into);
            case ZIPMAP -> readZipmapEntry(into);
        };
    }

    /// Like [#next], for an entry that must be a whole number.
    long nextNumber(RdbString into) throws RdbException {
        var text = next(into);
        if (!text.isLong()) {
            throw corruptDataError();
        }
        return text.toLong();
    }

    private Slice readListpackEntry(RdbString into) throws RdbException {
        long entry = nextAddress;
        int encoding = readByte();
        var value = readListpackValue(into, encoding);
        consumeBytes(BackLength.bytes(nextAddress - entry));
        return value;
    }

    private Slice readListpackValue(RdbString into, int encoding) throws RdbException {
        if (encoding < 0x80) {
            return into.formatNumber(encoding);
        }
        if (encoding < 0xc0) {
            return readString(into, encoding & 63);
        }
        if (encoding < 0xe0) {
            return into.formatNumber(((encoding << 27) >> 19) | readByte());
        }
        if (encoding < 0xf0) {
            return readString(into, ((encoding & 15) << 8) | readByte());
        }
        return switch (encoding) {
            case 0xf0 -> readString(into, Memory.getInt(consumeBytes(4)));
            case 0xf1 -> into.formatNumber(Memory.getShort(consumeBytes(2)));
            case 0xf2 -> into.formatNumber(readInt24());
            case 0xf3 -> into.formatNumber(Memory.getInt(consumeBytes(4)));
            case 0xf4 -> into.formatNumber(Memory.getLong(consumeBytes(8)));
            default -> throw corruptDataError();
        };
    }

    private Slice readZiplistEntry(RdbString into) throws RdbException {
        boolean isLong = readByte() == 254; // the length of the previous entry
        if (isLong) {
            consumeBytes(4);
        }
        int encoding = readByte();
        if (encoding < 0x40) {
            return readString(into, encoding);
        }
        if (encoding < 0x80) {
            return readString(into, ((encoding & 63) << 8) | readByte());
        }
        return switch (encoding) {
            case 0x80 -> readString(into, Integer.reverseBytes(Memory.getInt(consumeBytes(4))));
            case 0xc0 -> into.formatNumber(Memory.getShort(consumeBytes(2)));
            case 0xd0 -> into.formatNumber(Memory.getInt(consumeBytes(4)));
            case 0xe0 -> into.formatNumber(Memory.getLong(consumeBytes(8)));
            case 0xf0 -> into.formatNumber(readInt24());
            case 0xfe -> into.formatNumber(Memory.getByte(consumeBytes(1)));
            default -> {
                if (encoding < 0xf1 || encoding > 0xfd) {
                    throw corruptDataError();
                }
                yield into.formatNumber(encoding - 0xf1);
            }
        };
    }

    /// Reads an entry of a zipmap, in which names and values alternate. Each is preceded by its length: one byte,
    /// or the byte 254 followed by four bytes. A value's length is followed by the number of unused bytes after the
    /// value.
    private Slice readZipmapEntry(RdbString into) throws RdbException {
        int lead = readByte();
        int length = lead == 254 ? Memory.getInt(consumeBytes(4)) : lead;
        boolean isValue = entriesRead % 2 == 0;
        int unused = isValue ? readByte() : 0;
        var value = readString(into, length);
        consumeBytes(unused);
        return value;
    }

    private Slice readString(RdbString into, int length) throws RdbException {
        return into.wrap(consumeBytes(length), length);
    }

    private int readInt24() throws RdbException {
        long bytes = consumeBytes(3);
        return (Memory.getByte(bytes + 2) << 16) | (Memory.getShort(bytes) & 0xffff);
    }

    private int readByte() throws RdbException {
        return Memory.getByte(consumeBytes(1)) & 0xff;
    }

    /// Skips the next `length` bytes, after checking that they exist.
    private long consumeBytes(long length) throws RdbException {
        if (length < 0 || length > endAddress - nextAddress) {
            throw corruptDataError();
        }
        long here = nextAddress;
        nextAddress += length;
        return here;
    }

    private static RdbException corruptDataError() {
        return new RdbException("a packed block is damaged");
    }
}
