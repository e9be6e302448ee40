package io.redpoll.sentinel.control;

import io.redpoll.node.cluster.EmbeddedSentinel;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.StateListener;
import io.redpoll.sentinel.state.ControlState;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/// Removes the embedded sentinels of nodes that have left the cluster, if the smaller cluster needs no replacements for
/// them.
///
/// Otherwise the group would keep its majority only as long as the machines of the former nodes are running.
public final class SentinelRemoval implements StateListener {
    private final ControlGroup group;
    private final String ownSentinelId;
    private final Events events;
    private final CoalescedTask removalTask = new CoalescedTask("surplus sentinels", this::removeSurplusSentinels);

    /// @param ownSentinelId the id of this sentinel
    public SentinelRemoval(ControlGroup group, String ownSentinelId, Events events) {
        this.group = group;
        this.ownSentinelId = ownSentinelId;
        this.events = events;
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        if (isSelfFirstOf(sentinelsToKeep(after.map()))) {
            removalTask.requestRun();
        }
    }

    private boolean isSelfFirstOf(List<SentinelEntry> keptSentinels) {
        return !keptSentinels.isEmpty() && keptSentinels.getFirst().getId().equals(ownSentinelId);
    }

    /// The sentinels to keep. The first one removes the others. Empty if there is nothing to remove.
    static List<SentinelEntry> sentinelsToKeep(ClusterMap map) {
        if (!hasSentinelOfFormerNode(map)) {
            return List.of();
        }
        var healthyNodeIds = map.getNodesList().stream()
                .filter(node -> !node.getFailing())
                .map(node -> node.getId())
                .collect(Collectors.toSet());
        int targetSentinelCount = EmbeddedSentinel.sentinelCountFor(map.getNodesCount());
        var stayingSentinels = map.getSentinelsList().stream()
                .filter(sentinel -> healthyNodeIds.contains(sentinel.getId()))
                .limit(targetSentinelCount)
                .toList();
        return stayingSentinels.size() == targetSentinelCount ? stayingSentinels : List.of();
    }

    /// Whether the map has an embedded sentinel whose node has left the cluster. Always false if the map also has
    /// standalone sentinels, because `cluster-cli sentinels` is then changing the group.
    private static boolean hasSentinelOfFormerNode(ClusterMap map) {
        return map.getSentinelsList().stream().allMatch(SentinelEntry::getInNode)
                && map.getSentinelsList().stream()
                        .anyMatch(sentinel -> map.getNodesList().stream()
                                .noneMatch(node -> node.getId().equals(sentinel.getId())));
    }

    private void removeSurplusSentinels() {
        try {
            // A new member replays old maps. catchUp() would apply an entry, and so start another removal.
            group.catchUpAtClientPriority();
            var keptSentinels = sentinelsToKeep(group.state().map());
            if (!isSelfFirstOf(keptSentinels)) {
                return;
            }
            group.keepOnlyMembers(keptSentinels.stream()
                    .map(sentinel -> new HostAndPort(sentinel.getHost(), sentinel.getPort()))
                    .toList());
            for (var sentinel : group.state().sentinels()) {
                if (!keptSentinels.contains(sentinel)) {
                    group.commitAndAwaitApplied(ControlEntry.newBuilder().setPart(sentinel.getId()));
                }
            }
        } catch (IOException removalFailure) {
            events.logNotice("cannot remove the sentinels of former nodes, retrying when the cluster map changes: "
                    + removalFailure.getMessage());
        }
    }
}
