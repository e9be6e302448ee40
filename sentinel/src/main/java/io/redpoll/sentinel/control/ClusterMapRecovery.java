package io.redpoll.sentinel.control;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.cluster.MapChanges;
import io.redpoll.proto.rpc.AdoptMap;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Restores the cluster map from the nodes, after all sentinels have lost their disks.
///
/// Begins when a node connects and sends its map. Such nodes take turns, so that an outdated one blocks nothing: all
/// nodes in its map are asked for their own maps. The newest map is adopted if a majority of the nodes has it;
/// otherwise an operator must decide (`cluster-cli adopt`). Safe for any thread.
final class ClusterMapRecovery {
    private static final int REPLY_TIMEOUT_MS = 1_000;
    private static final long RETRY_DELAY_MS = 1_000;
    private static final int PARALLEL_REQUESTS_MAX = 16;

    private final ControlGroup group;
    private final RpcChannels channels;
    private final Events events;

    /// The nodes that have sent their map, by connection. The maps are too large to keep.
    private final Map<Object, NodeEntry> offeringNodesByConnection = new ConcurrentHashMap<>();

    private final AtomicBoolean isRunning = new AtomicBoolean();
    private volatile String lastWarning = "";

    ClusterMapRecovery(ControlGroup group, RpcChannels channels, Events events) {
        this.group = group;
        this.channels = channels;
        this.events = events;
    }

    void onMapOffered(Object connection, NodeEntry node, ClusterMap map) {
        if (!isRecoveryNeeded()) {
            return;
        }
        if (map.getNodesCount() > StateLimits.PROCESS_WIDE.nodesMax()) {
            warnIfNewReason("the heap of this sentinel is too small for so many nodes");
            return;
        }
        offeringNodesByConnection.put(connection, node);
        startIfNeeded();
    }

    private void startIfNeeded() {
        if (isRecoveryNeeded() && !offeringNodesByConnection.isEmpty() && isRunning.compareAndSet(false, true)) {
            Thread.ofVirtual().name("adoption").start(this::recoverUntilDone);
        }
    }

    void onDisconnect(Object connection) {
        offeringNodesByConnection.remove(connection);
    }

    private boolean isRecoveryNeeded() {
        return group.state().map().getNodesCount() == 0;
    }

    private void recoverUntilDone() {
        try {
            for (var node : offeringNodesByConnection.values()) {
                if (!isRecoveryNeeded() || group.isClosed()) {
                    return;
                }
                var map = fetchMap(node);
                map.ifPresent(this::tryAdoptNewestMap);
                if (map.isEmpty() && lastWarning.isEmpty()) {
                    warnIfNewReason("the node at " + node.getHost() + ":" + node.getPeerPort() + " does not answer");
                }
                Thread.sleep(RETRY_DELAY_MS);
            }
        } catch (InterruptedException interrupted) {
            return; // the process is shutting down
        } finally {
            isRunning.set(false);
        }
        startIfNeeded();
    }

    private void tryAdoptNewestMap(ClusterMap offeredMap) {
        var mapTally = new Tally();
        try (var executor = Executors.newFixedThreadPool(
                PARALLEL_REQUESTS_MAX, Thread.ofVirtual().factory())) {
            offeredMap
                    .getNodesList()
                    .forEach(node -> executor.execute(() -> fetchMap(node).ifPresent(mapTally::add)));
        }
        var newestMap = mapTally.newestOr(offeredMap);
        int agreeingNodeCount = mapTally.countEqualTo(newestMap);
        if (agreeingNodeCount <= newestMap.getNodesCount() / 2) {
            warnIfNewReason("only " + agreeingNodeCount + " of " + newestMap.getNodesCount()
                    + " nodes have the newest one, version " + newestMap.getVersion()
                    + "; use cluster-cli adopt to accept it nevertheless");
            return;
        }
        try {
            var outcome = group.commitAndAwaitApplied(ControlEntry.newBuilder()
                    .setProposal(
                            Proposal.newBuilder().setAdopt(AdoptMap.newBuilder().setMap(newestMap))));
            if (outcome.getAccepted()) {
                events.logNotice("the sentinels had no cluster map; adopted version " + newestMap.getVersion()
                        + " from " + agreeingNodeCount + " of " + newestMap.getNodesCount() + " nodes");
            } else if (isRecoveryNeeded()) {
                warnIfNewReason(outcome.getReason());
            }
        } catch (IOException consensusFailure) {
            warnIfNewReason(String.valueOf(consensusFailure.getMessage()));
        }
    }

    private void warnIfNewReason(String reason) {
        if (!lastWarning.equals(reason)) {
            lastWarning = reason;
            events.logNotice("nodes have a cluster map and the sentinels have none; it is not adopted yet: " + reason);
        }
    }

    /// The map without fields that change when processes start and stop.
    private static ClusterMap withoutVolatileFields(ClusterMap map) {
        var stableMap = map.toBuilder().clearVersion().clearSentinels();
        stableMap.getNodesBuilderList().forEach(NodeEntry.Builder::clearFailing);
        return stableMap.build();
    }

    /// Counts equal maps. Keeps only the newest one, because each node may send another large map.
    private static final class Tally {
        private final List<Integer> mapChecksums = new ArrayList<>();
        private @Nullable ClusterMap newestMap;

        synchronized void add(ClusterMap map) {
            mapChecksums.add(MapChanges.checksum(withoutVolatileFields(map)));
            if (newestMap == null || map.getVersion() > newestMap.getVersion()) {
                newestMap = map;
            }
        }

        synchronized ClusterMap newestOr(ClusterMap fallbackMap) {
            return newestMap == null ? fallbackMap : newestMap;
        }

        synchronized int countEqualTo(ClusterMap map) {
            return Collections.frequency(mapChecksums, MapChanges.checksum(withoutVolatileFields(map)));
        }
    }

    private Optional<ClusterMap> fetchMap(NodeEntry node) {
        try {
            var status = channels.clusterNodeStub(node, REPLY_TIMEOUT_MS)
                    .status(StatusRequest.newBuilder().setWithMap(true).build());
            boolean isUsable = status.getNodeId().equals(node.getId())
                    && status.getMap().getNodesCount() <= StateLimits.PROCESS_WIDE.nodesMax();
            return isUsable ? Optional.of(status.getMap()) : Optional.empty();
        } catch (StatusRuntimeException unanswered) {
            return Optional.empty();
        }
    }
}
