package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Finds the first record to be cut off. Reads on to the end of the record's batch, whose checksum shows whether the
/// bytes before the record are right.
///
/// Not thread-safe; for one walk.
final class CutSearch implements AofWalk.Visitor {
    /// @param at the byte where the first record to be cut begins
    /// @param keep the new length of the file: less than `at` if the batch's annotation is cut off, too
    /// @param cutLine the annotation to append after the cut; empty if none is needed
    /// @param db the database that is selected at this point
    /// @param offset the record's position in the journal
    record Place(Manifest.Entry file, long at, long keep, String cutLine, int db, long offset) {}

    /// Whether a record is the first to be cut.
    private interface Boundary {
        /// @param second the record's timestamp, in seconds since 1970; -1 if unknown
        boolean isAt(long position, long second);
    }

    private final Boundary boundary;
    private final boolean ignoresLaterDamage;
    private final CommandSink sink;

    private @Nullable Place place;

    /// The number of batches that must be undamaged, including the one that is cut.
    private int verifiedAt;
    private long firstSecond = -1;
    private long second = -1;
    private long commands;

    private CutSearch(Boundary boundary, boolean ignoresLaterDamage, CommandSink sink) {
        this.boundary = boundary;
        this.ignoresLaterDamage = ignoresLaterDamage;
        this.sink = sink;
    }

    /// Looks for the record at a position; reads all of the log.
    ///
    /// @param sink reads the base's snapshot
    static CutSearch at(long offset, CommandSink sink) {
        return new CutSearch((position, second) -> position == offset, false, sink);
    }

    /// Like [#at], but ignores damage after the record.
    static CutSearch atIgnoringLaterDamage(long offset, CommandSink sink) {
        return new CutSearch((position, second) -> position == offset, true, sink);
    }

    /// Finds the first record that was run after this time, in seconds since 1970.
    static CutSearch after(long limit, CommandSink sink) {
        return new CutSearch((position, second) -> second > limit, true, sink);
    }

    /// The place of the cut; null if no record matched.
    @Nullable
    Place place() {
        return place;
    }

    /// The first timestamp in the log; -1 if it has none.
    long firstSecond() {
        return firstSecond;
    }

    /// The number of commands before the cut.
    long commands() {
        return commands;
    }

    @Override
    public int argumentsNeeded(int count) {
        return 2;
    }

    @Override
    public void recordBegins(AofWalk walk, Manifest.Entry file, long at) {
        if (place == null && boundary.isAt(walk.position(), second)) {
            long keep = walk.lengthIfCutAt(at);
            place = new Place(file, at, keep, keep == at ? walk.cutLine(at) : "", walk.db(), walk.position());
            verifiedAt = keep == at ? walk.finished() + 1 : walk.finished();
        }
    }

    @Override
    public void runAt(long second) {
        this.second = second;
        firstSecond = firstSecond < 0 ? second : firstSecond;
    }

    @Override
    public boolean isDone(AofWalk walk) {
        return ignoresLaterDamage && place != null && walk.finished() >= verifiedAt;
    }

    @Override
    public void command(int db, Slice[] arguments, int count) {
        if (place == null) {
            commands++;
        }
    }

    @Override
    public long snapshot(Path path, long address, long size) throws IOException {
        return sink.snapshot(path, address, size);
    }
}
