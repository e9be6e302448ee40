package io.redpoll.chaos.scenario;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.ROOT;
import static java.util.Comparator.comparing;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.chaos.cluster.CpuLimit;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.ServerProcess;
import io.redpoll.chaos.scenario.WriteProbes.Gap;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Clusters whose processes get hardly any processor time. Only the full tier has cases.
///
/// `-Dstarvation.seconds=20` shortens the runs, and `-Dcases=REGEX` selects the kind of sentinels.
@ExtendWith(ServersOfATest.class)
@Needs({CLUSTER, ROOT})
class StarvationTest {
    private static final Duration LENGTH = Duration.ofSeconds(Long.getLong("starvation.seconds", 180));
    private static final int PERCENT_OF_A_CORE = 5;
    private static final Duration CREATION_MAX = Duration.ofMinutes(5);

    /// What a failover takes on an idle machine if the master and the sentinels' leader are silent, by
    /// docs/failover.md: the timeout of 2 s, one second more, and 1.5 s for a new leader.
    private static final Duration FAILOVER_MAX = Duration.ofMillis(4_500);

    private static final Duration RECOVERY_MAX = Duration.ofSeconds(10);

    /// One key in each third of the slots.
    private static final List<String> KEYS = List.of("b", "c", "a");

    enum Sentinels {
        BUILT_IN,
        PROCESSES
    }

    private final LocalServers servers;
    private final RandomPauses pauses = new RandomPauses();

    StarvationTest(LocalServers servers) {
        this.servers = servers;
    }

    static Stream<Sentinels> setUps() {
        return Stream.of(Sentinels.values())
                .filter(sentinels -> Tier.current() == Tier.FULL)
                .filter(sentinels -> sentinels.name().matches(System.getProperty("cases", ".*")));
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("setUps")
    void starvedClusterIsCreatedAndAcceptsWrites(Sentinels sentinels) throws Exception {
        var processes = start(sentinels);
        try (var limit = new CpuLimit()) {
            for (var process : processes) {
                limit.limit(process, PERCENT_OF_A_CORE);
            }
            create();
            var probes = startProbes();
            Thread.sleep(LENGTH);
            requireMasters(probes);
        }
        requireRecovery();
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("setUps")
    void clusterWithRandomPausesAcceptsWrites(Sentinels sentinels) throws Exception {
        var processes = start(sentinels);
        create();
        var probes = startProbes();
        pauses.run(processes, LENGTH, new Random(Seed.get()));
        requireMasters(probes);
        requireRecovery();
    }

    static IntStream sizes() {
        return Tier.current() == Tier.FULL ? IntStream.of(24) : IntStream.empty();
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("sizes")
    void clusterWithManyMoreNodesThanCoresIsCreated(int nodes) throws Exception {
        for (int i = 0; i < nodes; i++) {
            servers.addNode(List.of("--cluster-enabled", "yes", "--appendonly", "yes"));
        }
        servers.start();
        create();
        requireRecovery();
    }

    private List<ServerProcess> start(Sentinels kind) throws IOException {
        var options = new ArrayList<>(List.of("--cluster-enabled", "yes", "--appendonly", "yes"));
        if (kind == Sentinels.PROCESSES) {
            var sentinels = Stream.generate(() -> servers.member(Kind.SENTINEL))
                    .limit(3)
                    .toList();
            var peers = sentinels.stream().map(ClusterServer::address).collect(Collectors.joining(" "));
            for (var sentinel : sentinels) {
                var home = servers.home(sentinel);
                var text =
                        "port %d\nbind 127.0.0.1\ndir %s\nsentinel peers %s\n".formatted(sentinel.port(), home, peers);
                var file = Files.writeString(home.resolve("sentinel.conf"), text);
                servers.add(sentinel, List.of(Programs.sentinel(), file.toString()));
            }
            options.add("--cluster-sentinels");
            sentinels.forEach(sentinel -> options.add(sentinel.address()));
        }
        for (int i = 0; i < 2 * KEYS.size(); i++) {
            servers.addNode(options);
        }
        servers.start();
        return Stream.of(Kind.values())
                .flatMap(each -> servers.members(each).stream())
                .map(servers::server)
                .toList();
    }

    private void create() {
        var words = new ArrayList<>(List.of("create", "--replicas", "1", "--yes"));
        words.addAll(List.of("--timeout", "" + CREATION_MAX.toSeconds()));
        servers.members(Kind.NODE).forEach(node -> words.add(node.address()));
        long beganNs = System.nanoTime();
        var outcome = Programs.cli(CREATION_MAX, words.toArray(String[]::new));
        assertEquals(0, outcome.code(), outcome.output());
        System.out.println(
                "Created in " + Duration.ofNanos(System.nanoTime() - beganNs).toSeconds() + " s");
    }

    private List<WriteProbes> startProbes() {
        return KEYS.stream()
                .map(key -> new WriteProbes(servers.members(Kind.NODE), key))
                .toList();
    }

    private void requireMasters(List<WriteProbes> probes) {
        var gaps = probes.stream().flatMap(each -> each.stop().stream()).toList();
        System.out.println("Longest without a write: " + describe(Collections.max(gaps, comparing(Gap::length))));
        var worst = Collections.max(gaps, comparing(this::timeWithoutMaster));
        System.out.println("Longest without a master: " + describe(worst));
        assertTrue(timeWithoutMaster(worst).compareTo(FAILOVER_MAX) < 0, () -> describe(worst));
    }

    /// A master that is paused cannot answer, but the shard still has it. Pauses of all other processes count.
    private Duration timeWithoutMaster(Gap gap) {
        return pauses.timeRunning(gap.masters(), gap.fromNs(), gap.untilNs());
    }

    private String describe(Gap gap) {
        return "no write for %d ms until %s, %d ms without a master. Masters: %s. Paused, in ms: %s"
                .formatted(
                        gap.length().toMillis(),
                        gap.endedAt(),
                        timeWithoutMaster(gap).toMillis(),
                        gap.masters(),
                        pauses.describe(gap.fromNs(), gap.untilNs()));
    }

    private void requireRecovery() throws IOException {
        servers.awaitHealthyCluster(RECOVERY_MAX);
        assertEquals(List.of(), servers.logLinesWithJava());
    }
}
