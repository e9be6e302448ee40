package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.redpoll.node.TestServers;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A command can run on every event loop at once, so it must charge the [HeapBudget] before it copies a long text that
/// the node keeps. The test stores such texts, uses up the budget, and measures what each command still allocates.
@Tag("slow")
class TemporaryHeapTest {
    private static final int TEXT_BYTES_MAX = 4 << 20;

    /// What each event loop may use without a charge.
    private static final long ALLOWANCE_BYTES = 2 << 20;

    /// `@` stands for the longest text that the command accepts.
    private static final List<String> STORING = List.of(
            "CONFIG SET slowlog-log-slower-than 0 masterauth @ masteruser @",
            "CLIENT SETNAME @",
            "CLIENT SETINFO lib-name @",
            "CLIENT TRACKING ON BCAST PREFIX @",
            "ACL SETUSER @",
            "ACL SETUSER u ~@ &@",
            "SCRIPT LOAD return[[@]]",
            library("@", "'a', function() end"),
            library("b", "t .. t .. t, function() end"),
            library("c", "{function_name = 'c', callback = function() end, description = t .. t .. t}"),
            "SET @ v",
            "HELLO 3",
            "SUBSCRIBE @",
            "PSUBSCRIBE @",
            "SSUBSCRIBE @");

    /// Every command runs without arguments. These forms show more.
    private static final List<String> WITH_ARGUMENTS = List.of(
            "ACL GETUSER u",
            "ACL DRYRUN u GET k",
            "CONFIG GET *",
            "CLIENT KILL NAME x",
            "CLIENT KILL USER u",
            "COMMANDLOG GET -1 slow",
            "COMMANDLOG GET -1 large-request",
            "FUNCTION LIST WITHCODE",
            "FUNCTION LIST LIBRARYNAME x",
            "PUBSUB CHANNELS x",
            "PUBLISH x y",
            "INFO everything",
            "KEYS *",
            "SCAN 0");

    private static final Set<String> DESTRUCTIVE = Set.of(
            "shutdown", "sync", "flushall", "flushdb", "function|flush", "script|flush", "slowlog|reset", "failover");

    private final ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);

    @Test
    @Rotates
    void noCommandCopiesLongStringsOutsideTheHeapBudget() throws IOException {
        var otherThreads = Arrays.stream(threads.getAllThreadIds()).boxed().collect(Collectors.toSet());
        var budget = HeapBudget.COMMANDS.openAccount();
        try (var node = TestServers.start();
                var owner = new RespClient(node.port())) {
            var commands = commands(owner);
            for (var command : STORING) {
                storeLongestText(command, owner);
            }
            budget.forceCharge(budget.bytesMax());
            var excesses = new ArrayList<String>();
            for (var command : commands) {
                run(command, node.port()); // loads classes
                long before = allocatedBytes(otherThreads);
                run(command, node.port());
                long bytes = allocatedBytes(otherThreads) - before;
                if (bytes > ALLOWANCE_BYTES) {
                    excesses.add(command + ": " + bytes + " bytes");
                }
            }
            assertEquals(List.of(), excesses);
        } finally {
            budget.release(budget.usedBytes());
        }
    }

    @Test
    void namesOfChangedKeysAreDroppedIfTheyExceedTheHeapBudget() throws IOException {
        var write = "MSET a@ 1 b@ 1 c@ 1".replace("@", "k".repeat(50_000));
        var budget = HeapBudget.COMMANDS.openAccount();
        try (var node = TestServers.start();
                var tracker = new RespClient(node.port());
                var writer = new RespClient(node.port())) {
            tracker.ask("HELLO 3");
            assertEquals("+OK", tracker.ask("CLIENT TRACKING ON BCAST"));
            assertEquals("+OK", writer.ask(write));
            assertTrue(tracker.read().startsWith("[$invalidate, [$akk"));

            budget.forceCharge(budget.bytesMax());
            assertEquals("+OK", writer.ask(write));

            assertTrue(tracker.read().startsWith("[$invalidate, $nil]"));
        } finally {
            budget.release(budget.usedBytes());
        }
    }

    private static String library(String name, String registration) {
        return "FUNCTION LOAD \"#!lua name=%s\\nlocal t = '@' redis.register_function(%s)\""
                .formatted(name, registration);
    }

    private static void storeLongestText(String command, RespClient client) throws IOException {
        int bytes = TEXT_BYTES_MAX;
        while (client.ask(command.replace("@", "t".repeat(bytes))).startsWith("-")) {
            bytes /= 2;
            assertTrue(bytes > 0, command);
        }
    }

    private static void run(String command, int port) throws IOException {
        try (var client = new RespClient(port)) {
            client.send(command);
            client.skipReply();
        }
    }

    private static List<String> commands(RespClient client) throws IOException {
        var reply = client.ask("COMMAND LIST");
        assertTrue(reply.contains("function|list"), reply);
        var names = Arrays.stream(reply.split("[^a-z|_-]+"))
                .filter(name -> !name.isEmpty() && !DESTRUCTIVE.contains(name))
                .map(name -> name.replace('|', ' '));
        return Stream.concat(WITH_ARGUMENTS.stream(), names.sorted()).toList();
    }

    private long allocatedBytes(Set<Long> otherThreads) {
        return Arrays.stream(threads.getAllThreadIds())
                .filter(id -> !otherThreads.contains(id))
                .map(threads::getThreadAllocatedBytes)
                .sum();
    }
}
