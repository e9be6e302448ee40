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
        var manifest = Manifest.read(disk, config.aofDirectoryPath(), config.aofFileName());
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
        var aofReader = new AofWalk(disk, config, manifest, AofWalk.visitorFor(sink));
        aofReader.readAllFiles();
        var firstExternalEdit = aofReader.firstExternalEdit();
        if (firstExternalEdit != null && config.verifyMode() == Verify.STRICT) {
            throw new JournalException(
                    "%s. With aof-verify strict such files are refused: restore the file from a copy, or start once with aof-verify lenient."
                            .formatted(firstExternalEdit));
        }
        var warnings = new ArrayList<String>();
        aofReader.warnings().forEach(warning -> warnings.add(warning + ", and is loaded as it is"));
        int lastBatchCrc = aofReader.lastBatchCrc();
        long truncatedBytes = 0;
        var outdatedMark = new OutdatedMark(config, disk);
        boolean isMarkedOutdated = outdatedMark.isPresentFor(manifest);
        var tornTail = aofReader.tornTail();
        if (tornTail != null) {
            warnings.add(truncateTornTail(tornTail));
            if (aofReader.externallyEditedFiles().contains(tornTail.path())) {
                AofEdits.writeAcceptedEditMarker(disk, tornTail.path());
            }
            if (isMarkedOutdated) {
                outdatedMark.write(outdatedMark.readShardId());
            }
            lastBatchCrc = tornTail.lastValidCrc();
            truncatedBytes = tornTail.tornBytes();
        }
        boolean wasExternallyEdited = aofReader.wasExternallyEdited();
        return new AofLoadResult(
                true,
                aofReader.journalPosition(),
                wasExternallyEdited ? EpochTable.EMPTY : aofReader.epochHistory(),
                wasExternallyEdited,
                isMarkedOutdated,
                aofReader.lastEpoch(),
                aofReader.commandCount(),
                truncatedBytes,
                List.copyOf(warnings),
                new AofLoadResult.Files(
                        manifest, lastBatchCrc, !wasExternallyEdited && aofReader.hasRedpollAnnotations()));
    }

    private String truncateTornTail(AofWalk.Torn tornTail) throws IOException {
        if (!config.loadsTruncatedAof()) {
            throw new JournalException(
                    "%s was not written to its end: byte %d begins a record or batch that is not complete. Set aof-load-truncated yes to cut off the last %d bytes, or repair a copy with redis-check-aof --fix."
                            .formatted(tornTail.path(), tornTail.validBytes(), tornTail.tornBytes()));
        }
        disk.truncateAndAppend(tornTail.path(), tornTail.validBytes(), tornTail.truncationLine());
        return "%s was not written to its end: cut off %d bytes from byte %d on"
                .formatted(tornTail.path(), tornTail.tornBytes(), tornTail.validBytes());
    }

    /// Refuses to start if there are data files but no manifest: the node would start empty, and the data would be
    /// lost.
    void requireNoDataFiles() throws IOException {
        if (!disk.exists(config.aofDirectoryPath())) {
            return;
        }
        for (var name : disk.list(config.aofDirectoryPath())) {
            var path = config.aofDirectoryPath().resolve(name);
            if (name.startsWith(config.aofFileName() + ".")
                    && (name.endsWith(".aof") || name.endsWith(".rdb"))
                    && containsCommands(path)) {
                throw new JournalException(
                        "%s holds data, but there is no manifest %s that names it. Restore the manifest, or move the file away."
                                .formatted(path, Manifest.fileNameFor(config.aofFileName())));
            }
        }
    }

    /// Whether a file contains anything besides comments. A file has only comments if the power failed after it was
    /// created and before the manifest listed it.
    private boolean containsCommands(Path path) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(path, arena);
            boolean isAtLineStart = true;
            for (long offset = 0; offset < mapped.byteSize(); offset++) {
                byte currentByte = Memory.getByte(mapped.address() + offset);
                if (isAtLineStart && currentByte != '#') {
                    return true;
                }
                isAtLineStart = currentByte == '\n';
            }
            return false;
        }
    }
}
