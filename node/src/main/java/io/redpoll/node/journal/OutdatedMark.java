package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.logging.Level;
import java.util.logging.Logger;

/// A file that says that the node has run without its log, so that any number of writes may be missing there.
///
/// It has the name and length of the last increment. So the next record or rewrite ends its effect. Its second
/// line is the node's shard at the end of the log, because the node may have joined another one since.
public record OutdatedMark(JournalConfig config, Disk disk) {
    private static final Logger LOG = Logger.getLogger(OutdatedMark.class.getName());

    /// Like [#write(String)], but only logs a failure.
    public void writeOrWarn(String shardId) {
        try {
            write(shardId);
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "Cannot mark the append-only file as outdated, so a start with appendonly yes would trust it: {0}",
                    ErrorText.of(e));
        }
    }

    /// Marks the log as it is now, if there is one. No writer may be using it.
    void write(String shardId) throws IOException {
        var manifest = Manifest.read(disk, config.aofDirectoryPath(), config.aofFileName());
        if (!manifest.incrementalFiles().isEmpty() && !isPresentFor(manifest)) {
            disk.replaceAtomically(markPath(), describeAofEnd(manifest) + shardId);
        }
    }

    boolean isPresentFor(Manifest manifest) throws IOException {
        return !manifest.incrementalFiles().isEmpty()
                && disk.exists(markPath())
                && disk.readText(markPath()).startsWith(describeAofEnd(manifest));
    }

    /// The shard in a mark that is set.
    public String readShardId() throws IOException {
        var text = disk.readText(markPath());
        return text.substring(text.indexOf('\n') + 1);
    }

    private String describeAofEnd(Manifest manifest) throws IOException {
        var name = manifest.incrementalFiles().getLast().name();
        return name + " bytes=" + disk.size(config.aofDirectoryPath().resolve(name)) + "\n";
    }

    private Path markPath() {
        return config.aofDirectoryPath().resolve(config.aofFileName() + ".outdated");
    }
}
