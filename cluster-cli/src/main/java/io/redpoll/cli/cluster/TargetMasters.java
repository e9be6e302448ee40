package io.redpoll.cli.cluster;

import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/// The nodes that receive keys: the masters of a cluster, or a single node.
public final class TargetMasters {
    private final List<HostAndPort> nodes;
    private final boolean isCluster;

    /// For each slot the index of its master among the nodes.
    private final int[] nodeIndexBySlot = new int[HashSlot.COUNT];

    private TargetMasters(Map<HostAndPort, BitSet> slotsByMaster, boolean isCluster) {
        this.nodes = List.copyOf(slotsByMaster.keySet());
        this.isCluster = isCluster;
        slotsByMaster.forEach(
                (node, slots) -> slots.stream().forEach(slot -> nodeIndexBySlot[slot] = nodes.indexOf(node)));
    }

    public static TargetMasters of(ClusterView cluster) {
        var slotsByMaster = new LinkedHashMap<HostAndPort, BitSet>();
        for (var shard : cluster.map().getShardsList()) {
            slotsByMaster.put(cluster.address(shard.getMaster()), SlotRanges.of(shard.getSlotsList()));
        }
        return new TargetMasters(slotsByMaster, true);
    }

    /// The masters of a cluster, from [ClusterMasters].
    public static TargetMasters of(Map<HostAndPort, BitSet> slotsByMaster) {
        return new TargetMasters(slotsByMaster, true);
    }

    public static TargetMasters of(HostAndPort node) {
        return new TargetMasters(Map.of(node, new BitSet()), false);
    }

    public List<HostAndPort> nodes() {
        return nodes;
    }

    /// The index among [#nodes()] of the master that serves a slot.
    public int nodeIndexOf(int slot) {
        return nodeIndexBySlot[slot];
    }

    /// Whether the target is a cluster, which has only database 0 and allows only one slot for each command.
    public boolean isCluster() {
        return isCluster;
    }

    /// Opens a connection to each node, in the order of [#nodes()].
    ///
    /// @param onError called for each command that fails, see [Pipeline]
    public List<Pipeline> openPipelines(Credentials credentials, BiConsumer<String, String> onError) {
        var openedPipelines = new ArrayList<Pipeline>();
        try {
            for (var node : nodes) {
                openedPipelines.add(new Pipeline(new ServerConnection(node, credentials), onError));
            }
            return List.copyOf(openedPipelines);
        } catch (OperatorException e) {
            openedPipelines.forEach(Pipeline::close);
            throw e;
        }
    }
}
