package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Creates the base of a new log from the files that an earlier server left in `dir`: the append-only file of Redis 6
/// or older, which was one file, or else the RDB file of a server that had no append-only file.
///
/// The append-only file is converted as Redis 7 does it, so that either server can complete a conversion that the other
/// began.
public final class AofUpgrade {
    private static final long FIRST_SEQUENCE = 1;

    private final JournalConfig config;
    private final Disk disk;
    private final Path rdbPath;
    private @Nullable Path copiedRdbPath;

    /// @param rdbPath the RDB file that a server without `appendonly` loads
    public AofUpgrade(JournalConfig config, Disk disk, Path rdbPath) {
        this.config = config;
        this.disk = disk;
        this.rdbPath = rdbPath;
    }

    /// Creates the base, if there is no log yet but an old append-only file or an RDB file exists.
    ///
    /// @return the old file that the base was made from; null if nothing was done
    /// @throws JournalException if there are files of a log, but no manifest
    public @Nullable Path createBaseFromOldFiles() throws IOException {
        new AofDirectory(disk, config.appendDirectoryPath(), config.appendFileName()).finishInterruptedBaseInstall();
        var manifest = Manifest.read(disk, config.appendDirectoryPath(), config.appendFileName());
        var old = config.directory().resolve(config.appendFileName());
        var moved = config.appendDirectoryPath().resolve(config.appendFileName());
        if (manifest.isEmpty() && disk.exists(old)) {
            disk.createDirectories(config.appendDirectoryPath());
            saveManifestWithBase(config.appendFileName());
        } else if (!listsOnlyBase(manifest, config.appendFileName()) || disk.exists(moved) || !disk.exists(old)) {
            return manifest.isEmpty() && disk.exists(rdbPath) ? copyRdb() : null;
        }
        disk.rename(old, moved);
        disk.syncDirectory(config.appendDirectoryPath());
        disk.syncDirectory(config.directory());
        return old;
    }

    private static boolean listsOnlyBase(Manifest manifest, String base) {
        return manifest.base() != null
                && manifest.base().name().equals(base)
                && manifest.increments().isEmpty();
    }

    private void saveManifestWithBase(String base) throws IOException {
        new Manifest(new Manifest.Entry(base, FIRST_SEQUENCE), List.of(), List.of())
                .save(disk, config.appendDirectoryPath(), config.appendFileName());
    }

    /// Copies the RDB file. The original stays, and the next snapshot replaces it.
    private Path copyRdb() throws IOException {
        new AofLoader(config, disk).requireNoDataFiles();
        disk.createDirectories(config.appendDirectoryPath());
        var to = config.appendDirectoryPath().resolve(rdbPath.getFileName());
        disk.delete(to);
        try (var file = disk.openForAppend(to)) {
            disk.copy(rdbPath, 0, Long.MAX_VALUE, file);
            file.sync();
        } catch (IOException failed) {
            linkRdb(to, failed);
        }
        disk.syncDirectory(config.appendDirectoryPath());
        saveManifestWithBase(to.getFileName().toString());
        copiedRdbPath = to;
        return rdbPath;
    }

    /// A link needs no room on the disk. It is the second choice, because an operator who overwrites the RDB file in
    /// place then changes the base, too.
    private void linkRdb(Path to, IOException copyFailure) throws IOException {
        disk.delete(to);
        try {
            disk.link(rdbPath, to);
        } catch (IOException linkFailure) {
            throw new IOException(
                    "Cannot copy " + rdbPath + " to " + to + ": " + copyFailure.getMessage()
                            + ". Make room for it, or start with appendonly no",
                    linkFailure);
        }
    }

    /// Removes the copy of an RDB file that turned out to be unusable, so that the operator can replace the file.
    public void undoRdbCopy() throws IOException {
        if (copiedRdbPath != null) {
            disk.delete(config.appendDirectoryPath().resolve(Manifest.fileNameFor(config.appendFileName())));
            disk.delete(copiedRdbPath);
        }
    }
}
