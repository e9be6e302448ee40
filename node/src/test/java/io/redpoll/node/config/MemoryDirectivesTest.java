package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Need;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The effects of CONFIG SET on eviction, defragmentation and statistics of memory.
@Tag("slow")
class MemoryDirectivesTest {
    @Test
    @EffectOf("key-memory-histograms")
    void memoryHistogramsCanOnlyBeSwitchedOff() throws IOException {
        try (var node = new ProbedNode("--key-memory-histograms yes")) {
            node.ask("RPUSH k a");
            node.assertReplyHas("lists_sizes", "INFO keysizes");
            node.set("key-memory-histograms no");
            assertFalse(node.ask("INFO keysizes").contains("lists_sizes"));
            node.assertReplyHas("cannot be enabled at runtime", "CONFIG SET key-memory-histograms yes");
        }
    }

    @Test
    @EffectOf("maxmemory-samples")
    void moreSamplesEvictMoreExactly() throws IOException {
        try (var node = new ProbedNode("--maxmemory-policy volatile-ttl")) {
            node.set("maxmemory-samples 1");
            long withFew = survivorsAmongFirstToExpire(node);
            node.set("maxmemory-samples 64");
            long withMany = survivorsAmongFirstToExpire(node);
            assertTrue(withMany + 20 < withFew, withMany + " against " + withFew);
        }
    }

    /// Evicts about half of 800 keys, and counts what is left of the first 200.
    private static long survivorsAmongFirstToExpire(ProbedNode node) throws IOException {
        node.set("maxmemory 0");
        node.ask(
                "EVAL \"for i = 1, 800 do redis.call('SET', '{a}' .. i, string.rep('x', 10000), 'EX', 1000 * i) end\" 0");
        node.set("maxmemory " + (node.client.infoNumber("used_memory") - 4_000_000));
        Await.until("keys are evicted", () -> node.client.askReply("DBSIZE").number() < 500);
        var first = IntStream.rangeClosed(1, 200).mapToObj(i -> "{a}" + i);
        return node.client
                .askReply(Stream.concat(Stream.of("EXISTS"), first).toArray(String[]::new))
                .number();
    }

    @ParameterizedTest
    @CsvSource({
        "activedefrag, no, yes",
        "active-defrag-ignore-bytes, 1gb, 1mb",
        "active-defrag-threshold-lower, 1000, 10"
    })
    @Needs(Need.TIME)
    @EffectOf({"activedefrag", "active-defrag-ignore-bytes", "active-defrag-threshold-lower"})
    void defragmentationBegins(String directive, String preventing, String allowing) throws IOException {
        try (var node = new ProbedNode(
                "--active-defrag-ignore-bytes 1mb --active-defrag-cycle-min 25 --" + directive + " " + preventing)) {
            node.ask("EVAL \"for i = 1, 15000 do redis.call('SET', i, string.rep('x', 1000)) end\" 0");
            node.ask("EVAL \"for i = 1, 15000, 2 do redis.call('DEL', i) end\" 0");
            assertEquals(0, node.client.infoNumber("active_defrag_hits"));

            node.set(directive + " " + allowing);
            Await.until("blocks are moved", () -> node.client.infoNumber("active_defrag_hits") > 0);
        }
    }
}
