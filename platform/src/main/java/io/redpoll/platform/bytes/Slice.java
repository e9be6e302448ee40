package io.redpoll.platform.bytes;

import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// A mutable view of off-heap bytes. To avoid allocations, the same object is pointed at other bytes and reused.
///
/// It does not own the bytes: the code that sets the view defines how long they are valid. The slice of an argument is
/// valid until the call ends; the slice of a stored value is valid until the slot lock is released. Not thread-safe.
public final class Slice {
    /// The maximum length of a string that is received, stored or sent, and of a packed collection: 1 GiB. It applies
    /// regardless of `proto-max-bulk-len` and the size limits of encodings.
    ///
    /// A small number can be added to it without an int overflow, but sums of lengths need a long.
    public static final int VALUE_BYTES_MAX = 1 << 30;

    /// The most bytes that [#toBytes()] and [#toString()] copy, because the heap is small and clients can send long
    /// strings.
    public static final int TEXT_BYTES_MAX = 64 * 1024;

    private static final int SLOT_UNKNOWN = -1;

    private long address;
    private int length;
    private int cachedSlot = SLOT_UNKNOWN;
    private boolean isHashCached;
    private long cachedHash;

    /// An empty view, which can be set later.
    public Slice() {}

    /// A view of a copy of `text` in UTF-8, whose memory is never freed; for constants and tests.
    public static Slice of(String text) {
        return of(text.getBytes(StandardCharsets.UTF_8));
    }

    /// Like [#of(String)], for bytes.
    public static Slice of(byte[] bytes) {
        var segment = Arena.global().allocate(Math.max(1, bytes.length));
        Memory.copy(bytes, 0, segment.address(), bytes.length);
        return new Slice().point(segment.address(), bytes.length);
    }

    public Slice point(long address, int length) {
        this.address = address;
        this.length = length;
        this.cachedSlot = SLOT_UNKNOWN;
        this.isHashCached = false;
        return this;
    }

    /// Like [#point(long, int)], with a known hash and slot.
    public Slice point(long address, int length, long hash, int slot) {
        this.address = address;
        this.length = length;
        this.cachedHash = hash;
        this.isHashCached = true;
        this.cachedSlot = slot;
        return this;
    }

    public Slice point(Slice other) {
        this.address = other.address;
        this.length = other.length;
        this.cachedSlot = other.cachedSlot;
        this.cachedHash = other.cachedHash;
        this.isHashCached = other.isHashCached;
        return this;
    }

    public long address() {
        return address;
    }

    public int length() {
        return length;
    }

    public boolean isEmpty() {
        return length == 0;
    }

    /// The byte at `index`, from 0; not checked.
    public byte at(int index) {
        return Memory.getByte(address + index);
    }

    /// [KeyHash] of the bytes, computed once.
    public long hash() {
        if (!isHashCached) {
            cachedHash = KeyHash.of(address, length);
            isHashCached = true;
        }
        return cachedHash;
    }

    /// [HashSlot] of the bytes, computed once.
    public int slot() {
        if (cachedSlot == SLOT_UNKNOWN) {
            cachedSlot = HashSlot.of(address, length);
        }
        return cachedSlot;
    }

    /// Whether the bytes are `word`, ignoring the case of ASCII letters.
    ///
    /// @param word ASCII, in either case
    public boolean is(String word) {
        if (word.length() != length) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (toLowerCase(at(i)) != toLowerCase((byte) word.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    private static int toLowerCase(byte value) {
        return value >= 'A' && value <= 'Z' ? value + 32 : value;
    }

    /// Whether the bytes are a whole number as Redis reads it: an optional minus, no leading zero, no blank, in the
    /// range of a long. [#toLong()] then returns it.
    public boolean isLong() {
        return Numbers.isLong(address, length);
    }

    /// Parses the number. Requires that [#isLong()] is true.
    public long toLong() {
        return Numbers.toLong(address, length);
    }

    public boolean sameAs(Slice other) {
        return length == other.length && Memory.equal(address, other.address, length);
    }

    /// Copies the bytes to the heap.
    ///
    /// @throws TextTooLongException if there are more than [#TEXT_BYTES_MAX]
    public byte[] toBytes() {
        return toBytes(TEXT_BYTES_MAX);
    }

    /// Like [#toBytes()], with another limit.
    ///
    /// @throws TextTooLongException if there are more than `bytesMax` bytes
    public byte[] toBytes(int bytesMax) {
        if (length > bytesMax) {
            throw new TextTooLongException(length);
        }
        var bytes = new byte[length];
        Memory.copy(address, bytes, 0, length);
        return bytes;
    }

    /// The first bytes decoded as UTF-8, for messages.
    ///
    /// @param bytesMax the maximum number of bytes to decode
    public String prefixAsText(int bytesMax) {
        var bytes = new byte[Math.min(length, bytesMax)];
        Memory.copy(address, bytes, 0, bytes.length);
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /// The bytes decoded as UTF-8.
    ///
    /// @throws TextTooLongException if there are more than [#TEXT_BYTES_MAX]
    @Override
    public String toString() {
        return new String(toBytes(), StandardCharsets.UTF_8);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Slice slice && sameAs(slice);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(hash());
    }
}
