package io.redpoll.platform.bytes;

/// MurmurHash64A (Austin Appleby, public domain), for values whose bytes must be the same as in Redis.
public final class MurmurHash {
    private static final long MIX_MULTIPLIER = 0xc6a4a7935bd1e995L;

    private MurmurHash() {}

    public static long of(long address, int length, long seed) {
        long hash = seed ^ (length * MIX_MULTIPLIER);
        long nextAddress = address;
        long wordsEndAddress = address + (length & ~7);
        for (; nextAddress < wordsEndAddress; nextAddress += 8) {
            long word = Memory.getLong(nextAddress) * MIX_MULTIPLIER;
            hash = (hash ^ (word ^ (word >>> 47)) * MIX_MULTIPLIER) * MIX_MULTIPLIER;
        }
        if ((length & 7) != 0) {
            for (int i = (length & 7) - 1; i >= 0; i--) {
                hash ^= (Memory.getByte(nextAddress + i) & 0xffL) << (i << 3);
            }
            hash *= MIX_MULTIPLIER;
        }
        hash = (hash ^ (hash >>> 47)) * MIX_MULTIPLIER;
        return hash ^ (hash >>> 47);
    }
}
