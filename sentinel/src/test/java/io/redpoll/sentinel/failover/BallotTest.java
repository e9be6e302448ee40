package io.redpoll.sentinel.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.sentinel.state.Directives;
import io.redpoll.sentinel.state.Shard;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BallotTest {
    private static final List<PromiseReply> ONE = List.of(promise("a"));
    private static final List<PromiseReply> TWO = List.of(promise("a"), promise("b"));

    /// Otherwise writes that exist only on the former master and the other replica would be lost.
    @Test
    void strictModeChangesHowManyNodesMustAnswer() {
        assertNotNull(Ballot.forSentinel("sentinel", shard(1, 0), 2)
                .countVotes(ONE, Ballot.Candidacy.ANY_NODE)
                .winner());
        var strict = Ballot.forSentinel("sentinel", shard(1, 1), 2);
        assertNull(strict.countVotes(ONE, Ballot.Candidacy.ANY_NODE).winner());
        assertNotNull(strict.countVotes(TWO, Ballot.Candidacy.ANY_NODE).winner());
    }

    @Test
    void reasonNamesStrictModeOnlyIfItIsOn() {
        var reasons = Stream.of(0, 1)
                .map(strictReplicas -> Ballot.forSentinel("sentinel", shard(1, strictReplicas), 2)
                        .countVotes(List.of(), Ballot.Candidacy.ANY_NODE)
                        .failureReason()
                        .replaceFirst(" needs.*", ""));
        assertEquals(List.of("an election", "replication-mode strict: an election"), reasons.toList());
    }

    /// The excluded replica may be the only one that has a write which was acknowledged in strict mode.
    @Test
    void strictModeChangesWhichNodeWins() {
        var excluded = at("b", 1, 200).toBuilder().setReplicaPriority(0).build();
        var replies = List.of(at("a", 1, 100), excluded);
        assertEquals(
                "a",
                winner(Ballot.forSentinel("sentinel", shard(1, 0), 2), replies, Ballot.Candidacy.ANY_NODE)
                        .getNodeId());
        assertEquals(
                "b",
                winner(Ballot.forSentinel("sentinel", shard(1, 1), 2), replies, Ballot.Candidacy.ANY_NODE)
                        .getNodeId());
    }

    /// Sentinels that have lost their state have no epoch, and have not heard of strict mode from a master.
    @Test
    void firstElectionLearnsOfStrictModeFromTheNodes() {
        var excluded = at("b", 1, 200).toBuilder()
                .setReplicaPriority(0)
                .setStrict(true)
                .build();
        var ballot = Ballot.forSentinel("sentinel", shard(0, 0), 2);

        assertEquals(excluded, winner(ballot, List.of(at("a", 1, 100), excluded), Ballot.Candidacy.ANY_NODE));
    }

    @Test
    void unrelatedDataWinsOnlyUnopposedAndOutsideStrictMode() {
        var own = at("a", 1, 100).toBuilder().setShardId("own").build();
        var unrelated = at("b", 5, 900).toBuilder().setShardId("other").build();

        assertEquals(own, winner(ballotWithShardId(0), List.of(own, unrelated), Ballot.Candidacy.ANY_NODE));
        assertEquals(unrelated, winner(ballotWithShardId(0), List.of(unrelated), Ballot.Candidacy.ANY_NODE));
        assertNull(ballotWithShardId(2)
                .countVotes(List.of(unrelated), Ballot.Candidacy.ANY_NODE)
                .winner());
    }

    private static Ballot ballotWithShardId(int strictReplicas) {
        var shard = shard(1, strictReplicas);
        var entry = shard.entry().toBuilder().setReportedId("own").build();
        return Ballot.forSentinel("sentinel", new Shard(true, entry, shard.nodes(), shard.directives()), 6);
    }

    @Test
    void joiningAndRemovedReplicasDoNotVote() {
        var shard = shard(1, 1);
        var joining =
                new Shard(false, shard.entry().toBuilder().addJoining("a").build(), shard.nodes(), shard.directives());
        var ballot = Ballot.forSentinel("sentinel", joining, 2);
        assertNull(ballot.countVotes(List.of(promise("a"), promise("removed")), Ballot.Candidacy.ANY_NODE)
                .winner());
        assertEquals(
                "b",
                winner(ballot, List.of(promise("b"), at("removed", 1, 9)), Ballot.Candidacy.ANY_NODE)
                        .getNodeId());
    }

    @Test
    void promotionRequestHasTheLatestStrictReplicaCount() {
        var ballot = Ballot.forSentinel("sentinel", shard(1, 1), 2);
        assertEquals(2, ballot.buildPromotionRequest(promise("a"), shard(2, 2)).getStrictReplicas());
    }

    @Test
    void selfPromotedReplicaDoesNotWinIfTheMasterIsKept() {
        var ballot = Ballot.forSentinel("sentinel", shard(1, 0), 3);
        var replies = List.of(at("m", 1, 500), at("a", 2, 8), at("b", 1, 400));
        assertEquals("a", winner(ballot, replies, Ballot.Candidacy.ANY_NODE).getNodeId());
        var kept = Ballot.Candidacy.withDataEpochAtMost(1);
        assertEquals("m", winner(ballot, replies, kept).getNodeId());
        assertEquals("b", winner(ballot, replies.subList(1, 3), kept).getNodeId(), "the master has crashed meanwhile");
    }

    /// In strict mode, once most nodes follow the promoted replica, the former master cannot have acknowledged any more
    /// writes, but the promoted replica may have.
    @Test
    void selfPromotedReplicaWinsIfMostNodesFollowIt() {
        var ballot = Ballot.forSentinel("sentinel", shard(1, 1), 3);
        var kept = Ballot.Candidacy.withDataEpochAtMost(1);
        var replies = List.of(at("m", 1, 500), at("a", 2, 8), at("b", 2, 7));
        assertEquals("a", winner(ballot, replies, kept).getNodeId());

        var withMaster = List.of(at("m", 1, 500), at("a", 2, 8), at("b", 1, 400));
        assertEquals("m", winner(ballot, withMaster, kept).getNodeId());
        var unclear = ballot.countVotes(withMaster.subList(0, 2), kept);
        assertNull(unclear.winner(), "the other replica may follow either of the two");
        assertTrue(unclear.failureReason().contains("cluster-cli failover --force"), unclear.failureReason());
    }

    @Test
    void replicaThatIsStillInItsFormerShardCountsAsEmpty() {
        var restarted = at("m", 1, 100).toBuilder().setCaughtUp(false).setKeys(1);
        var empty = promise("a").toBuilder().setCaughtUp(false);
        var moving = at("b", 9, 900).toBuilder()
                .setGranted(false)
                .setShardId("former")
                .setKeys(7);
        var replies = List.of(restarted.build(), empty.build(), moving.build());

        var ballot = Ballot.forSentinel("sentinel", shard(1, 0), 2);

        assertEquals("m", winner(ballot, replies, Ballot.Candidacy.ANY_NODE).getNodeId());
        assertNull(
                ballot.countVotes(replies, Ballot.Candidacy.onlyNode("b", true)).winner());
    }

    @Test
    void masterThatIsStillInItsFormerShardIsReplaced() {
        var moving = at("m", 9, 900).toBuilder().setGranted(false).setShardId("former");
        var restarted = at("a", 1, 100).toBuilder().setCaughtUp(false).setKeys(1);
        var empty = promise("b").toBuilder().setCaughtUp(false);
        var replies = List.of(moving.build(), restarted.build(), empty.build());

        var ballot = Ballot.forSentinel("sentinel", shard(1, 0), 2);

        assertEquals("a", winner(ballot, replies, Ballot.Candidacy.ANY_NODE).getNodeId());
    }

    @Test
    void nodeWithANewerEpochCausesAnElectionRetry() {
        var ballot = Ballot.forSentinel("sentinel", shard(1, 0), 2);
        assertEquals(0, ballot.retryEpochOrZero(TWO));
        var refusal = PromiseReply.newBuilder().setPromisedEpoch(7).build();
        assertEquals(8, ballot.retryEpochOrZero(List.of(promise("a"), refusal)));
        var forged = PromiseReply.newBuilder().setPromisedEpoch(1L << 59).build();
        assertEquals(8, ballot.retryEpochOrZero(List.of(forged, refusal)));
    }

    private static PromiseReply winner(Ballot ballot, List<PromiseReply> replies, Ballot.Candidacy candidacy) {
        return Objects.requireNonNull(ballot.countVotes(replies, candidacy).winner());
    }

    private static PromiseReply at(String node, long epoch, long offset) {
        return promise(node).toBuilder()
                .setPosition(Position.newBuilder().setEpoch(epoch).setOffset(offset))
                .build();
    }

    private static PromiseReply promise(String node) {
        return PromiseReply.newBuilder()
                .setNodeId(node)
                .setGranted(true)
                .setCaughtUp(true)
                .build();
    }

    /// Otherwise a replica could take the journal of another master for its own, and keep different data.
    @Test
    void coordinatorIdDependsOnShardNameAndMaster() {
        assertNotEquals(coordinator("mymaster", "a"), coordinator("mymaster", "b"));
        assertNotEquals(coordinator("Aa", "a"), coordinator("BB", "a"));
    }

    private static String coordinator(String name, String master) {
        var entry = ShardEntry.newBuilder().setName(name).setMaster(master).build();
        var nodes = List.of(NodeEntry.newBuilder().setId(master).build());
        var shard = new Shard(true, entry, nodes, shard(1, 0).directives());
        return Ballot.forSentinel("sentinel", shard, 2).coordinatorId();
    }

    private static Shard shard(long epoch, int strictReplicas) {
        var nodes = Stream.of("m", "a", "b")
                .map(id -> NodeEntry.newBuilder().setId(id).build())
                .toList();
        var entry = ShardEntry.newBuilder()
                .setName("shard-1")
                .setMaster("m")
                .setEpoch(epoch)
                .setStrictReplicas(strictReplicas);
        return new Shard(false, entry.build(), nodes, new Directives(2, 1_000, 60_000, 1, "", "", true));
    }
}
