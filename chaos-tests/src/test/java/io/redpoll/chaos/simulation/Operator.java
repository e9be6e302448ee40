package io.redpoll.chaos.simulation;

import io.redpoll.proto.rpc.AddNode;
import io.redpoll.proto.rpc.CancelRemoval;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.Replicate;

/// Removes and adds replicas, and changes `strict-replicas`, at random and without regard to faults.
final class Operator {
    /// The share of runs in which the operator acts all the time, and not only as part of a fault.
    private static final double BUSY = 0.5;

    /// The probability that a removal which takes long is cancelled. Otherwise its sentinel has failed.
    private static final double CANCELLED = 0.7;

    private final World world;
    private final Cluster cluster;
    private boolean isStopped;

    Operator(World world, Cluster cluster) {
        this.world = world;
        this.cluster = cluster;
    }

    void begin() {
        if (world.happens(BUSY)) {
            world.after(world.milliseconds(50, 600), this::next);
        }
    }

    private void next() {
        if (isStopped) {
            return;
        }
        switch (world.random().nextInt(8)) {
            case 0, 1, 2 -> removeAnyReplica();
            case 3 -> changeStrictReplicas();
            default -> cluster.machines().forEach(this::addSoon);
        }
        world.after(world.milliseconds(1, 500), this::next);
    }

    private void removeAnyReplica() {
        var replicas = cluster.shard().replicas();
        if (!replicas.isEmpty()) {
            remove(replicas.get(world.random().nextInt(replicas.size())));
        }
    }

    /// CLUSTER FORGET. Afterwards, the node keeps its data, is reset, or gets an empty directory.
    void remove(NodeEntry node) {
        if (isStopped) {
            return;
        }
        forget(node);
        if (world.happens(CANCELLED)) {
            var cancel =
                    CancelRemoval.newBuilder().setShard(cluster.shard().name()).addNodeIds(node.getId());
            var entry = ControlEntry.newBuilder().setCancelRemoval(cancel).build();
            world.after(world.milliseconds(20, 1_000), () -> cluster.propose(entry, outcome -> {}));
        }
        world.after(world.milliseconds(20, 300), () -> deleteData(cluster.machine(node)));
    }

    private void forget(NodeEntry node) {
        propose(Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(node.getId())));
    }

    private void deleteData(Machine machine) {
        if (isInMap(machine)) {
            return;
        }
        switch (world.random().nextInt(3)) {
            case 0 -> machine.restartEmpty();
            case 1 -> {
                var process = machine.process();
                if (process != null) {
                    machine.arrive(process, process::reset);
                }
            }
            default -> {}
        }
    }

    /// Changes the setting on one node after the other.
    private void changeStrictReplicas() {
        int replicas = world.random().nextInt(1, 3);
        cluster.machines()
                .forEach(machine -> world.after(world.milliseconds(0, 200), () -> machine.strictReplicas(replicas)));
    }

    private void addSoon(Machine machine) {
        world.after(world.milliseconds(0, 100), () -> add(machine));
    }

    /// CLUSTER MEET, which gives a new or reset node a shard of its own, and then CLUSTER REPLICATE.
    private void add(Machine machine) {
        var process = machine.process();
        if (process != null && !isInMap(machine)) {
            propose(Proposal.newBuilder()
                    .setMeet(AddNode.newBuilder()
                            .setNode(process.entry())
                            .setFormerShardId(process.identity().shardId())));
        }
        world.after(world.milliseconds(20, 50), () -> replicate(machine));
    }

    private void replicate(Machine machine) {
        cluster.state().shards().stream()
                .skip(1)
                .filter(shard -> cluster.machine(shard.master()) == machine)
                .forEach(shard -> propose(Proposal.newBuilder()
                        .setReplicate(Replicate.newBuilder()
                                .setNodeId(shard.master().getId())
                                .setMasterId(cluster.shard().master().getId()))));
    }

    private boolean isInMap(Machine machine) {
        return cluster.map().getNodesList().stream().anyMatch(node -> cluster.machine(node) == machine);
    }

    private void propose(Proposal.Builder proposal) {
        cluster.propose(ControlEntry.newBuilder().setProposal(proposal).build(), outcome -> {});
    }

    /// Stops acting at random. From now on, every node that runs is added, and those that no longer exist are removed.
    void end() {
        isStopped = true;
        cluster.machines().forEach(this::add);
        cluster.shard().replicas().stream().filter(this::hasSuccessor).forEach(this::forget);
        world.after(world.milliseconds(100, 200), this::end);
    }

    /// Whether the shard has another node that runs on the machine of this one.
    private boolean hasSuccessor(NodeEntry node) {
        var process = cluster.machine(node).process();
        return process != null
                && !process.entry().getId().equals(node.getId())
                && cluster.shard().node(process.entry().getId()).isPresent();
    }
}
