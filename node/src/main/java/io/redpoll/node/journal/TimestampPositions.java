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
    private final long limit;
    private final List<String> found = new ArrayList<>();
    private long second = -1;
    private boolean isAfter;

    /// @param limit the time to look for, in seconds since 1970
    TimestampPositions(long limit) {
        this.limit = limit;
    }

    /// Each position, with the time of the record that begins there.
    List<String> found() {
        return found;
    }

    /// Whether the last record's timestamp is later than the limit.
    boolean isAfter() {
        return isAfter;
    }

    @Override
    public void recordBegins(AofWalk walk, Manifest.Entry file, long at) {
        if (second > limit && !isAfter) {
            found.add(walk.position() + " (before " + Instant.ofEpochSecond(second) + ")");
        }
        isAfter = second > limit;
    }

    @Override
    public void runAt(long second) {
        this.second = second;
    }

    @Override
    public void command(int db, Slice[] arguments, int count) {}
}
