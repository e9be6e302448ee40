package io.redpoll.sentinel.raft;

/// How soon the group elects a new leader.
///
/// If the group's leader becomes silent together with a master, the failover waits for the group's next leader.
/// The default is longer than necessary on an idle machine, because an unnecessary change of the leader delays
/// a failover as well.
public record RaftTiming(int electionTimeoutMsMin, int electionTimeoutMsMax) {
    public static final RaftTiming DEFAULT = new RaftTiming(1_000, 1_500);
}
