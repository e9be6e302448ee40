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
    public static Map<HostAndPort, BitSet> readSlotsByMaster(ServerConnection connection) {
        var slotsByMaster = new LinkedHashMap<HostAndPort, BitSet>();
        var coveredSlots = new BitSet(HashSlot.COUNT);
        if (connection.call(List.of("CLUSTER", "SLOTS")) instanceof List<?> ranges) {
            for (var each : ranges) {
                if (each instanceof List<?> range
                        && range.size() > 2
                        && range.get(0) instanceof Long firstSlot
                        && range.get(1) instanceof Long lastSlot
                        && firstSlot >= 0
                        && firstSlot <= lastSlot
                        && lastSlot < HashSlot.COUNT
                        && range.get(2) instanceof List<?> masterFields
                        && masterFields.size() > 1) {
                    var slots = slotsByMaster.computeIfAbsent(
                            parseMasterAddress(connection, masterFields), key -> new BitSet(HashSlot.COUNT));
                    slots.set(firstSlot.intValue(), lastSlot.intValue() + 1);
                    coveredSlots.or(slots);
                }
            }
        }
        if (coveredSlots.cardinality() < HashSlot.COUNT) {
            throw new OperatorException("the cluster of %s serves only %d of 16384 slots: repair it first"
                    .formatted(connection.address().displayText(), coveredSlots.cardinality()));
        }
        return slotsByMaster;
    }

    /// The address of a master. A node that does not know its own address leaves it empty.
    private static HostAndPort parseMasterAddress(ServerConnection connection, List<?> masterFields) {
        var host = masterFields.get(0) instanceof String reportedHost
                        && !reportedHost.isEmpty()
                        && !reportedHost.equals("?")
                ? reportedHost
                : connection.address().host();
        return AddressParser.parse(host + ":" + masterFields.get(1));
    }
}
