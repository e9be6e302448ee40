package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.config.EffectOf;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The values in replies about the server, which the comparison with real servers cannot check.
class ServerDialectsTest {
    @Test
    @EffectOf("extended-redis-compatibility")
    void extendedRedisCompatibilityMakesValkeyCallItselfRedis() throws IOException {
        try (var node = TestServers.start("--dialect", "valkey");
                var client = new RespClient(node.port())) {
            assertContains("server_mode:standalone", client.ask("INFO server"));
            assertContains("Valkey ver. 9.1.0", client.ask("LOLWUT"));
            assertEquals("+OK", client.ask("CONFIG SET extended-redis-compatibility yes"));
            assertContains("redis_mode:standalone", client.ask("INFO server"));
            assertContains("Redis ver. 7.2.4", client.ask("LOLWUT"));
            assertContains("[$server, $redis, $version, $7.2.4,", client.ask("HELLO 2"));
        }
    }

    @Test
    void infoShowsAPause() throws IOException {
        try (var node = TestServers.start("--dialect", "valkey");
                var client = new RespClient(node.port())) {
            assertContains("paused_reason:none", client.ask("INFO clients"));
            client.ask("CLIENT PAUSE 600000 WRITE");
            assertContains("paused_reason:client_pause", client.ask("INFO clients"));
            assertContains("paused_actions:write", client.ask("INFO clients"));
            assertTrue(client.infoNumber("paused_timeout_milliseconds") > 300_000);
            client.ask("CLIENT UNPAUSE");
            assertEquals(0, client.infoNumber("paused_timeout_milliseconds"));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            valkey | HSETEX h EX 1000 FIELDS 1 a b | INFO keyspace | keys_with_volatile_items=1
            redis  | HSETEX h EX 1000 FIELDS 1 a b | INFO keyspace | subexpiry=1
            redis  | HOTKEYS START METRICS 1 CPU   | INFO hotkeys  | tracking-active:1
            valkey | CLIENT CAPA redirect          | CLIENT INFO   | capa=r
            valkey | MULTI                         | WATCH a       | not allowed inside a transaction
            redis  | MULTI                         | WATCH a       | WATCH inside MULTI is not allowed
            valkey | ACL SETUSER u db=1            | ACL GETUSER u | $databases, $db=1
            redis  | PING                          | COMMAND DOCS hmset | $deprecated_since, $4.0.0
            common | PING                          | COMMAND GETKEYS xread STREAMS a b 0 | [$a]
            """)
    void replyShowsWhatACommandHasChanged(String dialect, String change, String question, String expected)
            throws IOException {
        try (var node = TestServers.start("--dialect", dialect);
                var client = new RespClient(node.port())) {
            assertFalse(client.ask(change).startsWith("-"));
            assertContains(expected, client.ask(question));
        }
    }

    @Test
    void slowLogNamesTheCallerOfAScript() throws IOException {
        try (var node = TestServers.start("--dialect", "valkey", "--slowlog-log-slower-than", "0");
                var client = new RespClient(node.port())) {
            client.ask("CLIENT SETNAME caller");
            client.ask("EVAL \"return redis.call('ping')\" 0");
            var entry = client.askReply("SLOWLOG", "GET", "2").items().getLast().items();
            assertEquals("[$ping]", entry.get(3).toString());
            assertContains("127.0.0.1:", entry.get(4).text());
            assertEquals("caller", entry.get(5).text());
        }
    }

    @Test
    void timeDoesNotAdvanceInAScript() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            var script = "local first = redis.call('time') for i = 1, 10000 do end return {first, redis.call('time')}";
            var times = client.askReply("EVAL", script, "0").items();
            assertEquals(times.getFirst(), times.getLast());
        }
    }

    private static void assertContains(String expected, String reply) {
        assertTrue(reply.contains(expected), reply);
    }
}
