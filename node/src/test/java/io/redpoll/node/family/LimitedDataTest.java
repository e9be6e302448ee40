package io.redpoll.node.family;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Short commands that copy or move much data keep a node in a small container below its memory limit.
@Needs(PROCESS)
@Rotates
class LimitedDataTest {
    private static final int LIMIT_MIB = 256;

    private NodeProcess node;
    private RespClient client;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        node = NodeProcess.limitedTo(LIMIT_MIB, directory, "--maxmemory", "1gb");
        client = new RespClient(node.port);
    }

    @AfterEach
    void checkNodeIsHealthyAndStop() throws IOException {
        try (var running = node;
                var last = client) {
            assertEquals("+PONG", last.ask("PING"));
            long peakMib = running.peakMib();
            assertTrue(peakMib < LIMIT_MIB, peakMib + " MiB");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "r('SETRANGE', 'a', 7e7, 'x') r('COPY', 'a', 'b')",
                "r('SET', s .. s .. s, 1)",
                "r('XADD', '0', 1, 'f', 'v') r('XGROUP', 'CREATE', '0', 'g', 0)"
                        + " r('XREADGROUP', 'GROUP', 'g', s, 'STREAMS', '0', '>')"
                        + " local t = {} for i = 1, 1000 do t[i] = '0' end"
                        + " r('XREADGROUP', 'GROUP', 'g', s, 'STREAMS', unpack(t))",
                "for i = 1, 128 do r('RPUSH', 'l', s:sub(1, 60)) end for i = 1, 5000 do r('COPY', 'l', i) end"
                        + " for n = 1, 14 do for i = 1, 5000 do if i % 100 > n then r('LTRIM', i, 8, -1) end end end"
            })
    void writeThatNeedsTooMuchMemoryGetsAnError(String script) throws IOException {
        var reply = eval(client, script);
        assertTrue(reply.startsWith("-OOM"), reply);
    }

    @Test
    void parallelXreadgroupCallsShareTheJournalMemoryBudget() throws IOException {
        client.ask("CONFIG SET appendonly yes");
        var group = "g".repeat(10_000);
        var readers = new ArrayList<RespClient>();
        for (int i = 0; i < 4; i++) {
            eval(client, "for i = 1, 20000 do r('XADD', " + i + ", i, 'f', 'v') end");
            client.ask("XGROUP CREATE " + i + " " + group + " 0");
            for (int read = 0; read < 20; read++) {
                client.ask("XREADGROUP GROUP " + group + " c COUNT 1000 STREAMS " + i + " >");
            }
            readers.add(new RespClient(node.port));
        }

        for (int i = 0; i < readers.size(); i++) {
            readers.get(i).send("XREADGROUP GROUP " + group + " c STREAMS " + i + " 0");
        }

        for (var reader : readers) {
            try (reader) {
                reader.skipReply();
            }
        }
    }

    @Test
    void readOfManyStreamsReservesMemoryForLaterStreams(@TempDir Path directory) throws IOException {
        var group = "g".repeat(8_000);
        try (var larger = NodeProcess.limitedTo(2 * LIMIT_MIB, directory, "--appendonly", "yes");
                var reader = new RespClient(larger.port)) {
            eval(reader, "for i = 1, 30000 do r('XADD', 'long', i, 'f', 'v') end r('XADD', 0, 1, 'f', 'v')");
            reader.ask("XGROUP CREATE long " + group + " 0");
            reader.ask("XGROUP CREATE 0 " + group + " 0");
            for (int read = 0; read < 30; read++) {
                reader.ask("XREADGROUP GROUP " + group + " c COUNT 1000 STREAMS long >");
            }
            int streams = 5_000;
            eval(reader, "for i = 1, " + streams + " do r('COPY', 0, i) end");
            long before = reader.infoNumber("master_repl_offset");
            long roomBytes = reader.infoNumber("mem_ceiling") - reader.infoNumber("used_memory_rss");

            String reply;
            do { // until the largest read that is accepted
                streams -= 100;
                var keys =
                        IntStream.rangeClosed(1, streams).mapToObj(i -> " " + i).collect(Collectors.joining());
                reply = reader.ask(
                        "XREADGROUP GROUP " + group + " c STREAMS long" + keys + " 0" + " >".repeat(streams));
            } while (reply.startsWith("-OOM"));

            assertTrue(reply.contains("[$" + streams + ", [[$1-0"), "the last stream is read");
            long recordBytes = reader.infoNumber("master_repl_offset") - before;
            assertTrue(2 * recordBytes < roomBytes, "the journal copies a record of " + recordBytes + " bytes");
        }
    }

    @Test
    void sortFreesTheKeyNamesBuiltFromItsPattern() throws IOException {
        var script = "r('RPUSH', 'l', s) for i = 1, 400 do r('SORT', 'l', 'BY', '{a}*', 'LIMIT', 0, 0) end return 1";
        assertEquals(":1", eval(client, script));
    }

    @Test
    void largeValuesAreNotPacked() throws IOException {
        client.ask("CONFIG SET hash-max-listpack-value 1gb stream-node-max-bytes 0");
        eval(client, "for i = 1, 3 do r('HSET', 'h', i, s) r('XADD', 'x', i, s, s) end");

        assertEquals("$hashtable", client.ask("OBJECT ENCODING h"));
        assertEquals(":3", eval(client, "return r('XINFO', 'STREAM', 'x')[4]"));
    }

    /// The master has more memory, so it writes as fast as a replica does that catches up.
    @Test
    void replicaDefragmentsBetweenRecords(@TempDir Path directory) throws IOException {
        try (var master = NodeProcess.limitedTo(1024, directory);
                var writer = new RespClient(master.port)) {
            client.ask("REPLICAOF 127.0.0.1 " + master.port);
            Await.infoContains(client, "replication", "master_link_status:up");
            node.signal("STOP");
            for (int bytes = 120_000; bytes > 40_000; bytes -= bytes / 7) {
                var loop = " for i = 1, 3e7 / n do ";
                var write = loop + "r('SETRANGE', n .. i, n, 'x') end";
                var delete = loop + "if i % 15 > 0 then r('DEL', n .. i) end end";
                eval(writer, "local n = " + bytes + write + delete);
            }
            node.signal("CONT");

            writer.ask("SET last 1");
            Await.until("all writes have arrived", () -> client.ask("GET last").equals("$1"));
        }
    }

    private static String eval(RespClient to, String script) throws IOException {
        return to.ask("EVAL \"local r, s = redis.call, string.rep('x', 5e5) " + script + "\" 0");
    }
}
