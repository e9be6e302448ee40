package io.redpoll.node.config;

import com.google.common.base.Ascii;
import io.redpoll.node.config.ConfigLines.Line;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The sources of a start's directives. The files are read at each call, and everything else only once.
///
/// @param file the main file, null if there is none
/// @param overrides the directives of the standard input, the environment and the command line, in this order
public record ConfigSources(@Nullable Path file, List<Line> overrides, Map<String, String> environment) {
    private static final String COMMAND_LINE = "the command line";
    private static final Set<String> OPTIONS_WITHOUT_VALUE = Set.of("save", "sentinel");

    /// Reads `[file] [--name value …]`.
    public static ConfigLines read(List<String> commandLine) throws ConfigFileException {
        return read(commandLine, "", Map.of());
    }

    /// Reads `[file] [-] [--name value …]`; the hyphen may also stand last.
    ///
    /// @param stdinText the text that a hyphen stands for
    /// @param environment variables, of which some set directives: see [ConfigEnvironment]
    public static ConfigLines read(List<String> commandLine, String stdinText, Map<String, String> environment)
            throws ConfigFileException {
        return of(commandLine, stdinText, environment).readLines();
    }

    /// See [#read(List, String, Map)].
    static ConfigSources of(List<String> commandLine, String stdinText, Map<String, String> environment)
            throws ConfigFileException {
        var words = new ArrayList<>(commandLine);
        Path file = null;
        if (!words.isEmpty() && !words.getFirst().startsWith("-")) {
            file = Path.of(words.removeFirst()).toAbsolutePath().normalize();
        }
        var overrides = new ArrayList<Line>();
        if (ConfigLines.readsStdin(words)) {
            words.remove(words.getFirst().equals(ConfigLines.STDIN_ARGUMENT) ? 0 : words.size() - 1);
            ConfigLines.parseText("the standard input", stdinText, overrides, List.of());
        }
        ConfigEnvironment.read(environment, overrides);
        parseOptions(words, overrides);
        return new ConfigSources(file, List.copyOf(overrides), environment);
    }

    ConfigLines readLines() throws ConfigFileException {
        return linesWithMainFile(file == null ? "" : ConfigLines.readText(file));
    }

    /// The directives of a start at which the main file has this text.
    ConfigLines linesWithMainFile(String fileText) throws ConfigFileException {
        var lines = new ArrayList<Line>();
        ConfigEnvironment.readDefaults(environment, lines);
        if (file != null) {
            ConfigLines.parseText(file.toString(), fileText, lines, List.of(file));
        }
        ConfigEnvironment.removeOverriddenSaveLines(environment, lines);
        lines.addAll(overrides);
        ConfigEnvironment.refuseBitnamiVariables(environment, lines);
        ConfigEnvironment.requirePasswordIfRequested(environment, lines);
        return new ConfigLines(file, lines);
    }

    /// Parses the options of a command line. As in Redis, a word that begins with two hyphens names a directive, unless
    /// the previous directive still needs its value. `--save` and `--sentinel` need no value (server.c, main).
    private static void parseOptions(List<String> arguments, List<Line> into) throws ConfigFileException {
        List<String> words = new ArrayList<>();
        for (var argument : arguments) {
            boolean isName = argument.startsWith("--") && argument.length() > 2;
            boolean lacksValue =
                    words.size() == 1 && !OPTIONS_WITHOUT_VALUE.contains(Ascii.toLowerCase(words.getFirst()));
            if (isName && !lacksValue) {
                addOption(words, into);
                var parts = ConfigWords.split(argument.substring(2));
                words = new ArrayList<>(parts == null || parts.isEmpty() ? List.of(argument.substring(2)) : parts);
            } else if (words.isEmpty()) {
                throw ConfigFileException.invalidLine(
                        COMMAND_LINE, argument, "Bad directive or wrong number of arguments");
            } else {
                words.add(argument);
            }
        }
        addOption(words, into);
    }

    private static void addOption(List<String> words, List<Line> into) throws ConfigFileException {
        if (words.isEmpty()) {
            return;
        }
        if (words.size() == 1 && words.getFirst().equalsIgnoreCase("save")) {
            words.add("");
        }
        var quoted = words.stream().skip(1).map(ConfigWords::quote).toList();
        var text = words.getFirst() + (quoted.isEmpty() ? "" : " " + String.join(" ", quoted));
        ConfigLines.addOrInclude(new Line(COMMAND_LINE, text, List.copyOf(words)), into, List.of());
    }
}
