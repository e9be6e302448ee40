package io.redpoll.platform.bytes;

import java.security.SecureRandom;

/// A 64-bit hash of a key, with a random secret for each process, so that clients cannot choose colliding keys. Hashes
/// differ between processes: never write a hash to disk.
///
/// The function is SipHash-1-3 (Aumasson and Bernstein, "SipHash: a fast short-input PRF"), as in Redis. A faster
/// multiplicative hash is not enough: scan cursors show the leading bits of hashes, and a client could compute its
/// secret from them. Libraries have SipHash only for bytes in the heap.
public final class KeyHash {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final long SECRET_LOW = RANDOM.nextLong();
    private static final long SECRET_HIGH = RANDOM.nextLong();
    private static final int FINALIZATION_ROUNDS = 3;

    private KeyHash() {}

    public static long of(long address, int length) {
        return of(address, length, SECRET_LOW, SECRET_HIGH);
    }

    /// The round is written out twice, because a method for it would need an object for the four words of state.
    static long of(long address, int length, long secretLow, long secretHigh) {
        long v0 = secretLow ^ 0x736f6d6570736575L;
        long v1 = secretHigh ^ 0x646f72616e646f6dL;
        long v2 = secretLow ^ 0x6c7967656e657261L;
        long v3 = secretHigh ^ 0x7465646279746573L;
        long lastWord = tailBytesAsLong(address, length) | (long) length << 56;
        for (long at = address, left = length; left >= 0; at += 8, left -= 8) {
            long word = left >= 8 ? Memory.getLong(at) : lastWord;
            v3 ^= word;
            v0 += v1;
            v2 += v3;
            v1 = Long.rotateLeft(v1, 13) ^ v0;
            v3 = Long.rotateLeft(v3, 16) ^ v2;
            v0 = Long.rotateLeft(v0, 32) + v3;
            v2 += v1;
            v1 = Long.rotateLeft(v1, 17) ^ v2;
            v3 = Long.rotateLeft(v3, 21) ^ v0;
            v2 = Long.rotateLeft(v2, 32);
            v0 ^= word;
        }
        v2 ^= 0xff;
        for (int round = 0; round < FINALIZATION_ROUNDS; round++) {
            v0 += v1;
            v2 += v3;
            v1 = Long.rotateLeft(v1, 13) ^ v0;
            v3 = Long.rotateLeft(v3, 16) ^ v2;
            v0 = Long.rotateLeft(v0, 32) + v3;
            v2 += v1;
            v1 = Long.rotateLeft(v1, 17) ^ v2;
            v3 = Long.rotateLeft(v3, 21) ^ v0;
            v2 = Long.rotateLeft(v2, 32);
        }
        return v0 ^ v1 ^ v2 ^ v3;
    }

    /// The 0 to 7 bytes after the last whole word, as a little-endian number.
    private static long tailBytesAsLong(long address, int length) {
        if (length >= 8) {
            return Memory.getLong(address + length - 8) >>> 8 >>> (56 - 8 * (length & 7));
        }
        long tailWord = 0;
        for (int i = 0; i < length; i++) {
            tailWord |= (Memory.getByte(address + i) & 0xffL) << (8 * i);
        }
        return tailWord;
    }
}
