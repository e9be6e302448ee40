package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Seed;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Random writes to a slot that is copied in many parts. The same writes go to a slot that stays, for comparison.
@Tag("slow")
class RandomWritesTest {
    private static final int KEYS = 3_000;

    /// `A` and `B` stand for random keys.
    private static final List<String> WRITES = List.of(
            "APPEND A x",
            "APPEND A y",
            "DEL A",
            "SET A new",
            "RENAME A B",
            "COPY A B REPLACE",
            "MSETNX A a B b",
            "BITOP XOR A A B",
            "PEXPIREAT A 1");

    @Test
    void targetMatchesSourceAfterRandomWrites() throws IOException {
        var random = new Random(Seed.get());
        try (var cluster = new TwoMasterCluster()) {
            for (var tag : List.of("{b}", "{c}")) {
                cluster.atSource.ask("EVAL \"for i = 0, " + KEYS
                        + " do redis.call('SET', KEYS[1] .. i, string.rep(i, 250)) end\" 1 " + tag);
            }
            assertEquals(
                    "+OK",
                    cluster.atSource.ask(
                            "CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE " + cluster.targetId + " MAXRATE 1"));

            while (true) {
                var write = WRITES.get(random.nextInt(WRITES.size()))
                        .replace(" A", " {b}" + random.nextInt(KEYS))
                        .replace(" B", " {b}" + random.nextInt(KEYS));
                var reply = cluster.atSource.ask(write);
                if (reply.startsWith("-MOVED") || reply.startsWith("-ASK")) {
                    break;
                }
                assertEquals(reply, cluster.atSource.ask(write.replace("{b}", "{c}")));
            }

            cluster.awaitMap();
            for (int key = 0; key < KEYS; key++) {
                assertEquals(
                        cluster.atSource.ask("GET {c}" + key), cluster.atTarget.ask("GET {b}" + key), "key " + key);
            }
        }
    }
}
