package io.redpoll.sentinel.control;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.Replicate;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.proto.rpc.StatusReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// The master `a` is down, its replica `b` is up, and its replica `c` is down. The master `d` is up.
class LeavingReplicaCheckTest {
    private static final ClusterMap MAP = ClusterMap.newBuilder()
            .addNodes(NodeEntry.newBuilder().setId("a").setFailing(true))
            .addNodes(NodeEntry.newBuilder().setId("b"))
            .addNodes(NodeEntry.newBuilder().setId("c").setFailing(true))
            .addNodes(NodeEntry.newBuilder().setId("d"))
            .addShards(ShardEntry.newBuilder()
                    .setName("shard-1")
                    .setMaster("a")
                    .addReplicas("b")
                    .addReplicas("c")
                    .addSlots(SlotRange.newBuilder().setLast(16_383)))
            .addShards(ShardEntry.newBuilder().setName("shard-2").setMaster("d"))
            .build();

    private static final LeavingReplicaCheck CHECK =
            new LeavingReplicaCheck(LeavingReplicaCheckTest::status, (_, _) -> {});

    private static StatusReply status(NodeEntry node) {
        return switch (node.getId()) {
            case "silent" -> throw Status.UNAVAILABLE.asRuntimeException();
            case "copying" -> status(false, 7, 1000);
            case "behind" -> status(true, 7, 999);
            case "behind epoch" -> status(true, 6, 1000);
            default -> status(true, 7, 1000);
        };
    }

    private static StatusReply status(boolean isLinkUp, long epoch, long offset) {
        return StatusReply.newBuilder()
                .setLinkUp(isLinkUp)
                .setPosition(Position.newBuilder().setEpoch(epoch).setOffset(offset))
                .build();
    }

    private static Optional<String> forgetting(String node) {
        return forgetting(node, MAP);
    }

    private static Optional<String> forgetting(String node, ClusterMap map) {
        return CHECK.objection(forget(node), map);
    }

    private static Proposal forget(String node) {
        return Proposal.newBuilder()
                .setForget(ForgetNode.newBuilder().setNodeId(node))
                .build();
    }

    private static Optional<String> replicating(String node, String master) {
        return CHECK.objection(
                Proposal.newBuilder()
                        .setReplicate(Replicate.newBuilder().setNodeId(node).setMasterId(master))
                        .build(),
                MAP);
    }

    @Test
    void noRunningReplicaLeavesItsShardWhileTheMasterIsDown() {
        var refusal = Optional.of("the master of shard-1 is down, and this node may have the only copy of its data. Try"
                + " again when the shard has a master");
        assertEquals(refusal, forgetting("b"));
        assertEquals(refusal, replicating("b", "d"));
    }

    @Test
    void otherNodesMayLeave() {
        assertEquals(Optional.empty(), forgetting("a"));
        assertEquals(Optional.empty(), forgetting("c"));
        assertEquals(Optional.empty(), forgetting("d"));
        assertEquals(Optional.empty(), replicating("b", "a"));
        assertEquals(Optional.empty(), CHECK.objection(Proposal.getDefaultInstance(), MAP));
    }

    @Test
    void inStrictModeNoReplicaLeavesBeforeEnoughOthersHaveAllWrites() {
        var refusal = Optional.of("replication-mode strict: this node may be the only replica with the last writes of"
                + " shard-1. Try again when copying:7002 has all data of the master");
        assertEquals(refusal, forgetting("connected", strict(1, "connected", "copying")));
        assertEquals(refusal, forgetting("connected", strict(2, "connected", "copying", "connected2")));

        assertEquals(Optional.empty(), forgetting("connected", strict(1, "connected", "connected2")));
        assertEquals(Optional.empty(), forgetting("connected", strict(1, "connected", "copying", "connected2")));
        assertEquals(Optional.empty(), forgetting("copying", strict(1, "connected", "copying")));
        assertEquals(Optional.empty(), forgetting("connected", strict(1, "connected")));
        assertEquals(Optional.empty(), forgetting("connected", strict(2, "connected", "connected2")));
    }

    @Test
    void inStrictModeAConnectedReplicaMayStillLackWrites() {
        for (var other : List.of("behind", "behind epoch", "silent")) {
            assertEquals(
                    Optional.of("replication-mode strict: this node may be the only replica with the last writes of"
                            + " shard-1. Try again when " + other + ":7002 has all data of the master"),
                    forgetting("connected", strict(1, "connected", other)));
        }
    }

    @Test
    void inStrictModeNoReplicaLeavesIfTheMasterDoesNotAnswer() {
        var map = strict(1, "connected", "connected2").toBuilder();
        map.getNodesBuilder(0).setId("silent");
        map.getShardsBuilder(0).setMaster("silent");
        assertEquals(
                Optional.of("replication-mode strict: the master of shard-1 does not answer, and this node may be the"
                        + " only replica with its last writes. Try again when it answers"),
                forgetting("connected", map.build()));
    }

    @Test
    void aReplicaThatReceivesTheLastWriteMeanwhileIsAskedAgain() {
        var offsets = List.of(1000L, 999L, 1000L).iterator();
        var check = new LeavingReplicaCheck(node -> status(true, 7, offsets.next()), (_, _) -> {});
        assertEquals(Optional.empty(), check.objection(forget("connected"), strict(1, "connected", "connected2")));
    }

    /// Otherwise the master could acknowledge a write after the check that only the leaving replica has.
    @Test
    void theMasterIgnoresTheLeavingReplicaFromBeforeTheCheckUntilARefusal() {
        var calls = new ArrayList<String>();
        var check = new LeavingReplicaCheck(
                node -> {
                    calls.add("status of " + node.getId());
                    return status(node);
                },
                (master, request) -> calls.add(master.getId() + " counts " + request.getNodesList()));
        var map = strict(1, "leaving", "other");
        assertEquals(Optional.empty(), check.objection(forget("leaving"), map));
        check.cancel(forget("leaving"), map);
        assertEquals(
                List.of(
                        "master counts [master, other]",
                        "status of master",
                        "status of other",
                        "master counts [master, leaving, other]"),
                calls);
    }

    private static ClusterMap strict(int strictReplicas, String... replicas) {
        var map = ClusterMap.newBuilder().addNodes(NodeEntry.newBuilder().setId("master"));
        for (var replica : replicas) {
            map.addNodes(NodeEntry.newBuilder().setId(replica).setHost(replica).setPort(7002));
        }
        return map.addShards(ShardEntry.newBuilder()
                        .setName("shard-1")
                        .setMaster("master")
                        .addAllReplicas(List.of(replicas))
                        .addSlots(SlotRange.newBuilder().setLast(16_383))
                        .setStrictReplicas(strictReplicas))
                .build();
    }
}
