package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Kills node processes (SIGKILL) at random moments while clients write, the append-only file is rewritten and the data
/// is saved. Each process starts with the data that the previous one has left.
///
/// `-Dkills=500` sets the number of kills in the configuration that must not lose any write. Other configurations get
/// two thirds of that number.
@Needs(PROCESS)
class KillTest {
    private static final int KILLS = Integer.getInteger("kills", Tier.current().pick(0, 12, 120));
    private static final int CLIENTS = 3;
    private static final long SECOND_NS = TimeUnit.SECONDS.toNanos(1);

    @TempDir
    Path directory;

    private List<AcknowledgedWrites> older = List.of();
    private List<AcknowledgedWrites> before = List.of();
    private int[] least = new int[CLIENTS];

    @Test
    void appendfsyncAlwaysLosesNoAcknowledgedWrite() throws IOException {
        for (int round = 1; round <= KILLS; round++) {
            roundOfLog(round, new Random(Seed.of(round)), "always", 20, 200);
        }
        expectLast("--appendonly", "yes");
    }

    @Test
    @Rotates
    void appendfsyncEverysecMayLoseTheLastSecond() throws IOException {
        for (int round = 1; round <= KILLS / 6; round++) {
            roundOfLog(round, new Random(Seed.of(-round)), "everysec", 900, 600);
        }
        expectLast("--appendonly", "yes");
    }

    @Test
    @Rotates
    void savedDataIsLoadedWithoutAnAppendOnlyFile() throws IOException {
        for (int round = 1; round <= KILLS / 2; round++) {
            roundOfSaving(round, new Random(Seed.of(1000 + round)));
        }
        expectLast();
    }

    private void roundOfLog(int round, Random random, String fsync, int msAtLeast, int msMore) throws IOException {
        var seed = fsync + " " + round;
        try (var node = new NodeProcess(directory, "--appendonly", "yes", "--appendfsync", fsync)) {
            var writes = begin(node, seed);
            try (var peer = new RespClient(node.port)) {
                long began = System.nanoTime();
                long lastsNs = TimeUnit.MILLISECONDS.toNanos(msAtLeast + random.nextInt(msMore));
                while (System.nanoTime() - began < lastsNs) {
                    peer.ask(random.nextInt(3) == 0 ? "BGSAVE" : "BGREWRITEAOF");
                    LockSupport.parkNanos(1_000_000L * random.nextInt(30));
                }
            }
            long now = System.nanoTime();
            node.kill();
            end(writes, seed);
            for (int i = 0; i < CLIENTS; i++) {
                var each = writes.get(i);
                least[i] = fsync.equals("always") ? each.acknowledged() : each.acknowledgedBefore(now - SECOND_NS);
            }
        }
    }

    private void roundOfSaving(int round, Random random) throws IOException {
        var seed = "saving " + round;
        try (var node = new NodeProcess(directory)) {
            var writes = begin(node, seed);
            try (var peer = new RespClient(node.port)) {
                for (int saves = random.nextInt(4); saves > 0; saves--) {
                    var acknowledged = writes.stream()
                            .mapToInt(AcknowledgedWrites::acknowledged)
                            .toArray();
                    assertEquals("+OK", peer.ask("SAVE"), seed);
                    least = acknowledged;
                }
                peer.ask("BGSAVE");
                LockSupport.parkNanos(100_000L * random.nextInt(200));
            }
            node.kill();
            end(writes, seed);
        }
    }

    private List<AcknowledgedWrites> begin(NodeProcess node, String seed) throws IOException {
        var writes = new ArrayList<AcknowledgedWrites>();
        try (var peer = new RespClient(node.port)) {
            expectBefore(peer, seed);
            for (int i = 0; i < CLIENTS; i++) {
                writes.add(new AcknowledgedWrites(node.port, seed.replace(' ', '-') + "-" + i));
            }
            writes.getFirst().awaitSome(1);
        }
        least = new int[CLIENTS];
        return writes;
    }

    private void end(List<AcknowledgedWrites> writes, String seed) {
        for (var each : writes) {
            each.close();
            assertNull(each.refusal(), seed);
        }
        before = writes;
    }

    private void expectBefore(RespClient peer, String seed) throws IOException {
        for (int i = 0; i < before.size(); i++) {
            before.get(i).expectIn(peer, least[i], seed);
        }
        for (var each : older) {
            each.expectIn(peer, 0, seed);
            each.removeFrom(peer);
        }
        older = before;
    }

    private void expectLast(String... directives) throws IOException {
        try (var node = new NodeProcess(directory, directives);
                var peer = new RespClient(node.port)) {
            expectBefore(peer, "last");
        }
    }
}
