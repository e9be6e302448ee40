package io.redpoll.node.config;

import io.redpoll.proto.cluster.HostAndPort;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// The directives of one package, collected as they are declared.
///
///     static final Settings ALL = new Settings();
///     static final Setting<Integer> PORT = ALL.number("port", 6379, 0, 65535);
///
/// Complete once the class that declares them is initialized; read by [Config].
public final class Settings {
    private final List<Setting<?>> declaredSettings = new ArrayList<>();
    private final List<String> ignoredDirectivePatterns = new ArrayList<>();

    /// All directives, in the order of declaration.
    public List<Setting<?>> declaredSettings() {
        return List.copyOf(declaredSettings);
    }

    /// Accepts these directives in configuration files, with any value and without effect. CONFIG does not know them.
    ///
    /// @param names the names of the directives; a trailing `*` matches any suffix
    void ignoreInFiles(String... names) {
        Collections.addAll(ignoredDirectivePatterns, names);
    }

    /// Whether a directive is [skipped][#ignoreInFiles(String...)].
    boolean isIgnoredInFiles(String name) {
        return ignoredDirectivePatterns.stream()
                .anyMatch(known -> known.endsWith("*")
                        ? name.startsWith(known.substring(0, known.length() - 1))
                        : name.equals(known));
    }

    /// `yes` or `no`.
    public Setting<Boolean> yesNo(String name, boolean defaultValue) {
        return add(name, SettingType.yesNo(), defaultValue);
    }

    /// A whole number.
    public Setting<Integer> number(String name, int defaultValue, int min, int max) {
        return add(name, SettingType.intNumber(min, max), defaultValue);
    }

    /// A whole number of 64 bits.
    public Setting<Long> longNumber(String name, long defaultValue, long min, long max) {
        return add(name, SettingType.longNumber(min, max), defaultValue);
    }

    /// A number of bytes, with or without a unit.
    public Setting<Long> byteSize(String name, long defaultValue, long min, long max) {
        return add(name, SettingType.byteSize(min, max), defaultValue);
    }

    /// Any text.
    public Setting<String> text(String name, String defaultValue) {
        return add(name, SettingType.text(), defaultValue);
    }

    /// Several words.
    public Setting<List<String>> wordList(String name, String... defaultValue) {
        return add(name, SettingType.wordList(), List.of(defaultValue));
    }

    /// One of an enum's constants.
    public <E extends Enum<E>> Setting<E> choice(String name, Class<E> enumClass, E defaultValue) {
        return add(name, SettingType.choice(enumClass), defaultValue);
    }

    /// One of several words.
    public Setting<String> choice(String name, String defaultValue, String... choices) {
        return add(name, SettingType.choice(choices), defaultValue);
    }

    /// A host and a port, or none.
    public Setting<Optional<HostAndPort>> hostAndPort(String name) {
        return add(name, AddressValues.optionalAddressType(), Optional.empty());
    }

    /// Several `host:port`.
    public Setting<List<HostAndPort>> hostAndPortList(String name) {
        return add(name, AddressValues.addressListType(), List.of());
    }

    <T> Setting<T> add(String name, SettingType<T> type, T defaultValue) {
        var setting = new Setting<>(name, type, defaultValue);
        declaredSettings.add(setting);
        return setting;
    }
}
