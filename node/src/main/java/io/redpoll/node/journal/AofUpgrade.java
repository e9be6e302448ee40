package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Creates the base of a new log from the files that an earlier server left in `dir`: the append-only file of Redis 6
/// or older, which was one file, or else the RDB file of a server that had no append-only file.
///
/// The file is copied, so that the earlier server still finds it. The base has the name that Redis 7 gives it, so that
/// either server can complete a conversion that the other began.
public final class AofUpgrade {
    private static final Logger LOG = Logger.getLogger(AofUpgrade.class.getName());
    private static final long FIRST_FILE_SEQUENCE_NUMBER = 1;

    private final JournalConfig config;
    private final Disk disk;
    private final Path rdbPath;
    private @Nullable Path copiedBasePath;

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
        new AofDirectory(disk, config.aofDirectoryPath(), config.aofFileName()).finishInterruptedBaseInstall();
        var manifest = Manifest.read(disk, config.aofDirectoryPath(), config.aofFileName());
        var singleFileAofPath = config.dataDirectory().resolve(config.aofFileName());
        if (!disk.exists(singleFileAofPath)) {
            return manifest.isEmpty() && disk.exists(rdbPath) ? copyAsBase(rdbPath) : null;
        }
        boolean isHalfConverted = listsOnlyBase(manifest, config.aofFileName())
                && !disk.exists(config.aofDirectoryPath().resolve(config.aofFileName()));
        if (manifest.isEmpty() || isHalfConverted) {
            return copyAsBase(singleFileAofPath);
        }
        LOG.log(
                Level.WARNING,
                "{0} is not loaded, because {1} replaces it. Delete the file if you will not go back to Redis 6",
                new Object[] {singleFileAofPath, config.aofDirectoryPath()});
        return null;
    }

    private static boolean listsOnlyBase(Manifest manifest, String baseFileName) {
        return manifest.baseFile() != null
                && manifest.baseFile().name().equals(baseFileName)
                && manifest.incrementalFiles().isEmpty();
    }

    private void saveManifestWithBase(String baseFileName) throws IOException {
        new Manifest(new Manifest.Entry(baseFileName, FIRST_FILE_SEQUENCE_NUMBER), List.of(), List.of())
                .save(disk, config.aofDirectoryPath(), config.aofFileName());
    }

    private Path copyAsBase(Path original) throws IOException {
        new AofLoader(config, disk).requireNoDataFiles();
        disk.createDirectories(config.aofDirectoryPath());
        var name = original.getFileName().toString();
        var temporary = config.aofDirectoryPath().resolve(Manifest.TEMPORARY_PREFIX + name);
        disk.delete(temporary);
        try (var file = disk.openForAppend(temporary)) {
            disk.copy(original, 0, Long.MAX_VALUE, file);
            file.sync();
        } catch (IOException failed) {
            link(original, temporary, failed);
        }
        var base = temporary.resolveSibling(name);
        disk.delete(base); // a rename does nothing if both names are links to one file
        disk.rename(temporary, base);
        disk.syncDirectory(config.aofDirectoryPath());
        saveManifestWithBase(name);
        copiedBasePath = base;
        return original;
    }

    /// A link needs no room on the disk. It is the second choice, because whatever changes the original in place then
    /// changes the base, too.
    private void link(Path original, Path to, IOException copyFailure) throws IOException {
        disk.delete(to);
        try {
            disk.link(original, to);
        } catch (IOException linkFailure) {
            throw new IOException(
                    "Cannot copy " + original + " to " + to + ": " + copyFailure.getMessage() + ". Make room for it",
                    linkFailure);
        }
    }

    /// Removes the copy of a file that turned out to be unusable, so that the operator can replace the file.
    public void undoCopy() throws IOException {
        if (copiedBasePath != null) {
            disk.delete(config.aofDirectoryPath().resolve(Manifest.fileNameFor(config.aofFileName())));
            disk.delete(copiedBasePath);
        }
    }
}
