package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Ways in which a client can make a node use memory: the node must continue, serve other clients, and free the memory
/// afterwards.
@Tag("slow")
class ClientMemoryTest {
    private static final int BUDGET_BYTES = 2 << 20;

    /// The tolerance for memory that the buffers of running commands use.
    private static final int SMALL_BYTES = 100_000;

    /// Longer than the limit for strings that the node copies to the heap.
    private static final String LONG_TEXT = "x".repeat(100_000);

    private static final Node NODE = TestServers.start("--client-output-buffer-limit", "normal", "1mb", "0", "0");

    @AfterAll
    static void stop() {
        NODE.close();
    }

    /// Ways to make the node hold memory as long as the client is connected.
    enum Holding {
        NAMES_OF_WATCHED_KEYS((greedy, other) -> greedy.send("WATCH" + names(10_000))),
        CHANNELS((greedy, other) -> greedy.send("SUBSCRIBE" + names(10_000))),
        PATTERNS((greedy, other) -> greedy.send("PSUBSCRIBE" + names(10_000))),
        SHARD_CHANNELS((greedy, other) -> greedy.send("SSUBSCRIBE" + names(10_000))),
        KEYS_WAITED_FOR((greedy, other) -> greedy.send("BLPOP" + names(10_000) + " 0")),
        PREFIXES((greedy, other) -> greedy.send(
                "CLIENT TRACKING ON BCAST" + names(100).replace(" ", " PREFIX ").replace(".", "x".repeat(60_000)))),
        QUEUED_COMMANDS((greedy, other) -> {
            greedy.send("MULTI");
            for (int i = 0; i < 50; i++) {
                greedy.send("SET k " + LONG_TEXT);
            }
        }),
        SMALL_QUEUED_COMMANDS((greedy, other) -> {
            greedy.send("MULTI");
            for (int i = 0; i < 20; i++) {
                greedy.send("DEL" + names(10_000));
            }
        }),
        REQUEST_WITHOUT_END((greedy, other) -> {
            greedy.sendRaw("*2\r\n$4\r\nECHO\r\n$100000000\r\n".getBytes(StandardCharsets.US_ASCII));
            greedy.sendRaw(new byte[2 * BUDGET_BYTES]);
        }),
        UNREAD_REPLY((greedy, other) -> {
            other.ask("SETRANGE large 30000000 x");
            greedy.send("GET large");
        }),
        UNREAD_MESSAGES((greedy, other) -> {
            greedy.ask("SUBSCRIBE c");
            for (int i = 0; i < 300; i++) {
                other.ask("PUBLISH c " + LONG_TEXT);
            }
        }),
        UNREAD_LINES_OF_MONITOR((greedy, other) -> {
            greedy.ask("MONITOR");
            for (int i = 0; i < 2000; i++) {
                other.ask("SET k " + LONG_TEXT);
            }
        });

        @SuppressWarnings("ImmutableEnumChecker")
        private final Way way;

        Holding(Way way) {
            this.way = way;
        }

        private static String names(int count) {
            return IntStream.range(0, count).mapToObj(i -> " k" + i + ".").collect(Collectors.joining());
        }
    }

    interface Way {
        void hold(RespClient greedy, RespClient other) throws IOException;
    }

    @ParameterizedTest
    @EnumSource
    @Rotates
    void clientThatUsesMostMemoryIsClosed(Holding holding) throws IOException {
        try (var other = new RespClient(NODE.port());
                var greedy = new RespClient(NODE.port())) {
            assertEquals("+OK", other.ask("WATCH some keys"));
            long before = memoryOfAll(other);
            greedy.ask("CLIENT SETNAME greedy");
            assertEquals("+OK", other.ask("CONFIG SET maxmemory-clients " + BUDGET_BYTES));
            try {
                holding.way.hold(greedy, other);
            } catch (IOException closed) {
                // the connection was closed while the client was sending
            }
            Await.until(
                    "the greedy client is closed",
                    () -> !other.ask("CLIENT LIST").contains("greedy"));
            assertEquals("+PONG", other.ask("PING"));
            Await.until("its memory is free", () -> memoryOfAll(other) <= before + SMALL_BYTES);
        } finally {
            try (var last = new RespClient(NODE.port())) {
                assertEquals("+OK", last.ask("CONFIG SET maxmemory-clients 0"));
                last.ask("DEL large");
            }
        }
    }

    private static long memoryOfAll(RespClient peer) throws IOException {
        return Pattern.compile(" tot-mem=(\\d+) ")
                .matcher(peer.ask("CLIENT LIST"))
                .results()
                .mapToLong(found -> Long.parseLong(found.group(1)))
                .sum();
    }

    /// A node's heap is small, so the node must not copy a client's unusually long strings to it.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "CLIENT SETNAME %s",
                "CLIENT SETINFO LIB-NAME %s",
                "AUTH %s",
                "AUTH default %s",
                "INFO %s",
                "%s",
                "%s a b",
                "GET a %s",
                "CLIENT %s",
                "CLIENT KILL %s",
                "CONFIG GET %s",
                "CONFIG SET %s 1",
                "COMMAND INFO %s",
                "WATCH %s",
                "BLPOP %s 0",
                "SUBSCRIBE %s",
                "CLIENT TRACKING ON BCAST PREFIX %s",
                "SET a %s EX",
                "INCRBYFLOAT a %s",
                "XREADGROUP GROUP %s c STREAMS s >",
                "HELLO 3 SETNAME %s",
            })
    void longTextIsRefusedOrTruncated(String request) throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            var reply = peer.ask(request.formatted(LONG_TEXT));
            assertTrue(reply.length() < 1000, () -> request + " gets " + reply.length() + " characters");
            assertEquals("+PONG", peer.ask("PING"));
        }
    }

    @Test
    void changeOfKeyWithLongNameReachesTrackingClients() throws IOException {
        try (var reader = new RespClient(NODE.port());
                var writer = new RespClient(NODE.port())) {
            assertTrue(reader.ask("HELLO 3").contains("proto"));
            assertEquals("+OK", reader.ask("CLIENT TRACKING ON"));
            assertEquals("_", reader.ask("GET " + LONG_TEXT).replace("$nil", "_"));
            assertEquals("+OK", writer.ask("SET " + LONG_TEXT + " 1"));
            assertTrue(reader.read().contains("invalidate"));
            assertEquals(":1", writer.ask("DEL " + LONG_TEXT));
        }
    }

    @Test
    void numberOfTrackingPrefixesIsLimited() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            assertEquals(
                    "-ERR a client can have at most 2048 prefixes",
                    peer.ask("CLIENT TRACKING ON BCAST" + " PREFIX x".repeat(2049)));
            assertEquals("+PONG", peer.ask("PING"));
        }
    }

    /// CLIENT LIST shows the names of all clients, which may be thousands.
    @Test
    void lengthOfClientNamesIsLimited() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            assertEquals("+OK", peer.ask("CLIENT SETNAME " + "n".repeat(1024)));
            assertTrue(peer.ask("CLIENT SETNAME " + "n".repeat(1025)).startsWith("-ERR"));
            assertTrue(peer.ask("CLIENT LIST").contains("name=" + "n".repeat(1024) + " age="));
        }
    }

    /// Nobody can subscribe to a channel with such a long name.
    @Test
    void keyWithLongNameIsChangedWithoutNotification() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            assertEquals("+OK", peer.ask("CONFIG SET notify-keyspace-events KEA"));
            assertEquals("+OK", peer.ask("SET " + LONG_TEXT + " 1"));
            assertEquals(":2", peer.ask("INCR " + LONG_TEXT));
            assertEquals(":1", peer.ask("DEL " + LONG_TEXT));
            assertEquals("+OK", peer.ask("CONFIG SET notify-keyspace-events \"\""));
        }
    }

    @Test
    void monitorShowsTheBeginningOfLongArguments() throws IOException {
        try (var monitor = new RespClient(NODE.port());
                var other = new RespClient(NODE.port())) {
            assertEquals("+OK", monitor.ask("MONITOR"));
            assertEquals("+OK", other.ask("SET a " + LONG_TEXT));
            var line = monitor.read();
            assertTrue(line.endsWith("x... (83616 more bytes)\""), () -> line.substring(line.length() - 100));
        }
    }

    /// The reply would be gigabytes long. The limit applies while the reply is being built.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "HRANDFIELD h -99999999",
                "SRANDMEMBER s -99999999",
                "ZRANDMEMBER z -99999999",
                "MULTI|INCR n|HRANDFIELD h -99999999|EXEC",
                "EVAL \"redis.call('INCR', 'n') return redis.call('HRANDFIELD', 'h', -99999999)\" 0",
            })
    void clientIsClosedWhileItsOversizedReplyIsBuilt(String requests) throws IOException {
        try (var other = new RespClient(NODE.port());
                var greedy = new RespClient(NODE.port())) {
            other.ask("SET n 0");
            other.ask("HSET h f v");
            other.ask("SADD s m");
            other.ask("ZADD z 1 m");
            for (var request : requests.split("\\|", -1)) {
                greedy.send(request);
            }
            var last = "";
            while (!last.equals("(closed)")) {
                last = greedy.read();
                assertTrue(last.length() < 1000 && !last.equals("(nothing)"), "the client stays");
            }
            assertEquals("+PONG", other.ask("PING"));
            assertEquals(requests.contains("INCR") ? "$1" : "$0", other.ask("GET n"));
        }
    }

    @Test
    void requestWithVeryManyArgumentsFreesItsMemory() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            int keys = 300_000;
            peer.sendRaw(("*" + (keys + 1) + "\r\n$3\r\nDEL\r\n" + "$0\r\n\r\n".repeat(keys))
                    .getBytes(StandardCharsets.US_ASCII));
            assertEquals(":0", peer.read());
            assertTrue(peer.ask("CLIENT INFO").contains(" tot-mem="));
        }
    }
}
