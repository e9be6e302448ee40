package io.redpoll.chaos.container;

import static io.redpoll.testing.Need.DOCKER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// A cache with a replica and append-only files, each in a container of 512 MiB. Its values change in size, so that the
/// memory of one size must be reused for the next. The full tier repeats that for 20 minutes, with a minute for each
/// size. `-Dcache.minutes` changes the duration; other tiers end a test after 15 minutes.
@Needs(DOCKER)
@Rotates
class CacheContainerTest {
    private static final List<Integer> VALUE_BYTES = List.of(100, 2_000, 20_000, 300);
    private static final int KEY_BYTES = 60;
    private static final int BATCH_BYTES = 100_000;

    /// What the allocator may keep without data.
    private static final long EMPTY_BYTES_MAX = 20 << 20;

    private final int minutes =
            Integer.getInteger("cache.minutes", Tier.current().pick(0, 0, 20));
    private final Random random = new Random(Seed.get());

    @Test
    void cacheIsNotOomKilledAndRefusesNoWrite() throws IOException {
        try (var master = start();
                var replica = start("--replicaof", master.host(), "6379");
                var client = master.client("")) {
            for (int phase = 0; phase < Math.max(minutes, VALUE_BYTES.size()); phase++) {
                use(client, VALUE_BYTES.get(phase % VALUE_BYTES.size()));
                System.out.println("resident: " + (client.infoNumber("used_memory_rss") >> 20) + " MiB");
            }
            assertTrue(client.infoNumber("evicted_keys") > 0);

            assertEquals("+OK", client.ask("FLUSHALL"));

            Await.until(
                    "the memory is returned",
                    Duration.ofMinutes(1),
                    () -> client.infoNumber("allocator_resident") < EMPTY_BYTES_MAX);
            replica.assertRuns();
        }
    }

    private static Container start(String... more) {
        var command = new ArrayList<>(List.of("--appendonly", "yes", "--maxmemory-policy", "allkeys-lru"));
        command.addAll(List.of(more));
        return Container.start(List.of("--memory", "512m", "--memory-swap", "512m"), command.toArray(String[]::new))
                .awaitServer("");
    }

    /// Reads random keys, of which half fit, and writes the missing ones, a fifth with a TTL.
    private void use(RespClient client, int valueBytes) throws IOException {
        long fitting = client.infoNumber("maxmemory") / (KEY_BYTES + valueBytes);
        var value = "v".repeat(valueBytes);
        int batch = BATCH_BYTES / valueBytes;
        long endNs = System.nanoTime() + TimeUnit.MINUTES.toNanos(Math.min(1, minutes));
        for (long reads = 0; reads < fitting || System.nanoTime() - endNs < 0; reads += batch) {
            var keys = random.longs(batch, 0, 2 * fitting)
                    .mapToObj(number -> valueBytes + ":" + number)
                    .toList();
            client.sendInline(keys.stream().map(key -> "GET " + key).collect(Collectors.joining("\r\n")));
            var writes = new ArrayList<String>();
            for (var key : keys) {
                if (client.read().length() < valueBytes) {
                    writes.add("SET " + key + " " + value + (random.nextInt(5) == 0 ? " EX 600" : ""));
                }
            }
            client.sendInline(String.join("\r\n", writes));
            for (int i = 0; i < writes.size(); i++) {
                assertEquals("+OK", client.read());
            }
        }
    }
}
