package io.redpoll.node.scripting;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// The SHA1 that identifies a script. Its 40 lower-case hexadecimal digits are stored as ASCII bytes, eight in each
/// `long`, in memory order.
record Sha1(long hexChunk0, long hexChunk1, long hexChunk2, long hexChunk3, long hexChunk4) {
    private static final int HEX_LENGTH = 40;
    /// The ASCII bit that distinguishes lower case from upper case; digits have it, too.
    private static final long LOWER_CASE_BITS = 0x2020_2020_2020_2020L;

    private static final ThreadLocal<MessageDigest> DIGEST = ThreadLocal.withInitial(() -> {
        try {
            return MessageDigest.getInstance("SHA-1");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-1", e);
        }
    });

    /// Parses the SHA1 from a client, in either case; null if it is not valid.
    static @Nullable Sha1 parseHex(Slice hexText) {
        if (hexText.length() != HEX_LENGTH) {
            return null;
        }
        long first = Memory.getLong(hexText.address());
        long second = Memory.getLong(hexText.address() + 8);
        long third = Memory.getLong(hexText.address() + 16);
        long fourth = Memory.getLong(hexText.address() + 24);
        long fifth = Memory.getLong(hexText.address() + 32);
        boolean isPrintable = hasNoControlCharacter(first)
                && hasNoControlCharacter(second)
                && hasNoControlCharacter(third)
                && hasNoControlCharacter(fourth)
                && hasNoControlCharacter(fifth);
        return isPrintable
                ? new Sha1(
                        first | LOWER_CASE_BITS,
                        second | LOWER_CASE_BITS,
                        third | LOWER_CASE_BITS,
                        fourth | LOWER_CASE_BITS,
                        fifth | LOWER_CASE_BITS)
                : null;
    }

    /// Whether none of eight bytes is a control character, which would become a digit when converted to lower case.
    private static boolean hasNoControlCharacter(long eightCharacters) {
        return ((eightCharacters | eightCharacters >>> 1) & LOWER_CASE_BITS) == LOWER_CASE_BITS;
    }

    static Sha1 ofContent(byte[] content) {
        var digits = ByteBuffer.wrap(hexDigest(content).getBytes(StandardCharsets.US_ASCII))
                .order(ByteOrder.nativeOrder());
        return new Sha1(digits.getLong(), digits.getLong(), digits.getLong(), digits.getLong(), digits.getLong());
    }

    /// The SHA1 of some bytes, in lower-case hexadecimal digits.
    static String hexDigest(byte[] content) {
        return HexFormat.of().formatHex(DIGEST.get().digest(content));
    }

    @Override
    public int hashCode() {
        return Long.hashCode(hexChunk0 ^ hexChunk1);
    }

    /// Returns the 40 hexadecimal digits.
    @Override
    public String toString() {
        var digits = ByteBuffer.allocate(HEX_LENGTH).order(ByteOrder.nativeOrder());
        digits.putLong(hexChunk0)
                .putLong(hexChunk1)
                .putLong(hexChunk2)
                .putLong(hexChunk3)
                .putLong(hexChunk4);
        return new String(digits.array(), StandardCharsets.US_ASCII);
    }
}
