package io.redpoll.chaos.container;

import static io.redpoll.testing.Need.DOCKER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Tier;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A container with a memory limit and no other settings, full of data. It refuses writes or evicts keys, and is not
/// killed by the kernel.
@Needs(DOCKER)
@Rotates
class FullContainerTest {
    private static final int CLIENTS = 100;
    private static final int BATCH = 50;
    private static final int VALUE_BYTES_MAX = 8000;

    static List<Integer> limitsMib() {
        return Tier.current() == Tier.FULL ? List.of(256, 512, 1024) : List.of(256);
    }

    @ParameterizedTest
    @MethodSource("limitsMib")
    void fullNodeIsNotOomKilled(int limitMib) throws Exception {
        try (var master = start(limitMib)) {
            master.awaitServer("secret");
            int keys = fill(master);

            try (var client = master.client("secret")) {
                assertEquals("+OK", client.ask("CONFIG SET maxmemory-policy allkeys-random"));
            }
            var address = master.host();
            try (var replica = start(limitMib, "--replicaof", address, "6379", "--masterauth", "secret")) {
                overwrite(master, keys);
                Await.untilNothingMissing(Duration.ofMinutes(2), () -> {
                    try (var client = replica.client("secret")) {
                        var state = client.ask("INFO replication");
                        return state.contains("master_link_status:up") ? null : state + replica.log() + master.log();
                    } catch (IOException failed) {
                        return failed + ", " + replica.inspect(".State") + replica.log();
                    }
                });
                replica.assertRuns();
            }
            master.assertRuns();
        }
    }

    /// The raised limit is gone after the restart, so these hashes are loaded as tables, which take more memory.
    @Test
    void nodeRestartsEvenIfItsDataGrowsOnLoading() throws IOException {
        try (var node = start(256)) {
            String keys;
            try (var client = node.awaitServer("secret").client("secret")) {
                assertEquals("+OK", client.ask("CONFIG SET hash-max-listpack-entries 1000"));
                for (int i = 0; i < 1000; i++) {
                    client.ask("HSET s " + i + " " + "v".repeat(10));
                }
                int copies = 0;
                while (client.ask("COPY s " + copies).equals(":1")) {
                    copies++;
                }
                keys = client.ask("DBSIZE");
                assertEquals("+OK", client.ask("SAVE"));
            }

            Docker.output("restart", node.id());

            try (var client = node.awaitServer("secret").client("secret")) {
                assertEquals(keys, client.ask("DBSIZE"));
                assertTrue(client.infoNumber("allocator_swapped") > 0);
                assertEquals(":1000", client.ask("HLEN 0"));
                assertEquals("+OK", client.ask("FLUSHALL"));
                Await.until("writes are accepted", () -> client.ask("SET k v").equals("+OK"));
            }
        }
    }

    /// The first deletion makes seven of eight chunks one byte shorter, so that they fit a smaller size class. If they
    /// moved there, their gaps would take the room that XADD has reserved for its record.
    @Test
    void nodeIsNotOomKilledIfManyChunksShrink() throws IOException {
        var fill = "local v = ('v'):rep(244) for k = ARGV[1] + 1, ARGV[1] + 50 do for i = 0, 127 do"
                + " redis.call('XADD', 's', k .. '-*', 'f', (i < 127 or k % 8 == 0) and v or v:sub(19)) end"
                + " redis.call('XCLAIM', 's', 'g', 'c', 0, k .. '-127', 'FORCE', 'JUSTID') end return 1";
        int chunks = 9_350;
        try (var node = start(1024, "--stream-node-max-entries", "128", "--stream-node-max-bytes", "64kb");
                var writer = node.awaitServer("secret").client("secret")) {
            writer.ask("XGROUP CREATE s g " + chunks + "-127 MKSTREAM");
            for (int i = 0; i < chunks; i += 50) {
                assertEquals(":1", writer.ask("EVAL \"" + fill + "\" 0 " + i));
            }
            writer.ask("CONFIG SET appendonly yes");
            Await.infoContains(writer, "persistence", "aof_rewrites:1");
            Await.infoContains(writer, "persistence", "aof_rewrite_in_progress:0");

            // Which size is the largest that fits depends on the JVM's memory and on the progress of defragmentation.
            var trim = "XADD s ACKED MAXLEN 0 " + (chunks + 1) + "-0 f ";
            for (int mib = 95; !askOrError(node, "XLEN s").equals(":" + (chunks + 1)); mib -= 5) {
                node.assertRuns();
                assertTrue(mib >= 50, "no large entry was accepted");
                askOrError(node, trim + "x".repeat(mib << 20));
            }
        }
    }

    /// The byte after the large value doubles each buffer. One event loop closes the clients of the other, too.
    @Test
    void nodeIsNotOomKilledByManyUnreadReplies() throws IOException {
        try (var node = start(256, "--io-threads", "2");
                var writer = node.awaitServer("secret").client("secret");
                var sockets = new Sockets(node.host(), 6379)) {
            assertEquals(":1000000", writer.ask("SETRANGE large 999999 x"));
            var readers = logIn(sockets, 1_000);

            for (var reader : readers) {
                Sockets.send(reader, "MGET", "large", "missing");
            }

            readers.forEach(FullContainerTest::awaitReplyOrEnd);
            assertEquals(":1000000", writer.ask("STRLEN large"));
        }
    }

    /// The replies to writes normally wait until the event loop has served all ready clients.
    @Test
    void masterServesABurstOfWritesWithLongReplies() throws IOException {
        try (var master = start(256, "--io-threads", "1").awaitServer("secret");
                var replica = start(256, "--replicaof", master.host(), "6379", "--masterauth", "secret");
                var writer = master.client("secret");
                var sockets = new Sockets(master.host(), 6379)) {
            assertEquals(":60000", writer.ask("SETRANGE large 59999 x"));
            Await.until("the replica follows", () -> writer.ask("WAIT 1 100").equals(":1"));
            var readers = logIn(sockets, 2_000);

            Docker.output("pause", master.id());
            for (var reader : readers) {
                reader.getOutputStream().write(Sockets.latin("INCR count\r\nGET large\r\n"));
            }
            Docker.output("unpause", master.id());

            readers.forEach(FullContainerTest::awaitReplyOrEnd);
            assertEquals("$2000", writer.ask("GET count"));
            assertEquals(0, writer.infoNumber("evicted_clients"));
            replica.assertRuns();
        }
    }

    private static List<Socket> logIn(Sockets sockets, int count) throws IOException {
        var clients = new ArrayList<Socket>();
        for (int i = 0; i < count; i++) {
            var client = sockets.open();
            client.setSoTimeout(60_000);
            Sockets.ask(client, "AUTH", "secret");
            clients.add(client);
        }
        return clients;
    }

    private static void awaitReplyOrEnd(Socket client) {
        try {
            var _ = client.getInputStream().read();
        } catch (IOException closed) {
            // The node may close clients for lack of memory.
        }
    }

    /// The reply on a new connection, or the failure if the node closes it for lack of memory.
    private static String askOrError(Container node, String command) {
        try (var client = node.client("secret")) {
            return client.ask(command);
        } catch (IOException closed) {
            return closed.toString();
        }
    }

    private static Container start(int limitMib, String... command) {
        return Container.start(List.of("--memory", limitMib + "m", "--env", "REDIS_PASSWORD=secret"), command);
    }

    /// Writes until the server refuses further keys.
    ///
    /// @return the number of keys
    private static int fill(Container container) throws IOException {
        try (var client = container.client("secret")) {
            for (int key = 0; ; key += BATCH) {
                client.sendRaw(sets(new Random(key), key));
                for (int i = 0; i < BATCH; i++) {
                    var reply = client.read();
                    if (reply.startsWith("-OOM")) {
                        return key;
                    }
                    assertEquals("+OK", reply, container::log);
                }
            }
        }
    }

    /// Overwrites keys from many clients at once, with values of other lengths, so that the memory becomes fragmented.
    private static void overwrite(Container container, int keys) throws Exception {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var writers = new ArrayList<Callable<Void>>();
            for (int i = 0; i < CLIENTS; i++) {
                var random = new Random(i);
                writers.add(() -> {
                    try (var client = container.client("secret")) {
                        for (int written = 0; written < keys / CLIENTS; written += BATCH) {
                            client.sendRaw(sets(random, random.nextInt(keys)));
                            for (int reply = 0; reply < BATCH; reply++) {
                                assertEquals("+OK", client.read(), container::log);
                            }
                        }
                    }
                    return null;
                });
            }
            for (var writer : threads.invokeAll(writers)) {
                writer.get();
            }
        }
    }

    /// SET commands for a batch of keys.
    private static byte[] sets(Random random, int firstKey) {
        var out = new ByteArrayOutputStream();
        for (int key = firstKey; key < firstKey + BATCH; key++) {
            var name = "key:" + key;
            var value = new byte[random.nextInt(VALUE_BYTES_MAX)];
            out.writeBytes("*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n"
                    .formatted(name.length(), name, value.length)
                    .getBytes(StandardCharsets.US_ASCII));
            out.writeBytes(value);
            out.writeBytes("\r\n".getBytes(StandardCharsets.US_ASCII));
        }
        return out.toByteArray();
    }
}
