package io.redpoll.node.differential;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Streams with consumer groups move between a node and real servers in the RDB format.
@Needs(REAL_SERVER)
class StreamFormatsTest {
    private static final int TIMEOUT_MS = 20_000;
    private static final String DESCRIBE = "XINFO STREAM s FULL";

    @TempDir
    Path directory;

    @Test
    void releasedEntriesMoveFromRedisAndBack() throws IOException {
        String described;
        try (var redis = RealServer.REDIS.start(directory, "--save", "");
                var client = new RespClient(redis.port())) {
            addPendingEntries(client);
            client.ask("XNACK s g FAIL IDS 2 3 1");
            described = client.ask(DESCRIBE);
            assertEquals("+OK", client.ask("SAVE"));
        }
        try (var node = TestServers.start("--dir", directory.toString(), "--dialect", "redis");
                var client = new RespClient(node.port())) {
            assertEquals(described, client.ask(DESCRIBE));
            assertEquals("+OK", client.ask("SAVE"));
        }
        try (var redis = RealServer.REDIS.start(directory, "--save", "");
                var client = new RespClient(redis.port())) {
            assertEquals(described, client.ask(DESCRIBE));
            assertEquals(
                    "3-0",
                    client.ask("XREADGROUP GROUP g d COUNT 1 CLAIM 1000000 STREAMS s >")
                            .replaceAll(".*\\$(\\d-0).*", "$1"));
        }
    }

    @Test
    void streamOfRedisThatUsesNothingNewMovesOnToValkey() throws IOException {
        try (var redis = RealServer.REDIS.start(directory, "--save", "");
                var valkey = RealServer.VALKEY.start(directory, "--save", "");
                var node = TestServers.start();
                var redisClient = RespClient.latin1(redis.port(), TIMEOUT_MS);
                var valkeyClient = RespClient.latin1(valkey.port(), TIMEOUT_MS);
                var client = RespClient.latin1(node.port(), TIMEOUT_MS)) {
            addPendingEntries(redisClient);
            copyStream(redisClient, client);
            copyStream(client, valkeyClient);

            assertEquals(redisClient.ask("XPENDING s g"), valkeyClient.ask("XPENDING s g"));
        }
    }

    @ParameterizedTest
    @EnumSource
    void fileWithActiveTimesIsReadByTheNodeAndByRealServers(RealServer server) throws IOException {
        String described;
        try (var node = TestServers.start("--dir", directory.toString());
                var client = new RespClient(node.port())) {
            addPendingEntries(client);
            client.ask("COPY s copy");
            described = client.ask(DESCRIBE);
            assertEquals("+OK", client.ask("SAVE"));
        }
        try (var node = TestServers.start("--dir", directory.toString());
                var real = server.start(directory, "--save", "");
                var client = RespClient.latin1(node.port(), TIMEOUT_MS);
                var realClient = RespClient.latin1(real.port(), TIMEOUT_MS)) {
            assertEquals(described, client.ask(DESCRIBE));
            assertEquals(":2", realClient.ask("DBSIZE"));
            copyStream(client, realClient);
            assertEquals(client.ask("XPENDING s g"), realClient.ask("XPENDING s g"));
        }
    }

    @Test
    void olderFormatGivesReleasedEntriesToTheConsumerWithTheEmptyName() throws IOException {
        try (var valkey = RealServer.VALKEY.start(directory, "--save", "");
                var node = TestServers.start("--rdb-version", "80");
                var valkeyClient = RespClient.latin1(valkey.port(), TIMEOUT_MS);
                var client = RespClient.latin1(node.port(), TIMEOUT_MS)) {
            addPendingEntries(client);
            client.ask("XNACK s g FAIL IDS 2 3 1");
            copyStream(client, valkeyClient);
            assertEquals("[:3, $1-0, $3-0, [[$, $2], [$c, $1]]]", valkeyClient.ask("XPENDING s g"));

            client.askReply("XCLAIM", "s", "g", "", "0", "2");
            copyStream(client, valkeyClient);
            assertEquals("[:3, $1-0, $3-0, [[$, $3]]]", valkeyClient.ask("XPENDING s g"));
            assertEquals("[$0-0, [$1-0, $3-0], []]", valkeyClient.ask("XAUTOCLAIM s g d 1000000 0 JUSTID"));
        }
    }

    private static void addPendingEntries(RespClient client) throws IOException {
        for (var command : List.of(
                "XADD s 1 a b",
                "XADD s 2 a b",
                "XADD s 3 a b",
                "XGROUP CREATE s g 0",
                "XREADGROUP GROUP g c STREAMS s >",
                "XGROUP CREATECONSUMER s g never-active")) {
            assertFalse(client.ask(command).startsWith("-"), command);
        }
    }

    private static void copyStream(RespClient source, RespClient target) throws IOException {
        var payload = source.askReply("DUMP", "s").text();
        assertEquals(
                "OK", target.askReply("RESTORE", "s", "0", payload, "REPLACE").text());
    }
}
