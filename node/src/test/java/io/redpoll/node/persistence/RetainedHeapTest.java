package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.process.HeapBudget;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Clients fill one structure after the other. Each time, the heap that survives a garbage collection must not grow by
/// more than the node has charged to the [HeapBudget], so that a forgotten or underestimated structure shows.
@Needs(PROCESS)
class RetainedHeapTest {
    /// For classes, threads and the scratch space of commands.
    private static final long ALLOWANCE_BYTES = 3 << 20;

    private static final String LONG = "n".repeat(50_000);
    private static final String NAMES =
            IntStream.range(0, 4_000).mapToObj(i -> " @:" + i).collect(Collectors.joining());

    /// Each connection sends the requests `repeats` times, and stays open. `@` stands for a new number each time.
    private record Load(String name, int connections, int repeats, String requests) {}

    private static final List<Load> LOADS = List.of(
            new Load("connections", 3_000, 1, "CLIENT SETNAME c@"),
            new Load("channels", 5, 2, "SUBSCRIBE" + NAMES),
            new Load("patterns", 1, 100, "PSUBSCRIBE " + LONG + "@"),
            new Load("former subscriptions", 150, 1, "SUBSCRIBE" + NAMES + " last\r\nUNSUBSCRIBE" + NAMES),
            new Load("watched keys", 5, 2, "WATCH" + NAMES),
            new Load("tracked keys", 1, 100, "CLIENT TRACKING ON\r\nEXISTS" + NAMES),
            new Load("prefixes", 100, 1, "CLIENT TRACKING ON BCAST PREFIX @" + LONG),
            new Load("short scripts", 1, 20_000, "SCRIPT LOAD 'return @'"),
            new Load("long scripts", 1, 100, "SCRIPT LOAD 'return [[@" + LONG + "]]'"),
            new Load(
                    "functions",
                    1,
                    50,
                    "FUNCTION LOAD \"#!lua name=l@\\nlocal t = {} redis.register_function('f@', function()"
                            + " for i = 1, 1500 do t[i] = {i .. ''} end end)\"\r\nFCALL f@ 0"),
            new Load("names of users", 1, 70, "ACL SETUSER @" + LONG),
            new Load(
                    "rules of users",
                    1,
                    25,
                    "ACL SETUSER u@" + NAMES.substring(0, 5_000).replace(" ", " ~")),
            new Load("failed logins", 1, 200, "AUTH @" + LONG + " x"),
            new Load("databases", 1, 100, "SELECT @\r\nSET k v"),
            new Load(
                    "slow log",
                    1,
                    1_000,
                    "CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 99999\r\nEXISTS"
                            + (" " + "k".repeat(128)).repeat(30)));

    private final List<RespClient> clients = new ArrayList<>();

    @AfterEach
    void disconnect() throws IOException {
        for (var client : clients) {
            client.close();
        }
    }

    @Test
    void retainedHeapCountsTowardsMemoryUsage(@TempDir Path directory) throws Exception {
        var log = directory.resolve("node.log");
        var command = new ArrayList<>(NodeProcess.launchCommand());
        command.add(1, "-XX:MarkSweepDeadRatio=0"); // otherwise a collection leaves some garbage in place
        try (var node = new NodeProcess(directory, log, command, "--databases", "100");
                var observer = new RespClient(node.port)) {
            var excesses = new ArrayList<String>();
            long before = unchargedBytes(node, observer);
            for (var load : LOADS) {
                run(load, node);
                long after = unchargedBytes(node, observer);
                System.out.println(load.name + ": " + (after - before) / 1024 + " KB more than charged");
                if (after - before > ALLOWANCE_BYTES) {
                    excesses.add(load.name + ": " + (after - before) + " bytes");
                }
                before = after;
            }
            assertEquals(List.of(), excesses);
        }
    }

    /// CLIENT ID keeps the transaction on the event loop.
    @Test
    void eventLoopDoesNotRetainSourceKeysOfItsLastCommand(@TempDir Path directory) throws Exception {
        int sources = 600_000;
        var bitop = "*" + (3 + sources) + "\r\n$5\r\nBITOP\r\n$2\r\nOR\r\n" + "$1\r\nk\r\n".repeat(1 + sources);
        try (var node = new NodeProcess(directory);
                var client = new RespClient(node.port)) {
            long before = unchargedBytes(node, client);

            client.ask("MULTI");
            client.ask("CLIENT ID");
            client.sendRaw(bitop.getBytes(StandardCharsets.US_ASCII));
            assertEquals("+QUEUED", client.read());
            assertTrue(client.ask("EXEC").endsWith(", :0]"));

            long excess = unchargedBytes(node, client) - before;
            assertTrue(excess < ALLOWANCE_BYTES, excess + " bytes");
        }
    }

    private void run(Load load, NodeProcess node) throws IOException {
        for (int i = 0; i < load.connections; i++) {
            var client = new RespClient(node.port);
            clients.add(client);
            for (int repeat = 0; repeat < load.repeats; repeat++) {
                client.sendInline(load.requests.replace("@", Integer.toString(i * load.repeats + repeat)));
            }
            var reply = client.ask("PING done");
            while (!reply.contains("done")) {
                assertTrue(!reply.startsWith("-") || reply.startsWith("-WRONGPASS"), load.name + ": " + reply);
                reply = client.read();
            }
        }
    }

    private static long unchargedBytes(NodeProcess node, RespClient observer) throws Exception {
        long charged = 0;
        for (var owner : HeapBudget.values()) {
            charged += observer.infoNumber("mem_heap_" + owner.name().toLowerCase(Locale.ROOT));
        }
        var jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        var process = new ProcessBuilder(jcmd, Long.toString(node.pid()), "GC.class_histogram").start();
        var histogram = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertTrue(process.waitFor() == 0 && histogram.contains("\nTotal"), histogram);
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1)) - charged;
    }
}
