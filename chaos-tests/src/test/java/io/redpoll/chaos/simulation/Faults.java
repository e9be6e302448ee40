package io.redpoll.chaos.simulation;

import java.util.List;
import java.util.stream.IntStream;

/// Injects faults into machines and the network at random, most often into the master's machine, and repairs them
/// later.
final class Faults {
    private static final double MASTER_CHOSEN = 0.6;
    private static final double LONG_OUTAGE = 0.2;
    private static final double HEALED = 0.25;

    /// The share of runs in which each new master is cut off at the beginning of its epoch.
    private static final double SHORT_EPOCHS = 0.2;

    /// The probability that such a master is cut off when it has answered one command. If that is a read, it has
    /// shown writes of earlier epochs, and no write of its own protects them.
    private static final double AFTER_FIRST_REPLY = 0.4;

    /// The probability that a power failure of all machines damages a file.
    private static final double DAMAGED = 0.3;

    private final World world;
    private final Network network;
    private final Cluster cluster;
    private final List<SimulatedSentinel> sentinels;
    private final Operator operator;

    /// The longest time between two faults. In some runs faults overlap, and in others the shard mostly works.
    private final long intervalMsMax;

    private boolean isStopped;
    private boolean hasLostData;
    private int powerFailures;
    private int powerFailuresInWrites;

    Faults(World world, Network network, Cluster cluster, List<SimulatedSentinel> sentinels) {
        this.world = world;
        this.network = network;
        this.cluster = cluster;
        this.sentinels = sentinels;
        this.operator = new Operator(world, cluster);
        this.intervalMsMax = world.random().nextLong(200, 1_000);
    }

    void begin() {
        operator.begin();
        if (world.happens(SHORT_EPOCHS)) {
            world.after(world.milliseconds(200, 500), this::shortenEpochs);
            world.after(world.milliseconds(500, 4_000), this::next);
        } else {
            world.after(world.milliseconds(10, 400), this::next);
        }
    }

    /// How often all machines have lost power at the same moment.
    int powerFailures() {
        return powerFailures;
    }

    /// How many of those failures hit a node with records that were not on its disk yet.
    int powerFailuresInWrites() {
        return powerFailuresInWrites;
    }

    /// Cuts off one master after the other, each in the first 50 ms of its epoch or after its first reply. Their
    /// journals diverge, because clients still reach them.
    private void shortenEpochs() {
        cutOffAlone(anyMachine());
        cluster.onEpoch(master -> {
            if (world.happens(HEALED)) {
                network.heal();
            }
            if (world.happens(AFTER_FIRST_REPLY)) {
                master.afterNextReply(() -> cutOffAlone(master));
            } else {
                world.after(world.happens(0.5) ? 0 : world.milliseconds(0, 50), () -> cutOffAlone(master));
            }
        });
    }

    private void cutOffAlone(Machine machine) {
        if (!isStopped) {
            network.heal();
            cutOff(List.of(machine.place));
        }
    }

    private void next() {
        if (isStopped) {
            return;
        }
        if (world.happens(HEALED)) {
            network.heal();
        }
        var machine = anyMachine();
        switch (world.random().nextInt(19)) {
            case 0, 1 -> {
                machine.kill();
                restart(machine);
            }
            case 2 -> losePower(machine);
            case 3 -> machine.failAfter(world.random().nextInt(1, 40), () -> losePower(machine));
            case 4 -> losePowerEverywhere();
            case 5, 6 -> machine.pause(world.milliseconds(1, 900));
            case 7 -> IntStream.range(0, Network.PLACES).forEach(other -> cut(machine.place, other));
            case 8 -> sentinels.forEach(sentinel -> cut(machine.place, sentinel.place()));
            case 9 -> split();
            case 10 -> network.cut(machine.place, world.random().nextInt(Client.FIRST_NETWORK_INDEX));
            case 11 -> network.loss(world.random().nextDouble() / 2);
            case 12 -> changeSentinel();
            case 13 -> machine.failAfter(world.random().nextInt(1, 10), this::losePowerEverywhere);
            case 14 -> failFsync(machine);
            case 15 -> cluster.machines().forEach(this::failFsync);
            case 16 -> loseData(machine, () -> machine.disk().damage(world.random()));
            case 17 -> removeReplicaInPartition();
            default -> loseData(machine, machine::loseDirectory);
        }
        world.after(world.milliseconds(5, intervalMsMax), this::next);
    }

    private Machine anyMachine() {
        var machines = cluster.machines();
        if (world.happens(MASTER_CHOSEN)) {
            for (var machine : machines) {
                var node = machine.process();
                if (node != null && node.role().isMaster()) {
                    return machine;
                }
            }
        }
        return machines.get(world.random().nextInt(machines.size()));
    }

    private void restart(Machine machine) {
        world.after(
                world.happens(LONG_OUTAGE) ? world.milliseconds(500, 3_500) : world.milliseconds(1, 300),
                machine::start);
    }

    private void losePower(Machine machine) {
        machine.losePower();
        restart(machine);
    }

    private void losePowerEverywhere() {
        powerFailures++;
        powerFailuresInWrites += cluster.machines().stream().anyMatch(Faults::isWriting) ? 1 : 0;
        var hit = anyMachine();
        if (world.happens(DAMAGED)) {
            loseData(hit, () -> hit.disk().damage(world.random()));
        }
        cluster.machines().forEach(this::losePower);
    }

    private static boolean isWriting(Machine machine) {
        var node = machine.process();
        return node != null && node.journal().file().durable() < node.journal().end();
    }

    private void failFsync(Machine machine) {
        machine.disk().failFsync(world.random().nextInt(1, 5));
    }

    private void cut(int one, int other) {
        if (one != other) {
            network.cut(one, other);
            network.cut(other, one);
        }
    }

    /// Partitions the network: two groups of nodes and sentinels cannot reach each other. Clients reach both.
    private void split() {
        long side = world.random().nextLong();
        for (int one = 0; one < Client.FIRST_NETWORK_INDEX; one++) {
            for (int other = 0; other < one; other++) {
                if ((side >> one & 1) != (side >> other & 1)) {
                    cut(one, other);
                }
            }
        }
    }

    /// Cuts off the master together with a replica, so that they can go on acknowledging writes, and removes that
    /// replica at about the same time.
    private void removeReplicaInPartition() {
        var shard = cluster.shard();
        if (shard.replicas().isEmpty()) {
            return;
        }
        var replica =
                shard.replicas().get(world.random().nextInt(shard.replicas().size()));
        var side = List.of(cluster.machine(shard.master()).place, cluster.machine(replica).place);
        world.after(world.milliseconds(0, 100), () -> operator.remove(replica));
        world.after(world.milliseconds(0, 50), () -> cutOff(side));
    }

    private void cutOff(List<Integer> side) {
        if (!isStopped) {
            IntStream.range(0, Client.FIRST_NETWORK_INDEX)
                    .filter(other -> !side.contains(other))
                    .forEach(other -> side.forEach(place -> cut(place, other)));
        }
    }

    /// Makes another sentinel the leader of the group. For a while, the former one also believes that it leads.
    private void changeSentinel() {
        var next = sentinels.get(world.random().nextInt(sentinels.size()));
        next.active(true);
        world.after(world.milliseconds(1, 800), () -> sentinels.forEach(each -> each.active(each == next)));
    }

    /// At most one node loses data that it had on disk, and only if other voters stay and all have a copy on disk:
    /// strict replication with one replica tolerates no more.
    private void loseData(Machine machine, Runnable loss) {
        var shard = cluster.shard();
        var others = shard.nodes().stream()
                .filter(node -> shard.voterIds().contains(node.getId()))
                .map(cluster::machine)
                .filter(other -> other != machine)
                .toList();
        boolean isCopied = shard.strictReplicaCount() > 0
                && shard.entry().getLeavingCount() == 0
                && !others.isEmpty()
                && others.stream().allMatch(Faults::hasCopy);
        if (isCopied && !hasLostData) {
            hasLostData = true;
            machine.kill();
            loss.run();
            restart(machine);
        }
    }

    private static boolean hasCopy(Machine machine) {
        var node = machine.process();
        return node != null && node.hasCompleteCopy() && node.journal().file().durable() > 0;
    }

    /// Ends all faults.
    void end() {
        isStopped = true;
        operator.end();
        network.heal();
        for (int i = 0; i < sentinels.size(); i++) {
            sentinels.get(i).active(i == 0);
        }
        cluster.machines().forEach(machine -> world.after(world.milliseconds(1, 100), machine::start));
    }
}
