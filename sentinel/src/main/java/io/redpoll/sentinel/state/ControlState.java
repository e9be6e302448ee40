package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlOutcome;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.Monitored;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;

/// The state that the group has committed, at one moment. Immutable, so that every thread can read it without a lock.
///
/// [#apply(ControlEntry)] is a pure function of the state and the entry: it uses no clock, no random numbers and no
/// configuration. So all sentinels that have applied the same entries have the same state.
public final class ControlState {
    /// The name under which settings apply to all shards of the cluster. Its crash detection setting is also the
    /// default for monitored masters.
    public static final String ALL_SHARDS_NAME = "*";

    /// Of two names for the same nodes, the one that knows more; otherwise the first.
    private static final BinaryOperator<Shard> PICK_MORE_COMPLETE_SHARD =
            BinaryOperator.maxBy(Comparator.comparingLong(Shard::epoch)
                    .thenComparingInt(Shard::strictReplicaCount)
                    .thenComparingInt(shard -> shard.nodes().size()));

    private final ControlSnapshot snapshot;
    private final List<Shard> shards;
    private final Map<String, NodeEntry> nodesById;
    private final Map<String, Shard> shardsByName;
    private final Map<String, Settings> settingsByName = new HashMap<>();
    private final Map<String, Shard> monitoredShardsByNodeId = new HashMap<>();
    private final Set<String> nodeAndSentinelHosts = new HashSet<>();

    public ControlState(ControlSnapshot snapshot) {
        this.snapshot = snapshot;
        this.nodesById = indexById(snapshot.getMap().getNodesList());
        snapshot.getSettingsList().forEach(named -> settingsByName.put(named.getName(), named.getCurrent()));
        this.shards = buildShards(snapshot, nodesById, settingsByName);
        this.shardsByName = HashMap.newHashMap(shards.size());
        shards.forEach(shard -> shardsByName.putIfAbsent(shard.name(), shard));
        shards.forEach(shard -> shard.nodes().forEach(node -> nodeAndSentinelHosts.add(node.getHost())));
        for (var shard : shards.subList(0, snapshot.getMonitoredCount())) {
            shard.nodes().forEach(node -> monitoredShardsByNodeId.merge(node.getId(), shard, PICK_MORE_COMPLETE_SHARD));
        }
        monitoredShardsByNodeId.remove("");
        snapshot.getMap().getSentinelsList().forEach(sentinel -> nodeAndSentinelHosts.add(sentinel.getHost()));
    }

    public static ControlState empty() {
        return new ControlState(ControlSnapshot.getDefaultInstance());
    }

    /// Returns the state after an entry, and the result for its proposer. A refused entry does not change the state.
    ///
    /// @throws UnknownChangeException if only a newer version can apply it
    public Applied apply(ControlEntry entry) {
        requireSupported(entry);
        try {
            var nextSnapshot = new EntryApplier(snapshot).apply(entry);
            var nextState = nextSnapshot.equals(snapshot) ? this : new ControlState(nextSnapshot);
            return new Applied(
                    nextState, ControlOutcome.newBuilder().setAccepted(true).build());
        } catch (ChangeRefusedException refusal) {
            return refusedResult(refusal.reason());
        } catch (RuntimeException contradiction) {
            // The entry stays in the log, so an exception would stop every member, and again after each restart.
            return refusedResult("the change does not fit the state: " + contradiction);
        }
    }

    private Applied refusedResult(String reason) {
        return new Applied(this, ControlOutcome.newBuilder().setReason(reason).build());
    }

    /// Checks that this version can apply an entry.
    ///
    /// @throws UnknownChangeException if only a newer version can
    public static void requireSupported(ControlEntry entry) {
        KnownChanges.requireKnownFields(entry);
    }

    /// Checks that this version can load a snapshot.
    ///
    /// @throws RuntimeException if only a newer version can, or if the snapshot contradicts itself
    public static void requireLoadable(ControlSnapshot snapshot) {
        KnownChanges.requireKnownFields(snapshot);
        var _ = new ControlState(snapshot);
    }

    /// Whether an entry would change this state.
    public boolean isChangedBy(ControlEntry entry) {
        return !apply(entry).state().snapshot.equals(snapshot);
    }

    /// The new state, and the result of the entry.
    public record Applied(ControlState state, ControlOutcome outcome) {}

    public ControlSnapshot snapshot() {
        return snapshot;
    }

    public ClusterMap map() {
        return snapshot.getMap();
    }

    public boolean hasCluster() {
        return map().getNodesCount() > 0;
    }

    /// Whether one of these masters is monitored here, too, under the same name.
    public boolean monitorsAnyOf(List<Monitored> otherMasters) {
        return firstMonitoredOf(otherMasters).isPresent();
    }

    /// This state's entry for one of these masters; empty if it monitors none of them.
    public Optional<Monitored> firstMonitoredOf(List<Monitored> masters) {
        var otherMastersByName = new HashMap<String, Monitored>();
        masters.forEach(other -> otherMastersByName.putIfAbsent(other.getShard().getName(), other));
        return snapshot.getMonitoredList().stream()
                .filter(own -> {
                    var other = otherMastersByName.get(own.getShard().getName());
                    return other != null && StateMerge.isSameMaster(own, other);
                })
                .findFirst();
    }

    /// The entries that add the monitored masters and the settings to another state.
    public List<ControlEntry> toMergeLogEntries() {
        return new StateMerge(snapshot).toMergeEntries();
    }

    public List<SentinelEntry> sentinels() {
        return map().getSentinelsList();
    }

    /// Whether a sentinel or a node of a shard has this host.
    public boolean hasHost(String host) {
        return nodeAndSentinelHosts.contains(host);
    }

    /// The monitored masters, then the cluster's shards.
    public List<Shard> shards() {
        return shards;
    }

    /// The settings with this name; the defaults if there are none.
    public Settings settingsOfShard(String shardName) {
        return settingsByName.getOrDefault(shardName, Settings.getDefaultInstance());
    }

    /// The shard with this name.
    public Optional<Shard> shard(String shardName) {
        return Optional.ofNullable(shardsByName.get(shardName));
    }

    /// The node of the cluster with this id.
    public Optional<NodeEntry> node(String id) {
        return Optional.ofNullable(nodesById.get(id));
    }

    /// The shard that decides about a node, which may be monitored under several names.
    public Optional<Shard> shardOfNode(String nodeId) {
        return shards.stream()
                .filter(shard -> shard.master().getId().equals(nodeId))
                .findFirst()
                .map(shard -> aliasedShard(shard).orElse(shard))
                .or(() -> Optional.ofNullable(monitoredShardsByNodeId.get(nodeId)))
                .or(() -> shards.stream()
                        .filter(shard -> shard.node(nodeId).isPresent())
                        .findFirst());
    }

    /// The shard that runs the elections for a monitored master; empty unless the given one is only an alias of it.
    public Optional<Shard> aliasedShard(Shard shard) {
        return Optional.ofNullable(monitoredShardsByNodeId.get(shard.master().getId()))
                .filter(target -> shard.isStandalone() && !target.name().equals(shard.name()))
                .filter(target -> containsMasterOfAlias(target, shard));
    }

    /// A shard may still list a node that has moved to another address or master.
    private static boolean containsMasterOfAlias(Shard aliasedShard, Shard alias) {
        var master = alias.master();
        return !alias.isUnrelatedShardId(aliasedShard.entry().getReportedId())
                && aliasedShard
                        .node(master.getId())
                        .filter(node -> MonitoredChange.haveSameAddress(node, master))
                        .isPresent();
    }

    /// Whether neither a shard nor any settings have this name.
    public boolean isUnknownShardName(String name) {
        return !name.equals(ALL_SHARDS_NAME)
                && shard(name).isEmpty()
                && settingsOfShard(name).equals(Settings.getDefaultInstance());
    }

    private static List<Shard> buildShards(
            ControlSnapshot snapshot, Map<String, NodeEntry> nodesById, Map<String, Settings> settingsByName) {
        var allShardsSettings = settingsByName.getOrDefault(ALL_SHARDS_NAME, Settings.getDefaultInstance());
        int sentinelCount = snapshot.getMap().getSentinelsCount();
        var shards = new ArrayList<Shard>();
        for (var monitored : snapshot.getMonitoredList()) {
            var shardSettings =
                    settingsByName.getOrDefault(monitored.getShard().getName(), Settings.getDefaultInstance());
            if (shardSettings.getCrashDetection() == Settings.Choice.DEFAULT) {
                shardSettings = shardSettings.toBuilder()
                        .setCrashDetection(allShardsSettings.getCrashDetection())
                        .build();
            }
            shards.add(buildShard(
                    true,
                    monitored.getShard(),
                    indexById(monitored.getNodesList()),
                    Directives.of(shardSettings, true, sentinelCount)));
        }
        var directivesByNodeTimeout = new HashMap<Integer, Directives>();
        for (var entry : snapshot.getMap().getShardsList()) {
            int timeoutMs = nodesById
                    .getOrDefault(entry.getMaster(), NodeEntry.getDefaultInstance())
                    .getNodeTimeoutMs();
            var shardSettings = settingsByName.get(entry.getName());
            var directives = shardSettings == null
                    ? directivesByNodeTimeout.computeIfAbsent(
                            timeoutMs, _ -> clusterShardDirectives(timeoutMs, allShardsSettings, sentinelCount))
                    : clusterShardDirectives(
                            timeoutMs,
                            allShardsSettings.toBuilder()
                                    .mergeFrom(shardSettings)
                                    .build(),
                            sentinelCount);
            shards.add(buildShard(false, entry, nodesById, directives));
        }
        return List.copyOf(shards);
    }

    private static Directives clusterShardDirectives(int nodeTimeoutMs, Settings settings, int sentinelCount) {
        var merged = Settings.newBuilder().setDownAfterMs(nodeTimeoutMs).mergeFrom(settings);
        return Directives.of(merged.build(), false, sentinelCount);
    }

    private static Shard buildShard(
            boolean isStandalone, ShardEntry entry, Map<String, NodeEntry> nodesById, Directives directives) {
        var members = new NodeEntry[1 + entry.getReplicasCount()];
        for (int i = 0; i < members.length; i++) {
            var id = i == 0 ? entry.getMaster() : entry.getReplicas(i - 1);
            members[i] = nodesById.getOrDefault(id, NodeEntry.getDefaultInstance());
        }
        var withoutSlots = entry.toBuilder().clearSlots().clearMovedAway().build();
        return new Shard(isStandalone, withoutSlots, List.of(members), directives);
    }

    private static Map<String, NodeEntry> indexById(List<NodeEntry> nodes) {
        var byId = HashMap.<String, NodeEntry>newHashMap(nodes.size());
        nodes.forEach(node -> byId.put(node.getId(), node));
        return byId;
    }
}
