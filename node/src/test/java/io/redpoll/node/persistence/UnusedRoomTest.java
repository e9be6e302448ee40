package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A load chooses other chunks and encodings than its master. If they kept the room of removed elements, a replay
/// could need hundreds of times as much memory.
class UnusedRoomTest {
    private static final String LONG = "x".repeat(8_176);

    @ParameterizedTest
    @ValueSource(strings = {"LPOP l;RPOP l", "LSET l 0 c;LSET l -1 d", "LREM l 0 LONG", "LTRIM l 1 -2"})
    void chunksOfAListShrink(String removals) throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            var element = "x".repeat(8_000);
            var filler = "y".repeat(100);
            client.ask(String.join(" ", "RPUSH l", element, filler, filler, element));
            for (var command : removals.replace("LONG", element).split(";", -1)) {
                client.ask(command);
            }

            assertUsesAtMost(1_000, client, "l");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void smallChunksMergeWhenTheElementsBetweenThemAreGone(boolean areReplaced) throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            for (int i = 0; i < 200; i++) {
                client.ask("RPUSH l " + LONG + " 1");
            }
            for (int i = 0; i < 200; i++) {
                client.ask(areReplaced ? "LSET l " + 2 * i + " 2" : "LREM l 1 " + LONG);
            }

            assertUsesAtMost(3_000, client, "l");
        }
    }

    @Test
    void recordWithALongKeyShrinks() throws IOException {
        try (var node = TestServers.start("--hash-max-listpack-value", "10000");
                var client = new RespClient(node.port())) {
            for (int i = 0; i < 100; i++) {
                client.ask("HSET " + LONG + " " + i + " " + LONG);
            }
            for (int i = 1; i < 100; i++) {
                client.ask("HDEL " + LONG + " " + i);
            }

            assertUsesAtMost(5 * LONG.length(), client, LONG);
        }
    }

    private static void assertUsesAtMost(int bytes, RespClient client, String key) throws IOException {
        var usage = client.ask("MEMORY USAGE " + key + " SAMPLES 0");
        assertTrue(Long.parseLong(usage.substring(1)) <= bytes, usage);
    }
}
