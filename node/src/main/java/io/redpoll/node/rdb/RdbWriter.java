package io.redpoll.node.rdb;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Writes values in the format of RDB files and DUMP payloads into one growable buffer outside the heap, or into
/// several buffers after [#withSplitting(int, long, Consumer)].
///
/// Used by one thread at a time. The caller closes it.
public final class RdbWriter implements AutoCloseable {
    private static final int INITIAL_BUFFER_BYTES = 4 * 1024;
    private static final int HEADER_BYTES = 9;
    private static final int LENGTH_14_BIT_TAG = 0x40;
    private static final int LENGTH_32_BIT_TAG = 0x80;
    private static final int LENGTH_64_BIT_TAG = 0x81;
    private static final int INT_8_TAG = 0xc0;
    private static final int INT_16_TAG = 0xc1;
    private static final int INT_32_TAG = 0xc2;
    private static final int COMPRESSED_TAG = 0xc3;

    /// Shorter strings are not compressed. Nor is a string if that saves fewer than [#COMPRESSION_GAIN_BYTES_MIN]
    /// bytes. Both rules are those of Redis (rdb.c).
    private static final int COMPRESSION_THRESHOLD_BYTES = 21;

    private static final int COMPRESSION_GAIN_BYTES_MIN = 4;

    /// The maximum size of a compressed string's header: a marker byte and two 32-bit lengths.
    private static final int COMPRESSED_HEADER_BYTES_MAX = 11;

    /// The maximum size of an encoded length.
    private static final int ENCODED_LENGTH_BYTES_MAX = 9;

    private static final int COMPRESSIBLE_RANGES_MAX = 1 << 20;

    /// A part of the written bytes.
    public static final class Piece {
        /// The receiver must release this buffer.
        public final ByteBuf bytes;

        /// The strings that may be compressed, as pairs: the offset in [#bytes], then the string's length.
        public final int[] compressibleRanges;

        public Piece(ByteBuf bytes, int[] compressibleRanges) {
            this.bytes = bytes;
            this.compressibleRanges = compressibleRanges;
        }
    }

    private RdbVersion version = RdbVersion.AUTO;
    private long fieldExpiryCutoffMs = Access.BEFORE_ANY_EXPIRY;
    private long hashesWithDroppedTtls;
    private int highestType;
    private @Nullable Lzf compressor;
    private int[] compressibleRanges = new int[0];
    private int compressibleRangesLength;
    private boolean recordsCompressibleRanges;
    private Consumer<Piece> onPieceComplete = piece -> {};
    private LongConsumer beforeBufferGrows = bytes -> {};
    private long unsplitStringBytesMax = Long.MAX_VALUE;
    private int splitThresholdBytes = Integer.MAX_VALUE;
    private int initialBufferBytes = INITIAL_BUFFER_BYTES;
    private @Nullable ByteBuf buffer;
    private long startAddress;
    private long nextAddress;
    private long limitAddress;
    private @Nullable Slice currentEntryKey;

    /// Sets whether long strings are compressed; off by default.
    public RdbWriter withCompression(boolean isEnabled) {
        compressor = isEnabled ? new Lzf() : null;
        return this;
    }

    /// Sets the version of the format. The default is the version that most servers can read.
    ///
    /// @param fieldExpiryCutoffMs the time of the snapshot. It is needed so that hash fields that have expired are
    ///     not written as fields without an expiry time.
    public RdbWriter withVersion(RdbVersion newVersion, long fieldExpiryCutoffMs) {
        version = newVersion;
        this.fieldExpiryCutoffMs = fieldExpiryCutoffMs;
        return this;
    }

    public RdbVersion version() {
        return version;
    }

    /// The highest RDB type so far. The value of a module counts as the maximum, because a server may lack it.
    public int highestType() {
        return highestType;
    }

    /// How many hashes were written without the times at which their fields expire.
    public long hashesWithDroppedTtls() {
        return hashesWithDroppedTtls;
    }

    /// Sets the initial size of each buffer in bytes.
    public RdbWriter withInitialBytes(int bytes) {
        initialBufferBytes = bytes;
        return this;
    }

    /// Sets whether to record the positions of strings that may be compressed; off by default.
    public RdbWriter withRecordingOfStringRanges(boolean isEnabled) {
        recordsCompressibleRanges = isEnabled;
        return this;
    }

    /// Makes the writer start a new buffer when a buffer of at least `pieceBytes` bytes is full, even in the
    /// middle of a value. Use [#extractPiece()] to get the last buffer.
    ///
    /// @param unsplitStringBytesMax a longer string is spread over several buffers, and is not marked for
    ///     compression
    /// @param onPieceComplete receives each full buffer
    public RdbWriter withSplitting(int pieceBytes, long unsplitStringBytesMax, Consumer<Piece> onPieceComplete) {
        splitThresholdBytes = pieceBytes;
        this.unsplitStringBytesMax = unsplitStringBytesMax;
        this.onPieceComplete = onPieceComplete;
        return this;
    }

    /// Sets a check that gets the number of bytes by which the buffer is about to grow. It may throw an exception.
    public void setBeforeBufferGrows(LongConsumer check) {
        beforeBufferGrows = check;
    }

    /// Like [#takeBuffer()], with the positions of the marked strings.
    @Nullable
    public Piece extractPiece() {
        var bytes = takeBuffer();
        var ranges = Arrays.copyOf(compressibleRanges, compressibleRangesLength);
        compressibleRangesLength = 0;
        return bytes == null ? null : new Piece(bytes, ranges);
    }

    private void addCompressibleRange(int length) {
        if (compressibleRangesLength + 2 > compressibleRanges.length) {
            if (compressibleRangesLength >= COMPRESSIBLE_RANGES_MAX) {
                return;
            }
            compressibleRanges = Arrays.copyOf(compressibleRanges, Math.max(1024, 2 * compressibleRanges.length));
        }
        compressibleRanges[compressibleRangesLength++] = size();
        compressibleRanges[compressibleRangesLength++] = length;
    }

    public int size() {
        return (int) (nextAddress - startAddress);
    }

    /// Address of the bytes that were written since the last [#takeBuffer()]; valid until the next write.
    public long address() {
        return startAddress;
    }

    /// The checksum of everything that was written.
    public long checksum() {
        return Crc64.update(0, startAddress, size());
    }

    /// The bytes that were written, which the caller must release; null if there are none.
    @Nullable
    public ByteBuf takeBuffer() {
        var fullBuffer = buffer;
        int size = size();
        if (fullBuffer == null || size == 0) {
            return null;
        }
        buffer = null;
        startAddress = 0;
        nextAddress = 0;
        limitAddress = 0;
        return fullBuffer.writerIndex(size);
    }

    public void writeByte(int value) {
        ensureWritable(1);
        Memory.putByte(nextAddress++, (byte) value);
    }

    /// Writes the lowest `byteCount` bytes of a number in little-endian order.
    public void writeLittleEndian(long value, int byteCount) {
        ensureWritable(byteCount);
        for (int i = 0; i < byteCount; i++) {
            Memory.putByte(nextAddress++, (byte) (value >>> (8 * i)));
        }
    }

    /// Writes the header of a file.
    public void writeHeader() {
        int versionDigitCount = HEADER_BYTES - version.magicString().length();
        var text = String.format(
                Locale.ROOT, "%s%0" + versionDigitCount + "d", version.magicString(), version.formatVersionNumber());
        ensureWritable(HEADER_BYTES);
        Memory.copy(text.getBytes(StandardCharsets.US_ASCII), 0, nextAddress, HEADER_BYTES);
        nextAddress += HEADER_BYTES;
    }

    /// Writes a value's type and, in a file, the key after it.
    public void writeTypeAndKey(int rdbType) {
        highestType = Math.max(highestType, rdbType == RdbType.MODULE ? Integer.MAX_VALUE : rdbType);
        writeByte(rdbType);
        if (currentEntryKey != null) {
            writeString(currentEntryKey);
        }
    }

    /// Writes an entry of a file.
    public void writeEntry(Slice key, ElementIterator value) {
        currentEntryKey = key;
        writeCollection(value);
        currentEntryKey = null;
    }

    /// Writes an entry of a file.
    public void writeEntry(Slice key, Slice value) {
        writeByte(RdbType.STRING);
        writeString(key);
        writeString(value);
    }

    public void writeLength(long value) {
        if (value < 0) {
            writeByte(LENGTH_64_BIT_TAG);
            writeBigEndian(value, 8);
        } else if (value < 64) {
            writeByte((int) value);
        } else if (value < 16384) {
            writeByte(LENGTH_14_BIT_TAG | (int) (value >>> 8));
            writeByte((int) value);
        } else if (value <= 0xffff_ffffL) {
            writeByte(LENGTH_32_BIT_TAG);
            writeBigEndian(value, 4);
        } else {
            writeByte(LENGTH_64_BIT_TAG);
            writeBigEndian(value, 8);
        }
    }

    private void writeBigEndian(long value, int byteCount) {
        for (int i = byteCount - 1; i >= 0; i--) {
            writeByte((int) (value >>> (8 * i)));
        }
    }

    /// Writes a string; if it is a small number, in a short form.
    public void writeString(Slice value) {
        if (value.length() <= 11 && value.isLong()) {
            long number = value.toLong();
            if (number == (byte) number) {
                writeByte(INT_8_TAG);
                writeLittleEndian(number, 1);
                return;
            }
            if (number == (short) number) {
                writeByte(INT_16_TAG);
                writeLittleEndian(number, 2);
                return;
            }
            if (number == (int) number) {
                writeByte(INT_32_TAG);
                writeLittleEndian(number, 4);
                return;
            }
        }
        writeNonIntegerString(value);
    }

    /// Writes a string, but never in the short form for numbers.
    void writeNonIntegerString(Slice value) {
        if (value.length() > unsplitStringBytesMax) {
            writeLength(value.length());
            for (long writtenBytes = 0; writtenBytes < value.length(); writtenBytes += splitThresholdBytes) {
                writeRaw(value.address() + writtenBytes, (int)
                        Math.min(splitThresholdBytes, value.length() - writtenBytes));
            }
            return;
        }
        if (compressor != null
                && value.length() >= COMPRESSION_THRESHOLD_BYTES
                && tryWriteCompressed(compressor, value)) {
            return;
        }
        if (recordsCompressibleRanges && value.length() >= COMPRESSION_THRESHOLD_BYTES) {
            ensureWritable(
                    ENCODED_LENGTH_BYTES_MAX + (long) value.length()); // all of it in the buffer in which it is marked
            addCompressibleRange(value.length());
        }
        writePlainString(value);
    }

    /// Copies the bytes of another writer's [Piece], and compresses the strings that are marked in it.
    public void copyAndCompress(long sourceAddress, int byteCount, int[] ranges) {
        var string = new Slice();
        int copiedBytes = 0;
        for (int i = 0; i < ranges.length; i += 2) {
            int contentOffset = ranges[i] + encodedLengthBytes(ranges[i + 1]);
            writeRaw(sourceAddress + copiedBytes, ranges[i] - copiedBytes);
            writeNonIntegerString(string.point(sourceAddress + contentOffset, ranges[i + 1]));
            copiedBytes = contentOffset + ranges[i + 1];
        }
        writeRaw(sourceAddress + copiedBytes, byteCount - copiedBytes);
    }

    private static int encodedLengthBytes(int value) {
        return value < 64 ? 1 : value < 16384 ? 2 : 5;
    }

    private void writeRaw(long sourceAddress, int byteCount) {
        ensureWritable(byteCount);
        Memory.copy(sourceAddress, nextAddress, byteCount);
        nextAddress += byteCount;
    }

    /// Writes a string without compressing it.
    public void writePlainString(Slice value) {
        writeLength(value.length());
        writeRaw(value.address(), value.length());
    }

    /// Like [#writePlainString(Slice)].
    public void writePlainString(byte[] value) {
        writeLength(value.length);
        ensureWritable(value.length);
        Memory.copy(value, 0, nextAddress, value.length);
        nextAddress += value.length;
    }

    private boolean tryWriteCompressed(Lzf lzf, Slice value) {
        int compressedBytesMax = value.length() - COMPRESSION_GAIN_BYTES_MIN;
        ensureWritable(COMPRESSED_HEADER_BYTES_MAX + (long) compressedBytesMax);
        int startOffset = size();
        int compressedBytes = lzf.compress(
                value.address(), value.length(), nextAddress + COMPRESSED_HEADER_BYTES_MAX, compressedBytesMax);
        if (compressedBytes == 0) {
            return false;
        }
        writeByte(COMPRESSED_TAG);
        writeLength(compressedBytes);
        writeLength(value.length());
        Memory.move(startAddress + startOffset + COMPRESSED_HEADER_BYTES_MAX, nextAddress, compressedBytes);
        nextAddress += compressedBytes;
        return true;
    }

    /// Writes a value that is not a string: the number of its type, then its content.
    public void writeCollection(ElementIterator value) {
        var packed = version.hasRedis7Features() ? value.packedValue() : null;
        switch (value.type()) {
            case Type.HASH -> {
                if (packed != null) {
                    writePackedBlock(RdbType.HASH_LISTPACK, packed);
                } else if (value.hasFieldExpiry()) {
                    writeHashWithTtls(value);
                } else {
                    writeTypeAndKey(RdbType.HASH);
                    writeLength(value.count());
                    while (value.next()) {
                        writeString(value.elementName());
                        writeString(value.fieldValue());
                    }
                }
            }
            case Type.LIST -> {
                if (packed != null) {
                    writeTypeAndKey(RdbType.LIST_QUICKLIST_2);
                    writeLength(1);
                    writeLength(RdbType.QUICKLIST_NODE_PACKED);
                    writeNonIntegerString(packed);
                } else {
                    writeListOrSet(RdbType.LIST, value);
                }
            }
            case Type.SET -> {
                if (packed != null && value.isIntset()) {
                    writePackedBlock(RdbType.SET_INTSET, packed);
                } else {
                    writeListOrSet(RdbType.SET, value);
                }
            }
            case Type.SORTED_SET -> {
                if (packed != null) {
                    writePackedBlock(RdbType.SORTED_SET_LISTPACK, packed);
                } else {
                    writeTypeAndKey(RdbType.SORTED_SET_2);
                    writeLength(value.count());
                    while (value.next()) {
                        writeString(value.elementName());
                        writeLittleEndian(Double.doubleToRawLongBits(value.score()), 8);
                    }
                }
            }
            case Type.STREAM -> RdbStreams.write(value.stream(), this);
            default -> RdbModules.writeValue(Objects.requireNonNull(value.moduleType()), value.moduleRoot(), this);
        }
    }

    private void writeHashWithTtls(ElementIterator value) {
        switch (version.fieldExpiryFormat()) {
            case REDIS -> writeRedisHashWithTtls(value);
            case VALKEY -> writeValkeyHashWithTtls(value);
            case NONE -> writeHashWithoutTtls(value);
        }
    }

    private void writeValkeyHashWithTtls(ElementIterator value) {
        writeTypeAndKey(RdbType.HASH_WITH_TTL_VALKEY);
        writeLength(value.count());
        while (value.next()) {
            writeString(value.elementName());
            writeString(value.fieldValue());
            writeLittleEndian(value.fieldExpiresAtMs(), 8);
        }
    }

    private void writeHashWithoutTtls(ElementIterator value) {
        int unexpiredFieldCount = 0;
        while (value.next()) {
            unexpiredFieldCount += isCurrentFieldExpired(value) ? 0 : 1;
        }
        value.restart();
        writeTypeAndKey(RdbType.HASH);
        writeLength(unexpiredFieldCount);
        while (value.next()) {
            if (!isCurrentFieldExpired(value)) {
                writeString(value.elementName());
                writeString(value.fieldValue());
            }
        }
        hashesWithDroppedTtls++;
    }

    private boolean isCurrentFieldExpired(ElementIterator value) {
        return value.fieldExpiresAtMs() != Strings.NO_EXPIRY && value.fieldExpiresAtMs() <= fieldExpiryCutoffMs;
    }

    /// Writes a hash with fields that expire. Each time is stored relative to the earliest one, plus 1; 0 means
    /// none.
    private void writeRedisHashWithTtls(ElementIterator value) {
        writeTypeAndKey(RdbType.HASH_WITH_TTL);
        writeLittleEndian(value.earliestFieldExpiryMs(), 8);
        writeLength(value.count());
        while (value.next()) {
            long fieldExpiresAtMs = value.fieldExpiresAtMs();
            writeLength(
                    fieldExpiresAtMs == Strings.NO_EXPIRY ? 0 : fieldExpiresAtMs - value.earliestFieldExpiryMs() + 1);
            writeString(value.elementName());
            writeString(value.fieldValue());
        }
    }

    private void writePackedBlock(int type, Slice block) {
        writeTypeAndKey(type);
        writeNonIntegerString(block);
    }

    private void writeListOrSet(int type, ElementIterator value) {
        writeTypeAndKey(type);
        writeLength(value.exactCount());
        while (value.next()) {
            writeString(value.elementName());
        }
    }

    private void ensureWritable(long additionalBytes) {
        if (limitAddress - nextAddress < additionalBytes) {
            grow(additionalBytes);
        }
    }

    private void grow(long additionalBytes) {
        if (size() >= splitThresholdBytes) {
            var piece = extractPiece();
            if (piece != null) {
                onPieceComplete.accept(piece);
            }
        }
        int size = size();
        BufferTooLongException.throwIfTooLong(size + additionalBytes);
        beforeBufferGrows.accept(Math.max(additionalBytes, size));
        var grownBuffer = buffer == null
                ? GrowingBuffers.allocate(
                        UnpooledByteBufAllocator.DEFAULT, (int) Math.max(initialBufferBytes, additionalBytes))
                : GrowingBuffers.ensureWritable(buffer.writerIndex(size), additionalBytes);
        buffer = grownBuffer;
        startAddress = grownBuffer.memoryAddress();
        nextAddress = startAddress + size;
        limitAddress = startAddress
                + Math.min(
                        grownBuffer.capacity(),
                        Math.max(splitThresholdBytes, size + additionalBytes)); // the next piece begins there
    }

    @Override
    public void close() {
        if (buffer != null) {
            buffer.release();
            buffer = null;
            startAddress = 0;
            nextAddress = 0;
            limitAddress = 0;
        }
    }
}
