package io.redpoll.node.introspection;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.node.Transcript.transcriptOfOurs;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class MemoryCommandsTest {
    @Test
    void usageIsReportedOnlyForExistingKeys() {
        transcript("""
                > MEMORY USAGE k
                < $nil
                > SET k v
                < +OK
                > MEMORY USAGE k
                < :…
                > MEMORY USAGE k SAMPLES 0
                < :…
                > MEMORY USAGE k SAMPLES -1
                < -ERR syntax error
                > MEMORY USAGE k SAMPLES many
                < -ERR value is not an integer or out of range
                > MEMORY USAGE k NONSENSE
                < -ERR syntax error
                > MEMORY PURGE
                < +OK
                > MEMORY MALLOC-STATS
                < $…
                > MEMORY DOCTOR
                < $…
                > MEMORY NONSENSE
                < -ERR unknown subcommand 'NONSENSE'. Try MEMORY HELP.
                > MEMORY HELP
                < [+MEMORY <subcommand> […
                """);
    }

    @Test
    void usageCountsAllocatedBytes() {
        transcriptOfOurs("""
                > SET 0123456789abcdef 0123456789abcdef
                < +OK
                > MEMORY USAGE 0123456789abcdef
                < :48
                """);
    }

    @Test
    void usageCountsTheElements() throws IOException {
        try (var peer = new RespClient(TestServers.nodePort())) {
            for (var type : List.of("HSET k f%1$d value-%1$d", "RPUSH k element-%d", "ZADD k %1$d member-%1$d")) {
                peer.ask("DEL k");
                long before = 0;
                for (int count : new int[] {1, 2_000}) {
                    for (int i = 0; i < count; i++) {
                        peer.ask(type.formatted(i));
                    }
                    long bytes =
                            Long.parseLong(peer.ask("MEMORY USAGE k SAMPLES 0").substring(1));
                    assertTrue(bytes > before + count * 8L, type + " takes " + bytes);
                    before = bytes;
                }
            }
            peer.ask("DEL k");
        }
    }

    @Test
    void statsNamesMatchRedis() {
        transcript("""
                > SET k v
                < +OK
                > MEMORY STATS
                < [$peak.allocated, :…, $total.allocated, :…, $startup.allocated, :…, $replication.backlog, :…, $clients.slaves, :0, $clients.normal, :…, $cluster.links, :0, $aof.buffer, :0, $lua.caches, :…, $functions.caches, :…, $db.0, [$overhead.hashtable.main, :…, $overhead.hashtable.expires, :…, $overhead.hashtable.slot-to-keys, :0], $overhead.total, :…, $keys.count, :1, $keys.bytes-per-key, :…, $dataset.bytes, :…, $dataset.percentage, $…, $peak.percentage, $…, $allocator.allocated, :…, $allocator.active, :…, $allocator.resident, :…, $allocator-fragmentation.ratio, $…, $allocator-fragmentation.bytes, :…, $allocator-rss.ratio, $…, $allocator-rss.bytes, :…, $rss-overhead.ratio, $…, $rss-overhead.bytes, :…, $fragmentation, $…, $fragmentation.bytes, :…]
                """);
    }

    @Test
    void memoryFreedInTheBackgroundIsCounted() throws IOException {
        try (var peer = new RespClient(TestServers.nodePort())) {
            peer.ask("DEL k");
            Await.until("what others left", () -> has(peer, "lazyfree_pending_objects:0"));
            peer.ask("CONFIG RESETSTAT");
            assertTrue(has(peer, "lazyfreed_objects:0"));
            for (int i = 0; i < 2_000; i++) {
                peer.ask("HSET k field-" + i + " value");
            }
            peer.ask("UNLINK k");
            Await.until("the hash to be freed", () -> has(peer, "lazyfreed_objects:1"));
            Await.until("nothing to be left", () -> has(peer, "lazyfree_pending_objects:0"));
        }
    }

    @Test
    void purgeDefragmentsEvenBelowTheThreshold() throws IOException {
        try (var node = TestServers.start("--active-defrag-ignore-bytes", "1gb");
                var peer = new RespClient(node.port())) {
            peer.ask("EVAL \"for i = 1, 40000 do redis.call('SETRANGE', i, 999, 'x') end"
                    + " for i = 1, 40000 do if i % 10 > 0 then redis.call('DEL', i) end end\" 0");
            long before = field(peer, "allocator_resident");

            assertEquals("+OK", peer.ask("MEMORY PURGE"));

            Await.until("memory is returned", () -> field(peer, "allocator_resident") < before / 2);
            assertEquals(":4000", peer.ask("DBSIZE"));
        }
    }

    @Test
    void queuedCommandsCountAsBuffers() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port());
                var queueing = new RespClient(node.port())) {
            queueing.ask("MULTI");
            queueing.ask("SET k " + "x".repeat(5_000_000));

            assertTrue(field(peer, "used_memory_buffers") > 5_000_000);
        }
    }

    private static long field(RespClient peer, String name) throws IOException {
        var found = Pattern.compile(name + ":(\\d+)").matcher(peer.ask("INFO memory"));
        assertTrue(found.find(), name);
        return Long.parseLong(found.group(1));
    }

    private static boolean has(RespClient peer, String line) throws IOException {
        return peer.ask("INFO memory").contains(line);
    }
}
