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
public final class SlotMap {
    /// The state of a slot from the view of this node's shard: the bits of an entry in [#places].
    private static final byte OWN = 1;

    private static final byte LEAVING = 1 << 1;
    private static final byte ARRIVING = 1 << 2;
    private static final byte MOVED_AWAY = 1 << 3;
    private static final byte ARRIVING_AT_ONCE = 1 << 4;
    private static final byte FROZEN = 1 << 5;

    private static final AtomicLong SERIALS = new AtomicLong();

    private final long serial = SERIALS.incrementAndGet();
    private final ClusterMap map;
    private final String self;
    private final Map<String, NodeEntry> nodeOfId = new HashMap<>();
    private final Map<String, ShardEntry> shardOfId = new HashMap<>();
    private final Map<String, ShardEntry> shardOfNode = new HashMap<>();
    private final @Nullable ShardEntry[] shardOfSlot = new ShardEntry[HashSlot.COUNT];
    private final byte[] places = new byte[HashSlot.COUNT];
    private final List<SlotRange> movedAway;
    private final boolean master;
    private final boolean replica;
    private final int assigned;

    /// The map of a node that belongs to no cluster yet.
    public static SlotMap none(String self) {
        return new SlotMap(ClusterMap.getDefaultInstance(), self);
    }

    /// @param self this node's id; it need not be in the map
    public SlotMap(ClusterMap map, String self) {
        this(map, self, List.of(), null);
    }

    /// @param frozen slots whose commands are held back, because another node is about to take them over with a
    /// copy of their keys
    /// @param before the map that was used before. If the new one does not have this node any more, the node may
    ///     still have old copies of keys from its former shard.
    SlotMap(ClusterMap map, String self, List<SlotRange> frozen, @Nullable SlotMap before) {
        this.map = map;
        this.self = self;
        for (var node : map.getNodesList()) {
            nodeOfId.put(node.getId(), node);
        }
        int count = 0;
        for (var shard : map.getShardsList()) {
            shardOfId.putIfAbsent(shard.getId(), shard);
            shardOfNode.put(shard.getMaster(), shard);
            shard.getReplicasList().forEach(replica -> shardOfNode.put(replica, shard));
            for (var range : shard.getSlotsList()) {
                Arrays.fill(shardOfSlot, range.getFirst(), range.getLast() + 1, shard);
                count += range.getLast() + 1 - range.getFirst();
            }
        }
        assigned = count;
        var own = shardOfNode.get(self);
        master = own != null && own.getMaster().equals(self);
        replica = own != null && !master;
        if (own != null) {
            mark(own.getSlotsList(), OWN);
            for (var move : map.getMovesList()) {
                places[move.getSlot()] |= move.getSource().equals(own.getId()) ? LEAVING : 0;
                places[move.getSlot()] |= move.getTarget().equals(own.getId()) ? ARRIVING : 0;
            }
            for (var transfer : map.getTransfersList()) {
                if (transfer.getTarget().equals(own.getId())) {
                    mark(transfer.getSlotsList(), ARRIVING_AT_ONCE);
                }
            }
        }
        mark(frozen, FROZEN);
        movedAway = own != null ? own.getMovedAwayList() : before != null ? before.movedAway : List.of();
        mark(movedAway, MOVED_AWAY);
    }

    /// Identifies this object within the process, so that a caller can notice a change without keeping the map.
    public long serial() {
        return serial;
    }

    private void mark(List<SlotRange> ranges, byte place) {
        for (var range : ranges) {
            for (int slot = range.getFirst(); slot <= range.getLast(); slot++) {
                places[slot] |= place;
            }
        }
    }

    /// A node's entry as shown to a client: with the address at which this client reaches the node.
    static NodeEntry shownTo(Session client, NodeEntry node) {
        var address = node.getClientAddress();
        boolean differs = node.hasClientAddress()
                && (!address.getOnlyExternal() || client.connection().isExternal());
        if (!differs) {
            return node;
        }
        var shown = node.toBuilder().setPort(address.getPort()).setTlsPort(address.getTlsPort());
        if (!address.getHost().isEmpty()) {
            shown.setHost(address.getHost());
            if (address.getOnlyExternal() && !node.getHostname().isEmpty()) {
                shown.setHostname(address.getHost());
            }
        }
        return shown.build();
    }

    /// The port of a node for a client: the TLS port if the client uses TLS and the node has such a port.
    public static int port(NodeEntry node, Session client) {
        return client.connection().isEncrypted() && node.getTlsPort() != 0 ? node.getTlsPort() : node.getPort();
    }

    public ClusterMap map() {
        return map;
    }

    /// Whether the sentinels run inside of nodes, some of which may have left the cluster; false if none are known.
    boolean hasSentinelsInNodes() {
        return map.getSentinelsCount() > 0
                && map.getSentinelsList().stream()
                        .allMatch(entry -> entry.getInNode() || nodeOfId.containsKey(entry.getId()));
    }

    public long version() {
        return map.getVersion();
    }

    public String self() {
        return self;
    }

    /// Whether this node is the master of its shard.
    public boolean isMaster() {
        return master;
    }

    /// Whether this node is a replica of its shard. A node that is in no shard is neither master nor replica.
    public boolean isReplica() {
        return replica;
    }

    /// Whether the slot belongs to this node's shard.
    public boolean isOwnShard(int slot) {
        return (places[slot] & OWN) != 0;
    }

    /// Whether the slot belongs to this shard and is neither moving nor frozen, so that routing need not look at its
    /// keys.
    public boolean isSettled(int slot) {
        return (places[slot] & (OWN | LEAVING | ARRIVING | ARRIVING_AT_ONCE | FROZEN)) == OWN;
    }

    /// Whether the slot belongs to this node's shard, and commands on it are not held back.
    public boolean isServed(int slot) {
        return (places[slot] & (OWN | FROZEN)) == OWN;
    }

    /// Whether keys of the slot are moving to this node's shard or away from it, one by one.
    public boolean isMoving(int slot) {
        return (places[slot] & (LEAVING | ARRIVING)) != 0;
    }

    /// Whether keys of the slot, which another shard owns, are moving here.
    public boolean isArriving(int slot) {
        return (places[slot] & (ARRIVING | ARRIVING_AT_ONCE)) != 0;
    }

    /// Whether this shard is receiving the slot by CLUSTER MIGRATESLOTS: it will own the slot as soon as it has
    /// all keys.
    public boolean isArrivingAtOnce(int slot) {
        return (places[slot] & ARRIVING_AT_ONCE) != 0;
    }

    /// Whether commands on the slot are held back.
    public boolean isFrozen(int slot) {
        return (places[slot] & FROZEN) != 0;
    }

    /// Whether the slot has moved to another shard, so that keys which are still here are old copies. Remains true
    /// after this node was removed from the cluster.
    public boolean isMovedAway(int slot) {
        return (places[slot] & MOVED_AWAY) != 0;
    }

    /// The slots for which [#isMovedAway(int)] is true.
    public IntStream movedAway() {
        return movedAway.stream().flatMapToInt(range -> IntStream.rangeClosed(range.getFirst(), range.getLast()));
    }

    /// The source and the target of a slot that is moving; null if it is not moving.
    public @Nullable SlotMove move(int slot) {
        return map.getMovesList().stream()
                .filter(move -> move.getSlot() == slot)
                .findFirst()
                .orElse(null);
    }

    public @Nullable ShardEntry shard(String id) {
        return shardOfId.get(id);
    }

    /// How many slots are served by some shard.
    public int assignedSlots() {
        return assigned;
    }

    public @Nullable ShardEntry shardOfSlot(int slot) {
        return shardOfSlot[slot];
    }

    public @Nullable ShardEntry shardOfNode(String id) {
        return shardOfNode.get(id);
    }

    public @Nullable NodeEntry node(String id) {
        return nodeOfId.get(id);
    }

    /// The IDs of the replicas of this node's shard.
    public List<String> replicas() {
        var own = shardOfNode.get(self);
        return own == null ? List.of() : own.getReplicasList();
    }

    public @Nullable NodeEntry master(ShardEntry shard) {
        return nodeOfId.get(shard.getMaster());
    }

    public List<NodeEntry> nodes() {
        return map.getNodesList();
    }

    public List<ShardEntry> shards() {
        return map.getShardsList();
    }
}
