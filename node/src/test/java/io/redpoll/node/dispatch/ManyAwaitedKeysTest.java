package io.redpoll.node.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Blocked clients whose retries are deferred, because they wait for many keys.
class ManyAwaitedKeysTest {
    private static final int STREAMS = 300;

    @Test
    void blockedClientsGetTheOnlyMatchWhenAllTheirKeysChange() throws IOException {
        try (var node = TestServers.start();
                var writer = new RespClient(node.port());
                var first = new RespClient(node.port());
                var second = new RespClient(node.port())) {
            var keys = IntStream.range(0, STREAMS).mapToObj(i -> " s" + i).collect(Collectors.joining());
            first.send("XREAD BLOCK 0 STREAMS" + keys + " 5-0".repeat(STREAMS));
            second.send("XREAD BLOCK 0 STREAMS" + keys + " 5-0".repeat(STREAMS));
            Await.infoContains(writer, "clients", "blocked_clients:2");

            writer.ask("MULTI");
            for (int i = 0; i < STREAMS; i++) {
                writer.ask("XADD s" + i + (i == 250 ? " 9-0" : " 1-0") + " field value");
            }
            writer.ask("EXEC");

            assertEquals("[[$s250, [[$9-0, [$field, $value]]]]]", first.read());
            assertEquals("[[$s250, [[$9-0, [$field, $value]]]]]", second.read());
        }
    }

    @Test
    void swapdbDoesNotRetryAllKeysOfABlockedClientAtOnce() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port());
                var reader = new RespClient(node.port())) {
            peer.ask("EVAL \"for i=1," + STREAMS + " do redis.call('XADD', 's' .. i, '1-0', 'f', 'v') end\" 0");
            var keys = IntStream.rangeClosed(1, STREAMS).mapToObj(i -> " s" + i).collect(Collectors.joining());
            reader.send("XREAD BLOCK 0 STREAMS" + keys + " 5-0".repeat(STREAMS));
            Await.infoContains(peer, "clients", "blocked_clients:1");
            peer.ask("CONFIG RESETSTAT");

            // Each retry that opens a stream is a hit. The two commands run in one turn of the event loop.
            peer.sendInline("SWAPDB 0 0\r\nINFO stats");

            assertEquals("+OK", peer.read());
            int hits = Integer.parseInt(peer.read().replaceAll(".*keyspace_hits:(\\d+).*", "$1"));
            assertTrue(hits < STREAMS / 10, hits + " hits");
        }
    }
}
