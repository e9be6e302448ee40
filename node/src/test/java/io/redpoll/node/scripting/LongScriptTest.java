package io.redpoll.node.scripting;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.util.ArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Scripts that never end, on a node with one event loop.
class LongScriptTest {
    private static final String BUSY =
            "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";

    private static final int MEGABYTE = 1 << 20;

    private final Node node = TestServers.start("--io-threads", "1", "--busy-reply-threshold", "50");

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void otherClientsGetBusyErrorUntilScriptIsKilled() throws Exception {
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            script.send("EVAL \"while true do end\" 0");
            Await.until("busy", () -> other.ask("PING").equals(BUSY));
            assertEquals(BUSY, other.ask("GET k"));
            assertEquals(BUSY, other.ask("EVAL \"return 1\" 0"));
            assertEquals(BUSY, other.ask("FUNCTION KILL"), "it is no function");
            assertEquals("+OK", other.ask("SCRIPT KILL"));
            var reply = script.read();
            assertTrue(reply.startsWith("-ERR Script killed by user with SCRIPT KILL... script: "), reply);
            Await.until("free", () -> other.ask("PING").equals("+PONG"));
            assertEquals("-NOTBUSY No scripts in execution right now.", other.ask("SCRIPT KILL"));
        }
    }

    @Test
    void scriptIsKilledOnReplicaThatHasLostItsMaster() throws Exception {
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            other.ask("REPLICAOF 127.0.0.1 " + Ports.take());
            var quick = "EVAL_RO \"while ARGV[1] == 'long' do end return 1\" 1 k ";
            assertEquals(":1", script.ask(quick + "short"));
            script.send(quick + "long");
            Await.until("held", () -> other.ask("GET k").equals(BUSY));
            assertEquals("+OK", other.ask("CONFIG SET replica-serve-stale-data no"));

            assertEquals("+OK", other.ask("SCRIPT KILL"));
        }
    }

    /// A small script can return the same tables repeatedly. An emptied map takes long to convert and adds only four
    /// bytes, so no limit for replies ends the conversion.
    @Test
    void scriptIsKilledWhileItsResultIsConverted() throws Exception {
        var text = "local emptied = {} for i = 1, 10000 do emptied[-i] = true end"
                + " for key in pairs(emptied) do emptied[key] = nil end"
                + " local t = {map = emptied} for i = 1, 60 do t = {t, t} end return t";
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            script.send("EVAL \"" + text + "\" 0");
            Await.until("busy", () -> other.ask("PING").equals(BUSY));
            assertEquals("+OK", other.ask("SCRIPT KILL"));
            var reply = script.read();
            assertTrue(reply.startsWith("-ERR Script killed by user with SCRIPT KILL... script: "), reply);
            Await.until("free", () -> other.ask("PING").equals("+PONG"));
        }
    }

    @Test
    void scriptThatWaitedForLocksCountsExpiryTimesFromItsStart() throws Exception {
        try (var slow = new RespClient(node.port());
                var waiting = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            other.ask("CONFIG SET busy-reply-threshold 600000");
            var quick = "EVAL \"while ARGV[1] == 'long' do end return 1\" 1 k ";
            slow.ask(quick + "short");
            slow.send(quick + "long");
            Await.until("it runs", () -> other.ask("FUNCTION KILL").startsWith("-BUSY"));
            waiting.send("EVAL \"return redis.call('set', KEYS[1], 1, 'px', 100000)\" 1 lock");
            assertTrue(waiting.isSilentFor(200));
            long releasedAtMs = System.currentTimeMillis();

            assertEquals("+OK", other.ask("SCRIPT KILL"));

            assertEquals("+OK", waiting.read());
            long expiresAtMs = Long.parseLong(other.ask("PEXPIRETIME lock").substring(1));
            assertTrue(expiresAtMs >= releasedAtMs + 100_000, (expiresAtMs - releasedAtMs) + " ms were left");
        }
    }

    @Test
    @Needs(TIME)
    void scriptDoesNotRestartAfterWriteWhoseReplyWasTooLong() throws Exception {
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            var pop = "EVAL \"if ARGV[1] == 'pop' then redis.pcall('lpop', KEYS[1], 500000) redis.call('get', 'other')"
                    + " redis.call('set', 'ended', 1) end\" 1 list ";
            script.ask(pop + "nothing");
            other.ask("EVAL \"for i = 1, 120000 do redis.call('rpush', 'list', 0, 1, 2, 3, 4, 5, 6, 7, 8, 9) end\" 0");
            other.ask("CONFIG SET client-output-buffer-limit \"normal 1mb 0 0\"");

            script.send(pop + "pop");

            Await.until("it has ended", () -> other.ask("EXISTS ended").equals(":1"));
            assertEquals(":700000", other.ask("LLEN list"));
        }
    }

    @Test
    void clientIsClosedOnceEvenIfManyScriptRepliesAreRefused() throws Exception {
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            other.ask("SETRANGE large 4000000 x");
            other.ask("CONFIG SET client-output-buffer-limit \"normal 1mb 0 0\"");

            script.send("EVAL \"for i = 1, 1000 do redis.pcall('get', 'large') end redis.call('set', 'ended', 1)\" 0");

            Await.until("it has ended", () -> other.ask("EXISTS ended").equals(":1"));
            assertTrue(other.ask("INFO stats").contains("client_output_buffer_limit_disconnections:1\\r"));
        }
    }

    @Test
    void scriptThatHasWrittenCannotBeKilled() throws Exception {
        var text = "EVAL \"redis.call('set', KEYS[1], 1); redis.call('publish', 'news', 'written'); "
                + "while redis.call('incr', KEYS[1]) < 3000000 do end\" 1 k";
        try (var script = new RespClient(node.port());
                var listener = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            listener.ask("SUBSCRIBE news");
            script.send(text);
            assertEquals("[$message, $news, $written]", listener.read());
            var refusal = other.ask("SCRIPT KILL");
            assertTrue(refusal.startsWith("-UNKILLABLE "), refusal);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"MULTI", "CLIENT REPLY OFF", "ASKING"})
    void longScriptNeverBlocksTheEventLoop(String before) throws Exception {
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            var quick = "EVAL \"while ARGV[1] == 'long' do end return 1\" 1 k ";
            Await.until("quick", () -> script.ask(quick + "short").equals(":1"));
            script.send(before);
            script.send(quick + "long");
            script.send("EXEC");
            Await.until("held", () -> other.ask("GET k").equals(BUSY));
            assertEquals("+OK", other.ask("SCRIPT KILL"));
            Await.until("free", () -> other.ask("GET k").equals("$nil"));
        }
    }

    /// SUBSCRIBE is bound to the connection, so that the transaction cannot restart on another thread.
    @Test
    void scriptInATransactionWithAConnectionCommandCanBeKilled() throws Exception {
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            script.ask("MULTI");
            script.ask("EVAL \"while true do end\" 0");
            script.ask("SUBSCRIBE news");
            script.send("EXEC");
            Await.until("busy", () -> other.ask("PING").equals(BUSY));
            assertEquals("+OK", other.ask("SCRIPT KILL"));
            assertTrue(script.read().startsWith("[-ERR Script killed"));
            assertEquals("+PONG", other.ask("PING"));
        }
    }

    /// A script that has written cannot begin again on another thread.
    @Test
    @Rotates
    void otherEventLoopsDoNotWaitForAScriptThatHasWritten() throws Exception {
        try (var two = TestServers.start("--io-threads", "2", "--busy-reply-threshold", "50");
                var script = new RespClient(two.port());
                var one = new RespClient(two.port());
                var other = new RespClient(two.port())) {
            var text = "EVAL \"redis.call('SET', KEYS[1], 1) while ARGV[1] == 'long' do end return 1\" 1 k ";
            Await.until("quick", () -> script.ask(text + "short").equals(":1"));
            assertEquals(":1", script.ask(text + "short"));
            script.send(text + "long");
            one.send("GET k");
            other.send("GET k");
            Await.until("told", () -> receivesBusy(one));
            Await.until("told", () -> receivesBusy(other));
        }
    }

    /// Whether the client has received BUSY; sends the GET again after each reply.
    private static boolean receivesBusy(RespClient client) throws IOException {
        if (client.isSilentFor(10)) {
            return false;
        }
        boolean isBusy = client.read().equals(BUSY);
        client.send("GET k");
        return isBusy;
    }

    /// While a script locks all keys, no key can be evicted. That must not be reported as out of memory.
    @Test
    void evictionWaitsForScriptThatLocksAllSlots() throws Exception {
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port());
                var operator = new RespClient(node.port())) {
            for (int i = 0; i < 300; i++) {
                other.ask("SET key:" + i + " " + "v".repeat(10_000));
            }
            operator.ask("CONFIG SET busy-reply-threshold 100000 maxmemory-policy allkeys-lru");
            script.send("EVAL \"redis.call('GET', 'undeclared') while true do end\" 0");
            Await.until("held", () -> {
                operator.send("GET k");
                return operator.isSilentFor(50) || operator.read().isEmpty();
            });
            try (var another = new RespClient(node.port())) {
                assertEquals("+OK", another.ask("CONFIG SET maxmemory 2mb"));
                other.send("SET more " + "v".repeat(10_000));
                assertTrue(other.isSilentFor(50));
                assertEquals("+OK", another.ask("SCRIPT KILL"));
                assertEquals("+OK", other.read());
            }
        }
    }

    /// A script that was quick before runs on the event loop, and moves to another thread if it is not quick this time.
    @Test
    void unexpectedlySlowScriptLocksOnlyItsKeysAndCanBeKilled() throws Exception {
        var text = "EVAL \"while ARGV[1] == 'long' do redis.call('get', KEYS[1]) end return 1\" 1 {k}1 ";
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            Await.until("quick", () -> script.ask(text + "short").equals(":1"));
            assertEquals(":1", script.ask(text + "short"));
            script.send(text + "long");
            Await.until("held", () -> other.ask("GET {k}2").equals(BUSY));
            assertEquals("$nil", other.ask("GET elsewhere"), "only the declared keys are held");
            assertEquals("+OK", other.ask("SCRIPT KILL"));
            Await.until("free", () -> other.ask("GET {k}2").equals("$nil"));
        }
    }

    /// Both commands need the locks of all slots, and lock the slot of `b` before the slot of `k`.
    @ParameterizedTest
    @ValueSource(strings = {"BGSAVE", "EVAL \"return 'new'\" 0"})
    void commandWaitingForAllSlotsDoesNotBlockOthersDuringLongScript(String command) throws Exception {
        var text = "EVAL \"while ARGV[1] == 'long' do redis.call('get', KEYS[1]) end return 1\" 1 k ";
        try (var script = new RespClient(node.port());
                var all = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            Await.until("quick", () -> script.ask(text + "short").equals(":1"));
            assertEquals(":1", script.ask(text + "short"));
            script.send(text + "long");
            Await.until("held", () -> other.ask("GET k").equals(BUSY));
            all.send(command);
            for (int i = 0; i < 2000; i++) {
                other.ask("GET b");
            }
            Await.until("free", () -> other.ask("GET b").equals("$nil"));
            assertEquals("+OK", other.ask("SCRIPT KILL"));
        }
    }

    /// Runs one script more than there are threads for slow commands.
    @Test
    @Rotates
    void otherClientsGetBusyErrorIfScriptsTakeAllThreads() throws Exception {
        var text = "EVAL \"while ARGV[1] == 'long' do redis.call('get', KEYS[1]) end return 1\" 1 k";
        var scripts = new ArrayList<RespClient>();
        try (var other = new RespClient(node.port())) {
            Await.until("quick", () -> other.ask(text + "0 short").equals(":1"));
            assertEquals(":1", other.ask(text + "0 short"));
            for (int i = 0; i < 5; i++) {
                var script = new RespClient(node.port());
                scripts.add(script);
                script.send(text + i + " long");
            }
            // A script that has run once may stay on the event loop, so the next one must not get its locks.
            Await.until("held", () -> other.ask("MGET k0 k1 k2 k3 k4").equals(BUSY));
            assertEquals(BUSY, other.ask("EVAL \"return 'new'\" 0"));
            assertEquals("$nil", other.ask("GET elsewhere"));
            assertRefusedTransactionsAreFreed(other);
            assertEquals("+OK", other.ask("SCRIPT KILL"));
            var replies = new ArrayList<String>();
            for (var script : scripts) {
                replies.add(script.read());
                script.close();
            }
            assertTrue(replies.contains(BUSY), "at least one found no thread");
            assertEquals("$new", other.ask("EVAL \"return 'new'\" 0"));
        }
    }

    @Test
    void runningTransactionCountsAsMemoryAfterItsClientLeaves() throws Exception {
        try (var other = new RespClient(node.port())) {
            try (var script = new RespClient(node.port())) {
                script.ask("MULTI");
                script.ask("EVAL \"while true do end\" 0");
                script.ask("EXISTS" + " k".repeat(100_000));
                script.send("EXEC");
                Await.until("busy", () -> other.ask("PING").equals(BUSY));
            }
            assertTrue(HeapBudget.COMMANDS.usedBytes() > MEGABYTE);
            assertEquals("+OK", other.ask("SCRIPT KILL"));
        }
    }

    private static void assertRefusedTransactionsAreFreed(RespClient client) throws IOException {
        var unpooled = UnpooledByteBufAllocator.DEFAULT.metric();
        long before = unpooled.usedDirectMemory();
        for (int i = 0; i < 20; i++) {
            client.ask("MULTI");
            client.ask("SET k " + "v".repeat(MEGABYTE));
            client.ask("EVAL \"return 'new'\" 0");
            var reply = client.ask("EXEC");
            assertTrue(reply.contains("BUSY"), reply);
        }
        Await.until("the buffers are free", () -> unpooled.usedDirectMemory() < before + 10 * MEGABYTE);
    }

    @Test
    void slowCommandsOnOtherKeysRunDuringLongScript() throws Exception {
        var text = "EVAL \"while ARGV[1] == 'long' do redis.call('get', KEYS[1]) end return 1\" 1 k ";
        var clients = new ArrayList<RespClient>();
        try (var script = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            for (int i = 0; i < 10; i++) {
                other.ask("RPUSH list" + i + " 1".repeat(50_000));
            }
            Await.until("quick", () -> script.ask(text + "short").equals(":1"));
            assertEquals(":1", script.ask(text + "short"));
            script.send(text + "long");
            Await.until("held", () -> other.ask("GET k").equals(BUSY));
            for (int i = 0; i < 10; i++) {
                var client = new RespClient(node.port());
                clients.add(client);
                client.send("LPOS list" + i + " 2");
            }
            for (var client : clients) {
                assertEquals("$nil", client.read());
                client.close();
            }
            assertEquals("+OK", other.ask("SCRIPT KILL"));
        }
    }

    @Test
    void longFunctionNeedsFunctionKill() throws Exception {
        try (var function = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            other.ask(
                    "FUNCTION LOAD \"#!lua name=lib\\nredis.register_function('f', function() while true do end end)\"");
            function.send("FCALL f 0");
            Await.until("busy", () -> other.ask("PING").startsWith("-BUSY"));
            assertTrue(other.ask("SCRIPT KILL").contains("FUNCTION KILL"));
            assertTrue(other.ask("FUNCTION STATS").contains("$duration_ms"));
            assertEquals("+OK", other.ask("FUNCTION KILL"));
            assertTrue(function.read().contains("FUNCTION KILL"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "for i = 1, 1e9 do t[i] = 'x' .. i end",
                "local s = string.rep('x', 1e7) for i = 1, 10 do t[i] = redis.error_reply(s) end",
            })
    void scriptThatAllocatesTooMuchGetsOutOfMemoryError(String text) throws Exception {
        try (var peer = new RespClient(node.port())) {
            var reply = peer.ask("EVAL \"local t = {} " + text + "\" 0");
            assertEquals("-ERR not enough memory script:", reply.substring(0, 30));
            assertEquals("+PONG", peer.ask("PING"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"OBJECT k", "DIGEST", "DIGEST-VALUE k", "LISTPACK k", "POPULATE 1", "RELOAD", "LOADAOF"})
    void debugDoesNotWaitForAScriptOnTheEventLoop(String subcommand) throws Exception {
        try (var debugged = TestServers.start("--io-threads", "1", "--enable-debug-command", "yes");
                var script = new RespClient(debugged.port());
                var debug = new RespClient(debugged.port());
                var other = new RespClient(debugged.port())) {
            other.ask("RPUSH k element");
            script.send("EVAL \"while true do end\" 0");
            Await.until("it runs", () -> other.ask("FUNCTION KILL").startsWith("-BUSY"));
            debug.send("DEBUG " + subcommand);
            assertTrue(debug.isSilentFor(50));

            assertEquals("+OK", other.ask("SCRIPT KILL"));
            var reply = debug.read();
            assertFalse(reply.startsWith("-"), reply);
        }
    }
}
