package io.redpoll.node.persistence;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Needs;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;

class DumpCommandsTest {
    private static final byte[] KEY = "k".getBytes(StandardCharsets.US_ASCII);

    /// Payloads of a hash with the fields a, b and c, of which a and c expire in 2100: from Redis 7.4 as a hash table
    /// and as a listpack, and from Valkey 9.
    private static final String REDIS_TABLE = "1800d8c32cbb03000003010161c001000162c00240650163c0030c00";

    private static final String REDIS_PACKED =
            "1900d8c32cbb0300002c2c00000009008161020101f400d8c32cbb030000098163020301f464d8c32cbb0300000981620202010001ff0c00";
    private static final String VALKEY =
            "16030161013100d8c32cbb03000001620132ffffffffffffffff0163013364d8c32cbb0300005000";

    /// Created by Redis 8.6.3: two entries, the second of which was sent with `XADD k IDMP producer a * f v`, and a
    /// group with a pending entry.
    private static final String STREAM_WITH_PRODUCER =
            "1a01100000000000000001000000000000000131310000000f00020100010101816602000102010001000181760204010201f4572e6f92"
                    + "a201000009dfff028176020401ff0281000001a2926f2e58000101000002010167010101010000000000000001000000000000"
                    + "0001322e6f92a201000001010163322e6f92a2010000322e6f92a2010000010000000000000001000000000000000140644064"
                    + "010870726f647563657201016181000001a2926f2e580001000d003d67a86b5200445b";

    @Test
    void aValueIsRestored() {
        // The first payload has a wrong checksum.
        transcript("""
                > RESTORE k 0 "\\xc0\\x0a\\x0a\\x00\\xf6\\x8b\\x8b\\x0c\\x1a\\xd4\\xda\\x18"
                < -ERR DUMP payload version or checksum are wrong
                > RESTORE k 0 short
                < -ERR DUMP payload version or checksum are wrong
                > RESTORE k -1 x
                < -ERR Invalid TTL value, must be >= 0
                > RESTORE k 0 x IDLETIME -1
                < -ERR Invalid IDLETIME value, must be >= 0
                > RESTORE k 0 x FREQ 256
                < -ERR Invalid FREQ value, must be >= 0 and <= 255
                > RESTORE k 0 x IDLETIME 1 FREQ 1
                < -ERR syntax error
                > RESTORE k 0 x FREQ 1 IDLETIME 1
                < -ERR syntax error
                > RESTORE k 0 x NOW
                < -ERR syntax error
                > SET k v
                < +OK
                > RESTORE k 0 x
                < -BUSYKEY Target key name already exists.
                > DUMP none
                < $nil
                > RESTORE-ASKING k 0 x REPLACE
                < -ERR DUMP payload version or checksum are wrong
                """);
    }

    @Test
    @Needs(REAL_SERVER)
    void valuesRoundTripThroughRedis() {
        try (var ours = new Jedis("127.0.0.1", TestServers.nodePort());
                var redis = new Jedis("127.0.0.1", TestServers.redisPort())) {
            redis.flushAll();
            ours.flushAll();
            for (var from : new Jedis[] {ours, redis}) {
                var to = from.equals(ours) ? redis : ours;
                from.set("string", "some text that repeats, text that repeats, text that repeats");
                from.set("number", "-123456");
                from.hset("small", "field", "value");
                from.hset("small", "number", "12");
                from.rpush("list", "a", "1", "b");
                from.sadd("numbers", "1", "-70000", "5000000000");
                for (int i = 0; i < 1000; i++) {
                    from.hset("large", "field" + i, "value" + i);
                    from.sadd("members", "member" + i);
                    from.rpush("elements", "element of the list " + i);
                }
                for (var key :
                        new String[] {"string", "number", "small", "numbers", "large", "members", "list", "elements"}) {
                    var dumped = from.dump(key);
                    to.del(key);
                    assertEquals("OK", to.restore(key, 100_000, dumped));
                    if (!key.equals("list")) { // short lists are packed since Redis 7.2
                        assertEquals(from.objectEncoding(key), to.objectEncoding(key), key);
                    }
                }
                assertEquals(from.get("string"), to.get("string"));
                assertEquals(from.get("number"), to.get("number"));
                assertEquals(from.hgetAll("small"), to.hgetAll("small"));
                assertEquals(from.hgetAll("large"), to.hgetAll("large"));
                assertEquals(from.smembers("numbers"), to.smembers("numbers"));
                assertEquals(from.smembers("members"), to.smembers("members"));
                assertEquals(from.lrange("list", 0, -1), to.lrange("list", 0, -1));
                assertEquals(from.lrange("elements", 0, -1), to.lrange("elements", 0, -1));
                to.flushAll();
                from.flushAll();
            }
        }
    }

    @Test
    @Needs(REAL_SERVER)
    void streamsRoundTripThroughRedis() {
        try (var ours = new Jedis("127.0.0.1", TestServers.nodePort());
                var redis = new Jedis("127.0.0.1", TestServers.redisPort())) {
            for (var from : new Jedis[] {ours, redis}) {
                var to = from.equals(ours) ? redis : ours;
                from.flushAll();
                to.flushAll();
                for (int i = 1; i <= 250; i++) {
                    ask(from, "XADD", "s", i + "-1", i % 5 == 0 ? "other" : "field", "" + i, "b", "value" + i);
                }
                ask(from, "XDEL", "s", "1-1", "77-1", "250-1");
                ask(from, "XGROUP", "CREATE", "s", "g", "0");
                ask(from, "XGROUP", "CREATE", "s", "empty", "$");
                ask(from, "XREADGROUP", "GROUP", "g", "one", "COUNT", "30", "STREAMS", "s", ">");
                ask(from, "XREADGROUP", "GROUP", "g", "two", "COUNT", "5", "STREAMS", "s", ">");
                ask(from, "XADD", "none", "MAXLEN", "0", "5-5", "a", "b");
                for (var key : new String[] {"s", "none"}) {
                    assertEquals("OK", to.restore(key, 0, from.dump(key)));
                    for (var asked : new String[][] {
                        {"XRANGE", key, "-", "+"}, {"XINFO", "STREAM", key}, {"XINFO", "GROUPS", key}
                    }) {
                        assertEquals(ask(from, asked), ask(to, asked));
                    }
                }
                assertEquals(ask(from, "XPENDING", "s", "g"), ask(to, "XPENDING", "s", "g"));
                from.flushAll();
                to.flushAll();
            }
        }
    }

    /// Redis 8.6 also writes the ids of producers; the one in the payload has expired.
    @Test
    void streamsOfRedis86AreRestored() {
        try (var ours = new Jedis("127.0.0.1", TestServers.nodePort())) {
            ours.flushAll();
            ours.restore(KEY, 0, HexFormat.of().parseHex(STREAM_WITH_PRODUCER));
            assertEquals("[[1-1, [f, v]], [1797753089624-0, [f, v]]]", ask(ours, "XRANGE", "k", "-", "+"));
            assertEquals("[1, 1-1, 1-1, [[c, 1]]]", ask(ours, "XPENDING", "k", "g"));
            var ids = "idmp-duration, 100, idmp-maxsize, 100, pids-tracked, 1, iids-tracked, 0, iids-added, 1";
            assertTrue(ask(ours, "XINFO", "STREAM", "k").contains(ids));
            ours.restore("copy".getBytes(StandardCharsets.US_ASCII), 0, ours.dump(KEY));
            assertTrue(ask(ours, "XINFO", "STREAM", "copy").contains("iids-added, 1"));
        }
    }

    /// In descending order, many of them would take quadratic time.
    @Test
    void payloadWithUnsortedStreamProducersIsRefused() {
        var head = "1a" + "00".repeat(10) + "40644064" + "02";
        var tail = "0000" + "0d00" + "00".repeat(8);
        var first = "0161" + "01" + "0169" + "0100";
        var second = "0162" + "01" + "0169" + "0200";
        try (var ours = new Jedis("127.0.0.1", TestServers.nodePort())) {
            ours.flushAll();
            var descending = HexFormat.of().parseHex(head + second + first + tail);
            assertThrows(JedisDataException.class, () -> ours.restore(KEY, 0, descending));
            assertEquals("OK", ours.restore(KEY, 0, HexFormat.of().parseHex(head + first + second + tail)));
        }
    }

    /// Returns the reply without `radix-tree-nodes`, because only Redis has that tree.
    private static String ask(Jedis server, String... words) {
        var arguments = Arrays.copyOfRange(words, 1, words.length);
        return show(server.sendCommand(() -> words[0].getBytes(StandardCharsets.US_ASCII), arguments))
                .replaceAll("radix-tree-nodes, \\d+", "");
    }

    private static String show(Object reply) {
        return switch (reply) {
            case List<?> list ->
                list.stream().map(DumpCommandsTest::show).toList().toString();
            case byte[] bytes -> new String(bytes, StandardCharsets.US_ASCII);
            case null -> "nil";
            default -> reply.toString();
        };
    }

    @Test
    void fieldTtlsAreRestoredFromEveryEncoding() {
        try (var ours = new Jedis("127.0.0.1", TestServers.nodePort())) {
            ours.flushAll();
            ours.hset("one", "a", "1");
            ours.hpexpireAt("one", 4_102_444_800_000L, "a");
            var written = HexFormat.of().formatHex(ours.dump("one"));
            assertEquals("1800d8c32cbb03000001010161c0010c00", written.substring(0, written.length() - 16));
            // A checksum of 0 means that there is none.
            for (var payload : List.of(REDIS_TABLE, REDIS_PACKED, VALKEY)) {
                ours.del("k");
                ours.restore(KEY, 0, HexFormat.of().parseHex(payload + "0".repeat(16)));
                assertEquals(Map.of("a", "1", "b", "2", "c", "3"), ours.hgetAll("k"));
                assertEquals(
                        List.of(4_102_444_800_000L, -1L, 4_102_444_800_100L), ours.hpexpireTime("k", "a", "b", "c"));
            }
        }
    }

    @Test
    void aPayloadWithAnyBitFlippedChangesNothing() {
        try (var ours = new Jedis("127.0.0.1", TestServers.nodePort())) {
            ours.flushAll();
            ours.hset("k", "field", "value");
            var dumped = ours.dump("k");
            ours.del("k");
            for (int bit = 0; bit < dumped.length * 8; bit++) {
                var flipped = dumped.clone();
                flipped[bit / 8] ^= (byte) (1 << (bit % 8));
                try {
                    ours.restore(KEY, 0, flipped);
                } catch (redis.clients.jedis.exceptions.JedisDataException e) {
                    assertEquals("ERR DUMP payload version or checksum are wrong", e.getMessage());
                    continue;
                }
                throw new AssertionError("bit " + bit + " was taken");
            }
            assertEquals(0, ours.dbSize());
        }
    }
}
