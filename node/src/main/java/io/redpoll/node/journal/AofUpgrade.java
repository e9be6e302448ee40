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
    private static final long FIRST_FILE_SEQUENCE_NUMBER = 1;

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
        new AofDirectory(disk, config.aofDirectoryPath(), config.aofFileName()).finishInterruptedBaseInstall();
        var manifest = Manifest.read(disk, config.aofDirectoryPath(), config.aofFileName());
        var singleFileAofPath = config.dataDirectory().resolve(config.aofFileName());
        var pathInAofDirectory = config.aofDirectoryPath().resolve(config.aofFileName());
        if (manifest.isEmpty() && disk.exists(singleFileAofPath)) {
            disk.createDirectories(config.aofDirectoryPath());
            saveManifestWithBase(config.aofFileName());
        } else if (!listsOnlyBase(manifest, config.aofFileName())
                || disk.exists(pathInAofDirectory)
                || !disk.exists(singleFileAofPath)) {
            return manifest.isEmpty() && disk.exists(rdbPath) ? copyRdbAsBaseFile() : null;
        }
        disk.rename(singleFileAofPath, pathInAofDirectory);
        disk.syncDirectory(config.aofDirectoryPath());
        disk.syncDirectory(config.dataDirectory());
        return singleFileAofPath;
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

    /// Copies the RDB file. The original stays, and the next snapshot replaces it.
    private Path copyRdbAsBaseFile() throws IOException {
        new AofLoader(config, disk).requireNoDataFiles();
        disk.createDirectories(config.aofDirectoryPath());
        var basePath = config.aofDirectoryPath().resolve(rdbPath.getFileName());
        disk.delete(basePath);
        try (var file = disk.openForAppend(basePath)) {
            disk.copy(rdbPath, 0, Long.MAX_VALUE, file);
            file.sync();
        } catch (IOException failed) {
            linkRdb(basePath, failed);
        }
        disk.syncDirectory(config.aofDirectoryPath());
        saveManifestWithBase(basePath.getFileName().toString());
        copiedRdbPath = basePath;
        return rdbPath;
    }

    /// A link needs no room on the disk. It is the second choice, because an operator who overwrites the RDB file in
    /// place then changes the base, too.
    private void linkRdb(Path basePath, IOException copyFailure) throws IOException {
        disk.delete(basePath);
        try {
            disk.link(rdbPath, basePath);
        } catch (IOException linkFailure) {
            throw new IOException(
                    "Cannot copy " + rdbPath + " to " + basePath + ": " + copyFailure.getMessage()
                            + ". Make room for it, or start with appendonly no",
                    linkFailure);
        }
    }

    /// Removes the copy of an RDB file that turned out to be unusable, so that the operator can replace the file.
    public void undoRdbCopy() throws IOException {
        if (copiedRdbPath != null) {
            disk.delete(config.aofDirectoryPath().resolve(Manifest.fileNameFor(config.aofFileName())));
            disk.delete(copiedRdbPath);
        }
    }
}
