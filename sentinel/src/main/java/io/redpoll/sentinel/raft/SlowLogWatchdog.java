package io.redpoll.sentinel.raft;

import java.io.IOException;
import java.util.Arrays;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Makes another member the leader if the disk of this one hangs. Heartbeats need no disk, so it would stay the
/// leader and commit nothing.
///
/// A leader stays if the disks of the others are as slow, because they could not finish an election.
final class SlowLogWatchdog implements PeriodicCheck {
    private static final Logger LOG = Logger.getLogger(SlowLogWatchdog.class.getName());
    private static final long NOT_BEHIND_INDEX = Long.MIN_VALUE;

    private final ControlGroup group;

    /// The index of the last flushed entry at the previous check, if a majority had later ones.
    private long laggingFlushIndex = NOT_BEHIND_INDEX;

    SlowLogWatchdog(ControlGroup group) {
        this.group = group;
    }

    @Override
    public long intervalMs() {
        return group.timing().electionTimeoutMsMin();
    }

    @Override
    public void check() throws IOException {
        long previousFlushIndex = laggingFlushIndex;
        laggingFlushIndex = flushIndexIfBehind();
        if (laggingFlushIndex != NOT_BEHIND_INDEX && laggingFlushIndex == previousFlushIndex) {
            group.startElection(group.selfAddress())
                    .ifPresent(candidate -> LOG.log(
                            Level.WARNING, "The disk of the Raft log does not answer, electing {0}", candidate));
        }
    }

    private long flushIndexIfBehind() throws IOException {
        var division = group.division();
        var followerMatchIndexes = division.getInfo().getFollowerMatchIndices();
        if (followerMatchIndexes == null) {
            return NOT_BEHIND_INDEX; // another member leads
        }
        long flushIndex = division.getRaftLog().getFlushIndex();
        long followersAheadCount = Arrays.stream(followerMatchIndexes)
                .filter(index -> index > flushIndex)
                .count();
        return 2 * followersAheadCount > followerMatchIndexes.length + 1 ? flushIndex : NOT_BEHIND_INDEX;
    }
}
