package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/// Copies the log up to some position into another directory, to recover the data from before a mistake or before
/// damage. The log itself is only read; no node may be writing it.
public final class AofTruncatedCopy {
    private final JournalConfig sourceConfig;
    private final JournalConfig targetConfig;
    private final Disk disk;
    private final CommandSink baseSink;

    /// Prepares a copy; does no I/O yet.
    ///
    /// @param targetConfig the destination; its data directory must be empty or missing
    /// @param baseSink reads the snapshot at the beginning of the log, if there is one; it receives no commands
    public AofTruncatedCopy(JournalConfig sourceConfig, JournalConfig targetConfig, Disk disk, CommandSink baseSink) {
        this.sourceConfig = sourceConfig;
        this.targetConfig = targetConfig;
        this.disk = disk;
        this.baseSink = baseSink;
    }

    /// The result of a copy.
    ///
    /// @param endPosition the position of the first record that was left out, or the end of the log
    /// @param hasCopiedEverything whether nothing was left out
    /// @param commandCount the number of commands that were copied after the snapshot
    public record Made(long endPosition, boolean hasCopiedEverything, long commandCount) {}

    /// Copies everything before a position.
    ///
    /// @param journalPosition a record's boundary. Damage after the batch that contains it does not matter
    /// @throws JournalException if nothing was copied, because there is no such boundary, or because data before it
    ///     is damaged or edited
    public Made copyUpToPosition(long journalPosition) throws IOException {
        var search = CutSearch.atPositionIgnoringLaterDamage(journalPosition, baseSink);
        var aofReader = readSourceFiles(search);
        if (search.truncationPoint() == null && aofReader.journalPosition() != journalPosition) {
            throw new JournalException("%s has no record that begins at position %d: nothing is copied"
                    .formatted(sourceConfig.aofDirectoryPath(), journalPosition));
        }
        return copyUpToTruncationPoint(search, aofReader);
    }

    /// Copies all commands up to the end of the given second, using the timestamps that `aof-timestamp-enabled` adds to
    /// the log.
    ///
    /// @param lastKeptUnixSecond the time, in seconds since 1970
    /// @throws JournalException if nothing was copied: the log has no timestamps or begins later; the clock was set
    ///     back, so that the log passes this second more than once; or data before that point is damaged or edited
    public Made copyUpToSecond(long lastKeptUnixSecond) throws IOException {
        var search = CutSearch.afterSecond(lastKeptUnixSecond, baseSink);
        var aofReader = readSourceFiles(search);
        if (search.firstTimestampSeconds() < 0) {
            throw new JournalException("%s does not say when its commands were run: aof-timestamp-enabled was not on"
                    .formatted(sourceConfig.aofDirectoryPath()));
        }
        if (search.truncationPoint() != null) {
            requireUnambiguousTime(lastKeptUnixSecond, search.truncationPoint());
        }
        if (search.firstTimestampSeconds() > lastKeptUnixSecond) {
            throw new JournalException("%s has timestamps only from %s on: there is no earlier time to stop at"
                    .formatted(sourceConfig.aofDirectoryPath(), Instant.ofEpochSecond(search.firstTimestampSeconds())));
        }
        return copyUpToTruncationPoint(search, aofReader);
    }

    /// Throws if the log passes the given second more than once, because the clock was set back. Reads the rest of the
    /// log, up to any damage.
    private void requireUnambiguousTime(long lastKeptUnixSecond, CutSearch.Place firstTruncationPoint)
            throws IOException {
        var increments = readSourceManifest().incrementalFiles();
        var remainingFiles = new Manifest(
                null,
                increments.subList(increments.indexOf(firstTruncationPoint.file()), increments.size()),
                List.of());
        var timestampCrossings = new TimestampPositions(lastKeptUnixSecond);
        var walk = new AofWalk(disk, sourceConfig, remainingFiles, timestampCrossings)
                .acceptingEditedFiles(); // it does not begin at position 0
        try {
            walk.readAllFiles();
        } catch (JournalException damaged) {
            // Damage after the first matching position does not matter.
        }
        var candidatePositions = timestampCrossings.crossingDescriptions();
        if (!timestampCrossings.isPastLimit()) {
            candidatePositions.add(walk.journalPosition() + " (the end)");
        }
        if (candidatePositions.size() > 1) {
            throw new JournalException(
                    "The clock was set back while %s was written, so the log passes %s more than once. Use --at with one of these positions: %s"
                            .formatted(
                                    sourceConfig.aofDirectoryPath(),
                                    Instant.ofEpochSecond(lastKeptUnixSecond),
                                    String.join(", ", candidatePositions)));
        }
    }

    private AofWalk readSourceFiles(CutSearch search) throws IOException {
        requireEmptyDirectory(targetConfig.dataDirectory());
        requireEmptyDirectory(targetConfig.aofDirectoryPath());
        var aofReader = new AofWalk(disk, sourceConfig, readSourceManifest(), search);
        try {
            aofReader.readAllFiles();
        } catch (JournalException e) {
            throw new JournalException("%s Everything before position %d is intact."
                    .formatted(e.getMessage(), aofReader.verifiedEndPosition()));
        }
        if (aofReader.wasExternallyEdited()) {
            throw new JournalException("%s It has no valid positions; redis-check-aof can truncate such files."
                    .formatted(aofReader.warnings().getFirst()));
        }
        var torn = aofReader.tornTail();
        if (torn != null && search.truncationPoint() == null) {
            throw new JournalException("%s was not written to its end. Everything before position %d is intact."
                    .formatted(torn.path(), aofReader.journalPosition()));
        }
        return aofReader;
    }

    private void requireEmptyDirectory(Path directory) throws IOException {
        if (disk.exists(directory) && !disk.list(directory).isEmpty()) {
            throw new JournalException(directory + " is not empty: a copy needs an empty directory");
        }
    }

    private Manifest readSourceManifest() throws IOException {
        var manifest = Manifest.read(disk, sourceConfig.aofDirectoryPath(), sourceConfig.aofFileName());
        if (manifest.isEmpty()) {
            throw new JournalException("%s has no %s: there is no log"
                    .formatted(sourceConfig.aofDirectoryPath(), Manifest.fileNameFor(sourceConfig.aofFileName())));
        }
        return manifest;
    }

    private Made copyUpToTruncationPoint(CutSearch search, AofWalk aofReader) throws IOException {
        var truncationPoint = search.truncationPoint();
        var sourceManifest = readSourceManifest();
        var copiedManifest =
                truncationPoint == null ? sourceManifest : sourceManifest.upToIncrementalFile(truncationPoint.file());
        disk.createDirectories(targetConfig.aofDirectoryPath());
        if (copiedManifest.baseFile() != null) {
            copyFilePrefix(copiedManifest.baseFile(), Long.MAX_VALUE, "");
        }
        for (var increment : copiedManifest.incrementalFiles()) {
            if (truncationPoint != null && increment.equals(truncationPoint.file())) {
                copyFilePrefix(increment, truncationPoint.keptFileBytes(), truncationPoint.truncationLine());
            } else {
                copyFilePrefix(increment, Long.MAX_VALUE, "");
            }
        }
        disk.syncDirectory(targetConfig.aofDirectoryPath());
        new Manifest(copiedManifest.baseFile(), copiedManifest.incrementalFiles(), List.of())
                .save(disk, targetConfig.aofDirectoryPath(), targetConfig.aofFileName());
        return new Made(
                truncationPoint == null ? aofReader.journalPosition() : truncationPoint.journalPosition(),
                truncationPoint == null,
                search.keptCommandCount());
    }

    private void copyFilePrefix(Manifest.Entry file, long bytes, String lineToAppend) throws IOException {
        try (var out = disk.openForAppend(targetConfig.aofDirectoryPath().resolve(file.name()))) {
            disk.copy(sourceConfig.aofDirectoryPath().resolve(file.name()), 0, bytes, out);
            out.writeAll(lineToAppend);
            out.sync();
        }
    }
}
