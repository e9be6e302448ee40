package io.redpoll.node.command;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/// Values for each type of argument: close to the limits of numbers, huge, empty, or damaged. Used by one thread.
final class RandomArguments {
    private static final int KEYS_OF_A_TYPE = 8;
    private static final int MEMBERS = 300;
    private static final int FOOTER_BYTES = 10;
    private static final int LONG_TEXT_MAX = 4 << 20;
    private static final int[] POWERS = {7, 8, 15, 16, 24, 29, 30, 31, 32, 40, 53, 62, 63};
    private static final String[] TYPES = {"string", "list", "hash", "set", "zset", "stream", "array", "bloom"};

    private final SplittableRandom random;
    private final List<byte[]> dumps;
    private boolean onlyLarge;

    RandomArguments(SplittableRandom random, List<byte[]> dumps) {
        this.random = random;
        this.dumps = dumps;
    }

    /// Makes all further keys the largest ones of their types.
    void onlyLargeKeys() {
        onlyLarge = true;
    }

    byte[] oneOf(String... choices) {
        return ascii(choices[random.nextInt(choices.length)]);
    }

    /// A key, usually one that commands of the group can use.
    byte[] key(Group group) {
        if (!onlyLarge && random.nextInt(200) == 0) {
            return text();
        }
        var type = !onlyLarge && random.nextInt(10) == 0
                ? TYPES[random.nextInt(TYPES.length)]
                : switch (group) {
                    case STRING, BITMAP, HYPERLOGLOG -> "string";
                    case LIST -> "list";
                    case HASH -> "hash";
                    case SET -> "set";
                    case SORTED_SET, GEO -> "zset";
                    case STREAM -> "stream";
                    case ARRAY -> "array";
                    case MODULE -> "bloom";
                    default -> TYPES[random.nextInt(TYPES.length)];
                };
        int number = onlyLarge ? 0 : random.nextInt(KEYS_OF_A_TYPE);
        return ascii(type + ":" + (number == 0 ? "large" : number));
    }

    byte[] member() {
        return random.nextInt(50) == 0 ? text() : ascii(Integer.toString(random.nextInt(MEMBERS)));
    }

    /// A small number, or one close to a power of two, possibly above 64 bits.
    byte[] integer() {
        if (random.nextInt(3) == 0) {
            return ascii(Integer.toString(random.nextInt(25) - 4));
        }
        var near = java.math.BigInteger.TWO
                .pow(POWERS[random.nextInt(POWERS.length)])
                .add(java.math.BigInteger.valueOf(random.nextInt(5) - 2L));
        return ascii((random.nextInt(3) == 0 ? near.negate() : near).toString());
    }

    byte[] decimal() {
        return random.nextBoolean()
                ? integer()
                : oneOf("nan", "inf", "-inf", "1e308", "-1e308", "1e-320", "0.1", "-0", "1e400", "3.0000000000000001");
    }

    /// One end of a range: of ranks, scores, names or stream ids.
    byte[] bound() {
        return random.nextInt(3) == 0
                ? integer()
                : oneOf("0", "-1", "-", "+", "(1", "[1", "[9", "(", "[", "-inf", "+inf", "(5-5", "5-5", "(-inf", "100");
    }

    /// An index of an array, or one end of a range. Most are valid.
    byte[] arrayIndex() {
        return random.nextInt(4) == 0
                ? integer()
                : oneOf("0", "0", "1", "299", "59999", "999999", "9223372036854775808", "18446744073709551614");
    }

    /// A glob pattern or a regular expression, some of which are slow to compile or to match.
    byte[] pattern() {
        return random.nextBoolean()
                ? text()
                : oneOf(
                        "1",
                        "*1*9",
                        "^(1|2)+$",
                        "(.*){255}x",
                        "((.?){255}){100}x",
                        "((a{255}){255}){255}",
                        "(".repeat(2048));
    }

    byte[] streamId() {
        return random.nextInt(3) == 0
                ? ascii(new String(integer(), StandardCharsets.ISO_8859_1) + "-" + random.nextInt(3))
                : oneOf("*", "0", "0-0", "0-1", "$", ">", "-", "+", "1-*", "100", "18446744073709551615-1", "(1-1");
    }

    /// Random bytes; sometimes several million.
    byte[] text() {
        int kind = random.nextInt(500);
        if (kind == 0) {
            return bytes(random.nextInt(LONG_TEXT_MAX));
        }
        return switch (kind % 6) {
            case 0 -> new byte[0];
            case 1 -> integer();
            case 2 -> bytes(random.nextInt(20));
            case 3 -> bytes(random.nextInt(10_000));
            case 4 -> oneOf("*", "?", "[a-", "\\", "a\r\nb", "%s%n", "\0", "*".repeat(500), "[^]", "\"");
            default -> ascii("text " + random.nextInt(1_000));
        };
    }

    private byte[] bytes(int count) {
        var bytes = new byte[count];
        if (random.nextBoolean()) {
            Arrays.fill(bytes, (byte) ('a' + random.nextInt(26)));
        } else {
            random.nextBytes(bytes);
        }
        return bytes;
    }

    /// A payload of DUMP with some bytes changed, and a checksum of 0, which means that there is none.
    byte[] dump() {
        var payload = dumps.get(random.nextInt(dumps.size())).clone();
        if (random.nextInt(4) == 0) {
            return payload;
        }
        for (int damages = 1 + random.nextInt(3); damages > 0; damages--) {
            int at = random.nextInt(payload.length - FOOTER_BYTES);
            payload[at] = (byte) (random.nextBoolean() ? random.nextInt(256) : payload[at] ^ 1 << random.nextInt(8));
        }
        if (random.nextInt(3) == 0 && payload.length > FOOTER_BYTES + 10) {
            lieAboutLength(payload);
        }
        Arrays.fill(payload, payload.length - 8, payload.length, (byte) 0);
        return payload;
    }

    /// Overwrites the payload's first length field with an extreme value of 32 or 64 bits.
    private void lieAboutLength(byte[] payload) {
        boolean isWide = random.nextBoolean();
        payload[1] = (byte) (isWide ? 0x81 : 0x80);
        var value = new byte[isWide ? 8 : 4];
        Arrays.fill(value, (byte) (random.nextBoolean() ? 0xff : 0));
        value[0] = (byte) (random.nextBoolean() ? 0x7f : random.nextInt(256));
        System.arraycopy(value, 0, payload, 2, Math.min(value.length, payload.length - FOOTER_BYTES - 2));
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
