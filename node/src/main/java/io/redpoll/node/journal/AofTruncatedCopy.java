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
    /// @param isWholeLog whether nothing was left out
    /// @param commandCount the number of commands that were copied after the snapshot
    public record Made(long endPosition, boolean isWholeLog, long commandCount) {}

    /// Copies everything before a position.
    ///
    /// @param offset a record's boundary. Damage after the batch that contains it does not matter
    /// @throws JournalException if nothing was copied, because there is no such boundary, or because data before it
    ///     is damaged or edited
    public Made copyUpToPosition(long offset) throws IOException {
        var search = CutSearch.atPositionIgnoringLaterDamage(offset, baseSink);
        var walk = walkSourceLog(search);
        if (search.cutPlace() == null && walk.position() != offset) {
            throw new JournalException("%s has no record that begins at position %d: nothing is copied"
                    .formatted(sourceConfig.appendDirectoryPath(), offset));
        }
        return copyUpToCut(search, walk);
    }

    /// Copies all commands up to the end of the given second, using the timestamps that `aof-timestamp-enabled` adds to
    /// the log.
    ///
    /// @param second the time, in seconds since 1970
    /// @throws JournalException if nothing was copied: the log has no timestamps or begins later; the clock was set
    ///     back, so that the log passes this second more than once; or data before that point is damaged or edited
    public Made copyUpToSecond(long second) throws IOException {
        var search = CutSearch.afterSecond(second, baseSink);
        var walk = walkSourceLog(search);
        if (search.firstTimestampSeconds() < 0) {
            throw new JournalException("%s does not say when its commands were run: aof-timestamp-enabled was not on"
                    .formatted(sourceConfig.appendDirectoryPath()));
        }
        if (search.cutPlace() != null) {
            requireUnambiguousTime(second, search.cutPlace());
        }
        if (search.firstTimestampSeconds() > second) {
            throw new JournalException("%s has timestamps only from %s on: there is no earlier time to stop at"
                    .formatted(
                            sourceConfig.appendDirectoryPath(), Instant.ofEpochSecond(search.firstTimestampSeconds())));
        }
        return copyUpToCut(search, walk);
    }

    /// Throws if the log passes the given second more than once, because the clock was set back. Reads the rest of the
    /// log, up to any damage.
    private void requireUnambiguousTime(long second, CutSearch.Place first) throws IOException {
        var increments = readSourceManifest().increments();
        var rest =
                new Manifest(null, increments.subList(increments.indexOf(first.file()), increments.size()), List.of());
        var ends = new TimestampPositions(second);
        var walk =
                new AofWalk(disk, sourceConfig, rest, ends).acceptingEditedFiles(); // it does not begin at position 0
        try {
            walk.readAllFiles();
        } catch (JournalException damaged) {
            // Damage after the first matching position does not matter.
        }
        var found = ends.foundPositions();
        if (!ends.isPastLimit()) {
            found.add(walk.position() + " (the end)");
        }
        if (found.size() > 1) {
            throw new JournalException(
                    "The clock was set back while %s was written, so the log passes %s more than once. Use --at with one of these positions: %s"
                            .formatted(
                                    sourceConfig.appendDirectoryPath(),
                                    Instant.ofEpochSecond(second),
                                    String.join(", ", found)));
        }
    }

    private AofWalk walkSourceLog(CutSearch search) throws IOException {
        requireEmptyDirectory(targetConfig.directory());
        requireEmptyDirectory(targetConfig.appendDirectoryPath());
        var walk = new AofWalk(disk, sourceConfig, readSourceManifest(), search);
        try {
            walk.readAllFiles();
        } catch (JournalException e) {
            throw new JournalException("%s Everything before position %d is intact."
                    .formatted(e.getMessage(), walk.verifiedEndPosition()));
        }
        if (walk.isEdited()) {
            throw new JournalException("%s It has no valid positions; redis-check-aof can truncate such files."
                    .formatted(walk.warnings().getFirst()));
        }
        var torn = walk.tornTail();
        if (torn != null && search.cutPlace() == null) {
            throw new JournalException("%s was not written to its end. Everything before position %d is intact."
                    .formatted(torn.path(), walk.position()));
        }
        return walk;
    }

    private void requireEmptyDirectory(Path directory) throws IOException {
        if (disk.exists(directory) && !disk.list(directory).isEmpty()) {
            throw new JournalException(directory + " is not empty: a copy needs an empty directory");
        }
    }

    private Manifest readSourceManifest() throws IOException {
        var manifest = Manifest.read(disk, sourceConfig.appendDirectoryPath(), sourceConfig.appendFileName());
        if (manifest.isEmpty()) {
            throw new JournalException("%s has no %s: there is no log"
                    .formatted(
                            sourceConfig.appendDirectoryPath(), Manifest.fileNameFor(sourceConfig.appendFileName())));
        }
        return manifest;
    }

    private Made copyUpToCut(CutSearch search, AofWalk walk) throws IOException {
        var place = search.cutPlace();
        var all = readSourceManifest();
        var kept = place == null ? all : all.upToIncrement(place.file());
        disk.createDirectories(targetConfig.appendDirectoryPath());
        if (kept.base() != null) {
            copyFilePrefix(kept.base(), Long.MAX_VALUE, "");
        }
        for (var increment : kept.increments()) {
            if (place != null && increment.equals(place.file())) {
                copyFilePrefix(increment, place.keptBytes(), place.cutLine());
            } else {
                copyFilePrefix(increment, Long.MAX_VALUE, "");
            }
        }
        disk.syncDirectory(targetConfig.appendDirectoryPath());
        new Manifest(kept.base(), kept.increments(), List.of())
                .save(disk, targetConfig.appendDirectoryPath(), targetConfig.appendFileName());
        return new Made(
                place == null ? walk.position() : place.journalPosition(), place == null, search.keptCommandCount());
    }

    private void copyFilePrefix(Manifest.Entry file, long bytes, String lastLine) throws IOException {
        try (var out = disk.openForAppend(targetConfig.appendDirectoryPath().resolve(file.name()))) {
            disk.copy(sourceConfig.appendDirectoryPath().resolve(file.name()), 0, bytes, out);
            out.writeAll(lastLine);
            out.sync();
        }
    }
}
