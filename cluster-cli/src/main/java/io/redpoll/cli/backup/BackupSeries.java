package io.redpoll.cli.backup;

import io.redpoll.cli.terminal.OperatorException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;

/// A directory with a backup for each run of `backup --keep`. Each backup is named after the time at which it began.
///
/// A backup has the suffix `.part` until it is complete. Only complete backups are counted and removed.
final class BackupSeries {
    private static final DateTimeFormatter NAME_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss'Z'").withZone(ZoneOffset.UTC);
    private static final String NAME_PATTERN = "\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\dZ";

    private final Path parentDirectory;
    private final int backupsToKeep;
    private final String nextBackupName;

    /// @param backupsToKeep how many backups to keep; at least 1
    /// @param now determines the name of the next backup
    BackupSeries(Path parentDirectory, int backupsToKeep, Instant now) {
        this.parentDirectory = parentDirectory;
        this.backupsToKeep = backupsToKeep;
        this.nextBackupName = NAME_FORMAT.format(now);
    }

    /// The directory for the next backup.
    Path unfinishedDirectory() {
        return parentDirectory.resolve(nextBackupName + ".part");
    }

    /// Renames the complete backup to its final name.
    Path renameToFinalName() {
        try {
            return Files.move(
                    unfinishedDirectory(), parentDirectory.resolve(nextBackupName), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new OperatorException("The backup in %s is complete, but cannot be renamed to %s: %s"
                    .formatted(unfinishedDirectory(), nextBackupName, e.getMessage()));
        }
    }

    /// Removes the oldest backups if there are too many.
    ///
    /// @return the removed ones
    List<Path> removeExcessBackups() {
        var removed = new ArrayList<Path>();
        try {
            var backups = listBackups();
            for (var backup : backups.subList(0, Math.max(0, backups.size() - backupsToKeep))) {
                new BackupDirectory(backup).removeFiles();
                Files.delete(backup);
                removed.add(backup);
            }
        } catch (IOException e) {
            throw new OperatorException("An old backup in %s cannot be removed: %s".formatted(parentDirectory, e));
        }
        return removed;
    }

    /// All complete backups, oldest first. A backup whose name is a later time than that of the new backup was made
    /// before the clock was set back, so such backups count as the oldest.
    private List<Path> listBackups() throws IOException {
        try (var entries = Files.list(parentDirectory)) {
            return entries.filter(entry -> entry.getFileName().toString().matches(NAME_PATTERN))
                    .filter(BackupSeries::containsOnlyBackupFiles)
                    .sorted(Comparator.comparing(this::isNamedInFuture)
                            .reversed()
                            .thenComparing(Comparator.naturalOrder()))
                    .toList();
        }
    }

    private boolean isNamedInFuture(Path backup) {
        return backup.getFileName().toString().compareTo(nextBackupName) > 0;
    }

    /// Whether a directory contains a complete backup, and nothing else.
    private static boolean containsOnlyBackupFiles(Path directory) {
        try (var files = Files.list(directory)) {
            var expectedFiles = new HashSet<Path>();
            expectedFiles.add(directory.resolve(BackupDirectory.MANIFEST_FILE));
            new BackupDirectory(directory)
                    .readManifest()
                    .shards()
                    .forEach(shard -> expectedFiles.add(directory.resolve(shard.file())));
            return expectedFiles.containsAll(files.toList());
        } catch (IOException | OperatorException notOurs) {
            return false;
        }
    }
}
