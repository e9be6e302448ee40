package io.redpoll.node.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.util.HashSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Keyspace events that take long to compare with all patterns, on a node with one event loop.
class ManyPatternsTest {
    private static final String KEY = "k".repeat(60_000);

    /// One event of [#KEY] then takes many seconds, unless the patterns are removed meanwhile.
    private static final int VERY_MANY = 50_000;

    private final Node node = TestServers.start("--io-threads", "1", "--enable-debug-command", "yes");
    private RespClient client;
    private RespClient listener;
    private RespClient patterns;

    @BeforeEach
    void connect() throws IOException {
        client = new RespClient(node.port());
        listener = new RespClient(node.port());
        patterns = new RespClient(node.port());
        listener.ask("PSUBSCRIBE __key*");
        client.ask("DEBUG SET-ACTIVE-EXPIRE 0");
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        listener.close();
        patterns.close();
        node.close();
    }

    private void subscribe(int count, String events) throws IOException {
        patterns.send(
                IntStream.range(0, count).mapToObj(i -> " *x" + i).collect(Collectors.joining("", "PSUBSCRIBE", "")));
        for (int i = 0; i < count; i++) {
            patterns.skipReply();
        }
        client.ask("CONFIG SET notify-keyspace-events " + events);
    }

    /// Checks that the key's slot is served before its events arrive, and that a later message follows them.
    private void assertServedBefore(String... events) throws IOException {
        assertEquals(":0", client.ask("EXISTS " + KEY));
        assertEquals(":1", client.ask("PUBLISH __key later"));
        assertEquals("[$pong, $]", listener.ask("PING").replace(KEY, "key"));
        patterns.close();
        for (var event : events) {
            assertTrue(listener.read().endsWith("$" + event + "]"), event);
        }
        assertTrue(listener.read().endsWith("$later]"));
    }

    @Test
    void messagesOfTheMasterDoNotStopTheReplication() throws IOException {
        try (var master = TestServers.start();
                var writer = new RespClient(master.port())) {
            client.ask("REPLICAOF 127.0.0.1 " + master.port());
            Await.infoContains(client, "replication", "master_link_status:up");
            subscribe(VERY_MANY, "K");

            for (int i = 0; i < 20; i++) {
                writer.ask("PUBLISH " + KEY + " message");
                writer.ask("INCR count");
                var count = "$" + (i + 1);
                Await.until("the write arrives", () -> client.ask("GET count").equals(count));
            }

            assertEquals(":" + (VERY_MANY + 1), client.ask("PUBSUB NUMPAT"));
        }
    }

    /// Each message takes some milliseconds, so all together would take minutes.
    @Test
    void manyShortMessagesOfTheMasterDoNotStopTheReplication() throws IOException {
        int count = 40_000;
        try (var master = TestServers.start();
                var writer = new RespClient(master.port())) {
            client.ask("REPLICAOF 127.0.0.1 " + master.port());
            Await.infoContains(client, "replication", "master_link_status:up");
            subscribe(VERY_MANY, "K");

            for (int i = 0; i < count; i++) {
                writer.ask("PUBLISH channel message");
            }
            writer.ask("SET key value");

            Await.until("the write arrives", () -> client.ask("GET key").equals("$value"));
        }
    }

    @Test
    void blockingCommandDoesNotWaitForItsKeyspaceEvents() throws IOException {
        client.ask("RPUSH " + KEY + " element");
        subscribe(VERY_MANY, "Klg");
        assertTrue(client.ask("BLPOP " + KEY + " 0").endsWith("$element]"));
        assertServedBefore("lpop", "del");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void expiryDoesNotWaitForItsEvent(boolean isActive) throws Exception {
        client.ask("SET " + KEY + " v PX 1");
        subscribe(VERY_MANY, "Kx");
        client.ask("DEBUG SET-ACTIVE-EXPIRE " + (isActive ? 1 : 0));
        var probe = isActive ? "DBSIZE" : "EXISTS " + KEY;
        Await.until("expired", () -> client.ask(probe).equals(":0"));
        assertServedBefore("expired");
    }

    @Test
    void evictionDoesNotWaitForItsEvent() throws Exception {
        client.ask("SET " + KEY + " v");
        subscribe(VERY_MANY, "Ke");
        client.ask("CONFIG SET maxmemory-policy allkeys-lru maxmemory 1");
        Await.until("evicted", () -> client.ask("EXISTS " + KEY).equals(":0"));
        assertServedBefore("evicted");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Rotates
    void keyRemovalPausesForQueuedEventsAndLosesNone(boolean evicts) throws Exception {
        int count = 40;
        for (int i = 0; i < count; i++) {
            client.ask("SET {slot}" + KEY + i + (evicts ? " v" : " v PX 1"));
        }
        subscribe(VERY_MANY, "Kxe");
        client.ask("CONFIG SET maxmemory-policy allkeys-lru maxmemory " + (evicts ? 1 : 0));
        client.ask("DEBUG SET-ACTIVE-EXPIRE 1");
        Await.until("begun", () -> !client.ask("DBSIZE").equals(":" + count));
        assertEquals("$nil", client.ask("GET {slot}"));
        assertTrue(client.infoNumber("expired_keys") + client.infoNumber("evicted_keys") < count);
        patterns.close();
        var events = new HashSet<String>();
        for (int i = 0; i < count; i++) {
            assertTrue(events.add(listener.read()));
        }
    }
}
