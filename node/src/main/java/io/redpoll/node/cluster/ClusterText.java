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
    static void writeNodeLines(SlotMap slots, NodeEntry self, Session session, Consumer<String> output) {
        for (var node : isOwnNodeMissingFromMap(slots) ? List.of(self) : slots.nodes()) {
            output.accept(lineWithoutSlots(node, slots, session));
            var shard = slots.shardOfNode(node.getId());
            if (shard != null && isMaster(node, shard)) {
                shard.getSlotsList()
                        .forEach(range -> output.accept(" " + range.getFirst()
                                + (range.getLast() == range.getFirst() ? "" : "-" + range.getLast())));
                if (node.getId().equals(slots.ownNodeId())) {
                    writeMovingSlots(shard, slots, output);
                }
            }
            output.accept("\n");
        }
    }

    private static boolean isOwnNodeMissingFromMap(SlotMap slots) {
        return slots.node(slots.ownNodeId()) == null;
    }

    /// `id host:port@bus-port[,hostname] flags master ping pong epoch link`, which is the whole line of a replica.
    static String lineWithoutSlots(NodeEntry entry, SlotMap slots, Session session) {
        var node = SlotMap.entryShownTo(session, entry);
        var shard = slots.shardOfNode(node.getId());
        boolean isMaster = isMaster(node, shard);
        var flags = new StringBuilder();
        if (node.getId().equals(slots.ownNodeId())) {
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
                .append(SlotMap.port(node, session))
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
    private static void writeMovingSlots(ShardEntry own, SlotMap slots, Consumer<String> output) {
        for (var move : slots.clusterMap().getMovesList()) {
            boolean isLeaving = move.getSource().equals(own.getId());
            var other = slots.shard(isLeaving ? move.getTarget() : move.getSource());
            if (other != null && (isLeaving || move.getTarget().equals(own.getId()))) {
                output.accept(" [" + move.getSlot() + (isLeaving ? "->-" : "-<-") + other.getMaster() + "]");
            }
        }
    }

    static boolean isMaster(NodeEntry node, @Nullable ShardEntry shard) {
        return shard == null || shard.getMaster().equals(node.getId());
    }

    /// Whether every slot has a master that is not failing.
    static boolean areAllSlotsCovered(SlotMap slots) {
        return slots.assignedSlotCount() == HashSlot.COUNT && countFailingSlots(slots) == 0;
    }

    private static int countFailingSlots(SlotMap slots) {
        int failing = 0;
        for (var shard : slots.shards()) {
            var master = slots.masterOf(shard);
            if (master == null || master.getFailing()) {
                failing += shard.getSlotsList().stream()
                        .mapToInt(range -> range.getLast() - range.getFirst() + 1)
                        .sum();
            }
        }
        return failing;
    }

    /// The text of CLUSTER INFO.
    public static String formatInfo(ServingState state) {
        var map = state.slotMap();
        var slots = isOwnNodeMissingFromMap(map) ? SlotMap.empty(map.ownNodeId()) : map;
        int failing = countFailingSlots(slots);
        long epoch =
                slots.shards().stream().mapToLong(ShardEntry::getEpoch).max().orElse(0);
        var own = slots.shardOfNode(slots.ownNodeId());
        long size = slots.shards().stream()
                .filter(shard -> shard.getSlotsCount() > 0)
                .count();
        boolean isOk = state.clusterDownConfig().fullCoverageRequirement() == ClusterDownConfig.Coverage.NO
                ? slots.assignedSlotCount() > failing
                : areAllSlotsCovered(slots);
        return "cluster_state:" + (isOk && !state.hasRestriction(ServingState.LEASE_EXPIRED) ? "ok" : "fail") + "\r\n"
                + "cluster_slots_assigned:" + slots.assignedSlotCount() + "\r\n"
                + "cluster_slots_ok:" + (slots.assignedSlotCount() - failing) + "\r\n"
                + "cluster_slots_pfail:0\r\n"
                + "cluster_slots_fail:" + failing + "\r\n"
                + "cluster_known_nodes:" + Math.max(1, slots.nodes().size()) + "\r\n"
                + "cluster_size:" + size + "\r\n"
                + "cluster_current_epoch:" + epoch + "\r\n"
                + "cluster_my_epoch:" + (own == null ? 0 : own.getEpoch()) + "\r\n"
                + "cluster_stats_messages_sent:0\r\n"
                + "cluster_stats_messages_received:0\r\n"
                + "total_cluster_links_buffer_limit_exceeded:0\r\n";
    }

    /// The port that Redis would use for its cluster bus. Nothing listens there, but clients parse it.
    private static int busPort(NodeEntry node) {
        int usual = node.getPeerPort() + 10_000;
        return node.getBusPort() != 0 ? node.getBusPort() : usual <= 65_535 ? usual : node.getPeerPort();
    }
}
