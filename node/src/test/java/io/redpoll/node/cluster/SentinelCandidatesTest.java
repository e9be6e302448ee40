package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

class SentinelCandidatesTest {
    @Test
    void nodeStaysASentinelCandidateWhileItIsDown() {
        assertEquals(List.of("c", "d"), candidates(List.of()));
        assertEquals(List.of("b", "c"), candidates(List.of("b", "c")));
        assertEquals(List.of("d", "e"), candidates(List.of("d", "e")));
    }

    /// The node `a` runs a sentinel, `b` is down, and two sentinels are missing.
    private static List<String> candidates(List<String> former) {
        var map =
                ClusterMap.newBuilder().addSentinels(SentinelEntry.newBuilder().setId("a"));
        for (var id : List.of("a", "b", "c", "d", "e")) {
            map.addNodes(NodeEntry.newBuilder().setId(id).setFailing(id.equals("b")));
        }
        return SentinelHosting.chooseNodesToHostSentinels(map.build(), former, 2).stream()
                .map(NodeEntry::getId)
                .toList();
    }
}
