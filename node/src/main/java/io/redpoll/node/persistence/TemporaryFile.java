package io.redpoll.node.persistence;

import io.redpoll.node.journal.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;

/// Temporary files in `dir`. Their names contain the process id, as in Redis, because several servers may use one
/// directory.
final class TemporaryFile {
    private static final Logger LOG = Logger.getLogger(TemporaryFile.class.getName());
    private static final long PID = ProcessHandle.current().pid();
    private static final Pattern NAME_PATTERN = Pattern.compile("temp-(?:[a-z-]+-)?(\\d{1,18})\\.(?:rdb|aof)");

    private TemporaryFile() {}

    /// @param fileNamePrefix lower-case words with a hyphen after each; may be empty
    /// @param extension `rdb` or `aof`
    static Path tempPathIn(Path directory, String fileNamePrefix, String extension) {
        return directory.resolve("temp-" + fileNamePrefix + PID + "." + extension);
    }

    /// Deletes the temporary files that killed processes left behind. Called before this process creates any.
    static void deleteLeftoverFiles(Disk disk, Path directory) throws IOException {
        for (var name : disk.list(directory)) {
            var matcher = NAME_PATTERN.matcher(name);
            if (matcher.matches() && isOwnOrDeadProcess(Long.parseLong(matcher.group(1)))) {
                disk.delete(directory.resolve(name));
                LOG.log(Level.INFO, "Deleted {0}, which a killed process had left behind", name);
            }
        }
    }

    private static boolean isOwnOrDeadProcess(long pid) {
        return pid == PID || ProcessHandle.of(pid).isEmpty();
    }
}
