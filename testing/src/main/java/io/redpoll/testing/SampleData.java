package io.redpoll.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Data with every type and encoding that a [ServerRelease] has, and a check that another server has a copy of it.
/// The commands are in `sample-data.txt`.
public final class SampleData {
    private static final Pattern REPETITION = Pattern.compile("\\{([0-9]+): ([^}]*)}");
    private static final List<String> DATABASES = List.of("3", "0");
    private static final int TIMEOUT_MS = 60_000;

    /// Redis 6.2 shows only the time that is left, and replicates some expiry times that way.
    private static final long TTL_TOLERANCE_MS = 120_000;

    private SampleData() {}

    /// Writes the data to the server at a local port.
    ///
    /// @param prefix for the names of keys and libraries, so that a second call adds the data again
    public static void write(int port, String prefix) throws IOException {
        try (var client = RespClient.latin1(port, TIMEOUT_MS)) {
            for (var line : readCommands()) {
                var reply = client.ask(expand(line).replace("@", prefix));
                if (!reply.startsWith(line.startsWith("?") ? "-ERR" : "-ERR unknown command")) {
                    assertFalse(reply.startsWith("-"), () -> line + ": " + reply);
                }
            }
            var payload = client.askReply("DUMP", prefix + "stream").text();
            assertEquals(
                    "OK",
                    client.askReply("RESTORE", prefix + "restored", "3600000", payload)
                            .text());
        }
    }

    private static List<String> readCommands() throws IOException {
        try (var file = Objects.requireNonNull(SampleData.class.getResourceAsStream("sample-data.txt"))) {
            return new String(file.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
        }
    }

    private static String expand(String line) {
        return REPETITION
                .matcher(line.replaceFirst("^\\?", ""))
                .replaceAll(match -> IntStream.rangeClosed(1, Integer.parseInt(match.group(1)))
                        .mapToObj(number -> match.group(2).replace("%", Integer.toString(number)))
                        .collect(joining(" ")));
    }

    /// Copies all keys with DUMP and RESTORE.
    public static void copyKeys(int sourcePort, int targetPort) throws IOException {
        try (var source = RespClient.latin1(sourcePort, TIMEOUT_MS);
                var target = RespClient.latin1(targetPort, TIMEOUT_MS)) {
            for (var database : DATABASES) {
                source.askReply("SELECT", database);
                target.askReply("SELECT", database);
                for (var key : sortedTexts(source.askReply("KEYS", "*"))) {
                    var expiry = source.askReply("PEXPIRETIME", key);
                    long expiresAtMs = expiry.isError() ? estimateExpiryMs(source, key) : expiry.number();
                    var payload = source.askReply("DUMP", key).text();
                    var time = Long.toString(Math.max(0, expiresAtMs));
                    assertEquals(
                            "OK",
                            target.askReply("RESTORE", key, time, payload, "ABSTTL")
                                    .text(),
                            key);
                }
            }
        }
    }

    private static long estimateExpiryMs(RespClient client, String key) throws IOException {
        long leftMs = client.askReply("PTTL", key).number();
        return leftMs < 0 ? leftMs : System.currentTimeMillis() + leftMs;
    }

    /// Asserts that two local servers have the same keys and function libraries.
    public static void assertSameData(int sourcePort, int copyPort) throws IOException {
        assertSameKeys(sourcePort, copyPort);
        try (var source = new RespClient(sourcePort);
                var copy = new RespClient(copyPort)) {
            assertEquals(libraries(source), libraries(copy));
        }
    }

    private static List<String> libraries(RespClient client) throws IOException {
        return client.askReply("FUNCTION", "LIST", "WITHCODE").items().stream()
                .map(library -> library.get("library_code").text())
                .sorted()
                .toList();
    }

    /// Asserts that two local servers have the same keys, with the same values and expiry times.
    public static void assertSameKeys(int sourcePort, int copyPort) throws IOException {
        try (var source = RespClient.latin1(sourcePort, TIMEOUT_MS);
                var copy = RespClient.latin1(copyPort, TIMEOUT_MS)) {
            for (var database : DATABASES) {
                source.askReply("SELECT", database);
                copy.askReply("SELECT", database);
                var keys = sortedTexts(source.askReply("KEYS", "*"));
                assertFalse(keys.isEmpty());
                assertEquals(keys, sortedTexts(copy.askReply("KEYS", "*")));
                for (var key : keys) {
                    assertEquals(readValue(source, key), readValue(copy, key), key);
                    assertSameExpiry(source, copy, key);
                }
            }
        }
    }

    private static void assertSameExpiry(RespClient source, RespClient copy, String key) throws IOException {
        var expiry = source.askReply("PEXPIRETIME", key);
        if (expiry.isError()) {
            long differenceMs = estimateExpiryMs(source, key) - estimateExpiryMs(copy, key);
            assertTrue(Math.abs(differenceMs) < TTL_TOLERANCE_MS, key);
        } else {
            assertEquals(expiry, copy.askReply("PEXPIRETIME", key), key);
        }
    }

    private static String readValue(RespClient client, String key) throws IOException {
        var type = client.askReply("TYPE", key).text();
        Object value = switch (type) {
            case "string" -> client.askReply("GET", key);
            case "list" -> client.askReply("LRANGE", key, "0", "-1");
            case "set" -> sortedTexts(client.askReply("SMEMBERS", key));
            case "hash" -> readHash(client, key);
            case "zset" -> readSortedSet(client, key);
            case "stream" -> readStream(client, key);
            case "array" -> List.of(client.askReply("ARSCAN", key, "0", "99999999999"), client.askReply("ARNEXT", key));
            default -> throw new AssertionError(key + " has the type " + type);
        };
        return type + " " + value;
    }

    private static List<Object> readHash(RespClient client, String key) throws IOException {
        var fields = sortedTexts(client.askReply("HKEYS", key));
        var values = askWith(client, fields, "HMGET", key);
        var times = askWith(client, fields, "HPEXPIRETIME", key, "FIELDS", Integer.toString(fields.size()));
        boolean hasTimes = times.items().stream().anyMatch(time -> time.number() > 0);
        return hasTimes ? List.of(fields, values, times) : List.of(fields, values);
    }

    private static Reply askWith(RespClient client, List<String> lastWords, String... firstWords) throws IOException {
        var words = new ArrayList<>(List.of(firstWords));
        words.addAll(lastWords);
        return client.askReply(words.toArray(String[]::new));
    }

    /// Parses the scores, because older servers show more digits.
    private static List<String> readSortedSet(RespClient client, String key) throws IOException {
        var items = client.askReply("ZRANGE", key, "0", "-1", "WITHSCORES").items();
        return IntStream.range(0, items.size() / 2)
                .mapToObj(i -> items.get(2 * i) + " "
                        + Double.parseDouble(items.get(2 * i + 1).text().replace("inf", "Infinity")))
                .toList();
    }

    /// Reads the parts of a stream that every release has and replicates.
    private static List<Reply> readStream(RespClient client, String key) throws IOException {
        var stream = client.askReply("XINFO", "STREAM", key, "FULL", "COUNT", "0");
        var parts = new ArrayList<>(List.of(stream.get("entries"), stream.get("last-generated-id")));
        for (var group : stream.get("groups").items()) {
            parts.addAll(List.of(group.get("name"), group.get("last-delivered-id"), group.get("pending")));
            for (var consumer : group.get("consumers").items()) {
                parts.addAll(List.of(consumer.get("name"), consumer.get("pending")));
            }
        }
        return parts;
    }

    private static List<String> sortedTexts(Reply reply) {
        return reply.items().stream().map(Reply::text).sorted().toList();
    }
}
