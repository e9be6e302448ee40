package io.redpoll.sentinel.control;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Which sentinels stay after nodes have left a cluster.
class SentinelRemovalTest {
    private static ClusterMap map(List<String> nodes, List<String> sentinels) {
        var map = ClusterMap.newBuilder();
        nodes.forEach(id -> map.addNodes(NodeEntry.newBuilder().setId(id)));
        sentinels.forEach(
                id -> map.addSentinels(SentinelEntry.newBuilder().setId(id).setInNode(true)));
        return map.build();
    }

    private static List<String> kept(List<String> nodes, List<String> sentinels) {
        return SentinelRemoval.sentinelsToKeep(map(nodes, sentinels)).stream()
                .map(SentinelEntry::getId)
                .toList();
    }

    @Test
    void aClusterOfTwoNodesKeepsOneSentinel() {
        assertEquals(List.of("a"), kept(List.of("a", "b"), List.of("a", "b", "c")));
    }

    @Test
    void noSentinelIsRemovedWhileAllNodesAreInTheCluster() {
        assertEquals(List.of(), kept(List.of("a", "b", "c"), List.of("a", "b", "c")));
        assertEquals(List.of(), kept(List.of(), List.of("a")));
    }

    @Test
    void sentinelOfAFormerNodeStaysUntilItIsReplaced() {
        assertEquals(List.of(), kept(List.of("a", "b", "d"), List.of("a", "b", "c")));
        assertEquals(List.of("a", "b", "d"), kept(List.of("a", "b", "d"), List.of("a", "b", "c", "d")));
    }

    @Test
    void aSentinelThatIsDownIsNotKept() {
        var map = map(List.of("a", "b"), List.of("a", "b", "c")).toBuilder();
        map.getNodesBuilder(0).setFailing(true);
        assertEquals(
                "b", SentinelRemoval.sentinelsToKeep(map.build()).getFirst().getId());
    }

    @Test
    void standaloneSentinelsAreNotRemoved() {
        var map = map(List.of("a"), List.of("p", "q", "r")).toBuilder();
        map.getSentinelsBuilderList().forEach(sentinel -> sentinel.setInNode(false));
        assertEquals(List.of(), SentinelRemoval.sentinelsToKeep(map.build()));
        var changing = map(List.of("a"), List.of("a", "b", "p")).toBuilder();
        changing.getSentinelsBuilder(2).setInNode(false);
        assertEquals(List.of(), SentinelRemoval.sentinelsToKeep(changing.build()));
    }
}
