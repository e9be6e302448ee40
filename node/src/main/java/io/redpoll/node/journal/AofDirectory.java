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
    private volatile boolean containsAllData;

    /// @param fileNamePrefix `appendfilename`
    AofDirectory(Disk disk, Path directory, String fileNamePrefix) {
        this.disk = disk;
        this.directory = directory;
        this.fileNamePrefix = fileNamePrefix;
    }

    /// Deletes the temporary and the outdated files. The others stay until the first base is installed.
    synchronized void openAndDeleteStaleFiles(Manifest found) throws IOException {
        for (var name : disk.list(directory)) {
            if (name.startsWith(Manifest.TEMPORARY_PREFIX + fileNamePrefix)
                    || name.startsWith(Manifest.TEMPORARY_PREFIX.repeat(2) + fileNamePrefix)) {
                disk.delete(directory.resolve(name));
            }
        }
        manifest = found.deleteObsoleteFiles(disk, directory, fileNamePrefix);
    }

    /// Like [#openAndDeleteStaleFiles(Manifest)], for files from which the present data was loaded.
    synchronized void openLoadedFiles(Manifest loaded) throws IOException {
        openAndDeleteStaleFiles(loaded);
        containsAllData = true;
        var base = manifest.base();
        closedFileBytes.set(bytesOf(manifest.increments()) + (base == null ? 0 : disk.size(pathOf(base))));
    }

    /// Opens the last increment for appending.
    ///
    /// @param crc the checksum that its next annotation continues
    synchronized IncrementalAofFile reopenLastIncrement(int crc) throws IOException {
        var increment =
                IncrementalAofFile.reopen(disk, directory, manifest.increments().getLast(), crc);
        closedFileBytes.addAndGet(-increment.fileBytes());
        return increment;
    }

    /// Whether the files that the manifest lists have all data, so that new increments continue them.
    boolean containsAllData() {
        return containsAllData;
    }

    void markDataIncomplete() {
        containsAllData = false;
    }

    /// The size of all files except the increment that is being written.
    long closedFileBytes() {
        return closedFileBytes.get();
    }

    void onIncrementClosed(IncrementalAofFile increment) {
        closedFileBytes.addAndGet(increment.fileBytes());
    }

    /// Does not wait for the disk.
    int incrementCount() {
        return manifest.increments().size();
    }

    synchronized Manifest.Entry nextIncrement() {
        return incrementsAwaitingBase.isEmpty()
                ? manifest.nextIncrement(fileNamePrefix)
                : Manifest.incrementWithSequence(
                        fileNamePrefix, incrementsAwaitingBase.getLast().sequence() + 1);
    }

    /// Adds an increment that was created under its temporary name. If the files are complete, it is valid after
    /// [#saveManifest()].
    synchronized void addIncrement(Manifest.Entry increment) throws IOException {
        if (containsAllData) {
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
    synchronized Manifest prepareManifest(BaseRewrite rewrite) throws IOException {
        var increments = containsAllData ? manifest.increments() : incrementsAwaitingBase;
        var next = manifest.withNewBase(
                manifest.nextBase(fileNamePrefix, rewrite.isRdb()),
                increments.subList(increments.indexOf(rewrite.firstIncrement()), increments.size()));
        disk.replaceAtomically(preparedManifestPath(), next.toFileText());
        return next;
    }

    /// Makes the base of a rewrite valid, with the increments after it, and deletes the files before it. Needs no
    /// free inode.
    ///
    /// @param next the result of [#prepareManifest(BaseRewrite)]
    synchronized void installBase(BaseRewrite rewrite, Manifest next) throws IOException {
        disk.rename(rewrite.temporaryPath(), pathOf(Objects.requireNonNull(next.base())));
        if (!containsAllData) {
            deleteIncrementsAwaitingBase(incrementsAwaitingBase.indexOf(rewrite.firstIncrement()));
            for (var entry : incrementsAwaitingBase) {
                disk.rename(temporaryPathOf(entry), pathOf(entry));
            }
            incrementsAwaitingBase.clear();
        }
        disk.syncDirectory(directory);
        disk.rename(preparedManifestPath(), directory.resolve(Manifest.fileNameFor(fileNamePrefix)));
        disk.syncDirectory(directory);
        containsAllData = true;
        manifest = next.deleteObsoleteFiles(disk, directory, fileNamePrefix);
        closedFileBytes.set(rewrite.writtenBytes()
                + bytesOf(next.increments().subList(0, next.increments().size() - 1)));
    }

    /// Completes an [installation][#installBase] of the first base that a crash has interrupted. There is no
    /// earlier manifest then, so the files would be refused.
    synchronized void finishInterruptedBaseInstall() throws IOException {
        var valid = directory.resolve(Manifest.fileNameFor(fileNamePrefix));
        if (disk.exists(valid) || !disk.exists(preparedManifestPath())) {
            return;
        }
        var next = Manifest.readFile(disk, preparedManifestPath(), fileNamePrefix, true);
        if (next.base() == null || !disk.exists(pathOf(next.base()))) {
            return;
        }
        for (var entry : next.increments()) {
            if (!disk.exists(pathOf(entry))) {
                disk.rename(temporaryPathOf(entry), pathOf(entry));
            }
        }
        disk.syncDirectory(directory);
        disk.rename(preparedManifestPath(), valid);
        disk.syncDirectory(directory);
    }

    /// While it is written, its name has the temporary prefix twice.
    private Path preparedManifestPath() {
        return directory.resolve(Manifest.TEMPORARY_PREFIX + Manifest.fileNameFor(fileNamePrefix) + ".next");
    }

    private long bytesOf(List<Manifest.Entry> entries) throws IOException {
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

    /// @param offset the journal position at which the base ends
    Path temporaryBasePath(long offset) {
        return directory.resolve(Manifest.TEMPORARY_PREFIX + fileNamePrefix + "." + offset + ".base.aof");
    }
}
