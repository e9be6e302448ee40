package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.store.Hashes;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests RDB files written by Redis 8.6.3 and Valkey 9.1.2, with a key of every type, and the files that we write for
/// other servers (`rdb-version`).
class FilesOfOtherServersTest {
    private static final String TIMES = "[:4102444800000, :-1]";

    @TempDir
    Path directory;

    private Node start(String... directives) throws IOException {
        return TestServers.start(Disk.system(), directory, error -> {}, directives);
    }

    private void install(String server) throws IOException {
        try (var file = getClass().getResourceAsStream("/" + server + "/dump.rdb")) {
            Files.write(
                    directory.resolve("dump.rdb"), Objects.requireNonNull(file).readAllBytes());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis-8.6", "valkey-9.1"})
    void everyTypeIsLoaded(String server) throws IOException {
        install(server);
        try (var node = start();
                var client = new RespClient(node.port())) {
            assertData(client);
            assertEquals(TIMES, client.ask("HPEXPIRETIME timed FIELDS 2 a b"));
            assertEquals(TIMES, client.ask("HPEXPIRETIME timed-table FIELDS 2 a b"));
        }
    }

    @Test
    void onlyTheFileOfAnotherServerIsKept() throws IOException {
        install("redis-8.6");
        var original = Files.readAllBytes(directory.resolve("dump.rdb"));
        for (int start = 0; start < 2; start++) {
            try (var node = start();
                    var client = new RespClient(node.port())) {
                assertEquals("+OK", client.ask("SAVE"));
            }
            assertArrayEquals(original, Files.readAllBytes(directory.resolve("before-redpoll/dump.rdb")));
        }
    }

    @Test
    void logOfAnotherServerIsKeptEvenIfAppendOnlyIsOff() throws IOException {
        var log = Files.createDirectory(directory.resolve("appendonlydir"));
        var write = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n";
        Files.writeString(log.resolve("appendonly.aof.1.incr.aof"), write);
        Files.writeString(log.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.incr.aof seq 1 type i\n");

        start().close();

        assertEquals(
                write, Files.readString(directory.resolve("before-redpoll/appendonlydir/appendonly.aof.1.incr.aof")));
    }

    @Test
    void valkeyFieldExpiryAboveTheMaximumIsClamped() throws IOException {
        var file = new StringBuilder();
        var words = List.of("HSETEX", "h", "PXAT", Long.toString(1L << 62), "FIELDS", "1", "f", "v");
        words.forEach(word -> file.append("$%d\r\n%s\r\n".formatted(word.length(), word)));
        Files.writeString(directory.resolve("appendonly.aof"), "*" + words.size() + "\r\n" + file);

        try (var node = start("--appendonly", "yes");
                var client = new RespClient(node.port())) {
            assertEquals("[:" + Hashes.FIELD_EXPIRY_MS_MAX + "]", client.ask("HPEXPIRETIME h FIELDS 1 f"));
        }
    }

    private static void assertData(RespClient client) throws IOException {
        assertEquals("$value", client.ask("GET string"));
        assertEquals("$-12345", client.ask("GET number"));
        assertEquals(":4102444800000", client.ask("PEXPIRETIME expires"));
        assertEquals("[$a, $1, $" + "b".repeat(30) + "]", client.ask("LRANGE list 0 -1"));
        assertEquals("[:1, :1, :0]", client.ask("SMISMEMBER set a b c"));
        assertEquals("[:1, :1, :0]", client.ask("SMISMEMBER numbers 1 70000 2"));
        assertEquals("[$v, $12]", client.ask("HMGET hash f g"));
        assertEquals("[$v]", client.ask("HMGET table f"));
        assertEquals("[$1, $2]", client.ask("HMGET timed a b"));
        assertEquals("[$1, $2]", client.ask("HMGET timed-table a b"));
        assertEquals("[$a, $1, $b, $2.5, $c, $inf]", client.ask("ZRANGE sorted 0 -1 WITHSCORES"));
        assertEquals("[[$1-1, [$f, $v]], [$2-1, [$f, $w]]]", client.ask("XRANGE stream - 2-1"));
        assertEquals("[:1, $1-1, $1-1, [[$c, $1]]]", client.ask("XPENDING stream g"));
        assertEquals("+OK", client.ask("SELECT 2"));
        assertEquals("$2", client.ask("GET in-two"));
        assertEquals("+OK", client.ask("SELECT 0"));
    }

    @ParameterizedTest
    @CsvSource({"auto,REDIS0010", "12,REDIS0012", "14,REDIS0014", "80,VALKEY080"})
    void newerRdbVersionKeepsFieldTtls(String version, String header) throws IOException {
        install("redis-8.6");
        try (var node = start("--rdb-version", version);
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("SAVE"));
        }
        assertEquals(header, header());
        try (var node = start();
                var client = new RespClient(node.port())) {
            assertData(client);
            assertEquals(TIMES, client.ask("HPEXPIRETIME timed FIELDS 2 a b"));
        }
    }

    /// Fields that have expired must not come back.
    @ParameterizedTest
    @CsvSource({"10,REDIS0010", "11,REDIS0011"})
    void olderRdbVersionDropsFieldTtls(String version, String header) throws IOException {
        install("redis-8.6");
        try (var node = start("--rdb-version", version);
                var client = new RespClient(node.port())) {
            assertTrue(client.ask("DUMP timed").startsWith("-ERR The hash has fields that expire"));
            assertEquals(":1", client.ask("HSET timed c 3"));
            assertEquals("[:1]", client.ask("HPEXPIRE timed 1 FIELDS 1 c"));
            Await.until(
                    "the field has expired", () -> client.ask("HGET timed c").equals("$nil"));
            assertEquals("+OK", client.ask("SAVE"));
        }
        assertEquals(header, header());
        try (var node = start();
                var client = new RespClient(node.port())) {
            assertData(client);
            assertEquals("[:-1, :-1, :-2]", client.ask("HPEXPIRETIME timed FIELDS 3 a b c"));
        }
    }

    @Test
    @Needs(REAL_SERVER)
    void realRedisLoadsOurRdbVersion10() throws IOException {
        install("redis-8.6");
        try (var node = start("--rdb-version", "10");
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("SAVE"));
        }
        try (var redis = new RedisServer(directory);
                var client = new RespClient(redis.port())) {
            assertData(client);
        }
    }

    private String header() throws IOException {
        return new String(Files.readAllBytes(directory.resolve("dump.rdb")), 0, 9, StandardCharsets.US_ASCII);
    }
}
