package io.redpoll.node.config;

import com.google.common.base.Ascii;
import io.redpoll.platform.bytes.Glob;
import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The values of all directives: read at the start, shown and changed by CONFIG while the process runs.
///
/// A package does not keep this object: it [follows][#subscribe] the record of its own settings and is notified when
/// that changes. Reads are of an immutable snapshot and need no lock; changes are made one at a time.
public final class Config {
    private static final Logger LOG = Logger.getLogger(Config.class.getName());

    private static final Settings OWN_SETTINGS = new Settings();
    private static final Setting<Boolean> ENABLE_PROTECTED_CONFIGS =
            OWN_SETTINGS.yesNo("enable-protected-configs", false).immutable();

    private static final Set<String> SECRET_DIRECTIVES = Set.of(
            "requirepass",
            "second-password",
            "masterauth",
            "primaryauth",
            "masteruser",
            "primaryuser",
            "cluster-secret",
            "second-cluster-secret",
            "metrics-password",
            "tls-key-file-pass",
            "tls-client-key-file-pass");

    /// Secrets that Redis has, too. Tools that store the reply to `CONFIG GET *` know these names and leave them out.
    private static final Set<String> SECRET_DIRECTIVES_KNOWN_TO_REDIS =
            Set.of("requirepass", "masterauth", "masteruser", "tls-key-file-pass", "tls-client-key-file-pass");

    /// The most characters in all values that CONFIG SET can change. Writing and reading the file takes many times
    /// as much heap.
    private static final int TOTAL_MUTABLE_VALUE_CHARS_MAX = 128 << 10;

    private final Map<String, Setting<?>> settingsByName = new HashMap<>();
    private final List<Setting<?>> settings = new ArrayList<>();
    private final @Nullable Path configFile;
    private final List<String> ignoredDirectives = new ArrayList<>();
    private final Set<Setting<?>> settingsFromOutsideFile = new HashSet<>();
    private final List<Listener<?>> listeners = new ArrayList<>();
    private volatile Map<Setting<?>, Object> valueBySetting;
    private ConfigRewrite.@Nullable NextStart restartConfigReader;
    private final List<Runnable> beforeRewriteTasks = new ArrayList<>();
    private final List<RewriteTask> rewriteChecks = new ArrayList<>();
    private final List<RewriteTask> afterRewriteTasks = new ArrayList<>();

    /// Applies changed settings. If that fails, for instance because a port is in use, the whole CONFIG SET is undone.
    @FunctionalInterface
    public interface Applier<R> {
        void apply(R settings) throws ConfigException;

        /// Reverts the last [#apply], because a later part of its CONFIG SET has failed.
        default void undo(R formerSettings) throws ConfigException {
            apply(formerSettings);
        }
    }

    /// A task that fails the rewrite if it throws. It gets the configuration of the next start: the new file with its
    /// includes, the environment and the command line.
    @FunctionalInterface
    public interface RewriteTask {
        void run(Config configAfterRestart) throws ConfigException, IOException;
    }

    /// A directive with the value that it should get.
    public record Assignment(String name, String value) {}

    private Config(@Nullable Path configFile, List<Settings> settingGroups) {
        var defaultValues = new HashMap<Setting<?>, Object>();
        var allGroups = new ArrayList<>(settingGroups);
        allGroups.add(OWN_SETTINGS);
        for (var settingGroup : allGroups) {
            for (var setting : settingGroup.declaredSettings()) {
                settings.add(setting);
                defaultValues.put(setting, Objects.requireNonNull(setting.defaultValue()));
                for (var name : setting.sliceByNameOrAlias().keySet()) {
                    if (settingsByName.put(name, setting) != null) {
                        throw new IllegalArgumentException("the directive " + name + " is declared twice");
                    }
                }
            }
        }
        this.configFile = configFile;
        this.valueBySetting = Map.copyOf(defaultValues);
    }

    /// All defaults.
    public static Config defaults(Settings... settingGroups) {
        return new Config(null, List.of(settingGroups));
    }

    /// Parses the lines of a configuration file and a command line.
    ///
    /// @throws ConfigFileException at the first line that is wrong
    public static Config of(ConfigLines lines, Settings... settingGroups) throws ConfigFileException {
        var config = new Config(lines.mainFile(), List.of(settingGroups));
        var parsedValues = new HashMap<>(config.valueBySetting);
        Set<Setting<?>> settingsSeenInLines = new LinkedHashSet<>();
        for (var line : lines.lines()) {
            var setting = config.settingsByName.get(line.directiveName());
            if (setting == null) {
                if (Arrays.stream(settingGroups).noneMatch(area -> area.isIgnoredInFiles(line.directiveName()))) {
                    throw line.invalidLineError("Bad directive or wrong number of arguments");
                }
                config.ignoredDirectives.add(line.directiveName());
                continue;
            }
            if (!lines.isInMainFile(line)) {
                config.settingsFromOutsideFile.add(setting);
            }
            try {
                config.applyLine(setting, line.arguments(), settingsSeenInLines.add(setting), parsedValues);
            } catch (ConfigException e) {
                throw line.invalidLineError(e.reason());
            }
        }
        config.valueBySetting = Map.copyOf(parsedValues);
        // Stock configuration files set many directives to their defaults. These need no warning.
        settingsSeenInLines.stream()
                .filter(setting -> setting.hasNoEffect() && !config.isAtDefault(setting))
                .map(Setting::name)
                .forEach(config.ignoredDirectives::add);
        return config;
    }

    private <T> void applyLine(
            Setting<T> setting, List<String> words, boolean isFirstLine, Map<Setting<?>, Object> parsedValues)
            throws ConfigException {
        parsedValues.put(
                setting,
                Objects.requireNonNull(setting.valueAfterLine(valueIn(setting, parsedValues), words, isFirstLine)));
    }

    @SuppressWarnings("unchecked") // the value was created by this setting's own type
    private static <T> T valueIn(Setting<T> setting, Map<Setting<?>, Object> settingValues) {
        var value = settingValues.get(setting);
        if (value == null) {
            throw new IllegalArgumentException(setting + " is not a directive of this process");
        }
        return (T) value;
    }

    private <T> boolean isAtDefault(Setting<T> setting) {
        return get(setting).equals(setting.defaultValue());
    }

    /// The current value.
    public <T> T get(Setting<T> setting) {
        return valueIn(setting, valueBySetting);
    }

    /// The directives in the file or on the command line that have no effect here and are not set to their default. For
    /// the log.
    public List<String> ignoredDirectives() {
        return List.copyOf(ignoredDirectives);
    }

    /// Logs that a directive was set in vain.
    public static void warnOfIgnoredDirective(String name) {
        LOG.warning("The directive " + name + " has no effect here");
    }

    /// Whether the value of a directive is secret.
    ///
    /// @param name in any case
    public static boolean isSecret(String name) {
        return SECRET_DIRECTIVES.contains(Setting.normalizeName(name));
    }

    /// Whether the command line, the environment or an included file has this directive. It may then have another
    /// value at the next start than [#rewrite()] has written.
    boolean isSetOutsideFile(Setting<?> setting) {
        return settingsFromOutsideFile.contains(setting);
    }

    /// The file that [#rewrite()] would write, or null.
    public @Nullable Path configFile() {
        return configFile;
    }

    /// Creates the record of a package's settings, and calls a listener each time that it changes.
    ///
    /// @param readSettings creates the record from the values
    /// @param applier called by the thread that changes the values, under this object's lock
    /// @return the current record; `applier` is not called for it
    public synchronized <R> R subscribe(Function<Config, R> readSettings, Applier<R> applier) {
        var listener = new Listener<>(readSettings, applier, readSettings.apply(this));
        listeners.add(listener);
        return listener.lastSettings;
    }

    /// Removes all listeners and tasks, so that the parts of a server that has been closed can be collected.
    public synchronized void removeListeners() {
        listeners.clear();
        beforeRewriteTasks.clear();
        rewriteChecks.clear();
        afterRewriteTasks.clear();
    }

    /// Stores a value that another command has already applied, such as REPLICAOF. No listener is called.
    public synchronized <T> void setWithoutNotifying(Setting<T> setting, T value) {
        var newValues = new HashMap<>(valueBySetting);
        newValues.put(setting, Objects.requireNonNull(value));
        valueBySetting = Map.copyOf(newValues);
        listeners.forEach(listener -> listener.refreshWithoutApplying(this));
    }

    /// Adds the directives whose name matches, with their values as CONFIG GET shows them.
    ///
    /// @param pattern an exact name or a glob, ignoring case. An exact name is returned as it is spelled in the
    ///     pattern. A glob does not match secret directives that Redis does not have
    /// @param valueByName should ignore case, so that a name keeps its first spelling, as in Redis
    public void collectMatching(Slice pattern, SortedMap<String, String> valueByName) {
        var currentValues = valueBySetting;
        var exactName = pattern.toString();
        var setting = settingsByName.get(Setting.normalizeName(exactName));
        if (setting != null && !setting.isOnlyInFile()) {
            valueByName.computeIfAbsent(exactName, _ -> formatValue(setting, currentValues));
            return;
        }
        for (var candidate : settings) {
            if (candidate.isHidden()) {
                continue;
            }
            candidate.sliceByNameOrAlias().forEach((name, bytes) -> {
                boolean isSecretUnknownToRedis =
                        SECRET_DIRECTIVES.contains(name) && !SECRET_DIRECTIVES_KNOWN_TO_REDIS.contains(name);
                if (!isSecretUnknownToRedis && Glob.matches(pattern, bytes, true)) {
                    valueByName.computeIfAbsent(name, _ -> formatValue(candidate, currentValues));
                }
            });
        }
    }

    private static <T> String formatValue(Setting<T> setting, Map<Setting<?>, Object> settingValues) {
        return setting.format(valueIn(setting, settingValues));
    }

    /// The value of one directive, as CONFIG GET shows it; empty for an unknown name.
    public String valueAsText(String name) {
        var setting = settingsByName.get(name);
        return setting == null ? "" : formatValue(setting, valueBySetting);
    }

    /// Changes all of the directives, or none.
    ///
    /// @throws ConfigException with the whole text of CONFIG SET's error, except for the error code
    public synchronized void applyConfigSet(Collection<Assignment> assignments) throws ConfigException {
        Map<Setting<?>, Assignment> assignmentBySetting = new LinkedHashMap<>();
        for (var assignment : assignments) {
            validateAndAdd(assignment, assignmentBySetting);
        }
        var oldValues = valueBySetting;
        var newValues = new HashMap<>(oldValues);
        for (var entry : assignmentBySetting.entrySet()) {
            var assignment = entry.getValue();
            try {
                putNewValue(entry.getKey(), assignment.value, newValues);
            } catch (ConfigException e) {
                throw setFailedError(Ascii.toLowerCase(assignment.name), e.reason());
            }
        }
        if (mutableValuesLength(newValues) > Math.max(TOTAL_MUTABLE_VALUE_CHARS_MAX, mutableValuesLength(oldValues))) {
            throw setFailedError(
                    assignments.iterator().next().name, "the values of all directives together are too long");
        }
        valueBySetting = Map.copyOf(newValues);
        int notifiedCount = 0;
        try {
            for (; notifiedCount < listeners.size(); notifiedCount++) {
                listeners.get(notifiedCount).update(this);
            }
        } catch (ConfigException e) {
            valueBySetting = oldValues;
            rollBackListeners(notifiedCount);
            throw setFailedError(directiveThatCaused(e, assignments), e.reason());
        } catch (RuntimeException | StackOverflowError bug) {
            valueBySetting = oldValues;
            rollBackListeners(notifiedCount);
            throw bug;
        }
        assignmentBySetting.keySet().stream()
                .filter(Setting::hasNoEffect)
                .map(Setting::name)
                .forEach(Config::warnOfIgnoredDirective);
    }

    private long mutableValuesLength(Map<Setting<?>, Object> settingValues) {
        return settings.stream()
                .filter(setting -> !setting.isImmutable())
                .mapToLong(setting -> formatValue(setting, settingValues).length())
                .sum();
    }

    private void validateAndAdd(Assignment assignment, Map<Setting<?>, Assignment> assignmentBySetting)
            throws ConfigException {
        var setting = settingsByName.get(Setting.normalizeName(assignment.name));
        if (setting == null) {
            throw new ConfigException(
                    "Unknown option or number of arguments for CONFIG SET - '" + assignment.name + "'");
        }
        var refusal = reasonToRefuseSet(setting, assignment.value);
        if (refusal != null) {
            throw setFailedError(assignment.name, refusal);
        }
        if (assignmentBySetting.put(setting, assignment) != null) {
            throw setFailedError(assignment.name, "duplicate parameter");
        }
    }

    private <T> @Nullable String reasonToRefuseSet(Setting<T> setting, String value) {
        if (!setting.isSettableTo(get(setting), value)) {
            return "can't set immutable config";
        }
        return get(ENABLE_PROTECTED_CONFIGS) ? null : setting.errorIfProtectedChange(get(setting), value);
    }

    private static <T> void putNewValue(Setting<T> setting, String value, Map<Setting<?>, Object> values)
            throws ConfigException {
        values.put(setting, Objects.requireNonNull(setting.valueAfterConfigSet(valueIn(setting, values), value)));
    }

    private static ConfigException setFailedError(String name, String reason) {
        return new ConfigException("CONFIG SET failed (possibly related to argument '" + name + "') - " + reason);
    }

    private static String directiveThatCaused(ConfigException error, Collection<Assignment> assignments) {
        return assignments.stream()
                .map(Assignment::name)
                .filter(name -> Setting.normalizeName(name).equals(error.directive()))
                .findFirst()
                .orElse(assignments.iterator().next().name);
    }

    /// Calls the listeners up to and including `lastIndex` again, with their old record.
    private void rollBackListeners(int lastIndex) {
        for (int i = lastIndex; i >= 0; i--) {
            try {
                listeners.get(i).undo(this);
            } catch (ConfigException e) {
                throw new IllegalStateException("the former settings are refused: " + e.reason(), e);
            }
        }
    }

    synchronized void setRestartConfigReader(ConfigRewrite.NextStart reader) {
        restartConfigReader = reader;
    }

    /// Adds a task that runs before each [#rewrite()]. It may [note][#setWithoutNotifying] settings.
    public synchronized void addBeforeRewriteTask(Runnable task) {
        beforeRewriteTasks.add(task);
    }

    /// Adds a task that prevents a [#rewrite()] by throwing.
    public synchronized void addRewriteCheck(RewriteTask check) {
        rewriteChecks.add(check);
    }

    /// Adds a task that runs after each successful [#rewrite()], under this object's lock.
    public synchronized void addAfterRewriteTask(RewriteTask task) {
        afterRewriteTasks.add(task);
    }

    /// Writes the values into the configuration file, keeping its comments and its order.
    ///
    /// @throws ConfigException if the process has no file, or would not start with the new one
    public synchronized void rewrite() throws ConfigException, IOException {
        if (configFile == null || restartConfigReader == null) {
            throw new ConfigException("The server is running without a config file");
        }
        beforeRewriteTasks.forEach(Runnable::run);
        var rewrite = ConfigRewrite.prepare(configFile, this, restartConfigReader);
        for (var check : rewriteChecks) {
            check.run(rewrite.configAfterRestart());
        }
        ConfigRewrite.replaceFile(configFile, rewrite.lines());
        for (var task : afterRewriteTasks) {
            task.run(rewrite.configAfterRestart());
        }
    }

    @Nullable
    Setting<?> findSetting(String name) {
        return settingsByName.get(Setting.normalizeName(name));
    }

    List<Setting<?>> settings() {
        return settings;
    }

    private static final class Listener<R> {
        private final Function<Config, R> settingsReader;
        private final Applier<R> applier;
        private R lastSettings;

        Listener(Function<Config, R> settingsReader, Applier<R> applier, R lastSettings) {
            this.settingsReader = settingsReader;
            this.applier = applier;
            this.lastSettings = lastSettings;
        }

        void update(Config config) throws ConfigException {
            applyIfChanged(config, applier);
        }

        void undo(Config config) throws ConfigException {
            applyIfChanged(config, former -> applier.undo(former));
        }

        private void applyIfChanged(Config config, Applier<R> action) throws ConfigException {
            var newSettings = settingsReader.apply(config);
            if (!newSettings.equals(lastSettings)) {
                action.apply(newSettings);
                lastSettings = newSettings;
            }
        }

        void refreshWithoutApplying(Config config) {
            lastSettings = settingsReader.apply(config);
        }
    }
}
