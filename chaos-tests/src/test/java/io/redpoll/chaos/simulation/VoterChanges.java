package io.redpoll.chaos.simulation;

import io.redpoll.sentinel.state.Shard;

/// Counts what has happened to the voters of shards in strict mode.
///
/// @param added how many replicas became voters
/// @param removed how many voters were removed
/// @param electionsDuringChanges how many masters were elected while a replica was joining or leaving
/// @param replicaCounts how often the stored `strict-replicas` changed
record VoterChanges(long added, long removed, long electionsDuringChanges, long replicaCounts) {
    static final VoterChanges NONE = new VoterChanges(0, 0, 0, 0);

    static VoterChanges between(Shard before, Shard after) {
        if (before.strictReplicaCount() == 0) {
            return NONE;
        }
        boolean wasChanging = before.entry().getJoiningCount() + before.entry().getLeavingCount() > 0;
        return new VoterChanges(
                countOnlyIn(after, before),
                countOnlyIn(before, after),
                wasChanging && after.epoch() > before.epoch() ? 1 : 0,
                after.strictReplicaCount() == before.strictReplicaCount() ? 0 : 1);
    }

    private static long countOnlyIn(Shard one, Shard other) {
        return one.voterIds().stream()
                .filter(id -> !other.voterIds().contains(id))
                .count();
    }

    VoterChanges plus(VoterChanges other) {
        return new VoterChanges(
                added + other.added,
                removed + other.removed,
                electionsDuringChanges + other.electionsDuringChanges,
                replicaCounts + other.replicaCounts);
    }
}
