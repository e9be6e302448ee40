package io.redpoll.sentinel.config;

import com.google.common.base.Ascii;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.ConfigLines;
import io.redpoll.node.config.SentinelDirectives;
import io.redpoll.node.config.Setting;
import io.redpoll.node.config.Settings;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.ControlState;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/// The settings that belong to one sentinel rather than to the group, and that commands can change: those of SENTINEL
/// CONFIG, the scripts, and `sentinel rename-command`. Safe for any thread.
public final class LocalSettings {
    private static final String LOGLEVEL = "loglevel";

    /// The limit for scripts and renamed commands together. They stay when their master is removed.
    private static final long SCRIPT_AND_RENAME_BYTES_MAX = HeapBudget.SCRIPTS.bytesMax() / 4;

    private static final Settings DECLARED_SETTINGS = new Settings();
    private static final Setting<Boolean> RESOLVE_HOSTNAMES = DECLARED_SETTINGS.yesNo("resolve-hostnames", false);
    private static final Setting<Boolean> ANNOUNCE_HOSTNAMES = DECLARED_SETTINGS.yesNo("announce-hostnames", false);
    static final Setting<String> ANNOUNCE_IP = DECLARED_SETTINGS.text("announce-ip", "");
    static final Setting<Integer> ANNOUNCE_PORT = DECLARED_SETTINGS.number("announce-port", 0, 0, 65_535);
    static final Setting<String> SENTINEL_USER = DECLARED_SETTINGS.text("sentinel-user", "");
    static final Setting<String> SENTINEL_PASS = DECLARED_SETTINGS.text("sentinel-pass", "");

    /// Only the file can set it.
    private static final Setting<Boolean> DENY_SCRIPTS_RECONFIG =
            DECLARED_SETTINGS.yesNo("deny-scripts-reconfig", true);

    private final Config currentValues;
    private final SentinelDirectives directives;
    private final SentinelRewrite configRewrite;
    private final Map<ScriptKey, String> scriptPaths = new ConcurrentHashMap<>();

    /// For each master, the new name of each renamed command, whose name is in upper case.
    private final Map<String, SortedMap<String, String>> commandRenamesByMaster = new ConcurrentHashMap<>();

    private record ScriptKey(String masterName, Script kind) {}

    /// @param lines the whole configuration of the process
    LocalSettings(ConfigLines lines, SentinelDirectives directives, SentinelRewrite configRewrite)
            throws ConfigFileException {
        var localSettingLines = lines.lines().stream()
                .filter(line -> line.directiveName().equals("sentinel")
                        && !line.arguments().isEmpty())
                .map(line -> new ConfigLines.Line(line.location(), line.text(), line.arguments()))
                .filter(line -> isLocalDirective(line.directiveName()))
                .toList();
        this.currentValues = Config.of(new ConfigLines(null, localSettingLines), DECLARED_SETTINGS);
        this.directives = directives;
        this.configRewrite = configRewrite;
    }

    /// @param name the word after `sentinel`, in lower case
    static boolean isLocalDirective(String name) {
        return DECLARED_SETTINGS.declaredSettings().stream()
                .anyMatch(setting -> setting.name().equals(name));
    }

    <T> T get(Setting<T> setting) {
        return currentValues.get(setting);
    }

    /// Whether clients get IP addresses instead of host names. Without `resolve-hostnames`, Redis refuses host names,
    /// and we pass them on.
    public boolean announcesIpAddresses() {
        return get(RESOLVE_HOSTNAMES) && !get(ANNOUNCE_HOSTNAMES);
    }

    /// The parameters of SENTINEL CONFIG with their values.
    public Map<String, String> configValuesByName() {
        var parameters = new LinkedHashMap<String, String>();
        DECLARED_SETTINGS
                .declaredSettings()
                .forEach(setting -> parameters.put(setting.name(), currentValues.valueAsText(setting.name())));
        parameters.remove(DENY_SCRIPTS_RECONFIG.name());
        parameters.put(LOGLEVEL, directives.config().valueAsText(LOGLEVEL));
        return parameters;
    }

    /// Changes all of these [parameters][#configValuesByName()], or none. The next rewrite of the file stores
    /// them.
    ///
    /// @throws ConfigException with the error text of SENTINEL CONFIG SET
    public synchronized void set(Map<String, String> changes) throws ConfigException {
        var previousValues = configValuesByName();
        for (var change : changes.entrySet()) {
            if (!trySet(change.getKey(), change.getValue())) {
                previousValues.forEach(this::trySet);
                throw new ConfigException(
                        "Invalid value '" + change.getValue() + "' to SENTINEL CONFIG SET '" + change.getKey() + "'");
            }
        }
        changes.forEach((name, value) -> configRewrite.setLine(
                name.equals(LOGLEVEL) ? List.of(name) : List.of("sentinel", name), List.of(value)));
    }

    private boolean trySet(String name, String value) {
        if (name.equals(ANNOUNCE_IP.name()) && !Peer.isValidAddress(new HostAndPort(value, 1))) {
            return false;
        }
        try {
            (name.equals(LOGLEVEL) ? directives.config() : currentValues)
                    .applyConfigSet(List.of(new Config.Assignment(name, value)));
            return true;
        } catch (ConfigException invalid) {
            return false;
        }
    }

    /// The name under which the nodes of a master know a command.
    ///
    /// @param command in upper case
    public String renamedCommandName(String masterName, String command) {
        return commandRenamesByMaster
                .getOrDefault(masterName, Collections.emptySortedMap())
                .getOrDefault(command, command);
    }

    /// Takes a renamed command from the configuration.
    void setCommandRename(String masterName, String command, String newName) {
        var newNamesByCommand = commandRenamesByMaster.computeIfAbsent(masterName, _ -> new ConcurrentSkipListMap<>());
        if (command.equalsIgnoreCase(newName)) {
            newNamesByCommand.remove(Ascii.toUpperCase(command));
        } else {
            newNamesByCommand.put(Ascii.toUpperCase(command), newName);
        }
        if (newNamesByCommand.isEmpty()) {
            commandRenamesByMaster.remove(masterName);
        }
    }

    /// Sets scripts that have passed [#requireScriptMayBeSet], and renames commands. The next rewrite of the file
    /// stores them.
    ///
    /// @param scriptPathsByKind an empty path removes a script
    /// @param newNamesByCommand a command's own name undoes its renaming
    /// @throws ConfigException if there is no room; nothing is changed then
    public synchronized void setScriptsAndRenames(
            String masterName, Map<Script, String> scriptPathsByKind, Map<String, String> newNamesByCommand)
            throws ConfigException {
        long addedBytes = renamedCommandBytes(masterName, newNamesByCommand);
        for (var path : scriptPathsByKind.values()) {
            addedBytes += path.isEmpty() ? 0 : estimateLineHeapBytes(masterName, path);
        }
        if (addedBytes > 0 && scriptAndRenameHeapBytes() + addedBytes > SCRIPT_AND_RENAME_BYTES_MAX) {
            throw new ConfigException("this sentinel has too many scripts and renamed commands");
        }
        scriptPathsByKind.forEach((kind, path) -> setScript(masterName, kind, path));
        if (!newNamesByCommand.isEmpty()) {
            newNamesByCommand.forEach((command, newName) -> setCommandRename(masterName, command, newName));
            configRewrite.setLines(
                    List.of("sentinel", "rename-command", masterName),
                    commandRenamesByMaster.getOrDefault(masterName, Collections.emptySortedMap()).entrySet().stream()
                            .map(entry -> List.of(entry.getKey(), entry.getValue()))
                            .toList());
        }
    }

    private long scriptAndRenameHeapBytes() {
        long bytes = 0;
        for (var masterRenames : commandRenamesByMaster.entrySet()) {
            bytes += renamedCommandBytes(masterRenames.getKey(), masterRenames.getValue());
        }
        for (var script : scriptPaths.entrySet()) {
            bytes += estimateLineHeapBytes(script.getKey().masterName(), script.getValue());
        }
        return bytes;
    }

    private static long renamedCommandBytes(String masterName, Map<String, String> newNamesByCommand) {
        return newNamesByCommand.entrySet().stream()
                .filter(name -> !name.getKey().equalsIgnoreCase(name.getValue()))
                .mapToLong(name -> estimateLineHeapBytes(masterName, name.getKey() + name.getValue()))
                .sum();
    }

    /// Estimates the heap for a line of the file, in which a character may take four.
    private static long estimateLineHeapBytes(String masterName, String valuesText) {
        return 256 + 4L * (masterName.length() + valuesText.length());
    }

    /// The path of a master's script, as it was configured. The scripts of `*` apply to masters that have none.
    public Optional<String> scriptPath(String masterName, Script kind) {
        return Optional.ofNullable(scriptPaths.get(new ScriptKey(masterName, kind)))
                .or(() -> Optional.ofNullable(scriptPaths.get(new ScriptKey(ControlState.ALL_SHARDS_NAME, kind))));
    }

    /// Takes a script from the configuration.
    void addScript(String masterName, Script kind, String path) throws ConfigException {
        requireExecutable(kind, path);
        scriptPaths.put(new ScriptKey(masterName, kind), path);
    }

    /// Checks whether SENTINEL SET may set this script.
    ///
    /// @param path empty to remove the script
    public void requireScriptMayBeSet(Script kind, String path) throws ConfigException {
        if (get(DENY_SCRIPTS_RECONFIG)) {
            throw new ConfigException("Reconfiguration of scripts path is denied for security reasons. Check the"
                    + " deny-scripts-reconfig configuration directive in your Sentinel configuration");
        }
        if (!path.isEmpty()) {
            requireExecutable(kind, path);
        }
    }

    private void requireExecutable(Script kind, String path) throws ConfigException {
        try {
            if (Files.isExecutable(directives.directory().resolve(path))) {
                return;
            }
        } catch (InvalidPathException e) {
            throw new ConfigException(kind.notExecutableMessage());
        }
        throw new ConfigException(kind.notExecutableMessage());
    }

    private void setScript(String masterName, Script kind, String path) {
        if (path.isEmpty()) {
            scriptPaths.remove(new ScriptKey(masterName, kind));
        } else {
            scriptPaths.put(new ScriptKey(masterName, kind), path);
        }
        configRewrite.setLine(
                List.of("sentinel", kind.directive(), masterName), path.isEmpty() ? List.of() : List.of(path));
    }
}
