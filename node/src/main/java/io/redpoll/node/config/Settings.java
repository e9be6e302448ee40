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
    private final List<Setting<?>> declared = new ArrayList<>();
    private final List<String> skipped = new ArrayList<>();

    /// All directives, in the order of declaration.
    public List<Setting<?>> declared() {
        return List.copyOf(declared);
    }

    /// Accepts these directives in configuration files, with any value and without effect. CONFIG does not know them.
    ///
    /// @param names the names of the directives; a trailing `*` matches any suffix
    void skip(String... names) {
        Collections.addAll(skipped, names);
    }

    /// Whether a directive is [skipped][#skip(String...)].
    boolean skips(String name) {
        return skipped.stream()
                .anyMatch(known -> known.endsWith("*")
                        ? name.startsWith(known.substring(0, known.length() - 1))
                        : name.equals(known));
    }

    /// `yes` or `no`.
    public Setting<Boolean> yesNo(String name, boolean initial) {
        return add(name, SettingType.yesNo(), initial);
    }

    /// A whole number.
    public Setting<Integer> number(String name, int initial, int min, int max) {
        return add(name, SettingType.smallNumber(min, max), initial);
    }

    /// A whole number of 64 bits.
    public Setting<Long> longNumber(String name, long initial, long min, long max) {
        return add(name, SettingType.number(min, max), initial);
    }

    /// A number of bytes, with or without a unit.
    public Setting<Long> memory(String name, long initial, long min, long max) {
        return add(name, SettingType.memory(min, max), initial);
    }

    /// Any text.
    public Setting<String> text(String name, String initial) {
        return add(name, SettingType.text(), initial);
    }

    /// Several words.
    public Setting<List<String>> words(String name, String... initial) {
        return add(name, SettingType.words(), List.of(initial));
    }

    /// One of an enum's constants.
    public <E extends Enum<E>> Setting<E> choice(String name, Class<E> type, E initial) {
        return add(name, SettingType.choice(type), initial);
    }

    /// One of several words.
    public Setting<String> choice(String name, String initial, String... choices) {
        return add(name, SettingType.choice(choices), initial);
    }

    /// A host and a port, or none.
    public Setting<Optional<HostAndPort>> hostAndPort(String name) {
        return add(name, AddressValues.optional(), Optional.empty());
    }

    /// Several `host:port`.
    public Setting<List<HostAndPort>> hostsAndPorts(String name) {
        return add(name, AddressValues.list(), List.of());
    }

    <T> Setting<T> add(String name, SettingType<T> type, T initial) {
        var setting = new Setting<>(name, type, initial);
        declared.add(setting);
        return setting;
    }
}
