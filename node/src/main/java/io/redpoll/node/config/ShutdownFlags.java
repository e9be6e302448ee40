package io.redpoll.node.config;

import com.google.common.base.Ascii;
import java.util.List;

/// How a signal ends the process: the options of `shutdown-on-sigterm`, which are the same as those of SHUTDOWN.
///
/// @param forcesSave saves the data as an RDB file, even if the directive `save` is empty
/// @param skipsSave does not save the data, even if `save` is not empty
/// @param skipsReplicaWait does not wait for replicas
/// @param ignoresErrors ends the process even if something failed
public record ShutdownFlags(boolean forcesSave, boolean skipsSave, boolean skipsReplicaWait, boolean ignoresErrors) {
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
        // Valkey's `failover` needs no flag, because a master with sentinels always lets a replica take over.
        var flagNames = words.stream()
                .map(word -> Ascii.toLowerCase(word))
                .filter(word -> !word.equals("failover"))
                .toList();
        if (!FLAG_NAMES.containsAll(flagNames)) {
            throw SettingType.invalidChoiceError(FLAG_NAMES);
        }
        if (flagNames.contains("save") && flagNames.contains("nosave")) {
            throw new ConfigException("argument(s) must not be both save and nosave");
        }
        return new ShutdownFlags(
                flagNames.contains("save"),
                flagNames.contains("nosave"),
                flagNames.contains("now"),
                flagNames.contains("force"));
    }

    /// As CONFIG GET shows it.
    @Override
    public String toString() {
        var words = new StringBuilder();
        appendIfSet(words, forcesSave, "save");
        appendIfSet(words, skipsSave, "nosave");
        appendIfSet(words, skipsReplicaWait, "now");
        appendIfSet(words, ignoresErrors, "force");
        return words.isEmpty() ? "default" : words.toString();
    }

    private static void appendIfSet(StringBuilder words, boolean isSet, String word) {
        if (isSet) {
            words.append(words.isEmpty() ? "" : " ").append(word);
        }
    }
}
