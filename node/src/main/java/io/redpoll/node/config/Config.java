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
/// A package does not keep this object: it [follows][#follow] the record of its own settings and is notified when that
/// changes. Reads are of an immutable snapshot and need no lock; changes are made one at a time.
public final class Config {
    private static final Settings OWN = new Settings();
    private static final Setting<Boolean> ENABLE_PROTECTED_CONFIGS =
            OWN.yesNo("enable-protected-configs", false).fixed();

    private static final Set<String> SECRETS = Set.of(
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
    private static final Set<String> KNOWN_SECRETS =
            Set.of("requirepass", "masterauth", "masteruser", "tls-key-file-pass", "tls-client-key-file-pass");

    /// The most characters in all values that CONFIG SET can change. Writing and reading the file takes many times
    /// as much heap.
    private static final int CHANGEABLE_LENGTH_MAX = 128 << 10;

    private final Map<String, Setting<?>> byName = new HashMap<>();
    private final List<Setting<?>> settings = new ArrayList<>();
    private final @Nullable Path file;
    private final List<String> withoutEffect = new ArrayList<>();
    private final Set<Setting<?>> setOutsideFile = new HashSet<>();
    private final List<Listener<?>> listeners = new ArrayList<>();
    private volatile Map<Setting<?>, Object> values;
    private ConfigRewrite.@Nullable NextStart nextStart;
    private final List<Runnable> beforeRewrite = new ArrayList<>();
    private final List<RewriteTask> rewriteChecks = new ArrayList<>();
    private final List<RewriteTask> afterRewrite = new ArrayList<>();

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

    private Config(@Nullable Path file, List<Settings> areas) {
        var initial = new HashMap<Setting<?>, Object>();
        var all = new ArrayList<>(areas);
        all.add(OWN);
        for (var area : all) {
            for (var setting : area.declared()) {
                settings.add(setting);
                initial.put(setting, Objects.requireNonNull(setting.initial()));
                for (var name : setting.names().keySet()) {
                    if (byName.put(name, setting) != null) {
                        throw new IllegalArgumentException("the directive " + name + " is declared twice");
                    }
                }
            }
        }
        this.file = file;
        this.values = Map.copyOf(initial);
    }

    /// All defaults.
    public static Config defaults(Settings... areas) {
        return new Config(null, List.of(areas));
    }

    /// Parses the lines of a configuration file and a command line.
    ///
    /// @throws ConfigFileException at the first line that is wrong
    public static Config of(ConfigLines lines, Settings... areas) throws ConfigFileException {
        var config = new Config(lines.file(), List.of(areas));
        var found = new HashMap<>(config.values);
        Set<Setting<?>> seen = new LinkedHashSet<>();
        for (var line : lines.lines()) {
            var setting = config.byName.get(line.name());
            if (setting == null) {
                if (Arrays.stream(areas).noneMatch(area -> area.skips(line.name()))) {
                    throw line.wrong("Bad directive or wrong number of arguments");
                }
                config.withoutEffect.add(line.name());
                continue;
            }
            if (!lines.isInMainFile(line)) {
                config.setOutsideFile.add(setting);
            }
            try {
                config.read(setting, line.arguments(), seen.add(setting), found);
            } catch (ConfigException e) {
                throw line.wrong(e.reason());
            }
        }
        config.values = Map.copyOf(found);
        // Stock configuration files set many directives to their defaults. These need no warning.
        seen.stream()
                .filter(setting -> setting.isWithoutEffect() && !config.hasDefault(setting))
                .map(Setting::name)
                .forEach(config.withoutEffect::add);
        return config;
    }

    private <T> void read(Setting<T> setting, List<String> words, boolean isFirst, Map<Setting<?>, Object> into)
            throws ConfigException {
        into.put(setting, Objects.requireNonNull(setting.afterLine(value(setting, into), words, isFirst)));
    }

    @SuppressWarnings("unchecked") // the value was created by this setting's own type
    private static <T> T value(Setting<T> setting, Map<Setting<?>, Object> from) {
        var value = from.get(setting);
        if (value == null) {
            throw new IllegalArgumentException(setting + " is not a directive of this process");
        }
        return (T) value;
    }

    private <T> boolean hasDefault(Setting<T> setting) {
        return get(setting).equals(setting.initial());
    }

    /// The current value.
    public <T> T get(Setting<T> setting) {
        return value(setting, values);
    }

    /// The directives in the file or on the command line that have no effect here and are not set to their default. For
    /// the log.
    public List<String> withoutEffect() {
        return List.copyOf(withoutEffect);
    }

    /// Whether the value of a directive is secret.
    ///
    /// @param name in any case
    public static boolean isSecret(String name) {
        return SECRETS.contains(Setting.folded(name));
    }

    /// Whether the command line, the environment or an included file has this directive. It may then have another
    /// value at the next start than [#rewrite()] has written.
    boolean isSetOutsideFile(Setting<?> setting) {
        return setOutsideFile.contains(setting);
    }

    /// The file that [#rewrite()] would write, or null.
    public @Nullable Path file() {
        return file;
    }

    /// Creates the record of a package's settings, and calls a listener each time that it changes.
    ///
    /// @param area creates the record from the values
    /// @param apply called by the thread that changes the values, under this object's lock
    /// @return the current record; `apply` is not called for it
    public synchronized <R> R follow(Function<Config, R> area, Applier<R> apply) {
        var listener = new Listener<>(area, apply, area.apply(this));
        listeners.add(listener);
        return listener.last;
    }

    /// Removes all listeners and tasks, so that the parts of a server that has been closed can be collected.
    public synchronized void removeListeners() {
        listeners.clear();
        beforeRewrite.clear();
        rewriteChecks.clear();
        afterRewrite.clear();
    }

    /// Stores a value that another command has already applied, such as REPLICAOF. No listener is called.
    public synchronized <T> void note(Setting<T> setting, T value) {
        var next = new HashMap<>(values);
        next.put(setting, Objects.requireNonNull(value));
        values = Map.copyOf(next);
        listeners.forEach(listener -> listener.note(this));
    }

    /// Adds the directives whose name matches, with their values as CONFIG GET shows them.
    ///
    /// @param pattern an exact name or a glob, ignoring case. An exact name is returned as it is spelled in the
    ///     pattern. A glob does not match secret directives that Redis does not have
    /// @param into should ignore case, so that a name keeps its first spelling, as in Redis
    public void matching(Slice pattern, SortedMap<String, String> into) {
        var now = values;
        var exact = pattern.toString();
        var setting = byName.get(Setting.folded(exact));
        if (setting != null && !setting.isOnlyInFile()) {
            into.computeIfAbsent(exact, _ -> print(setting, now));
            return;
        }
        for (var candidate : settings) {
            if (candidate.isHidden()) {
                continue;
            }
            candidate.names().forEach((name, bytes) -> {
                boolean isUnknownSecret = SECRETS.contains(name) && !KNOWN_SECRETS.contains(name);
                if (!isUnknownSecret && Glob.matches(pattern, bytes, true)) {
                    into.computeIfAbsent(name, _ -> print(candidate, now));
                }
            });
        }
    }

    private static <T> String print(Setting<T> setting, Map<Setting<?>, Object> from) {
        return setting.print(value(setting, from));
    }

    /// The value of one directive, as CONFIG GET shows it; empty for an unknown name.
    public String text(String name) {
        var setting = byName.get(name);
        return setting == null ? "" : print(setting, values);
    }

    /// Changes all of the directives, or none.
    ///
    /// @throws ConfigException with the whole text of CONFIG SET's error, except for the error code
    public synchronized void set(Collection<Assignment> assignments) throws ConfigException {
        Map<Setting<?>, Assignment> wanted = new LinkedHashMap<>();
        for (var assignment : assignments) {
            admit(assignment, wanted);
        }
        var before = values;
        var after = new HashMap<>(before);
        for (var entry : wanted.entrySet()) {
            var assignment = entry.getValue();
            try {
                change(entry.getKey(), assignment.value, after);
            } catch (ConfigException e) {
                throw failed(assignment.name, e.reason());
            }
        }
        if (changeableLength(after) > Math.max(CHANGEABLE_LENGTH_MAX, changeableLength(before))) {
            throw failed(assignments.iterator().next().name, "the values of all directives together are too long");
        }
        values = Map.copyOf(after);
        int notified = 0;
        try {
            for (; notified < listeners.size(); notified++) {
                listeners.get(notified).update(this);
            }
        } catch (ConfigException e) {
            values = before;
            undo(notified);
            throw failed(blamed(e, assignments), e.reason());
        } catch (RuntimeException | StackOverflowError bug) {
            values = before;
            undo(notified);
            throw bug;
        }
    }

    private long changeableLength(Map<Setting<?>, Object> from) {
        return settings.stream()
                .filter(setting -> !setting.isFixed())
                .mapToLong(setting -> print(setting, from).length())
                .sum();
    }

    private void admit(Assignment assignment, Map<Setting<?>, Assignment> into) throws ConfigException {
        var setting = byName.get(Setting.folded(assignment.name));
        if (setting == null) {
            throw new ConfigException(
                    "Unknown option or number of arguments for CONFIG SET - '" + assignment.name + "'");
        }
        var refusal = refusal(setting, assignment.value);
        if (refusal != null) {
            throw failed(assignment.name, refusal);
        }
        if (into.put(setting, assignment) != null) {
            throw failed(assignment.name, "duplicate parameter");
        }
    }

    private <T> @Nullable String refusal(Setting<T> setting, String value) {
        if (!setting.takes(get(setting), value)) {
            return "can't set immutable config";
        }
        return get(ENABLE_PROTECTED_CONFIGS) ? null : setting.guardRefusal(get(setting), value);
    }

    private static <T> void change(Setting<T> setting, String value, Map<Setting<?>, Object> values)
            throws ConfigException {
        values.put(setting, Objects.requireNonNull(setting.afterSet(value(setting, values), value)));
    }

    private static ConfigException failed(String name, String reason) {
        return new ConfigException("CONFIG SET failed (possibly related to argument '" + name + "') - " + reason);
    }

    private static String blamed(ConfigException error, Collection<Assignment> assignments) {
        return assignments.stream()
                .map(Assignment::name)
                .filter(name -> Setting.folded(name).equals(error.directive()))
                .findFirst()
                .orElse(assignments.iterator().next().name);
    }

    /// Calls the listeners up to and including `last` again, with their old record.
    private void undo(int last) {
        for (int i = last; i >= 0; i--) {
            try {
                listeners.get(i).undo(this);
            } catch (ConfigException e) {
                throw new IllegalStateException("the former settings are refused: " + e.reason(), e);
            }
        }
    }

    synchronized void readsNextStartBy(ConfigRewrite.NextStart reader) {
        nextStart = reader;
    }

    /// Adds a task that runs before each [#rewrite()]. It may [note][#note] settings.
    public synchronized void beforeRewrite(Runnable task) {
        beforeRewrite.add(task);
    }

    /// Adds a task that prevents a [#rewrite()] by throwing.
    public synchronized void checkRewrite(RewriteTask check) {
        rewriteChecks.add(check);
    }

    /// Adds a task that runs after each successful [#rewrite()], under this object's lock.
    public synchronized void afterRewrite(RewriteTask task) {
        afterRewrite.add(task);
    }

    /// Writes the values into the configuration file, keeping its comments and its order.
    ///
    /// @throws ConfigException if the process has no file, or would not start with the new one
    public synchronized void rewrite() throws ConfigException, IOException {
        if (file == null || nextStart == null) {
            throw new ConfigException("The server is running without a config file");
        }
        beforeRewrite.forEach(Runnable::run);
        var rewrite = ConfigRewrite.prepare(file, this, nextStart);
        for (var check : rewriteChecks) {
            check.run(rewrite.next());
        }
        ConfigRewrite.replace(file, rewrite.lines());
        for (var task : afterRewrite) {
            task.run(rewrite.next());
        }
    }

    @Nullable
    Setting<?> find(String name) {
        return byName.get(Setting.folded(name));
    }

    List<Setting<?>> settings() {
        return settings;
    }

    private static final class Listener<R> {
        private final Function<Config, R> area;
        private final Applier<R> apply;
        private R last;

        Listener(Function<Config, R> area, Applier<R> apply, R last) {
            this.area = area;
            this.apply = apply;
            this.last = last;
        }

        void update(Config config) throws ConfigException {
            ifChanged(config, apply);
        }

        void undo(Config config) throws ConfigException {
            ifChanged(config, former -> apply.undo(former));
        }

        private void ifChanged(Config config, Applier<R> action) throws ConfigException {
            var next = area.apply(config);
            if (!next.equals(last)) {
                action.apply(next);
                last = next;
            }
        }

        void note(Config config) {
            last = area.apply(config);
        }
    }
}
