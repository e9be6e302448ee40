package io.redpoll.node.config;

import com.google.common.base.Ascii;
import io.redpoll.platform.bytes.LosslessUtf8;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The directives of a configuration file, the environment and a command line, in this order, split into words but not
/// yet interpreted. [ConfigSources] reads them.
///
/// Later lines override earlier ones, so the command line comes last. `include` is resolved here. It takes a file name,
/// or a pattern whose files are read in the order of their names.
///
/// @param mainFile the main file, null if there is none
public record ConfigLines(@Nullable Path mainFile, List<Line> lines) {
    static final String STDIN_ARGUMENT = "-";

    /// One directive.
    ///
    /// @param location where it was read, for errors
    /// @param text to show in errors
    /// @param words at least one: the directive's name as it was written, then its arguments
    public record Line(String location, String text, List<String> words) {
        /// The directive in lower case.
        public String directiveName() {
            return Ascii.toLowerCase(words.getFirst());
        }

        public List<String> arguments() {
            return words.subList(1, words.size());
        }

        /// Creates the exception that reports this line as invalid.
        public ConfigFileException invalidLineError(String reason) {
            return ConfigFileException.invalidLine(location, text, reason);
        }
    }

    public ConfigLines {
        lines = List.copyOf(lines);
    }

    /// A copy that keeps only the last line of the given directive, and all lines of other directives.
    ConfigLines withOnlyLastLineOf(String directive) {
        var keptLines = new ArrayList<>(lines);
        var linesOfDirective = lines.stream()
                .filter(line -> line.directiveName().equals(directive))
                .toList();
        linesOfDirective.stream()
                .limit(Math.max(0, linesOfDirective.size() - 1))
                .forEach(keptLines::remove);
        return new ConfigLines(mainFile, keptLines);
    }

    /// Whether a line stands in [#mainFile()] itself.
    public boolean isInMainFile(Line line) {
        return mainFile != null && line.location().startsWith(locationPrefix(mainFile.toString()));
    }

    private static String locationPrefix(String file) {
        return "the configuration file " + file + ", at line ";
    }

    /// Whether the command line asks to read directives from the standard input, as in `redpoll-node -`.
    public static boolean readsStdin(List<String> commandLine) {
        return !commandLine.isEmpty()
                && (commandLine.getFirst().equals(STDIN_ARGUMENT)
                        || commandLine.getLast().equals(STDIN_ARGUMENT));
    }

    private static void readFile(Path file, List<Line> parsedLines, List<Path> includingFiles)
            throws ConfigFileException {
        if (includingFiles.contains(file)) {
            throw ConfigFileException.unreadable(file.toString(), "it includes itself");
        }
        var includeChain = new ArrayList<>(includingFiles);
        includeChain.add(file);
        parseText(file.toString(), readText(file), parsedLines, includeChain);
    }

    /// Adds the lines of a text.
    ///
    /// @param includingFiles the files that are being read, which the text must not include again
    static void parseText(String sourceName, String content, List<Line> parsedLines, List<Path> includingFiles)
            throws ConfigFileException {
        int lineNumber = 0;
        for (var rawLine : content.split("\n", -1)) {
            lineNumber++;
            var text = rawLine.strip();
            if (text.isEmpty() || text.startsWith("#")) {
                continue;
            }
            var location = locationPrefix(sourceName) + lineNumber;
            var words = ConfigWords.split(text);
            if (words == null || words.isEmpty()) {
                throw ConfigFileException.invalidLine(location, text, "Unbalanced quotes in configuration line");
            }
            var line = new Line(location, text, words);
            addLineOrExpandInclude(line, parsedLines, includingFiles);
        }
    }

    /// Adds a line, or the lines of the files that it includes.
    static void addLineOrExpandInclude(Line line, List<Line> parsedLines, List<Path> includingFiles)
            throws ConfigFileException {
        if (line.directiveName().equals("include") && line.arguments().size() == 1) {
            for (var included : resolveInclude(line.arguments().getFirst())) {
                readFile(included, parsedLines, includingFiles);
            }
        } else {
            parsedLines.add(line);
        }
    }

    static String readText(Path file) throws ConfigFileException {
        try {
            return LosslessUtf8.decode(Files.readAllBytes(file));
        } catch (NoSuchFileException e) {
            throw ConfigFileException.unreadable(file.toString(), "No such file or directory");
        } catch (IOException e) {
            throw ConfigFileException.unreadable(file.toString(), String.valueOf(e.getMessage()));
        }
    }

    /// A pattern that matches nothing includes nothing, even if its directory is missing.
    private static List<Path> resolveInclude(String pathOrGlob) throws ConfigFileException {
        if (pathOrGlob.chars().noneMatch(c -> c == '*' || c == '?' || c == '[')) {
            return List.of(Path.of(pathOrGlob).toAbsolutePath().normalize());
        }
        int lastSlashIndex = pathOrGlob.lastIndexOf('/');
        var directory = Path.of(lastSlashIndex < 0 ? "." : pathOrGlob.substring(0, lastSlashIndex + 1))
                .toAbsolutePath()
                .normalize();
        var matcher = FileSystems.getDefault().getPathMatcher("glob:" + pathOrGlob.substring(lastSlashIndex + 1));
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (var files = Files.list(directory)) {
            return files.filter(file -> matcher.matches(file.getFileName()))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw ConfigFileException.unreadable(pathOrGlob, ErrorText.of(e));
        }
    }
}
