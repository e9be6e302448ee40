package io.redpoll.proto.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufInputStream;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Writes replies into a growable direct buffer, in RESP2 or RESP3.
///
/// Types that RESP2 does not have are written as similar ones, as in Redis: a map as a flat array, a set as an array, a
/// boolean as 1 or 0, a real number and a verbatim string as bulk strings. One object per connection, used by its event
/// loop alone. [#takeBuffer()] passes the buffer to the caller; until then, [#size()] returns its size and
/// [#truncate(int)] removes bytes. Every write throws [BufferTooLongException], before it writes, if the buffer would
/// become longer than 2 GiB.
public final class RespWriter {
    /// The capacity of the first buffer.
    public static final int INITIAL_BYTES = 4 * 1024;

    /// The most bytes of a header. A long, so that sums with it do not overflow an int.
    private static final long HEADER_BYTES_MAX = 1 + Numbers.LONG_TEXT_BYTES_MAX + 2;

    private static final short CRLF = 0x0a0d;
    private static final int OK_FIRST_FOUR_BYTES = 0x0d4b4f2b;

    /// A writer that is reused keeps a buffer of at most this size. Each thread has about ten, which may grow into
    /// the margin of the [MemoryCeiling].
    private static final int RETAINED_CAPACITY_BYTES_MAX = MemoryCeiling.MEMORY_LIMIT_BYTES > 0 ? 128 << 10 : 1 << 20;
    private static final int SHRINK_THRESHOLD_BYTES = 16 * 1024;

    /// The [GrowthCheck] is not called until the buffer grows beyond this size.
    private static final int GROWTH_CHECK_THRESHOLD_BYTES = 1024 * 1024;

    /// Called before a buffer becomes large.
    @FunctionalInterface
    public interface GrowthCheck {
        /// Called before the buffer grows. To stop a command that writes too much, throw an exception; the
        /// bytes written so far stay in the buffer. To let a command continue although nobody will get its
        /// output, discard these bytes with [RespWriter#truncate(int)].
        ///
        /// @param bytes the minimum size that the buffer will have
        void beforeGrowth(long bytes);

        /// Like [#beforeGrowth(long)], before a long string. If this returns true, the string is not written
        /// at all.
        default boolean shouldDiscardString(long bytes) {
            return false;
        }
    }

    private final ByteBufAllocator allocator;
    private @Nullable GrowthCheck growthCheck;
    private @Nullable ByteBuf buffer;
    private long baseAddress;
    private long writeAddress;
    private long limitAddress;
    private int protocol = 2;

    public RespWriter(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /// Gives the writer its next buffer, so that it need not allocate one. It must have none: [#capacity()] is 0.
    ///
    /// @param emptyBuffer a direct buffer, which the writer owns from now on
    public void useBuffer(ByteBuf emptyBuffer) {
        assert buffer == null : "the writer has a buffer already";
        setBuffer(emptyBuffer, 0);
    }

    /// Sets a check that runs before the buffer becomes large.
    public void setGrowthCheck(GrowthCheck check) {
        growthCheck = check;
    }

    /// The protocol version: 2 or 3.
    public int protocol() {
        return protocol;
    }

    public void setProtocol(int version) {
        protocol = version;
    }

    /// Bytes written since the last [#takeBuffer()].
    public int size() {
        return (int) (writeAddress - baseAddress);
    }

    /// Size of the current buffer in bytes. From any thread; may be slightly out of date.
    public int capacity() {
        var currentBuffer = buffer;
        return currentBuffer == null ? 0 : currentBuffer.capacity();
    }

    /// Allocates memory for this many further bytes, so that writing them cannot fail.
    public void reserve(long bytes) {
        ensureWritable(bytes);
    }

    /// Address of the bytes that were written since the last [#takeBuffer()]; valid until the next write.
    public long address() {
        return baseAddress;
    }

    /// The bytes that were written since the last [#takeBuffer()], without a copy; valid until the next write.
    InputStream asInputStream() {
        return buffer == null ? InputStream.nullInputStream() : new ByteBufInputStream(buffer.slice(0, size()));
    }

    /// Removes everything after the first `size` bytes. Does nothing if there are fewer, as after [#takeBuffer()].
    public void truncate(int size) {
        writeAddress = baseAddress + Math.clamp(size, 0, size());
    }

    /// Removes everything, and frees a large buffer. For writers that are reused.
    public void clear() {
        truncate(0);
        if (limitAddress - baseAddress > RETAINED_CAPACITY_BYTES_MAX) {
            release();
        }
    }

    /// Moves the bytes to a smaller buffer if they fill little of a large one, as after [#truncate(int)].
    public void shrink() {
        if (capacity() > SHRINK_THRESHOLD_BYTES && size() < capacity() / 4) {
            var largeBuffer = takeBuffer();
            if (largeBuffer != null) {
                int size = largeBuffer.writerIndex();
                setBuffer(GrowingBuffers.allocate(allocator, Math.max(INITIAL_BYTES, size)), size);
                Memory.copy(largeBuffer.memoryAddress(), baseAddress, size);
                largeBuffer.release();
            }
        }
    }

    /// Removes everything, and frees the buffer. The writer can be used again.
    public void release() {
        var takenBuffer = takeBuffer();
        if (takenBuffer != null) {
            takenBuffer.release();
        }
    }

    /// Returns the written bytes, which the caller must release; null if there are none.
    public @Nullable ByteBuf takeBuffer() {
        var takenBuffer = buffer;
        if (takenBuffer == null) {
            return null;
        }
        int size = size();
        buffer = null;
        baseAddress = 0;
        writeAddress = 0;
        limitAddress = 0;
        if (size == 0) {
            takenBuffer.release();
            return null;
        }
        return takenBuffer.writerIndex(size);
    }

    /// `+OK`.
    public void ok() {
        ensureWritable(5);
        Memory.putInt(writeAddress, OK_FIRST_FOUR_BYTES);
        Memory.putByte(writeAddress + 4, (byte) '\n');
        writeAddress += 5;
    }

    /// A simple string.
    ///
    /// @param text ASCII without line breaks
    public void simple(String text) {
        writeLine('+', text);
    }

    /// A simple string from its bytes.
    ///
    /// @param text without line breaks
    public void simple(byte[] text) {
        writeLine('+', text);
    }

    /// Writes an error.
    ///
    /// @param text the message, beginning with an error code, as in `ERR syntax error`; line breaks are replaced by
    ///     blanks
    public void error(String text) {
        writeLine(
                '-',
                text.indexOf('\r') < 0 && text.indexOf('\n') < 0
                        ? text
                        : text.replace('\r', ' ').replace('\n', ' '));
    }

    /// An error from its bytes.
    ///
    /// @param text see [#error(String)]; without line breaks
    public void error(byte[] text) {
        writeLine('-', text);
    }

    public void integer(long value) {
        writeHeader(':', value);
    }

    public void bulk(Slice value) {
        bulk(value.address(), value.length());
    }

    public void bulk(long address, int length) {
        long bytes = HEADER_BYTES_MAX + length + 2;
        if (limitAddress - writeAddress < bytes) {
            if (shouldDiscard(bytes)) {
                return;
            }
            grow(bytes);
        }
        writeHeaderUnchecked('$', length);
        Memory.copy(address, writeAddress, length);
        writeAddress += length;
        Memory.putShort(writeAddress, CRLF);
        writeAddress += 2;
    }

    public void bulk(byte[] value) {
        ensureWritable(HEADER_BYTES_MAX + value.length + 2);
        writeHeaderUnchecked('$', value.length);
        writeBytesUnchecked(value);
        writeCrlfUnchecked();
    }

    /// Writes the remaining bytes, and leaves the position of the buffer as it is.
    public void bulk(ByteBuffer value) {
        ensureWritable(HEADER_BYTES_MAX + value.remaining() + 2);
        writeHeaderUnchecked('$', value.remaining());
        Memory.copy(value, writeAddress);
        writeAddress += value.remaining();
        writeCrlfUnchecked();
    }

    public void bulk(String value) {
        bulk(value.getBytes(StandardCharsets.UTF_8));
    }

    /// A whole number as a bulk string.
    public void bulk(long value) {
        ensureWritable(HEADER_BYTES_MAX + HEADER_BYTES_MAX);
        writeHeaderUnchecked('$', Numbers.decimalLength(value));
        writeAddress += Numbers.write(writeAddress, value);
        writeCrlfUnchecked();
    }

    public void nil() {
        if (protocol >= 3) {
            writeTypeOnly('_');
        } else {
            writeHeader('$', -1);
        }
    }

    /// Nil, for commands whose RESP2 clients expect an array.
    public void nilArray() {
        if (protocol >= 3) {
            writeTypeOnly('_');
        } else {
            writeHeader('*', -1);
        }
    }

    /// Begins an array of `count` elements.
    public void array(int count) {
        writeHeader('*', count);
    }

    /// Begins a map of `count` pairs.
    public void map(int count) {
        if (protocol >= 3) {
            writeHeader('%', count);
        } else {
            writeHeader('*', 2L * count);
        }
    }

    /// Begins a set of `count` elements.
    public void set(int count) {
        writeHeader(protocol >= 3 ? '~' : '*', count);
    }

    /// Begins an out-of-band message of `count` elements.
    public void push(int count) {
        writeHeader(protocol >= 3 ? '>' : '*', count);
    }

    /// Inserts the header of an array before its elements, which have already been written. `insertOffset` is the
    /// value that [#size()] had before the first element.
    public void insertArrayHeader(int insertOffset, int count) {
        insertHeader('*', insertOffset, count);
    }

    /// Like [#insertArrayHeader(int, int)], for a set.
    public void insertSetHeader(int insertOffset, int count) {
        insertHeader(protocol >= 3 ? '~' : '*', insertOffset, count);
    }

    /// Like [#insertArrayHeader(int, int)], for a map of `count` pairs.
    public void insertMapHeader(int insertOffset, int count) {
        insertHeader(protocol >= 3 ? '%' : '*', insertOffset, protocol >= 3 ? count : 2L * count);
    }

    /// Inserts a bulk string at position `insertOffset`, an earlier value of [#size()], before everything that was
    /// written since.
    public void insertBulk(int insertOffset, Slice value) {
        long bytes = 1L + Numbers.decimalLength(value.length()) + 2 + value.length() + 2;
        ensureWritable(bytes);
        int trailingBytes = Math.max(0, size() - insertOffset); // the growth check may have removed bytes
        long insertAddress = writeAddress - trailingBytes;
        Memory.move(insertAddress, insertAddress + bytes, trailingBytes);
        writeAddress = insertAddress;
        writeHeaderUnchecked('$', value.length());
        Memory.copy(value.address(), writeAddress, value.length());
        writeAddress += value.length();
        writeCrlfUnchecked();
        writeAddress += trailingBytes;
    }

    private void insertHeader(char type, int insertOffset, long count) {
        int digitCount = Numbers.decimalLength(count);
        int headerBytes = digitCount + 3;
        ensureWritable(headerBytes);
        int elementBytes = Math.max(0, size() - insertOffset); // the growth check may have removed bytes
        long insertAddress = writeAddress - elementBytes;
        Memory.move(insertAddress, insertAddress + headerBytes, elementBytes);
        writeAddress = insertAddress;
        writeHeaderUnchecked(type, count);
        writeAddress += elementBytes;
    }

    public void bool(boolean value) {
        if (protocol >= 3) {
            ensureWritable(4);
            Memory.putByte(writeAddress, (byte) '#');
            Memory.putByte(writeAddress + 1, (byte) (value ? 't' : 'f'));
            writeAddress += 2;
            writeCrlfUnchecked();
        } else {
            integer(value ? 1 : 0);
        }
    }

    /// A real number, with as few digits as it needs.
    public void real(double value) {
        if (protocol != 3) {
            bulk(value);
            return;
        }
        ensureWritable(1 + Doubles.WRITTEN_BYTES_MAX + 2);
        Memory.putByte(writeAddress++, (byte) ',');
        writeAddress += Doubles.write(writeAddress, value);
        Memory.putShort(writeAddress, CRLF);
        writeAddress += 2;
    }

    /// The digits of a real number, without a header or a line ending.
    public void rawNumber(double value) {
        ensureWritable(Doubles.WRITTEN_BYTES_MAX);
        writeAddress += Doubles.write(writeAddress, value);
    }

    /// A real number as a string, also in RESP3.
    public void bulk(double value) {
        ensureWritable(HEADER_BYTES_MAX + Doubles.WRITTEN_BYTES_MAX + 2);
        // The header has 4 bytes if the text is shorter than 10 bytes, otherwise 5.
        long textAddress = writeAddress + 5;
        int length = Doubles.write(textAddress, value);
        writeHeaderUnchecked('$', length);
        Memory.move(textAddress, writeAddress, length);
        writeAddress += length;
        Memory.putShort(writeAddress, CRLF);
        writeAddress += 2;
    }

    /// A real number, given as text.
    public void real(String text) {
        if (protocol >= 3) {
            writeLine(',', text);
        } else {
            bulk(text);
        }
    }

    /// Like [#real(String)].
    public void real(Slice text) {
        if (protocol < 3) {
            bulk(text);
            return;
        }
        ensureWritable(text.length() + 3L);
        Memory.putByte(writeAddress++, (byte) ',');
        raw(text.address(), text.length());
        writeCrlfUnchecked();
    }

    /// A whole number of any length, given as digits.
    public void bigNumber(String digits) {
        if (protocol >= 3) {
            writeLine('(', digits);
        } else {
            bulk(digits);
        }
    }

    /// Begins `count` pairs of attributes for the next reply. Not available in RESP2.
    public void attributes(int count) {
        if (protocol < 3) {
            throw new IllegalStateException("RESP2 has no attributes");
        }
        writeHeader('|', count);
    }

    /// Text that a client can show unchanged.
    ///
    /// @param format three letters: `txt` or `mkd`
    public void verbatim(String format, String text) {
        verbatim(format, text.getBytes(StandardCharsets.UTF_8));
    }

    /// Like [#verbatim(String, String)], from the bytes of the text.
    public void verbatim(String format, byte[] text) {
        if (protocol < 3) {
            bulk(text);
            return;
        }
        ensureWritable(HEADER_BYTES_MAX + 4 + text.length + 2);
        writeHeaderUnchecked('=', text.length + 4L);
        writeBytesUnchecked((format + ':').getBytes(StandardCharsets.ISO_8859_1));
        writeBytesUnchecked(text);
        writeCrlfUnchecked();
    }

    /// Like [#verbatim(String, String)], with the text in another writer.
    public void verbatim(String format, RespWriter text) {
        if (protocol < 3) {
            bulk(text.address(), text.size());
            return;
        }
        writeHeader('=', text.size() + 4L);
        rawBytes((format + ':').getBytes(StandardCharsets.ISO_8859_1));
        raw(text.address(), text.size());
        ensureWritable(2);
        writeCrlfUnchecked();
    }

    /// Appends bytes that are already encoded as RESP.
    public void raw(long address, int length) {
        ensureWritable(length);
        Memory.copy(address, writeAddress, length);
        writeAddress += length;
    }

    /// Appends a buffer that was taken from another writer, and takes ownership of it. If this writer is empty, it uses
    /// that buffer without copying.
    ///
    /// @param encodedReplies the result of [#takeBuffer()]
    public void appendAndRelease(ByteBuf encodedReplies) {
        if (size() > 0) {
            try {
                if (!shouldDiscard(encodedReplies.writerIndex())) {
                    raw(encodedReplies.memoryAddress(), encodedReplies.writerIndex());
                }
            } finally {
                encodedReplies.release();
            }
            return;
        }
        if (buffer != null) {
            buffer.release();
        }
        buffer = encodedReplies;
        baseAddress = encodedReplies.memoryAddress();
        writeAddress = baseAddress + encodedReplies.writerIndex();
        limitAddress = baseAddress + encodedReplies.capacity();
    }

    /// Like [#raw(long, int)], from an array.
    public void rawBytes(byte[] bytes) {
        ensureWritable(bytes.length);
        writeBytesUnchecked(bytes);
    }

    private void writeLine(char type, String text) {
        writeLine(type, text.getBytes(StandardCharsets.UTF_8));
    }

    private void writeLine(char type, byte[] text) {
        ensureWritable(text.length + 3L);
        Memory.putByte(writeAddress++, (byte) type);
        writeBytesUnchecked(text);
        writeCrlfUnchecked();
    }

    private void writeTypeOnly(char type) {
        ensureWritable(4);
        Memory.putByte(writeAddress++, (byte) type);
        writeCrlfUnchecked();
    }

    private void writeHeader(char type, long number) {
        ensureWritable(HEADER_BYTES_MAX);
        writeHeaderUnchecked(type, number);
    }

    private void writeHeaderUnchecked(char type, long number) {
        if (number >= 0 && number < 10) {
            Memory.putInt(writeAddress, type | (int) ('0' + number) << 8 | CRLF << 16);
            writeAddress += 4;
            return;
        }
        if (number >= 10 && number < 100) {
            int twoDigitNumber = (int) number;
            int tens = '0' + twoDigitNumber / 10;
            int ones = '0' + twoDigitNumber % 10;
            Memory.putInt(writeAddress, type | (tens << 8) | (ones << 16) | ('\r' << 24));
            Memory.putByte(writeAddress + 4, (byte) '\n');
            writeAddress += 5;
            return;
        }
        Memory.putByte(writeAddress++, (byte) type);
        writeAddress += Numbers.write(writeAddress, number);
        writeCrlfUnchecked();
    }

    private void writeBytesUnchecked(byte[] bytes) {
        Memory.copy(bytes, 0, writeAddress, bytes.length);
        writeAddress += bytes.length;
    }

    private void writeCrlfUnchecked() {
        Memory.putShort(writeAddress, CRLF);
        writeAddress += 2;
    }

    private boolean shouldDiscard(long bytes) {
        return bytes > GROWTH_CHECK_THRESHOLD_BYTES
                && growthCheck != null
                && growthCheck.shouldDiscardString(size() + bytes);
    }

    private void ensureWritable(long bytes) {
        if (limitAddress - writeAddress < bytes) {
            grow(bytes);
        }
    }

    private void grow(long bytes) {
        if (size() + bytes > GROWTH_CHECK_THRESHOLD_BYTES && growthCheck != null) {
            growthCheck.beforeGrowth(size() + bytes);
            if (limitAddress - writeAddress >= bytes) {
                return; // the check has removed bytes
            }
        }
        int size = size();
        BufferTooLongException.throwIfTooLong(size + bytes);
        var oldBuffer = buffer;
        setBuffer(
                oldBuffer == null
                        ? GrowingBuffers.allocate(allocator, (int) Math.max(INITIAL_BYTES, bytes))
                        : GrowingBuffers.ensureWritable(oldBuffer.writerIndex(size), bytes),
                size);
    }

    private void setBuffer(ByteBuf newBuffer, int writtenBytes) {
        buffer = newBuffer;
        if (!newBuffer.hasMemoryAddress()) {
            throw new IllegalStateException(
                    "the allocator gives no direct buffers with an address: allow Netty's Unsafe");
        }
        baseAddress = newBuffer.memoryAddress();
        writeAddress = baseAddress + writtenBytes;
        limitAddress = baseAddress + newBuffer.capacity();
    }
}
