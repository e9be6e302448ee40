package io.redpoll.node.differential;

import static io.redpoll.testing.Need.REAL_SERVER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.base.Splitter;
import com.google.common.io.Resources;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Compares the commands about the server with those of real servers: ACL, CLIENT, COMMAND, CONFIG, transactions,
/// scripts and functions. Replies and errors must be equal; there are no excuses.
///
/// `-Ddifferential.batches=1000` sets the number of random batches.
@Needs(REAL_SERVER)
class ServerRepliesTest {
    private static final int BATCHES =
            Integer.getInteger("differential.batches", Tier.current().pick(10, 25, 250));
    private static final int COMMANDS_PER_BATCH = 40;
    private static final List<String> SUBJECTS = List.of("acl", "client", "config", "script", "function");
    private static final Pattern PLACEHOLDER = Pattern.compile("<([a-z-]+)>");
    private static final List<String> CLEANUP =
            List.of("FLUSHALL", "SCRIPT FLUSH", "FUNCTION FLUSH", "ACL DELUSER u v", "ACL LOG RESET");

    /// The fields of ACL LOG that depend on the time or on the connection.
    private static final Pattern VARYING_FIELDS =
            Pattern.compile(", \\$age-seconds, .*?\\$timestamp-last-updated, :\\d+");

    @ParameterizedTest
    @EnumSource
    void repliesMatchARealServer(RealServer server, @TempDir Path directory) throws IOException {
        var differences = new ArrayList<String>();
        try (var real = server.start(directory);
                var node = TestServers.start("--dialect", server.dialect(), "--save", "")) {
            for (var block : Splitter.on("\n\n").split(read("server-commands.txt"))) {
                differences.addAll(compare(commandsFor(server, block), 3, real.port(), node.port()));
            }
            var alternatives = readAlternatives();
            var random = new Random(Seed.constantUntilFullRun());
            for (int batch = 0; batch < BATCHES && differences.isEmpty(); batch++) {
                var subject = SUBJECTS.get(batch % SUBJECTS.size());
                var commands = Stream.generate(() -> expand(subject, alternatives, random))
                        .limit(COMMANDS_PER_BATCH)
                        .toList();
                differences.addAll(compare(commands, 2 + random.nextInt(2), real.port(), node.port()));
            }
        }
        assertEquals("", String.join("\n", differences));
    }

    private static List<String> commandsFor(RealServer server, String block) {
        return block.lines()
                .map(line -> line.replaceFirst("^" + server.dialect() + " ", ""))
                .filter(line -> !line.matches("(#|redis |valkey ).*"))
                .toList();
    }

    private static Map<String, List<String>> readAlternatives() throws IOException {
        return read("random-server-commands.txt")
                .lines()
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .map(line -> line.split(" = ", 2))
                .collect(Collectors.toMap(
                        parts -> parts[0], parts -> Splitter.on(" ; ").splitToList(parts[1])));
    }

    private static String expand(String placeholder, Map<String, List<String>> alternatives, Random random) {
        var choices = Objects.requireNonNull(alternatives.get(placeholder), placeholder);
        return PLACEHOLDER
                .matcher(choices.get(random.nextInt(choices.size())))
                .replaceAll(match -> Matcher.quoteReplacement(expand(match.group(1), alternatives, random)));
    }

    /// Runs the commands on a new connection to each server, and describes the replies that differ.
    private static List<String> compare(List<String> commands, int protocol, int realPort, int nodePort)
            throws IOException {
        var theirs = run(commands, protocol, realPort);
        var ours = run(commands, protocol, nodePort);
        var differences = new ArrayList<String>();
        for (int i = 0; i < commands.size(); i++) {
            if (!theirs.get(i).equals(ours.get(i))) {
                differences.add(commands.get(i) + "\n  theirs " + theirs.get(i) + "\n  ours   " + ours.get(i));
            }
        }
        return differences;
    }

    private static List<String> run(List<String> commands, int protocol, int port) throws IOException {
        var replies = new ArrayList<String>();
        try (var client = new RespClient(port)) {
            client.ask("HELLO " + protocol);
            for (var command : CLEANUP) {
                client.ask(command);
            }
            for (var command : commands) {
                client.send(command);
                replies.add(
                        VARYING_FIELDS.matcher(client.readReply().toString()).replaceAll(""));
            }
        }
        return replies;
    }

    private static String read(String resource) throws IOException {
        return Resources.toString(Resources.getResource(resource), UTF_8);
    }
}
