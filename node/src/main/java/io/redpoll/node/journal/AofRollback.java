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
        public void command(int db, Slice[] arguments, int count) {}

        @Override
        public long snapshot(Path path, long address, long size) {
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
    public @Nullable Path cut(long offset) throws IOException {
        var manifest = Manifest.read(disk, config.path(), config.appendFile());
        var search = CutSearch.at(offset, IGNORING_SINK);
        var walk = new AofWalk(disk, config, manifest, search);
        walk.run();
        if (walk.torn() != null || walk.isEdited()) {
            throw new JournalException("%s was edited or not written to its end: it was not truncated at position %d"
                    .formatted(config.path(), offset));
        }
        if (offset == walk.position()) {
            return null;
        }
        var place = search.place();
        if (place == null) {
            throw new JournalException("%s has no record that begins at position %d: the file was not truncated"
                    .formatted(config.path(), offset));
        }
        var saved = config.directory()
                .resolve("cut-%d-%d-%d.aof".formatted(walk.epochs().epochAt(offset), offset, walk.position()));
        save(saved, manifest, place);
        remove(manifest, place);
        return saved;
    }

    private void save(Path saved, Manifest manifest, CutSearch.Place place) throws IOException {
        var fresh = saved.resolveSibling(Manifest.TEMPORARY + saved.getFileName());
        disk.delete(fresh);
        try (var out = disk.append(fresh)) {
            var db = Integer.toString(place.db());
            out.writeAll("*2\r\n$6\r\nSELECT\r\n$%d\r\n%s\r\n".formatted(db.length(), db));
            int first = manifest.increments().indexOf(place.file());
            for (var entry :
                    manifest.increments().subList(first, manifest.increments().size())) {
                long from = entry.equals(place.file()) ? place.at() : 0;
                disk.copy(config.path().resolve(entry.name()), from, Long.MAX_VALUE, out);
            }
            out.sync();
        } catch (IOException e) {
            disk.delete(fresh);
            throw e;
        }
        disk.rename(fresh, saved);
        disk.syncDirectory(config.directory());
    }

    private void remove(Manifest manifest, CutSearch.Place place) throws IOException {
        var shorter = manifest.upTo(place.file());
        if (!shorter.history().isEmpty()) {
            shorter.save(disk, config.path(), config.appendFile());
            var ignored = shorter.withoutHistory(disk, config.path(), config.appendFile());
        }
        var path = config.path().resolve(place.file().name());
        disk.truncate(path, place.keep(), place.cutLine());
    }
}
