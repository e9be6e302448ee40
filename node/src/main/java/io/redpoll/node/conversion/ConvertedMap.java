package io.redpoll.node.conversion;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ConversionStatus;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Builds the first cluster map from the merged files and from the nodes that answer.
///
/// All shards have epoch 0, in which the sentinels elect only the master that the map names. So a replica's file, which
/// may be older, does not replace the data of a master that starts late.
final class ConvertedMap {
    /// For a master whose slots must stay with it although its address is unknown. No connection to it succeeds.
    /// It has a port, because the sentinels would not notice that a node without one is down.
    private static final NodeEntry NO_ADDRESS =
            NodeEntry.newBuilder().setHost("0.0.0.0").setPort(1).setPeerPort(1).build();

    private final MergedFiles files;
    private final ClusterLayout layout;
    private final Map<String, ConversionStatus> running;
    private final ClusterMap.Builder map = ClusterMap.newBuilder();
    private final Map<String, String> shardIdOfMaster = new HashMap<>();
    private final List<String> warnings = new ArrayList<>();

    /// @param running the status of each node that answers, by id
    /// @param usesTls whether the nodes connect to each other with TLS
    ConvertedMap(MergedFiles files, Map<String, ConversionStatus> running, boolean usesTls) {
        this.files = files;
        this.layout = new ClusterLayout(files);
        this.running = running;
        // The first nodes of a map start the sentinels.
        running.values().forEach(status -> map.addNodes(status.getNode()));
        files.nodeIds().stream().filter(id -> !running.containsKey(id)).forEach(id -> addMissingNode(id, usesTls));
        addShards();
        layout.moves().forEach(this::addMove);
        warnOfOpenAndUnassignedSlots();
    }

    ClusterMap map() {
        return map.build();
    }

    /// What an operator must know about the map, each as a line for the log.
    List<String> warnings() {
        return List.copyOf(warnings);
    }

    private void addMissingNode(String id, boolean usesTls) {
        var entry =
                files.addressOf(id).map(address -> address.toEntry(id, usesTls)).filter(this::hasFreeAddress);
        if (layout.hasSlots(id)) {
            map.addNodes(entry.orElse(NO_ADDRESS).toBuilder().setId(id));
            warnings.add("Master " + id + " does not answer, so its slots are not served until it starts. If it is"
                    + " lost, send CLUSTER FAILOVER FORCE to one of its replicas");
        } else if (entry.isPresent() || !files.isFailed(id)) {
            map.addNodes(entry.orElse(NO_ADDRESS).toBuilder().setId(id));
            warnings.add("Node " + id + " does not answer. It joins when it starts, and CLUSTER FORGET removes it");
        } else {
            warnings.add("Node " + id + " is left out: it has failed, and has neither slots nor an address");
        }
    }

    private boolean hasFreeAddress(NodeEntry missing) {
        return running.values().stream()
                .noneMatch(status -> HostAndPort.of(status.getNode()).equals(HostAndPort.of(missing)));
    }

    private void addShards() {
        var ids = map.getNodesList().stream().map(NodeEntry::getId).toList();
        var membersOfMaster = ids.stream()
                .collect(Collectors.groupingBy(
                        id -> ids.contains(layout.masterOf(id)) ? layout.masterOf(id) : id,
                        LinkedHashMap::new,
                        Collectors.toList()));
        membersOfMaster.entrySet().stream()
                .sorted(Comparator.comparingInt(shard -> firstSlotOf(shard.getKey())))
                .forEach(shard -> addShard(shard.getKey(), shard.getValue()));
    }

    private int firstSlotOf(String masterId) {
        return layout.hasSlots(masterId) ? layout.slotsOf(masterId).getFirst().getFirst() : HashSlot.COUNT;
    }

    private void addShard(String formerMasterId, List<String> memberIds) {
        var formerShardId = files.lineOf(formerMasterId).address().shardId();
        boolean isUsable = !formerShardId.isEmpty() && !shardIdOfMaster.containsValue(formerShardId);
        var shardId = isUsable ? formerShardId : formerMasterId;
        shardIdOfMaster.put(formerMasterId, shardId);
        var masterId = chooseMaster(formerMasterId, memberIds);
        map.addShards(ShardEntry.newBuilder()
                .setId(shardId)
                .setName("shard-" + (map.getShardsCount() + 1))
                .setMaster(masterId)
                .addAllReplicas(
                        memberIds.stream().filter(id -> !id.equals(masterId)).toList())
                .addAllSlots(layout.slotsOf(formerMasterId)));
    }

    /// A master that has started without keys, for example because only its replicas save files, is replaced by
    /// the replica with the most keys.
    private String chooseMaster(String formerMasterId, List<String> memberIds) {
        if (!running.containsKey(formerMasterId)
                || keyCountOf(formerMasterId) > 0
                || !layout.hasSlots(formerMasterId)) {
            return formerMasterId;
        }
        var fullest = memberIds.stream()
                .max(Comparator.comparingLong(this::keyCountOf))
                .orElseThrow();
        if (keyCountOf(fullest) <= 0) {
            return formerMasterId;
        }
        warnings.add("Master " + formerMasterId + " has started without keys, so its replica " + fullest + " with "
                + keyCountOf(fullest) + " keys becomes the master");
        return fullest;
    }

    private long keyCountOf(String id) {
        return running.getOrDefault(id, ConversionStatus.getDefaultInstance()).getKeys();
    }

    private void addMove(int slot, ClusterLayout.Move move) {
        var source = shardIdOfMaster.get(move.sourceId());
        var target = shardIdOfMaster.get(move.targetId());
        if (source != null && target != null) {
            map.addMoves(SlotMove.newBuilder()
                    .setSlot(slot)
                    .setSource(source)
                    .setTarget(target)
                    .setBegan(1));
        }
    }

    private void warnOfOpenAndUnassignedSlots() {
        if (map.getMovesCount() > 0) {
            var open = map.getMovesList().stream()
                    .map(move -> SlotRanges.range(move.getSlot(), move.getSlot()))
                    .toList();
            warnings.add("The migration of slots " + SlotRanges.format(SlotRanges.fromBitSet(SlotRanges.of(open)))
                    + " is still open. Their keys are served; redis-cli --cluster fix completes it");
        }
        var unassigned = SlotRanges.of(map.getShardsList().stream()
                .flatMap(shard -> shard.getSlotsList().stream())
                .toList());
        unassigned.flip(0, HashSlot.COUNT);
        if (!unassigned.isEmpty()) {
            warnings.add("Slots " + SlotRanges.format(SlotRanges.fromBitSet(unassigned))
                    + " have no owner in any nodes.conf. CLUSTER ADDSLOTS assigns them");
        }
    }
}
