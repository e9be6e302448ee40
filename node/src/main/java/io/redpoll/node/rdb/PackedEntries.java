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
    private int declaredEntryCount;

    private long nextAddress;
    private int entriesRead;

    /// Begins before the first entry of a block.
    ///
    /// @throws RdbException if the block's header is wrong
    PackedEntries open(Format newFormat, Slice packedBlock) throws RdbException {
        format = newFormat;
        nextAddress = packedBlock.address();
        endAddress = nextAddress + packedBlock.length();
        declaredEntryCount = COUNT_UNKNOWN;
        if (format == Format.ZIPMAP) {
            consumeBytes(1);
        } else {
            long headerAddress = consumeBytes(format == Format.LISTPACK ? LISTPACK_HEADER_BYTES : ZIPLIST_HEADER_BYTES);
            if (Memory.getInt(headerAddress) != packedBlock.length()) {
                throw corruptDataError();
            }
            if (format == Format.LISTPACK) {
                declaredEntryCount = Memory.getShort(headerAddress + 4) & 0xffff;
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
        declaredEntryCount = COUNT_UNKNOWN;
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
        if (nextAddress + 1 != endAddress
                || (declaredEntryCount != COUNT_UNKNOWN && declaredEntryCount != entriesRead)) {
            throw corruptDataError();
        }
        return false;
    }

    /// Reads the next entry; a number is converted to text.
    ///
    /// @param decodeBuffer holds the entry, until it is used to read another string
    /// @throws RdbException if there is no next entry, or it is damaged
    Slice next(RdbString decodeBuffer) throws RdbException {
        if (!hasNext()) {
            throw corruptDataError();
        }
        entriesRead++;
        return switch (format) {
            case LISTPACK -> readListpackEntry(decodeBuffer);
            case ZIPLIST -> readZiplistEntry(decodeBuffer);
            case ZIPMAP -> readZipmapEntry(decodeBuffer);
        };
    }

    /// Like [#next], for an entry that must be a whole number.
    long nextNumber(RdbString decodeBuffer) throws RdbException {
        var text = next(decodeBuffer);
        if (!text.isLong()) {
            throw corruptDataError();
        }
        return text.toLong();
    }

    private Slice readListpackEntry(RdbString decodeBuffer) throws RdbException {
        long entryAddress = nextAddress;
        int encoding = readByte();
        var value = readListpackValue(decodeBuffer, encoding);
        consumeBytes(BackLength.bytes(nextAddress - entryAddress));
        return value;
    }

    private Slice readListpackValue(RdbString decodeBuffer, int encoding) throws RdbException {
        if (encoding < 0x80) {
            return decodeBuffer.formatNumber(encoding);
        }
        if (encoding < 0xc0) {
            return readString(decodeBuffer, encoding & 63);
        }
        if (encoding < 0xe0) {
            return decodeBuffer.formatNumber(((encoding << 27) >> 19) | readByte());
        }
        if (encoding < 0xf0) {
            return readString(decodeBuffer, ((encoding & 15) << 8) | readByte());
        }
        return switch (encoding) {
            case 0xf0 -> readString(decodeBuffer, Memory.getInt(consumeBytes(4)));
            case 0xf1 -> decodeBuffer.formatNumber(Memory.getShort(consumeBytes(2)));
            case 0xf2 -> decodeBuffer.formatNumber(readInt24());
            case 0xf3 -> decodeBuffer.formatNumber(Memory.getInt(consumeBytes(4)));
            case 0xf4 -> decodeBuffer.formatNumber(Memory.getLong(consumeBytes(8)));
            default -> throw corruptDataError();
        };
    }

    private Slice readZiplistEntry(RdbString decodeBuffer) throws RdbException {
        boolean hasLongPreviousLength = readByte() == 254; // the length of the previous entry
        if (hasLongPreviousLength) {
            consumeBytes(4);
        }
        int encoding = readByte();
        if (encoding < 0x40) {
            return readString(decodeBuffer, encoding);
        }
        if (encoding < 0x80) {
            return readString(decodeBuffer, ((encoding & 63) << 8) | readByte());
        }
        return switch (encoding) {
            case 0x80 -> readString(decodeBuffer, Integer.reverseBytes(Memory.getInt(consumeBytes(4))));
            case 0xc0 -> decodeBuffer.formatNumber(Memory.getShort(consumeBytes(2)));
            case 0xd0 -> decodeBuffer.formatNumber(Memory.getInt(consumeBytes(4)));
            case 0xe0 -> decodeBuffer.formatNumber(Memory.getLong(consumeBytes(8)));
            case 0xf0 -> decodeBuffer.formatNumber(readInt24());
            case 0xfe -> decodeBuffer.formatNumber(Memory.getByte(consumeBytes(1)));
            default -> {
                if (encoding < 0xf1 || encoding > 0xfd) {
                    throw corruptDataError();
                }
                yield decodeBuffer.formatNumber(encoding - 0xf1);
            }
        };
    }

    /// Reads an entry of a zipmap, in which names and values alternate. Each is preceded by its length: one byte,
    /// or the byte 254 followed by four bytes. A value's length is followed by the number of unused bytes after the
    /// value.
    private Slice readZipmapEntry(RdbString decodeBuffer) throws RdbException {
        int firstLengthByte = readByte();
        int length = firstLengthByte == 254 ? Memory.getInt(consumeBytes(4)) : firstLengthByte;
        boolean isValue = entriesRead % 2 == 0;
        int paddingBytes = isValue ? readByte() : 0;
        var value = readString(decodeBuffer, length);
        consumeBytes(paddingBytes);
        return value;
    }

    private Slice readString(RdbString decodeBuffer, int length) throws RdbException {
        return decodeBuffer.viewOf(consumeBytes(length), length);
    }

    private int readInt24() throws RdbException {
        long numberAddress = consumeBytes(3);
        return (Memory.getByte(numberAddress + 2) << 16) | (Memory.getShort(numberAddress) & 0xffff);
    }

    private int readByte() throws RdbException {
        return Memory.getByte(consumeBytes(1)) & 0xff;
    }

    /// Skips the next `length` bytes, after checking that they exist.
    private long consumeBytes(long length) throws RdbException {
        if (length < 0 || length > endAddress - nextAddress) {
            throw corruptDataError();
        }
        long consumedAddress = nextAddress;
        nextAddress += length;
        return consumedAddress;
    }

    private static RdbException corruptDataError() {
        return new RdbException("a packed block is damaged");
    }
}
