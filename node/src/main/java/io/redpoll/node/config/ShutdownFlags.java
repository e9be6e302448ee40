package io.redpoll.node.config;

import com.google.common.base.Ascii;
import java.util.List;

/// How a signal ends the process: the options of `shutdown-on-sigterm`, which are the same as those of SHUTDOWN.
///
/// @param save saves the data as an RDB file, even if the directive `save` is empty
/// @param noSave does not save the data, even if `save` is not empty
/// @param now does not wait for replicas
/// @param force ends the process even if something failed
public record ShutdownFlags(boolean save, boolean noSave, boolean now, boolean force) {
    static final ShutdownFlags DEFAULT = new ShutdownFlags(false, false, false, false);

    private static final List<String> FLAG_NAMES = List.of("default", "save", "nosave", "now", "force");

    static SettingType<ShutdownFlags> settingType() {
        return new SettingType<>() {
            @Override
            public ShutdownFlags parse(List<String> words) throws ConfigException {
                return parseFlags(words);
            }

            @Override
            public String format(ShutdownFlags value) {
                return value.toString();
            }

            @Override
            public boolean takesMultipleWords() {
                return true;
            }
        };
    }

    private static ShutdownFlags parseFlags(List<String> words) throws ConfigException {
        var found = words.stream().map(word -> Ascii.toLowerCase(word)).toList();
        if (!FLAG_NAMES.containsAll(found)) {
            throw SettingType.invalidChoiceError(FLAG_NAMES);
        }
        if (found.contains("save") && found.contains("nosave")) {
            throw new ConfigException("argument(s) must not be both save and nosave");
        }
        return new ShutdownFlags(
                found.contains("save"), found.contains("nosave"), found.contains("now"), found.contains("force"));
    }

    /// As CONFIG GET shows it.
    @Override
    public String toString() {
        var words = new StringBuilder();
        appendIfSet(words, save, "save");
        appendIfSet(words, noSave, "nosave");
        appendIfSet(words, now, "now");
        appendIfSet(words, force, "force");
        return words.isEmpty() ? "default" : words.toString();
    }

    private static void appendIfSet(StringBuilder words, boolean isSet, String word) {
        if (isSet) {
            words.append(words.isEmpty() ? "" : " ").append(word);
        }
    }
}
