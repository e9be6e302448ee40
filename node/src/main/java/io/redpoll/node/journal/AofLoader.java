package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalConfig.Verify;
import io.redpoll.platform.bytes.Memory;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Reads the files of the log: passes each command to a sink, and restores the positions.
///
/// [AofWalk] explains how truncated, damaged or edited files are treated.
public final class AofLoader {
    private final JournalConfig config;
    private final Disk disk;

    public AofLoader(JournalConfig config, Disk disk) {
        this.config = config;
        this.disk = disk;
    }

    /// Loads everything. Cuts an incomplete record off the end of the last file if `aof-load-truncated` allows it.
    ///
    /// @throws JournalException if the files must not be used as they are
    public AofLoadResult load(CommandSink sink) throws IOException {
        var manifest = Manifest.read(disk, config.appendDirectoryPath(), config.appendFileName());
        if (manifest.isEmpty()) {
            requireNoDataFiles();
            return new AofLoadResult(
                    false,
                    0,
                    EpochTable.EMPTY,
                    false,
                    false,
                    0,
                    0,
                    0,
                    List.of(),
                    new AofLoadResult.Files(manifest, 0, false));
        }
        var walk = new AofWalk(disk, config, manifest, AofWalk.visitorFor(sink));
        walk.readAllFiles();
        var foreignChange = walk.firstExternalEdit();
        if (foreignChange != null && config.verifyMode() == Verify.STRICT) {
            throw new JournalException(
                    "%s. With aof-verify strict such files are refused: restore the file from a copy, or start once with aof-verify lenient."
                            .formatted(foreignChange));
        }
        var warnings = new ArrayList<String>();
        walk.warnings().forEach(warning -> warnings.add(warning + ", and is loaded as it is"));
        int crc = walk.lastCrc();
        long truncatedBytes = 0;
        var mark = new OutdatedMark(config, disk);
        boolean outdated = mark.appliesTo(manifest);
        var torn = walk.tornTail();
        if (torn != null) {
            warnings.add(truncateTornTail(torn));
            if (walk.editedFiles().contains(torn.path())) {
                AofEdits.markAccepted(disk, torn.path());
            }
            if (outdated) {
                mark.write(mark.readShardId());
            }
            crc = torn.crc();
            truncatedBytes = torn.tornBytes();
        }
        boolean edited = walk.isEdited();
        return new AofLoadResult(
                true,
                walk.position(),
                edited ? EpochTable.EMPTY : walk.epochs(),
                edited,
                outdated,
                walk.lastEpoch(),
                walk.commandCount(),
                truncatedBytes,
                List.copyOf(warnings),
                new AofLoadResult.Files(manifest, crc, !edited && walk.hasOurAnnotations()));
    }

    private String truncateTornTail(AofWalk.Torn torn) throws IOException {
        if (!config.loadsTruncatedFile()) {
            throw new JournalException(
                    "%s was not written to its end: byte %d begins a record or batch that is not complete. Set aof-load-truncated yes to cut off the last %d bytes, or repair a copy with redis-check-aof --fix."
                            .formatted(torn.path(), torn.validBytes(), torn.tornBytes()));
        }
        disk.truncateAndAppend(torn.path(), torn.validBytes(), torn.cutLine());
        return "%s was not written to its end: cut off %d bytes from byte %d on"
                .formatted(torn.path(), torn.tornBytes(), torn.validBytes());
    }

    /// Refuses to start if there are data files but no manifest: the node would start empty, and the data would be
    /// lost.
    void requireNoDataFiles() throws IOException {
        if (!disk.exists(config.appendDirectoryPath())) {
            return;
        }
        for (var name : disk.list(config.appendDirectoryPath())) {
            var path = config.appendDirectoryPath().resolve(name);
            if (name.startsWith(config.appendFileName() + ".")
                    && (name.endsWith(".aof") || name.endsWith(".rdb"))
                    && containsCommands(path)) {
                throw new JournalException(
                        "%s holds data, but there is no manifest %s that names it. Restore the manifest, or move the file away."
                                .formatted(path, Manifest.fileNameFor(config.appendFileName())));
            }
        }
    }

    /// Whether a file contains anything besides comments. A file has only comments if the power failed after it was
    /// created and before the manifest listed it.
    private boolean containsCommands(Path path) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(path, arena);
            boolean lineBegins = true;
            for (long at = 0; at < mapped.byteSize(); at++) {
                byte each = Memory.getByte(mapped.address() + at);
                if (lineBegins && each != '#') {
                    return true;
                }
                lineBegins = each == '\n';
            }
            return false;
        }
    }
}
