package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Checks the log as a node does when it starts, but changes nothing. The node must not be running.
public final class AofCheck {
    private AofCheck() {}

    /// The result of the check.
    ///
    /// @param commandCount the number of commands that were read, not counting the snapshot at the beginning
    /// @param incrementalFileCount the number of increments (files of commands)
    /// @param lastEpoch the newest epoch in the log; 0 for none
    /// @param verifiedEndPosition the position up to which the log is unchanged since it was written; everything
    ///     before it can be copied ([AofTruncatedCopy])
    /// @param wasExternallyEdited whether the log can be loaded, but differs from what the journal wrote
    /// @param tornTailBytes the size of an incomplete record at the end of the log; it is cut off when a node
    ///     starts
    /// @param problems messages, each naming a file and a byte offset; empty if the log is intact
    public record Found(
            long commandCount,
            int incrementalFileCount,
            long lastEpoch,
            long verifiedEndPosition,
            boolean wasExternallyEdited,
            long tornTailBytes,
            List<String> problems) {}

    /// Reads all files.
    ///
    /// @param sink receives the content of the log
    /// @throws IOException if the manifest cannot be read; damage in the log is in the result instead
    public static Found checkAllFiles(JournalConfig config, Disk disk, CommandSink sink) throws IOException {
        Manifest manifest;
        try {
            manifest = Manifest.read(disk, config.aofDirectoryPath(), config.aofFileName());
        } catch (JournalException damaged) {
            return resultForUnreadableFiles(damaged.getMessage());
        }
        if (manifest.isEmpty()) {
            return resultForUnreadableFiles(
                    config.aofDirectoryPath() + " has no manifest that names a file: there is no log");
        }
        return checkFilesOf(manifest, config, disk, sink);
    }

    /// Like [#checkAllFiles], for the one file of Redis 6 or older.
    ///
    /// @param config has the directory of that file as the directory of the log
    public static Found checkSingleFile(JournalConfig config, Disk disk, CommandSink sink) {
        var manifest = new Manifest(new Manifest.Entry(config.aofFileName(), 1), List.of(), List.of());
        return checkFilesOf(manifest, config, disk, sink);
    }

    private static Found checkFilesOf(Manifest manifest, JournalConfig config, Disk disk, CommandSink sink) {
        var aofReader = new AofWalk(disk, config, manifest, AofWalk.visitorFor(sink));
        var problems = aofReader.warnings();
        try {
            aofReader.readAllFiles();
        } catch (IOException damaged) {
            problems.add(String.valueOf(damaged.getMessage()));
        }
        var tornTail = aofReader.tornTail();
        if (tornTail != null) {
            problems.add("%s was not written to its end: byte %d begins a record or batch that is not complete"
                    .formatted(tornTail.path(), tornTail.validBytes()));
        }
        return new Found(
                aofReader.commandCount(),
                manifest.incrementalFiles().size(),
                aofReader.lastEpoch(),
                tornTail == null ? aofReader.verifiedEndPosition() : aofReader.journalPosition(),
                aofReader.wasExternallyEdited(),
                tornTail == null ? 0 : tornTail.tornBytes(),
                List.copyOf(problems));
    }

    private static Found resultForUnreadableFiles(@Nullable String problem) {
        return new Found(0, 0, 0, 0, false, 0, List.of(String.valueOf(problem)));
    }
}
