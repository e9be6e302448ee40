package io.redpoll.node.config;

import com.google.common.base.Ascii;
import io.redpoll.platform.bytes.Slice;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A directive: its name, type and default, and when it may change. Declared once, by the [Settings] of the package
/// that it belongs to. [Config#get(Setting)] returns its present value.
public final class Setting<T> {
    private final String name;
    private final SettingType<T> type;
    private final T initial;
    private final Map<String, Slice> names = new TreeMap<>();
    private boolean isFixed;
    private BiPredicate<T, String> isGuarded = (_, _) -> false;
    private String guardRefusal = "can't set protected config";
    private boolean isRepeatable;
    private boolean isWithoutEffect;
    private boolean isHidden;
    private boolean isOnlyInFile;
    private boolean isRewritten = true;
    private @Nullable String unsupported;

    Setting(String name, SettingType<T> type, T initial) {
        this.name = name;
        this.type = type;
        this.initial = initial;
        names.put(name, Slice.of(name));
    }

    // The following methods complete a declaration.

    /// Makes the directive immutable while the process runs.
    Setting<T> fixed() {
        isFixed = true;
        return this;
    }

    /// Makes a directive that only Redpoll has immutable, but lets CONFIG SET repeat its current value. Some tools
    /// send back everything that CONFIG GET returned. They would fail otherwise, because they do not know our
    /// directives.
    Setting<T> fixedOfOurs() {
        isFixed = true;
        isRepeatable = true;
        return this;
    }

    /// Lets the directive change at run time only if `enable-protected-configs` allows it.
    Setting<T> guarded() {
        isGuarded = (_, _) -> true;
        return this;
    }

    /// Like [#guarded()], except for the present value and for values that match.
    ///
    /// @param refusal the error for other values
    Setting<T> guardedUnless(Pattern harmless, String refusal) {
        isGuarded = (present, value) ->
                !value.equals(print(present)) && !harmless.matcher(value).matches();
        guardRefusal = refusal;
        return this;
    }

    /// Adds a name from an older version of Redis, or from Valkey, that works as well.
    Setting<T> formerly(String... old) {
        for (var former : old) {
            names.put(former, Slice.of(former));
        }
        return this;
    }

    /// Marks the directive as accepted and stored, but without effect here.
    Setting<T> withoutEffect() {
        isWithoutEffect = true;
        return this;
    }

    /// Hides the directive from CONFIG GET, unless its exact name is given.
    Setting<T> hidden() {
        isHidden = true;
        return this;
    }

    /// Hides the directive from CONFIG GET, even if its exact name is given.
    Setting<T> onlyInFile() {
        isOnlyInFile = true;
        return hidden();
    }

    /// Makes CONFIG REWRITE leave its lines as they are, because their order matters.
    Setting<T> notRewritten() {
        isRewritten = false;
        return fixed();
    }

    /// Accepts only the default, because it would be unsafe to ignore another value.
    Setting<T> unsupported(String reason) {
        unsupported = reason;
        return this;
    }

    // The following methods are for all callers.

    /// Its name in Redis's spelling.
    public String name() {
        return name;
    }

    /// Its default.
    public T initial() {
        return initial;
    }

    /// Whether it cannot change while the process runs.
    public boolean isFixed() {
        return isFixed;
    }

    /// Whether it has no effect here.
    public boolean isWithoutEffect() {
        return isWithoutEffect;
    }

    /// Whether it accepts nothing but its default.
    boolean isUnsupported() {
        return unsupported != null;
    }

    @Override
    public String toString() {
        return name;
    }

    /// Whether CONFIG SET may change it to this value.
    boolean takes(T value, String text) {
        return !isFixed || (isRepeatable && print(value).equals(text));
    }

    boolean isHidden() {
        return isHidden;
    }

    boolean isRewritten() {
        return isRewritten;
    }

    boolean isOnlyInFile() {
        return isOnlyInFile;
    }

    /// Why CONFIG SET needs `enable-protected-configs` for this value; null if it does not.
    @Nullable
    String guardRefusal(T present, String value) {
        return isGuarded.test(present, value) ? guardRefusal : null;
    }

    /// All names of the directive, each mapped to the same name as bytes.
    Map<String, Slice> names() {
        return names;
    }

    /// Returns the value that results from applying one line of a configuration file to the previous value.
    T afterLine(T before, List<String> words, boolean isFirst) throws ConfigException {
        if (words.isEmpty() || (!type.takesWords() && words.size() != 1)) {
            throw new ConfigException("wrong number of arguments");
        }
        // As in Redis, a single quoted word may contain all arguments: --replicaof "127.0.0.1 6379" (config.c,
        // MULTI_ARG_CONFIG).
        boolean inOne = type.takesWords() && words.size() == 1;
        var each = inOne ? List.of(words.getFirst().split(" ", -1)) : words;
        return allowed(type.add(before, each, isFirst));
    }

    /// Returns the value that results from applying CONFIG SET to the previous value.
    T afterSet(T before, String value) throws ConfigException {
        var words = type.takesWords() ? List.of(value.split(" ", -1)) : List.of(value);
        return allowed(type.change(before, words));
    }

    private T allowed(T value) throws ConfigException {
        if (unsupported != null && !value.equals(initial)) {
            throw new ConfigException(unsupported);
        }
        return value;
    }

    String print(T value) {
        return type.print(value);
    }

    /// The lines that set the value in a configuration file.
    List<String> lines(T value) {
        return type.lines(value).stream()
                .map(arguments -> name + " " + arguments)
                .toList();
    }

    static String folded(String name) {
        return Ascii.toLowerCase(name);
    }
}
