package io.redpoll.node.journal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/// The files that make up the append-only file: a base, and the increments (files of commands) after it.
///
/// Increments are valid once the manifest lists them. After [Journal#resetTo], and when `appendonly` is switched on at
/// runtime, new increments are useless without a base that has the data before them. So until the first rewrite is
/// committed, they have temporary names, the previous files remain the valid log, and [FileProgress#durable()] is 0.
///
/// Thread-safe. A caller holds this object's monitor across steps between which no base may be installed.
final class AofDirectory {
    private final Disk disk;
    private final Path directory;
    private final String fileNamePrefix;
    private final AtomicLong closedFileBytes = new AtomicLong();

    /// The increments that wait for their base.
    private final List<Manifest.Entry> incrementsAwaitingBase = new ArrayList<>();

    private volatile Manifest manifest = Manifest.EMPTY;
    private volatile boolean filesContainWholeDataset;

    /// @param fileNamePrefix `appendfilename`
    AofDirectory(Disk disk, Path directory, String fileNamePrefix) {
        this.disk = disk;
        this.directory = directory;
        this.fileNamePrefix = fileNamePrefix;
    }

    /// Deletes the temporary and the outdated files. The others stay until the first base is installed.
    synchronized void openAndDeleteStaleFiles(Manifest existingManifest) throws IOException {
        for (var name : disk.list(directory)) {
            if (name.startsWith(Manifest.TEMPORARY_PREFIX + fileNamePrefix)
                    || name.startsWith(Manifest.TEMPORARY_PREFIX.repeat(2) + fileNamePrefix)) {
                disk.delete(directory.resolve(name));
            }
        }
        manifest = existingManifest.deleteObsoleteFiles(disk, directory, fileNamePrefix);
    }

    /// Like [#openAndDeleteStaleFiles(Manifest)], for files from which the present data was loaded.
    synchronized void openLoadedFiles(Manifest loadedManifest) throws IOException {
        openAndDeleteStaleFiles(loadedManifest);
        filesContainWholeDataset = true;
        var base = manifest.baseFile();
        closedFileBytes.set(totalFileBytes(manifest.incrementalFiles()) + (base == null ? 0 : disk.size(pathOf(base))));
    }

    /// Opens the last increment for appending.
    ///
    /// @param lastBatchCrc the checksum that its next annotation continues
    synchronized IncrementalAofFile reopenLastIncrementalFile(int lastBatchCrc) throws IOException {
        var increment = IncrementalAofFile.reopen(
                disk, directory, manifest.incrementalFiles().getLast(), lastBatchCrc);
        closedFileBytes.addAndGet(-increment.fileBytes());
        return increment;
    }

    /// Whether the files that the manifest lists have all data, so that new increments continue them.
    boolean filesContainWholeDataset() {
        return filesContainWholeDataset;
    }

    void markDataIncomplete() {
        filesContainWholeDataset = false;
    }

    /// The size of all files except the increment that is being written.
    long closedFileBytes() {
        return closedFileBytes.get();
    }

    void onIncrementalFileClosed(IncrementalAofFile increment) {
        closedFileBytes.addAndGet(increment.fileBytes());
    }

    /// Does not wait for the disk.
    int incrementalFileCount() {
        return manifest.incrementalFiles().size();
    }

    synchronized Manifest.Entry nextIncrementalFileEntry() {
        return incrementsAwaitingBase.isEmpty()
                ? manifest.nextIncrementalFile(fileNamePrefix)
                : Manifest.incrementWithSequence(
                        fileNamePrefix, incrementsAwaitingBase.getLast().sequence() + 1);
    }

    /// Adds an increment that was created under its temporary name. If the files are complete, it is valid after
    /// [#saveManifest()].
    synchronized void addIncrementalFile(Manifest.Entry increment) throws IOException {
        if (filesContainWholeDataset) {
            disk.rename(temporaryPathOf(increment), pathOf(increment));
            disk.syncDirectory(directory);
            manifest = manifest.withIncrement(increment);
        } else {
            incrementsAwaitingBase.add(increment);
        }
    }

    /// Returns what it has saved.
    synchronized Manifest saveManifest() throws IOException {
        manifest.save(disk, directory, fileNamePrefix);
        return manifest;
    }

    synchronized void deleteIncrementsAwaitingBase() throws IOException {
        deleteIncrementsAwaitingBase(incrementsAwaitingBase.size());
    }

    private void deleteIncrementsAwaitingBase(int count) throws IOException {
        for (var entry : incrementsAwaitingBase.subList(0, count)) {
            disk.delete(temporaryPathOf(entry));
        }
        incrementsAwaitingBase.subList(0, count).clear();
    }

    /// Writes the manifest with the base of a rewrite under a temporary name. If that fails, nothing has changed.
    synchronized Manifest writePendingManifest(BaseRewrite rewrite) throws IOException {
        var increments = filesContainWholeDataset ? manifest.incrementalFiles() : incrementsAwaitingBase;
        var pendingManifest = manifest.withNewBase(
                manifest.nextBaseFile(fileNamePrefix, rewrite.usesRdbFormat()),
                increments.subList(increments.indexOf(rewrite.firstIncrementalFile()), increments.size()));
        disk.replaceAtomically(pendingManifestPath(), pendingManifest.toFileText());
        return pendingManifest;
    }

    /// Makes the base of a rewrite valid, with the increments after it, and deletes the files before it. Needs no
    /// free inode.
    ///
    /// @param pendingManifest the result of [#writePendingManifest(BaseRewrite)]
    synchronized void installBaseFile(BaseRewrite rewrite, Manifest pendingManifest) throws IOException {
        disk.rename(rewrite.temporaryPath(), pathOf(Objects.requireNonNull(pendingManifest.baseFile())));
        if (!filesContainWholeDataset) {
            deleteIncrementsAwaitingBase(incrementsAwaitingBase.indexOf(rewrite.firstIncrementalFile()));
            for (var entry : incrementsAwaitingBase) {
                disk.rename(temporaryPathOf(entry), pathOf(entry));
            }
            incrementsAwaitingBase.clear();
        }
        disk.syncDirectory(directory);
        disk.rename(pendingManifestPath(), directory.resolve(Manifest.fileNameFor(fileNamePrefix)));
        disk.syncDirectory(directory);
        filesContainWholeDataset = true;
        manifest = pendingManifest.deleteObsoleteFiles(disk, directory, fileNamePrefix);
        closedFileBytes.set(rewrite.writtenBytes()
                + totalFileBytes(pendingManifest
                        .incrementalFiles()
                        .subList(0, pendingManifest.incrementalFiles().size() - 1)));
    }

    /// Completes an [installation][#installBaseFile] of the first base that a crash has interrupted. There is no
    /// earlier manifest then, so the files would be refused.
    synchronized void finishInterruptedBaseInstall() throws IOException {
        var manifestPath = directory.resolve(Manifest.fileNameFor(fileNamePrefix));
        if (disk.exists(manifestPath) || !disk.exists(pendingManifestPath())) {
            return;
        }
        var pendingManifest = Manifest.readFile(disk, pendingManifestPath(), fileNamePrefix, true);
        if (pendingManifest.baseFile() == null || !disk.exists(pathOf(pendingManifest.baseFile()))) {
            return;
        }
        for (var entry : pendingManifest.incrementalFiles()) {
            if (!disk.exists(pathOf(entry))) {
                disk.rename(temporaryPathOf(entry), pathOf(entry));
            }
        }
        disk.syncDirectory(directory);
        disk.rename(pendingManifestPath(), manifestPath);
        disk.syncDirectory(directory);
    }

    /// While it is written, its name has the temporary prefix twice.
    private Path pendingManifestPath() {
        return directory.resolve(Manifest.TEMPORARY_PREFIX + Manifest.fileNameFor(fileNamePrefix) + ".next");
    }

    private long totalFileBytes(List<Manifest.Entry> entries) throws IOException {
        long bytes = 0;
        for (var entry : entries) {
            bytes += disk.size(pathOf(entry));
        }
        return bytes;
    }

    Path pathOf(Manifest.Entry entry) {
        return directory.resolve(entry.name());
    }

    Path temporaryPathOf(Manifest.Entry entry) {
        return directory.resolve(Manifest.TEMPORARY_PREFIX + entry.name());
    }

    /// @param journalPosition the journal position at which the base ends
    Path temporaryBasePath(long journalPosition) {
        return directory.resolve(Manifest.TEMPORARY_PREFIX + fileNamePrefix + "." + journalPosition + ".base.aof");
    }
}
