package io.redpoll.chaos.simulation;

import io.redpoll.chaos.history.MastersByEpoch;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.shard.Master;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlOutcome;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// A cluster of one shard: its machines, and the state on which its sentinels have agreed. There is no Raft here:
/// proposals are applied one after the other.
final class Cluster {
    static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(50);
    static final long HEARTBEAT_NS = TimeUnit.MILLISECONDS.toNanos(200);
    static final long SILENCE_MS_MAX = 600;

    private final World world;
    private final Network network;
    private final StrictConfig strict;
    private final List<Machine> machines;
    private final MastersByEpoch mastersByEpoch = new MastersByEpoch();
    private final Interference interference;
    private VoterChanges changes = VoterChanges.NONE;
    private ControlState state = ControlState.empty();
    private Consumer<Machine> onEpoch = master -> {};

    /// @param nodes the size of the shard at first; there is one more machine
    Cluster(World world, Network network, int nodes, StrictConfig strict, Interference interference) {
        this.world = world;
        this.network = network;
        this.strict = strict;
        this.interference = interference;
        this.machines = IntStream.rangeClosed(0, nodes)
                .mapToObj(place -> new Machine(place, world, network, this, interference))
                .toList();
    }

    /// Starts the nodes and makes a shard of all but the last one.
    void create() {
        machines.forEach(Machine::start);
        var nodes = machines.stream().map(Cluster::entry).toList();
        var shard = NewShard.newBuilder()
                .setMaster(nodes.getFirst())
                .addAllReplicas(nodes.subList(1, nodes.size() - 1))
                .addSlots(SlotRange.newBuilder());
        propose(ControlEntry.newBuilder()
                .setProposal(Proposal.newBuilder()
                        .setCreate(CreateCluster.newBuilder().addShards(shard)))
                .build());
    }

    private static NodeEntry entry(Machine machine) {
        return Objects.requireNonNull(machine.process()).entry();
    }

    /// The configuration with which the nodes begin.
    StrictConfig strict() {
        return strict;
    }

    List<Machine> machines() {
        return machines;
    }

    Machine machine(Master master) {
        return machines.get(master.port() - 1);
    }

    Machine machine(NodeEntry node) {
        return machines.get(node.getPort() - 1);
    }

    Shard shard() {
        return state.shards().getFirst();
    }

    ControlState state() {
        return state;
    }

    VoterChanges changes() {
        return changes;
    }

    ClusterMap map() {
        return state.map();
    }

    /// Called when a node has begun an epoch.
    void becameMaster(Machine machine, String nodeId, long epoch) {
        mastersByEpoch.add(shard().name(), epoch, nodeId);
        onEpoch.accept(machine);
    }

    /// Sets the listener that is told the master's machine when an epoch begins.
    void onEpoch(Consumer<Machine> listener) {
        onEpoch = listener;
    }

    MastersByEpoch mastersByEpoch() {
        return mastersByEpoch;
    }

    private ControlOutcome propose(ControlEntry entry) {
        var applied = state.apply(interference.entry(entry, state));
        if (!state.shards().isEmpty()) {
            changes = changes.plus(
                    VoterChanges.between(shard(), applied.state().shards().getFirst()));
        }
        boolean isNew = state.map().getVersion() != applied.state().map().getVersion();
        state = applied.state();
        if (isNew) {
            machines.forEach(this::sendMap);
        }
        return applied.outcome();
    }

    /// Proposes a change on behalf of a sentinel.
    void propose(ControlEntry entry, Consumer<ControlOutcome> then) {
        world.after(world.microseconds(100, 20_000), () -> {
            var outcome = propose(entry);
            world.after(world.microseconds(100, 20_000), () -> then.accept(outcome));
        });
    }

    /// Sends the newest map to nodes that do not have it.
    void sendMaps() {
        machines.stream()
                .filter(machine -> machine.map().getVersion() < state.map().getVersion())
                .forEach(this::sendMap);
    }

    private void sendMap(Machine to) {
        var map = state.map();
        network.send(
                SimulatedSentinel.PLACE,
                to.place,
                0,
                () -> to.arrive(() -> {
                    var node = to.process();
                    if (node != null) {
                        node.apply(map);
                    }
                }));
    }
}
