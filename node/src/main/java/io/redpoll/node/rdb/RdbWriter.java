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
    private static final int INITIAL_BYTES = 4 * 1024;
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
    private long nowMs = Access.BEFORE_ANY_EXPIRY;
    private long hashesWithDroppedTtls;
    private @Nullable Lzf compressor;
    private int[] compressibleRanges = new int[0];
    private int compressibleRangesLength;
    private boolean recordsCompressibleRanges;
    private Consumer<Piece> onSplit = piece -> {};
    private LongConsumer growthCheck = bytes -> {};
    private long stringBytesMax = Long.MAX_VALUE;
    private int splitThresholdBytes = Integer.MAX_VALUE;
    private int initialBytes = INITIAL_BYTES;
    private @Nullable ByteBuf buffer;
    private long startAddress;
    private long nextAddress;
    private long limitAddress;
    private @Nullable Slice entryKey;

    /// Sets whether long strings are compressed; off by default.
    public RdbWriter withCompression(boolean on) {
        compressor = on ? new Lzf() : null;
        return this;
    }

    /// Sets the version of the format. The default is the version that most servers can read.
    ///
    /// @param nowMs the time of the snapshot. It is needed so that hash fields that have expired are not written as
    ///     fields without an expiry time.
    public RdbWriter withVersion(RdbVersion newVersion, long nowMs) {
        version = newVersion;
        this.nowMs = nowMs;
        return this;
    }

    public RdbVersion version() {
        return version;
    }

    /// How many hashes were written without the times at which their fields expire.
    public long hashesWithDroppedTtls() {
        return hashesWithDroppedTtls;
    }

    /// Sets the initial size of each buffer in bytes.
    public RdbWriter withInitialBytes(int bytes) {
        initialBytes = bytes;
        return this;
    }

    /// Sets whether to record the positions of strings that may be compressed; off by default.
    public RdbWriter withCompressibleRanges(boolean on) {
        recordsCompressibleRanges = on;
        return this;
    }

    /// Makes the writer start a new buffer when a buffer of at least `bytes` bytes is full, even in the middle of a
    /// value. Use [#takePiece()] to get the last buffer.
    ///
    /// @param stringBytesMax a longer string is spread over several buffers, and is not marked for compression
    /// @param onSplit receives each full buffer
    public RdbWriter withSplitting(int bytes, long stringBytesMax, Consumer<Piece> onSplit) {
        splitThresholdBytes = bytes;
        this.stringBytesMax = stringBytesMax;
        this.onSplit = onSplit;
        return this;
    }

    /// Sets a check that gets the number of bytes by which the buffer is about to grow. It may throw an exception.
    public void setGrowthCheck(LongConsumer check) {
        growthCheck = check;
    }

    /// Like [#takeBuffer()], with the positions of the marked strings.
    @Nullable
    public Piece takePiece() {
        var bytes = takeBuffer();
        var strings = Arrays.copyOf(compressibleRanges, compressibleRangesLength);
        compressibleRangesLength = 0;
        return bytes == null ? null : new Piece(bytes, strings);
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
        var taken = buffer;
        int size = size();
        if (taken == null || size == 0) {
            return null;
        }
        buffer = null;
        startAddress = 0;
        nextAddress = 0;
        limitAddress = 0;
        return taken.writerIndex(size);
    }

    public void writeByte(int value) {
        ensureWritable(1);
        Memory.putByte(nextAddress++, (byte) value);
    }

    /// Writes the lowest `count` bytes of a number in little-endian order.
    public void writeLittleEndian(long value, int count) {
        ensureWritable(count);
        for (int i = 0; i < count; i++) {
            Memory.putByte(nextAddress++, (byte) (value >>> (8 * i)));
        }
    }

    /// Writes the header of a file.
    public void writeHeader() {
        int digits = HEADER_BYTES - version.magicString().length();
        var text = String.format(Locale.ROOT, "%s%0" + digits + "d", version.magicString(), version.number());
        ensureWritable(HEADER_BYTES);
        Memory.copy(text.getBytes(StandardCharsets.US_ASCII), 0, nextAddress, HEADER_BYTES);
        nextAddress += HEADER_BYTES;
    }

    /// Writes a value's type and, in a file, the key after it.
    public void writeTypeAndKey(int number) {
        writeByte(number);
        if (entryKey != null) {
            writeString(entryKey);
        }
    }

    /// Writes an entry of a file.
    public void writeEntry(Slice itsKey, ElementIterator value) {
        entryKey = itsKey;
        writeCollection(value);
        entryKey = null;
    }

    /// Writes an entry of a file.
    public void writeEntry(Slice itsKey, Slice value) {
        writeByte(RdbType.STRING);
        writeString(itsKey);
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

    private void writeBigEndian(long value, int count) {
        for (int i = count - 1; i >= 0; i--) {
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
        writeBlob(value);
    }

    /// Writes a string, but never in the short form for numbers.
    void writeBlob(Slice value) {
        if (value.length() > stringBytesMax) {
            writeLength(value.length());
            for (long done = 0; done < value.length(); done += splitThresholdBytes) {
                writeRaw(value.address() + done, (int) Math.min(splitThresholdBytes, value.length() - done));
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
    public void copyAndCompress(long from, int count, int[] ranges) {
        var string = new Slice();
        int done = 0;
        for (int i = 0; i < ranges.length; i += 2) {
            int content = ranges[i] + encodedLengthBytes(ranges[i + 1]);
            writeRaw(from + done, ranges[i] - done);
            writeBlob(string.point(from + content, ranges[i + 1]));
            done = content + ranges[i + 1];
        }
        writeRaw(from + done, count - done);
    }

    private static int encodedLengthBytes(int value) {
        return value < 64 ? 1 : value < 16384 ? 2 : 5;
    }

    private void writeRaw(long from, int count) {
        ensureWritable(count);
        Memory.copy(from, nextAddress, count);
        nextAddress += count;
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
        int room = value.length() - COMPRESSION_GAIN_BYTES_MIN;
        ensureWritable(COMPRESSED_HEADER_BYTES_MAX + (long) room);
        int start = size();
        int packed = lzf.compress(value.address(), value.length(), nextAddress + COMPRESSED_HEADER_BYTES_MAX, room);
        if (packed == 0) {
            return false;
        }
        writeByte(COMPRESSED_TAG);
        writeLength(packed);
        writeLength(value.length());
        Memory.move(startAddress + start + COMPRESSED_HEADER_BYTES_MAX, nextAddress, packed);
        nextAddress += packed;
        return true;
    }

    /// Writes a value that is not a string: the number of its type, then its content.
    public void writeCollection(ElementIterator value) {
        var packed = value.packedValue();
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
                    writeBlob(packed);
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
        int left = 0;
        while (value.next()) {
            left += isExpired(value) ? 0 : 1;
        }
        value.restart();
        writeTypeAndKey(RdbType.HASH);
        writeLength(left);
        while (value.next()) {
            if (!isExpired(value)) {
                writeString(value.elementName());
                writeString(value.fieldValue());
            }
        }
        hashesWithDroppedTtls++;
    }

    private boolean isExpired(ElementIterator value) {
        return value.fieldExpiresAtMs() != Strings.NO_EXPIRY && value.fieldExpiresAtMs() <= nowMs;
    }

    /// Writes a hash with fields that expire. Each time is stored relative to the earliest one, plus 1; 0 means
    /// none.
    private void writeRedisHashWithTtls(ElementIterator value) {
        writeTypeAndKey(RdbType.HASH_WITH_TTL);
        writeLittleEndian(value.earliestFieldExpiryMs(), 8);
        writeLength(value.count());
        while (value.next()) {
            long at = value.fieldExpiresAtMs();
            writeLength(at == Strings.NO_EXPIRY ? 0 : at - value.earliestFieldExpiryMs() + 1);
            writeString(value.elementName());
            writeString(value.fieldValue());
        }
    }

    private void writePackedBlock(int type, Slice block) {
        writeTypeAndKey(type);
        writeBlob(block);
    }

    private void writeListOrSet(int type, ElementIterator value) {
        writeTypeAndKey(type);
        writeLength(value.exactCount());
        while (value.next()) {
            writeString(value.elementName());
        }
    }

    private void ensureWritable(long more) {
        if (limitAddress - nextAddress < more) {
            grow(more);
        }
    }

    private void grow(long more) {
        if (size() >= splitThresholdBytes) {
            var piece = takePiece();
            if (piece != null) {
                onSplit.accept(piece);
            }
        }
        int size = size();
        BufferTooLongException.throwIfTooLong(size + more);
        growthCheck.accept(Math.max(more, size));
        var held = buffer == null
                ? GrowingBuffers.allocate(UnpooledByteBufAllocator.DEFAULT, (int) Math.max(initialBytes, more))
                : GrowingBuffers.ensureWritable(buffer.writerIndex(size), more);
        buffer = held;
        startAddress = held.memoryAddress();
        nextAddress = startAddress + size;
        limitAddress = startAddress
                + Math.min(held.capacity(), Math.max(splitThresholdBytes, size + more)); // the next piece begins there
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
