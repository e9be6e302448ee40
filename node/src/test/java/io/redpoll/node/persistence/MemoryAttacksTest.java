package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Short commands that ask for much memory, sent to a node with the default heap. After each attack, the node must
/// still have its data and accept writes.
@Needs(PROCESS)
@Rotates
class MemoryAttacksTest {

    private static final long MAXMEMORY = 100 << 20;
    private static final String LONG_NAME = "n".repeat(60_000);

    private final List<RespClient> clients = new ArrayList<>();
    private NodeProcess node;
    private RespClient attacker;

    @BeforeEach
    void startNode(@TempDir Path directory) throws IOException {
        node = new NodeProcess(
                directory, directory.resolve("node.log"), NodeProcess.launchCommand(), "--maxmemory", "" + MAXMEMORY);
        attacker = connect();
        assertEquals("+OK", attacker.ask("SET precious 1"));
    }

    @AfterEach
    void assertNodeIsUnharmed() throws IOException {
        try {
            assertEquals(":2", connect().ask("INCR precious"));
        } finally {
            node.close();
            for (var client : clients) {
                client.close();
            }
        }
    }

    @Test
    void nodeSurvivesALongChannelNameThatManyPatternsMatch() throws IOException {
        for (int i = 0; i < 24; i++) {
            var subscriber = connect();
            subscriber.send("PSUBSCRIBE" + repeat(500, n -> " " + "?".repeat(n) + "*"));
            for (int reply = 0; reply < 500; reply++) {
                subscriber.skipReply();
            }
        }

        assertEquals(":12000", attacker.ask("PUBLISH " + LONG_NAME + " x"));
    }

    @Test
    void nodeSurvivesLargeMessagesPublishedByOneScript() throws IOException {
        for (int i = 1; i <= 24; i++) {
            connect().ask("SUBSCRIBE " + i);
        }
        attacker.ask("CONFIG SET client-output-buffer-limit \"pubsub 0 0 0\"");

        // The transaction keeps the script on the subscribers' event loop, which cannot send meanwhile.
        attacker.ask("MULTI");
        attacker.ask("CLIENT SETNAME publisher");
        attacker.ask("EVAL \"local m = string.rep('m', 1e6) for i = 0, 999 do"
                + " redis.call('PUBLISH', i % 24 + 1, m) end return 1\" 0");

        assertEquals("[+OK, :1]", attacker.ask("EXEC"));
    }

    @Test
    void nodeSurvivesManySubscribersThatDoNotRead() throws IOException {
        int subscribers = 200;
        for (int i = 0; i < subscribers; i++) {
            connect().ask("SUBSCRIBE " + i);
        }

        attacker.ask("SETRANGE message 999999 x");
        for (int i = 0; i < 12 * subscribers; i++) {
            attacker.ask(
                    "EVAL \"redis.call('PUBLISH', ARGV[1], redis.call('GET', KEYS[1]))\" 1 message " + i % subscribers);
        }
    }

    @Test
    void nodeSurvivesALargeEntryForManyBlockedClients() throws IOException {
        // This leaves the buffers their lowest limit, and puts the ceiling out of reach.
        assertEquals("+OK", attacker.ask("CONFIG SET maxmemory 1000000gb"));
        for (int i = 0; i < 200; i++) {
            connect().send("XREAD BLOCK 0 STREAMS stream $");
        }
        Await.infoContains(attacker, "clients", "blocked_clients:200");

        assertEquals("$1-0", attacker.ask("XADD stream 1-0 field " + "x".repeat(10_000_000)));

        Await.infoContains(attacker, "clients", "blocked_clients:0");
        assertTrue(node.peakMib() < 1000, node.peakMib() + " MiB");
    }

    @Test
    void nodeSurvivesLibrariesThatKeepLargeVariables() throws IOException {
        for (int i = 0; i < 12; i++) {
            load(
                    i,
                    "local kept redis.register_function('f" + i
                            + "', function() kept = string.rep('x', 45e6) return 1 end)");
        }
        load(12, "redis.register_function('modest', function() return 1 end)");

        for (int i = 0; i < 12; i++) {
            assertEquals(":1", attacker.ask("FCALL f" + i + " 0"));
        }

        assertEquals("-ERR library l0 uses too much memory: load it again", attacker.ask("FCALL f0 0"));
        assertEquals(":1", attacker.ask("FCALL modest 0"));
    }

    @Test
    void nodeSurvivesManyLibrariesThatKeepSmallVariables() throws IOException {
        for (int i = 0; i < 600; i++) {
            load(
                    i,
                    "local kept redis.register_function('f" + i
                            + "', function() kept = string.rep('x', 9e5) return 1 end)");
        }

        for (int i = 0; i < 600; i++) {
            assertEquals(":1", attacker.ask("FCALL f" + i + " 0"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "for i = 1, 99 do redis.register_function{function_name = 'f' .. i, callback = f, description = s} end",
                "for i = 1, 99 do t[i] = s end redis.register_function{function_name = 'f', callback = f, flags = t}"
            })
    void nodeSurvivesALibraryThatRegistersALongStringManyTimes(String code) throws IOException {
        var reply = load(0, "local f, t, s = function() end, {}, 'x' for i = 1, 24 do s = s .. s end " + code);

        assertTrue(reply.startsWith("-ERR Error registering functions"), reply);
    }

    @ParameterizedTest
    @ValueSource(strings = {"error(s)", "return {err = s}", "return {ok = s}", "return {{big_number = s}}"})
    void nodeSurvivesScriptsThatEndWithALongString(String end) throws IOException {
        var callers = new ArrayList<RespClient>();
        for (int i = 0; i < 4; i++) {
            callers.add(connect());
            callers.getLast().send("EVAL \"local s = string.rep('\\\\255\\\\n', 25e6) " + end + "\" 1 key" + i);
        }

        for (var caller : callers) {
            assertTrue(caller.read().length() < 10_000_000);
        }
    }

    @Test
    void nodeSurvivesTrackingOfLongKeys() throws IOException {
        attacker.ask("HELLO 3");
        attacker.ask("CLIENT TRACKING ON");

        for (int i = 0; i < 600; i++) {
            attacker.ask("GET " + LONG_NAME + i);
        }

        assertTrue(usedMemory() < MAXMEMORY / 4);
    }

    @Test
    void nodeSurvivesTrackingOfManyKeys() throws IOException {
        attacker.ask("CLIENT TRACKING ON");

        for (int i = 0; i < 80; i++) {
            var prefix = " " + "k".repeat(400) + i + ":";
            attacker.ask("EXISTS" + repeat(1_000, n -> prefix + n));
        }

        assertTrue(usedMemory() < MAXMEMORY / 4);
    }

    @Test
    void nodeSurvivesATransactionThatWritesFarMoreThanMaxmemory() throws IOException {
        attacker.ask("MULTI");
        for (int i = 0; i < 12; i++) {
            attacker.ask("SETRANGE k" + i + " 90000000 x");
        }

        assertRefusedInTime(attacker.ask("EXEC"));
    }

    @Test
    void nodeSurvivesAScriptThatWritesFarMoreThanMaxmemory() throws IOException {
        assertRefusedInTime(attacker.ask("EVAL \"redis.call('SETRANGE', 'k', 9e6, 'x')"
                + " for i = 0, 99 do redis.call('COPY', 'k', 'k' .. i) end\" 0"));
    }

    private void assertRefusedInTime(String reply) throws IOException {
        assertTrue(reply.contains("-OOM command not allowed"), reply);
        assertTrue(usedMemory() < 3 * MAXMEMORY);
        attacker.ask("DEL k" + repeat(100, n -> " k" + n));
    }

    private String load(int library, String code) throws IOException {
        return attacker.ask("FUNCTION LOAD \"#!lua name=l" + library + "\\n" + code + "\"");
    }

    private long usedMemory() throws IOException {
        return connect().infoNumber("used_memory");
    }

    private static String repeat(int count, IntFunction<String> text) {
        return IntStream.range(0, count).mapToObj(text).collect(Collectors.joining());
    }

    private RespClient connect() throws IOException {
        clients.add(new RespClient(node.port));
        return clients.getLast();
    }
}
