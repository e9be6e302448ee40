package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A node with the memory limit of a small container stays below it, keeps its data, and accepts writes afterwards.
@Needs(PROCESS)
@Rotates
class LimitedProcessTest {
    private static final int LIMIT_MIB = 256;

    /// The end of a DUMP payload: version 11, and no checksum.
    private static final String FOOTER = "0b000000000000000000";

    private final List<RespClient> others = new ArrayList<>();
    private NodeProcess node;
    private RespClient client;

    @BeforeEach
    void startNode(@TempDir Path directory) throws IOException {
        node = NodeProcess.limitedTo(LIMIT_MIB, directory, "--appendonly", "yes", "--enable-debug-command", "yes");
        client = new RespClient(node.port);
        assertEquals("+OK", client.ask("SET precious 1"));
    }

    @AfterEach
    void assertNodeIsUnharmed() throws IOException {
        try (var running = node;
                var last = client) {
            for (var other : others) {
                other.close();
            }
            Await.until("a write is accepted", () -> last.ask("INCR precious").equals(":2"));
            long peakMib = running.peakMib();
            assertTrue(peakMib < LIMIT_MIB, peakMib + " MiB");
        }
    }

    @Test
    void nodeEvictsEarlyIfMaxmemoryExceedsTheProcessLimit() throws IOException {
        client.ask("CONFIG SET maxmemory 10gb maxmemory-policy volatile-lru");

        for (int i = 0; i < 3_000; i++) {
            assertEquals(":100001", client.ask("SETRANGE k" + i + " 100000 x"));
            client.ask("EXPIRE k" + i + " 1000");
        }
    }

    @Test
    void writesThatRedisAllowsAboveMaxmemoryStopAtTheCeiling() throws IOException {
        client.ask("SELECT 1");
        client.ask("EVAL \"for i = 0, 1999 do redis.call('SET', i, 1) end\" 0");

        var reply = "+OK";
        for (int i = 0; i < 2_000 && reply.equals("+OK"); i++) {
            reply = client.ask("RENAME " + i + " " + "n".repeat(200_000) + i);
        }

        assertTrue(reply.startsWith("-OOM"), reply);
        client.ask("FLUSHDB");
        client.ask("SELECT 0");
    }

    @Test
    void transactionKeepsNoRepliesAfterItsClientWasClosed() throws IOException {
        client.ask("RPUSH list " + "x".repeat(900_000));

        connect().sendInline("MULTI\r\n" + "RPOPLPUSH list list\r\n".repeat(500) + "SET done 1\r\nEXEC");

        Await.until("all commands have run", () -> client.ask("GET done").equals("$1"));
    }

    @Test
    void clientsThatQuitWithoutReadingCountTowardsTheLimits() throws IOException {
        client.ask("SETRANGE large 9000000 x");

        for (int i = 1; i <= 40; i++) {
            connect().sendInline("GET large\r\nQUIT");
            Await.infoContains(client, "commandstats", "cmdstat_get:calls=" + i + ",");
        }
    }

    @Test
    void readsAddLittleToAScriptsJournalRecord() throws IOException {
        var loop = "EVAL \"local k = string.rep('k', 1e5) for i = 1, 100 do redis.call('%s) end\" 0";
        client.ask(loop.formatted("PFADD', k .. i, 1"));
        long before = client.infoNumber("master_repl_offset");

        assertEquals("$nil", client.ask(loop.formatted("PFCOUNT', k .. i")));

        assertTrue(client.infoNumber("master_repl_offset") - before < 2_000_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"EVAL \"return redis.call('SORT', 'list', 'BY', ARGV[1])\" 0", "SORT_RO list BY"})
    void expiredKeysOfASortPatternAddLittleToTheJournal(String sort) throws IOException {
        assertEquals("+OK", client.ask("DEBUG SET-ACTIVE-EXPIRE 0"));
        client.ask("EVAL \"local k = string.rep('k', 6e4) for i = 1, 100 do"
                + " redis.call('RPUSH', 'list', i) redis.call('SET', k .. i, 1, 'PX', 1) end\" 0");
        client.ask("SET last 1 PX 1");
        Await.until("the keys have expired", () -> client.ask("EXISTS last").equals(":0"));
        long before = client.infoNumber("master_repl_offset");

        assertTrue(client.ask(sort + " " + "k".repeat(60_000) + "*").contains("$100"));

        assertTrue(client.infoNumber("master_repl_offset") - before < 2_000_000);
    }

    @Test
    void unreadReplyCountsWithItsWholeBuffer() throws IOException {
        client.ask("SETRANGE large 9000000 x");
        var slow = connect();
        var id = slow.ask("CLIENT ID").substring(1);

        slow.send("GET large");

        Await.until("a part of the reply is sent", () -> {
            long unsent = field(client.ask("CLIENT LIST ID " + id), "omem");
            return unsent > 0 && unsent < 8_900_000;
        });
        var line = client.ask("CLIENT LIST ID " + id);
        assertTrue(field(line, "tot-mem") > 9_000_000, line);
    }

    private static long field(String line, String name) {
        return Long.parseLong(line.replaceFirst("(?s).* " + name + "=(\\d+).*", "$1"));
    }

    @Test
    void messagesForClientsThatHaveQuitAreDropped() throws IOException {
        client.ask("SETRANGE large 9000000 x");
        var target = connect();
        target.ask("HELLO 3");
        client.ask(
                "CLIENT TRACKING ON BCAST REDIRECT " + target.ask("CLIENT ID").substring(1));
        target.sendInline("GET large\r\nQUIT");
        Await.infoContains(client, "commandstats", "cmdstat_quit:calls=1,");

        client.ask("SET k 1");

        target.skipReply();
        assertEquals("+OK", target.read());
        assertEquals("(closed)", target.read());
    }

    @Test
    void subscribersClosedByAMessageFreeItAtOnce() throws IOException {
        for (int i = 0; i < 600; i++) {
            connect().ask("PSUBSCRIBE new*");
        }
        client.ask("SETRANGE text 900000 x");

        for (int i = 0; i < 12; i++) {
            client.ask("EVAL \"redis.call('PUBLISH', 'news', redis.call('GET', 'text'))\" 0");
        }
    }

    @Test
    void messagesAwaitingAReplicaAckDoNotExhaustMemory() throws IOException {
        client.ask("CLIENT STRICT off");
        for (int i = 0; i < 400; i++) {
            connect().ask("SUBSCRIBE channel");
        }
        assertEquals("+OK", client.ask("CONFIG SET replication-mode strict"));

        for (int i = 0; i < 2_000; i++) {
            assertEquals(":400", client.ask("PUBLISH channel x"));
        }
    }

    @Test
    void blockedCommandWithALargeRequestGetsIntoTheSlowLog() throws IOException {
        client.ask("CONFIG SET slowlog-log-slower-than 0");
        var blocked = connect();
        blocked.send("BLPOP list" + (" " + "k".repeat(50_000)).repeat(100) + " 0");
        Await.infoContains(client, "clients", "blocked_clients:1");

        client.ask("RPUSH list x");

        assertEquals("[$list, $x]", blocked.read());
        assertTrue(client.ask("SLOWLOG GET").contains("$BLPOP, $list"));
    }

    @Test
    void refusedBlockingReadOfANewConsumerDoesNotCopyTheStream() throws IOException {
        var key = "k".repeat(100_000);
        client.ask("EVAL \"for i = 1, 20000 do redis.call('XADD', 's', i, 'f', 'v') end\" 0");
        client.ask("XGROUP CREATE s g $");
        client.ask("RENAME s " + key);
        long before = client.infoNumber("master_repl_offset");

        var reply = client.ask("XREADGROUP GROUP g new BLOCK 10 STREAMS " + key + " >");

        assertTrue(reply.startsWith("-ERR"), reply);
        assertTrue(client.infoNumber("master_repl_offset") - before < 2L * key.length());
        assertFalse(node.log().contains("half-way"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "for i = 1, 400 do redis.call('SET', 'k', s) end",
                "for i = 1, 400 do redis.call('XADD', 'k', i, 'f', 'v') end redis.call('XGROUP', 'CREATE', 'k', 'g', 0)"
                        + " redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'k', '>')"
                        + " redis.call('XAUTOCLAIM', 'k', 'g', s, 0, 0, 'COUNT', 400)",
                "for i = 1, 400 do t[i] = s end redis.call('EXISTS', unpack(t))",
                "redis.call('SADD', 'k', s) for i = 1, 3 do t[i] = redis.call('SRANDMEMBER', 'k', -30) end"
            })
    void scriptThatNeedsTooMuchMemoryGetsAnError(String script) throws IOException {
        var reply = client.ask("EVAL \"local t, s = {}, string.rep('x', 1e6) " + script + "\" 0");

        assertTrue(reply.matches("-(OOM|ERR not enough memory).*"), reply);
    }

    @Test
    void messageThatDoesNotFitIntoTheHeapIsRefused() throws IOException {
        var reply = client.ask("PUBLISH c " + "x".repeat(15_000_000));

        assertTrue(reply.startsWith("-OOM"), reply);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "local s = big() t[i] = {[s] = 1} t[i][s] = nil",
                "t[i] = loadstring('local ' .. string.rep('x', 1e5), 'name')",
                "t[i] = string.gmatch('', pattern)",
                "t[i] = wrap(function() local s, x = big(), 1 yield(function() return x end) end)()",
                "t[i] = wrap(function() do local a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x"
                        + " x = big() end yield() end) t[i]()",
                "local function f() string.gsub('', pattern, f) end f()",
                "local function f() local u = {big(), 1}"
                        + " table.sort(u, function(a, b) a, b, u[1] = nil f() end) end f()",
                "local function f() local u = {[big()] = 1}"
                        + " table.foreach(u, function(k) u[k] = nil k = nil u.a = 1 f() end) end f()"
            })
    void hiddenButRetainedValuesCountTowardsScriptMemory(String step) throws IOException {
        var reply = client.ask("EVAL \"local t, wrap, yield = {}, coroutine.wrap, coroutine.yield"
                + " local pattern = string.rep('[a]?', 3e4) local function big() return string.rep('x', 1e6) end"
                + " for i = 1, 1000 do " + step + " end\" 0");
        assertTrue(reply.contains("not enough memory"), reply);
    }

    @Test
    void coroutineDoesNotRetainFunctionsOfFinishedCalls() throws IOException {
        var script = "local function f() local s = string.rep('x', 1e6); (function() return #s end)() end"
                + " local t = {} for i = 1, 80 do"
                + " t[i] = coroutine.wrap(function() f() local a, b, c, d = 1, 1, 1, 1 coroutine.yield() end) t[i]()"
                + " end return #t";
        assertEquals(":80", client.ask("EVAL \"" + script + "\" 0"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"loadstring('error()', s)()", "collectgarbage(s)", "return _G[s]"})
    void errorQuotesOnlyTheStartOfALongName(String script) throws IOException {
        var reply = client.ask("EVAL \"local s = string.rep(string.char(255), 7.5e6) " + script + "\" 0");
        assertTrue(reply.startsWith("-ERR") && reply.length() < 1_000_000);
    }

    @Test
    void registeredFunctionsCountTowardsMemoryDuringTheLoad() throws IOException {
        var reply = client.ask("FUNCTION LOAD \"#!lua name=l\\nlocal s = 'x' for i = 1, 20 do s = s .. s end"
                + " for i = 1, 200 do local k = s .. i redis.register_function('f' .. i, function() return k end)"
                + " end\"");
        assertTrue(reply.startsWith("-ERR Error registering functions"), reply);
    }

    @Test
    void argumentsKeptByALibraryCountTowardsItsMemory() throws IOException {
        client.ask("FUNCTION LOAD \"#!lua name=l\\nlocal t = {}"
                + " redis.register_function('f', function(_, a) t[#t + 1] = a[1] end)\"");
        for (int i = 0; i < 5; i++) {
            client.ask("FCALL f 0 " + "x".repeat(1_000_000));
        }
        assertEquals("-ERR library l uses too much memory: load it again", client.ask("FCALL f 0"));
    }

    /// The running function sees only the end of the list that it extends.
    @Test
    void refusedAllocationsDoNotResetAScriptsMemoryCount() throws IOException {
        int limit = 8_000_000;
        assertEquals("+OK", client.ask("CONFIG SET script-memory-limit " + limit));
        client.ask("FUNCTION LOAD \"#!lua name=l\\nlocal head = {} local tail = head"
                + " local function add() tail[1] = {false, string.rep('x', 8000)} tail = tail[1] end"
                + " redis.register_function('keep', function() return #head end)"
                + " redis.register_function('fill', function() repeat pcall(string.rep, 'x', " + (limit - 100) + ")"
                + " until not pcall(add) return 1 end)\"");

        var reply = client.ask("FCALL fill 0");

        assertTrue(reply.equals(":1") || reply.startsWith("-ERR not enough memory"), reply);
    }

    @Test
    void firstLineOfAScriptHasALimitedNumberOfWords() throws IOException {
        var reply = client.ask("EVAL \"#!lua" + " flags=no-writes".repeat(300) + "\\nreturn 1\" 0");
        assertTrue(reply.startsWith("-ERR Unexpected flag"), reply);
    }

    @Test
    void argumentsOfAScriptsCommandCountTowardsItsMemory() throws IOException {
        var reply = client.ask("EVAL \"local function f(n, ...) if n == 0 then return redis.call('EXISTS', ...) end"
                + " return f(n - 1, " + "'a', ".repeat(200) + "...) end return f(1000)\" 0");
        assertTrue(reply.startsWith("-ERR not enough memory"), reply);
    }

    @Test
    void repliesToBlockedClientsStopAtTheCeiling() throws IOException {
        for (int i = 0; i < 400; i++) {
            connect().sendInline("XREAD BLOCK 0 STREAMS s $");
        }
        Await.infoContains(client, "clients", "blocked_clients:400");
        connect().sendInline("EVAL \"redis.call('XADD', KEYS[1], '*', 'f', string.rep('x', 9e5))\" 1 s");
        Await.infoContains(client, "clients", "blocked_clients:0");
    }

    @Test
    void libraryThatIsTooLongIsNotDecompressed() throws IOException {
        int runs = 1_000_000;
        var header = "f5c380%08x80%08x".formatted(2 + 3 * runs, 1 + 264 * runs);
        var reply = client.ask("FUNCTION RESTORE " + quoted(header + "0078" + "e0ff00".repeat(runs) + FOOTER));
        assertEquals("-ERR argument is too long for this command", reply);
    }

    @Test
    void restoreCountsASharedFieldNameOncePerStreamEntry() throws IOException {
        var nameOf4Mib = "f000004000" + "78".repeat(4 << 20) + "02808085";
        var chunk = new StringBuilder("3f0100010101" + nameOf4Mib + "0001");
        for (int ms = 1; ms <= 63; ms++) {
            chunk.append("0201%02x01000101010401".formatted(ms));
        }
        int bytes = chunk.length() / 2 + 7;
        var listpack = "80%08x%08xffff%sff".formatted(bytes, Integer.reverseBytes(bytes), chunk);
        var reply = client.ask("RESTORE k 0 " + quoted("0f0110" + "00".repeat(16) + listpack + "3f3f0000" + FOOTER));
        assertTrue(reply.startsWith("-OOM"), reply);
    }

    @Test
    void finishedJavaCallsDoNotRetainTheirCoroutines() throws IOException {
        var script = "local function g() local s = string.rep('x', 1e6) coroutine.yield() end"
                + " local function f(n) if n > 0 then pcall(f, n - 1) else coroutine.wrap(g)() end end"
                + " for n = 100, 1, -1 do f(n) end return 1";
        assertEquals(":1", client.ask("EVAL \"" + script + "\" 0"));
    }

    @Test
    void libraryVariablesCountTowardsMemoryAfterATailCall() throws IOException {
        client.ask("CONFIG SET script-memory-limit 4000100");
        client.ask("FUNCTION LOAD \"#!lua name=l\\nlocal t = {}"
                + " local function g() local a, b, c, d, e, f = 1, 1, 1, 1, 1, 1 pcall(string.rep, 'x', 4e6) end"
                + " redis.register_function('f', function() t[#t + 1] = string.rep('x', 1e6) return g() end)\"");
        for (int i = 0; i < 5; i++) {
            client.ask("FCALL f 0");
        }
        assertEquals("-ERR library l uses too much memory: load it again", client.ask("FCALL f 0"));
    }

    /// Each key has one byte when it is sent first, and is sent again because it has grown meanwhile.
    @Test
    void migrateBuffersLittleForATargetThatDoesNotRead() throws IOException {
        client.ask("CONFIG SET rdbcompression no");
        try (var target = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            client.ask("MSET a 1 b 1 c 1 d 1 e 1");
            var migrating = connect();
            migrating.sendInline("MIGRATE 127.0.0.1 " + target.getLocalPort() + " '' 0 600000 KEYS a b c d e");
            try (var socket = target.accept()) {
                socket.getOutputStream().write("+OK\r\n".getBytes(StandardCharsets.US_ASCII)); // for SELECT
                var lines =
                        new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
                assertTrue(lines.lines().anyMatch("RESTORE"::equals));
                for (var key : List.of("a", "b", "c", "d", "e")) {
                    assertEquals(":8000001", client.ask("SETRANGE " + key + " 8000000 x"));
                }

                socket.getOutputStream().write("+OK\r\n".repeat(10).getBytes(StandardCharsets.US_ASCII));

                assertEquals("-OOM migrations hold too much memory", migrating.read());
                assertEquals(":5", client.ask("EXISTS a b c d e"));
            }
        }
    }

    /// Otherwise the next commands could fill that room without a check.
    @Test
    void largeReplyBufferHasLittleSpareRoom() throws IOException {
        client.ask("SADD set " + "x".repeat(10_000));
        var slow = connect();
        var id = slow.ask("CLIENT ID").substring(1);

        slow.send("SRANDMEMBER set -1100");

        Await.until("the reply waits", () -> field(client.ask("CLIENT LIST ID " + id), "omem") > 0);
        var line = client.ask("CLIENT LIST ID " + id);
        assertTrue(field(line, "tot-mem") < 13_000_000, line);
    }

    @Test
    void unusedTransactionBufferCapacityCountsAsMemory() throws IOException {
        var queueing = connect();
        var id = queueing.ask("CLIENT ID").substring(1);
        queueing.ask("MULTI");
        queueing.ask("EXISTS " + "k".repeat(400_000));

        queueing.ask("PING");

        var line = client.ask("CLIENT LIST ID " + id);
        assertTrue(field(line, "tot-mem") > 800_000, line);
    }

    @Test
    void repliesBeforeATransactionDoNotPileUp() throws IOException {
        client.ask("SETRANGE large 250000 x");
        for (int i = 0; i < 1_200; i++) {
            connect().ask("PING");
        }
        node.signal("STOP"); // so that the event loop finds all requests at once
        for (var other : others) {
            other.sendInline("GET large\r\nMULTI\r\nEXEC");
        }

        node.signal("CONT");

        Await.infoContains(client, "commandstats", "cmdstat_get:calls=1200,");
    }

    /// With a replica, the replies of all woken clients wait for the end of the event loop's turn.
    @Test
    void buffersOfSkippedRepliesDoNotPileUp(@TempDir Path other) throws IOException {
        int count = 900;
        client.ask("SETRANGE large 900000 x");
        try (var _ = new NodeProcess(other, "--replicaof", "127.0.0.1 " + node.port)) {
            Await.infoContains(client, "replication", "state=online");
            for (int i = 0; i < count; i++) {
                connect().sendInline("BLPOP list 0\r\nCLIENT REPLY SKIP\r\nGET large");
            }
            Await.infoContains(client, "clients", "blocked_clients:" + count);

            client.ask("RPUSH list" + " x".repeat(count));

            Await.infoContains(client, "clients", "blocked_clients:0");
        }
    }

    private static String quoted(String hex) {
        return '"' + HexFormat.of().withPrefix("\\x").formatHex(HexFormat.of().parseHex(hex)) + '"';
    }

    private RespClient connect() throws IOException {
        others.add(new RespClient(node.port));
        return others.getLast();
    }
}
