package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Splitter;
import com.google.common.collect.Sets;
import io.redpoll.node.server.LogWatch;
import io.redpoll.testing.Await;
import io.redpoll.testing.Reply;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// Whatever CONFIG SET accepts has its effect, or is in [OtherDirectives] and causes a warning.
///
/// A new directive needs a line in `directive-effects.txt`, or a test that is marked with [EffectOf].
class DirectiveEffectsTest {
    private static final Pattern EFFECT_MARK = Pattern.compile("@EffectOf\\(([^)]*)\\)");
    private static final Pattern QUOTED = Pattern.compile("\"([a-z0-9-]+)\"");

    private record Probe(String assignments, List<String> commands, Pattern effect) {
        static Probe parse(String line) {
            var columns = Splitter.on(" | ").splitToList(line);
            return new Probe(
                    columns.get(0), Splitter.on("; ").splitToList(columns.get(1)), Pattern.compile(columns.get(2)));
        }

        String directive() {
            return assignments.substring(0, assignments.indexOf(' '));
        }

        String lastReply(RespClient client) throws IOException {
            var reply = "";
            for (var command : commands) {
                reply = client.ask(command);
            }
            return reply;
        }
    }

    private static ProbedNode shared;

    @BeforeAll
    static void startNode() throws IOException {
        shared = new ProbedNode("--enable-debug-command yes");
    }

    @AfterAll
    static void closeNode() throws IOException {
        shared.close();
    }

    @Test
    void everyChangeableDirectiveIsProbedOrListedAsNotNeeded() throws IOException {
        var probed = new TreeSet<>(markedDirectives());
        probes().forEach(probe -> probed.add(probe.directive()));
        var effective = NodeDirectives.defaults().settings().stream()
                .filter(setting -> !setting.isImmutable() && !setting.isUnsupported() && !setting.hasNoEffect())
                .map(Setting::name)
                .collect(Collectors.toCollection(TreeSet::new));

        assertEquals(Set.of(), Sets.difference(effective, probed), "these need a probe: see DirectiveEffectsTest");
        assertEquals(
                Set.of(), Sets.difference(probed, effective), "these are probed, but CONFIG SET has no use for them");
    }

    @Test
    void directivesWithoutEffectAreInOneListAndCauseAWarning() throws IOException {
        var defaults = NodeDirectives.defaults();
        for (var setting :
                defaults.settings().stream().filter(Setting::hasNoEffect).toList()) {
            assertTrue(
                    OtherDirectives.ALL.declaredSettings().contains(setting), setting + " belongs in OtherDirectives");
            if (!setting.isImmutable()) {
                try (var log = new LogWatch()) {
                    shared.set(setting + " \"" + defaults.valueAsText(setting.name()) + "\"");
                    assertTrue(log.messages().contains("The directive " + setting + " has no effect here"), log::text);
                }
            }
        }
    }

    @TestFactory
    @Tag("slow")
    Stream<DynamicTest> directiveChangesAReply() throws IOException {
        return probes().stream().map(probe -> DynamicTest.dynamicTest(probe.assignments, () -> run(probe)));
    }

    private static void run(Probe probe) throws IOException {
        var original = shared.client.askReply("CONFIG", "GET", "*");
        try (var client = connectToEmptyNode()) {
            var reply = probe.lastReply(client);
            assertFalse(probe.effect.matcher(reply).find(), probe + " without the directive: " + reply);
        } finally {
            restore(original);
        }
        try (var client = connectToEmptyNode()) {
            shared.set(probe.assignments);
            Await.untilNothingMissing(Duration.ofSeconds(10), () -> {
                var reply = probe.lastReply(client);
                return probe.effect.matcher(reply).find() ? null : probe + ": " + reply;
            });
        } finally {
            restore(original);
        }
    }

    private static RespClient connectToEmptyNode() throws IOException {
        assertEquals("+OK", shared.ask("FLUSHALL"));
        return shared.connect();
    }

    private static void restore(Reply original) throws IOException {
        var current = shared.client.askReply("CONFIG", "GET", "*");
        for (int i = 0; i < original.items().size(); i += 2) {
            var name = original.items().get(i).text();
            var value = original.items().get(i + 1);
            if (!value.equals(current.get(name))) {
                shared.set(name + " \"" + value.text() + "\"");
            }
        }
    }

    private static List<Probe> probes() throws IOException {
        return Files.readAllLines(Path.of("src/test/resources/directive-effects.txt")).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(Probe::parse)
                .toList();
    }

    private static Set<String> markedDirectives() throws IOException {
        var names = new HashSet<String>();
        try (var files = Files.walk(Path.of("src/test/java"))) {
            for (var file : files.filter(Files::isRegularFile).toList()) {
                EFFECT_MARK
                        .matcher(Files.readString(file))
                        .results()
                        .flatMap(mark -> QUOTED.matcher(mark.group(1)).results())
                        .forEach(name -> names.add(name.group(1)));
            }
        }
        return names;
    }
}
