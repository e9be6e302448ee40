package io.redpoll.platform.bytes;

/// MurmurHash64A (Austin Appleby, public domain), for values whose bytes must be the same as in Redis.
public final class MurmurHash {
    private static final long FACTOR = 0xc6a4a7935bd1e995L;

    private MurmurHash() {}

    public static long of(long address, int length, long seed) {
        long hash = seed ^ (length * FACTOR);
        long at = address;
        long end = address + (length & ~7);
        for (; at < end; at += 8) {
            long word = Memory.getLong(at) * FACTOR;
            hash = (hash ^ (word ^ (word >>> 47)) * FACTOR) * FACTOR;
        }
        if ((length & 7) != 0) {
            for (int i = (length & 7) - 1; i >= 0; i--) {
                hash ^= (Memory.getByte(at + i) & 0xffL) << (i << 3);
            }
            hash *= FACTOR;
        }
        hash = (hash ^ (hash >>> 47)) * FACTOR;
        return hash ^ (hash >>> 47);
    }
}
