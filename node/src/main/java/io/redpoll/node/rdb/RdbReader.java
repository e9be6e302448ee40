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

/// Reads values in the format of RDB files and DUMP payloads, in every encoding that Redis has ever used for its core
/// types.
///
/// The input is not trusted: a number in it never causes an allocation that is larger than the input justifies. The
/// bytes are outside the heap, and plain strings are read in place, without a copy. Decompressed strings need memory
/// outside the heap until the reader is closed, at most [Slice#VALUE_BYTES_MAX].
public final class RdbReader implements AutoCloseable {
    /// If a string claims to be longer than this many times its compressed size, the claim is verified before memory is
    /// allocated for it.
    private static final int COMPRESSION_BELIEVED = 4;

    /// A shorter string fits into the margin of the memory ceiling.
    private static final int UNCHECKED_BYTES_MAX = 1 << 20;

    /// The longest text of a score in old files, which store its length in one byte.
    private static final int SCORE_BYTES_MAX = 255;

    /// Special lengths of a score: 253 means that it is not a number, the next two that it is infinite.
    private static final int SCORE_NOT_A_NUMBER = 253;

    /// The longest string that is copied to the heap. It is more than all function libraries may take together.
    private static final int TEXT_BYTES_MAX = 32 << 20;

    /// Its bytes, and a string with two bytes for each character.
    private static final int COPIES_OF_A_TEXT = 3;

    /// More than the longest [SavedPosition].
    private static final int AUX_BYTES_MAX = 256 << 10;

    private static final int ENCODED = 3;

    private final long start;
    private final long end;
    private final RdbString key = new RdbString();
    private final RdbString first = new RdbString();
    private final RdbString second = new RdbString();
    private final RdbString third = new RdbString();
    private final RdbString block = new RdbString();
    private final PackedEntries entries = new PackedEntries();
    private long at;
    private boolean isEncoded;

    /// The total decompressed size of the strings that were skipped.
    private long expanded;

    public RdbReader(long address, long length) {
        start = address;
        at = address;
        end = address + length;
    }

    /// Whether all bytes were read.
    public boolean isAtEnd() {
        return at == end;
    }

    /// Number of bytes that are left.
    long left() {
        return end - at;
    }

    /// Number of bytes that were read.
    long position() {
        return at - start;
    }

    /// Like [#position()], plus the decompressed size of the strings that were skipped.
    long expandedPosition() {
        return position() + expanded;
    }

    /// Reads a type byte and the value after it.
    ///
    /// @return false if the value is an empty collection, for which the sink is not called. Redis refuses empty
    ///     collections in DUMP payloads, and skips them in files
    /// @throws RdbException if the bytes are not a value, or if its type is not supported
    public boolean value(RdbSink sink) throws RdbException {
        return value(oneByte(), sink);
    }

    /// The key of an entry in a file, valid until the next one is read.
    Slice key() throws RdbException {
        return string(key);
    }

    /// Reads the value of a type.
    ///
    /// @return see [#value(RdbSink)]
    public boolean value(int type, RdbSink sink) throws RdbException {
        return switch (type) {
            case RdbType.STRING -> {
                sink.string(string(first));
                yield true;
            }
            case RdbType.LIST,
                    RdbType.SET,
                    RdbType.SORTED_SET,
                    RdbType.SORTED_SET_2,
                    RdbType.HASH,
                    RdbType.HASH_TIMED_VALKEY -> {
                long count = count();
                for (long left = count; left > 0; left--) {
                    element(type, sink);
                }
                yield count > 0;
            }
            case RdbType.HASH_TIMED -> {
                long earliest = littleEndian();
                long count = count();
                for (long left = count; left > 0; left--) {
                    long relativeExpiry = count();
                    var field = string(first);
                    sink.field(
                            field,
                            string(second),
                            relativeExpiry == 0 ? Strings.NO_EXPIRY : time(earliest + relativeExpiry - 1));
                }
                yield count > 0;
            }
            case RdbType.HASH_TIMED_LISTPACK -> {
                littleEndian(); // the earliest expiry time, which is not needed because each field has its own
                yield packed(Format.LISTPACK, type, sink);
            }
            case RdbType.HASH_LISTPACK, RdbType.SORTED_SET_LISTPACK, RdbType.SET_LISTPACK ->
                packed(Format.LISTPACK, type, sink);
            case RdbType.HASH_ZIPLIST, RdbType.SORTED_SET_ZIPLIST, RdbType.LIST_ZIPLIST ->
                packed(Format.ZIPLIST, type, sink);
            case RdbType.HASH_ZIPMAP -> packed(Format.ZIPMAP, type, sink);
            case RdbType.SET_INTSET -> intset(string(block), sink);
            case RdbType.LIST_QUICKLIST, RdbType.LIST_QUICKLIST_2 -> {
                boolean has = false;
                for (long left = count(); left > 0; left--) {
                    if (type == RdbType.LIST_QUICKLIST) {
                        has |= packed(Format.ZIPLIST, type, sink);
                    } else if (length() == RdbType.NODE_PLAIN) {
                        sink.element(string(first));
                        has = true;
                    } else {
                        has |= packed(Format.LISTPACK, type, sink);
                    }
                }
                yield has;
            }
            case RdbType.STREAM, RdbType.STREAM_2, RdbType.STREAM_3, RdbType.STREAM_4 -> {
                try (var stream = new RdbStreamReader(type, this, sink)) {
                    stream.read();
                }
                yield true;
            }
            case RdbType.MODULE -> {
                sink.module(new RdbModuleValue(moduleType(), this, first));
                yield true;
            }
            default -> throw new RdbException("values of type " + type + " are not supported");
        };
    }

    /// Reads an element that consists of separate strings.
    private void element(int type, RdbSink sink) throws RdbException {
        var name = string(first);
        switch (type) {
            case RdbType.LIST -> sink.element(name);
            case RdbType.SET -> sink.member(name);
            case RdbType.SORTED_SET -> sink.scored(name, textScore());
            case RdbType.SORTED_SET_2 -> sink.scored(name, score(Double.longBitsToDouble(littleEndian())));
            case RdbType.HASH -> sink.field(name, string(second), Strings.NO_EXPIRY);
            default -> {
                var value = string(second);
                sink.field(name, value, time(littleEndian()));
            }
        }
    }

    /// Reads the elements of a packed block; returns whether there are any.
    private boolean packed(Format format, int type, RdbSink sink) throws RdbException {
        entries.open(format, string(block));
        while (entries.hasNext()) {
            var name = entries.next(first);
            switch (type) {
                case RdbType.LIST_ZIPLIST, RdbType.LIST_QUICKLIST, RdbType.LIST_QUICKLIST_2 -> sink.element(name);
                case RdbType.SET_LISTPACK -> sink.member(name);
                case RdbType.SORTED_SET_LISTPACK, RdbType.SORTED_SET_ZIPLIST ->
                    sink.scored(name, number(entries.next(second)));
                case RdbType.HASH_TIMED_LISTPACK -> {
                    var value = entries.next(second);
                    long at = entries.nextNumber(third);
                    sink.field(name, value, at == 0 ? Strings.NO_EXPIRY : time(at));
                }
                default -> sink.field(name, entries.next(second), Strings.NO_EXPIRY);
            }
        }
        return entries.read() > 0;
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
            case RdbType.HASH_TIMED_LISTPACK -> {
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
                    RdbType.HASH_TIMED_VALKEY,
                    RdbType.HASH_TIMED -> {
                if (type == RdbType.HASH_TIMED) {
                    skip(Long.BYTES);
                }
                for (long left = count(); left > 0; left--) {
                    skipElement(type);
                }
            }
            case RdbType.STREAM, RdbType.STREAM_2, RdbType.STREAM_3, RdbType.STREAM_4 ->
                RdbStreamReader.skip(type, this);
            case RdbType.MODULE -> {
                moduleType();
                skipModuleData();
            }
            default -> value(type, RdbSink.IGNORING); // which throws an exception with the reason
        }
    }

    private void skipElement(int type) throws RdbException {
        if (type == RdbType.LIST_QUICKLIST_2 || type == RdbType.HASH_TIMED) {
            length();
        }
        skipString();
        switch (type) {
            case RdbType.HASH, RdbType.HASH_TIMED -> skipString();
            case RdbType.HASH_TIMED_VALKEY -> {
                skipString();
                skip(Long.BYTES);
            }
            case RdbType.SORTED_SET_2 -> skip(Double.BYTES);
            case RdbType.SORTED_SET -> {
                int length = oneByte();
                skip(length < SCORE_NOT_A_NUMBER ? length : 0);
            }
            default -> {}
        }
    }

    /// An estimate of the work for the next value: its size with all strings decompressed. Does not change the position
    /// of the reader.
    ///
    /// @throws RdbException if the value does not end within the bytes
    public long expandedBytes() throws RdbException {
        long here = at;
        expanded = 0;
        skipValue(oneByte());
        long bytes = at - here + expanded;
        at = here;
        return bytes;
    }

    /// The decompressed size of the next string; 0 if it is not compressed. Does not change the position of the reader.
    public long expandedStringBytes() throws RdbException {
        long here = at;
        expanded = 0;
        skipString();
        at = here;
        return expanded;
    }

    /// Reads the id of a [module's data][RdbModules], and returns its name.
    String moduleName() throws RdbException {
        return RdbModules.name(length());
    }

    private ModuleType moduleType() throws RdbException {
        long id = length();
        var type = RdbModules.type(id);
        if (type == null) {
            throw RdbModules.unsupported(id);
        }
        return type;
    }

    /// Whether the next value, which has this type, belongs to a module type that the node lacks. Does not change the
    /// position of the reader.
    boolean isUnsupportedModule(int type) throws RdbException {
        long here = at;
        boolean isUnsupported = type == RdbType.MODULE && RdbModules.type(length()) == null;
        at = here;
        return isUnsupported;
    }

    /// Skips the items after the id of a module's data.
    void skipModuleData() throws RdbException {
        for (long kind = count(); kind != RdbModules.END; kind = count()) {
            switch ((int) Math.min(kind, Integer.MAX_VALUE)) {
                case RdbModules.SIGNED, RdbModules.UNSIGNED -> length();
                case RdbModules.FLOAT -> skip(Float.BYTES);
                case RdbModules.DOUBLE -> skip(Double.BYTES);
                case RdbModules.STRING -> skipString();
                default -> throw new RdbException(RdbModules.DAMAGED);
            }
        }
    }

    /// The expiry time of a field. Valkey allows later ones than Redis.
    private static long time(long ms) throws RdbException {
        if (ms <= 0 && ms != Strings.NO_EXPIRY) {
            throw new RdbException("a time is invalid");
        }
        return Math.min(ms, Hashes.EXPIRY_MAX_MS);
    }

    private boolean intset(Slice numbers, RdbSink sink) throws RdbException {
        int width = numbers.length() < 8 ? 0 : Memory.getInt(numbers.address());
        long count = numbers.length() < 8 ? 0 : Memory.getInt(numbers.address() + 4) & 0xffff_ffffL;
        if ((width != 2 && width != 4 && width != 8) || count * width != numbers.length() - 8) {
            throw new RdbException("an intset is damaged");
        }
        long numbersEnd = numbers.address() + numbers.length();
        for (long each = numbers.address() + 8; each < numbersEnd; each += width) {
            long number = width == 2 ? Memory.getShort(each) : width == 4 ? Memory.getInt(each) : Memory.getLong(each);
            sink.member(first.of(number));
        }
        return count > 0;
    }

    /// Reads a number of elements, and checks that there are enough bytes for them.
    long count() throws RdbException {
        long count = length();
        if (isEncoded || count < 0) {
            throw new RdbException("a length is invalid");
        }
        return count;
    }

    /// Skips the next `count` bytes, after checking that they exist.
    private long pass(long count) throws RdbException {
        if (count < 0 || count > end - at) {
            throw new RdbException("it ends too early");
        }
        long here = at;
        at += count;
        return here;
    }

    /// Moves to a position.
    void seek(long position) {
        at = start + position;
    }

    void skip(long count) throws RdbException {
        pass(count);
    }

    public int oneByte() throws RdbException {
        return Memory.getByte(pass(1)) & 0xff;
    }

    /// Reads a little-endian integer of four bytes.
    int littleEndianInt() throws RdbException {
        return Memory.getInt(pass(4));
    }

    /// Reads a little-endian integer of eight bytes.
    long littleEndian() throws RdbException {
        return Memory.getLong(pass(8));
    }

    long length() throws RdbException {
        int lead = oneByte();
        isEncoded = false;
        return switch (lead >>> 6) {
            case 0 -> lead;
            case 1 -> ((lead & 63L) << 8) | oneByte();
            case ENCODED -> {
                isEncoded = true;
                yield lead & 63;
            }
            default -> {
                if (lead == 0x80) {
                    yield Integer.reverseBytes(littleEndianInt()) & 0xffff_ffffL;
                }
                if (lead == 0x81) {
                    yield Long.reverseBytes(littleEndian());
                }
                throw new RdbException("a length is invalid");
            }
        };
    }

    /// Reads the name or the value of an AUX field. Returns an empty text if it is longer than any that is used here.
    String auxText() throws RdbException {
        long first = at;
        long before = expandedPosition();
        skipString();
        if (expandedPosition() - before > AUX_BYTES_MAX) {
            return "";
        }
        at = first;
        return new String(string(second).toBytes(AUX_BYTES_MAX), StandardCharsets.UTF_8);
    }

    /// Reads the source of a function library, and copies it to the heap.
    byte[] text() throws RdbException {
        var text = string(second);
        if (text.length() > TEXT_BYTES_MAX) {
            throw new RdbException("a library of functions is longer than " + TEXT_BYTES_MAX + " bytes");
        }
        if (text.length() > UNCHECKED_BYTES_MAX && !MeasuredHeap.hasRoom((long) COPIES_OF_A_TEXT * text.length())) {
            throw new RdbException("a library of functions is too long for the heap");
        }
        return text.toBytes(TEXT_BYTES_MAX);
    }

    public Slice string(RdbString into) throws RdbException {
        long length = length();
        if (!isEncoded) {
            requireStorable(length);
            return into.of(pass(length), (int) length);
        }
        return switch ((int) length) {
            case 0 -> into.of((byte) oneByte());
            case 1 -> into.of(Memory.getShort(pass(2)));
            case 2 -> into.of(littleEndianInt());
            case 3 -> compressed(into);
            default -> throw new RdbException("a string is encoded in an unknown way");
        };
    }

    /// Skips a string.
    void skipString() throws RdbException {
        long length = length();
        if (!isEncoded) {
            pass(length);
            return;
        }
        switch ((int) length) {
            case 0, 1, 2 -> pass(1L << length);
            case 3 -> {
                long packed = length();
                expanded += Math.clamp(length(), 0, Slice.VALUE_BYTES_MAX);
                pass(packed);
            }
            default -> throw new RdbException("a string is encoded in an unknown way");
        }
    }

    /// Whether the next string is stored as plain bytes, so that it can be read in place.
    boolean isPlain() {
        return at < end && (Memory.getByte(at) & 0xff) >>> 6 != ENCODED;
    }

    private static void requireStorable(long length) throws RdbException {
        if (length < 0 || length > Slice.VALUE_BYTES_MAX) {
            throw new RdbException("a string is longer than any value can be, or ends too early");
        }
    }

    private Slice compressed(RdbString into) throws RdbException {
        long packed = length();
        long length = length();
        requireStorable(length);
        long from = pass(packed);
        if (length > packed * COMPRESSION_BELIEVED && length != Lzf.expandedLength(from, packed)) {
            throw new RdbException("a compressed string is damaged");
        }
        boolean fits = length <= UNCHECKED_BYTES_MAX || !MemoryCeiling.isAboveLimitWith(length);
        var room = fits ? into.room((int) length) : into.roomInSwap((int) length);
        if (!Lzf.expand(from, packed, room.address(), length)) {
            throw new RdbException("a compressed string is damaged");
        }
        return room;
    }

    /// Reads a score in the format of files before version 8: a length and a text, or 253 to 255 for special values.
    private double textScore() throws RdbException {
        int length = oneByte();
        return switch (length) {
            case SCORE_NOT_A_NUMBER -> throw new RdbException("a score is not a number");
            case 254 -> Double.POSITIVE_INFINITY;
            case 255 -> Double.NEGATIVE_INFINITY;
            default -> number(second.of(pass(length), length));
        };
    }

    private static double number(Slice text) throws RdbException {
        if (text.isLong()) {
            return text.toLong();
        }
        if (text.length() > SCORE_BYTES_MAX) {
            throw new RdbException("a score is not a number");
        }
        var score = new String(text.toBytes(), StandardCharsets.ISO_8859_1);
        return switch (score) {
            case "inf" -> Double.POSITIVE_INFINITY;
            case "-inf" -> Double.NEGATIVE_INFINITY;
            default -> {
                try {
                    yield score(Double.parseDouble(score));
                } catch (NumberFormatException e) {
                    throw new RdbException("a score is not a number");
                }
            }
        };
    }

    private static double score(double value) throws RdbException {
        if (Double.isNaN(value)) {
            throw new RdbException("a score is not a number");
        }
        return value;
    }

    @Override
    public void close() {
        key.close();
        first.close();
        second.close();
        third.close();
        block.close();
    }
}
