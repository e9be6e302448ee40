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
    private static final String MASTER_NOT_EMPTY_ERROR =
            "To set a master the node must be empty and without assigned slots.";

    private final ControlSnapshot snapshotBefore;

    /// The new map. At the end it is compared with the old one, and gets a new version if it differs.
    private final ClusterMap.Builder clusterMap;

    private final ControlSnapshot.Builder nextSnapshot;
    private final ReplacedNodes replacedNodes;
    private final MonitoredChange monitoredChange;

    EntryApplier(ControlSnapshot snapshotBefore) {
        this.snapshotBefore = snapshotBefore;
        this.nextSnapshot = snapshotBefore.toBuilder();
        this.clusterMap = snapshotBefore.getMap().toBuilder();
        this.replacedNodes = new ReplacedNodes(nextSnapshot, clusterMap);
        this.monitoredChange = new MonitoredChange(nextSnapshot);
    }

    /// @throws ChangeRefusedException if the state does not allow it
    ControlSnapshot apply(ControlEntry entry) {
        switch (entry.getChangeCase()) {
            case PROPOSAL -> applyProposal(entry.getProposal());
            case APPOINT -> appointMaster(entry.getAppoint());
            case MARK -> setFailingFlags(entry.getMark());
            case LOCATE -> updateNodeAddress(entry.getLocate());
            case MONITOR ->
                monitoredChange.startMonitoring(
                        entry.getMonitor(),
                        indexOfShard(entry.getMonitor().getName()).isPresent());
            case UNMONITOR ->
                monitoredChange.stopMonitoring(entry.getUnmonitor().getName());
            case CONFIGURE -> new SettingsChange(nextSnapshot).apply(entry.getConfigure());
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
            case KEEP -> monitoredChange.setKeptDataEpoch(entry.getKeep());
            case CANCEL_REMOVAL -> cancelVoterRemoval(entry.getCancelRemoval());
            case MERGE -> {
                return new StateMerge(snapshotBefore).mergeWith(entry.getMerge());
            }
            case CHANGE_NOT_SET -> throw new ChangeRefusedException("an entry without a change");
        }
        cleanUpVoters();
        new SlotTransferChange(clusterMap).cancelInvalidTransfers();
        new SlotChange(clusterMap).cleanUpAfterMapChange();
        if (!clusterMap.build().equals(snapshotBefore.getMap())) {
            // As long as there is no cluster, nodes need not know about changes of the sentinels.
            if (clusterMap.getNodesCount() > 0 || snapshotBefore.getMap().getNodesCount() > 0) {
                clusterMap.setVersion(Math.max(snapshotBefore.getMap().getVersion(), clusterMap.getVersion()) + 1);
            }
            nextSnapshot.setMap(clusterMap);
        }
        return nextSnapshot.build();
    }

    private void cleanUpVoters() {
        var previousShardsByName = Stream.concat(
                        snapshotBefore.getMonitoredList().stream().map(Monitored::getShard),
                        snapshotBefore.getMap().getShardsList().stream())
                .collect(Collectors.toMap(ShardEntry::getName, shard -> shard, (first, _) -> first));
        for (var monitored : nextSnapshot.getMonitoredBuilderList()) {
            cleanUpVoters(previousShardsByName, monitored.getShard()).ifPresent(monitored::setShard);
        }
        for (int i = 0; i < clusterMap.getShardsCount(); i++) {
            int index = i;
            cleanUpVoters(previousShardsByName, clusterMap.getShards(i))
                    .ifPresent(shard -> clusterMap.setShards(index, shard));
        }
    }

    /// Returns empty for a shard that is new or unchanged. In a large cluster, copying all shards would be slow.
    private static Optional<ShardEntry> cleanUpVoters(Map<String, ShardEntry> previousShardsByName, ShardEntry shard) {
        var formerShard = previousShardsByName.get(shard.getName());
        if (formerShard == null || formerShard.equals(shard)) {
            return Optional.empty();
        }
        var cleaned = shard.toBuilder();
        new VoterChange(cleaned).reconcileVotersAfterChange(formerShard);
        return Optional.of(cleaned.build());
    }

    /// The monitored masters, then the cluster's shards.
    private Stream<ShardEntry.Builder> allShardBuilders() {
        return Stream.concat(
                nextSnapshot.getMonitoredBuilderList().stream().map(Monitored.Builder::getShardBuilder),
                clusterMap.getShardsBuilderList().stream());
    }

    private ShardEntry.Builder requireShard(String name) {
        return allShardBuilders()
                .filter(shard -> shard.getName().equals(name))
                .findFirst()
                .orElseThrow(() -> new ChangeRefusedException("no shard is called " + name));
    }

    private void applyProposal(Proposal proposal) {
        switch (proposal.getChangeCase()) {
            case CREATE -> createCluster(proposal.getCreate());
            case MEET -> meetNode(proposal.getMeet());
            case ASSIGN -> assignSlots(proposal.getAssign());
            case REPLICATE -> makeReplica(proposal.getReplicate());
            case FORGET -> forgetNode(proposal.getForget().getNodeId());
            case USERS -> changeUsers(proposal.getUsers());
            case SET_SLOT -> new SlotChange(clusterMap).apply(proposal.getSetSlot());
            case TRANSFER -> new SlotTransferChange(clusterMap).apply(proposal.getTransfer());
            case ADOPT -> new AdoptedMap(proposal.getAdopt().getMap()).copyTo(clusterMap);
            case CHANGE_NOT_SET -> throw new ChangeRefusedException("a proposal without a change");
        }
    }

    private void changeUsers(ChangeUsers change) {
        long usersVersion = clusterMap.getUsers().getVersion();
        if (clusterMap.getNodesCount() == 0) {
            throw new ChangeRefusedException("there is no cluster yet");
        }
        if (usersVersion != change.getAfter()) {
            throw new ChangeRefusedException("the users have changed, try again");
        }
        if (change.getUsersCount() > 0) {
            clusterMap.setUsers(ClusterUsers.newBuilder()
                    .setVersion(usersVersion + 1)
                    .addAllUsers(change.getUsersList())
                    .putAllLastRules(change.getLastRulesMap()));
        }
    }

    private void createCluster(CreateCluster request) {
        if (clusterMap.getNodesCount() > 0) {
            throw new ChangeRefusedException("there is a cluster of " + clusterMap.getNodesCount() + " nodes already");
        }
        if (request.getShardsCount() == 0) {
            throw new ChangeRefusedException("a cluster needs a shard");
        }
        var assignedSlots = new BitSet();
        for (var shard : request.getShardsList()) {
            var slots = SlotSets.toCheckedBitSet(shard.getSlotsList());
            if (assignedSlots.intersects(slots)) {
                slots.and(assignedSlots);
                throw new ChangeRefusedException("Slot " + slots.nextSetBit(0) + " specified multiple times");
            }
            assignedSlots.or(slots);
            var createdShard = addMasterAndBuildShard(shard.getMaster()).addAllSlots(SlotRanges.fromBitSet(slots));
            for (var replica : shard.getReplicasList()) {
                addNode(replica);
                createdShard.addReplicas(replica.getId());
            }
            clusterMap.addShards(createdShard);
        }
    }

    private void meetNode(AddNode request) {
        var node = request.getNode();
        if (indexOfNode(node.getId()) >= 0) {
            updateNodeAddress(Locate.newBuilder().setNode(node).build());
            return;
        }
        boolean mayRejoinFormerShard =
                !request.hasShard() && !request.getFormerShardId().isEmpty();
        for (var former : clusterMap.getShardsBuilderList()) {
            if (mayRejoinFormerShard && former.getId().equals(request.getFormerShardId())) {
                addNode(node);
                former.addReplicas(node.getId());
                return;
            }
        }
        var shard = addMasterAndBuildShard(node);
        if (request.hasShard()) {
            var slots = SlotSets.toCheckedBitSet(request.getShard().getSlotsList());
            requireFreeSlots(slots);
            shard.setId(requireValidId(request.getShard().getId())).addAllSlots(SlotRanges.fromBitSet(slots));
        }
        clusterMap.addShards(shard);
    }

    private void requireFreeSlots(BitSet slots) {
        for (var shard : clusterMap.getShardsList()) {
            var alreadyAssignedSlots = SlotSets.toCheckedBitSet(shard.getSlotsList());
            alreadyAssignedSlots.and(slots);
            if (!alreadyAssignedSlots.isEmpty()) {
                throw new ChangeRefusedException("Slot " + alreadyAssignedSlots.nextSetBit(0) + " is already busy");
            }
        }
    }

    /// Adds the node and creates a shard for it, which is not in the map yet.
    private ShardEntry.Builder addMasterAndBuildShard(NodeEntry master) {
        addNode(master);
        int newShardNumber = 1
                + clusterMap.getShardsList().stream()
                        .mapToInt(shard -> shardNumber(shard.getName()))
                        .max()
                        .orElse(0);
        var monitoredNames = nextSnapshot.getMonitoredList().stream()
                .map(each -> each.getShard().getName())
                .collect(Collectors.toSet());
        while (monitoredNames.contains("shard-" + newShardNumber)) {
            newShardNumber++;
        }
        return ShardEntry.newBuilder()
                .setId(shardIdFromSeed(master.getId() + ":" + newShardNumber + ":" + clusterMap.getVersion()))
                .setName("shard-" + newShardNumber)
                .setMaster(master.getId());
    }

    private static String requireValidId(String id) {
        if (!id.matches("[0-9a-f]{40}")) {
            throw new ChangeRefusedException("'" + id + "' is not an id");
        }
        return id;
    }

    private void addNode(NodeEntry node) {
        requireValidId(node.getId());
        requireAddress(node);
        if (indexOfNode(node.getId()) >= 0) {
            throw new ChangeRefusedException("node " + node.getId() + " is named twice");
        }
        clusterMap.addNodes(node.toBuilder().setFailing(false));
    }

    private static void requireAddress(NodeEntry node) {
        if (node.getHost().isEmpty() || node.getPort() == 0 || node.getPeerPort() == 0) {
            throw new ChangeRefusedException("node " + node.getId() + " has no address");
        }
    }

    private void admitNode(NodeEntry node) {
        if (!replacedNodes.tryReplaceOrReadmit(node)) {
            joinShardDeclaredByNode(node);
        }
    }

    /// Adds a new node to the shard of the nodes with the same `cluster-shard`. The first one becomes the master
    /// of a new shard without slots.
    private void joinShardDeclaredByNode(NodeEntry node) {
        if (!node.hasShard()) {
            throw new ChangeRefusedException("node " + node.getId() + " does not belong to this cluster");
        }
        var sameShardNodeIds = clusterMap.getNodesList().stream()
                .filter(other -> other.hasShard() && other.getShard() == node.getShard())
                .map(NodeEntry::getId)
                .collect(Collectors.toSet());
        for (var shard : clusterMap.getShardsBuilderList()) {
            if (sameShardNodeIds.contains(shard.getMaster())) {
                addNode(node);
                shard.addReplicas(node.getId());
                return;
            }
        }
        clusterMap.addShards(addMasterAndBuildShard(node));
    }

    private void assignSlots(AssignSlots request) {
        int index = shardIndexOfMaster(request.getNodeId());
        var slots = SlotSets.toCheckedBitSet(request.getSlotsList());
        var ownedSlots = SlotSets.toCheckedBitSet(clusterMap.getShards(index).getSlotsList());
        if (request.getRemove()) {
            var unownedSlots = (BitSet) slots.clone();
            unownedSlots.andNot(ownedSlots);
            if (!unownedSlots.isEmpty()) {
                throw new ChangeRefusedException("Slot " + unownedSlots.nextSetBit(0) + " is already unassigned");
            }
            ownedSlots.andNot(slots);
        } else {
            requireFreeSlots(slots);
            ownedSlots.or(slots);
        }
        setSlots(index, SlotRanges.fromBitSet(ownedSlots));
    }

    private void setSlots(int shardIndex, List<SlotRange> ranges) {
        clusterMap.setShards(
                shardIndex,
                clusterMap.getShards(shardIndex).toBuilder().clearSlots().addAllSlots(ranges));
    }

    private void makeReplica(Replicate replicate) {
        String nodeId = replicate.getNodeId();
        if (nodeId.equals(replicate.getMasterId())) {
            throw new ChangeRefusedException("Can't replicate myself");
        }
        var targetShard = clusterMap.getShardsBuilder(shardIndexOfMaster(replicate.getMasterId()));
        if (targetShard.getReplicasList().contains(nodeId)) {
            new VoterChange(targetShard).cancelRemoval(List.of(nodeId));
        } else if (allowOrDeferNodeRemoval(nodeId, targetShard.getId())) {
            // A master that is receiving slots may have got a key since it checked that it is empty.
            if (dataHoldingShardOfNode(nodeId)
                    .filter(own -> own.getMaster().equals(nodeId))
                    .isPresent()) {
                throw new ChangeRefusedException(MASTER_NOT_EMPTY_ERROR);
            }
            leaveShard(nodeId, MASTER_NOT_EMPTY_ERROR);
            clusterMap
                    .getShardsBuilder(shardIndexOfMaster(replicate.getMasterId()))
                    .addReplicas(nodeId);
        }
    }

    private void forgetNode(String nodeId) {
        replacedNodes.forgetReplacedNode(nodeId);
        if (!allowOrDeferNodeRemoval(nodeId, "")) {
            return;
        }
        if (isMarkedFailing(nodeId)) {
            replaceMasterInMap(nodeId);
        }
        leaveShard(nodeId, "Can't forget a master that has slots or replicas");
        clusterMap.removeNodes(indexOfNode(nodeId));
    }

    /// Checks whether a node may leave its shard. A voter in strict mode is only marked as leaving.
    ///
    /// @param nextShardId see [LeavingVoter]
    /// @return whether the node can leave at once
    private boolean allowOrDeferNodeRemoval(String nodeId, String nextShardId) {
        var shard = dataHoldingShardOfNode(nodeId).orElse(null);
        if (shard == null) {
            return true;
        }
        if (isMarkedFailing(shard.getMaster()) && shard.getStrictReplicas() > 0) {
            throw new ChangeRefusedException("replication-mode strict: the master of " + shard.getName()
                    + " is down, and without this node acknowledged writes could be lost;"
                    + " cluster-cli failover --force NODE accepts that");
        }
        if (isMarkedFailing(shard.getMaster()) && !isMarkedFailing(nodeId)) {
            throw new ChangeRefusedException("the master of " + shard.getName()
                    + " is down, and this node may have the only copy of its data. Try again when the shard has a"
                    + " master");
        }
        var voterChange = new VoterChange(shard);
        if (!voterChange.isVoter(nodeId)) {
            return true;
        }
        voterChange.requestRemoval(nodeId, nextShardId, this::isMarkedFailing);
        return false;
    }

    /// The shard of a node, if it has slots or is receiving some.
    private Optional<ShardEntry.Builder> dataHoldingShardOfNode(String nodeId) {
        return clusterMap.getShardsBuilderList().stream()
                .filter(shard -> shard.getMaster().equals(nodeId)
                        || shard.getReplicasList().contains(nodeId))
                .filter(shard -> shard.getSlotsCount() > 0
                        || clusterMap.getMovesList().stream()
                                .anyMatch(move -> move.getTarget().equals(shard.getId()))
                        || clusterMap.getTransfersList().stream()
                                .anyMatch(transfer -> transfer.getTarget().equals(shard.getId())))
                .findFirst();
    }

    private boolean isMarkedFailing(String nodeId) {
        return clusterMap.getNodes(requireNodeIndex(nodeId)).getFailing();
    }

    private void cancelVoterRemoval(CancelRemoval request) {
        var shard = requireShard(request.getShard());
        if (!new VoterChange(shard).hasAnyNodeOf(request.getNodeIdsList())) {
            throw new ChangeRefusedException("the nodes have left " + shard.getName());
        }
        new VoterChange(shard).cancelRemoval(request.getNodeIdsList());
    }

    /// If the node is a master, replaces it in the map by one of its running replicas. The following election decides
    /// which node is the master, and no longer waits for the former master.
    private void replaceMasterInMap(String masterId) {
        for (var shard : clusterMap.getShardsBuilderList()) {
            var successorId = shard.getReplicasList().stream()
                    .filter(id -> !isMarkedFailing(id))
                    .findFirst();
            if (shard.getMaster().equals(masterId) && successorId.isPresent()) {
                var remainingReplicaIds = replicasWithout(shard.build(), successorId.get());
                shard.setMaster(successorId.get())
                        .clearReplicas()
                        .addAllReplicas(remainingReplicaIds)
                        .addReplicas(masterId);
                return;
            }
        }
    }

    /// Removes a node from its shard, and the shard from the map if it was the last node.
    private void leaveShard(String nodeId, String refusalIfInUse) {
        requireNodeIndex(nodeId);
        for (int i = 0; i < clusterMap.getShardsCount(); i++) {
            var shard = clusterMap.getShards(i);
            if (shard.getMaster().equals(nodeId)) {
                if (shard.getSlotsCount() > 0 || shard.getReplicasCount() > 0) {
                    throw new ChangeRefusedException(refusalIfInUse);
                }
                clusterMap.removeShards(i);
                return;
            }
            if (shard.getReplicasList().contains(nodeId)) {
                clusterMap.setShards(
                        i, shard.toBuilder().clearReplicas().addAllReplicas(replicasWithout(shard, nodeId)));
                return;
            }
        }
    }

    private void appointMaster(Appoint appointment) {
        int monitoredIndex = monitoredChange.indexOf(appointment.getShard());
        if (monitoredIndex >= 0) {
            var shard = withAppointedMaster(
                    nextSnapshot.getMonitored(monitoredIndex).getShard(), appointment);
            nextSnapshot.setMonitored(
                    monitoredIndex,
                    nextSnapshot.getMonitored(monitoredIndex).toBuilder().setShard(shard));
            return;
        }
        int index = indexOfShard(appointment.getShard())
                .orElseThrow(() -> new ChangeRefusedException("no shard is called " + appointment.getShard()));
        String formerMaster = clusterMap.getShards(index).getMaster();
        clusterMap.setShards(index, withAppointedMaster(clusterMap.getShards(index), appointment));
        if (!formerMaster.equals(appointment.getMaster())) {
            replacedNodes.removeIfReplaced(formerMaster);
        }
    }

    private void confirmStrictVoters(StrictReplicas masterReport) {
        var voterChange = new VoterChange(requireShard(masterReport.getShard()));
        int monitoredIndex = monitoredChange.indexOf(masterReport.getShard());
        for (var departedVoter : voterChange.applyMasterReport(masterReport)) {
            if (monitoredIndex >= 0) {
                MonitoredChange.removeReplica(
                        nextSnapshot.getMonitoredBuilder(monitoredIndex), departedVoter.getNodeId());
            } else if (departedVoter.getNextShardId().isEmpty()) {
                replacedNodes.removeReplica(departedVoter.getNodeId());
            } else if (!voterChange.staysInShard(departedVoter)) {
                moveReplica(departedVoter, voterChange.shard());
            }
        }
    }

    /// Moves a former voter to its next shard. It stays where it is if that shard no longer exists.
    private void moveReplica(LeavingVoter departedVoter, ShardEntry.Builder sourceShard) {
        if (!sourceShard.getReplicasList().contains(departedVoter.getNodeId())) {
            return; // an adopted map may have the same mark many times
        }
        for (var target : clusterMap.getShardsBuilderList()) {
            if (target.getId().equals(departedVoter.getNextShardId())) {
                var remainingReplicaIds = replicasWithout(sourceShard.build(), departedVoter.getNodeId());
                sourceShard.clearReplicas().addAllReplicas(remainingReplicaIds);
                target.addReplicas(departedVoter.getNodeId());
                return;
            }
        }
    }

    private static ShardEntry withAppointedMaster(ShardEntry shard, Appoint appointment) {
        if (shard.getEpoch() != appointment.getAfter()) {
            throw new ChangeRefusedException("epoch " + shard.getEpoch()
                    + " has begun meanwhile; the election started in epoch " + appointment.getAfter());
        }
        if (appointment.getEpoch() <= shard.getEpoch()) {
            throw new ChangeRefusedException(
                    "epoch " + appointment.getEpoch() + " is not newer than epoch " + shard.getEpoch());
        }
        String newMasterId = appointment.getMaster();
        var updatedShard = shard.toBuilder().setEpoch(appointment.getEpoch());
        if (shard.getStrictReplicas() > 0) {
            new VoterChange(updatedShard).requireVotersVersion(appointment.getVotersVersion());
        }
        if (newMasterId.equals(shard.getMaster())) {
            return updatedShard.build();
        }
        if (!shard.getReplicasList().contains(newMasterId)) {
            throw new ChangeRefusedException("node " + newMasterId + " is not of " + shard.getName());
        }
        return updatedShard
                .setMaster(newMasterId)
                .clearReplicas()
                .addAllReplicas(replicasWithout(shard, newMasterId))
                .addReplicas(shard.getMaster())
                .build();
    }

    private void requireCurrentEpoch(Installed installed) {
        int monitoredIndex = monitoredChange.indexOf(installed.getShard());
        long epoch = monitoredIndex >= 0
                ? nextSnapshot.getMonitored(monitoredIndex).getShard().getEpoch()
                : indexOfShard(installed.getShard()).stream()
                        .mapToLong(index -> clusterMap.getShards(index).getEpoch())
                        .findFirst()
                        .orElse(-1);
        if (epoch != installed.getEpoch()) {
            throw new ChangeRefusedException(
                    "epoch " + installed.getEpoch() + " of " + installed.getShard() + " is over");
        }
    }

    static List<String> replicasWithout(ShardEntry shard, String excludedReplicaId) {
        return shard.getReplicasList().stream()
                .filter(id -> !id.equals(excludedReplicaId))
                .toList();
    }

    private void setFailingFlags(MarkNode mark) {
        var unmarkedNodeIds = new LinkedHashSet<>(List.of(mark.getNodeId()));
        unmarkedNodeIds.addAll(mark.getMoreNodeIdsList());
        for (int i = 0; i < clusterMap.getNodesCount(); i++) {
            if (unmarkedNodeIds.remove(clusterMap.getNodes(i).getId())) {
                clusterMap.setNodes(i, clusterMap.getNodes(i).toBuilder().setFailing(mark.getFailing()));
            }
        }
        unmarkedNodeIds.forEach(this::requireNodeIndex);
    }

    private void updateNodeAddress(Locate addressUpdate) {
        var node = addressUpdate.getNode();
        requireAddress(node);
        if (monitoredChange.tryUpdateAddress(node)) {
            return;
        }
        int index = requireNodeIndex(node.getId());
        replacedNodes.cancelReplacement(node.getId());
        clusterMap.setNodes(
                index, node.toBuilder().setFailing(clusterMap.getNodes(index).getFailing()));
    }

    /// Adds a sentinel. If it has a new id or a new address, its old entry is replaced.
    private void addSentinel(SentinelEntry sentinel) {
        var otherSentinels = clusterMap.getSentinelsList().stream()
                .filter(other -> !other.getId().equals(sentinel.getId())
                        && !(other.getHost().equals(sentinel.getHost()) && other.getPort() == sentinel.getPort()))
                .toList();
        var allSentinels = new ArrayList<>(otherSentinels);
        allSentinels.add(sentinel);
        allSentinels.sort((a, b) -> a.getId().compareTo(b.getId()));
        clusterMap.clearSentinels().addAllSentinels(allSentinels);
    }

    private void removeSentinel(String id) {
        var remainingSentinels = clusterMap.getSentinelsList().stream()
                .filter(other -> !other.getId().equals(id))
                .toList();
        clusterMap.clearSentinels().addAllSentinels(remainingSentinels);
    }

    private int requireNodeIndex(String id) {
        int index = indexOfNode(id);
        if (index < 0) {
            throw new ChangeRefusedException("Unknown node " + id);
        }
        return index;
    }

    private int indexOfNode(String id) {
        for (int i = 0; i < clusterMap.getNodesCount(); i++) {
            if (clusterMap.getNodes(i).getId().equals(id)) {
                return i;
            }
        }
        return -1;
    }

    private int shardIndexOfMaster(String masterId) {
        requireNodeIndex(masterId);
        return IntStream.range(0, clusterMap.getShardsCount())
                .filter(i -> clusterMap.getShards(i).getMaster().equals(masterId))
                .findFirst()
                .orElseThrow(() -> new ChangeRefusedException("node " + masterId + " is not a master"));
    }

    private OptionalInt indexOfShard(String name) {
        return IntStream.range(0, clusterMap.getShardsCount())
                .filter(i -> clusterMap.getShards(i).getName().equals(name))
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
