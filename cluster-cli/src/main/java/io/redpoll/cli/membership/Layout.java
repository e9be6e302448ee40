package io.redpoll.cli.membership;

import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.SlotRange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Decides which nodes become masters of which slots, and which replica follows which master, from the nodes'
/// addresses alone.
///
/// The same choices as `redis-cli --cluster create`: one node of each host is taken in turn; the first nodes become
/// masters with equal ranges of slots, the others replicas. The difference: replicas are distributed by a fixed rule,
/// not at random, so that the same addresses always give the same cluster.
record Layout(List<Part> shards) {
    /// A shard of the new cluster.
    record Part(HostAndPort master, List<HostAndPort> replicas, SlotRange slots) {}

    /// @param replicasPerMaster the least number of replicas for each master; remaining nodes become additional
    ///     replicas, beginning with the first master
    static Layout of(List<HostAndPort> nodes, int replicasPerMaster) {
        int masterCount = nodes.size() / (replicasPerMaster + 1);
        if (masterCount == 0) {
            throw new OperatorException("%d nodes are too few for a master with %d replicas: give at least %d"
                    .formatted(nodes.size(), replicasPerMaster, replicasPerMaster + 1));
        }
        var interleaved = interleavedByHost(nodes);
        var unassignedNodes = new ArrayList<>(interleaved.subList(masterCount, interleaved.size()));
        var slotRanges = SlotRanges.splitEvenly(masterCount);
        var shards = new ArrayList<Part>();
        for (int shard = 0; shard < masterCount; shard++) {
            shards.add(new Part(interleaved.get(shard), new ArrayList<>(), slotRanges.get(shard)));
        }
        while (!unassignedNodes.isEmpty()) {
            for (var shard : shards) {
                if (!unassignedNodes.isEmpty()) {
                    shard.replicas.add(unassignedNodes.remove(bestReplicaIndex(unassignedNodes, shard)));
                }
            }
        }
        swapReplicasToSpreadHosts(shards);
        return new Layout(List.copyOf(shards));
    }

    /// How many replicas are on the same host as their master or as another replica of the same master, so that both
    /// would fail together.
    int countReplicasSharingHosts() {
        return shards.stream().mapToInt(Layout::countReplicasSharingHosts).sum();
    }

    private static List<HostAndPort> interleavedByHost(List<HostAndPort> nodes) {
        Map<String, List<HostAndPort>> nodesByHost = new LinkedHashMap<>();
        for (var node : nodes) {
            nodesByHost.computeIfAbsent(node.host(), host -> new ArrayList<>()).add(node);
        }
        var interleaved = new ArrayList<HostAndPort>();
        for (int turn = 0; interleaved.size() < nodes.size(); turn++) {
            for (var nodesOfHost : nodesByHost.values()) {
                if (turn < nodesOfHost.size()) {
                    interleaved.add(nodesOfHost.get(turn));
                }
            }
        }
        return interleaved;
    }

    private static int bestReplicaIndex(List<HostAndPort> unassignedNodes, Part shard) {
        for (int i = 0; i < unassignedNodes.size(); i++) {
            if (!hostsOf(shard).contains(unassignedNodes.get(i).host())) {
                return i;
            }
        }
        return 0;
    }

    /// Swaps replicas so that shards are spread over more hosts. The initial distribution may put all nodes of the
    /// last shard on one host. The loop ends because each swap lowers [#countReplicasSharingHosts()]. As long as a
    /// better layout exists, there is a swap that improves the current one.
    private static void swapReplicasToSpreadHosts(List<Part> shards) {
        boolean hasSwapped = true;
        while (hasSwapped) {
            hasSwapped = false;
            for (var left : shards) {
                for (var right : shards) {
                    hasSwapped |= swapReplicasIfBetter(left, right);
                }
            }
        }
    }

    private static boolean swapReplicasIfBetter(Part firstShard, Part secondShard) {
        for (int i = 0; i < firstShard.replicas.size(); i++) {
            for (int j = 0; j < secondShard.replicas.size(); j++) {
                int sharingCountBefore = countReplicasSharingHosts(firstShard) + countReplicasSharingHosts(secondShard);
                swapReplicas(firstShard, i, secondShard, j);
                if (countReplicasSharingHosts(firstShard) + countReplicasSharingHosts(secondShard)
                        < sharingCountBefore) {
                    return true;
                }
                swapReplicas(firstShard, i, secondShard, j);
            }
        }
        return false;
    }

    private static void swapReplicas(Part firstShard, int firstReplicaIndex, Part secondShard, int secondReplicaIndex) {
        secondShard.replicas.set(
                secondReplicaIndex,
                firstShard.replicas.set(firstReplicaIndex, secondShard.replicas.get(secondReplicaIndex)));
    }

    private static int countReplicasSharingHosts(Part shard) {
        var hosts = hostsOf(shard);
        return hosts.size() - (int) hosts.stream().distinct().count();
    }

    private static List<String> hostsOf(Part shard) {
        var hosts = new ArrayList<String>();
        hosts.add(shard.master.host());
        shard.replicas.forEach(replica -> hosts.add(replica.host()));
        return hosts;
    }
}
