package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Cuts off the end of the log and saves it: records that a former master wrote and its successor never received.
/// Used while no [AofWriter] runs.
public final class AofRollback {
    private static final CommandSink IGNORING_SINK = new CommandSink() {
        @Override
        public void onCommand(int db, Slice[] arguments, int count) {}

        @Override
        public long loadSnapshot(Path path, long address, long size) {
            return size;
        }
    };

    private final JournalConfig config;
    private final Disk disk;

    public AofRollback(JournalConfig config, Disk disk) {
        this.config = config;
        this.disk = disk;
    }

    /// Removes everything from a position on, and saves it for the operator in `<dir>/cut-<epoch>-<from>-<to>.aof`.
    /// The name has the epoch and position of the first removed byte, and the end position. That file is complete
    /// before anything is removed. Data in memory is not changed, so the caller must reload it afterwards.
    ///
    /// @param journalPosition a record boundary, not before the base file's position
    /// @return the file with the removed records, or null if the log ends at `journalPosition`
    /// @throws JournalException if nothing was changed, because the position is not a record boundary or lies
    ///     before the increments, or because the files were edited and their positions are meaningless
    public @Nullable Path truncateAndSaveRemovedRecords(long journalPosition) throws IOException {
        var manifest = Manifest.read(disk, config.aofDirectoryPath(), config.aofFileName());
        var truncationSearch = CutSearch.atPosition(journalPosition, IGNORING_SINK);
        var aofReader = new AofWalk(disk, config, manifest, truncationSearch);
        aofReader.readAllFiles();
        if (aofReader.tornTail() != null || aofReader.wasExternallyEdited()) {
            throw new JournalException("%s was edited or not written to its end: it was not truncated at position %d"
                    .formatted(config.aofDirectoryPath(), journalPosition));
        }
        if (journalPosition == aofReader.journalPosition()) {
            return null;
        }
        var truncationPoint = truncationSearch.truncationPoint();
        if (truncationPoint == null) {
            throw new JournalException("%s has no record that begins at position %d: the file was not truncated"
                    .formatted(config.aofDirectoryPath(), journalPosition));
        }
        var removedRecordsPath = config.dataDirectory()
                .resolve("cut-%d-%d-%d.aof"
                        .formatted(
                                aofReader.epochHistory().epochAt(journalPosition),
                                journalPosition,
                                aofReader.journalPosition()));
        saveRemovedRecords(removedRecordsPath, manifest, truncationPoint);
        truncateFiles(manifest, truncationPoint);
        return removedRecordsPath;
    }

    private void saveRemovedRecords(Path removedRecordsPath, Manifest manifest, CutSearch.Place truncationPoint)
            throws IOException {
        var temporaryPath =
                removedRecordsPath.resolveSibling(Manifest.TEMPORARY_PREFIX + removedRecordsPath.getFileName());
        disk.delete(temporaryPath);
        try (var out = disk.openForAppend(temporaryPath)) {
            var db = Integer.toString(truncationPoint.db());
            out.writeAll("*2\r\n$6\r\nSELECT\r\n$%d\r\n%s\r\n".formatted(db.length(), db));
            int firstFileIndex = manifest.incrementalFiles().indexOf(truncationPoint.file());
            for (var entry : manifest.incrementalFiles()
                    .subList(firstFileIndex, manifest.incrementalFiles().size())) {
                long startOffset = entry.equals(truncationPoint.file()) ? truncationPoint.fileOffset() : 0;
                disk.copy(config.aofDirectoryPath().resolve(entry.name()), startOffset, Long.MAX_VALUE, out);
            }
            out.sync();
        } catch (IOException e) {
            disk.delete(temporaryPath);
            throw e;
        }
        disk.rename(temporaryPath, removedRecordsPath);
        disk.syncDirectory(config.dataDirectory());
    }

    private void truncateFiles(Manifest manifest, CutSearch.Place truncationPoint) throws IOException {
        var truncatedManifest = manifest.upToIncrementalFile(truncationPoint.file());
        if (!truncatedManifest.obsoleteFiles().isEmpty()) {
            truncatedManifest.save(disk, config.aofDirectoryPath(), config.aofFileName());
            var ignored = truncatedManifest.deleteObsoleteFiles(disk, config.aofDirectoryPath(), config.aofFileName());
        }
        var path = config.aofDirectoryPath().resolve(truncationPoint.file().name());
        disk.truncateAndAppend(path, truncationPoint.keptFileBytes(), truncationPoint.truncationLine());
    }
}
