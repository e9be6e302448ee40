package io.redpoll.node.rdb;

import io.redpoll.node.module.ModuleType;
import io.redpoll.node.rdb.PackedEntries.Format;
import io.redpoll.node.store.Hashes;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.platform.process.MemoryCeiling;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/// Reads values in the format of RDB files and DUMP payloads, in every encoding that Redis has ever used for its core
/// types.
///
/// The input is not trusted: a number in it never causes an allocation that is larger than the input justifies. The
/// bytes are outside the heap, and plain strings are read in place, without a copy. Decompressed strings need memory
/// outside the heap until the reader is closed, at most [Slice#VALUE_BYTES_MAX].
public final class RdbReader implements AutoCloseable {
    /// If a string claims to be longer than this many times its compressed size, the claim is verified before memory is
    /// allocated for it.
    private static final int TRUSTED_COMPRESSION_RATIO_MAX = 4;

    /// A shorter string fits into the margin of the memory ceiling.
    private static final int MEMORY_CHECK_THRESHOLD_BYTES = 1 << 20;

    /// The longest text of a score in old files, which store its length in one byte.
    private static final int SCORE_TEXT_BYTES_MAX = 255;

    /// Special lengths of a score: 253 means that it is not a number, the next two that it is infinite.
    private static final int NAN_SCORE_MARKER = 253;

    /// The longest string that is copied to the heap. It is more than all function libraries may take together.
    private static final int LIBRARY_SOURCE_BYTES_MAX = 32 << 20;

    /// Its bytes, and a string with two bytes for each character.
    private static final int HEAP_BYTES_PER_SOURCE_BYTE = 3;

    /// More than the longest [SavedPosition].
    private static final int AUX_FIELD_BYTES_MAX = 256 << 10;

    private static final int SPECIAL_ENCODING_TAG = 3;

    private final long startAddress;
    private final long endAddress;
    private final RdbString keyBuffer = new RdbString();
    private final RdbString elementBuffer = new RdbString();
    private final RdbString valueBuffer = new RdbString();
    private final RdbString fieldExpiryBuffer = new RdbString();
    private final RdbString packedBlockBuffer = new RdbString();
    private final PackedEntries packedEntries = new PackedEntries();
    private long nextAddress;
    private boolean wasLastLengthAnEncoding;

    /// The total decompressed size of the strings that were skipped.
    private long decompressedBytesSkipped;

    public RdbReader(long address, long length) {
        startAddress = address;
        nextAddress = address;
        endAddress = address + length;
    }

    /// Whether all bytes were read.
    public boolean isAtEnd() {
        return nextAddress == endAddress;
    }

    /// Number of bytes that are left.
    long remainingBytes() {
        return endAddress - nextAddress;
    }

    /// Number of bytes that were read.
    long position() {
        return nextAddress - startAddress;
    }

    /// Like [#position()], plus the decompressed size of the strings that were skipped.
    long decompressedPosition() {
        return position() + decompressedBytesSkipped;
    }

    /// Reads a type byte and the value after it.
    ///
    /// @return false if the value is an empty collection, for which the sink is not called. Redis refuses empty
    ///     collections in DUMP payloads, and skips them in files
    /// @throws RdbException if the bytes are not a value, or if its type is not supported
    public boolean readValue(RdbSink sink) throws RdbException {
        return readValue(readPayloadType(), sink);
    }

    /// Reads the type of a value in a DUMP payload. The metadata of modules may precede it.
    private int readPayloadType() throws RdbException {
        int code = readByte();
        if (code != RdbOpcode.MODULE_KEY_METADATA) {
            return code;
        }
        skipModuleKeyMetadata(_ -> {});
        return readByte();
    }

    /// Skips the bytes after [RdbOpcode#MODULE_KEY_METADATA], and reports the name of each class of data.
    void skipModuleKeyMetadata(Consumer<String> onName) throws RdbException {
        for (long left = readCount(); left > 0; left--) {
            onName.accept(RdbModules.metadataName(readIntLE()));
            skipModuleData();
        }
    }

    /// The key of an entry in a file, valid until the next one is read.
    Slice readKey() throws RdbException {
        return readString(keyBuffer);
    }

    /// Like [#readKey()], for the key at a position. Does not change the position of the reader.
    Slice keyAt(long position) throws RdbException {
        long savedAddress = nextAddress;
        seek(position);
        var key = readKey();
        nextAddress = savedAddress;
        return key;
    }

    /// Reads the value of a type.
    ///
    /// @return see [#readValue(RdbSink)]
    public boolean readValue(int type, RdbSink sink) throws RdbException {
        return switch (type) {
            case RdbType.STRING -> {
                sink.onString(readString(elementBuffer));
                yield true;
            }
            case RdbType.LIST,
                    RdbType.SET,
                    RdbType.SORTED_SET,
                    RdbType.SORTED_SET_2,
                    RdbType.HASH,
                    RdbType.HASH_WITH_TTL_VALKEY -> {
                long count = readCount();
                for (long remainingCount = count; remainingCount > 0; remainingCount--) {
                    readElement(type, sink);
                }
                yield count > 0;
            }
            case RdbType.HASH_WITH_TTL -> {
                long earliestExpiryMs = readLongLE();
                long count = readCount();
                for (long remainingCount = count; remainingCount > 0; remainingCount--) {
                    long relativeExpiryMs = readCount();
                    var field = readString(elementBuffer);
                    sink.onHashField(
                            field,
                            readString(valueBuffer),
                            relativeExpiryMs == 0
                                    ? Strings.NO_EXPIRY
                                    : checkedFieldExpiryMs(earliestExpiryMs + relativeExpiryMs - 1));
                }
                yield count > 0;
            }
            case RdbType.HASH_WITH_TTL_LISTPACK -> {
                readLongLE(); // the earliest expiry time, which is not needed because each field has its own
                yield readPackedBlock(Format.LISTPACK, type, sink);
            }
            case RdbType.HASH_LISTPACK, RdbType.SORTED_SET_LISTPACK, RdbType.SET_LISTPACK ->
                readPackedBlock(Format.LISTPACK, type, sink);
            case RdbType.HASH_ZIPLIST, RdbType.SORTED_SET_ZIPLIST, RdbType.LIST_ZIPLIST ->
                readPackedBlock(Format.ZIPLIST, type, sink);
            case RdbType.HASH_ZIPMAP -> readPackedBlock(Format.ZIPMAP, type, sink);
            case RdbType.SET_INTSET -> readIntset(readString(packedBlockBuffer), sink);
            case RdbType.LIST_QUICKLIST, RdbType.LIST_QUICKLIST_2 -> {
                boolean hasElements = false;
                for (long remainingCount = readCount(); remainingCount > 0; remainingCount--) {
                    if (type == RdbType.LIST_QUICKLIST) {
                        hasElements |= readPackedBlock(Format.ZIPLIST, type, sink);
                    } else if (readLength() == RdbType.QUICKLIST_NODE_PLAIN) {
                        sink.onListElement(readString(elementBuffer));
                        hasElements = true;
                    } else {
                        hasElements |= readPackedBlock(Format.LISTPACK, type, sink);
                    }
                }
                yield hasElements;
            }
            case RdbType.STREAM, RdbType.STREAM_2, RdbType.STREAM_3, RdbType.STREAM_4, RdbType.STREAM_5 -> {
                try (var stream = new RdbStreamReader(type, this, sink)) {
                    stream.read();
                }
                yield true;
            }
            case RdbType.MODULE -> {
                sink.onModuleValue(new RdbModuleValue(readModuleType(), this, elementBuffer));
                yield true;
            }
            default -> {
                sink.onModuleValue(new RdbModuleValue(requireCoreType(type), this, elementBuffer));
                yield true;
            }
        };
    }

    private static ModuleType requireCoreType(int type) throws RdbException {
        var moduleType = RdbModules.findCoreType(type);
        if (moduleType == null) {
            throw RdbException.unsupportedType(type);
        }
        return moduleType;
    }

    /// Reads an element that consists of separate strings.
    private void readElement(int type, RdbSink sink) throws RdbException {
        var element = readString(elementBuffer);
        switch (type) {
            case RdbType.LIST -> sink.onListElement(element);
            case RdbType.SET -> sink.onSetMember(element);
            case RdbType.SORTED_SET -> sink.onSortedSetMember(element, readTextScore());
            case RdbType.SORTED_SET_2 ->
                sink.onSortedSetMember(element, requireValidScore(Double.longBitsToDouble(readLongLE())));
            case RdbType.HASH -> sink.onHashField(element, readString(valueBuffer), Strings.NO_EXPIRY);
            default -> {
                var value = readString(valueBuffer);
                sink.onHashField(element, value, checkedFieldExpiryMs(readLongLE()));
            }
        }
    }

    /// Reads the elements of a packed block; returns whether there are any.
    private boolean readPackedBlock(Format format, int type, RdbSink sink) throws RdbException {
        packedEntries.open(format, readString(packedBlockBuffer));
        while (packedEntries.hasNext()) {
            var element = packedEntries.next(elementBuffer);
            switch (type) {
                case RdbType.LIST_ZIPLIST, RdbType.LIST_QUICKLIST, RdbType.LIST_QUICKLIST_2 ->
                    sink.onListElement(element);
                case RdbType.SET_LISTPACK -> sink.onSetMember(element);
                case RdbType.SORTED_SET_LISTPACK, RdbType.SORTED_SET_ZIPLIST ->
                    sink.onSortedSetMember(element, parseScore(packedEntries.next(valueBuffer)));
                case RdbType.HASH_WITH_TTL_LISTPACK -> {
                    var value = packedEntries.next(valueBuffer);
                    long fieldExpiresAtMs = packedEntries.nextNumber(fieldExpiryBuffer);
                    sink.onHashField(
                            element,
                            value,
                            fieldExpiresAtMs == 0 ? Strings.NO_EXPIRY : checkedFieldExpiryMs(fieldExpiresAtMs));
                }
                default -> sink.onHashField(element, packedEntries.next(valueBuffer), Strings.NO_EXPIRY);
            }
        }
        return packedEntries.entriesRead() > 0;
    }

    /// Skips the value of a type, without checking the content of its strings.
    ///
    /// @throws RdbException if the value does not end within the bytes
    void skipValue(int type) throws RdbException {
        switch (type) {
            case RdbType.STRING,
                    RdbType.HASH_LISTPACK,
                    RdbType.HASH_ZIPLIST,
                    RdbType.HASH_ZIPMAP,
                    RdbType.SORTED_SET_LISTPACK,
                    RdbType.SORTED_SET_ZIPLIST,
                    RdbType.SET_LISTPACK,
                    RdbType.SET_INTSET,
                    RdbType.LIST_ZIPLIST -> skipString();
            case RdbType.HASH_WITH_TTL_LISTPACK -> {
                skip(Long.BYTES);
                skipString();
            }
            case RdbType.LIST,
                    RdbType.SET,
                    RdbType.LIST_QUICKLIST,
                    RdbType.LIST_QUICKLIST_2,
                    RdbType.SORTED_SET,
                    RdbType.SORTED_SET_2,
                    RdbType.HASH,
                    RdbType.HASH_WITH_TTL_VALKEY,
                    RdbType.HASH_WITH_TTL -> {
                if (type == RdbType.HASH_WITH_TTL) {
                    skip(Long.BYTES);
                }
                for (long remainingCount = readCount(); remainingCount > 0; remainingCount--) {
                    skipElement(type);
                }
            }
            case RdbType.STREAM, RdbType.STREAM_2, RdbType.STREAM_3, RdbType.STREAM_4, RdbType.STREAM_5 ->
                RdbStreamReader.skip(type, this);
            case RdbType.MODULE -> {
                readModuleType();
                skipModuleData();
            }
            default -> RdbModuleValue.skipCoreValue(requireCoreType(type), this, elementBuffer);
        }
    }

    private void skipElement(int type) throws RdbException {
        if (type == RdbType.LIST_QUICKLIST_2 || type == RdbType.HASH_WITH_TTL) {
            readLength();
        }
        skipString();
        switch (type) {
            case RdbType.HASH, RdbType.HASH_WITH_TTL -> skipString();
            case RdbType.HASH_WITH_TTL_VALKEY -> {
                skipString();
                skip(Long.BYTES);
            }
            case RdbType.SORTED_SET_2 -> skip(Double.BYTES);
            case RdbType.SORTED_SET -> {
                int length = readByte();
                skip(length < NAN_SCORE_MARKER ? length : 0);
            }
            default -> {}
        }
    }

    /// An estimate of the work for the next value: its size with all strings decompressed. Does not change the position
    /// of the reader.
    ///
    /// @throws RdbException if the value does not end within the bytes
    public long decompressedValueBytes() throws RdbException {
        long savedAddress = nextAddress;
        decompressedBytesSkipped = 0;
        skipValue(readPayloadType());
        long bytes = nextAddress - savedAddress + decompressedBytesSkipped;
        nextAddress = savedAddress;
        return bytes;
    }

    /// The decompressed size of the next string; 0 if it is not compressed. Does not change the position of the reader.
    public long decompressedStringBytes() throws RdbException {
        long savedAddress = nextAddress;
        decompressedBytesSkipped = 0;
        skipString();
        nextAddress = savedAddress;
        return decompressedBytesSkipped;
    }

    private ModuleType readModuleType() throws RdbException {
        long moduleTypeId = readLength();
        var type = RdbModules.findType(moduleTypeId);
        if (type == null) {
            throw RdbModules.unsupportedTypeError(moduleTypeId);
        }
        return type;
    }

    /// Whether the next value, which has this type, belongs to a module type that the node lacks. Does not change the
    /// position of the reader.
    boolean isUnsupportedModule(int type) throws RdbException {
        long savedAddress = nextAddress;
        boolean isUnsupported = type == RdbType.MODULE && RdbModules.findType(readLength()) == null;
        nextAddress = savedAddress;
        return isUnsupported;
    }

    /// Skips the items after the id of a module's data.
    void skipModuleData() throws RdbException {
        for (long opcode = readCount(); opcode != RdbModules.OPCODE_END; opcode = readCount()) {
            switch ((int) Math.min(opcode, Integer.MAX_VALUE)) {
                case RdbModules.OPCODE_SIGNED, RdbModules.OPCODE_UNSIGNED -> readLength();
                case RdbModules.OPCODE_FLOAT -> skip(Float.BYTES);
                case RdbModules.OPCODE_DOUBLE -> skip(Double.BYTES);
                case RdbModules.OPCODE_STRING -> skipString();
                default -> throw new RdbException(RdbModules.CORRUPT_DATA_MESSAGE);
            }
        }
    }

    /// The expiry time of a field. Valkey allows later ones than Redis.
    private static long checkedFieldExpiryMs(long expiresAtMs) throws RdbException {
        if (expiresAtMs <= 0 && expiresAtMs != Strings.NO_EXPIRY) {
            throw new RdbException("a time is invalid");
        }
        return Math.min(expiresAtMs, Hashes.FIELD_EXPIRY_MS_MAX);
    }

    private boolean readIntset(Slice intset, RdbSink sink) throws RdbException {
        int bytesPerNumber = intset.length() < 8 ? 0 : Memory.getInt(intset.address());
        long count = intset.length() < 8 ? 0 : Memory.getInt(intset.address() + 4) & 0xffff_ffffL;
        if ((bytesPerNumber != 2 && bytesPerNumber != 4 && bytesPerNumber != 8)
                || count * bytesPerNumber != intset.length() - 8) {
            throw new RdbException("an intset is damaged");
        }
        long intsetEndAddress = intset.address() + intset.length();
        for (long numberAddress = intset.address() + 8;
                numberAddress < intsetEndAddress;
                numberAddress += bytesPerNumber) {
            long number = bytesPerNumber == 2
                    ? Memory.getShort(numberAddress)
                    : bytesPerNumber == 4 ? Memory.getInt(numberAddress) : Memory.getLong(numberAddress);
            sink.onSetMember(elementBuffer.formatNumber(number));
        }
        return count > 0;
    }

    /// Reads a number of elements, and checks that there are enough bytes for them.
    long readCount() throws RdbException {
        long count = readLength();
        if (wasLastLengthAnEncoding || count < 0) {
            throw new RdbException("a length is invalid");
        }
        return count;
    }

    /// Skips the next `byteCount` bytes, after checking that they exist.
    private long consumeBytes(long byteCount) throws RdbException {
        if (byteCount < 0 || byteCount > endAddress - nextAddress) {
            throw new RdbException("it ends too early");
        }
        long consumedAddress = nextAddress;
        nextAddress += byteCount;
        return consumedAddress;
    }

    /// Moves to a position.
    void seek(long position) {
        nextAddress = startAddress + position;
    }

    void skip(long byteCount) throws RdbException {
        consumeBytes(byteCount);
    }

    public int readByte() throws RdbException {
        return Memory.getByte(consumeBytes(1)) & 0xff;
    }

    /// Reads a little-endian integer of four bytes.
    int readIntLE() throws RdbException {
        return Memory.getInt(consumeBytes(4));
    }

    /// Reads a little-endian integer of eight bytes.
    long readLongLE() throws RdbException {
        return Memory.getLong(consumeBytes(8));
    }

    long readLength() throws RdbException {
        int firstByte = readByte();
        wasLastLengthAnEncoding = false;
        return switch (firstByte >>> 6) {
            case 0 -> firstByte;
            case 1 -> ((firstByte & 63L) << 8) | readByte();
            case SPECIAL_ENCODING_TAG -> {
                wasLastLengthAnEncoding = true;
                yield firstByte & 63;
            }
            default -> {
                if (firstByte == 0x80) {
                    yield Integer.reverseBytes(readIntLE()) & 0xffff_ffffL;
                }
                if (firstByte == 0x81) {
                    yield Long.reverseBytes(readLongLE());
                }
                throw new RdbException("a length is invalid");
            }
        };
    }

    /// Reads the name or the value of an AUX field. Returns an empty text if it is longer than any that is used here.
    String readAuxText() throws RdbException {
        long stringAddress = nextAddress;
        long decompressedStart = decompressedPosition();
        skipString();
        if (decompressedPosition() - decompressedStart > AUX_FIELD_BYTES_MAX) {
            return "";
        }
        nextAddress = stringAddress;
        return new String(readString(valueBuffer).toBytes(AUX_FIELD_BYTES_MAX), StandardCharsets.UTF_8);
    }

    /// Reads the source of a function library, and copies it to the heap.
    byte[] readLibrarySource() throws RdbException {
        var text = readString(valueBuffer);
        if (text.length() > LIBRARY_SOURCE_BYTES_MAX) {
            throw new RdbException("a library of functions is longer than " + LIBRARY_SOURCE_BYTES_MAX + " bytes");
        }
        if (text.length() > MEMORY_CHECK_THRESHOLD_BYTES
                && !MeasuredHeap.hasRoom((long) HEAP_BYTES_PER_SOURCE_BYTE * text.length())) {
            throw new RdbException("a library of functions is too long for the heap");
        }
        return text.toBytes(LIBRARY_SOURCE_BYTES_MAX);
    }

    public Slice readString(RdbString decodeBuffer) throws RdbException {
        long length = readLength();
        if (!wasLastLengthAnEncoding) {
            requireValidStringLength(length);
            return decodeBuffer.viewOf(consumeBytes(length), (int) length);
        }
        return switch ((int) length) {
            case 0 -> decodeBuffer.formatNumber((byte) readByte());
            case 1 -> decodeBuffer.formatNumber(Memory.getShort(consumeBytes(2)));
            case 2 -> decodeBuffer.formatNumber(readIntLE());
            case 3 -> readCompressedString(decodeBuffer);
            default -> throw new RdbException("a string is encoded in an unknown way");
        };
    }

    /// Skips a string.
    void skipString() throws RdbException {
        long length = readLength();
        if (!wasLastLengthAnEncoding) {
            consumeBytes(length);
            return;
        }
        switch ((int) length) {
            case 0, 1, 2 -> consumeBytes(1L << length);
            case 3 -> {
                long compressedBytes = readLength();
                decompressedBytesSkipped += Math.clamp(readLength(), 0, Slice.VALUE_BYTES_MAX);
                consumeBytes(compressedBytes);
            }
            default -> throw new RdbException("a string is encoded in an unknown way");
        }
    }

    /// Whether the next string is stored as plain bytes, so that it can be read in place.
    boolean isNextStringPlain() {
        return nextAddress < endAddress && (Memory.getByte(nextAddress) & 0xff) >>> 6 != SPECIAL_ENCODING_TAG;
    }

    private static void requireValidStringLength(long length) throws RdbException {
        if (length < 0 || length > Slice.VALUE_BYTES_MAX) {
            throw new RdbException("a string is longer than any value can be, or ends too early");
        }
    }

    private Slice readCompressedString(RdbString decodeBuffer) throws RdbException {
        long compressedBytes = readLength();
        long length = readLength();
        requireValidStringLength(length);
        long compressedAddress = consumeBytes(compressedBytes);
        if (length > compressedBytes * TRUSTED_COMPRESSION_RATIO_MAX
                && length != Lzf.decompressedLength(compressedAddress, compressedBytes)) {
            throw new RdbException("a compressed string is damaged");
        }
        boolean fitsInMemory = length <= MEMORY_CHECK_THRESHOLD_BYTES || !MemoryCeiling.isAboveLimitWith(length);
        var decompressed = fitsInMemory
                ? decodeBuffer.reserveBuffer((int) length)
                : decodeBuffer.reserveFileBackedBuffer((int) length);
        if (!Lzf.decompress(compressedAddress, compressedBytes, decompressed.address(), length)) {
            throw new RdbException("a compressed string is damaged");
        }
        return decompressed;
    }

    /// Reads a score in the format of files before version 8: a length and a text, or 253 to 255 for special values.
    private double readTextScore() throws RdbException {
        int length = readByte();
        return switch (length) {
            case NAN_SCORE_MARKER -> throw new RdbException("a score is not a number");
            case 254 -> Double.POSITIVE_INFINITY;
            case 255 -> Double.NEGATIVE_INFINITY;
            default -> parseScore(valueBuffer.viewOf(consumeBytes(length), length));
        };
    }

    private static double parseScore(Slice text) throws RdbException {
        if (text.isLong()) {
            return text.toLong();
        }
        if (text.length() > SCORE_TEXT_BYTES_MAX) {
            throw new RdbException("a score is not a number");
        }
        var score = new String(text.toBytes(), StandardCharsets.ISO_8859_1);
        return switch (score) {
            case "inf" -> Double.POSITIVE_INFINITY;
            case "-inf" -> Double.NEGATIVE_INFINITY;
            default -> {
                try {
                    yield requireValidScore(Double.parseDouble(score));
                } catch (NumberFormatException e) {
                    throw new RdbException("a score is not a number");
                }
            }
        };
    }

    private static double requireValidScore(double value) throws RdbException {
        if (Double.isNaN(value)) {
            throw new RdbException("a score is not a number");
        }
        return value;
    }

    @Override
    public void close() {
        keyBuffer.close();
        elementBuffer.close();
        valueBuffer.close();
        fieldExpiryBuffer.close();
        packedBlockBuffer.close();
    }
}
