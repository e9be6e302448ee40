package io.redpoll.node.security;

import io.redpoll.platform.file.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Finds the users that were edited in the `aclfile` or the `user` lines of a cluster's node since it last loaded them.
///
/// The cluster's users take precedence over a node's configuration, or else each restart would undo ACL SETUSER. But an
/// edit must take effect. So the node keeps the configured users in the file `users.loaded`, and compares them at the
/// start. A node without that file is new, and has no edits. Safe for any thread.
public final class ConfiguredUsers {
    private static final Logger LOG = Logger.getLogger(ConfiguredUsers.class.getName());
    private static final String FILE_NAME = "users.loaded";

    private final Path file;

    /// The users at the start, by name.
    private final Map<String, String> linesAtStart;

    private Map<String, String> configuredLines;

    /// The names of the users that were added, changed or removed, as long as the cluster does not have these edits.
    private volatile Set<String> editedNames = Set.of();

    /// @param directory belongs to this node alone
    /// @param users as the configuration describes them
    /// @param describesDefault whether `aclfile` or a line of the configuration describes the default user
    public ConfiguredUsers(Path directory, Users users, boolean describesDefault) throws IOException {
        file = directory.resolve(FILE_NAME);
        linesAtStart =
                indexByName(users.all().stream().map(AclUser::nameAndRules).toList());
        configuredLines = new TreeMap<>(linesAtStart);
        if (!describesDefault) {
            configuredLines.remove(Users.DEFAULT_USER_NAME);
        }
        if (!Files.exists(file)) {
            writeFile();
            return;
        }
        var loaded = indexByName(Files.readAllLines(file, StandardCharsets.ISO_8859_1));
        var names = new TreeSet<>(loaded.keySet());
        names.addAll(configuredLines.keySet());
        names.removeIf(name -> Objects.equals(loaded.get(name), configuredLines.get(name)));
        editedNames = names;
        if (!names.isEmpty()) {
            LOG.log(Level.INFO, "These users were edited in the configuration, and take effect now: {0}", names);
        }
    }

    private static Map<String, String> indexByName(List<String> lines) {
        var users = new TreeMap<String, String>();
        lines.forEach(line -> users.put(line.split(" ", 2)[0], line));
        return users;
    }

    Set<String> editedNames() {
        return editedNames;
    }

    /// Applies the edits to the lines of the cluster's users.
    List<String> applyEditsTo(List<String> lines) {
        var users = indexByName(lines);
        editedNames.forEach(name -> users.compute(name, (same, line) -> linesAtStart.get(name)));
        return List.copyOf(users.values());
    }

    /// Called when the cluster has the edits. Returns false if there were none.
    synchronized boolean clearEdits() {
        if (editedNames.isEmpty()) {
            return false;
        }
        editedNames = Set.of();
        saveOrWarn();
        return true;
    }

    /// Called when the configuration was loaded or written.
    synchronized void replaceConfiguredLines(List<String> lines) {
        configuredLines = indexByName(lines);
        if (editedNames.isEmpty()) {
            saveOrWarn();
        }
    }

    private void saveOrWarn() {
        try {
            writeFile();
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "Cannot write {0}: {1}. The next start applies the configured users to the cluster again",
                    new Object[] {file, e.getMessage()});
        }
    }

    private void writeFile() throws IOException {
        DurableFile.write(file, String.join("\n", configuredLines.values()).getBytes(StandardCharsets.ISO_8859_1));
    }
}
