package io.redpoll.node.journal;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalConfigs;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that redis-server reads our files, and that we read its files. Runs only if redis-server is installed.
@Needs(REAL_SERVER)
class AofWithRedisTest {
    @TempDir
    Path directory;

    private JournalConfig config() {
        return JournalConfigs.in(directory).appendOnly().build();
    }

    @Test
    void redisLoadsOurLogAndWeLoadItsAppends() throws Exception {
        long end;
        try (var node = new AofNode(Disk.system(), config(), true)) {
            node.journal.beginEpoch(1, "x".repeat(128));
            for (int i = 0; i < 1000; i++) {
                node.set(i % 3, "key " + i, "value " + i);
            }
            var rewrite = node.beginRewrite();
            node.set(0, "key 0", "after");
            rewrite.commit();
            node.append(0, Frame.FLAG_NOOP, "nothing");
            node.setBoth(1, "one", 2, "other", "both");
            node.journal.beginEpoch(2, "ü %+=");
            node.set(0, "large", "L".repeat(300_000));
            end = node.journal.end();
        }
        try (var node = new AofNode(Disk.system(), config(), true)) {
            assertEquals(end, node.loaded.endPosition());
            assertEquals(1003, node.keys.size());
            assertEquals(2, node.loaded.epochHistory().epoch());
        }
        try (var redis = new Redis(directory, "--aof-use-rdb-preamble", "no")) {
            assertEquals("after", redis.call("GET", "key 0"));
            assertEquals("300000", redis.call("STRLEN", "large"));
            assertEquals("OK", redis.call("SELECT", "2"));
            assertEquals("value 998", redis.call("GET", "key 998"));
            assertEquals("both", redis.call("GET", "other"));
            assertEquals("OK", redis.call("SELECT", "1"));
            assertEquals("both", redis.call("GET", "one"));
            assertEquals("OK", redis.call("SET", "from redis", "yes"));
        }
        try (var node = new AofNode(Disk.system(), config(), true)) {
            assertEquals("yes", node.keys.get("1/from redis"));
            assertTrue(node.loaded.wasExternallyEdited(), "others know nothing of what redis added");
            node.set(1, "from us", "too");
        }
        try (var redis = new Redis(directory, "--aof-use-rdb-preamble", "no")) {
            assertEquals("OK", redis.call("SELECT", "1"));
            assertEquals("too", redis.call("GET", "from us"));
        }
    }

    @Test
    void logRewrittenByRedisIsLoaded() throws Exception {
        try (var redis = new Redis(directory, "--aof-use-rdb-preamble", "no", "--aof-timestamp-enabled", "yes")) {
            redis.call("SET", "a", "1");
            redis.call("SELECT", "5");
            redis.call("SET", "b", "2");
            redis.call("BGREWRITEAOF");
            var rewritten = directory.resolve("appendonlydir/appendonly.aof.2.base.aof");
            Await.until("the rewritten file", () -> Files.exists(rewritten));
            redis.call("SET", "c", "3");
        }
        var commands = new ArrayList<String>();
        var loaded = AofNode.load(Disk.system(), config(), commands);
        assertEquals(List.of("0: SET a 1", "5: SET b 2", "5: SET c 3"), commands);
        assertTrue(loaded.hasFiles());
        assertTrue(loaded.wasExternallyEdited());
        assertFalse(loaded.warnings().isEmpty());
    }

    /// A separate redis-server, which is stopped at the end, and a connection to it.
    private static final class Redis implements AutoCloseable {
        private final Process process;
        private final RespClient client;

        Redis(Path directory, String... more) throws IOException {
            int port = Ports.take();
            var line = new ArrayList<>(List.of("redis-server", "--port", Integer.toString(port), "--bind"));
            line.addAll(List.of("127.0.0.1", "--dir", directory.toString(), "--appendonly", "yes", "--save", ""));
            line.addAll(List.of(more));
            process = new ProcessBuilder(line)
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("redis.log").toFile())
                    .start();
            try {
                var socket = Await.resultOf("a connection to redis-server", () -> connect(port));
                client = new RespClient(socket, StandardCharsets.UTF_8, 20_000);
                Await.until(
                        "redis-server to load its files", () -> !call("PING").startsWith("-LOADING"));
            } catch (Throwable failed) {
                process.destroy();
                throw failed;
            }
        }

        private Socket connect(int port) throws IOException {
            assertTrue(process.isAlive(), "redis-server ended");
            return new Socket(InetAddress.getLoopbackAddress(), port);
        }

        String call(String... words) throws IOException {
            var reply = client.askReply(words);
            return reply.isError() ? reply.toString() : reply.text();
        }

        @Override
        public void close() throws IOException {
            client.close();
            process.destroy();
            process.onExit().orTimeout(20, TimeUnit.SECONDS).join();
        }
    }
}
