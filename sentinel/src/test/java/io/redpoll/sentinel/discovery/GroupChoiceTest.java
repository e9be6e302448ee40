package io.redpoll.sentinel.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.sentinel.raft.Peer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Each sentinel is named by a letter, which is also its host, its id and the beginning of its Raft id.
class GroupChoiceTest {
    private static Peer peer(char name) {
        return new Peer(name + "_1", new HostAndPort(String.valueOf(name), 1));
    }

    /// The view of the first member, which knows no leader.
    private static GroupReply.Builder member(String members) {
        var reply = GroupReply.newBuilder().setSentinelId(members.substring(0, 1));
        members.chars().forEach(name -> reply.addPeers(peer((char) name).toGroupPeer()));
        return reply.setSelf(reply.getPeers(0));
    }

    private static GroupReply.Builder leader(String members) {
        return member(members).setLeader(peer(members.charAt(0)).toGroupPeer());
    }

    private static boolean moves(GroupReply.Builder own, GroupReply.Builder other) {
        var answers = List.of(new GroupView(other.build()));
        return new GroupChoice(new GroupView(own.build()), answers)
                .groupToJoin(answers, true)
                .isPresent();
    }

    private static void assertWins(GroupReply.Builder winner, GroupReply.Builder loser) {
        assertTrue(moves(loser, winner));
        assertFalse(moves(winner, loser));
    }

    @Test
    void exactlyOneOfTwoGroupsJoinsTheOther() {
        assertWins(leader("a"), leader("b"));
        assertWins(leader("da"), leader("bc"));
        assertWins(leader("bc"), leader("a"));
        assertWins(leader("d").setHasCluster(true), leader("abc"));
        assertWins(leader("de"), member("abc"));
    }

    @Test
    void groupWithAClusterMapNeverJoinsAnother() {
        assertFalse(moves(member("c").setHasCluster(true), leader("ab").setHasCluster(true)));
    }

    @Test
    void sentinelThatMayBeCutOffFromItsGroupStays() {
        assertFalse(moves(member("abc"), leader("d")));
    }

    @Test
    void sentinelStaysInItsGroupDuringAnElection() {
        var answers = List.of(new GroupView(leader("de").build()));
        var choice = new GroupChoice(new GroupView(member("abc").build()), answers);
        assertEquals(Optional.empty(), choice.groupToJoin(answers, false));
    }

    @Test
    void sentinelChangesGroupIfItsMajorityHasLostItsData() {
        var again = new Peer("b_2", peer('b').address()).toGroupPeer();
        var newGroup = GroupReply.newBuilder()
                .setSentinelId("b")
                .addPeers(again)
                .setSelf(again)
                .setLeader(again);
        var answers = List.of(new GroupView(newGroup.build()));
        var choice = new GroupChoice(new GroupView(member("ab").build()), answers);
        assertTrue(choice.groupToJoin(answers, false).isPresent());
    }

    @Test
    void onlyAMemberWithoutALeaderBelievesThatItWasRemoved() {
        assertTrue(moves(member("cab"), leader("ab")));
        assertFalse(moves(leader("dbc"), leader("abc")));
    }
}
