package io.redpoll.sentinel.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.PromiseReply;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ChoiceTest {
    private static final MasterSelection.Electorate HAD_MASTER = new MasterSelection.Electorate(3, 1, "m", true, true);
    private static final MasterSelection.Electorate NEW = new MasterSelection.Electorate(3, 1, "m", false, true);

    @Test
    void longerJournalWins() {
        assertEquals("b", choose(reply("a", 3, 100), reply("b", 3, 108)));
    }

    @Test
    void newerEpochWinsOverLongerJournal() {
        assertEquals("a", choose(reply("a", 4, 100), reply("b", 3, 9_000)));
    }

    @Test
    void currentMasterWinsATie() {
        assertEquals("m", choose(reply("a", 3, 100), reply("m", 3, 100), reply("z", 3, 100)));
    }

    @Test
    void lowestIdWinsAmongEqualReplicas() {
        assertEquals("a", choose(reply("b", 3, 100), reply("a", 3, 100)));
    }

    @Test
    void lowestPriorityWinsAmongEqualReplicas() {
        assertEquals("b", choose(prioritized("a", 100, 20), prioritized("b", 100, 10)));
        assertEquals("a", choose(prioritized("a", 108, 20), prioritized("b", 100, 10)));
        assertEquals("b", choose(prioritized("a", 100, 101), reply("b", 3, 100)), "the default is 100");
    }

    @Test
    void replicaWithPriorityZeroDoesNotReplaceTheMaster() {
        var excluded = prioritized("a", 900, 0);
        assertEquals("b", choose(excluded, reply("b", 3, 100)));
        assertTrue(
                MasterSelection.chooseNewMaster(List.of(excluded), HAD_MASTER).isEmpty());
        assertEquals("m", choose(excluded, prioritized("m", 900, 0)));
    }

    @Test
    void replicaWithPriorityZeroWinsIfTheMasterIsBackWithoutItsData() {
        var master = reply("m", 0, 0).toBuilder().setCaughtUp(false).build();
        assertEquals("a", choose(master, prioritized("a", 900, 0)));
        assertEquals("b", choose(master, prioritized("a", 900, 0), reply("b", 3, 100)));
    }

    @Test
    void journalPositionOutranksPriorityInStrictMode() {
        var strict = new MasterSelection.Electorate(3, 2, "m", true, false);
        var excluded = prioritized("a", 108, 0);
        assertEquals(
                "a",
                MasterSelection.chooseNewMaster(List.of(excluded, reply("b", 3, 100)), strict)
                        .orElseThrow()
                        .getNodeId());
        assertEquals(
                "b",
                MasterSelection.chooseNewMaster(List.of(excluded, reply("b", 3, 108)), strict)
                        .orElseThrow()
                        .getNodeId());
    }

    @Test
    void nodeThatHasNotCaughtUpNeverWins() {
        var half = reply("b", 3, 900).toBuilder().setCaughtUp(false).build();
        assertEquals("a", choose(reply("a", 3, 100), half));
        assertTrue(MasterSelection.chooseNewMaster(List.of(half), HAD_MASTER).isEmpty());
    }

    /// The node that does not answer may have the only copy of an acknowledged write.
    @Test
    void nodeThatHasNotCaughtUpDoesNotCountForTheQuorum() {
        var strict = new MasterSelection.Electorate(3, 2, "m", true, false);
        var empty = reply("a", 0, 0).toBuilder().setCaughtUp(false).build();
        assertFalse(MasterSelection.isQuorum(List.of(empty, reply("b", 3, 100)), strict));
        assertTrue(MasterSelection.isQuorum(List.of(reply("a", 3, 100), reply("b", 3, 100)), strict));
    }

    @Test
    void nodeWithAnOldFileWinsOnlyIfItHasMoreDataThanTheOthers() {
        var master = fromFile("m", 500, 1);

        assertEquals("m", choose(master, reply("a", 3, 100)));
        assertEquals("a", choose(master, reply("a", 3, 500)));
        assertEquals("b", choose(fromFile("b", 600, 1), master, reply("a", 3, 100)));
        assertTrue(
                MasterSelection.chooseNewMaster(List.of(master), HAD_MASTER).isEmpty(),
                "a silent replica may have more");
    }

    @Test
    void nodeThatRefusedToVoteNeverWins() {
        var refused = reply("b", 3, 900).toBuilder().setGranted(false).build();
        assertEquals("a", choose(reply("a", 3, 100), refused));
    }

    @Test
    void onlyTheMasterInTheMapWinsInAnEmptyShard() {
        var empty = reply("m", 0, 0).toBuilder().setCaughtUp(false).build();
        var other = reply("a", 0, 0).toBuilder().setCaughtUp(false).build();
        assertEquals(
                "m",
                MasterSelection.chooseNewMaster(List.of(other, empty), NEW)
                        .orElseThrow()
                        .getNodeId());
        assertTrue(MasterSelection.chooseNewMaster(List.of(other), NEW).isEmpty());
        assertTrue(MasterSelection.chooseNewMaster(List.of(other, empty), HAD_MASTER)
                .isEmpty());
    }

    @Test
    void bestNodeWinsIfAllHaveVotedAndNoneHasCaughtUp() {
        var replies = Stream.of(reply("m", 0, 0), reply("a", 2, 50), reply("b", 2, 40))
                .map(reply -> reply.toBuilder().setCaughtUp(false).build())
                .toList();
        assertEquals(
                "a",
                MasterSelection.chooseNewMaster(replies, HAD_MASTER)
                        .orElseThrow()
                        .getNodeId());
        assertTrue(MasterSelection.chooseNewMaster(replies.subList(0, 2), HAD_MASTER)
                .isEmpty());
    }

    @Test
    void emptyNodeDoesNotWinIfAnotherHasKeys() {
        var loaded = reply("b", 0, 0).toBuilder().setCaughtUp(false).setKeys(7).build();
        var empty = reply("m", 2, 90).toBuilder().setCaughtUp(false).build();
        var electorate = new MasterSelection.Electorate(2, 1, "m", true, true);
        assertEquals(
                "b",
                MasterSelection.chooseNewMaster(List.of(empty, loaded), electorate)
                        .orElseThrow()
                        .getNodeId());
    }

    @Test
    void emptyNodeWinsIfItsFileIsKnownToBeNewer() {
        var electorate = new MasterSelection.Electorate(2, 1, "m", true, true);
        var empty = fromFile("m", 500, 0);
        var older = fromFile("b", 100, 7);
        var unknown = older.toBuilder().clearFilePosition().build();

        assertEquals(Optional.of(empty), MasterSelection.chooseNewMaster(List.of(empty, older), electorate));
        assertEquals(Optional.of(unknown), MasterSelection.chooseNewMaster(List.of(empty, unknown), electorate));
    }

    private static PromiseReply fromFile(String id, long offset, long keys) {
        return reply(id, 0, 0).toBuilder()
                .setCaughtUp(false)
                .setFilePosition(Position.newBuilder().setEpoch(3).setOffset(offset))
                .setKeys(keys)
                .build();
    }

    private static String choose(PromiseReply... replies) {
        return MasterSelection.chooseNewMaster(List.of(replies), HAD_MASTER)
                .orElseThrow()
                .getNodeId();
    }

    private static PromiseReply prioritized(String id, long offset, int priority) {
        return reply(id, 3, offset).toBuilder().setReplicaPriority(priority).build();
    }

    private static PromiseReply reply(String id, long epoch, long offset) {
        return PromiseReply.newBuilder()
                .setGranted(true)
                .setCaughtUp(true)
                .setNodeId(id)
                .setPosition(Position.newBuilder().setEpoch(epoch).setOffset(offset))
                .build();
    }
}
