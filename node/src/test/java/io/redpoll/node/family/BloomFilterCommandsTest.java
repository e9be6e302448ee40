package io.redpoll.node.family;

import static io.redpoll.node.Transcript.transcriptOfOurs;
import static io.redpoll.node.Transcript.transcriptWith;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.dispatch.ModelNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.bloom.BFInsertParams;
import redis.clients.jedis.bloom.BFReserveParams;

class BloomFilterCommandsTest {
    @Test
    void addedItemsAreFound() {
        transcriptOfOurs("""
                > BF.EXISTS k a
                < :0
                > BF.CARD k
                < :0
                > BF.ADD k a
                < :1
                > BF.MADD k a b b ""
                < [:0, :1, :0, :1]
                > BF.MEXISTS k a b "" c
                < [:1, :1, :1, :0]
                > BF.CARD k
                < :3
                > BF.INFO k
                < [+Capacity, :100, +Size, :240, +Number of filters, :1, +Number of items inserted, :3, +Expansion rate, :2]
                > BF.DEBUG k
                < [$size:3, $bytes:144 bits:1152 hashes:8 hashwidth:64 capacity:100 size:3 ratio:0.005]
                """);
    }

    @Test
    void repliesHaveTheTypesOfEachProtocol() throws IOException {
        try (var node = TestServers.start()) {
            assertEquals(":1\r\n*1\r\n:100\r\n", raw(node.port(), "BF.ADD a x\r\nBF.INFO a capacity"));
            assertTrue(raw(node.port(), "HELLO 3\r\nBF.MADD b x x\r\nBF.EXISTS b x\r\nBF.INFO b capacity")
                    .endsWith("*2\r\n#t\r\n#f\r\n#t\r\n%1\r\n+Capacity\r\n:100\r\n"));
        }
    }

    private static String raw(int port, String commands) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write((commands + "\r\nQUIT\r\n").getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).replace("+OK\r\n", "");
        }
    }

    @Test
    void fullFilterGrowsUnlessItDoesNotScale() {
        transcriptOfOurs("""
                > BF.RESERVE grows 0.0001 2 EXPANSION 3
                < +OK
                > BF.MADD grows a b c
                < [:1, :1, :1]
                > BF.INFO grows
                < [+Capacity, :8, +Size, :…, +Number of filters, :2, +Number of items inserted, :3, +Expansion rate, :3]
                > BF.INSERT fixed CAPACITY 2 ERROR 0.0001 NONSCALING ITEMS a b a c d
                < [:1, :1, :0, -ERR non scaling filter is full]
                > BF.ADD fixed c
                < -ERR non scaling filter is full
                > BF.INFO fixed
                < [+Capacity, :2, …, +Expansion rate, $nil]
                > BF.INSERT exhausted CAPACITY 1 ERROR 1e-323 ITEMS a b
                < [:1, -ERR problem inserting into filter]
                """);
    }

    @Test
    void badArgumentsChangeNothing() {
        transcriptOfOurs("""
                > BF.RESERVE k x 1
                < -ERR bad error rate
                > BF.RESERVE k 1 1
                < -ERR error rate must be in the range (0.000000, 1.000000)
                > BF.RESERVE k 0.1 x
                < -ERR bad capacity
                > BF.RESERVE k 0.1 0
                < -ERR capacity must be in the range [1, 1073741824]
                > BF.RESERVE k 0.1 1 EXPANSION
                < -ERR no expansion
                > BF.RESERVE k 0.1 1 EXPANSION -1
                < -ERR expansion must be in the range [0, 32768]
                > BF.RESERVE k 0.1 1 NONSCALING EXPANSION 2
                < -Nonscaling filters cannot expand
                > BF.RESERVE k 1e-300 1073741824
                < -ERR could not create filter
                > BF.INSERT k NOCREATE ITEMS a
                < -ERR not found
                > BF.INSERT k CAPACITY 0 ITEMS a
                < -Bad capacity
                > BF.INSERT k NOCREATE ITEMS
                < -ERR wrong number of arguments for 'bf.insert' command
                > BF.INSERT k WHAT ITEMS a
                < -Unknown argument received
                > BF.INFO k
                < -ERR not found
                > BF.SCANDUMP k 0
                < -ERR not found
                > BF.LOADCHUNK k 1 header
                < -ERR received bad data
                > BF.LOADCHUNK k 7 header
                < -ERR not found
                > DBSIZE
                < :0
                > BF.RESERVE k 0.01 100
                < +OK
                > BF.RESERVE k 0.01 100
                < -ERR item exists
                > BF.INFO k what
                < -Invalid information value
                > BF.LOADCHUNK k 2 ab
                < -ERR invalid offset - no link found
                > BF.LOADCHUNK k 146 ab
                < -ERR invalid chunk - Too big for current filter
                > BF.LOADCHUNK k -9223372036854775808 ab
                < -ERR received bad data
                > BF.SCANDUMP k -9223372036854775808
                < [:0, $]
                """);
    }

    @Test
    void commandsOnTheWrongTypeAreRefused() {
        transcriptOfOurs("""
                > SET text a
                < +OK
                > BF.ADD text a
                < -WRONGTYPE …
                > BF.CARD text
                < -WRONGTYPE …
                > BF.EXISTS text a
                < :0
                > BF.ADD k a
                < :1
                > GET k
                < -WRONGTYPE …
                > SORT k
                < -WRONGTYPE …
                > SET k a
                < +OK
                """);
    }

    @Test
    void writeAbortsAWatchingTransactionButPublishesNoEvent() {
        try (var node = TestServers.start("--notify-keyspace-events", "KA")) {
            transcriptWith(node, """
                    s> SUBSCRIBE __keyspace@0__:k
                    s< [$subscribe, $__keyspace@0__:k, :1]
                    > WATCH k
                    < +OK
                    b> BF.ADD k a
                    b< :1
                    > MULTI
                    < +OK
                    > EXEC
                    < $nil
                    > DEL k
                    < :1
                    s< [$message, $__keyspace@0__:k, $del]
                    """);
        }
    }

    @Test
    void filterThatExceedsMaxmemoryIsNotAllocated() {
        try (var node = TestServers.start("--maxmemory", "20mb")) {
            transcriptWith(node, """
                    > BF.RESERVE k 0.01 100000000
                    < -OOM …
                    > BF.INSERT k CAPACITY 1 EXPANSION 32768 ITEMS a b
                    < [:1, :1]
                    > BF.INSERT small CAPACITY 1000 EXPANSION 32768 ITEMS a
                    < [:1]
                    > EVAL "for i = 1, 2000 do redis.call('BF.ADD', KEYS[1], i) end" 1 small
                    < -OOM …
                    > BF.INFO small FILTERS
                    < [:1]
                    > BF.ADD small a
                    < :0
                    """);
        }
    }

    /// When the node is closed, its journal is replayed in a node with the default directives.
    @Test
    void directivesApplyToNewFiltersButNotToTheirReplay() {
        try (var node = new ModelNode("--bf-initial-size", "7", "--bf-error-rate", "0.001")) {
            node.expect(":1", "BF.ADD", "added", "a");
            node.expect("+OK", "CONFIG", "SET", "bf-expansion-factor", 0);
            node.expect("+OK", "BF.RESERVE", "reserved", 0.5, 1);
            node.expect(
                    "[:1, -ERR non scaling filter is full]", "BF.INSERT", "inserted", "CAPACITY", 1, "ITEMS", "a", "b");

            node.expect("[:7]", "BF.INFO", "added", "CAPACITY");
            node.expect("[$nil]", "BF.INFO", "reserved", "EXPANSION");
            node.expect("[$bf-error-rate, $0.001]", "CONFIG", "GET", "bf-error-rate");
        }
    }

    @Test
    void aclCategoryAllowsTheCommands() {
        try (var node = TestServers.start()) {
            transcriptWith(node, """
                    > ACL SETUSER reader on nopass ~* +@bloom -@write
                    < +OK
                    > AUTH reader any
                    < +OK
                    > BF.EXISTS k a
                    < :0
                    > BF.ADD k a
                    < -NOPERM …
                    """);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"RESP2", "RESP3"})
    void jedisBloomFilterApiWorks(RedisProtocol protocol) {
        try (var node = TestServers.start();
                var jedis = RedisClient.builder()
                        .hostAndPort("127.0.0.1", node.port())
                        .clientConfig(DefaultJedisClientConfig.builder()
                                .protocol(protocol)
                                .build())
                        .build()) {
            assertEquals(
                    "OK",
                    jedis.bfReserve(
                            "k",
                            0.01,
                            1_000_000,
                            BFReserveParams.reserveParams().expansion(4)));
            assertTrue(jedis.bfAdd("k", "a"));
            assertEquals(List.of(false, true), jedis.bfMAdd("k", "a", "b"));
            assertEquals(
                    List.of(true),
                    jedis.bfInsert("k", BFInsertParams.insertParams().noCreate(), "c"));
            assertFalse(jedis.bfExists("k", "d"));
            assertEquals(3, jedis.bfCard("k"));
            assertEquals(4L, jedis.bfInfo("k").get("Expansion rate"));

            for (var chunk = jedis.bfScanDump("k", 0);
                    chunk.getKey() != 0;
                    chunk = jedis.bfScanDump("k", chunk.getKey())) {
                assertEquals("OK", jedis.bfLoadChunk("copy", chunk.getKey(), chunk.getValue()));
            }

            assertEquals(List.of(true, true, false), jedis.bfMExists("copy", "a", "c", "d"));
            assertArrayEquals(jedis.dump("k"), jedis.dump("copy"));
        }
    }
}
