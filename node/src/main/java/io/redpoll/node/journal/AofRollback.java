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
    /// @param offset a record boundary, not before the base file's position
    /// @return the file with the removed records, or null if the log ends at `offset`
    /// @throws JournalException if nothing was changed, because the position is not a record boundary or lies
    ///     before the increments, or because the files were edited and their positions are meaningless
    public @Nullable Path truncateAt(long offset) throws IOException {
        var manifest = Manifest.read(disk, config.appendDirectoryPath(), config.appendFileName());
        var search = CutSearch.atPosition(offset, IGNORING_SINK);
        var walk = new AofWalk(disk, config, manifest, search);
        walk.readAllFiles();
        if (walk.tornTail() != null || walk.isEdited()) {
            throw new JournalException("%s was edited or not written to its end: it was not truncated at position %d"
                    .formatted(config.appendDirectoryPath(), offset));
        }
        if (offset == walk.position()) {
            return null;
        }
        var place = search.cutPlace();
        if (place == null) {
            throw new JournalException("%s has no record that begins at position %d: the file was not truncated"
                    .formatted(config.appendDirectoryPath(), offset));
        }
        var saved = config.directory()
                .resolve("cut-%d-%d-%d.aof".formatted(walk.epochs().epochAt(offset), offset, walk.position()));
        saveRemovedRecords(saved, manifest, place);
        truncateFiles(manifest, place);
        return saved;
    }

    private void saveRemovedRecords(Path saved, Manifest manifest, CutSearch.Place place) throws IOException {
        var temporaryPath = saved.resolveSibling(Manifest.TEMPORARY_PREFIX + saved.getFileName());
        disk.delete(temporaryPath);
        try (var out = disk.openForAppend(temporaryPath)) {
            var db = Integer.toString(place.db());
            out.writeAll("*2\r\n$6\r\nSELECT\r\n$%d\r\n%s\r\n".formatted(db.length(), db));
            int first = manifest.increments().indexOf(place.file());
            for (var entry :
                    manifest.increments().subList(first, manifest.increments().size())) {
                long from = entry.equals(place.file()) ? place.fileOffset() : 0;
                disk.copy(config.appendDirectoryPath().resolve(entry.name()), from, Long.MAX_VALUE, out);
            }
            out.sync();
        } catch (IOException e) {
            disk.delete(temporaryPath);
            throw e;
        }
        disk.rename(temporaryPath, saved);
        disk.syncDirectory(config.directory());
    }

    private void truncateFiles(Manifest manifest, CutSearch.Place place) throws IOException {
        var shorter = manifest.upToIncrement(place.file());
        if (!shorter.obsoleteFiles().isEmpty()) {
            shorter.save(disk, config.appendDirectoryPath(), config.appendFileName());
            var ignored = shorter.deleteObsoleteFiles(disk, config.appendDirectoryPath(), config.appendFileName());
        }
        var path = config.appendDirectoryPath().resolve(place.file().name());
        disk.truncateAndAppend(path, place.keptBytes(), place.cutLine());
    }
}
