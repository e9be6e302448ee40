package io.redpoll.chaos.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.Hosts;
import io.redpoll.chaos.cluster.LeadershipWatch;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Machines;
import io.redpoll.chaos.scenario.ShardFaults.Fault;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `replication-mode strict` under [faults][ShardFaults] of processes, network and disks: no acknowledged write is lost
/// or duplicated, and no read is stale.
///
/// Faults of the network and of disks need [Machines]. Without these, only processes fail.
@Tag("slow")
class StrictReplicationTest {
    /// Number of faults in each run. For a long run with all kinds of faults: `-Dstrict.rounds=160 -Dstrict.faults=.`
    private static final int ROUNDS = Integer.getInteger("strict.rounds", 7);

    /// Selects kinds of faults by a regular expression on their names. The default leaves out those that take long.
    private static final Pattern KINDS =
            Pattern.compile(System.getProperty("strict.faults", "^\\w+ killed$|paused|stopped|at once|isolated$|send"));

    /// Chooses the faults and their order. To repeat a run: `-Dstrict.seed=…`.
    private final long seed = Long.getLong("strict.seed", System.nanoTime());

    private final Random random = new Random(seed);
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

    @ParameterizedTest
    @ValueSource(strings = {"quorum", "lease"})
    void nothingThatAClientWasToldIsEverUndone(String reads) throws Exception {
        System.out.println("strict-reads " + reads + ", seed " + seed);
        var hosts = Machines.areAvailable() ? new Machines() : Hosts.LOOPBACK;
        // With a small limit, faults also hit rewrites of the append-only file.
        String[] options = {
            "--replication-mode", "strict", "--strict-reads", reads, "--auto-aof-rewrite-min-size", "1mb"
        };
        try (var cluster = new LocalProcesses("strict-" + reads, hosts, 1, 2, options)) {
            try {
                cluster.start();
                try (var watch = new LeadershipWatch(cluster.nodes());
                        var workloads = new Workloads(cluster.nodes(), random)) {
                    inject(new ShardFaults(cluster, workloads, random), hosts);
                    var violations = workloads.stopAndCheck(cluster);
                    report(workloads);
                    assertEquals(List.of(), violations, "seed " + seed);
                    assertEquals(Map.of(), watch.seen().split(), "seed " + seed);
                }
            } catch (Exception | AssertionError e) {
                cluster.failed();
                throw e;
            }
        }
    }

    /// Injects all kinds of faults in a random order, then again in another order, until the rounds are over.
    private void inject(ShardFaults faults, Hosts hosts) throws Exception {
        var kinds = new ArrayList<>(faults.ofProcesses());
        if (hosts instanceof Machines machines) {
            kinds.addAll(faults.ofNetwork(machines));
            kinds.addAll(faults.ofDisks(machines));
        }
        kinds.removeIf(fault -> !KINDS.matcher(fault.name()).find());
        faults.awaitRecovery();
        faults.workloads().awaitAnswersOfEach("before the first fault");
        for (int round = 0; round < ROUNDS; round++) {
            if (round % kinds.size() == 0) {
                Collections.shuffle(kinds, random);
            }
            inject(faults, kinds.get(round % kinds.size()));
        }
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
