package io.redpoll.sentinel.raft;

import io.redpoll.proto.cluster.HostAndPort;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.protocol.TermIndex;

/// Finds the member that can replace the leader, and makes it a candidate without an election timeout (`TimeoutNow` in
/// section 3.10 of Ongaro's dissertation).
///
/// @param members all members, with the leader
/// @param isSuitableSuccessor which members may succeed it; they must be a majority
record LeaderReplacement(
        RaftTransport transport,
        Peer self,
        List<Peer> members,
        Peer leader,
        Predicate<HostAndPort> isSuitableSuccessor) {
    /// A member with the last entry of its log.
    record Candidate(Peer peer, TermIndexProto lastLogEntry) {}

    /// The member with the newest log among the first majority that answers, without the leader. Any other one might
    /// not get their votes.
    ///
    /// @return empty if the group has no majority without its leader
    Optional<Candidate> findSuccessor() throws InterruptedIOException {
        var suitableMembers = members.stream()
                .filter(member -> !member.equals(leader) && isSuitableSuccessor.test(member.address()))
                .toList();
        var answers = new LinkedBlockingQueue<Optional<Candidate>>();
        suitableMembers.forEach(
                member -> Thread.ofVirtual().name("last entry").start(() -> answers.add(askForLastEntry(member))));
        var candidates = new ArrayList<Candidate>();
        try {
            for (int i = 0; i < suitableMembers.size(); i++) {
                answers.take().ifPresent(candidates::add);
                if (2 * candidates.size() > members.size()) {
                    return candidates.stream().max(Comparator.comparing(each -> TermIndex.valueOf(each.lastLogEntry)));
                }
            }
            return Optional.empty();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("this sentinel is shutting down");
        }
    }

    /// Asks for a pre-vote in the name of an empty log. The member refuses it, and names its last entry.
    private Optional<Candidate> askForLastEntry(Peer member) {
        try {
            var reply = transport.requestVote(RequestVoteRequestProto.newBuilder()
                    .setServerRequest(requestHeader(self, member))
                    .setPreVote(true)
                    .build());
            return Optional.of(new Candidate(member, reply.getLastEntry()));
        } catch (IOException | RuntimeException unanswered) {
            return Optional.empty();
        }
    }

    /// Makes the successor a candidate, in the name of the leader. It refuses if another member leads by now.
    void startElection(Candidate successor) throws IOException {
        var ignored = transport.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(requestHeader(leader, successor.peer))
                .setLeaderLastEntry(successor.lastLogEntry)
                .build());
    }

    private static RaftRpcRequestProto.Builder requestHeader(Peer sender, Peer recipient) {
        return RaftRpcRequestProto.newBuilder()
                .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(RaftIds.GROUP_ID.toByteString()))
                .setRequestorId(sender.raftId().toByteString())
                .setReplyId(recipient.raftId().toByteString());
    }
}
