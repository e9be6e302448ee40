package io.redpoll.node.shard;

import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.config.StrictConfig.Durability;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// The replicas of a master, and what the voters among them have acknowledged. Strict replication counts only
/// voters: replicas that take part in elections. Safe for any thread.
public final class Quorum {
    /// After a client has waited for acknowledgements, replicas send them at once for this long.
    private static final long IMMEDIATE_ACKS_PERIOD_NS = TimeUnit.SECONDS.toNanos(1);

    /// A node that follows this one.
    public interface Member {
        String nodeId();

        /// Whether it is connected and has completed its full resynchronization, if it needed one.
        boolean isOnline();

        ReplicaProgress progress();

        /// Asks the replica to answer a message that is sent after this time. Never blocks.
        void requestConfirmation(long atNs);

        /// Disconnects the replica. It stops counting as online at once.
        void disconnect(String reason);
    }

    private final List<Member> connectedReplicas = new CopyOnWriteArrayList<>();
    private volatile Predicate<String> isVoterNodeId = nodeId -> true;
    private volatile int requestedLeaseMs;
    private volatile boolean isStrictMode;

    /// When a client last began to wait for acknowledgements.
    private volatile long lastAckWaitAtNs;

    /// Adds a replica. If it has reconnected, the new connection replaces the old one.
    public void add(Member member) {
        for (var other : connectedReplicas) {
            if (other.nodeId().equals(member.nodeId())) {
                other.disconnect("the replica has connected again");
            }
        }
        connectedReplicas.add(member);
    }

    public void remove(Member member) {
        connectedReplicas.remove(member);
    }

    /// Sets the rule that decides, by node ID, which nodes take part in elections of this shard.
    public void setVoterRule(Predicate<String> isVoterId) {
        isVoterNodeId = isVoterId;
    }

    private boolean isVoter(Member member) {
        return member.isOnline() && isVoterNodeId.test(member.nodeId());
    }

    private static long ackedPosition(Member member, Durability durability) {
        var progress = member.progress();
        return durability == Durability.DISK ? progress.durablePosition() : progress.receivedPosition();
    }

    /// How many voters have the journal up to a position.
    int countVotersWithPosition(long position, Durability durability) {
        int count = 0;
        for (var member : connectedReplicas) {
            long ackedEndPosition = ackedPosition(member, durability);
            count += ackedEndPosition > 0 && ackedEndPosition >= position && isVoter(member) ? 1 : 0;
        }
        return count;
    }

    /// The IDs of the replicas, voters or not, that have the journal up to a position, and have said so in answer
    /// to a message that was sent at `sinceNs` or later. The replica may have deleted its data since an older one.
    List<String> replicasThatAckedSince(long sinceNs, long position, Durability durability) {
        return connectedReplicas.stream()
                .filter(member -> member.isOnline()
                        && member.progress().masterConfirmedAsOfNs() - sinceNs >= 0
                        && ackedPosition(member, durability) >= position)
                .map(Member::nodeId)
                .toList();
    }

    /// How many voters have answered since a time and store the journal as strict mode requires.
    public int countAnsweringVoters(long sinceNs, StrictConfig config) {
        return countAnsweringMembers(sinceNs, config, this::isVoter);
    }

    /// Like [#countAnsweringVoters], but includes the replicas that are not voters yet.
    public int countAnsweringReplicas(long sinceNs, StrictConfig config) {
        return countAnsweringMembers(sinceNs, config, Member::isOnline);
    }

    private int countAnsweringMembers(long sinceNs, StrictConfig config, Predicate<Member> filter) {
        int count = 0;
        for (var member : connectedReplicas) {
            boolean hasAnswered =
                    member.progress().lastHeardAtNs() - sinceNs >= 0 && ackedPosition(member, config.durability()) > 0;
            count += hasAnswered && filter.test(member) ? 1 : 0;
        }
        return count;
    }

    /// Whether at least `votersMin` voters have confirmed that they still followed this node at `atNs` or later.
    boolean isConfirmedByVoters(long atNs, int votersMin) {
        int count = 0;
        for (var member : connectedReplicas) {
            count += member.progress().masterConfirmedAsOfNs() - atNs >= 0 && isVoter(member) ? 1 : 0;
        }
        return count >= votersMin;
    }

    /// Asks all nodes whether they still follow this one.
    ///
    /// @param atNs the current time
    public void requestConfirmations(long atNs) {
        for (var member : connectedReplicas) {
            member.requestConfirmation(atNs);
        }
    }

    /// The lease that is requested from replicas, in milliseconds; 0 for none.
    public int requestedLeaseMs() {
        return requestedLeaseMs;
    }

    void setRequestedLeaseMs(int durationMs) {
        requestedLeaseMs = durationMs;
    }

    /// Makes the replicas acknowledge what they have, and their next messages, at once.
    public void requestImmediateAcks(long nowNs) {
        boolean wereAcksImmediate = needsImmediateAcks(nowNs);
        lastAckWaitAtNs = nowNs;
        if (!wereAcksImmediate) {
            requestConfirmations(nowNs);
        }
    }

    /// Whether replies wait for the replicas, which must then acknowledge each message at once.
    boolean needsImmediateAcks(long nowNs) {
        return isStrictMode || Math.abs(nowNs - lastAckWaitAtNs) < IMMEDIATE_ACKS_PERIOD_NS;
    }

    boolean hasNoReplicas() {
        return connectedReplicas.isEmpty();
    }

    void setStrict(boolean isEnabled) {
        isStrictMode = isEnabled;
    }
}
