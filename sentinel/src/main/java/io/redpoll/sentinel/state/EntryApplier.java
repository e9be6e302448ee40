package io.redpoll.sentinel.state;

import com.google.common.base.Ascii;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.AddNode;
import io.redpoll.proto.rpc.Appoint;
import io.redpoll.proto.rpc.AssignSlots;
import io.redpoll.proto.rpc.CancelRemoval;
import io.redpoll.proto.rpc.ChangeUsers;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.Installed;
import io.redpoll.proto.rpc.LeavingVoter;
import io.redpoll.proto.rpc.Locate;
import io.redpoll.proto.rpc.MarkNode;
import io.redpoll.proto.rpc.Monitored;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.Replicate;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.proto.rpc.StrictReplicas;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Applies one entry to one snapshot. Everything here is deterministic; see [ControlState].
final class EntryApplier {
    private static final String NOT_EMPTY_ERROR = "To set a master the node must be empty and without assigned slots.";

    private final ControlSnapshot snapshotBefore;

    /// The new map. At the end it is compared with the old one, and gets a new version if it differs.
    private final ClusterMap.Builder map;

    private final ControlSnapshot.Builder state;
    private final ReplacedNodes replacedNodes;
    private final MonitoredChange monitoredChange;

    EntryApplier(ControlSnapshot snapshotBefore) {
        this.snapshotBefore = snapshotBefore;
        this.state = snapshotBefore.toBuilder();
        this.map = snapshotBefore.getMap().toBuilder();
        this.replacedNodes = new ReplacedNodes(state, map);
        this.monitoredChange = new MonitoredChange(state);
    }

    /// @throws ChangeRefusedException if the state does not allow it
    ControlSnapshot apply(ControlEntry entry) {
        switch (entry.getChangeCase()) {
            case PROPOSAL -> applyProposal(entry.getProposal());
            case APPOINT -> appointMaster(entry.getAppoint());
            case MARK -> setFailingFlags(entry.getMark());
            case LOCATE -> updateNodeAddress(entry.getLocate());
            case MONITOR ->
                monitoredChange.monitor(
                        entry.getMonitor(),
                        indexOfShard(entry.getMonitor().getName()).isPresent());
            case UNMONITOR -> monitoredChange.unmonitor(entry.getUnmonitor().getName());
            case CONFIGURE -> new SettingsChange(state).apply(entry.getConfigure());
            case LEARN -> monitoredChange.addOrUpdateNode(entry.getLearn());
            case UNLEARN -> monitoredChange.forgetReplicas(entry.getUnlearn().getShard());
            case JOIN -> addSentinel(entry.getJoin());
            case PART -> removeSentinel(entry.getPart());
            case INSTALLED -> {
                requireCurrentEpoch(entry.getInstalled());
                return snapshotBefore;
            }
            case ADMIT -> admitNode(entry.getAdmit());
            case STRICT -> confirmStrictVoters(entry.getStrict());
            case IDENTIFY -> monitoredChange.setReportedShardId(entry.getIdentify());
            case KEEP -> monitoredChange.setKeptEpoch(entry.getKeep());
            case CANCEL_REMOVAL -> cancelRemoval(entry.getCancelRemoval());
            case MERGE -> {
                return new StateMerge(snapshotBefore).mergeWith(entry.getMerge());
            }
            case CHANGE_NOT_SET -> throw new ChangeRefusedException("an entry without a change");
        }
        cleanUpVoters();
        new SlotTransferChange(map).cancelInvalidTransfers();
        new SlotChange(map).cleanUpAfterMapChange();
        if (!map.build().equals(snapshotBefore.getMap())) {
            // As long as there is no cluster, nodes need not know about changes of the sentinels.
            if (map.getNodesCount() > 0 || snapshotBefore.getMap().getNodesCount() > 0) {
                map.setVersion(Math.max(snapshotBefore.getMap().getVersion(), map.getVersion()) + 1);
            }
            state.setMap(map);
        }
        return state.build();
    }

    private void cleanUpVoters() {
        var former = Stream.concat(
                        snapshotBefore.getMonitoredList().stream().map(Monitored::getShard),
                        snapshotBefore.getMap().getShardsList().stream())
                .collect(Collectors.toMap(ShardEntry::getName, shard -> shard, (first, _) -> first));
        for (var monitored : state.getMonitoredBuilderList()) {
            cleanUpVoters(former, monitored.getShard()).ifPresent(monitored::setShard);
        }
        for (int i = 0; i < map.getShardsCount(); i++) {
            int index = i;
            cleanUpVoters(former, map.getShards(i)).ifPresent(shard -> map.setShards(index, shard));
        }
    }

    /// Returns empty for a shard that is new or unchanged. In a large cluster, copying all shards would be slow.
    private static Optional<ShardEntry> cleanUpVoters(Map<String, ShardEntry> former, ShardEntry shard) {
        var formerShard = former.get(shard.getName());
        if (formerShard == null || formerShard.equals(shard)) {
            return Optional.empty();
        }
        var cleaned = shard.toBuilder();
        new VoterChange(cleaned).finishShardChange(formerShard);
        return Optional.of(cleaned.build());
    }

    /// The monitored masters, then the cluster's shards.
    private Stream<ShardEntry.Builder> shards() {
        return Stream.concat(
                state.getMonitoredBuilderList().stream().map(Monitored.Builder::getShardBuilder),
                map.getShardsBuilderList().stream());
    }

    private ShardEntry.Builder requireShard(String name) {
        return shards().filter(shard -> shard.getName().equals(name))
                .findFirst()
                .orElseThrow(() -> new ChangeRefusedException("no shard is called " + name));
    }

    private void applyProposal(Proposal proposal) {
        switch (proposal.getChangeCase()) {
            case CREATE -> createCluster(proposal.getCreate());
            case MEET -> meetNode(proposal.getMeet());
            case ASSIGN -> assignSlots(proposal.getAssign());
            case REPLICATE -> replicate(proposal.getReplicate());
            case FORGET -> forgetNode(proposal.getForget().getNodeId());
            case USERS -> changeUsers(proposal.getUsers());
            case SET_SLOT -> new SlotChange(map).apply(proposal.getSetSlot());
            case TRANSFER -> new SlotTransferChange(map).apply(proposal.getTransfer());
            case ADOPT -> new AdoptedMap(proposal.getAdopt().getMap()).copyTo(map);
            case CHANGE_NOT_SET -> throw new ChangeRefusedException("a proposal without a change");
        }
    }

    private void changeUsers(ChangeUsers change) {
        long version = map.getUsers().getVersion();
        if (map.getNodesCount() == 0) {
            throw new ChangeRefusedException("there is no cluster yet");
        }
        if (version != change.getAfter()) {
            throw new ChangeRefusedException("the users have changed, try again");
        }
        if (change.getUsersCount() > 0) {
            map.setUsers(ClusterUsers.newBuilder()
                    .setVersion(version + 1)
                    .addAllUsers(change.getUsersList())
                    .putAllLastRules(change.getLastRulesMap()));
        }
    }

    private void createCluster(CreateCluster create) {
        if (map.getNodesCount() > 0) {
            throw new ChangeRefusedException("there is a cluster of " + map.getNodesCount() + " nodes already");
        }
        if (create.getShardsCount() == 0) {
            throw new ChangeRefusedException("a cluster needs a shard");
        }
        var taken = new BitSet();
        for (var shard : create.getShardsList()) {
            var slots = SlotSets.toCheckedBitSet(shard.getSlotsList());
            if (taken.intersects(slots)) {
                slots.and(taken);
                throw new ChangeRefusedException("Slot " + slots.nextSetBit(0) + " specified multiple times");
            }
            taken.or(slots);
            var created = newShard(shard.getMaster()).addAllSlots(SlotRanges.fromBitSet(slots));
            for (var replica : shard.getReplicasList()) {
                addNode(replica);
                created.addReplicas(replica.getId());
            }
            map.addShards(created);
        }
    }

    private void meetNode(AddNode add) {
        var node = add.getNode();
        if (indexOfNode(node.getId()) >= 0) {
            updateNodeAddress(Locate.newBuilder().setNode(node).build());
            return;
        }
        boolean mayReturn = !add.hasShard() && !add.getFormerShardId().isEmpty();
        for (var former : map.getShardsBuilderList()) {
            if (mayReturn && former.getId().equals(add.getFormerShardId())) {
                addNode(node);
                former.addReplicas(node.getId());
                return;
            }
        }
        var shard = newShard(node);
        if (add.hasShard()) {
            var slots = SlotSets.toCheckedBitSet(add.getShard().getSlotsList());
            requireFreeSlots(slots);
            shard.setId(requireId(add.getShard().getId())).addAllSlots(SlotRanges.fromBitSet(slots));
        }
        map.addShards(shard);
    }

    private void requireFreeSlots(BitSet slots) {
        for (var shard : map.getShardsList()) {
            var busy = SlotSets.toCheckedBitSet(shard.getSlotsList());
            busy.and(slots);
            if (!busy.isEmpty()) {
                throw new ChangeRefusedException("Slot " + busy.nextSetBit(0) + " is already busy");
            }
        }
    }

    /// Adds the node and creates a shard for it, which is not in the map yet.
    private ShardEntry.Builder newShard(NodeEntry master) {
        addNode(master);
        int number = 1
                + map.getShardsList().stream()
                        .mapToInt(shard -> shardNumber(shard.getName()))
                        .max()
                        .orElse(0);
        var monitored = state.getMonitoredList().stream()
                .map(each -> each.getShard().getName())
                .collect(Collectors.toSet());
        while (monitored.contains("shard-" + number)) {
            number++;
        }
        return ShardEntry.newBuilder()
                .setId(shardIdFromSeed(master.getId() + ":" + number + ":" + map.getVersion()))
                .setName("shard-" + number)
                .setMaster(master.getId());
    }

    private static String requireId(String id) {
        if (!id.matches("[0-9a-f]{40}")) {
            throw new ChangeRefusedException("'" + id + "' is not an id");
        }
        return id;
    }

    private void addNode(NodeEntry node) {
        requireId(node.getId());
        requireAddress(node);
        if (indexOfNode(node.getId()) >= 0) {
            throw new ChangeRefusedException("node " + node.getId() + " is named twice");
        }
        map.addNodes(node.toBuilder().setFailing(false));
    }

    private static void requireAddress(NodeEntry node) {
        if (node.getHost().isEmpty() || node.getPort() == 0 || node.getPeerPort() == 0) {
            throw new ChangeRefusedException("node " + node.getId() + " has no address");
        }
    }

    private void admitNode(NodeEntry node) {
        if (!replacedNodes.tryAdmit(node)) {
            joinNamedShard(node);
        }
    }

    /// Adds a new node to the shard of the nodes with the same `cluster-shard`. The first one becomes the master
    /// of a new shard without slots.
    private void joinNamedShard(NodeEntry node) {
        if (!node.hasShard()) {
            throw new ChangeRefusedException("node " + node.getId() + " does not belong to this cluster");
        }
        var others = map.getNodesList().stream()
                .filter(other -> other.hasShard() && other.getShard() == node.getShard())
                .map(NodeEntry::getId)
                .collect(Collectors.toSet());
        for (var shard : map.getShardsBuilderList()) {
            if (others.contains(shard.getMaster())) {
                addNode(node);
                shard.addReplicas(node.getId());
                return;
            }
        }
        map.addShards(newShard(node));
    }

    private void assignSlots(AssignSlots assign) {
        int index = shardIndexOfMaster(assign.getNodeId());
        var slots = SlotSets.toCheckedBitSet(assign.getSlotsList());
        var own = SlotSets.toCheckedBitSet(map.getShards(index).getSlotsList());
        if (assign.getRemove()) {
            var missing = (BitSet) slots.clone();
            missing.andNot(own);
            if (!missing.isEmpty()) {
                throw new ChangeRefusedException("Slot " + missing.nextSetBit(0) + " is already unassigned");
            }
            own.andNot(slots);
        } else {
            requireFreeSlots(slots);
            own.or(slots);
        }
        setSlots(index, SlotRanges.fromBitSet(own));
    }

    private void setSlots(int shard, List<SlotRange> ranges) {
        map.setShards(shard, map.getShards(shard).toBuilder().clearSlots().addAllSlots(ranges));
    }

    private void replicate(Replicate replicate) {
        String node = replicate.getNodeId();
        if (node.equals(replicate.getMasterId())) {
            throw new ChangeRefusedException("Can't replicate myself");
        }
        var target = map.getShardsBuilder(shardIndexOfMaster(replicate.getMasterId()));
        if (target.getReplicasList().contains(node)) {
            new VoterChange(target).cancelRemoval(List.of(node));
        } else if (requestNodeRemoval(node, target.getId())) {
            // A master that is receiving slots may have got a key since it checked that it is empty.
            if (shardWithDataOf(node)
                    .filter(own -> own.getMaster().equals(node))
                    .isPresent()) {
                throw new ChangeRefusedException(NOT_EMPTY_ERROR);
            }
            leaveShard(node, NOT_EMPTY_ERROR);
            map.getShardsBuilder(shardIndexOfMaster(replicate.getMasterId())).addReplicas(node);
        }
    }

    private void forgetNode(String node) {
        replacedNodes.forgetReplacedNode(node);
        if (!requestNodeRemoval(node, "")) {
            return;
        }
        if (isDown(node)) {
            replaceMasterInMap(node);
        }
        leaveShard(node, "Can't forget a master that has slots or replicas");
        map.removeNodes(indexOfNode(node));
    }

    /// Checks whether a node may leave its shard. A voter in strict mode is only marked as leaving.
    ///
    /// @param nextShardId see [LeavingVoter]
    /// @return whether the node can leave at once
    private boolean requestNodeRemoval(String node, String nextShardId) {
        var shard = shardWithDataOf(node).orElse(null);
        if (shard == null) {
            return true;
        }
        if (isDown(shard.getMaster()) && shard.getStrictReplicas() > 0) {
            throw new ChangeRefusedException("replication-mode strict: the master of " + shard.getName()
                    + " is down, and without this node acknowledged writes could be lost;"
                    + " cluster-cli failover --force NODE accepts that");
        }
        if (isDown(shard.getMaster()) && !isDown(node)) {
            throw new ChangeRefusedException("the master of " + shard.getName()
                    + " is down, and this node may have the only copy of its data. Try again when the shard has a"
                    + " master");
        }
        var voters = new VoterChange(shard);
        if (!voters.isVoter(node)) {
            return true;
        }
        voters.requestRemoval(node, nextShardId, this::isDown);
        return false;
    }

    /// The shard of a node, if it has slots or is receiving some.
    private Optional<ShardEntry.Builder> shardWithDataOf(String node) {
        return map.getShardsBuilderList().stream()
                .filter(shard -> shard.getMaster().equals(node)
                        || shard.getReplicasList().contains(node))
                .filter(shard -> shard.getSlotsCount() > 0
                        || map.getMovesList().stream()
                                .anyMatch(move -> move.getTarget().equals(shard.getId()))
                        || map.getTransfersList().stream()
                                .anyMatch(transfer -> transfer.getTarget().equals(shard.getId())))
                .findFirst();
    }

    private boolean isDown(String node) {
        return map.getNodes(requireNodeIndex(node)).getFailing();
    }

    private void cancelRemoval(CancelRemoval cancel) {
        var shard = requireShard(cancel.getShard());
        if (!new VoterChange(shard).hasAnyNodeOf(cancel.getNodeIdsList())) {
            throw new ChangeRefusedException("the nodes have left " + shard.getName());
        }
        new VoterChange(shard).cancelRemoval(cancel.getNodeIdsList());
    }

    /// If the node is a master, replaces it in the map by one of its running replicas. The following election decides
    /// which node is the master, and no longer waits for the former master.
    private void replaceMasterInMap(String node) {
        for (var shard : map.getShardsBuilderList()) {
            var successor =
                    shard.getReplicasList().stream().filter(id -> !isDown(id)).findFirst();
            if (shard.getMaster().equals(node) && successor.isPresent()) {
                var left = replicasWithout(shard.build(), successor.get());
                shard.setMaster(successor.get())
                        .clearReplicas()
                        .addAllReplicas(left)
                        .addReplicas(node);
                return;
            }
        }
    }

    /// Removes a node from its shard, and the shard from the map if it was the last node.
    private void leaveShard(String node, String refusalIfInUse) {
        requireNodeIndex(node);
        for (int i = 0; i < map.getShardsCount(); i++) {
            var shard = map.getShards(i);
            if (shard.getMaster().equals(node)) {
                if (shard.getSlotsCount() > 0 || shard.getReplicasCount() > 0) {
                    throw new ChangeRefusedException(refusalIfInUse);
                }
                map.removeShards(i);
                return;
            }
            if (shard.getReplicasList().contains(node)) {
                map.setShards(i, shard.toBuilder().clearReplicas().addAllReplicas(replicasWithout(shard, node)));
                return;
            }
        }
    }

    private void appointMaster(Appoint appoint) {
        int monitored = monitoredChange.indexOf(appoint.getShard());
        if (monitored >= 0) {
            var shard = withAppointedMaster(state.getMonitored(monitored).getShard(), appoint);
            state.setMonitored(
                    monitored, state.getMonitored(monitored).toBuilder().setShard(shard));
            return;
        }
        int index = indexOfShard(appoint.getShard())
                .orElseThrow(() -> new ChangeRefusedException("no shard is called " + appoint.getShard()));
        String formerMaster = map.getShards(index).getMaster();
        map.setShards(index, withAppointedMaster(map.getShards(index), appoint));
        if (!formerMaster.equals(appoint.getMaster())) {
            replacedNodes.removeIfReplaced(formerMaster);
        }
    }

    private void confirmStrictVoters(StrictReplicas strict) {
        var voters = new VoterChange(requireShard(strict.getShard()));
        int monitored = monitoredChange.indexOf(strict.getShard());
        for (var left : voters.applyMasterReport(strict)) {
            if (monitored >= 0) {
                MonitoredChange.removeReplica(state.getMonitoredBuilder(monitored), left.getNodeId());
            } else if (left.getNextShardId().isEmpty()) {
                replacedNodes.removeReplica(left.getNodeId());
            } else if (!voters.staysInShard(left)) {
                moveReplica(left, voters.shard());
            }
        }
    }

    /// Moves a former voter to its next shard. It stays where it is if that shard no longer exists.
    private void moveReplica(LeavingVoter left, ShardEntry.Builder from) {
        if (!from.getReplicasList().contains(left.getNodeId())) {
            return; // an adopted map may have the same mark many times
        }
        for (var target : map.getShardsBuilderList()) {
            if (target.getId().equals(left.getNextShardId())) {
                var others = replicasWithout(from.build(), left.getNodeId());
                from.clearReplicas().addAllReplicas(others);
                target.addReplicas(left.getNodeId());
                return;
            }
        }
    }

    private static ShardEntry withAppointedMaster(ShardEntry shard, Appoint appoint) {
        if (shard.getEpoch() != appoint.getAfter()) {
            throw new ChangeRefusedException("epoch " + shard.getEpoch()
                    + " has begun meanwhile; the election started in epoch " + appoint.getAfter());
        }
        if (appoint.getEpoch() <= shard.getEpoch()) {
            throw new ChangeRefusedException(
                    "epoch " + appoint.getEpoch() + " is not newer than epoch " + shard.getEpoch());
        }
        String master = appoint.getMaster();
        var next = shard.toBuilder().setEpoch(appoint.getEpoch());
        if (shard.getStrictReplicas() > 0) {
            new VoterChange(next).requireVotersVersion(appoint.getVotersVersion());
        }
        if (master.equals(shard.getMaster())) {
            return next.build();
        }
        if (!shard.getReplicasList().contains(master)) {
            throw new ChangeRefusedException("node " + master + " is not of " + shard.getName());
        }
        return next.setMaster(master)
                .clearReplicas()
                .addAllReplicas(replicasWithout(shard, master))
                .addReplicas(shard.getMaster())
                .build();
    }

    private void requireCurrentEpoch(Installed installed) {
        int monitored = monitoredChange.indexOf(installed.getShard());
        long epoch = monitored >= 0
                ? state.getMonitored(monitored).getShard().getEpoch()
                : indexOfShard(installed.getShard()).stream()
                        .mapToLong(index -> map.getShards(index).getEpoch())
                        .findFirst()
                        .orElse(-1);
        if (epoch != installed.getEpoch()) {
            throw new ChangeRefusedException(
                    "epoch " + installed.getEpoch() + " of " + installed.getShard() + " is over");
        }
    }

    static List<String> replicasWithout(ShardEntry shard, String replica) {
        return shard.getReplicasList().stream()
                .filter(id -> !id.equals(replica))
                .toList();
    }

    private void setFailingFlags(MarkNode mark) {
        var ids = new LinkedHashSet<>(List.of(mark.getNodeId()));
        ids.addAll(mark.getMoreNodeIdsList());
        for (int i = 0; i < map.getNodesCount(); i++) {
            if (ids.remove(map.getNodes(i).getId())) {
                map.setNodes(i, map.getNodes(i).toBuilder().setFailing(mark.getFailing()));
            }
        }
        ids.forEach(this::requireNodeIndex);
    }

    private void updateNodeAddress(Locate locate) {
        var node = locate.getNode();
        requireAddress(node);
        if (monitoredChange.tryUpdateAddress(node)) {
            return;
        }
        int index = requireNodeIndex(node.getId());
        replacedNodes.cancelReplacement(node.getId());
        map.setNodes(index, node.toBuilder().setFailing(map.getNodes(index).getFailing()));
    }

    /// Adds a sentinel. If it has a new id or a new address, its old entry is replaced.
    private void addSentinel(SentinelEntry sentinel) {
        var others = map.getSentinelsList().stream()
                .filter(other -> !other.getId().equals(sentinel.getId())
                        && !(other.getHost().equals(sentinel.getHost()) && other.getPort() == sentinel.getPort()))
                .toList();
        var all = new ArrayList<>(others);
        all.add(sentinel);
        all.sort((a, b) -> a.getId().compareTo(b.getId()));
        map.clearSentinels().addAllSentinels(all);
    }

    private void removeSentinel(String id) {
        var left = map.getSentinelsList().stream()
                .filter(other -> !other.getId().equals(id))
                .toList();
        map.clearSentinels().addAllSentinels(left);
    }

    private int requireNodeIndex(String id) {
        int index = indexOfNode(id);
        if (index < 0) {
            throw new ChangeRefusedException("Unknown node " + id);
        }
        return index;
    }

    private int indexOfNode(String id) {
        for (int i = 0; i < map.getNodesCount(); i++) {
            if (map.getNodes(i).getId().equals(id)) {
                return i;
            }
        }
        return -1;
    }

    private int shardIndexOfMaster(String node) {
        requireNodeIndex(node);
        return IntStream.range(0, map.getShardsCount())
                .filter(i -> map.getShards(i).getMaster().equals(node))
                .findFirst()
                .orElseThrow(() -> new ChangeRefusedException("node " + node + " is not a master"));
    }

    private OptionalInt indexOfShard(String name) {
        return IntStream.range(0, map.getShardsCount())
                .filter(i -> map.getShards(i).getName().equals(name))
                .findFirst();
    }

    private static int shardNumber(String shardName) {
        return Integer.parseInt(Ascii.toLowerCase(shardName).substring("shard-".length()));
    }

    private static String shardIdFromSeed(String seed) {
        try {
            var digest = MessageDigest.getInstance("SHA-1");
            return HexFormat.of().formatHex(digest.digest(("shard:" + seed).getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError(impossible);
        }
    }
}
