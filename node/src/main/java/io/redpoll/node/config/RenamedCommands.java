package io.redpoll.node.config;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The commands that `rename-command` renames or disables.
///
/// @param newNameByOriginalName maps each original name, in lower case, to its new name, in the order of the lines; an
///     empty new name disables the command
public record RenamedCommands(Map<String, String> newNameByOriginalName) {
    static final Settings ALL = new Settings();
    static final Setting<RenamedCommands> RENAME_COMMAND = ALL.add(
                    "rename-command", new Type(), new RenamedCommands(Map.of()))
            .excludedFromRewrite()
            .hidden();

    /// The settings as they are now.
    public static RenamedCommands of(Config config) {
        return config.get(RENAME_COMMAND);
    }

    private static final class Type implements SettingType<RenamedCommands> {
        @Override
        public RenamedCommands parse(List<String> words) throws ConfigException {
            if (words.size() != 2) {
                throw new ConfigException("wrong number of arguments");
            }
            return new RenamedCommands(Map.of(Ascii.toLowerCase(words.getFirst()), words.getLast()));
        }

        @Override
        public RenamedCommands applyLine(RenamedCommands previousRenames, List<String> words, boolean isFirstLine)
                throws ConfigException {
            var mergedNames = new LinkedHashMap<>(previousRenames.newNameByOriginalName);
            mergedNames.putAll(parse(words).newNameByOriginalName);
            return new RenamedCommands(mergedNames);
        }

        @Override
        public String format(RenamedCommands value) {
            return String.join(" ", configLines(value));
        }

        @Override
        public boolean takesMultipleWords() {
            return true;
        }

        @Override
        public List<String> configLines(RenamedCommands value) {
            var lines = new ArrayList<String>();
            value.newNameByOriginalName.forEach((name, newName) ->
                    lines.add(ConfigWords.quoteIfNeeded(name) + " " + ConfigWords.quoteIfNeeded(newName)));
            return lines;
        }
    }
}
