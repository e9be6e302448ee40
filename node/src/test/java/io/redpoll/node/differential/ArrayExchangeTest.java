package io.redpoll.node.differential;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.node.journal.Disk;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Arrays go from Redis to a node and back, in RDB files and in the payloads of DUMP.
@Needs(REAL_SERVER)
class ArrayExchangeTest {
    private static final int TIMEOUT_MS = 30_000;

    /// Redis saves them as strings, short strings, integers and doubles.
    private static final String VALUES =
            "\"\" a -0 12 -4000000000 9223372036854775807 1.5 -3.0 -0.0 0.1 " + "x".repeat(99);

    @TempDir
    Path directory;

    @Test
    void fileGoesBothWays() throws IOException {
        String content;
        try (var redis = RealServer.REDIS.start(directory);
                var client = new RespClient(redis.port())) {
            content = create(client);
            assertEquals("+OK", client.ask("SAVE"));
        }
        try (var node = TestServers.start(Disk.system(), directory, _ -> {});
                var client = new RespClient(node.port())) {
            assertEquals(content, read(client, "array"));
            assertEquals("+OK", client.ask("RENAME array renamed"));
            assertEquals("+OK", client.ask("SAVE"));
        }
        try (var redis = RealServer.REDIS.start(directory);
                var client = new RespClient(redis.port())) {
            assertEquals(content, read(client, "renamed"));
        }
    }

    @Test
    void payloadGoesBothWays() throws IOException {
        try (var redis = RealServer.REDIS.start(directory);
                var node = TestServers.start();
                var atRedis = RespClient.latin1(redis.port(), TIMEOUT_MS);
                var atNode = RespClient.latin1(node.port(), TIMEOUT_MS)) {
            var content = create(atRedis);

            atNode.askReply(
                    "RESTORE", "there", "0", atRedis.askReply("DUMP", "array").text());
            atRedis.askReply(
                    "RESTORE", "back", "0", atNode.askReply("DUMP", "there").text());

            assertEquals(content, read(atNode, "there"));
            assertEquals(content, read(atRedis, "back"));
        }
    }

    private static String create(RespClient client) throws IOException {
        assertEquals(":10", client.ask("ARINSERT array " + VALUES));
        assertEquals(":11", client.ask("ARSET array 18446744073709551604 " + VALUES));
        return read(client, "array");
    }

    private static String read(RespClient client, String key) throws IOException {
        return client.ask("ARSCAN " + key + " 0 18446744073709551614") + client.ask("ARNEXT " + key);
    }
}
