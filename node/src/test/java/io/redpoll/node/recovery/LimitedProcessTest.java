package io.redpoll.node.recovery;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A node with the memory limit of a small container stays below it, keeps its data, and accepts writes afterwards.
@Needs(PROCESS)
class LimitedProcessTest {
    private static final int LIMIT_MIB = 256;

    private final List<RespClient> others = new ArrayList<>();
    private NodeProcess node;
    private RespClient client;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        node = NodeProcess.limitedTo(LIMIT_MIB, directory, "--appendonly", "yes");
        client = new RespClient(node.port);
        assertEquals("+OK", client.ask("SET precious 1"));
    }

    @AfterEach
    void nodeIsUnharmed() throws IOException {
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
    void evictsBeforeAMaxmemoryThatDoesNotFit() throws IOException {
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
    void clientsThatQuitWithoutReadingCountTowardsTheLimits() throws IOException {
        client.ask("SETRANGE large 9000000 x");

        for (int i = 1; i <= 40; i++) {
            connect().sendInline("GET large\r\nQUIT");
            Await.info(client, "commandstats", "cmdstat_get:calls=" + i + ",");
        }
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
    void scriptThatNeedsTooMuchGetsAnError(String script) throws IOException {
        var reply = client.ask("EVAL \"local t, s = {}, string.rep('x', 1e6) " + script + "\" 0");

        assertTrue(reply.matches("-(OOM|ERR not enough memory).*"), reply);
    }

    @Test
    void messageThatDoesNotFitIntoTheHeapIsRefused() throws IOException {
        var reply = client.ask("PUBLISH c " + "x".repeat(15_000_000));

        assertTrue(reply.startsWith("-OOM"), reply);
    }

    private RespClient connect() throws IOException {
        others.add(new RespClient(node.port));
        return others.getLast();
    }
}
