package io.redpoll.node.cluster;

import io.redpoll.node.config.ClusterConfig.Endpoint;
import io.redpoll.node.config.ClusterDownConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Session;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotRange;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;

/// What this node may do at the moment: the part of its state that every command is checked against.
///
/// Restrictions are bits of one word, so that a command needs a single load to find out that there are none. Any thread
/// may set them. After stopping writes, a caller must lock and unlock every slot to be sure that no write is still in
/// progress (see [#addRestrictions(int)]).
public final class ServingState {
    /// The data is not complete yet.
    public static final int LOADING = 1;
    /// This node is not the master of its shard: clients cannot write, and may be allowed to read.
    public static final int REPLICA = 1 << 1;
    /// Writes wait for a planned hand-over.
    public static final int PAUSED_FOR_HAND_OVER = 1 << 2;
    /// A master that cannot renew its write lease: it accepts no writes, because they might be lost.
    public static final int LEASE_EXPIRED = 1 << 3;
    /// In strict mode: too few replicas are connected to make a reply safe.
    public static final int NO_QUORUM = 1 << 16;
    /// This node is a replica that has lost its master.
    public static final int STALE_REPLICA = 1 << 4;
    /// Fewer replicas are up to date than `min-replicas-to-write` requires.
    public static final int TOO_FEW_REPLICAS = 1 << 6;
    /// The shard is changing its master: commands on its keys wait until the new master is known.
    public static final int MASTER_CHANGING = 1 << 7;
    /// Writes wait because CLIENT PAUSE said so.
    public static final int WRITES_PAUSED = 1 << 8;
    /// All commands wait because CLIENT PAUSE said so. Set together with [#WRITES_PAUSED].
    public static final int ALL_PAUSED = 1 << 9;
    /// A slow command is running: commands on keys that it has locked wait.
    public static final int SLOW_COMMAND_RUNNING = 1 << 10;
    /// A script that has locked all keys has been running for too long.
    public static final int SCRIPT_BUSY = 1 << 11;
    /// The last snapshot failed, and `stop-writes-on-bgsave-error` is on.
    public static final int SAVE_FAILED = 1 << 12;
    /// Writes wait because the process is about to end.
    public static final int SHUTTING_DOWN = 1 << 13;
    /// Writes wait because the disk is too far behind with the append-only file.
    public static final int AOF_LAGGING = 1 << 14;
    /// Commands on some slots wait while other nodes take these over: see [#setFrozenSlots(List)].
    public static final int SLOTS_FROZEN = 1 << 15;
    /// Replaces [#SLOTS_FROZEN] if the sentinels do not say who owns the frozen slots: commands on them fail.
    public static final int SLOT_OWNER_UNKNOWN = 1 << 20;
    /// A slot has no working master, and `cluster-require-full-coverage` is `yes`.
    public static final int SLOTS_UNCOVERED = 1 << 21;
    /// Writes are refused, and no key expires or is evicted, because the disk of the append-only file is full.
    public static final int DISK_FULL = 1 << 22;
    /// All reasons for which the data must not change: no key expires or is evicted meanwhile.
    public static final int ANY_WRITE_PAUSE = PAUSED_FOR_HAND_OVER | WRITES_PAUSED | SHUTTING_DOWN | AOF_LAGGING;
    /// Cluster mode is on: commands are routed by the slot map.
    public static final int CLUSTER_MODE = 1 << 5;

    private static final VarHandle RESTRICTIONS_HANDLE;

    static {
        try {
            RESTRICTIONS_HANDLE = MethodHandles.lookup().findVarHandle(ServingState.class, "restrictions", int.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final boolean isClusterEnabled;
    private final LocalWrites localWrites = new LocalWrites();
    private volatile int restrictions;

    private volatile IntConsumer restrictionsLiftedListener = lifted -> {};
    private volatile long masterGeneration;
    private volatile SlotMap slotMap;
    private List<SlotRange> frozenSlots = List.of();
    private volatile Endpoint preferredEndpoint = Endpoint.IP;
    private volatile ClusterDownConfig clusterDownConfig = ClusterDownConfig.DEFAULT;
    private final Departures recentDepartures = new Departures();
    private volatile boolean isConverting;
    private volatile String masterAddress = "";
    private volatile long lastImportConfirmedAtNs = System.nanoTime() - Departures.MAP_PROPAGATION_NS_MAX;

    /// For each slot, the last move in which this node found the slot empty.
    private final Map<Integer, SlotMove> emptiedMoveBySlot = new ConcurrentHashMap<>();

    /// @param ownNodeId this node's id
    public ServingState(boolean isClusterEnabled, String ownNodeId) {
        this.isClusterEnabled = isClusterEnabled;
        this.slotMap = SlotMap.empty(ownNodeId);
        if (isClusterEnabled) {
            addRestrictions(CLUSTER_MODE);
        }
    }

    /// The bits that are set.
    public int restrictions() {
        return restrictions;
    }

    public boolean hasRestriction(int restriction) {
        return (restrictions & restriction) != 0;
    }

    /// Sets restriction bits. Commands that passed the check earlier may still be running: lock and unlock every slot
    /// to wait for them.
    public void addRestrictions(int restrictionBits) {
        RESTRICTIONS_HANDLE.getAndBitwiseOr(this, restrictionBits);
    }

    public void liftRestrictions(int restrictionBits) {
        int liftedBits = (int) RESTRICTIONS_HANDLE.getAndBitwiseAnd(this, ~restrictionBits) & restrictionBits;
        if (liftedBits != 0) {
            restrictionsLiftedListener.accept(liftedBits);
        }
    }

    /// Sets the listener that receives the restriction bits that were cleared. It runs on the thread that cleared them.
    public void setRestrictionsLiftedListener(IntConsumer listener) {
        restrictionsLiftedListener = listener;
    }

    /// A number that changes each time this node becomes the master of its shard; 0 while it is not the master.
    public long masterGeneration() {
        return masterGeneration;
    }

    public void setMasterGeneration(long generation) {
        masterGeneration = generation;
    }

    public LocalWrites localWrites() {
        return localWrites;
    }

    /// Whether this node is a writable replica that follows a master. Before it becomes the master, it stops
    /// following and waits for the writes in progress.
    public boolean acceptsLocalWrites() {
        return localWrites.isAllowed() && !masterAddress.isEmpty();
    }

    /// Whether only the master's writes may enter the journal. Unlike [#REPLICA], this is false until the last
    /// write of a master that steps down has ended, so it does not change during a write.
    public boolean isJournalReservedForMaster() {
        return hasRestriction(REPLICA) && masterGeneration == 0 && !isClusterEnabled;
    }

    public boolean isClusterEnabled() {
        return isClusterEnabled;
    }

    /// Refuses a command with the error of Redis if cluster mode is off.
    public void requireClusterEnabled() {
        if (!isClusterEnabled) {
            throw CommandException.CLUSTER_DISABLED;
        }
    }

    /// Whether this node has started on the directory of a Redis Cluster node, and is not in that cluster yet. It must
    /// neither enter another cluster nor lose its data meanwhile.
    public boolean isConverting() {
        return isConverting && slotMap.node(slotMap.ownNodeId()) == null;
    }

    public void setConverting(boolean isConverting) {
        this.isConverting = isConverting;
    }

    public SlotMap slotMap() {
        return slotMap;
    }

    /// Replaces the map by a newer one. Frozen slots stay frozen.
    public synchronized void setSlotMap(SlotMap newSlotMap) {
        recentDepartures.recordDepartures(slotMap, newSlotMap);
        if (!emptiedMoveBySlot.isEmpty()) {
            emptiedMoveBySlot
                    .values()
                    .retainAll(new HashSet<>(newSlotMap.clusterMap().getMovesList()));
        }
        slotMap = new SlotMap(newSlotMap.clusterMap(), newSlotMap.ownNodeId(), frozenSlots, slotMap);
        updateCoverageRestriction();
    }

    public synchronized void setClusterDownConfig(ClusterDownConfig newConfig) {
        clusterDownConfig = newConfig;
        updateCoverageRestriction();
    }

    public ClusterDownConfig clusterDownConfig() {
        return clusterDownConfig;
    }

    private void updateCoverageRestriction() {
        if (clusterDownConfig.fullCoverageRequirement() == ClusterDownConfig.Coverage.YES
                && !ClusterText.areAllSlotsCovered(slotMap)) {
            addRestrictions(SLOTS_UNCOVERED);
        } else {
            liftRestrictions(SLOTS_UNCOVERED);
        }
    }

    /// Holds back commands on exactly these slots, replacing the previous set. To wait for commands that are already
    /// running, lock and unlock each slot.
    public synchronized void setFrozenSlots(List<SlotRange> ranges) {
        frozenSlots = List.copyOf(ranges);
        slotMap = new SlotMap(slotMap.clusterMap(), slotMap.ownNodeId(), frozenSlots, slotMap);
    }

    /// Whether another shard has taken the slot over from this one so recently that its nodes may not know it yet.
    public boolean hasSlotRecentlyLeft(int slot) {
        return recentDepartures.hasSlotRecentlyLeft(slot);
    }

    /// Notes that this node has confirmed the keys of an atomic migration, so that it may own their slots soon.
    public void recordConfirmedSlotImport() {
        lastImportConfirmedAtNs = System.nanoTime();
    }

    /// Whether commands on the slots of an atomic migration should wait for the next cluster map instead of being
    /// redirected. The source may get that map first, and send its clients here.
    public boolean isAwaitingMigratedSlots() {
        return System.nanoTime() - lastImportConfirmedAtNs < Departures.MAP_PROPAGATION_NS_MAX;
    }

    /// Notes that a moving slot has no keys left, so that its owner may change at any moment. The slot's lock is held.
    void markMovingSlotEmpty(SlotMove move) {
        emptiedMoveBySlot.put(move.getSlot(), move);
    }

    /// Whether a slot is moving away and was found empty, so that it must get no new key. The slot's lock is held.
    public boolean isMovingSlotEmpty(int slot) {
        var move = slotMap.ongoingMoveOfSlot(slot);
        return move != null && move.equals(emptiedMoveBySlot.get(slot));
    }

    /// Whether a node was taken out of the cluster within the last minute.
    boolean hasNodeRecentlyLeft(String nodeId) {
        return recentDepartures.hasNodeRecentlyLeft(nodeId);
    }

    /// Sets how replies name a node: `cluster-preferred-endpoint-type`.
    public void setPreferredEndpoint(Endpoint type) {
        preferredEndpoint = type;
    }

    Endpoint preferredEndpoint() {
        return preferredEndpoint;
    }

    /// The name of a node in replies to clients. As in Redis, it is `?` if the preferred endpoint is a host name
    /// that is not known, and empty for `unknown-endpoint`, which tells the client to use the host that it is
    /// connected to.
    String endpointOf(NodeEntry node) {
        return switch (preferredEndpoint) {
            case IP -> node.getHost();
            case HOSTNAME -> node.getHostname().isEmpty() ? "?" : node.getHostname();
            case UNKNOWN_ENDPOINT -> "";
        };
    }

    /// The address in a redirect: the node's endpoint, and its TLS port if the client uses TLS.
    public String redirectAddress(NodeEntry node, Session client) {
        var entryForClient = SlotMap.entryShownTo(client, node);
        return endpointOf(entryForClient) + ":" + SlotMap.portForClient(entryForClient, client);
    }

    /// Host and port of the master that this node follows; empty if it follows none.
    public String masterAddress() {
        return masterAddress;
    }

    public void setMasterAddress(String address) {
        masterAddress = address;
    }
}
