package io.redpoll.sentinel.failover;

import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.Learn;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/// Finds the id and the replicas of a monitored master, for which `sentinel monitor` has only an address: the replicas
/// are listed in the master's INFO.
///
/// If no master is active yet, this class finds the id of the monitored node, and the supervisor of the shard then
/// elects it.
///
/// If `sentinel monitor` names a replica, that replica's master is monitored instead. This happens if the sentinels
/// have lost their state and there was a failover after their configuration was written.
///
/// A container without a volume has a new id after each restart. Such a node is found at the address of the old one.
final class ReplicaDiscovery {
    private static final int REPLY_TIMEOUT_MS = 1_000;
    private static final int REPLICAS_MAX = 256;
    private static final int REMEMBERED_WARNINGS_MAX = 4096;

    /// By this time after its start, a master has heard from the replicas that are running.
    private static final int REPLICA_RECONNECT_WAIT_MS = 2_500;

    private final ControlGroup group;
    private final RpcChannels channels;
    private final Health healthMonitor;
    private final Events events;
    private final Function<Shard, Authority> authorityByShard;
    private final MonotonicClock clock;

    /// The hash codes of the warnings that were logged.
    private final Set<Integer> loggedWarningHashes = ConcurrentHashMap.newKeySet();

    ReplicaDiscovery(
            ControlGroup group,
            RpcChannels channels,
            Health healthMonitor,
            Events events,
            Function<Shard, Authority> authorityByShard,
            MonotonicClock clock) {
        this.group = group;
        this.channels = channels;
        this.healthMonitor = healthMonitor;
        this.events = events;
        this.authorityByShard = authorityByShard;
        this.clock = clock;
    }

    /// Changes when the addresses do that [#discoverNodes] would look at. Does not block.
    int hashOfCandidateAddresses(Shard shard) {
        var master = shard.master();
        return master.getId().isEmpty() && healthMonitor.lastObservation(master) != null
                ? master.hashCode()
                : healthMonitor.replicationInfo(master).replicaAddressesHash();
    }

    /// Sends requests and waits for the replies, so it must not run on the event loop. After [#REPLY_TIMEOUT_MS],
    /// it asks no further replica.
    ///
    /// @param didLastRunTimeOut whether that happened the last time, so that other replicas should come first now
    /// @return whether it has taken that long
    boolean discoverNodes(Shard shard, boolean didLastRunTimeOut) throws IOException {
        long deadlineNs = clock.nowNs() + TimeUnit.MILLISECONDS.toNanos(REPLY_TIMEOUT_MS);
        BooleanSupplier isPastDeadline = () -> clock.nowNs() - deadlineNs >= 0;
        if (shard.master().getId().isEmpty()) {
            identifyMaster(shard);
            return isPastDeadline.getAsBoolean();
        }
        infoPermissionRefusal(shard)
                .filter(this::recordWarningIfNew)
                .ifPresent(text -> events.logNotice(shard.name() + ": " + text));
        var replicaAddresses = new ArrayList<>(replicasListedInInfo(shard));
        if (didLastRunTimeOut) {
            Collections.shuffle(replicaAddresses);
        }
        for (var addressedNode : replicaAddresses) {
            boolean isKnownAndUp = shard.nodes().stream()
                    .anyMatch(node -> node.getHost().equals(addressedNode.getHost())
                            && node.getPort() == addressedNode.getPort()
                            && !healthMonitor.verdictFor(node, shard).isSubjectivelyDown());
            if (!isKnownAndUp && !isPastDeadline.getAsBoolean()) {
                identifyReplica(shard, addressedNode);
            }
        }
        for (var node : shard.nodes()) {
            if (healthMonitor.isReplacedByOtherNode(node)
                    && authorityByShard.apply(shard) != Authority.NONE
                    && !isPastDeadline.getAsBoolean()) {
                handleReplacementNode(shard, node, isPastDeadline);
            }
        }
        return isPastDeadline.getAsBoolean();
    }

    private boolean recordWarningIfNew(String warning) {
        if (loggedWarningHashes.size() >= REMEMBERED_WARNINGS_MAX) {
            loggedWarningHashes.clear();
        }
        return loggedWarningHashes.add(warning.hashCode());
    }

    private void identifyMaster(Shard shard) throws IOException {
        var observation = healthMonitor.verdictFor(shard.master(), shard).freshObservation();
        if (observation == null) {
            return;
        }
        var status = observation.status();
        if (status.getClusterEnabled()) {
            clusterModeRefusal(shard)
                    .filter(this::recordWarningIfNew)
                    .ifPresent(text -> events.logWarning(shard.name() + ": " + text));
        } else if (mayHaveLostWrites(status) || awaitsElectionResult(status)) {
            var masterStatus = fetchStatus(shard, shard.master()).filter(ReplicaDiscovery::isLatestMaster);
            if (masterStatus.isPresent()) {
                tryRecordMaster(shard, shard.master(), masterStatus.get(), Stream.empty());
            } else if (awaitsElectionResult(status)) {
                recordMasterOfReplica(shard, status.getNodeId());
            }
        } else if (Diagnosis.isOrWasMaster(status) || (hasNeverHadMaster(status) && replicatesFromNewReplica(shard))) {
            recordNode(
                    shard, shard.master().toBuilder().setId(status.getNodeId()).build());
        } else if (!hasNeverHadMaster(status)) {
            recordMasterOfReplica(shard, status.getNodeId());
        }
    }

    /// Whether a restarted master waits for an election in which its replicas must take part.
    private static boolean mayHaveLostWrites(StatusReply status) {
        return Diagnosis.isOrWasMaster(status) && status.getRole() != Role.MASTER && !status.getCaughtUp();
    }

    /// Whether a node has promised an epoch, and has not been told which node is its master.
    private static boolean awaitsElectionResult(StatusReply status) {
        return status.getRole() != Role.MASTER
                && status.getMasterId().isEmpty()
                && status.getPromisedEpoch() > status.getPosition().getEpoch();
    }

    /// Whether a node is the last master. One that awaits the result of an election counts only after replicas have
    /// returned to it, because otherwise another node may be their master.
    private static boolean isLatestMaster(StatusReply status) {
        return Diagnosis.isOrWasMaster(status)
                || (awaitsElectionResult(status) && status.getRefusedReplicasCount() > 0);
    }

    /// Replaces the node of `sentinel monitor` by a master. If that needs an election with its replicas, they are
    /// added at once. It lists none in its INFO, because it refuses them until it is elected.
    ///
    /// @param knownReplicas replicas that the master may not have heard from
    /// @return whether the master is monitored now
    private boolean tryRecordMaster(
            Shard shard, NodeEntry masterNode, StatusReply masterStatus, Stream<NodeEntry> knownReplicas)
            throws IOException {
        var replicasById = new LinkedHashMap<String, NodeEntry>();
        if (mayHaveLostWrites(masterStatus) || awaitsElectionResult(masterStatus)) {
            if (masterStatus.getLinkDownMs() < REPLICA_RECONNECT_WAIT_MS) {
                return false;
            }
            var shards = group.state().shards();
            var refusedReplicas = masterStatus.getRefusedReplicasList().stream()
                    .limit(REPLICAS_MAX)
                    .map(replica -> NodeEntry.newBuilder()
                            .setId(replica.getId())
                            .setHost(replica.getHost())
                            .setPort(replica.getPort())
                            .setPeerPort(replica.getPort())
                            .build());
            Stream.concat(refusedReplicas, knownReplicas)
                    .filter(replica ->
                            !replica.getId().isEmpty() && !replica.getId().equals(masterStatus.getNodeId()))
                    .filter(replica -> shards.stream().noneMatch(other -> hasConflictingId(replica, shard, other)))
                    .forEach(replica -> replicasById.put(replica.getId(), replica));
        }
        return proposeDiscoveredNodes(
                shard,
                Learn.newBuilder()
                        .setNode(masterNode.toBuilder().setId(masterStatus.getNodeId()))
                        .addAllReplicas(replicasById.values())
                        .setReplacesSeed(true));
    }

    private void recordMasterOfReplica(Shard shard, String replicaId) throws IOException {
        var replica = shard.master();
        var messagePrefix = shard.name() + ": " + replica.getHost() + ":" + replica.getPort() + " is a replica";
        var masterAddress = healthMonitor.replicationInfo(replica).master();
        if (masterAddress.isEmpty()) {
            return; // its INFO has not been read yet
        }
        var status = fetchStatus(shard, masterAddress.get()).filter(ReplicaDiscovery::isLatestMaster);
        if (status.isEmpty()) {
            if (recordWarningIfNew(shard.name())) {
                events.logNotice(messagePrefix + ", and the master that it names does not answer or does not lead");
            }
            return;
        }
        var master = masterAddress.get();
        var knownReplicas = Stream.of(replica.toBuilder().setId(replicaId).build());
        if (tryRecordMaster(shard, master, status.get(), knownReplicas)) {
            events.logNotice(messagePrefix + " of " + master.getHost() + ":" + master.getPort()
                    + ", which is monitored instead");
        }
    }

    private Optional<StatusReply> fetchStatus(Shard shard, NodeEntry addressedNode) {
        try {
            return Optional.of(channels.shardNodeStub(shard, addressedNode, REPLY_TIMEOUT_MS)
                    .status(StatusRequest.getDefaultInstance()));
        } catch (StatusRuntimeException unanswered) {
            refusalMessage(addressedNode, unanswered)
                    .filter(this::recordWarningIfNew)
                    .ifPresent(text -> events.logNotice(shard.name() + ": " + text));
            return Optional.empty();
        }
    }

    private static Optional<String> refusalMessage(NodeEntry node, StatusRuntimeException failure) {
        return PeerErrors.isMisconfigured(failure)
                ? refusalMessage(node, PeerErrors.describe(failure))
                : Optional.empty();
    }

    private static Optional<String> refusalMessage(NodeEntry node, String reason) {
        return reason.isEmpty()
                ? Optional.empty()
                : Optional.of(node.getHost() + ":" + node.getPort() + " refuses this sentinel: " + reason);
    }

    /// Why the master or all of its replicas refuse this sentinel. If no replica is known, asks those in the master's
    /// INFO, because a replica that refuses the login is never added.
    Optional<String> refusalReason(Shard shard) {
        var master = shard.master();
        var masterRefusal = refusalMessage(master, healthMonitor.refusalReason(master))
                .or(() -> infoPermissionRefusal(shard))
                .or(() -> clusterModeRefusal(shard));
        if (masterRefusal.isPresent()) {
            return masterRefusal;
        }
        if (master.getId().isEmpty() && healthMonitor.lastObservation(master) == null) {
            return Optional.of(
                    master.getHost() + ":" + master.getPort() + " has not answered yet. Check sentinel monitor");
        }
        boolean areReplicasKnown = !shard.replicas().isEmpty();
        var firstRefusal = Optional.<String>empty();
        for (var replica : areReplicasKnown ? shard.replicas() : replicasListedInInfo(shard)) {
            var reason = areReplicasKnown
                    ? refusalMessage(replica, healthMonitor.refusalReason(replica))
                    : fetchRefusalReason(shard, replica);
            if (reason.isEmpty()) {
                return reason;
            }
            firstRefusal = firstRefusal.or(() -> reason);
        }
        return firstRefusal;
    }

    /// Elections for `sentinel monitor` would compete with those of the node's cluster.
    private Optional<String> clusterModeRefusal(Shard shard) {
        return healthMonitor.isMonitoredClusterNode(shard)
                ? refusalMessage(shard.master(), "it is in cluster mode, which needs no sentinel monitor")
                : Optional.empty();
    }

    private Optional<String> infoPermissionRefusal(Shard shard) {
        var infoText = healthMonitor.replicationInfo(shard.master()).infoText();
        return infoText.startsWith("-NOPERM")
                ? refusalMessage(
                        shard.master(), infoText.substring(1) + ". Check sentinel auth-user for " + shard.name())
                : Optional.empty();
    }

    private Optional<String> fetchRefusalReason(Shard shard, NodeEntry replica) {
        try {
            var ignored =
                    channels.shardNodeStub(shard, replica, REPLY_TIMEOUT_MS).status(StatusRequest.getDefaultInstance());
            return Optional.empty();
        } catch (StatusRuntimeException unanswered) {
            return refusalMessage(replica, unanswered);
        }
    }

    private List<NodeEntry> replicasListedInInfo(Shard shard) {
        return healthMonitor.replicationInfo(shard.master()).replicas();
    }

    /// Whether a replica has never had a master.
    private static boolean hasNeverHadMaster(StatusReply status) {
        return status.getRole() != Role.MASTER && status.getShardId().isEmpty() && !status.getLinkUp();
    }

    /// Whether the master of the monitored node is a new replica, too. If all nodes are configured as replicas, none
    /// is the master until the sentinels appoint the monitored one.
    private boolean replicatesFromNewReplica(Shard shard) {
        return healthMonitor
                .replicationInfo(shard.master())
                .master()
                .flatMap(node -> fetchStatus(shard, node))
                .filter(ReplicaDiscovery::hasNeverHadMaster)
                .isPresent();
    }

    private void identifyReplica(Shard shard, NodeEntry addressedNode) throws IOException {
        // If the replica does not answer now, it stays in the master's INFO, so the next run finds it.
        var status = fetchStatus(shard, addressedNode);
        if (status.isEmpty()
                || isForeignMaster(shard, status.get())
                || shard.node(status.get().getNodeId())
                        .filter(addressedNode::equals)
                        .isPresent()) {
            return;
        }
        var replica = addressedNode.toBuilder().setId(status.get().getNodeId()).build();
        if (group.state().shards().stream().noneMatch(other -> hasConflictingId(replica, shard, other))) {
            recordNode(shard, replica);
        } else if (recordWarningIfNew(shard.name() + replica.getId())) {
            events.logWarning(
                    shard.name() + ": cannot monitor replica " + addressedNode.getHost() + ":" + addressedNode.getPort()
                            + ": its id " + replica.getId()
                            + " is that of a master, or of another master's replica. If that master is gone, use"
                            + " SENTINEL REMOVE; if the replica has moved, SENTINEL RESET");
        }
    }

    /// The master's INFO may be out of date, so that another node answers at the address of a listed replica.
    private static boolean isForeignMaster(Shard shard, StatusReply status) {
        return status.getRole() == Role.MASTER
                && shard.isUnrelatedShardId(status.getShardId())
                && shard.node(status.getNodeId()).isEmpty();
    }

    /// Handles the node that answers at the address of an old one. Its configuration may have made it a second master.
    /// It follows the shard's master, or takes part in the election if no node with the shard's data is left.
    private void handleReplacementNode(Shard shard, NodeEntry replacedNode, BooleanSupplier isPastDeadline)
            throws IOException {
        var status = fetchStatus(shard, replacedNode).orElse(null);
        if (status == null || status.getClusterEnabled()) {
            return;
        }
        var replacementNode = replacedNode.toBuilder().setId(status.getNodeId()).build();
        boolean wasMasterReplaced = replacedNode.equals(shard.master());
        if (group.state().shardOfNode(replacementNode.getId()).isPresent()) {
            if (!wasMasterReplaced && shard.nodes().contains(replacementNode)) {
                recordNode(shard, replacementNode); // removes the old one
            }
        } else if (wasMasterReplaced) {
            if (shard.strictReplicaCount() == 0
                    && shard.replicas().stream()
                            .allMatch(each -> !isPastDeadline.getAsBoolean() && hasNoDataOfShard(shard, each))) {
                recordNode(shard, replacementNode);
            }
        } else if (!ReplicaReconfiguration.followsMaster(status, shard) && hasActiveMaster(shard)) {
            convertToReplica(shard, replacementNode);
        }
    }

    /// Whether a replica is known to lack the shard's data. One that does not answer may return with it.
    private boolean hasNoDataOfShard(Shard shard, NodeEntry replica) {
        return fetchStatus(shard, replica)
                .filter(status -> shard.isUnrelatedShardId(status.getShardId())
                        || (status.getKeys() == 0 && !status.getCaughtUp()))
                .isPresent();
    }

    private boolean hasActiveMaster(Shard shard) {
        var master = healthMonitor.verdictFor(shard.master(), shard);
        return Diagnosis.hasActiveMaster(shard, master, master.freshObservation());
    }

    private void convertToReplica(Shard shard, NodeEntry node) {
        var request = ReplicaReconfiguration.followRequest(shard).toBuilder()
                .setForNewNode(true)
                .build();
        try {
            var reply = channels.shardNodeStub(shard, node, REPLY_TIMEOUT_MS).follow(request);
            if (reply.getFollowing()) {
                events.publish("+convert-to-slave", shard, node);
            } else if (recordWarningIfNew(shard.name() + node.getId())) {
                events.logWarning(shard.name() + ": " + node.getHost() + ":" + node.getPort()
                        + " does not follow the master: " + reply.getReason());
            }
        } catch (StatusRuntimeException unanswered) {
            // The next run tries again.
        }
    }

    /// Whether a listed replica has the id of a master, or of a running node of another master. Nodes are
    /// watched by id, so its heartbeats would count for that node, and both masters would claim it.
    private boolean hasConflictingId(NodeEntry replica, Shard shard, Shard otherShard) {
        if (otherShard.master().getId().equals(replica.getId())) {
            return true;
        }
        return !otherShard.master().getId().equals(shard.master().getId())
                && otherShard
                        .node(replica.getId())
                        .filter(known ->
                                !healthMonitor.verdictFor(known, otherShard).isSubjectivelyDown())
                        .isPresent();
    }

    private void recordNode(Shard shard, NodeEntry node) throws IOException {
        boolean isNew = shard.node(node.getId()).isEmpty();
        if (proposeDiscoveredNodes(shard, Learn.newBuilder().setNode(node)) && isNew) {
            Optional.of(group.state())
                    .flatMap(state -> state.shard(shard.name()))
                    .ifPresent(now -> events.logNotice(now.name() + " has node " + node.getHost() + ":" + node.getPort()
                            + ", id " + node.getId()));
        }
    }

    /// @return whether the group has accepted it
    private boolean proposeDiscoveredNodes(Shard shard, Learn.Builder learnChange) throws IOException {
        var outcome =
                group.commitAndAwaitApplied(ControlEntry.newBuilder().setLearn(learnChange.setShard(shard.name())));
        if (!outcome.getAccepted() && recordWarningIfNew(shard.name() + outcome.getReason())) {
            var node = learnChange.getNode();
            events.logWarning(shard.name() + ": cannot monitor " + node.getHost() + ":" + node.getPort() + ": "
                    + outcome.getReason());
        }
        return outcome.getAccepted();
    }
}
