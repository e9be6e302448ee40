package io.redpoll.node.journal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/// The file to which the log is appended. Used by the writer's thread; another thread may flush it, and any thread may
/// read its size.
final class IncrementalAofFile {
    private final Manifest.Entry manifestEntry;
    private final Disk.DiskFile file;
    private final AtomicLong fileBytes = new AtomicLong();
    private volatile long syncedBytes;
    private int lastBatchCrc;

    private IncrementalAofFile(Manifest.Entry manifestEntry, Disk.DiskFile file, long fileBytes, int lastBatchCrc) {
        this.manifestEntry = manifestEntry;
        this.file = file;
        this.fileBytes.set(fileBytes);
        this.syncedBytes = fileBytes;
        this.lastBatchCrc = lastBatchCrc;
    }

    /// Continues a file that was loaded. First makes sure that the loaded data is on disk.
    static IncrementalAofFile reopen(Disk disk, Path directory, Manifest.Entry entry, int lastBatchCrc)
            throws IOException {
        var path = directory.resolve(entry.name());
        var file = disk.openForAppend(path);
        file.sync();
        return new IncrementalAofFile(entry, file, disk.size(path), lastBatchCrc);
    }

    /// Creates a file with its first annotation, the epoch history and, if enabled, a timestamp. The content is durable
    /// when this returns, but the directory entry is not.
    ///
    /// @param file an empty file. Its name may differ from the entry's until it is valid
    /// @param batch an empty batch, which is set up to write to this file
    static IncrementalAofFile create(
            Disk.DiskFile file,
            Manifest.Entry entry,
            long startPosition,
            EpochTable epochs,
            AofBatch batch,
            AofBatch.FullDisk fullDiskHandler)
            throws IOException {
        var increment = new IncrementalAofFile(entry, file, 0, 0);
        batch.resetForNewFile(startPosition, epochs.epoch());
        for (var start : epochs.epochStarts()) {
            batch.addLine(Annotation.pastEpochLine(start));
        }
        batch.addTimestampIfChanged();
        increment.append(batch, fullDiskHandler);
        increment.sync();
        return increment;
    }

    Manifest.Entry manifestEntry() {
        return manifestEntry;
    }

    long fileBytes() {
        return fileBytes.get();
    }

    void append(AofBatch batch, AofBatch.FullDisk fullDiskHandler) throws IOException {
        long batchBytes = batch.bytesToWrite();
        lastBatchCrc = batch.writeAndReturnCrc(file, lastBatchCrc, fullDiskHandler);
        fileBytes.addAndGet(batchBytes);
    }

    void sync() throws IOException {
        long writtenBytes = fileBytes.get();
        file.sync();
        syncedBytes = writtenBytes;
    }

    /// Like [#sync()], but removes the new bytes if it fails: see [Disk#syncOrTruncate]. Only for the writer's thread.
    ///
    /// @param path the file's current name
    void syncOrTruncateOnFailure(Disk disk, Path path) throws IOException {
        disk.syncOrTruncate(file, path, syncedBytes);
        syncedBytes = fileBytes.get();
    }

    void close() throws IOException {
        file.close();
    }
}
