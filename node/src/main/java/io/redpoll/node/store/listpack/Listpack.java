package io.redpoll.node.store.listpack;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;

/// A packed block: consecutive strings and whole numbers, which can be read in both directions.
///
/// The bytes are those of Redis's listpack (the format's description is listpack.md in its author's repository), so
/// that small collections can be copied to and from its files unchanged:
///
/// ```
/// header   4 bytes of the whole block · 2 entries, 65535 if there are more than that
/// entry    encoding with the length or the number · the string's bytes · backwards: how many bytes this is so far
/// end      1 byte, 255
/// encoding 0vvvvvvv                 a number from 0 to 127
///          10llllll                 a string of up to 63 bytes
///          110vvvvv vvvvvvvv        a number of 13 bits
///          1110llll llllllll        a string of up to 4095 bytes
///          11110000 + 4 bytes       a string's length
///          11110001 to 11110100     a number of 2, 3, 4, 8 bytes
/// ```
///
/// In the methods below, an *entry* is the address of an entry; 0 means none. The caller owns the block. It must
/// enlarge the block before an entry is added, and can shrink it after one was removed.
public final class Listpack {
    public static final int EMPTY_BYTES = 7;

    /// The largest block, whatever the configured limits of encodings are.
    ///
    /// Any write may copy or unpack a block, on its event loop and without reserving memory.
    public static final int BYTES_MAX = 512 << 10;

    private static final int HEADER_BYTES = 6;
    private static final int COUNT_OFFSET = 4;
    private static final int COUNT_UNKNOWN = 65535;
    private static final int END_MARKER = 0xff;

    /// The most bytes that an entry needs besides its text: encoding, length, and the length in reverse. A number needs
    /// no more than this.
    public static final int ENTRY_OVERHEAD_MAX = 10;

    private static final int STRING_32 = 0xf0;
    private static final int INT_16 = 0xf1;
    private static final int INT_24 = 0xf2;
    private static final int INT_32 = 0xf3;
    private static final int INT_64 = 0xf4;

    private Listpack() {}

    /// Writes an empty block of [#EMPTY_BYTES].
    public static void create(long listpack) {
        Memory.putInt(listpack, EMPTY_BYTES);
        Memory.putShort(listpack + COUNT_OFFSET, (short) 0);
        Memory.putByte(listpack + HEADER_BYTES, (byte) END_MARKER);
    }

    /// Size of the whole block in bytes.
    public static int bytes(long listpack) {
        return Memory.getInt(listpack);
    }

    public static int count(long listpack) {
        int count = Memory.getShort(listpack + COUNT_OFFSET) & 0xffff;
        if (count != COUNT_UNKNOWN) {
            return count;
        }
        int counted = 0;
        for (long entry = first(listpack); entry != 0; entry = next(entry)) {
            counted++;
        }
        return counted;
    }

    public static boolean isEmpty(long listpack) {
        return bytes(listpack) == EMPTY_BYTES;
    }

    /// The first entry, or 0.
    public static long first(long listpack) {
        return entryOrZero(listpack + HEADER_BYTES);
    }

    /// The last entry, or 0.
    public static long last(long listpack) {
        return isEmpty(listpack) ? 0 : entryEndingAt(entriesEndAddress(listpack));
    }

    /// The next entry, or 0 at the end.
    public static long next(long entry) {
        return entryOrZero(entry + storedEntryBytes(entry));
    }

    /// The previous entry, or 0 if there is none.
    public static long previous(long listpack, long entry) {
        return entry == listpack + HEADER_BYTES ? 0 : entryEndingAt(entry);
    }

    /// The address after the last entry.
    public static long entriesEndAddress(long listpack) {
        return listpack + bytes(listpack) - 1;
    }

    /// The address of the first entry, or of the place for it if there is none yet.
    public static long entriesStartAddress(long listpack) {
        return listpack + HEADER_BYTES;
    }

    /// The entry at an index, from 0 or, if negative, from the end; 0 if there is none.
    public static long seek(long listpack, long index) {
        long stepsLeft = index;
        if (index < 0) {
            long entry = last(listpack);
            while (entry != 0 && ++stepsLeft < 0) {
                entry = previous(listpack, entry);
            }
            return entry;
        }
        if (index >= count(listpack)) {
            return 0;
        }
        if (index > count(listpack) / 2) {
            return seek(listpack, index - count(listpack));
        }
        long entry = first(listpack);
        while (entry != 0 && stepsLeft-- > 0) {
            entry = next(entry);
        }
        return entry;
    }

    /// Returns the address, or 0 if it points to the block's end marker.
    public static long entryOrZero(long address) {
        return (Memory.getByte(address) & 0xff) == END_MARKER ? 0 : address;
    }

    /// The entry that ends at an address.
    private static long entryEndingAt(long endAddress) {
        long backLengthAddress = endAddress - 1;
        long bodyBytes = 0;
        int shift = 0;
        while (true) {
            int backLengthByte = Memory.getByte(backLengthAddress);
            bodyBytes |= (long) (backLengthByte & 127) << shift;
            if (backLengthByte >= 0) {
                return backLengthAddress - bodyBytes;
            }
            shift += 7;
            backLengthAddress--;
        }
    }

    /// Size of an entry in bytes, including the reverse length.
    public static int storedEntryBytes(long entry) {
        int bodyBytes = entryBodyBytes(entry);
        return bodyBytes + BackLength.bytes(bodyBytes);
    }

    private static int entryBodyBytes(long entry) {
        int encoding = Memory.getByte(entry) & 0xff;
        if (encoding < 0x80) {
            return 1;
        }
        if (encoding < 0xc0) {
            return 1 + (encoding & 63);
        }
        if (encoding < 0xe0) {
            return 2;
        }
        if (encoding < 0xf0) {
            return 2 + (((encoding & 15) << 8) | (Memory.getByte(entry + 1) & 0xff));
        }
        return switch (encoding) {
            case STRING_32 -> 5 + Memory.getInt(entry + 1);
            case INT_16 -> 3;
            case INT_24 -> 4;
            case INT_32 -> 5;
            case INT_64 -> 9;
            default -> throw new AssertionError("no entry of a listpack begins with " + encoding);
        };
    }

    public static boolean isNumber(long entry) {
        int encoding = Memory.getByte(entry) & 0xff;
        return encoding < 0x80 || (encoding >= 0xc0 && encoding < 0xe0) || encoding > STRING_32;
    }

    /// The number of an entry for which [#isNumber(long)] is true.
    public static long number(long entry) {
        int encoding = Memory.getByte(entry) & 0xff;
        if (encoding < 0x80) {
            return encoding;
        }
        return switch (encoding) {
            case INT_16 -> Memory.getShort(entry + 1);
            case INT_24 -> Memory.getInt(entry) >> 8;
            case INT_32 -> Memory.getInt(entry + 1);
            case INT_64 -> Memory.getLong(entry + 1);
            default -> ((encoding << 27) >> 19) | (Memory.getByte(entry + 1) & 0xff);
        };
    }

    /// The string of an entry that is not a number.
    public static Slice string(long entry, Slice view) {
        int encoding = Memory.getByte(entry) & 0xff;
        if (encoding < 0xc0) {
            return view.point(entry + 1, encoding & 63);
        }
        if (encoding < 0xf0) {
            return view.point(entry + 2, ((encoding & 15) << 8) | (Memory.getByte(entry + 1) & 0xff));
        }
        return view.point(entry + 5, Memory.getInt(entry + 1));
    }

    /// The length of an entry as text.
    static int textLength(long entry) {
        if (isNumber(entry)) {
            return Numbers.decimalLength(number(entry));
        }
        int encoding = Memory.getByte(entry) & 0xff;
        if (encoding < 0xc0) {
            return encoding & 63;
        }
        return encoding < 0xf0 ? ((encoding & 15) << 8) | (Memory.getByte(entry + 1) & 0xff) : Memory.getInt(entry + 1);
    }

    public static boolean entryEquals(long entry, Slice value) {
        if (isNumber(entry)) {
            return value.isLong() && value.toLong() == number(entry);
        }
        int length = textLength(entry);
        return length == value.length()
                && Memory.equal(entry + entryBodyBytes(entry) - length, value.address(), length);
    }

    /// The first entry that is equal to a value, checking every `entryStride`-th entry; 0 if there is none.
    public static long find(long firstEntryAddress, Slice value, int entryStride) {
        boolean isLong = value.isLong();
        long number = isLong ? value.toLong() : 0;
        long entry = firstEntryAddress;
        while (entry != 0) {
            if (isNumber(entry) ? isLong && number(entry) == number : !isLong && entryEquals(entry, value)) {
                return entry;
            }
            for (int i = 0; i < entryStride && entry != 0; i++) {
                entry = next(entry);
            }
        }
        return 0;
    }

    /// The size of an entry with this value, in bytes.
    public static int entryBytesFor(Slice value) {
        int bodyBytes = value.isLong() ? numberBytes(value.toLong()) : stringBytes(value.length());
        return bodyBytes + BackLength.bytes(bodyBytes);
    }

    /// The size of an entry with this number, in bytes.
    public static int entryBytesFor(long number) {
        int bodyBytes = numberBytes(number);
        return bodyBytes + BackLength.bytes(bodyBytes);
    }

    private static int numberBytes(long number) {
        if (number >= 0 && number < 128) {
            return 1;
        }
        if (number >= -4096 && number < 4096) {
            return 2;
        }
        if (number == (short) number) {
            return 3;
        }
        if (number == (number << 40) >> 40) {
            return 4;
        }
        return number == (int) number ? 5 : 9;
    }

    private static int stringBytes(int length) {
        if (length < 64) {
            return 1 + length;
        }
        return (length < 4096 ? 2 : 5) + length;
    }

    /// Whether a block of size `bytes` stays within [#BYTES_MAX] if `entries` entries with `textBytes` bytes of text in
    /// total are added.
    public static boolean canGrow(long bytes, long textBytes, int entries) {
        return bytes + textBytes + (long) ENTRY_OVERHEAD_MAX * entries <= BYTES_MAX;
    }

    /// Inserts a value before an entry, or at [#entriesEndAddress(long)]. The block must have
    /// [#entryBytesFor(Slice)] free bytes.
    public static void insert(long listpack, long targetAddress, Slice value) {
        int bytes = entryBytesFor(value);
        openGap(listpack, targetAddress, bytes);
        writeEntry(targetAddress, value);
        addToCount(listpack, 1);
    }

    /// Like [#insert(long, long, Slice)], for a number.
    public static void insert(long listpack, long targetAddress, long number) {
        int bytes = entryBytesFor(number);
        openGap(listpack, targetAddress, bytes);
        writeNumberEntry(targetAddress, number);
        addToCount(listpack, 1);
    }

    /// Replaces the value of an entry. If the new one is larger, the block must have free bytes for the difference.
    public static void replace(long listpack, long entry, Slice value) {
        resizeEntry(listpack, entry, entryBytesFor(value));
        writeEntry(entry, value);
    }

    /// Like [#replace(long, long, Slice)], for a number.
    public static void replace(long listpack, long entry, long number) {
        resizeEntry(listpack, entry, entryBytesFor(number));
        writeNumberEntry(entry, number);
    }

    /// Removes entries, which must exist.
    public static void remove(long listpack, long firstEntryAddress, int count) {
        long removedEndAddress = firstEntryAddress;
        for (int i = 0; i < count; i++) {
            removedEndAddress += storedEntryBytes(removedEndAddress);
        }
        long endAddress = listpack + bytes(listpack);
        Memory.move(removedEndAddress, firstEntryAddress, endAddress - removedEndAddress);
        Memory.putInt(listpack, (int) (bytes(listpack) - (removedEndAddress - firstEntryAddress)));
        addToCount(listpack, -count);
    }

    /// Inserts a value at the front without moving the others: there must be [#entryBytesFor(Slice)] free bytes
    /// before the block.
    ///
    /// @return the new start of the block, this many bytes earlier
    public static long insertFirst(long listpack, Slice value) {
        int bytes = entryBytesFor(value);
        int bytesBefore = bytes(listpack);
        short count = Memory.getShort(listpack + COUNT_OFFSET);
        long newListpackAddress = listpack - bytes;
        Memory.putInt(newListpackAddress, bytesBefore + bytes);
        Memory.putShort(newListpackAddress + COUNT_OFFSET, count);
        writeEntry(entriesStartAddress(newListpackAddress), value);
        addToCount(newListpackAddress, 1);
        return newListpackAddress;
    }

    /// Removes `count` entries from the front without moving the others. These entries must exist.
    ///
    /// @return the new start of the block
    public static long removeFirst(long listpack, int count) {
        int bytesBefore = bytes(listpack);
        short countBefore = Memory.getShort(listpack + COUNT_OFFSET);
        long firstKeptAddress = entriesStartAddress(listpack);
        for (int i = 0; i < count; i++) {
            firstKeptAddress += storedEntryBytes(firstKeptAddress);
        }
        long newListpackAddress = firstKeptAddress - HEADER_BYTES;
        Memory.putInt(newListpackAddress, (int) (bytesBefore - (newListpackAddress - listpack)));
        Memory.putShort(newListpackAddress + COUNT_OFFSET, countBefore);
        addToCount(newListpackAddress, -count);
        return newListpackAddress;
    }

    /// The size of a new block that holds this entry and all later ones.
    public static int tailListpackBytes(long listpack, long entry) {
        return (int) (listpack + bytes(listpack) - entry) + HEADER_BYTES;
    }

    /// Moves this entry and all later ones to a new block, whose size must be [#tailListpackBytes(long, long)].
    public static void split(long listpack, long firstEntryAddress, long tailListpackAddress) {
        int keptCount = 0;
        for (long entry = entriesStartAddress(listpack); entry != firstEntryAddress; entry += storedEntryBytes(entry)) {
            keptCount++;
        }
        int movedCount = count(listpack) - keptCount;
        int bytes = tailListpackBytes(listpack, firstEntryAddress);
        Memory.copy(firstEntryAddress, entriesStartAddress(tailListpackAddress), bytes - HEADER_BYTES);
        Memory.putInt(tailListpackAddress, bytes);
        putCount(tailListpackAddress, movedCount);
        Memory.putByte(firstEntryAddress, (byte) END_MARKER);
        Memory.putInt(listpack, (int) (firstEntryAddress + 1 - listpack));
        putCount(listpack, keptCount);
    }

    /// Appends all entries of another block. This one must have enough free bytes.
    public static void appendAll(long listpack, long appendedListpack) {
        int count = count(listpack) + count(appendedListpack);
        Memory.copy(
                entriesStartAddress(appendedListpack),
                entriesEndAddress(listpack),
                bytes(appendedListpack) - HEADER_BYTES);
        Memory.putInt(listpack, bytes(listpack) + bytes(appendedListpack) - EMPTY_BYTES);
        putCount(listpack, count);
    }

    private static void putCount(long listpack, int count) {
        Memory.putShort(listpack + COUNT_OFFSET, (short) Math.min(count, COUNT_UNKNOWN));
    }

    private static void resizeEntry(long listpack, long entry, int bytes) {
        int oldEntryBytes = storedEntryBytes(entry);
        if (oldEntryBytes != bytes) {
            long endAddress = listpack + bytes(listpack);
            Memory.move(entry + oldEntryBytes, entry + bytes, endAddress - entry - oldEntryBytes);
            Memory.putInt(listpack, bytes(listpack) + bytes - oldEntryBytes);
        }
    }

    private static void openGap(long listpack, long targetAddress, int bytes) {
        assert bytes(listpack) + (long) bytes <= Integer.MAX_VALUE : "a packed block becomes too long";
        long endAddress = listpack + bytes(listpack);
        Memory.move(targetAddress, targetAddress + bytes, endAddress - targetAddress);
        Memory.putInt(listpack, bytes(listpack) + bytes);
    }

    /// Adds `countDelta` to the number of entries in the header. Once the header says "unknown" (65535), it is not
    /// changed here.
    private static void addToCount(long listpack, int countDelta) {
        int count = Memory.getShort(listpack + COUNT_OFFSET) & 0xffff;
        if (count != COUNT_UNKNOWN) {
            count = Math.min(count + countDelta, COUNT_UNKNOWN);
            Memory.putShort(listpack + COUNT_OFFSET, (short) count);
        }
    }

    private static void writeEntry(long targetAddress, Slice value) {
        if (value.isLong()) {
            writeNumberEntry(targetAddress, value.toLong());
            return;
        }
        int length = value.length();
        long writeAddress = targetAddress;
        if (length < 64) {
            Memory.putByte(writeAddress++, (byte) (0x80 | length));
        } else if (length < 4096) {
            Memory.putByte(writeAddress++, (byte) (0xe0 | (length >>> 8)));
            Memory.putByte(writeAddress++, (byte) length);
        } else {
            Memory.putByte(writeAddress, (byte) STRING_32);
            Memory.putInt(writeAddress + 1, length);
            writeAddress += 5;
        }
        Memory.copy(value.address(), writeAddress, length);
        writeBackLength(writeAddress + length, (int) (writeAddress + length - targetAddress));
    }

    private static void writeNumberEntry(long targetAddress, long number) {
        int bytes = numberBytes(number);
        switch (bytes) {
            case 1 -> Memory.putByte(targetAddress, (byte) number);
            case 2 -> {
                Memory.putByte(targetAddress, (byte) (0xc0 | ((number >>> 8) & 31)));
                Memory.putByte(targetAddress + 1, (byte) number);
            }
            case 3 -> {
                Memory.putByte(targetAddress, (byte) INT_16);
                Memory.putShort(targetAddress + 1, (short) number);
            }
            case 4 -> Memory.putInt(targetAddress, INT_24 | ((int) number << 8));
            case 5 -> {
                Memory.putByte(targetAddress, (byte) INT_32);
                Memory.putInt(targetAddress + 1, (int) number);
            }
            default -> {
                Memory.putByte(targetAddress, (byte) INT_64);
                Memory.putLong(targetAddress + 1, number);
            }
        }
        writeBackLength(targetAddress + bytes, bytes);
    }

    /// Writes the reverse length: seven bits in each byte, the lowest ones last. The highest bit of a byte says that
    /// there is another one before it.
    private static void writeBackLength(long targetAddress, int bodyBytes) {
        int bytes = BackLength.bytes(bodyBytes);
        for (int i = 0; i < bytes; i++) {
            int sevenBitGroup = (bodyBytes >>> (7 * (bytes - 1 - i))) & 127;
            Memory.putByte(targetAddress + i, (byte) (i == 0 ? sevenBitGroup : sevenBitGroup | 128));
        }
    }
}
