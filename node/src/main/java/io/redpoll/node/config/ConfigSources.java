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
/// @param mainFile the main file, null if there is none
/// @param overridingLines the directives of the standard input, the environment and the command line, in this order
public record ConfigSources(@Nullable Path mainFile, List<Line> overridingLines, Map<String, String> environment) {
    private static final String COMMAND_LINE_LOCATION = "the command line";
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
        ConfigEnvironment.appendLinesFromEnvironment(environment, overrides);
        parseOptions(words, overrides);
        return new ConfigSources(file, List.copyOf(overrides), environment);
    }

    ConfigLines readLines() throws ConfigFileException {
        return linesWithMainFile(mainFile == null ? "" : ConfigLines.readText(mainFile));
    }

    /// The directives of a start at which the main file has this text.
    ConfigLines linesWithMainFile(String fileText) throws ConfigFileException {
        var lines = new ArrayList<Line>();
        ConfigEnvironment.appendDefaultLines(environment, lines);
        if (mainFile != null) {
            ConfigLines.parseText(mainFile.toString(), fileText, lines, List.of(mainFile));
        }
        ConfigEnvironment.removeOverriddenSaveLines(environment, lines);
        lines.addAll(overridingLines);
        ConfigEnvironment.refuseBitnamiVariables(environment, lines);
        ConfigEnvironment.requirePasswordIfRequested(environment, lines);
        return new ConfigLines(mainFile, lines);
    }

    /// Parses the options of a command line. As in Redis, a word that begins with two hyphens names a directive, unless
    /// the previous directive still needs its value. `--save` and `--sentinel` need no value (server.c, main).
    private static void parseOptions(List<String> arguments, List<Line> configLines) throws ConfigFileException {
        List<String> currentOptionWords = new ArrayList<>();
        for (var argument : arguments) {
            boolean isOptionName = argument.startsWith("--") && argument.length() > 2;
            boolean lacksValue = currentOptionWords.size() == 1
                    && !OPTIONS_WITHOUT_VALUE.contains(Ascii.toLowerCase(currentOptionWords.getFirst()));
            if (isOptionName && !lacksValue) {
                addOption(currentOptionWords, configLines);
                var parts = ConfigWords.split(argument.substring(2));
                currentOptionWords =
                        new ArrayList<>(parts == null || parts.isEmpty() ? List.of(argument.substring(2)) : parts);
            } else if (currentOptionWords.isEmpty()) {
                throw ConfigFileException.invalidLine(
                        COMMAND_LINE_LOCATION, argument, "Bad directive or wrong number of arguments");
            } else {
                currentOptionWords.add(argument);
            }
        }
        addOption(currentOptionWords, configLines);
    }

    private static void addOption(List<String> words, List<Line> configLines) throws ConfigFileException {
        if (words.isEmpty()) {
            return;
        }
        if (words.size() == 1 && words.getFirst().equalsIgnoreCase("save")) {
            words.add("");
        }
        var quotedValues = words.stream().skip(1).map(ConfigWords::quote).toList();
        var text = words.getFirst() + (quotedValues.isEmpty() ? "" : " " + String.join(" ", quotedValues));
        ConfigLines.addLineOrExpandInclude(
                new Line(COMMAND_LINE_LOCATION, text, List.copyOf(words)), configLines, List.of());
    }
}
