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
    /// @param fileOffset the byte where the first record to be cut begins
    /// @param keptBytes the new length of the file: less than `fileOffset` if the batch's annotation is cut
    ///     off, too
    /// @param cutLine the annotation to append after the cut; empty if none is needed
    /// @param db the database that is selected at this point
    /// @param journalPosition the record's position in the journal
    record Place(Manifest.Entry file, long fileOffset, long keptBytes, String cutLine, int db, long journalPosition) {}

    /// Whether a record is the first to be cut.
    private interface Boundary {
        /// @param second the record's timestamp, in seconds since 1970; -1 if unknown
        boolean isFirstRecordToCut(long position, long second);
    }

    private final Boundary boundary;
    private final boolean ignoresLaterDamage;
    private final CommandSink sink;

    private @Nullable Place cutPlace;

    /// The number of batches that must be undamaged, including the one that is cut.
    private int batchesToVerify;
    private long firstTimestampSeconds = -1;
    private long timestampSeconds = -1;
    private long keptCommandCount;

    private CutSearch(Boundary boundary, boolean ignoresLaterDamage, CommandSink sink) {
        this.boundary = boundary;
        this.ignoresLaterDamage = ignoresLaterDamage;
        this.sink = sink;
    }

    /// Looks for the record at a position; reads all of the log.
    ///
    /// @param sink reads the base's snapshot
    static CutSearch atPosition(long offset, CommandSink sink) {
        return new CutSearch((position, second) -> position == offset, false, sink);
    }

    /// Like [#atPosition], but ignores damage after the record.
    static CutSearch atPositionIgnoringLaterDamage(long offset, CommandSink sink) {
        return new CutSearch((position, second) -> position == offset, true, sink);
    }

    /// Finds the first record that was run after this time, in seconds since 1970.
    static CutSearch afterSecond(long lastKeptSecond, CommandSink sink) {
        return new CutSearch((position, second) -> second > lastKeptSecond, true, sink);
    }

    /// The place of the cut; null if no record matched.
    @Nullable
    Place cutPlace() {
        return cutPlace;
    }

    /// The first timestamp in the log; -1 if it has none.
    long firstTimestampSeconds() {
        return firstTimestampSeconds;
    }

    /// The number of commands before the cut.
    long keptCommandCount() {
        return keptCommandCount;
    }

    @Override
    public int argumentCountToKeep(int count) {
        return 2;
    }

    @Override
    public void onRecordStart(AofWalk walk, Manifest.Entry file, long at) {
        if (cutPlace == null && boundary.isFirstRecordToCut(walk.position(), timestampSeconds)) {
            long keep = walk.lengthIfCutAt(at);
            cutPlace =
                    new Place(file, at, keep, keep == at ? walk.cutLine(at) : "", walk.selectedDb(), walk.position());
            batchesToVerify = keep == at ? walk.verifiedBatchCount() + 1 : walk.verifiedBatchCount();
        }
    }

    @Override
    public void onTimestamp(long second) {
        this.timestampSeconds = second;
        firstTimestampSeconds = firstTimestampSeconds < 0 ? second : firstTimestampSeconds;
    }

    @Override
    public boolean isDone(AofWalk walk) {
        return ignoresLaterDamage && cutPlace != null && walk.verifiedBatchCount() >= batchesToVerify;
    }

    @Override
    public void onCommand(int db, Slice[] arguments, int count) {
        if (cutPlace == null) {
            keptCommandCount++;
        }
    }

    @Override
    public long loadSnapshot(Path path, long address, long size) throws IOException {
        return sink.loadSnapshot(path, address, size);
    }
}
