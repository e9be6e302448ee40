package io.redpoll.node.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.testing.Seed;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PrefixesTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 32, 100})
    void allPrefixesOfAKeyAreFound(int partBytes) {
        long seed = Seed.get();
        var random = new SplittableRandom(seed);
        var staying = session();
        var leaving = session();
        for (int round = 0; round < 300; round++) {
            var texts = new TreeSet<String>();
            var prefixes = Prefixes.NONE;
            for (int i = random.nextInt(40); i > 0; i--) {
                var text = text(random, partBytes);
                boolean stays = random.nextBoolean();
                prefixes =
                        prefixes.withSessionAdded(text.getBytes(StandardCharsets.US_ASCII), stays ? staying : leaving);
                if (stays) {
                    texts.add(text);
                }
            }
            prefixes = prefixes.withSessionRemoved(leaving);
            var key = text(random, partBytes);
            var found = new ArrayList<String>();
            int count = prefixes.forEachMatching(
                    Slice.of(key), prefix -> found.add(new String(prefix.bytes(), StandardCharsets.US_ASCII)));
            assertEquals(texts.stream().filter(key::startsWith).toList(), found, "seed " + seed);
            assertEquals(found.size(), count);
        }
    }

    /// The keys are those of one MSET that stays on its event loop. The limit includes code that is not compiled.
    @Test
    void manyLongPrefixesTakeLittleProcessorTime() {
        var start = "x".repeat(1000);
        var session = session();
        var prefixes = Prefixes.NONE;
        for (int i = 10_000; i < 12_000; i++) {
            prefixes = prefixes.withSessionAdded((start + i).getBytes(StandardCharsets.US_ASCII), session);
        }
        var key = Slice.of(start + 20_000);
        assertEquals(1, prefixes.forEachMatching(Slice.of(start + 11_999), _ -> {}));
        var threads = ManagementFactory.getThreadMXBean();
        long beganNs = threads.getCurrentThreadCpuTime();
        for (int i = 0; i < 900; i++) {
            assertEquals(0, prefixes.forEachMatching(key, _ -> {}));
        }
        long tookMs = (threads.getCurrentThreadCpuTime() - beganNs) / 1_000_000;
        assertTrue(tookMs < 50, tookMs + " ms");
    }

    private static Session session() {
        return Session.withoutClient(
                Caller.CLIENT, DiscardingConnection.INSTANCE, new RespWriter(ByteBufAllocator.DEFAULT));
    }

    private static String text(SplittableRandom random, int partBytes) {
        var text = new StringBuilder();
        for (int i = random.nextInt(6); i > 0; i--) {
            text.repeat('x', partBytes - 1).append(random.nextBoolean() ? 'a' : 'b');
        }
        return text.toString();
    }
}
