package io.redpoll.node.cluster;

import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotRange;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Who serves which slot, as of one version of the cluster map. Immutable: a new map replaces it whole.
@SuppressWarnings("EnumOrdinal") // an index of STATES
public final class SlotMap {
    private static final SlotState[] STATE_BY_ORDINAL = SlotState.values();

    /// An entry of [#stateAndFrozenBitBySlot] is the ordinal of a [SlotState], plus this bit if the slot is
    /// frozen.
    private static final byte FROZEN_BIT = 1 << 6;

    private static final byte OWNED_AND_NOT_FROZEN = (byte) SlotState.OWNED.ordinal();

    private static final AtomicLong INSTANCE_COUNTER = new AtomicLong();

    private final long instanceId = INSTANCE_COUNTER.incrementAndGet();
    private final ClusterMap clusterMap;
    private final String ownNodeId;
    private final Map<String, NodeEntry> nodeById = new HashMap<>();
    private final Map<String, ShardEntry> shardById = new HashMap<>();
    private final Map<String, ShardEntry> shardOfNode = new HashMap<>();
    private final @Nullable ShardEntry[] shardOfSlot = new ShardEntry[HashSlot.COUNT];
    private final byte[] stateAndFrozenBitBySlot = new byte[HashSlot.COUNT];
    private final List<SlotRange> movedAwaySlots;
    private final boolean isMaster;
    private final boolean isReplica;
    private final int assignedSlotCount;

    /// The map of a node that belongs to no cluster yet.
    public static SlotMap empty(String ownNodeId) {
        return new SlotMap(ClusterMap.getDefaultInstance(), ownNodeId);
    }

    /// @param ownNodeId this node's id; it need not be in the map
    public SlotMap(ClusterMap map, String ownNodeId) {
        this(map, ownNodeId, List.of(), null);
    }

    /// @param frozenSlots slots whose commands are held back, because another node is about to take them over with
    /// a copy of their keys
    /// @param previous the map that was used before. If the new one does not have this node any more, the node may
    ///     still have old copies of keys from its former shard.
    SlotMap(ClusterMap map, String ownNodeId, List<SlotRange> frozenSlots, @Nullable SlotMap previous) {
        this.clusterMap = map;
        this.ownNodeId = ownNodeId;
        for (var node : map.getNodesList()) {
            nodeById.put(node.getId(), node);
        }
        int slotCount = 0;
        for (var shard : map.getShardsList()) {
            shardById.putIfAbsent(shard.getId(), shard);
            shardOfNode.put(shard.getMaster(), shard);
            shard.getReplicasList().forEach(replica -> shardOfNode.put(replica, shard));
            for (var range : shard.getSlotsList()) {
                Arrays.fill(shardOfSlot, range.getFirst(), range.getLast() + 1, shard);
                slotCount += range.getLast() + 1 - range.getFirst();
            }
        }
        assignedSlotCount = slotCount;
        var ownShard = shardOfNode.get(ownNodeId);
        isMaster = ownShard != null && ownShard.getMaster().equals(ownNodeId);
        isReplica = ownShard != null && !isMaster;
        movedAwaySlots =
                ownShard != null ? ownShard.getMovedAwayList() : previous != null ? previous.movedAwaySlots : List.of();
        Arrays.fill(stateAndFrozenBitBySlot, (byte) SlotState.FOREIGN.ordinal());
        setStates(movedAwaySlots, SlotState.MOVED_AWAY);
        if (ownShard != null) {
            setStatesOfOwnShard(ownShard);
        }
        slotsOf(frozenSlots).forEach(slot -> stateAndFrozenBitBySlot[slot] |= FROZEN_BIT);
    }

    /// The sentinels never give a slot two of these states, except that a migrating slot is also owned.
    private void setStatesOfOwnShard(ShardEntry ownShard) {
        setStates(ownShard.getSlotsList(), SlotState.OWNED);
        for (var move : clusterMap.getMovesList()) {
            if (move.getSource().equals(ownShard.getId())) {
                setState(move.getSlot(), SlotState.MIGRATING);
            } else if (move.getTarget().equals(ownShard.getId())) {
                setState(move.getSlot(), SlotState.IMPORTING);
            }
        }
        for (var transfer : clusterMap.getTransfersList()) {
            if (transfer.getTarget().equals(ownShard.getId())) {
                setStates(transfer.getSlotsList(), SlotState.IMPORTING_ATOMICALLY);
            }
        }
    }

    private void setStates(List<SlotRange> ranges, SlotState state) {
        slotsOf(ranges).forEach(slot -> setState(slot, state));
    }

    private void setState(int slot, SlotState state) {
        stateAndFrozenBitBySlot[slot] = (byte) state.ordinal();
    }

    private static IntStream slotsOf(List<SlotRange> ranges) {
        return ranges.stream().flatMapToInt(range -> IntStream.rangeClosed(range.getFirst(), range.getLast()));
    }

    /// Identifies this object within the process, so that a caller can notice a change without keeping the map.
    public long instanceId() {
        return instanceId;
    }

    /// A node's entry as shown to a client: with the address at which this client reaches the node.
    static NodeEntry entryShownTo(Session client, NodeEntry node) {
        var clientAddress = node.getClientAddress();
        boolean usesClientAddress = node.hasClientAddress()
                && (!clientAddress.getOnlyExternal() || client.connection().isExternal());
        if (!usesClientAddress) {
            return node;
        }
        var entryForClient = node.toBuilder().setPort(clientAddress.getPort()).setTlsPort(clientAddress.getTlsPort());
        if (!clientAddress.getHost().isEmpty()) {
            entryForClient.setHost(clientAddress.getHost());
            if (clientAddress.getOnlyExternal() && !node.getHostname().isEmpty()) {
                entryForClient.setHostname(clientAddress.getHost());
            }
        }
        return entryForClient.build();
    }

    /// The port of a node for a client: the TLS port if the client uses TLS and the node has such a port.
    public static int portForClient(NodeEntry node, Session client) {
        return client.connection().isEncrypted() && node.getTlsPort() != 0 ? node.getTlsPort() : node.getPort();
    }

    public ClusterMap clusterMap() {
        return clusterMap;
    }

    /// Whether the sentinels run inside of nodes, some of which may have left the cluster; false if none are known.
    boolean hasOnlyEmbeddedSentinels() {
        return clusterMap.getSentinelsCount() > 0
                && clusterMap.getSentinelsList().stream()
                        .allMatch(entry -> entry.getInNode() || nodeById.containsKey(entry.getId()));
    }

    public long version() {
        return clusterMap.getVersion();
    }

    public String ownNodeId() {
        return ownNodeId;
    }

    /// Whether this node is the master of its shard.
    public boolean isMaster() {
        return isMaster;
    }

    /// Whether this node is a replica of its shard. A node that is in no shard is neither master nor replica.
    public boolean isReplica() {
        return isReplica;
    }

    public SlotState stateOf(int slot) {
        return STATE_BY_ORDINAL[stateAndFrozenBitBySlot[slot] & ~FROZEN_BIT];
    }

    /// Whether the slot belongs to this node's shard.
    public boolean belongsToOwnShard(int slot) {
        return stateOf(slot).isOwned();
    }

    /// Whether commands on the slot are held back, for the last step of an atomic migration.
    public boolean isFrozen(int slot) {
        return (stateAndFrozenBitBySlot[slot] & FROZEN_BIT) != 0;
    }

    /// Whether the slot belongs to this node's shard, and is not frozen.
    public boolean isServed(int slot) {
        return belongsToOwnShard(slot) && !isFrozen(slot);
    }

    /// Whether the slot is [SlotState#OWNED] and not frozen. This is the usual case, and takes a single read.
    public boolean isOwnedAndNotFrozen(int slot) {
        return stateAndFrozenBitBySlot[slot] == OWNED_AND_NOT_FROZEN;
    }

    /// The slots that are [SlotState#MOVED_AWAY].
    public IntStream movedAwaySlots() {
        return slotsOf(movedAwaySlots);
    }

    /// The source and the target of a slot that is moving; null if it is not moving.
    public @Nullable SlotMove ongoingMoveOfSlot(int slot) {
        return clusterMap.getMovesList().stream()
                .filter(move -> move.getSlot() == slot)
                .findFirst()
                .orElse(null);
    }

    public @Nullable ShardEntry shard(String shardId) {
        return shardById.get(shardId);
    }

    /// How many slots are served by some shard.
    public int assignedSlotCount() {
        return assignedSlotCount;
    }

    public @Nullable ShardEntry shardOfSlot(int slot) {
        return shardOfSlot[slot];
    }

    public @Nullable ShardEntry shardOfNode(String nodeId) {
        return shardOfNode.get(nodeId);
    }

    public @Nullable NodeEntry node(String nodeId) {
        return nodeById.get(nodeId);
    }

    /// The IDs of the replicas of this node's shard.
    public List<String> ownReplicaIds() {
        var ownShard = shardOfNode.get(ownNodeId);
        return ownShard == null ? List.of() : ownShard.getReplicasList();
    }

    public @Nullable NodeEntry masterOf(ShardEntry shard) {
        return nodeById.get(shard.getMaster());
    }

    public List<NodeEntry> nodes() {
        return clusterMap.getNodesList();
    }

    public List<ShardEntry> shards() {
        return clusterMap.getShardsList();
    }
}
