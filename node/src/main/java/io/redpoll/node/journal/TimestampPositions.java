package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Slice;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Finds the positions at which the log's timestamps go past a given time. There is more than one if the clock was set
/// back while the log was written.
///
/// Not thread-safe; for one walk.
final class TimestampPositions implements AofWalk.Visitor {
    private final long limitSeconds;
    private final List<String> foundPositions = new ArrayList<>();
    private long timestampSeconds = -1;
    private boolean isPastLimit;

    /// @param limitSeconds the time to look for, in seconds since 1970
    TimestampPositions(long limitSeconds) {
        this.limitSeconds = limitSeconds;
    }

    /// Each position, with the time of the record that begins there.
    List<String> foundPositions() {
        return foundPositions;
    }

    /// Whether the last record's timestamp is later than the limit.
    boolean isPastLimit() {
        return isPastLimit;
    }

    @Override
    public void onRecordStart(AofWalk walk, Manifest.Entry file, long at) {
        if (timestampSeconds > limitSeconds && !isPastLimit) {
            foundPositions.add(walk.position() + " (before " + Instant.ofEpochSecond(timestampSeconds) + ")");
        }
        isPastLimit = timestampSeconds > limitSeconds;
    }

    @Override
    public void onTimestamp(long second) {
        this.timestampSeconds = second;
    }

    @Override
    public void onCommand(int db, Slice[] arguments, int count) {}
}
