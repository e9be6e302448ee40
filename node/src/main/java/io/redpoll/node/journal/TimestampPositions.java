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
    private final List<String> crossingDescriptions = new ArrayList<>();
    private long latestTimestampSeconds = -1;
    private boolean isPastLimit;

    /// @param limitSeconds the time to look for, in seconds since 1970
    TimestampPositions(long limitSeconds) {
        this.limitSeconds = limitSeconds;
    }

    /// Each position, with the time of the record that begins there.
    List<String> crossingDescriptions() {
        return crossingDescriptions;
    }

    /// Whether the last record's timestamp is later than the limit.
    boolean isPastLimit() {
        return isPastLimit;
    }

    @Override
    public void onRecordStart(AofWalk walk, Manifest.Entry file, long fileOffset) {
        if (latestTimestampSeconds > limitSeconds && !isPastLimit) {
            crossingDescriptions.add(
                    walk.journalPosition() + " (before " + Instant.ofEpochSecond(latestTimestampSeconds) + ")");
        }
        isPastLimit = latestTimestampSeconds > limitSeconds;
    }

    @Override
    public void onTimestamp(long unixSeconds) {
        this.latestTimestampSeconds = unixSeconds;
    }

    @Override
    public void onCommand(int db, Slice[] arguments, int count) {}
}
