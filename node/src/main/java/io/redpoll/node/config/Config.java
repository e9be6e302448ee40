package io.redpoll.node.config;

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
import org.jspecify.annotations.Nullable;

/// The values of all directives: read at the start, shown and changed by CONFIG while the process runs.
///
/// A package does not keep this object: it [follows][#subscribe] the record of its own settings and is notified when
/// that changes. Reads are of an immutable snapshot and need no lock; changes are made one at a time.
public final class Config {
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
    private static final Set<String> REDIS_SECRET_DIRECTIVES =
            Set.of("requirepass", "masterauth", "masteruser", "tls-key-file-pass", "tls-client-key-file-pass");

    /// The most characters in all values that CONFIG SET can change. Writing and reading the file takes many times
    /// as much heap.
    private static final int MUTABLE_VALUES_LENGTH_MAX = 128 << 10;

    private final Map<String, Setting<?>> settingsByName = new HashMap<>();
    private final List<Setting<?>> settings = new ArrayList<>();
    private final @Nullable Path file;
    private final List<String> ignoredDirectives = new ArrayList<>();
    private final Set<Setting<?>> settingsFromOutsideFile = new HashSet<>();
    private final List<Listener<?>> listeners = new ArrayList<>();
    private volatile Map<Setting<?>, Object> values;
    private ConfigRewrite.@Nullable NextStart restartConfigReader;
    private final List<Runnable> beforeRewriteTasks = new ArrayList<>();
    private final List<RewriteTask> rewriteChecks = new ArrayList<>();
    private final List<RewriteTask> afterRewriteTasks = new ArrayList<>();

    /// Applies changed settings. If that fails, for instance because a port is in use, the whole CONFIG SET is undone.
    @FunctionalInterface
    public interface Applier<R> {
        void apply(R settings) throws ConfigException;

        /// Reverts the last [#apply], because a later part of its CONFIG SET has failed.
        default void undo(R former) throws ConfigException {
            apply(former);
        }
    }

    /// A task that fails the rewrite if it throws. It gets the configuration of the next start: the new file with its
    /// includes, the environment and the command line.
    @FunctionalInterface
    public interface RewriteTask {
        void run(Config next) throws ConfigException, IOException;
    }

    /// A directive with the value that it should get.
    public record Assignment(String name, String value) {}

    private Config(@Nullable Path file, List<Settings> settingGroups) {
        var initial = new HashMap<Setting<?>, Object>();
        var all = new ArrayList<>(settingGroups);
        all.add(OWN_SETTINGS);
        for (var area : all) {
            for (var setting : area.declaredSettings()) {
                settings.add(setting);
                initial.put(setting, Objects.requireNonNull(setting.defaultValue()));
                for (var name : setting.namesWithAliases().keySet()) {
                    if (settingsByName.put(name, setting) != null) {
                        throw new IllegalArgumentException("the directive " + name + " is declared twice");
                    }
                }
            }
        }
        this.file = file;
        this.values = Map.copyOf(initial);
    }

    /// All defaults.
    public static Config defaults(Settings... settingGroups) {
        return new Config(null, List.of(settingGroups));
    }

    /// Parses the lines of a configuration file and a command line.
    ///
    /// @throws ConfigFileException at the first line that is wrong
    public static Config of(ConfigLines lines, Settings... settingGroups) throws ConfigFileException {
        var config = new Config(lines.file(), List.of(settingGroups));
        var found = new HashMap<>(config.values);
        Set<Setting<?>> seen = new LinkedHashSet<>();
        for (var line : lines.lines()) {
            var setting = config.settingsByName.get(line.name());
            if (setting == null) {
                if (Arrays.stream(settingGroups).noneMatch(area -> area.isIgnoredInFiles(line.name()))) {
                    throw line.invalidLineError("Bad directive or wrong number of arguments");
                }
                config.ignoredDirectives.add(line.name());
                continue;
            }
            if (!lines.isInMainFile(line)) {
                config.settingsFromOutsideFile.add(setting);
            }
            try {
                config.applyLine(setting, line.arguments(), seen.add(setting), found);
            } catch (ConfigException e) {
                throw line.invalidLineError(e.reason());
            }
        }
        config.values = Map.copyOf(found);
        // Stock configuration files set many directives to their defaults. These need no warning.
        seen.stream()
                .filter(setting -> setting.hasNoEffect() && !config.isAtDefault(setting))
                .map(Setting::name)
                .forEach(config.ignoredDirectives::add);
        return config;
    }

    private <T> void applyLine(Setting<T> setting, List<String> words, boolean isFirst, Map<Setting<?>, Object> into)
            throws ConfigException {
        into.put(setting, Objects.requireNonNull(setting.valueAfterLine(valueIn(setting, into), words, isFirst)));
    }

    @SuppressWarnings("unchecked") // the value was created by this setting's own type
    private static <T> T valueIn(Setting<T> setting, Map<Setting<?>, Object> from) {
        var value = from.get(setting);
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
        return valueIn(setting, values);
    }

    /// The directives in the file or on the command line that have no effect here and are not set to their default. For
    /// the log.
    public List<String> ignoredDirectives() {
        return List.copyOf(ignoredDirectives);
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
    public @Nullable Path file() {
        return file;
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
        var next = new HashMap<>(values);
        next.put(setting, Objects.requireNonNull(value));
        values = Map.copyOf(next);
        listeners.forEach(listener -> listener.refreshWithoutApplying(this));
    }

    /// Adds the directives whose name matches, with their values as CONFIG GET shows them.
    ///
    /// @param pattern an exact name or a glob, ignoring case. An exact name is returned as it is spelled in the
    ///     pattern. A glob does not match secret directives that Redis does not have
    /// @param into should ignore case, so that a name keeps its first spelling, as in Redis
    public void collectMatching(Slice pattern, SortedMap<String, String> into) {
        var now = values;
        var exact = pattern.toString();
        var setting = settingsByName.get(Setting.normalizeName(exact));
        if (setting != null && !setting.isOnlyInFile()) {
            into.computeIfAbsent(exact, _ -> formatValue(setting, now));
            return;
        }
        for (var candidate : settings) {
            if (candidate.isHidden()) {
                continue;
            }
            candidate.namesWithAliases().forEach((name, bytes) -> {
                boolean isUnknownSecret = SECRET_DIRECTIVES.contains(name) && !REDIS_SECRET_DIRECTIVES.contains(name);
                if (!isUnknownSecret && Glob.matches(pattern, bytes, true)) {
                    into.computeIfAbsent(name, _ -> formatValue(candidate, now));
                }
            });
        }
    }

    private static <T> String formatValue(Setting<T> setting, Map<Setting<?>, Object> from) {
        return setting.format(valueIn(setting, from));
    }

    /// The value of one directive, as CONFIG GET shows it; empty for an unknown name.
    public String valueAsText(String name) {
        var setting = settingsByName.get(name);
        return setting == null ? "" : formatValue(setting, values);
    }

    /// Changes all of the directives, or none.
    ///
    /// @throws ConfigException with the whole text of CONFIG SET's error, except for the error code
    public synchronized void set(Collection<Assignment> assignments) throws ConfigException {
        Map<Setting<?>, Assignment> wanted = new LinkedHashMap<>();
        for (var assignment : assignments) {
            validateAndAdd(assignment, wanted);
        }
        var before = values;
        var after = new HashMap<>(before);
        for (var entry : wanted.entrySet()) {
            var assignment = entry.getValue();
            try {
                putNewValue(entry.getKey(), assignment.value, after);
            } catch (ConfigException e) {
                throw setFailedError(assignment.name, e.reason());
            }
        }
        if (mutableValuesLength(after) > Math.max(MUTABLE_VALUES_LENGTH_MAX, mutableValuesLength(before))) {
            throw setFailedError(
                    assignments.iterator().next().name, "the values of all directives together are too long");
        }
        values = Map.copyOf(after);
        int notified = 0;
        try {
            for (; notified < listeners.size(); notified++) {
                listeners.get(notified).update(this);
            }
        } catch (ConfigException e) {
            values = before;
            rollBackListeners(notified);
            throw setFailedError(directiveThatCaused(e, assignments), e.reason());
        } catch (RuntimeException | StackOverflowError bug) {
            values = before;
            rollBackListeners(notified);
            throw bug;
        }
    }

    private long mutableValuesLength(Map<Setting<?>, Object> from) {
        return settings.stream()
                .filter(setting -> !setting.isImmutable())
                .mapToLong(setting -> formatValue(setting, from).length())
                .sum();
    }

    private void validateAndAdd(Assignment assignment, Map<Setting<?>, Assignment> into) throws ConfigException {
        var setting = settingsByName.get(Setting.normalizeName(assignment.name));
        if (setting == null) {
            throw new ConfigException(
                    "Unknown option or number of arguments for CONFIG SET - '" + assignment.name + "'");
        }
        var refusal = reasonToRefuseSet(setting, assignment.value);
        if (refusal != null) {
            throw setFailedError(assignment.name, refusal);
        }
        if (into.put(setting, assignment) != null) {
            throw setFailedError(assignment.name, "duplicate parameter");
        }
    }

    private <T> @Nullable String reasonToRefuseSet(Setting<T> setting, String value) {
        if (!setting.isSettableTo(get(setting), value)) {
            return "can't set immutable config";
        }
        return get(ENABLE_PROTECTED_CONFIGS) ? null : setting.protectionError(get(setting), value);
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
        if (file == null || restartConfigReader == null) {
            throw new ConfigException("The server is running without a config file");
        }
        beforeRewriteTasks.forEach(Runnable::run);
        var rewrite = ConfigRewrite.prepare(file, this, restartConfigReader);
        for (var check : rewriteChecks) {
            check.run(rewrite.configAfterRestart());
        }
        ConfigRewrite.replaceFile(file, rewrite.lines());
        for (var task : afterRewriteTasks) {
            task.run(rewrite.configAfterRestart());
        }
    }

    @Nullable
    Setting<?> find(String name) {
        return settingsByName.get(Setting.normalizeName(name));
    }

    List<Setting<?>> settings() {
        return settings;
    }

    private static final class Listener<R> {
        private final Function<Config, R> readSettings;
        private final Applier<R> applier;
        private R lastSettings;

        Listener(Function<Config, R> readSettings, Applier<R> applier, R lastSettings) {
            this.readSettings = readSettings;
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
            var next = readSettings.apply(config);
            if (!next.equals(lastSettings)) {
                action.apply(next);
                lastSettings = next;
            }
        }

        void refreshWithoutApplying(Config config) {
            lastSettings = readSettings.apply(config);
        }
    }
}
