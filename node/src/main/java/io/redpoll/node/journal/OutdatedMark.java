package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/// A file that says that the node has run without its log, so that any number of writes may be missing there.
///
/// It has the name and length of the last increment. So the next record or rewrite ends its effect.
public record OutdatedMark(JournalConfig config, Disk disk) {
    /// Marks the log as it is now, if there is one. No writer may be using it.
    public void set() throws IOException {
        var manifest = Manifest.read(disk, config.path(), config.appendFile());
        if (!manifest.increments().isEmpty() && !isSet(manifest)) {
            disk.replace(path(), endOf(manifest));
        }
    }

    boolean isSet(Manifest manifest) throws IOException {
        if (manifest.increments().isEmpty() || !disk.exists(path())) {
            return false;
        }
        try (var arena = Arena.ofConfined()) {
            var text = new String(disk.map(path(), arena).toArray(ValueLayout.JAVA_BYTE), StandardCharsets.UTF_8);
            return text.equals(endOf(manifest));
        }
    }

    private String endOf(Manifest manifest) throws IOException {
        var name = manifest.increments().getLast().name();
        return name + " bytes=" + disk.size(config.path().resolve(name)) + "\n";
    }

    private Path path() {
        return config.path().resolve(config.appendFile() + ".outdated");
    }
}
