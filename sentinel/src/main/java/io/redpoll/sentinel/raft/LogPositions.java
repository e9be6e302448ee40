package io.redpoll.sentinel.raft;

import io.redpoll.platform.time.MonotonicClock;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServer;

/// Limits how many positions outside this member's log other processes may name. Ratis caches each pair of term and
/// index, and may keep about 100 bytes for it as long as the log has an entry of that term. Safe for any thread.
final class LogPositions {
    /// A candidate or a leader repeats its position until something changes.
    private static final int RECENT_POSITIONS_MAX = 64;

    private final RaftServer server;
    private final EntryRate unknownPositionRateLimiter;
    private final Deque<TermIndexProto> recentUnknownPositions = new ArrayDeque<>();

    /// @param heapBytes the positions of one day take about an eighth of this
    LogPositions(RaftServer server, long heapBytes) {
        this.server = server;
        this.unknownPositionRateLimiter = new EntryRate(heapBytes, Duration.ofDays(1), MonotonicClock.SYSTEM);
    }

    /// Must be called before Ratis gets a position from another process.
    ///
    /// @throws IOException if the position is new and there have been too many
    void admit(TermIndexProto position) throws IOException {
        var localTermIndex = server.getDivision(RaftIds.GROUP_ID).getRaftLog().getTermIndex(position.getIndex());
        if (localTermIndex == null || localTermIndex.getTerm() != position.getTerm()) {
            admitUnknown(position);
        }
    }

    private synchronized void admitUnknown(TermIndexProto position) throws IOException {
        if (recentUnknownPositions.contains(position)) {
            return;
        }
        if (!unknownPositionRateLimiter.tryCharge(0)) {
            throw new IOException("other sentinels have named too many entries that are not in this one's log");
        }
        if (recentUnknownPositions.size() == RECENT_POSITIONS_MAX) {
            recentUnknownPositions.removeFirst();
        }
        recentUnknownPositions.addLast(position);
    }
}
