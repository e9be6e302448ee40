package io.redpoll.chaos.scenario;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.ROOT;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Machines;
import io.redpoll.chaos.cluster.MasterWatch;
import io.redpoll.chaos.scenario.ShardFaults.Fault;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotation;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// `replication-mode strict` under [faults][ShardFaults] of processes, network and disks: no acknowledged write is lost
/// or duplicated, and no read is stale.
///
/// CI injects a power failure and a few other faults, which rotate. The full run injects every kind ten times.
@Needs({CLUSTER, ROOT})
class StrictReplicationTest {
    private static final int OTHER_KINDS_IN_CI = 3;

    /// How often each kind of fault is injected.
    private static final int ROUNDS =
            Integer.getInteger("strict.rounds", Tier.current().pick(0, 1, 10));

    /// A regular expression that selects kinds of faults by their names, in place of the rotation.
    private static final @Nullable String KINDS = System.getProperty("strict.faults");

    private final Random random = new Random(Seed.get());
    private final Map<String, Tally> tallies = new TreeMap<>();

    /// What happened during some faults.
    ///
    /// @param failovers number of faults after which another node was the master
    private record Tally(int faults, int failovers, long acknowledged) {
        Tally plus(Tally other) {
            return new Tally(faults + other.faults, failovers + other.failovers, acknowledged + other.acknowledged);
        }

        void print(String name) {
            System.out.printf(
                    "%-32s %4d faults %4d failovers %9d acknowledged%n", name, faults, failovers, acknowledged);
        }
    }

    static List<String> readModes() {
        return Rotation.sample(List.of("quorum", "lease"), 1);
    }

    @ParameterizedTest
    @MethodSource("readModes")
    void acknowledgedResultsAreNeverUndone(String reads) throws Exception {
        System.out.println("strict-reads " + reads);
        var hosts = new Machines();
        // With a small limit, faults also hit rewrites of the append-only file.
        String[] options = {
            "--replication-mode", "strict", "--strict-reads", reads, "--auto-aof-rewrite-min-size", "1mb"
        };
        try (var cluster = new LocalProcesses("strict-" + reads, hosts, 1, 2, options)) {
            cluster.start();
            try (var watch = new MasterWatch(cluster.nodes());
                    var workloads = new Workloads(cluster.nodes(), random)) {
                inject(new ShardFaults(cluster, workloads, random), hosts);
                var violations = workloads.stopAndCheck(cluster);
                report(workloads);
                assertEquals(List.of(), violations);
                assertEquals(Map.of(), watch.seen().split());
            }
        }
    }

    /// Injects the chosen kinds of faults in a random order, then again in another order, until the rounds are over.
    private void inject(ShardFaults faults, Machines machines) throws Exception {
        var kinds = choose(faults, machines);
        faults.awaitRecovery();
        faults.workloads().awaitAnswersOfEach("before the first fault");
        for (int round = 0; round < ROUNDS; round++) {
            Collections.shuffle(kinds, random);
            for (var kind : kinds) {
                inject(faults, kind);
            }
        }
    }

    private static List<Fault> choose(ShardFaults faults, Machines machines) {
        var others = new ArrayList<>(faults.ofProcesses());
        others.addAll(faults.ofNetwork(machines));
        others.addAll(faults.ofDisks(machines));
        var kinds = new ArrayList<>(KINDS == null ? Rotation.sample(others, OTHER_KINDS_IN_CI) : others);
        kinds.add(faults.powerFailure(machines));
        if (KINDS != null) {
            var selection = Pattern.compile(KINDS);
            kinds.removeIf(fault -> !selection.matcher(fault.name()).find());
        }
        return kinds;
    }

    private void inject(ShardFaults faults, Fault fault) throws Exception {
        var workloads = faults.workloads();
        long before = workloads.answered();
        var master = faults.cluster().masterOf(0);
        System.out.printf("%tT %s; the master is %s%n", LocalTime.now(ZoneId.systemDefault()), fault.name(), master);
        fault.injection().run(master);
        faults.awaitRecovery();
        workloads.awaitAnswersOfEach("after: " + fault.name());
        int failovers = faults.cluster().masterOf(0).equals(master) ? 0 : 1;
        tallies.merge(fault.name(), new Tally(1, failovers, workloads.answered() - before), Tally::plus);
    }

    private void report(Workloads workloads) {
        tallies.forEach((name, tally) -> tally.print(name));
        tallies.values().stream().reduce(Tally::plus).ifPresent(total -> total.print("total"));
        System.out.println(workloads);
    }
}
