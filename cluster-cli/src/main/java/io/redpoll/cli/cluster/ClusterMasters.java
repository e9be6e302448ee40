package io.redpoll.cli.cluster;

import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The masters of a running cluster of any kind, with the slots of each.
public final class ClusterMasters {
    private ClusterMasters() {}

    /// Asks a node for the masters with CLUSTER SLOTS, so only the node's client port is needed.
    ///
    /// @throws OperatorException if a slot has no master
    public static Map<HostAndPort, BitSet> readSlotsByMaster(ServerConnection node) {
        var masters = new LinkedHashMap<HostAndPort, BitSet>();
        var all = new BitSet(HashSlot.COUNT);
        if (node.call(List.of("CLUSTER", "SLOTS")) instanceof List<?> ranges) {
            for (var each : ranges) {
                if (each instanceof List<?> range
                        && range.size() > 2
                        && range.get(0) instanceof Long first
                        && range.get(1) instanceof Long last
                        && first >= 0
                        && first <= last
                        && last < HashSlot.COUNT
                        && range.get(2) instanceof List<?> master
                        && master.size() > 1) {
                    var slots = masters.computeIfAbsent(address(node, master), key -> new BitSet(HashSlot.COUNT));
                    slots.set(first.intValue(), last.intValue() + 1);
                    all.or(slots);
                }
            }
        }
        if (all.cardinality() < HashSlot.COUNT) {
            throw new OperatorException("the cluster of %s serves only %d of 16384 slots: repair it first"
                    .formatted(node.address().displayText(), all.cardinality()));
        }
        return masters;
    }

    /// The address of a master. A node that does not know its own address leaves it empty.
    private static HostAndPort address(ServerConnection node, List<?> master) {
        var host = master.get(0) instanceof String named && !named.isEmpty() && !named.equals("?")
                ? named
                : node.address().host();
        return AddressParser.parse(host + ":" + master.get(1));
    }
}
