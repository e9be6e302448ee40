package io.redpoll.node.server;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// HELLO with random arguments, because besides AUTH it is the only command for clients without a password.
class HelloFuzzTest {
    private static final int ROUNDS = Tier.current().pick(150, 150, 15_000);

    private static final int CALLS_OF_A_CLIENT = 8;

    /// A longer command of a client that is not logged in closes the connection, as in Redis.
    private static final int WORDS_MAX = 8;

    /// The pieces from which the arguments are built. A piece may consist of several words.
    private static final List<String> PARTS = List.of(
            "2",
            "3",
            "4",
            "03",
            "-3",
            "99999999999999999999",
            "AUTH default hush",
            "auth default hush",
            "AUTH default Hush",
            "AUTH nobody hush",
            "AUTH default",
            "AUTH",
            "SETNAME name",
            "setname AUTH",
            "SETNAME",
            "default hush",
            "");

    @TempDir
    Path directory;

    @Test
    void helloAuthenticatesOnlyWithTheCorrectPassword() throws IOException {
        long seed = Seed.get();
        var random = new Random(seed);
        int calls = 0;
        int let = 0;
        try (var node = TestServers.start("--requirepass", "hush")) {
            for (int round = 0; round < ROUNDS; round++) {
                boolean mayBeIn = false;
                try (var client = new RespClient(node.port())) {
                    for (int i = 0; i < CALLS_OF_A_CLIENT; i++, calls++) {
                        var words = words(random);
                        var reply = client.ask(line(words));
                        var told = "seed " + seed + ": HELLO " + words + " gets " + reply;
                        mayBeIn |= hasPassword(words);
                        var pong = client.ask("PING");
                        boolean isIn = pong.equals("+PONG");
                        assertTrue(isIn ? mayBeIn : pong.startsWith("-NOAUTH"), told + ", then PING " + pong);
                        assertTrue(reply.startsWith("-") || (isIn && reply.contains("$server, $redis")), told);
                        let += isIn ? 1 : 0;
                    }
                }
            }
        }
        System.out.println(calls + " calls of HELLO, seed " + seed);
        assertTrue(let > 0, "nobody was let in");
    }

    @Test
    @Needs(REAL_SERVER)
    void repliesMatchRedis() throws IOException {
        long seed = Seed.get();
        var random = new Random(seed);
        try (var node = TestServers.start("--requirepass", "hush");
                var redis = new RedisServer(directory, "--requirepass", "hush")) {
            for (int round = 0; round < ROUNDS; round++) {
                try (var ours = new RespClient(node.port());
                        var theirs = new RespClient(redis.port())) {
                    for (int i = 0; i < CALLS_OF_A_CLIENT; i++) {
                        var words = words(random);
                        var told = "seed " + seed + ": HELLO " + words;
                        var expected = withoutFacts(theirs.ask(line(words)));
                        var reply = withoutFacts(ours.ask(line(words)));
                        if (words.stream().anyMatch("AUTH"::equalsIgnoreCase) && expected.startsWith("-")) {
                            // Redis 7.0 authenticates as soon as it parses AUTH; newer versions do so after the last
                            // option.
                            assertTrue(expected.equals(reply) || expected.startsWith("-WRONGPASS "), told);
                            break;
                        }
                        assertEquals(expected, reply, told);
                    }
                }
            }
        }
    }

    /// Removes the parts that differ between servers.
    private static String withoutFacts(String reply) {
        return reply.replaceAll("\\$version, [^,]+", "")
                .replaceAll("\\$id, [^,]+", "")
                .replace("HELLO <proto> AUTH", "HELLO AUTH"); // the text of newer versions
    }

    private static boolean hasPassword(List<String> words) {
        return IntStream.range(1, Math.max(1, words.size() - 2))
                .anyMatch(i -> words.get(i).equalsIgnoreCase("AUTH")
                        && words.subList(i + 1, i + 3).equals(List.of("default", "hush")));
    }

    /// Creates the arguments. In half of all cases, the first ones are valid.
    private static List<String> words(Random random) {
        var words = random.ints(random.nextInt(4), 0, PARTS.size())
                .mapToObj(PARTS::get)
                .flatMap(part -> Arrays.stream(part.split(" ", -1)))
                .limit(WORDS_MAX)
                .map(word -> random.nextInt(20) > 0 ? word : changed(word, random))
                .collect(Collectors.toList());
        if (random.nextBoolean()) {
            words.addFirst(random.nextBoolean() ? "2" : "3");
        }
        return words;
    }

    private static String changed(String word, Random random) {
        int at = random.nextInt(word.length() + 1);
        return word.substring(0, at) + (char) random.nextInt(1, 128) + word.substring(at);
    }

    /// Builds the HELLO command. Every byte is escaped in hexadecimal, because some bytes have a special meaning for
    /// the test client.
    private static String line(List<String> words) {
        return "HELLO"
                + words.stream()
                        .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                        .map(HelloFuzzTest::quoted)
                        .collect(Collectors.joining());
    }

    private static String quoted(byte[] word) {
        var quoted = new StringBuilder(" \"");
        for (byte next : word) {
            quoted.append("\\x%02x".formatted(next));
        }
        return quoted.append('"').toString();
    }
}
