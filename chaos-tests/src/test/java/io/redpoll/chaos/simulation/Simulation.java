package io.redpoll.chaos.simulation;

import io.redpoll.chaos.history.AppendChecker;
import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.chaos.history.RegisterHistory;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.config.StrictConfig.Durability;
import io.redpoll.node.config.StrictConfig.Mode;
import io.redpoll.node.config.StrictConfig.Reads;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Simulates some seconds of a shard in strict mode, with clients and faults, and checks the result.
final class Simulation {
    private static final int CLIENTS = 3;
    private static final int SENTINELS = 2;
    private static final long STEP_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /// After the last fault: how long clients continue, and then how long their last requests may take.
    private static final long FAULT_FREE_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long RECOVERY_NS_MAX = TimeUnit.SECONDS.toNanos(30);

    private static final String NO_RECOVERY = "the shard does not recover: ";

    private final World world;
    private final Network network;
    private final Cluster cluster;
    private final AppendHistory appends = new AppendHistory();
    private final RegisterHistory registers = new RegisterHistory();
    private final List<Client> clients;
    private final Faults faults;

    /// The result of a run.
    ///
    /// @param violations one sentence for each broken guarantee; empty if there is none
    /// @param acknowledged number of acknowledged appends
    /// @param epochs number of epochs
    /// @param powerFailures how often all machines lost power at the same moment
    /// @param powerFailuresInWrites how many of those failures hit records that were not on disk yet
    record Verdict(
            List<String> violations,
            long acknowledged,
            int epochs,
            int powerFailures,
            int powerFailuresInWrites,
            VoterChanges changes) {
        /// Whether data was lost or a reply was wrong, as opposed to a shard that only stays unavailable.
        boolean isUnsafe() {
            return violations.stream().anyMatch(violation -> !violation.startsWith(NO_RECOVERY));
        }
    }

    private Simulation(long seed, Interference interference) {
        world = new World(seed);
        network = new Network(world);
        var reads = world.happens(0.5) ? Reads.QUORUM : Reads.LEASE;
        boolean isLarge = world.happens(0.15);
        var strict = new StrictConfig(Mode.STRICT, isLarge ? 2 : 1, Durability.DISK, reads, true, false);
        cluster = new Cluster(world, network, isLarge ? 5 : 3, strict, interference);
        var sentinels = IntStream.range(0, SENTINELS)
                .mapToObj(number -> new SimulatedSentinel(number, world, network, cluster, interference))
                .toList();
        clients = IntStream.range(0, CLIENTS)
                .mapToObj(number -> new Client(number, world, network, cluster, appends, registers))
                .toList();
        faults = new Faults(world, network, cluster, sentinels);
        cluster.create();
        sentinels.getFirst().active(true);
    }

    static Verdict run(long seed, Interference interference) {
        var simulation = new Simulation(seed, interference);
        try {
            return simulation.run();
        } finally {
            simulation.cluster.machines().forEach(Machine::kill);
        }
    }

    private Verdict run() {
        faults.begin();
        world.runUntil(world.milliseconds(1_000, 4_000));
        faults.end();
        var violations = new ArrayList<String>();
        world.runUntil(world.nowNs() + FAULT_FREE_NS);
        clients.forEach(Client::stop);
        world.runUntil(world.nowNs() + FAULT_FREE_NS);
        long deadlineNs = world.nowNs() + RECOVERY_NS_MAX;
        while (!hasRecovered() && world.nowNs() < deadlineNs) {
            world.runUntil(world.nowNs() + STEP_NS);
        }
        if (hasRecovered()) {
            check(violations);
        } else {
            violations.add(NO_RECOVERY + describe());
        }
        cluster.mastersByEpoch()
                .split()
                .forEach((shardEpoch, who) -> violations.add(shardEpoch + " has two masters: " + who));
        return new Verdict(
                violations,
                appends.answered(),
                cluster.mastersByEpoch().count(),
                faults.powerFailures(),
                faults.powerFailuresInWrites(),
                cluster.changes());
    }

    /// Whether there is one master, all nodes are voters, and all have the same journal.
    private boolean hasRecovered() {
        var processes = cluster.machines().stream().map(Machine::process).toList();
        if (processes.contains(null) || cluster.shard().voterAgreementRequest().getNodesCount() != processes.size()) {
            return false;
        }
        var running = processes.stream().map(Objects::requireNonNull).toList();
        var masters = running.stream().filter(node -> node.role().isMaster()).toList();
        if (masters.size() != 1) {
            return false;
        }
        var journal = masters.getFirst().journal();
        return running.stream()
                .allMatch(node -> node.journal().end() == journal.end()
                        && node.journal().epochHistory().equals(journal.epochHistory())
                        && node.journal().file().durable() == journal.end());
    }

    private void check(List<String> violations) {
        var datasets = cluster.machines().stream()
                .map(machine -> Objects.requireNonNull(machine.process()).data())
                .toList();
        var first = datasets.getFirst();
        for (var other : datasets) {
            if (!other.snapshot().equals(first.snapshot())) {
                violations.add("journals are equal, and the data is not");
            }
        }
        violations.addAll(
                AppendChecker.check(appends, first.lists(), append -> false).violations());
        violations.addAll(registers.violations());
        var kept = first.lists().values().stream().flatMap(List::stream).collect(Collectors.toSet());
        clients.stream()
                .flatMap(client -> client.elementsRead().stream())
                .filter(element -> !kept.contains(element))
                .forEach(element -> violations.add(element + " was read, and is gone"));
    }

    private String describe() {
        var text = new StringBuilder();
        for (var machine : cluster.machines()) {
            var node = machine.process();
            text.append(machine.place)
                    .append(": ")
                    .append(node == null ? "down" : node.status().toString().replace('\n', ' '))
                    .append("; ");
        }
        return text.append(cluster.map().getShardsList()).toString().replace('\n', ' ');
    }
}
