package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.redpoll.node.command.Families;
import io.redpoll.node.command.RandomCalls;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Many clients send calls of every command with extreme and random arguments to a node with the default heap. The node
/// must not stop or log an exception, must answer other clients meanwhile and stay within its memory, and a replica
/// must have the same data afterwards.
///
/// The time that other clients wait is only printed, because it depends on other work on the machine. `LoopTimeTest`
/// checks that no single call blocks an event loop.
///
/// `-Dhostile.seconds=600 -Dseed=2` runs it for longer, with other calls. Their order across clients is always
/// different.
@Needs(PROCESS)
@Rotates
class HostileClientsTest {
    private static final int CLIENTS = 60;

    /// One client out of this many reads no replies.
    private static final int READERS_PER_MUTE = 10;

    private static final int MAXMEMORY_MB = 300;

    private static final int MAXMEMORY_CLIENTS_MB = 300;

    /// The value of `proto-max-bulk-len`, which limits strings.
    private static final int VALUE_MB = 64;

    /// The memory that a node may use besides `maxmemory` and `maxmemory-clients`: heap and code, and four times
    /// the largest value for each thread that runs commands (two event loops and four workers). These are the
    /// former value, the new one, its record, and the copy in the journal.
    private static final int OVERHEAD_MB = 700 + 6 * 4 * VALUE_MB;

    private static final Duration SCRIPT_ENDS = Duration.ofSeconds(60);

    private static final int DATABASES = 16;

    /// Number of keys of each type, which [RandomCalls] names.
    private static final int KEYS = 8;

    private static final int LARGE = 60_000;
    private static final int AT_A_TIME = 20_000;

    private static final Pattern FAULT =
            Pattern.compile("(?m)^.*(?:SEVERE|Exception|AssertionError|OutOfMemory|Error:).*(?:\\R.*){0,12}");

    private final long seconds = Long.getLong("hostile.seconds", Tier.current().pick(0, 10, 600));
    private final long seed = Seed.get();

    @TempDir
    private Path directory;

    @Test
    void noCommandDamagesTheNode() throws Exception {
        try (var master = start("master");
                var replica = start("replica", "--replicaof", "127.0.0.1 " + master.port)) {
            List<byte[]> dumps;
            try (var peer = new RespClient(master.port)) {
                fillLarge(peer);
                dumps = dumps(peer);
            }
            var clients = attack(master, dumps);
            try {
                look(master, replica);
            } catch (AssertionError | IOException e) {
                fail(
                        "seed " + seed + ": " + e.getMessage() + "\n" + faults(master) + "\nlast calls:\n"
                                + last(clients),
                        e);
            }
        }
    }

    private NodeProcess start(String name, String... directives) throws IOException {
        var all = new ArrayList<>(List.of(
                "--maxmemory",
                MAXMEMORY_MB + "mb",
                "--maxmemory-clients",
                MAXMEMORY_CLIENTS_MB + "mb",
                "--proto-max-bulk-len",
                VALUE_MB + "mb",
                "--maxmemory-policy",
                "allkeys-random",
                "--enable-debug-command",
                "yes"));
        all.addAll(List.of(directives));
        var home = Files.createDirectory(directory.resolve(name));
        return new NodeProcess(home, home.resolve("node.log"), NodeProcess.launchCommand(), all.toArray(String[]::new));
    }

    private static void fillLarge(RespClient peer) throws IOException {
        for (int from = 0; from < LARGE; from += AT_A_TIME) {
            var numbers = numbers(from, AT_A_TIME);
            var pairs = pairs(numbers);
            peer.ask("RPUSH list:large " + String.join(" ", numbers));
            peer.ask("SADD set:large " + String.join(" ", numbers));
            peer.ask("ZADD zset:large " + pairs);
            peer.ask("HSET hash:large " + pairs);
            peer.ask("ARMSET array:large " + pairs);
            peer.ask("BF.MADD bloom:large " + String.join(" ", numbers));
            peer.ask("EVAL \"for i=1," + AT_A_TIME
                    + " do redis.call('XADD', KEYS[1], '*', 'f', i) end\" 1 stream:large");
        }
        peer.ask("SETRANGE string:large 20000000 x");
    }

    private static List<String> numbers(int from, int count) {
        return IntStream.range(from, from + count).mapToObj(Integer::toString).toList();
    }

    private static String pairs(List<String> numbers) {
        return String.join(" ", numbers.stream().map(n -> n + " " + n).toList());
    }

    /// Payloads of DUMP for values of all types, in several encodings.
    private static List<byte[]> dumps(RespClient peer) throws IOException {
        var few = numbers(0, 5);
        var many = numbers(0, 700);
        var dumps = new ArrayList<byte[]>();
        for (var command : List.of(
                "SET dumped 12",
                "SET dumped " + "abcabc".repeat(40),
                "PFADD dumped a b c",
                "RPUSH dumped a " + String.join(" ", few),
                "RPUSH dumped a " + String.join(" ", many),
                "SADD dumped " + String.join(" ", few),
                "SADD dumped a " + String.join(" ", few),
                "SADD dumped a " + String.join(" ", many),
                "HSET dumped " + pairs(few),
                "HSET dumped " + pairs(many),
                "ZADD dumped " + pairs(few),
                "ZADD dumped " + pairs(many),
                "ARINSERT dumped " + "abcabc".repeat(40) + " " + String.join(" ", few),
                "ARMSET dumped " + pairs(many),
                "BF.MADD dumped " + String.join(" ", many),
                "XADD dumped * " + pairs(many))) {
            peer.ask("DEL dumped");
            peer.ask(command);
            var reply = peer.askBytes("DUMP dumped");
            dumps.add(Arrays.copyOf(reply, reply.length - 2));
        }
        return dumps;
    }

    private List<HostileClient> attack(NodeProcess master, List<byte[]> dumps)
            throws IOException, InterruptedException {
        var table = Families.table();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        var random = new SplittableRandom(seed);
        var clients = new ArrayList<HostileClient>();
        for (int i = 0; i < CLIENTS; i++) {
            var own = random.split();
            clients.add(
                    new HostileClient(master.port, i % READERS_PER_MUTE != 0, new RandomCalls(table, dumps, own), own));
        }
        var threads =
                clients.stream().map(client -> Thread.ofVirtual().start(client)).toList();
        var probe = new PingProbe(master, deadline);
        probe.run();
        for (var client : clients) {
            client.close();
        }
        for (var thread : threads) {
            thread.join();
        }
        System.out.println(clients.stream().mapToLong(HostileClient::sent).sum() + " calls; " + probe);
        assertNull(probe.failure());
        return clients;
    }

    private void look(NodeProcess master, NodeProcess replica) throws IOException {
        assertTrue(!master.awaitEnd(100), "the node has ended");
        assertTrue(!replica.awaitEnd(1), () -> "the replica has ended: " + faults(replica));
        assertEquals("", faults(master));
        assertEquals("", faults(replica));
        try (var peer = new RespClient(master.port);
                var other = new RespClient(replica.port)) {
            long peakMb = master.statusMib("VmHWM");
            System.out.println("most memory: " + peakMb + " MB");
            assertTrue(
                    peakMb < MAXMEMORY_MB + MAXMEMORY_CLIENTS_MB + OVERHEAD_MB,
                    () -> "the node took " + peakMb + " MB");
            Await.until(
                    "the last script ends", SCRIPT_ENDS, () -> peer.ask("PING").equals("+PONG"));
            // A digest locks all slots while it reads every value, which would keep the replica from catching up.
            long offset = peer.infoNumber("master_repl_offset");
            Await.until("the replica has caught up", () -> other.infoNumber("master_repl_offset") >= offset);
            try {
                Await.until("the same data on the replica", () -> digest(peer).equals(digest(other)));
            } catch (AssertionError e) {
                fail("differs on the replica: " + differences(peer, other), e);
            }
        }
        assertEquals("", faults(master));
    }

    /// Keys whose values differ between the master and the replica.
    private static List<String> differences(RespClient master, RespClient replica) throws IOException {
        var different = new ArrayList<String>();
        for (int db = 0; db < DATABASES; db++) {
            master.ask("SELECT " + db);
            replica.ask("SELECT " + db);
            for (int number = 0; number < KEYS; number++) {
                for (var type : List.of("string", "list", "hash", "set", "zset", "stream")) {
                    var key = type + ":" + (number == 0 ? "large" : number);
                    var here = master.ask("DEBUG DIGEST-VALUE " + key);
                    var there = replica.ask("DEBUG DIGEST-VALUE " + key);
                    if (!here.equals(there)) {
                        different.add("db " + db + " " + key + " " + master.ask("TYPE " + key) + " "
                                + master.ask("OBJECT ENCODING " + key) + " " + master.ask("PTTL " + key) + " there "
                                + replica.ask("TYPE " + key) + " " + replica.ask("PTTL " + key));
                    }
                }
            }
        }
        return different;
    }

    private static String digest(RespClient peer) throws IOException {
        var digest = peer.ask("DEBUG DIGEST");
        assertTrue(digest.matches("\\+[0-9a-f]{40}"), digest);
        return digest;
    }

    private static String faults(NodeProcess node) {
        try {
            var found = FAULT.matcher(node.log());
            return found.find() ? found.group() : "";
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static String last(List<HostileClient> clients) {
        return String.join(
                "\n",
                clients.stream()
                        .map(client -> String.join("\n  ", client.last()))
                        .toList());
    }
}
