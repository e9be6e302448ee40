package io.redpoll.platform.bytes;

import java.util.HexFormat;

/// XXH3 with 64 bits, without a seed: a fast hash with the same result in every implementation, so that clients can
/// compute it themselves. It gives no protection against attackers, who can choose colliding bytes.
///
/// Written from the specification (Yann Collet, "xxHash fast digest algorithm", 0.2.0). There are five variants for
/// inputs of up to 3, 8, 16, 128 and 240 bytes, which mix the input with parts of a fixed secret; and one for longer
/// inputs, in which eight accumulators process stripes of 64 bytes and are scrambled after every sixteenth stripe.
public final class Xxh3 {
    private static final int SECRET_BYTES = 192;
    private static final int STRIPE_BYTES = 64;
    private static final int STRIPES_PER_BLOCK = (SECRET_BYTES - STRIPE_BYTES) / 8;
    private static final int BLOCK_BYTES = STRIPES_PER_BLOCK * STRIPE_BYTES;

    private static final long PRIME32_1 = 0x9e3779b1L;
    private static final long PRIME32_2 = 0x85ebca77L;
    private static final long PRIME32_3 = 0xc2b2ae3dL;
    private static final long PRIME64_1 = 0x9e3779b185ebca87L;
    private static final long PRIME64_2 = 0xc2b2ae3d27d4eb4fL;
    private static final long PRIME64_3 = 0x165667b19e3779f9L;
    private static final long PRIME64_4 = 0x85ebca77c2b2ae63L;
    private static final long PRIME64_5 = 0x27d4eb2f165667c5L;
    private static final long PRIME_MX1 = 0x165667919e3779f9L;
    private static final long PRIME_MX2 = 0x9fb21c651e98df25L;

    private static final long SECRET_ADDRESS = Slice.of(HexFormat.of()
                    .parseHex("b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f"
                            + "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c"
                            + "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
                            + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364"
                            + "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e"
                            + "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e"))
            .address();

    private Xxh3() {}

    public static long of(long address, int length) {
        if (length > 240) {
            return hashOver240Bytes(address, length);
        }
        if (length > 128) {
            return hashUpTo240Bytes(address, length);
        }
        if (length > 16) {
            return hashUpTo128Bytes(address, length);
        }
        return hashUpTo16Bytes(address, length);
    }

    private static long hashUpTo16Bytes(long address, int length) {
        if (length > 8) {
            long low = Memory.getLong(address) ^ secretWordAt(24) ^ secretWordAt(32);
            long high = Memory.getLong(address + length - 8) ^ secretWordAt(40) ^ secretWordAt(48);
            return avalanche(length + Long.reverseBytes(low) + high + multiplyAndFold(low, high));
        }
        if (length >= 4) {
            long first = Memory.getInt(address);
            long last = Memory.getInt(address + length - 4) & 0xffff_ffffL;
            long mixed = (last + (first << 32)) ^ secretWordAt(8) ^ secretWordAt(16);
            mixed ^= Long.rotateLeft(mixed, 49) ^ Long.rotateLeft(mixed, 24);
            mixed *= PRIME_MX2;
            mixed ^= (mixed >>> 35) + length;
            mixed *= PRIME_MX2;
            return mixed ^ (mixed >>> 28);
        }
        if (length > 0) {
            long mixed = ((Memory.getByte(address) & 0xffL) << 16)
                    | ((Memory.getByte(address + (length >> 1)) & 0xffL) << 24)
                    | (Memory.getByte(address + length - 1) & 0xffL)
                    | ((long) length << 8);
            return avalancheXxh64(mixed ^ ((secretWordAt(0) & 0xffff_ffffL) ^ (secretWordAt(0) >>> 32)));
        }
        return avalancheXxh64(secretWordAt(56) ^ secretWordAt(64));
    }

    private static long hashUpTo128Bytes(long address, int length) {
        long sum = length * PRIME64_1;
        for (int i = (length - 1) >> 5; i >= 0; i--) {
            sum += mix16Bytes(address + 16L * i, 32 * i);
            sum += mix16Bytes(address + length - 16L * (i + 1), 32 * i + 16);
        }
        return avalanche(sum);
    }

    private static long hashUpTo240Bytes(long address, int length) {
        long sum = length * PRIME64_1;
        for (int i = 0; i < 8; i++) {
            sum += mix16Bytes(address + 16L * i, 16 * i);
        }
        sum = avalanche(sum);
        for (int i = 8; i < length >> 4; i++) {
            sum += mix16Bytes(address + 16L * i, 16 * (i - 8) + 3);
        }
        return avalanche(sum + mix16Bytes(address + length - 16, 136 - 17));
    }

    private static long hashOver240Bytes(long address, int length) {
        long[] accumulators = {PRIME32_3, PRIME64_1, PRIME64_2, PRIME64_3, PRIME64_4, PRIME32_2, PRIME64_5, PRIME32_1};
        long lastStripeAddress = address + length - STRIPE_BYTES;
        long nextAddress = address;
        for (; nextAddress + BLOCK_BYTES < address + length; nextAddress += BLOCK_BYTES) {
            for (int stripe = 0; stripe < STRIPES_PER_BLOCK; stripe++) {
                accumulate(accumulators, nextAddress + (long) stripe * STRIPE_BYTES, 8 * stripe);
            }
            for (int i = 0; i < 8; i++) {
                long sum = accumulators[i];
                accumulators[i] = (sum ^ (sum >>> 47) ^ secretWordAt(SECRET_BYTES - STRIPE_BYTES + 8 * i)) * PRIME32_1;
            }
        }
        for (int stripe = 0; nextAddress + STRIPE_BYTES < address + length; nextAddress += STRIPE_BYTES, stripe++) {
            accumulate(accumulators, nextAddress, 8 * stripe);
        }
        accumulate(accumulators, lastStripeAddress, SECRET_BYTES - STRIPE_BYTES - 7);
        long sum = length * PRIME64_1;
        for (int i = 0; i < 8; i += 2) {
            sum += multiplyAndFold(
                    accumulators[i] ^ secretWordAt(11 + 8 * i), accumulators[i + 1] ^ secretWordAt(19 + 8 * i));
        }
        return avalanche(sum);
    }

    private static void accumulate(long[] accumulators, long stripeAddress, int secretOffset) {
        for (int i = 0; i < 8; i++) {
            long word = Memory.getLong(stripeAddress + 8L * i);
            long wordXorSecret = word ^ secretWordAt(secretOffset + 8 * i);
            accumulators[i ^ 1] += word;
            accumulators[i] += (wordXorSecret & 0xffff_ffffL) * (wordXorSecret >>> 32);
        }
    }

    private static long mix16Bytes(long address, int secretOffset) {
        return multiplyAndFold(
                Memory.getLong(address) ^ secretWordAt(secretOffset),
                Memory.getLong(address + 8) ^ secretWordAt(secretOffset + 8));
    }

    private static long multiplyAndFold(long one, long other) {
        return (one * other) ^ Math.unsignedMultiplyHigh(one, other);
    }

    private static long avalanche(long value) {
        long mixed = (value ^ (value >>> 37)) * PRIME_MX1;
        return mixed ^ (mixed >>> 32);
    }

    private static long avalancheXxh64(long value) {
        long mixed = (value ^ (value >>> 33)) * PRIME64_2;
        mixed = (mixed ^ (mixed >>> 29)) * PRIME64_3;
        return mixed ^ (mixed >>> 32);
    }

    private static long secretWordAt(int offset) {
        return Memory.getLong(SECRET_ADDRESS + offset);
    }
}
