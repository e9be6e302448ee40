package io.redpoll.node.differential;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.differential.Comparison.Failure;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Compares a node with real servers: the same commands must give the same replies and events, serve the same blocked
/// clients, and leave the same data, also on the node's replica.
///
/// `differential.txt` lists the known differences. `docs/contributing.md` describes the properties that make the run
/// longer, or select a part of it.
@Needs(REAL_SERVER)
class RealServerTest {
    private static final int BATCHES =
            Integer.getInteger("differential.batches", Tier.current().pick(9, 36, 4000));

    /// Must match the whole [name][Subject#name()] of a subject.
    private static final Pattern SELECTED_SUBJECTS = selection("subjects");

    /// Must occur in the steps of a fixed case, or of the example of an excuse.
    private static final Pattern SELECTED_EXAMPLES = selection("examples");

    /// The limits are so small that a few elements change the encoding, or fill a chunk of a stream.
    private static final String[] SETTINGS = {
        "--save", "",
        "--databases", Integer.toString(DataReader.DATABASES),
        "--hash-max-listpack-entries", "8",
        "--set-max-intset-entries", "8",
        "--set-max-listpack-entries", "12",
        "--zset-max-listpack-entries", "8",
        "--list-max-listpack-size", "8",
        "--stream-node-max-entries", "4"
    };

    /// Cases that run with every seed.
    private static final List<String> CASES = List.of(
            "INCRBYFLOAT s1 0.1 ; INCRBYFLOAT s1 1e-7 ; HINCRBYFLOAT h1 a 0.1 ; HINCRBYFLOAT h1 a 17179869184",
            "SETEX s1 1000 a ; PSETEX s2 2000000 a ; SET s3 a EX 3000 ; EXPIRE s1 4000 ; GETEX s2 EX 5000 ; TTL s3",
            "HSET h1 a 1 b 2 ; HEXPIRE h1 1000 FIELDS 1 a ; HSETEX h1 EX 2000 FIELDS 1 c 3 ; HPERSIST h1 FIELDS 1 a",
            """
            blocking BLPOP l1 l2 0
            blocking BLMOVE l2 l3 LEFT RIGHT 0
            blocking BRPOP l3 0
            blocking BLMPOP 0 1 l2 LEFT COUNT 2
            transaction RPUSH l2 a b & RPUSH l2 c d e
            """,
            "INCRBYFLOAT s1 1 ; OBJECT ENCODING s1 ; SET s2 1 ; SETBIT s2 7 1 ; OBJECT ENCODING s2",
            "RPUSH l1 a ; SETRANGE l1 9223372036854775807 a ; HGETEX l1 FIELDS 2 a",
            "XPENDING x1 \\xff ; EXPIRE s1 1 \\xff ; OBJECT \\xff",
            "blocking BZPOPMIN z1 0 ; blocking BZPOPMAX z1 0 ; ZADD z1 1 a ; ZADD z2 1 a 2 b ; RENAME z2 z1",
            """
            XGROUP CREATE x1 ga 0 MKSTREAM
            blocking XREADGROUP GROUP ga ca BLOCK 0 STREAMS x1 >
            blocking XREADGROUP GROUP ga cb BLOCK 0 STREAMS x1 >
            blocking XREAD BLOCK 0 STREAMS x1 $
            XADD x1 1-1 a 1
            XADD x1 2-1 a 2
            XCLAIM x1 ga cb 0 1-1 IDLE 5000000
            XPENDING x1 ga - + 10
            XDEL x1 2-1
            XAUTOCLAIM x1 ga ca 0 -
            XINFO CONSUMERS x1 ga
            """,
            """
            XADD x1 1-1 a 1
            XADD x1 2-1 a 1
            XADD x1 3-1 a 1
            XGROUP CREATE x1 ga 0
            XREADGROUP GROUP ga ca COUNT 1 STREAMS x1 >
            XTRIM x1 MAXLEN 1
            XREADGROUP GROUP ga ca STREAMS x1 >
            XGROUP CREATE x1 gb 3-1 ENTRIESREAD 5
            XSETID x1 4-1 ENTRIESADDED 1
            XREAD STREAMS x1 +
            """);

    /// The first failure of each kind.
    private final Map<String, String> failures = new LinkedHashMap<>();

    @ParameterizedTest
    @MethodSource("selectedServers")
    void nodeBehavesLikeARealServer(RealServer server, @TempDir Path directory) throws IOException {
        // With one event loop, CLIENT LIST does not show a client as blocked after it was served.
        try (var real = server.start(directory, SETTINGS);
                var node = TestServers.start(settingsWith("--dialect", server.dialect(), "--io-threads", "1"));
                var replica = TestServers.start(
                        settingsWith("--dialect", server.dialect(), "--replicaof", "127.0.0.1 " + node.port()));
                var comparison = new Comparison(real.port(), node.port(), replica.port())) {
            var excuses = Excuse.of(server);
            for (var steps :
                    CASES.stream().filter(SELECTED_EXAMPLES.asPredicate()).toList()) {
                for (int protocol = 2; protocol <= 3; protocol++) {
                    comparison
                            .run(Step.parseAll(steps), excuses, protocol, "E" + server.eventClasses())
                            .ifPresent(failure -> add(failure, "a fixed case"));
                }
            }
            for (var excuse : excuses) {
                checkIsNeeded(excuse, excuses, comparison, "E" + server.eventClasses());
            }
            var groups =
                    CommandDocs.of(real.port()).stream().map(CommandDocs::group).toList();
            var subjects = Subject.ALL.stream()
                    .filter(subject -> groups.containsAll(subject.groups()))
                    .filter(subject -> SELECTED_SUBJECTS.matcher(subject.name()).matches())
                    .toList();
            var documented = commandsOfBoth(real.port(), node.port(), subjects);
            var seeds = new Random(Seed.constantUntilFullRun());
            for (int batch = 0; batch < BATCHES && !subjects.isEmpty(); batch++) {
                var random = new Random(seeds.nextLong());
                int protocol = 2 + random.nextInt(2);
                var events = (random.nextBoolean() ? "K" : "E") + server.eventClasses();
                var subject = subjects.get(batch % subjects.size());
                var origin = "batch " + batch + ", RESP" + protocol;
                comparison
                        .run(
                                RandomSteps.batch(subject, documented, excuses, protocol, random),
                                excuses,
                                protocol,
                                events)
                        .ifPresent(failure -> add(failure, origin));
            }
        } catch (IOException lost) {
            throw new AssertionError(report(server), lost);
        }
        assertTrue(failures.isEmpty(), () -> report(server));
    }

    private static Pattern selection(String property) {
        return Pattern.compile(System.getProperty("differential." + property, ".*"), Pattern.CASE_INSENSITIVE);
    }

    static Stream<RealServer> selectedServers() {
        var selected = selection("servers");
        return Stream.of(RealServer.values())
                .filter(server -> selected.matcher(server.dialect()).matches());
    }

    /// The server's commands that the node has, too. A missing command of the subjects is one failure, and is not
    /// sent, because it would end most batches early.
    private List<CommandDocs> commandsOfBoth(int realPort, int nodePort, List<Subject> subjects) throws IOException {
        var ourNames = CommandDocs.of(nodePort).stream().map(CommandDocs::name).toList();
        var shared = new ArrayList<CommandDocs>();
        for (var command : CommandDocs.of(realPort)) {
            if (ourNames.contains(command.name())) {
                shared.add(command);
            } else if (subjects.stream().anyMatch(subject -> subject.groups().contains(command.group()))) {
                failures.put(command.name(), "The node lacks the command " + command.name());
            }
        }
        return shared;
    }

    private static String[] settingsWith(String... more) {
        return Stream.concat(Stream.of(SETTINGS), Stream.of(more)).toArray(String[]::new);
    }

    /// Each example of an excuse must pass with all excuses, and fail without this one.
    private void checkIsNeeded(Excuse excuse, List<Excuse> all, Comparison comparison, String events)
            throws IOException {
        var others = new ArrayList<>(all);
        others.remove(excuse);
        for (var example : excuse.examples().stream()
                .filter(SELECTED_EXAMPLES.asPredicate())
                .toList()) {
            var steps = Step.parseAll(example);
            comparison.run(steps, all, 2, events).ifPresent(failure -> add(failure, "the example " + example));
            if (comparison.run(steps, others, 2, events).isEmpty()) {
                failures.put(example, "The excuse \"" + excuse.reason() + "\" is not needed for " + example);
            }
        }
    }

    private void add(Failure failure, String origin) {
        failures.putIfAbsent(failure.kind(), "In " + origin + ": " + failure.description());
    }

    private String report(RealServer server) {
        return "Differences from " + server.dialect() + ":\n" + String.join("\n", failures.values()) + "\n";
    }
}
