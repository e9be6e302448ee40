package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.RespCommands;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Rotation;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// No command on keys occupies an event loop for long, whatever its arguments and data are, because long ones run on a
/// worker thread. The calls are generated from the syntax of all commands.
///
/// The test measures the processor time of the event loop, which does not depend on other work on the machine.
@Tag("slow")
class LoopTimeTest {
    private static final int ELEMENTS = 60_000;
    private static final int AT_A_TIME = 20_000;
    private static final int BYTES = 5_000_000;
    private static final int ATTEMPTS = 4;

    /// How many commands are tried outside the full run.
    private static final int COMMANDS = 40;

    /// The actual limit is about 1 ms; code that is not compiled yet and a shared processor need more.
    private static final long LOOP_NS_MAX = 10_000_000;

    /// For calls that are measured only once, with code that may not be compiled yet.
    private static final long ONCE_NS_MAX = 5 * LOOP_NS_MAX;

    /// The assumed rate at which the loop receives a request. That time is not counted, because it is spread over many
    /// short reads.
    private static final long BYTES_IN_A_MS = 500_000;

    /// While a snapshot is written, large values must be copied before they change. That is not measured here.
    private static final String[] OPTIONS = {"--io-threads", "1", "--save", "", "--enable-debug-command", "yes"};

    private static final List<String> LARGE = List.of(
            "string:large",
            "list:large",
            "hash:large",
            "set:large",
            "zset:large",
            "stream:large",
            "array:large",
            "bloom:large");

    @Test
    @Rotates
    void everyLongCommandIsOffloadedFromTheEventLoop() throws IOException {
        var before = loops();
        try (var node = TestServers.start(OPTIONS)) {
            var peer = new RespClient(node.port());
            fill(peer);
            long loop = loops().stream()
                    .filter(id -> !before.contains(id))
                    .findFirst()
                    .orElseThrow();
            var calls = new RandomCalls(
                    Families.table(), List.of(new byte[20]), new SplittableRandom(Seed.constantUntilFullRun()));
            var slow = new ArrayList<String>();
            var commands = Families.table().allCommands().stream()
                    .filter(command ->
                            command.hasKeys() && !command.has(Flag.BLOCKING) && command.group() != Group.SCRIPTING)
                    .toList();
            var chosen = Rotation.sample(
                    commands.stream().map(command -> command.name).toList(), COMMANDS);
            for (var command : commands) {
                var call = calls.onLarge(command); // for all commands, so that a call does not depend on the sample
                if (!chosen.contains(command.name)) {
                    continue;
                }
                var form = Form.values()[command.id() % Form.values().length];
                if (form == Form.SCRIPT && command.has(Flag.NOSCRIPT)) {
                    continue;
                }
                long tookNs = leastNs(peer, loop, call, form);
                if (command.isWrite) {
                    restore(peer, call);
                }
                if (tookNs > LOOP_NS_MAX) {
                    slow.add(form + ": " + text(call) + ": " + tookNs / 1_000_000 + " ms");
                }
            }
            peer.close();
            assertEquals("", String.join("\n", slow));
        }
    }

    /// Calls whose work does not follow from the number of elements.
    @Test
    @Rotates
    void copiesAndLongTransactionsAreOffloaded() throws IOException {
        var before = loops();
        try (var node = TestServers.start(OPTIONS);
                var peer = new RespClient(node.port())) {
            peer.ask("DEBUG POPULATE 200000");
            long loop = loops().stream()
                    .filter(id -> !before.contains(id))
                    .findFirst()
                    .orElseThrow();
            peer.ask("SETRANGE string 100000000 x");
            peer.ask("SADD set " + String.join(" ", Collections.nCopies(5, "few")));
            peer.ask("RPUSH list" + (" " + "x".repeat(9_000)).repeat(5));
            peer.ask("SADD texts a b c d e");
            for (int i = 0; i < 10; i++) {
                peer.ask("RPUSH list " + "x".repeat(10_000_000));
                peer.ask("SADD texts " + i + "x".repeat(10_000_000));
            }
            for (var stream : List.of("one", "two")) {
                peer.ask("EVAL \"for i = 1, 30000 do redis.call('XADD', KEYS[1], i, 'a', 1) end\" 1 " + stream);
                peer.ask("XGROUP CREATE " + stream + " group 0");
            }
            var slow = new ArrayList<String>();
            for (var call : List.of(
                    "XREADGROUP GROUP group c COUNT " + Long.MAX_VALUE + " STREAMS one two > >",
                    "EXPIRE string 1000",
                    "PERSIST string",
                    "MOVE string 1",
                    "COPY list copy",
                    "SUNIONSTORE copy texts",
                    "SINTERSTORE copy texts texts",
                    "ZUNIONSTORE copy 1 texts",
                    "SORT texts ALPHA LIMIT 0 1",
                    "LPOP list 10",
                    "MULTI\nKEYS *\nEXEC",
                    "MULTI\nSCAN 0 COUNT 100000000\nEXEC",
                    "MULTI\nBITFIELD bits SET u8 #100000000 1\nEXEC",
                    "MULTI" + "\nSRANDMEMBER set -10000".repeat(100) + "\nEXEC",
                    "MULTI" + "\nSETRANGE zeros 900000 x\nDEL zeros".repeat(100) + "\nEXEC")) {
                long tookNs = withoutReplies(peer, loop, () -> {
                    for (var line : call.lines().toList()) {
                        peer.send(line);
                    }
                });
                if (tookNs > ONCE_NS_MAX) {
                    slow.add(call.substring(0, Math.min(40, call.length())) + ": " + tookNs / 1_000_000 + " ms");
                }
            }
            assertEquals("", String.join("\n", slow));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PUBLISH @ set", "MULTI\r\nPUBLISH @ set\r\nEXEC", "SET @ 1", "MULTI\r\nSET @ 1\r\nEXEC"})
    @Rotates
    void matchingOfManyPatternsIsOffloaded(String requests) throws IOException {
        var before = loops();
        try (var node = TestServers.start(OPTIONS);
                var subscriber = new RespClient(node.port());
                var peer = new RespClient(node.port())) {
            for (int i = 0; i < 500; i++) {
                subscriber.ask("PSUBSCRIBE *x" + i);
            }
            peer.ask("CONFIG SET notify-keyspace-events KA");
            long loop = loops().stream()
                    .filter(id -> !before.contains(id))
                    .findFirst()
                    .orElseThrow();

            long tookNs = withoutReplies(
                    peer, loop, () -> peer.sendInline(requests.replace("@", "n".repeat(60_000) + "x17")));

            assertTrue(subscriber.read().endsWith("x17, $set]"));
            assertTrue(tookNs < ONCE_NS_MAX, tookNs + " ns");
        }
    }

    @Test
    @Rotates
    void execOfVeryManyCommandsIsOffloaded() throws IOException {
        int count = 1_000_000;
        var before = loops();
        try (var node = TestServers.start(OPTIONS);
                var peer = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            other.ask("PING");
            long loop = loops().stream()
                    .filter(id -> !before.contains(id))
                    .findFirst()
                    .orElseThrow();
            peer.send("CLIENT REPLY OFF");
            peer.send("MULTI");
            peer.sendRaw("*1\r\n$4\r\nPING\r\n".repeat(count).getBytes(StandardCharsets.US_ASCII));
            Await.until("queued", () -> other.ask("CLIENT LIST").contains(" multi=" + count + " "));
            var threads = ManagementFactory.getThreadMXBean();
            long beganNs = threads.getThreadCpuTime(loop);
            peer.send("EXEC");
            peer.send("CLIENT REPLY ON");
            assertEquals("+OK", peer.read());
            long tookNs = threads.getThreadCpuTime(loop) - beganNs;
            assertTrue(tookNs < ONCE_NS_MAX, () -> tookNs / 1_000_000 + " ms");
        }
    }

    /// XREADGROUP stays on the event loop if it may block.
    @Test
    @Rotates
    void trimmedPendingEntriesDoNotSlowXreadgroup() throws IOException {
        var before = loops();
        try (var node = TestServers.start(OPTIONS);
                var peer = new RespClient(node.port())) {
            peer.ask("XGROUP CREATE stream group 0 MKSTREAM");
            long loop = loops().stream()
                    .filter(id -> !before.contains(id))
                    .findFirst()
                    .orElseThrow();
            peer.ask("EVAL \"for i = 1, 1000 do for j = 1, 1000 do redis.call('XADD', KEYS[1], '*', 'a', 1) end"
                    + " redis.call('XREADGROUP', 'GROUP', 'group', 'dead', 'STREAMS', KEYS[1], '>') end\" 1 stream");
            peer.ask("XTRIM stream MAXLEN 1");
            long tookNs = withoutReplies(
                    peer, loop, () -> peer.send("XREADGROUP GROUP group c BLOCK 1 CLAIM 0 STREAMS stream >"));
            assertTrue(tookNs < ONCE_NS_MAX, () -> tookNs / 1_000_000 + " ms");
        }
    }

    @Test
    @Rotates
    void permissionCheckOfManyKeysIsOffloaded() throws IOException {
        var before = loops();
        try (var node = TestServers.start(OPTIONS);
                var peer = new RespClient(node.port())) {
            var patterns = IntStream.range(0, 1000)
                    .mapToObj(i -> " ~tenant:" + i + ":*")
                    .collect(Collectors.joining());
            assertEquals("+OK", peer.ask("ACL SETUSER default resetkeys" + patterns));
            assertEquals("+OK", peer.ask("SET tenant:999:a 1"));
            var exists = "EXISTS" + " tenant:999:a".repeat(2000);
            long loop = loops().stream()
                    .filter(id -> !before.contains(id))
                    .findFirst()
                    .orElseThrow();
            assertEquals(":2000", peer.ask(exists));
            assertEquals("-NOPERM No permissions to access a key", peer.ask(exists + " other"));

            long tookNs = withoutReplies(peer, loop, () -> peer.send(exists));
            assertTrue(tookNs < ONCE_NS_MAX, () -> tookNs / 1_000_000 + " ms");
        }
    }

    private interface Requests {
        void send() throws IOException;
    }

    /// How long the event loop works on some commands. Their replies are not sent, because the time for sending differs
    /// between machines and is spread over many short writes.
    private static long withoutReplies(RespClient peer, long loop, Requests requests) throws IOException {
        var threads = ManagementFactory.getThreadMXBean();
        long beganNs = threads.getThreadCpuTime(loop);
        peer.send("CLIENT REPLY OFF");
        requests.send();
        peer.send("CLIENT REPLY ON");
        assertEquals("+OK", peer.read()); // this runs when the loop has finished all work for the commands
        return threads.getThreadCpuTime(loop) - beganNs;
    }

    /// How a client sends a command.
    private enum Form {
        ALONE,
        TRANSACTION,
        SCRIPT
    }

    private static Set<Long> loops() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("loop-"))
                .map(Thread::threadId)
                .collect(Collectors.toCollection(HashSet::new));
    }

    private static void fill(RespClient peer) throws IOException {
        for (int from = 0; from < ELEMENTS; from += AT_A_TIME) {
            var numbers = IntStream.range(from, from + AT_A_TIME)
                    .mapToObj(Integer::toString)
                    .toList();
            var pairs = numbers.stream().map(number -> number + " " + number).collect(Collectors.joining(" "));
            peer.ask("RPUSH saved:list:large " + String.join(" ", numbers));
            peer.ask("SADD saved:set:large " + String.join(" ", numbers));
            peer.ask("ZADD saved:zset:large " + pairs);
            peer.ask("HSET saved:hash:large " + pairs);
            peer.ask("ARMSET saved:array:large " + pairs);
            peer.ask("BF.MADD saved:bloom:large " + String.join(" ", numbers));
            peer.ask("EVAL \"for i=1," + AT_A_TIME + " do redis.call('XADD', KEYS[1], '*', 'f', i) end\" 1"
                    + " saved:stream:large");
        }
        peer.ask("XGROUP CREATE saved:stream:large g1 0");
        peer.ask("SETRANGE saved:string:large " + BYTES + " x");
        for (var key : LARGE) {
            restore(peer, key);
        }
    }

    private static void restore(RespClient peer, String key) throws IOException {
        peer.ask("COPY saved:" + key + " " + key + " REPLACE");
    }

    /// The shortest time of several attempts with the same data; one is enough if it was fast.
    private static long leastNs(RespClient peer, long loop, List<byte[]> call, Form form) throws IOException {
        long leastNs = Long.MAX_VALUE;
        for (int i = 0; i < ATTEMPTS && leastNs > LOOP_NS_MAX; i++) {
            if (i > 0) {
                restore(peer, call);
            }
            long receivingNs = 1_000_000L * RespCommands.encodeWords(call).length / BYTES_IN_A_MS;
            leastNs = Math.min(leastNs, withoutReplies(peer, loop, () -> send(peer, call, form)) - receivingNs);
        }
        return leastNs;
    }

    private static void send(RespClient peer, List<byte[]> call, Form form) throws IOException {
        switch (form) {
            case ALONE -> peer.sendRaw(RespCommands.encodeWords(call));
            case TRANSACTION -> {
                peer.send("MULTI");
                peer.send("SET written before");
                peer.sendRaw(RespCommands.encodeWords(call));
                peer.send("EXEC");
            }
            case SCRIPT -> {
                var words = new ArrayList<byte[]>();
                for (var word : List.of("EVAL", "return redis.call(unpack(ARGV))", "0")) {
                    words.add(word.getBytes(StandardCharsets.US_ASCII));
                }
                words.addAll(call);
                peer.sendRaw(RespCommands.encodeWords(words));
            }
        }
    }

    /// Restores the original values of a call's keys.
    private static void restore(RespClient peer, List<byte[]> call) throws IOException {
        for (var key : LARGE) {
            if (call.stream().anyMatch(word -> Arrays.equals(word, key.getBytes(StandardCharsets.US_ASCII)))) {
                restore(peer, key);
            }
        }
    }

    private static String text(List<byte[]> call) {
        return call.stream()
                .map(word -> new String(Arrays.copyOf(word, Math.min(word.length, 40)), StandardCharsets.ISO_8859_1))
                .collect(Collectors.joining(" "));
    }
}
