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

    private final Path loadedUsersFile;

    /// The users at the start, by name.
    private final Map<String, String> aclLinesAtStartByName;

    private Map<String, String> configuredAclLinesByName;

    /// The names of the users that were added, changed or removed, as long as the cluster does not have these edits.
    private volatile Set<String> locallyEditedUserNames = Set.of();

    /// @param directory belongs to this node alone
    /// @param users as the configuration describes them
    /// @param isDefaultUserConfigured whether `aclfile` or a line of the configuration describes the default user
    public ConfiguredUsers(Path directory, Users users, boolean isDefaultUserConfigured) throws IOException {
        loadedUsersFile = directory.resolve(FILE_NAME);
        aclLinesAtStartByName =
                indexByName(users.all().stream().map(AclUser::nameAndRules).toList());
        configuredAclLinesByName = new TreeMap<>(aclLinesAtStartByName);
        if (!isDefaultUserConfigured) {
            configuredAclLinesByName.remove(Users.DEFAULT_USER_NAME);
        }
        if (!Files.exists(loadedUsersFile)) {
            writeFile();
            return;
        }
        var linesOfLastStart = indexByName(Files.readAllLines(loadedUsersFile, StandardCharsets.ISO_8859_1));
        var names = new TreeSet<>(linesOfLastStart.keySet());
        names.addAll(configuredAclLinesByName.keySet());
        names.removeIf(name -> Objects.equals(linesOfLastStart.get(name), configuredAclLinesByName.get(name)));
        locallyEditedUserNames = names;
        if (!names.isEmpty()) {
            LOG.log(Level.INFO, "These users were edited in the configuration, and take effect now: {0}", names);
        }
    }

    private static Map<String, String> indexByName(List<String> lines) {
        var linesByName = new TreeMap<String, String>();
        lines.forEach(line -> linesByName.put(line.split(" ", 2)[0], line));
        return linesByName;
    }

    Set<String> locallyEditedUserNames() {
        return locallyEditedUserNames;
    }

    /// Applies the edits to the lines of the cluster's users.
    List<String> applyLocalEditsTo(List<String> lines) {
        var linesByName = indexByName(lines);
        locallyEditedUserNames.forEach(
                name -> linesByName.compute(name, (same, line) -> aclLinesAtStartByName.get(name)));
        return List.copyOf(linesByName.values());
    }

    /// Called when the cluster has the edits. Returns false if there were none.
    synchronized boolean clearLocalEdits() {
        if (locallyEditedUserNames.isEmpty()) {
            return false;
        }
        locallyEditedUserNames = Set.of();
        saveOrWarn();
        return true;
    }

    /// Called when the configuration was loaded or written.
    synchronized void replaceConfiguredLines(List<String> lines) {
        configuredAclLinesByName = indexByName(lines);
        if (locallyEditedUserNames.isEmpty()) {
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
                    new Object[] {loadedUsersFile, e.getMessage()});
        }
    }

    private void writeFile() throws IOException {
        DurableFile.write(
                loadedUsersFile,
                String.join("\n", configuredAclLinesByName.values()).getBytes(StandardCharsets.ISO_8859_1));
    }
}
