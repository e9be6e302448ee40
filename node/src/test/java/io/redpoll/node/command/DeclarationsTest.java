package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.redpoll.node.command.KeySpec.Behind;
import io.redpoll.node.command.KeySpec.Counted;
import io.redpoll.node.command.KeySpec.HalfAfter;
import io.redpoll.node.command.KeySpec.Range;
import io.redpoll.node.command.KeySpec.Rest;
import io.redpoll.node.command.KeySpec.Unknown;
import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// The properties that are derived from all declarations, compared with a golden file and with Redis.
class DeclarationsTest {
    private static final String RECORDED_VERSION = "7.0.15";

    private static final CommandTable TABLE = Families.table();

    @Test
    void derivedPropertiesMatchTheGoldenFile() throws IOException {
        var now = TABLE.allCommands().stream().map(DeclarationsTest::line).toList();
        var accepted = lines("/commands.txt");
        if (now.equals(accepted)) {
            return;
        }
        var written = Path.of("target", "commands.txt");
        Files.createDirectories(Objects.requireNonNull(written.getParent()));
        Files.write(written, now);
        var report = new ArrayList<String>();
        accepted.stream().filter(line -> !now.contains(line)).forEach(line -> report.add("- " + line));
        now.stream().filter(line -> !accepted.contains(line)).forEach(line -> report.add("+ " + line));
        fail("""
                What follows from the command declarations has changed:

                %s

                Where this is meant, accept it and commit the file with the declaration:
                    cp node/target/commands.txt node/src/test/resources/commands.txt
                """.formatted(String.join("\n", report)));
    }

    @Test
    void commandPropertiesMatchThoseRecordedFromRedis() throws IOException {
        var recorded = byName(lines("/redis-7.0/commands.txt"));
        var differences = new ArrayList<String>();
        for (var command : TABLE.allCommands()) {
            var theirs = recorded.get(command.name);
            if (theirs == null || withoutOwn(theirs).equals(withoutOwn(line(command)))) {
                continue;
            }
            differences.add("ours   " + line(command) + "\nredis  " + theirs);
        }
        assertEquals("", String.join("\n", differences));
    }

    /// Removes the intended differences between our commands and the recorded ones of Redis.
    private static String withoutOwn(String line) {
        if (line.startsWith("cluster|")) {
            // The map is available before the data is loaded.
            return line.replace(" loading", "").replace(" no_async_loading", "");
        }
        if (line.startsWith("zrank ") || line.startsWith("zrevrank ")) {
            // WITHSCORE was added in Redis 7.2.
            return line.replace("arity -3", "arity 3");
        }
        if (line.startsWith("command|getkeys")) {
            // Since Redis 7.2, the command may have no arguments.
            return line.replace("arity -4", "arity -3");
        }
        if (line.startsWith("b")) {
            // Since Redis 7.2, scripts may call blocking commands.
            return line.replace("blocking denyoom noscript", "blocking denyoom")
                    .replace("blocking noscript", "blocking")
                    .replace("blocking fast noscript", "blocking fast");
        }
        if (line.startsWith("sinterstore ")) {
            // Later versions say that it overwrites its destination.
            return line.replace("RW update", "OW update");
        }
        if (line.startsWith("wait ")) {
            // Since Redis 7.2, scripts may call it.
            return line.replace("noscript | @connection", "blocking | @blocking @connection");
        }
        return line;
    }

    @Test
    void onlyNewerCommandsAreMissingFromTheRedisRecording() throws IOException {
        var recorded = byName(lines("/redis-7.0/commands.txt"));
        for (var command : TABLE.allCommands()) {
            assertTrue(
                    recorded.containsKey(command.name) || isAfter(command.sinceVersion(), RECORDED_VERSION),
                    command.name + " is said to be in Redis since " + command.sinceVersion());
        }
    }

    @Test
    void everyDeclarationIsComplete() {
        for (var command : TABLE.allCommands()) {
            assertTrue(command.summary().endsWith("."), command.name + " needs a sentence: .does(…)");
            assertTrue(
                    command.sinceVersion().matches("\\d+\\.\\d+\\.\\d+"), command.name + " needs a version: .since(…)");
            assertTrue(!command.complexity().isEmpty(), command.name + " needs a cost: .since(…)");
        }
    }

    private static boolean isAfter(String version, String other) {
        return Version.parse(version).compareTo(Version.parse(other)) > 0;
    }

    /// One line with all derived properties; record-redis writes the same format.
    private static String line(Command command) {
        return String.join(
                " | ",
                command.name,
                "arity " + command.arity,
                "keys " + command.firstKeyIndex + " " + command.lastKeyIndex + " " + command.keyStep,
                orNone(CommandInfo.flagNames(command).stream().sorted().collect(Collectors.joining(" "))),
                orNone(CommandInfo.categoryNames(command).stream().sorted().collect(Collectors.joining(" "))),
                orNone(specs(command)));
    }

    private static String specs(Command command) {
        return IntStream.range(0, command.keySpecs().size())
                .mapToObj(i -> command.keyAccesses().get(i).flagNames().stream()
                                .sorted()
                                .collect(Collectors.joining(" "))
                        + " "
                        + spec(command.keySpecs().get(i)))
                .collect(Collectors.joining("; "));
    }

    private static String spec(KeySpec spec) {
        return switch (spec) {
            case Range range ->
                "at " + range.firstKeyIndex() + " to " + range.lastKeyOffset() + " step " + range.keyStep();
            case Counted counted -> "at " + counted.numkeysIndex() + " counted 0 1 " + counted.keyStep();
            case Behind behind -> "after " + behind.keyword() + " from " + behind.searchStartIndex() + " to 0 step 1";
            case HalfAfter half -> "after " + half.keyword() + " from " + half.searchStartIndex() + " to -1 step 1";
            case Rest rest -> "after " + rest.keyword() + " from -2 to -1 step 1";
            case Unknown unknown -> "unknown unknown";
        };
    }

    private static String orNone(String text) {
        return text.isEmpty() ? "-" : text;
    }

    private static Map<String, String> byName(List<String> lines) {
        var found = new LinkedHashMap<String, String>();
        lines.forEach(line -> found.put(line.substring(0, line.indexOf(' ')), line));
        return found;
    }

    private static List<String> lines(String resource) throws IOException {
        try (var in = DeclarationsTest.class.getResourceAsStream(resource)) {
            return in == null
                    ? List.of()
                    : new String(in.readAllBytes(), StandardCharsets.UTF_8)
                            .lines()
                            .toList();
        }
    }
}
