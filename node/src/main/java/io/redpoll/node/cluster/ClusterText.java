package io.redpoll.node.cluster;

import io.redpoll.node.config.ClusterDownConfig;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The texts of CLUSTER NODES and CLUSTER INFO, in the formats that Redis's tools parse.
public final class ClusterText {
    private static final String NO_MASTER_PLACEHOLDER = "-";

    private ClusterText() {}

    /// A line for each node of the map. A node that is in no cluster lists only itself, even if it has received the map
    /// from its sentinels, because that is how tools recognize a new node.
    ///
    /// @param output gets the text in short pieces, because the moving slots can make one line a megabyte long
    static void writeNodeLines(SlotMap slotMap, NodeEntry ownNode, Session session, Consumer<String> output) {
        for (var node : isOwnNodeMissingFromMap(slotMap) ? List.of(ownNode) : slotMap.nodes()) {
            output.accept(nodeLineWithoutSlots(node, slotMap, session));
            var shard = slotMap.shardOfNode(node.getId());
            if (shard != null && isMaster(node, shard)) {
                shard.getSlotsList()
                        .forEach(range -> output.accept(" " + range.getFirst()
                                + (range.getLast() == range.getFirst() ? "" : "-" + range.getLast())));
                if (node.getId().equals(slotMap.ownNodeId())) {
                    writeMovingSlots(shard, slotMap, output);
                }
            }
            output.accept("\n");
        }
    }

    private static boolean isOwnNodeMissingFromMap(SlotMap slotMap) {
        return slotMap.node(slotMap.ownNodeId()) == null;
    }

    /// `id host:port@bus-port[,hostname] flags master ping pong epoch link`, which is the whole line of a replica.
    static String nodeLineWithoutSlots(NodeEntry entry, SlotMap slotMap, Session session) {
        var node = SlotMap.entryShownTo(session, entry);
        var shard = slotMap.shardOfNode(node.getId());
        boolean isMaster = isMaster(node, shard);
        var flags = new StringBuilder();
        if (node.getId().equals(slotMap.ownNodeId())) {
            flags.append("myself,");
        }
        flags.append(isMaster ? "master" : "slave");
        if (node.getFailing()) {
            flags.append(",fail");
        }
        var line = new StringBuilder()
                .append(node.getId())
                .append(' ')
                .append(node.getHost())
                .append(':')
                .append(SlotMap.portForClient(node, session))
                .append('@')
                .append(busPort(node));
        if (!node.getHostname().isEmpty()) {
            line.append(',').append(node.getHostname());
        }
        line.append(' ')
                .append(flags)
                .append(' ')
                .append(isMaster || shard == null ? NO_MASTER_PLACEHOLDER : shard.getMaster())
                .append(" 0 0 ")
                .append(shard == null ? 0 : shard.getEpoch())
                .append(node.getFailing() ? " disconnected" : " connected");
        return line.toString();
    }

    /// Writes the slots that are moving, as Redis does for a node's own line only: `[7629->-target]` and
    /// `[7629-<-source]`, with the ids of the masters.
    private static void writeMovingSlots(ShardEntry ownShard, SlotMap slotMap, Consumer<String> output) {
        for (var move : slotMap.clusterMap().getMovesList()) {
            boolean isMigratingAway = move.getSource().equals(ownShard.getId());
            var otherShard = slotMap.shard(isMigratingAway ? move.getTarget() : move.getSource());
            if (otherShard != null && (isMigratingAway || move.getTarget().equals(ownShard.getId()))) {
                output.accept(" [" + move.getSlot() + (isMigratingAway ? "->-" : "-<-") + otherShard.getMaster() + "]");
            }
        }
    }

    static boolean isMaster(NodeEntry node, @Nullable ShardEntry shard) {
        return shard == null || shard.getMaster().equals(node.getId());
    }

    /// Whether every slot has a master that is not failing.
    static boolean areAllSlotsCovered(SlotMap slotMap) {
        return slotMap.assignedSlotCount() == HashSlot.COUNT && countSlotsOfFailingMasters(slotMap) == 0;
    }

    private static int countSlotsOfFailingMasters(SlotMap slotMap) {
        int failingSlotCount = 0;
        for (var shard : slotMap.shards()) {
            var master = slotMap.masterOf(shard);
            if (master == null || master.getFailing()) {
                failingSlotCount += shard.getSlotsList().stream()
                        .mapToInt(range -> range.getLast() - range.getFirst() + 1)
                        .sum();
            }
        }
        return failingSlotCount;
    }

    /// The text of CLUSTER INFO.
    public static String formatClusterInfo(ServingState state) {
        var map = state.slotMap();
        var shownSlotMap = isOwnNodeMissingFromMap(map) ? SlotMap.empty(map.ownNodeId()) : map;
        int failingSlotCount = countSlotsOfFailingMasters(shownSlotMap);
        long highestEpoch = shownSlotMap.shards().stream()
                .mapToLong(ShardEntry::getEpoch)
                .max()
                .orElse(0);
        var ownShard = shownSlotMap.shardOfNode(shownSlotMap.ownNodeId());
        long shardsWithSlotsCount = shownSlotMap.shards().stream()
                .filter(shard -> shard.getSlotsCount() > 0)
                .count();
        boolean isOk = state.clusterDownConfig().fullCoverageRequirement() == ClusterDownConfig.Coverage.NO
                ? shownSlotMap.assignedSlotCount() > failingSlotCount
                : areAllSlotsCovered(shownSlotMap);
        return "cluster_state:" + (isOk && !state.hasRestriction(ServingState.LEASE_EXPIRED) ? "ok" : "fail") + "\r\n"
                + "cluster_slots_assigned:" + shownSlotMap.assignedSlotCount() + "\r\n"
                + "cluster_slots_ok:" + (shownSlotMap.assignedSlotCount() - failingSlotCount) + "\r\n"
                + "cluster_slots_pfail:0\r\n"
                + "cluster_slots_fail:" + failingSlotCount + "\r\n"
                + "cluster_known_nodes:" + Math.max(1, shownSlotMap.nodes().size()) + "\r\n"
                + "cluster_size:" + shardsWithSlotsCount + "\r\n"
                + "cluster_current_epoch:" + highestEpoch + "\r\n"
                + "cluster_my_epoch:" + (ownShard == null ? 0 : ownShard.getEpoch()) + "\r\n"
                + "cluster_stats_messages_sent:0\r\n"
                + "cluster_stats_messages_received:0\r\n"
                + "total_cluster_links_buffer_limit_exceeded:0\r\n";
    }

    /// The port that Redis would use for its cluster bus. Nothing listens there, but clients parse it.
    private static int busPort(NodeEntry node) {
        int defaultBusPort = node.getPeerPort() + 10_000;
        return node.getBusPort() != 0
                ? node.getBusPort()
                : defaultBusPort <= 65_535 ? defaultBusPort : node.getPeerPort();
    }
}
