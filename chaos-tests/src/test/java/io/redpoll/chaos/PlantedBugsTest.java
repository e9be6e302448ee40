package io.redpoll.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Keeps the patches for `bin/planted-bugs` up to date. Its result is the same while one of them is applied.
class PlantedBugsTest {
    private static final Path HOME = Programs.home();
    private static final Path BUGS = HOME.resolve("chaos-tests/planted-bugs");
    private static final Pattern TEST = Pattern.compile("(?m)^Test: (\\S+) (\\w+)(?:#(\\w+))?$");
    private static final Pattern FILE = Pattern.compile("(?m)^\\+\\+\\+ b/(.+)$");
    private static final Pattern HUNK = Pattern.compile("(?m)^@@.*\\n");

    static List<String> patches() throws IOException {
        try (var files = Files.list(BUGS)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(".patch"))
                    .sorted()
                    .toList();
        }
    }

    @ParameterizedTest
    @MethodSource("patches")
    void patchApplies(String name) throws IOException {
        var patch = Files.readString(BUGS.resolve(name));
        var files = FILE.matcher(patch).results().map(file -> file.group(1)).toList();
        assertEquals(1, files.size(), "files that " + name + " changes");
        var source = Files.readString(HOME.resolve(files.getFirst()));
        var parts = List.of(HUNK.split(patch, -1));
        for (var hunk : parts.subList(1, parts.size())) {
            assertTrue(
                    source.contains(linesExcept("+", hunk)) || source.contains(linesExcept("-", hunk)),
                    name + " does not apply any more: make the same mistake in the new code, and update the patch");
        }
    }

    /// The lines of a hunk before the change (except `+`) or after it (except `-`).
    private static String linesExcept(String sign, String hunk) {
        return hunk.lines()
                .filter(line -> !line.startsWith(sign))
                .map(line -> line.isEmpty() ? line : line.substring(1))
                .collect(Collectors.joining("\n", "\n", "\n"));
    }

    @ParameterizedTest
    @MethodSource("patches")
    void namedTestExists(String name) throws IOException {
        var header = TEST.matcher(Files.readString(BUGS.resolve(name)));
        assertTrue(header.find(), name + " has no line `Test: <module> <class>`");
        try (var files = Files.walk(HOME.resolve(header.group(1)).resolve("src/test/java"))) {
            var found = files.filter(file -> file.endsWith(header.group(2) + ".java"))
                    .toList();
            assertEquals(1, found.size(), name + ": test classes named " + header.group(2));
            var method = header.group(3);
            assertTrue(
                    method == null || Files.readString(found.getFirst()).contains("void " + method + "("),
                    name + " names the test method " + method + ", which does not exist");
        }
    }
}
