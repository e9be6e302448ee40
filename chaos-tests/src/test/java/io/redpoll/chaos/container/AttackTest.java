package io.redpoll.chaos.container;

import static io.redpoll.testing.Need.DOCKER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import io.redpoll.testing.TestAuthority;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// All [Attack]s at once, on a master with a replica and on a sentinel. No process may end, and afterwards the master
/// accepts writes and the replica has the same data. `-Dhostile.seconds=600` runs it for longer.
@Needs(DOCKER)
@Rotates
class AttackTest {
    private static final Duration RECOVERY = Duration.ofMinutes(2);
    private static final Pattern FAULT = Pattern.compile("because of a bug|unexpected error|OutOfMemoryError");
    private static final int TLS_PORT = 6380;
    private static final int HTTP_PORT = 9121;

    private final long seconds = Long.getLong("hostile.seconds", Tier.current().pick(0, 15, 600));
    private final Random seeds = new Random(Seed.get());
    private final Map<String, Integer> rounds = new ConcurrentSkipListMap<>();

    @TempDir
    private Path certificates;

    private String ports = "";

    @BeforeEach
    void issueCertificate() throws IOException {
        var identity = new TestAuthority(certificates, "authority").issue("server");
        for (var file : List.of(certificates, identity.certificate(), identity.key())) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        ports = " --port 6379 --metrics-bind 0.0.0.0 --metrics-port " + HTTP_PORT + " --tls-port " + TLS_PORT
                + " --tls-auth-clients no --tls-cert-file " + identity.certificate() + " --tls-key-file "
                + identity.key();
    }

    @Test
    void smallContainersSurviveAttacks() throws Exception {
        attack("256m");
    }

    @Test
    void containersWithTheDefaultHeapSurviveAttacks() throws Exception {
        attack("1792m");
    }

    private void attack(String memory) throws Exception {
        var node = "redis-server --appendonly yes --maxmemory-policy allkeys-lru --enable-debug-command yes";
        try (var master = start(memory, node);
                var replica = start(memory, node + " --replicaof " + master.host() + " 6379");
                var sentinel = start(memory, "redis-sentinel")) {
            // With a quorum of two, the master stays the master even if it is too busy to answer.
            assertEquals("+OK", ask(sentinel, "SENTINEL MONITOR mymaster " + master.host() + " 6379 2"));
            run(List.of(
                    attacker(master, CommandAttack.values()),
                    attacker(master, CommandAttack.values()),
                    attacker(master, CommandAttack.values()),
                    attacker(master, CommandAttack.values()),
                    attacker(master, PortAttack.values()),
                    attacker(sentinel, PortAttack.values()),
                    attacker(sentinel, SentinelAttack.values())));
            System.out.println("rounds: " + rounds);

            var all = List.of(master, replica, sentinel);
            all.forEach(Container::assertRuns);
            awaitReply(master, "SET last 1", () -> "+OK");
            awaitReply(replica, "GET last", () -> "$1");
            awaitReply(
                    replica,
                    "DEBUG DIGEST",
                    () -> "+" + ask(master, "DEBUG DIGEST").substring(1));
            awaitReply(sentinel, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", () -> "[$" + master.host() + ", $6379]");
            for (var container : all) {
                var log = container.log();
                assertFalse(FAULT.matcher(log).find(), log);
            }
        }
    }

    private Container start(String memory, String command) {
        var options = List.of(
                "--memory=" + memory,
                "--memory-swap=" + memory,
                "--ulimit=nofile=2048",
                "--env=JAVA_TOOL_OPTIONS=-XX:ActiveProcessorCount=64", // a large machine, and no limit for the CPU
                "--volume=" + certificates + ":" + certificates + ":ro");
        return Container.start(options, (command + ports).split(" ", -1)).awaitServer("");
    }

    /// Runs the attacks repeatedly in random order, until it is interrupted.
    private Callable<Void> attacker(Container server, Attack[] attacks) {
        var target = new Attack.Target(server.host(), 6379, TLS_PORT, HTTP_PORT);
        var random = new Random(seeds.nextLong());
        var order = new ArrayList<>(List.of(attacks));
        Collections.shuffle(order, random);
        return () -> {
            for (int i = 0; !Thread.currentThread().isInterrupted(); i++) {
                var attack = order.get(i % order.size());
                try {
                    attack.run(target, random);
                    rounds.merge(attack + " completed", 1, Integer::sum);
                } catch (IOException closedOrSilent) {
                    rounds.merge(attack + " cut off", 1, Integer::sum);
                }
            }
            return null;
        };
    }

    private void run(List<Callable<Void>> attackers) throws Exception {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var attacker : threads.invokeAll(attackers, seconds, TimeUnit.SECONDS)) {
                if (!attacker.isCancelled()) {
                    attacker.get(); // throws its failure
                }
            }
        }
    }

    private static void awaitReply(Container server, String command, Callable<String> expected) {
        try {
            Await.untilNothingMissing(RECOVERY, () -> {
                var reply = ask(server, command);
                return reply.equals(expected.call()) ? null : reply + "\n" + ask(server, "INFO memory");
            });
        } catch (AssertionError failed) {
            server.assertRuns();
            throw new AssertionError(command + "\n" + server.logWithThreads(), failed);
        }
    }

    private static String ask(Container server, String command) throws IOException {
        try (var client = server.client("")) {
            return client.ask(command);
        }
    }
}
