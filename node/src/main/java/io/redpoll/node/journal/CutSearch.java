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
    /// @param keptFileBytes the new length of the file: less than `fileOffset` if the batch's annotation is cut
    ///     off, too
    /// @param truncationLine the annotation to append after the cut; empty if none is needed
    /// @param db the database that is selected at this point
    /// @param journalPosition the record's position in the journal
    record Place(
            Manifest.Entry file,
            long fileOffset,
            long keptFileBytes,
            String truncationLine,
            int db,
            long journalPosition) {}

    /// Whether a record is the first to be cut.
    private interface Boundary {
        /// @param unixSeconds the record's timestamp, in seconds since 1970; -1 if unknown
        boolean isFirstRecordToRemove(long position, long unixSeconds);
    }

    private final Boundary truncationBoundary;
    private final boolean ignoresLaterDamage;
    private final CommandSink snapshotSink;

    private @Nullable Place truncationPoint;

    /// The number of batches that must be undamaged, including the one that is cut.
    private int requiredVerifiedBatchCount;
    private long firstTimestampSeconds = -1;
    private long latestTimestampSeconds = -1;
    private long keptCommandCount;

    private CutSearch(Boundary truncationBoundary, boolean ignoresLaterDamage, CommandSink snapshotSink) {
        this.truncationBoundary = truncationBoundary;
        this.ignoresLaterDamage = ignoresLaterDamage;
        this.snapshotSink = snapshotSink;
    }

    /// Looks for the record at a position; reads all of the log.
    ///
    /// @param sink reads the base's snapshot
    static CutSearch atPosition(long journalPosition, CommandSink sink) {
        return new CutSearch((position, second) -> position == journalPosition, false, sink);
    }

    /// Like [#atPosition], but ignores damage after the record.
    static CutSearch atPositionIgnoringLaterDamage(long journalPosition, CommandSink sink) {
        return new CutSearch((position, second) -> position == journalPosition, true, sink);
    }

    /// Finds the first record that was run after this time, in seconds since 1970.
    static CutSearch afterSecond(long lastKeptSecond, CommandSink sink) {
        return new CutSearch((position, second) -> second > lastKeptSecond, true, sink);
    }

    /// The place of the cut; null if no record matched.
    @Nullable
    Place truncationPoint() {
        return truncationPoint;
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
    public void onRecordStart(AofWalk walk, Manifest.Entry file, long fileOffset) {
        if (truncationPoint == null
                && truncationBoundary.isFirstRecordToRemove(walk.journalPosition(), latestTimestampSeconds)) {
            long keptFileBytes = walk.fileBytesIfTruncatedAt(fileOffset);
            truncationPoint = new Place(
                    file,
                    fileOffset,
                    keptFileBytes,
                    keptFileBytes == fileOffset ? walk.truncationLineAt(fileOffset) : "",
                    walk.selectedDb(),
                    walk.journalPosition());
            requiredVerifiedBatchCount =
                    keptFileBytes == fileOffset ? walk.verifiedBatchCount() + 1 : walk.verifiedBatchCount();
        }
    }

    @Override
    public void onTimestamp(long unixSeconds) {
        this.latestTimestampSeconds = unixSeconds;
        firstTimestampSeconds = firstTimestampSeconds < 0 ? unixSeconds : firstTimestampSeconds;
    }

    @Override
    public boolean isDone(AofWalk walk) {
        return ignoresLaterDamage && truncationPoint != null && walk.verifiedBatchCount() >= requiredVerifiedBatchCount;
    }

    @Override
    public void onCommand(int db, Slice[] arguments, int count) {
        if (truncationPoint == null) {
            keptCommandCount++;
        }
    }

    @Override
    public long loadSnapshot(Path path, long address, long size) throws IOException {
        return snapshotSink.loadSnapshot(path, address, size);
    }
}
