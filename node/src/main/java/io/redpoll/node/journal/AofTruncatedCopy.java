package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/// Copies the log up to some position into another directory, to recover the data from before a mistake or before
/// damage. The log itself is only read; no node may be writing it.
public final class AofTruncatedCopy {
    private final JournalConfig from;
    private final JournalConfig to;
    private final Disk disk;
    private final CommandSink base;

    /// Prepares a copy; does no I/O yet.
    ///
    /// @param to the destination; its data directory must be empty or missing
    /// @param base reads the snapshot at the beginning of the log, if there is one; it receives no commands
    public AofTruncatedCopy(JournalConfig from, JournalConfig to, Disk disk, CommandSink base) {
        this.from = from;
        this.to = to;
        this.disk = disk;
        this.base = base;
    }

    /// The result of a copy.
    ///
    /// @param end the position of the first record that was left out, or the end of the log
    /// @param isWhole whether nothing was left out
    /// @param commands the number of commands that were copied after the snapshot
    public record Made(long end, boolean isWhole, long commands) {}

    /// Copies everything before a position.
    ///
    /// @param offset a record's boundary. Damage after the batch that contains it does not matter
    /// @throws JournalException if nothing was copied, because there is no such boundary, or because data before it
    ///     is damaged or edited
    public Made upTo(long offset) throws IOException {
        var search = CutSearch.atIgnoringLaterDamage(offset, base);
        var walk = walk(search);
        if (search.place() == null && walk.position() != offset) {
            throw new JournalException(
                    "%s has no record that begins at position %d: nothing is copied".formatted(from.path(), offset));
        }
        return copy(search, walk);
    }

    /// Copies all commands up to the end of the given second, using the timestamps that `aof-timestamp-enabled` adds to
    /// the log.
    ///
    /// @param second the time, in seconds since 1970
    /// @throws JournalException if nothing was copied: the log has no timestamps or begins later; the clock was set
    ///     back, so that the log passes this second more than once; or data before that point is damaged or edited
    public Made upToSecond(long second) throws IOException {
        var search = CutSearch.after(second, base);
        var walk = walk(search);
        if (search.firstSecond() < 0) {
            throw new JournalException("%s does not say when its commands were run: aof-timestamp-enabled was not on"
                    .formatted(from.path()));
        }
        if (search.place() != null) {
            requireUniquePosition(second, search.place());
        }
        if (search.firstSecond() > second) {
            throw new JournalException("%s has timestamps only from %s on: there is no earlier time to stop at"
                    .formatted(from.path(), Instant.ofEpochSecond(search.firstSecond())));
        }
        return copy(search, walk);
    }

    /// Throws if the log passes the given second more than once, because the clock was set back. Reads the rest of the
    /// log, up to any damage.
    private void requireUniquePosition(long second, CutSearch.Place first) throws IOException {
        var increments = manifest().increments();
        var rest =
                new Manifest(null, increments.subList(increments.indexOf(first.file()), increments.size()), List.of());
        var ends = new TimestampPositions(second);
        var walk = new AofWalk(disk, from, rest, ends).acceptingChanges(); // it does not begin at position 0
        try {
            walk.run();
        } catch (JournalException damaged) {
            // Damage after the first matching position does not matter.
        }
        var found = ends.found();
        if (!ends.isAfter()) {
            found.add(walk.position() + " (the end)");
        }
        if (found.size() > 1) {
            throw new JournalException(
                    "The clock was set back while %s was written, so the log passes %s more than once. Use --at with one of these positions: %s"
                            .formatted(from.path(), Instant.ofEpochSecond(second), String.join(", ", found)));
        }
    }

    private AofWalk walk(CutSearch search) throws IOException {
        requireEmpty(to.directory());
        requireEmpty(to.path());
        var walk = new AofWalk(disk, from, manifest(), search);
        try {
            walk.run();
        } catch (JournalException e) {
            throw new JournalException(
                    "%s Everything before position %d is intact.".formatted(e.getMessage(), walk.verifiedEnd()));
        }
        if (walk.isEdited()) {
            throw new JournalException("%s It has no valid positions; redis-check-aof can truncate such files."
                    .formatted(walk.warnings().getFirst()));
        }
        var torn = walk.torn();
        if (torn != null && search.place() == null) {
            throw new JournalException("%s was not written to its end. Everything before position %d is intact."
                    .formatted(torn.path(), walk.position()));
        }
        return walk;
    }

    private void requireEmpty(Path directory) throws IOException {
        if (disk.exists(directory) && !disk.list(directory).isEmpty()) {
            throw new JournalException(directory + " is not empty: a copy needs an empty directory");
        }
    }

    private Manifest manifest() throws IOException {
        var manifest = Manifest.read(disk, from.path(), from.appendFile());
        if (manifest.isEmpty()) {
            throw new JournalException(
                    "%s has no %s: there is no log".formatted(from.path(), Manifest.nameFor(from.appendFile())));
        }
        return manifest;
    }

    private Made copy(CutSearch search, AofWalk walk) throws IOException {
        var place = search.place();
        var all = manifest();
        var kept = place == null ? all : all.upTo(place.file());
        disk.createDirectories(to.path());
        if (kept.base() != null) {
            copy(kept.base(), Long.MAX_VALUE, "");
        }
        for (var increment : kept.increments()) {
            if (place != null && increment.equals(place.file())) {
                copy(increment, place.keep(), place.cutLine());
            } else {
                copy(increment, Long.MAX_VALUE, "");
            }
        }
        disk.syncDirectory(to.path());
        new Manifest(kept.base(), kept.increments(), List.of()).save(disk, to.path(), to.appendFile());
        return new Made(place == null ? walk.position() : place.offset(), place == null, search.commands());
    }

    private void copy(Manifest.Entry file, long bytes, String lastLine) throws IOException {
        try (var out = disk.append(to.path().resolve(file.name()))) {
            disk.copy(from.path().resolve(file.name()), 0, bytes, out);
            out.writeAll(lastLine);
            out.sync();
        }
    }
}
