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
    private final SettingType<T> valueType;
    private final T defaultValue;
    private final Map<String, Slice> sliceByNameOrAlias = new TreeMap<>();
    private boolean isImmutable;
    private BiPredicate<T, String> isProtectedChange = (_, _) -> false;
    private String protectedChangeError = "can't set protected config";
    private boolean allowsSettingSameValue;
    private boolean hasNoEffect;
    private boolean isHidden;
    private boolean isOnlyInFile;
    private boolean isIncludedInRewrite = true;
    private @Nullable String unsupportedReason;

    Setting(String name, SettingType<T> valueType, T defaultValue) {
        this.name = name;
        this.valueType = valueType;
        this.defaultValue = defaultValue;
        sliceByNameOrAlias.put(name, Slice.of(name));
    }

    // The following methods complete a declaration.

    /// Makes the directive immutable while the process runs.
    Setting<T> immutable() {
        isImmutable = true;
        return this;
    }

    /// Makes a directive that only Redpoll has immutable, but lets CONFIG SET repeat its current value. Some tools
    /// send back everything that CONFIG GET returned. They would fail otherwise, because they do not know our
    /// directives.
    Setting<T> immutableButAllowSameValue() {
        isImmutable = true;
        allowsSettingSameValue = true;
        return this;
    }

    /// Lets the directive change at run time only if `enable-protected-configs` allows it.
    Setting<T> markProtected() {
        isProtectedChange = (_, _) -> true;
        return this;
    }

    /// Like [#markProtected()], except for the present value and for values that match.
    ///
    /// @param errorMessage the error for other values
    Setting<T> protectedUnlessMatches(Pattern unprotectedValues, String errorMessage) {
        isProtectedChange = (present, value) -> !value.equals(format(present))
                && !unprotectedValues.matcher(value).matches();
        protectedChangeError = errorMessage;
        return this;
    }

    /// Adds a name from an older version of Redis, or from Valkey, that works as well.
    Setting<T> withAliases(String... aliases) {
        for (var alias : aliases) {
            sliceByNameOrAlias.put(alias, Slice.of(alias));
        }
        return this;
    }

    /// Marks the directive as accepted and stored, but without effect here.
    Setting<T> withoutEffect() {
        hasNoEffect = true;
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
    Setting<T> excludedFromRewrite() {
        isIncludedInRewrite = false;
        return immutable();
    }

    /// Accepts only the default, because it would be unsafe to ignore another value.
    Setting<T> unsupported(String reason) {
        unsupportedReason = reason;
        return this;
    }

    // The following methods are for all callers.

    /// Its name in Redis's spelling.
    public String name() {
        return name;
    }

    /// Its default.
    public T defaultValue() {
        return defaultValue;
    }

    /// Whether it cannot change while the process runs.
    public boolean isImmutable() {
        return isImmutable;
    }

    /// Whether it has no effect here.
    public boolean hasNoEffect() {
        return hasNoEffect;
    }

    /// Whether it accepts nothing but its default.
    boolean isUnsupported() {
        return unsupportedReason != null;
    }

    @Override
    public String toString() {
        return name;
    }

    /// Whether CONFIG SET may change it to this value.
    boolean isSettableTo(T currentValue, String newText) {
        return !isImmutable || (allowsSettingSameValue && format(currentValue).equals(newText));
    }

    boolean isHidden() {
        return isHidden;
    }

    boolean isIncludedInRewrite() {
        return isIncludedInRewrite;
    }

    boolean isOnlyInFile() {
        return isOnlyInFile;
    }

    /// Why CONFIG SET needs `enable-protected-configs` for this value; null if it does not.
    @Nullable
    String errorIfProtectedChange(T currentValue, String value) {
        return isProtectedChange.test(currentValue, value) ? protectedChangeError : null;
    }

    /// All names of the directive, each mapped to the same name as bytes.
    Map<String, Slice> sliceByNameOrAlias() {
        return sliceByNameOrAlias;
    }

    /// Returns the value that results from applying one line of a configuration file to the previous value.
    T valueAfterLine(T previousValue, List<String> words, boolean isFirstLine) throws ConfigException {
        if (words.isEmpty() || (!valueType.takesMultipleWords() && words.size() != 1)) {
            throw new ConfigException("wrong number of arguments");
        }
        // As in Redis, a single quoted word may contain all arguments: --replicaof "127.0.0.1 6379" (config.c,
        // MULTI_ARG_CONFIG).
        boolean areWordsInOneArgument = valueType.takesMultipleWords() && words.size() == 1;
        var splitWords = areWordsInOneArgument ? List.of(words.getFirst().split(" ", -1)) : words;
        return requireSupported(valueType.applyLine(previousValue, splitWords, isFirstLine));
    }

    /// Returns the value that results from applying CONFIG SET to the previous value.
    T valueAfterConfigSet(T previousValue, String value) throws ConfigException {
        var words = valueType.takesMultipleWords() ? List.of(value.split(" ", -1)) : List.of(value);
        return requireSupported(valueType.applyConfigSet(previousValue, words));
    }

    private T requireSupported(T value) throws ConfigException {
        if (unsupportedReason != null && !value.equals(defaultValue)) {
            throw new ConfigException(unsupportedReason);
        }
        return value;
    }

    String format(T value) {
        return valueType.format(value);
    }

    /// The lines that set the value in a configuration file.
    List<String> configLines(T value) {
        return valueType.configLines(value).stream()
                .map(arguments -> name + " " + arguments)
                .toList();
    }

    static String normalizeName(String name) {
        return Ascii.toLowerCase(name);
    }
}
