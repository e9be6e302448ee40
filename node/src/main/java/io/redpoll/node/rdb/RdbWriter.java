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
/// several buffers after [#splitsAt(int, long, Consumer)].
///
/// Used by one thread at a time. The caller closes it.
public final class RdbWriter implements AutoCloseable {
    private static final int INITIAL_BYTES = 4 * 1024;
    private static final int HEADER_BYTES = 9;
    private static final int LENGTH_14 = 0x40;
    private static final int LENGTH_32 = 0x80;
    private static final int LENGTH_64 = 0x81;
    private static final int INT_8 = 0xc0;
    private static final int INT_16 = 0xc1;
    private static final int INT_32 = 0xc2;
    private static final int COMPRESSED = 0xc3;

    /// Shorter strings are not compressed. Nor is a string if that saves fewer than [#SAVED_BYTES_MIN] bytes. Both
    /// rules are those of Redis (rdb.c).
    private static final int COMPRESS_BYTES_MIN = 21;

    private static final int SAVED_BYTES_MIN = 4;

    /// The maximum size of a compressed string's header: a marker byte and two 32-bit lengths.
    private static final int COMPRESSED_HEADER_MAX = 11;

    /// The maximum size of an encoded length.
    private static final int LENGTH_BYTES_MAX = 9;

    private static final int MARKS_MAX = 1 << 20;

    /// A part of the written bytes.
    public static final class Piece {
        /// The receiver must release this buffer.
        public final ByteBuf bytes;

        /// The strings that may be compressed, as pairs: the offset in [#bytes], then the string's length.
        public final int[] strings;

        public Piece(ByteBuf bytes, int[] strings) {
            this.bytes = bytes;
            this.strings = strings;
        }
    }

    private RdbVersion version = RdbVersion.AUTO;
    private long nowMs = Access.BEFORE_ALL;
    private long hashesWithoutTimes;
    private @Nullable Lzf compression;
    private int[] marks = new int[0];
    private int marked;
    private boolean marking;
    private Consumer<Piece> onSplit = piece -> {};
    private LongConsumer growthCheck = bytes -> {};
    private long stringBytesMax = Long.MAX_VALUE;
    private int splitBytes = Integer.MAX_VALUE;
    private int initialBytes = INITIAL_BYTES;
    private @Nullable ByteBuf buffer;
    private long base;
    private long at;
    private long limit;
    private @Nullable Slice key;

    /// Sets whether long strings are compressed; off by default.
    public RdbWriter compresses(boolean on) {
        compression = on ? new Lzf() : null;
        return this;
    }

    /// Sets the version of the format. The default is the version that most servers can read.
    ///
    /// @param nowMs the time of the snapshot. It is needed so that hash fields that have expired are not written as
    ///     fields without an expiry time.
    public RdbWriter writes(RdbVersion newVersion, long nowMs) {
        version = newVersion;
        this.nowMs = nowMs;
        return this;
    }

    public RdbVersion version() {
        return version;
    }

    /// How many hashes were written without the times at which their fields expire.
    public long hashesWithoutTimes() {
        return hashesWithoutTimes;
    }

    /// Sets the initial size of each buffer in bytes.
    public RdbWriter beginsWith(int bytes) {
        initialBytes = bytes;
        return this;
    }

    /// Sets whether to record the positions of strings that may be compressed; off by default.
    public RdbWriter marks(boolean on) {
        marking = on;
        return this;
    }

    /// Makes the writer start a new buffer when a buffer of at least `bytes` bytes is full, even in the middle of a
    /// value. Use [#takePiece()] to get the last buffer.
    ///
    /// @param stringBytesMax a longer string is spread over several buffers, and is not marked for compression
    /// @param onSplit receives each full buffer
    public RdbWriter splitsAt(int bytes, long stringBytesMax, Consumer<Piece> onSplit) {
        splitBytes = bytes;
        this.stringBytesMax = stringBytesMax;
        this.onSplit = onSplit;
        return this;
    }

    /// Sets a check that gets the number of bytes by which the buffer is about to grow. It may throw an exception.
    public void checkGrowth(LongConsumer check) {
        growthCheck = check;
    }

    /// Like [#take()], with the positions of the marked strings.
    @Nullable
    public Piece takePiece() {
        var bytes = take();
        var strings = Arrays.copyOf(marks, marked);
        marked = 0;
        return bytes == null ? null : new Piece(bytes, strings);
    }

    private void mark(int length) {
        if (marked + 2 > marks.length) {
            if (marked >= MARKS_MAX) {
                return;
            }
            marks = Arrays.copyOf(marks, Math.max(1024, 2 * marks.length));
        }
        marks[marked++] = size();
        marks[marked++] = length;
    }

    public int size() {
        return (int) (at - base);
    }

    /// Address of the bytes that were written since the last [#take()]; valid until the next write.
    public long address() {
        return base;
    }

    /// The checksum of everything that was written.
    public long checksum() {
        return Crc64.of(0, base, size());
    }

    /// The bytes that were written, which the caller must release; null if there are none.
    @Nullable
    public ByteBuf take() {
        var taken = buffer;
        int size = size();
        if (taken == null || size == 0) {
            return null;
        }
        buffer = null;
        base = 0;
        at = 0;
        limit = 0;
        return taken.writerIndex(size);
    }

    public void byteOf(int value) {
        ensure(1);
        Memory.putByte(at++, (byte) value);
    }

    /// Writes the lowest `count` bytes of a number in little-endian order.
    public void littleEndian(long value, int count) {
        ensure(count);
        for (int i = 0; i < count; i++) {
            Memory.putByte(at++, (byte) (value >>> (8 * i)));
        }
    }

    /// Writes the header of a file.
    public void header() {
        int digits = HEADER_BYTES - version.magic().length();
        var text = String.format(Locale.ROOT, "%s%0" + digits + "d", version.magic(), version.number());
        ensure(HEADER_BYTES);
        Memory.copy(text.getBytes(StandardCharsets.US_ASCII), 0, at, HEADER_BYTES);
        at += HEADER_BYTES;
    }

    /// Writes a value's type and, in a file, the key after it.
    public void type(int number) {
        byteOf(number);
        if (key != null) {
            string(key);
        }
    }

    /// Writes an entry of a file.
    public void entry(Slice itsKey, ElementIterator value) {
        key = itsKey;
        elements(value);
        key = null;
    }

    /// Writes an entry of a file.
    public void entry(Slice itsKey, Slice value) {
        byteOf(RdbType.STRING);
        string(itsKey);
        string(value);
    }

    public void length(long value) {
        if (value < 0) {
            byteOf(LENGTH_64);
            bigEndian(value, 8);
        } else if (value < 64) {
            byteOf((int) value);
        } else if (value < 16384) {
            byteOf(LENGTH_14 | (int) (value >>> 8));
            byteOf((int) value);
        } else if (value <= 0xffff_ffffL) {
            byteOf(LENGTH_32);
            bigEndian(value, 4);
        } else {
            byteOf(LENGTH_64);
            bigEndian(value, 8);
        }
    }

    private void bigEndian(long value, int count) {
        for (int i = count - 1; i >= 0; i--) {
            byteOf((int) (value >>> (8 * i)));
        }
    }

    /// Writes a string; if it is a small number, in a short form.
    public void string(Slice value) {
        if (value.length() <= 11 && value.isLong()) {
            long number = value.toLong();
            if (number == (byte) number) {
                byteOf(INT_8);
                littleEndian(number, 1);
                return;
            }
            if (number == (short) number) {
                byteOf(INT_16);
                littleEndian(number, 2);
                return;
            }
            if (number == (int) number) {
                byteOf(INT_32);
                littleEndian(number, 4);
                return;
            }
        }
        blob(value);
    }

    /// Writes a string, but never in the short form for numbers.
    void blob(Slice value) {
        if (value.length() > stringBytesMax) {
            length(value.length());
            for (long done = 0; done < value.length(); done += splitBytes) {
                raw(value.address() + done, (int) Math.min(splitBytes, value.length() - done));
            }
            return;
        }
        if (compression != null && value.length() >= COMPRESS_BYTES_MIN && compressed(compression, value)) {
            return;
        }
        if (marking && value.length() >= COMPRESS_BYTES_MIN) {
            ensure(LENGTH_BYTES_MAX + (long) value.length()); // all of it in the buffer in which it is marked
            mark(value.length());
        }
        plain(value);
    }

    /// Copies the bytes of another writer's [Piece], and compresses the strings that are marked in it.
    public void compressing(long from, int count, int[] strings) {
        var string = new Slice();
        int done = 0;
        for (int i = 0; i < strings.length; i += 2) {
            int content = strings[i] + lengthBytes(strings[i + 1]);
            raw(from + done, strings[i] - done);
            blob(string.point(from + content, strings[i + 1]));
            done = content + strings[i + 1];
        }
        raw(from + done, count - done);
    }

    private static int lengthBytes(int value) {
        return value < 64 ? 1 : value < 16384 ? 2 : 5;
    }

    private void raw(long from, int count) {
        ensure(count);
        Memory.copy(from, at, count);
        at += count;
    }

    /// Writes a string without compressing it.
    public void plain(Slice value) {
        length(value.length());
        raw(value.address(), value.length());
    }

    /// Like [#plain(Slice)].
    public void plain(byte[] value) {
        length(value.length);
        ensure(value.length);
        Memory.copy(value, 0, at, value.length);
        at += value.length;
    }

    private boolean compressed(Lzf by, Slice value) {
        int room = value.length() - SAVED_BYTES_MIN;
        ensure(COMPRESSED_HEADER_MAX + (long) room);
        int start = size();
        int packed = by.compress(value.address(), value.length(), at + COMPRESSED_HEADER_MAX, room);
        if (packed == 0) {
            return false;
        }
        byteOf(COMPRESSED);
        length(packed);
        length(value.length());
        Memory.move(base + start + COMPRESSED_HEADER_MAX, at, packed);
        at += packed;
        return true;
    }

    /// Writes a value that is not a string: the number of its type, then its content.
    public void elements(ElementIterator value) {
        var packed = value.packed();
        switch (value.type()) {
            case Type.HASH -> {
                if (packed != null) {
                    packed(RdbType.HASH_LISTPACK, packed);
                } else if (value.isTimed()) {
                    timedHash(value);
                } else {
                    type(RdbType.HASH);
                    length(value.count());
                    while (value.next()) {
                        string(value.name());
                        string(value.value());
                    }
                }
            }
            case Type.LIST -> {
                if (packed != null) {
                    type(RdbType.LIST_QUICKLIST_2);
                    length(1);
                    length(RdbType.NODE_PACKED);
                    blob(packed);
                } else {
                    names(RdbType.LIST, value);
                }
            }
            case Type.SET -> {
                if (packed != null && value.isNumbers()) {
                    packed(RdbType.SET_INTSET, packed);
                } else {
                    names(RdbType.SET, value);
                }
            }
            case Type.SORTED_SET -> {
                if (packed != null) {
                    packed(RdbType.SORTED_SET_LISTPACK, packed);
                } else {
                    type(RdbType.SORTED_SET_2);
                    length(value.count());
                    while (value.next()) {
                        string(value.name());
                        littleEndian(Double.doubleToRawLongBits(value.score()), 8);
                    }
                }
            }
            case Type.STREAM -> RdbStreams.write(value.stream(), this);
            default -> RdbModules.write(Objects.requireNonNull(value.moduleType()), value.moduleRoot(), this);
        }
    }

    private void timedHash(ElementIterator value) {
        switch (version.fieldTimes()) {
            case REDIS -> timedHashOfRedis(value);
            case VALKEY -> timedHashOfValkey(value);
            case NONE -> hashWithoutTimes(value);
        }
    }

    private void timedHashOfValkey(ElementIterator value) {
        type(RdbType.HASH_TIMED_VALKEY);
        length(value.count());
        while (value.next()) {
            string(value.name());
            string(value.value());
            littleEndian(value.expiresAt(), 8);
        }
    }

    private void hashWithoutTimes(ElementIterator value) {
        int left = 0;
        while (value.next()) {
            left += isExpired(value) ? 0 : 1;
        }
        value.restart();
        type(RdbType.HASH);
        length(left);
        while (value.next()) {
            if (!isExpired(value)) {
                string(value.name());
                string(value.value());
            }
        }
        hashesWithoutTimes++;
    }

    private boolean isExpired(ElementIterator value) {
        return value.expiresAt() != Strings.NO_EXPIRY && value.expiresAt() <= nowMs;
    }

    /// Writes a hash with fields that expire. Each time is stored relative to the earliest one, plus 1; 0 means
    /// none.
    private void timedHashOfRedis(ElementIterator value) {
        type(RdbType.HASH_TIMED);
        littleEndian(value.earliest(), 8);
        length(value.count());
        while (value.next()) {
            long at = value.expiresAt();
            length(at == Strings.NO_EXPIRY ? 0 : at - value.earliest() + 1);
            string(value.name());
            string(value.value());
        }
    }

    private void packed(int type, Slice block) {
        type(type);
        blob(block);
    }

    private void names(int type, ElementIterator value) {
        type(type);
        length(value.exactCount());
        while (value.next()) {
            string(value.name());
        }
    }

    private void ensure(long more) {
        if (limit - at < more) {
            grow(more);
        }
    }

    private void grow(long more) {
        if (size() >= splitBytes) {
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
                : GrowingBuffers.makeRoom(buffer.writerIndex(size), more);
        buffer = held;
        base = held.memoryAddress();
        at = base + size;
        limit = base + Math.min(held.capacity(), Math.max(splitBytes, size + more)); // the next piece begins there
    }

    @Override
    public void close() {
        if (buffer != null) {
            buffer.release();
            buffer = null;
            base = 0;
            at = 0;
            limit = 0;
        }
    }
}
