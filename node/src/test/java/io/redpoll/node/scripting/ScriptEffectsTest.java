package io.redpoll.node.scripting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.persistence.FunctionPayload;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// The changes of scripts, and libraries of functions, on disk and on replicas.
class ScriptEffectsTest {
    private static final String LIBRARY =
            "FUNCTION LOAD \"#!lua name=lib\\nredis.register_function{function_name='f', flags={'no-writes'}, "
                    + "callback=function() return 'kept' end}\"";

    @Test
    void scriptWritesAreInTheAppendOnlyFile() throws Exception {
        try (var node = TestServers.start("--appendonly", "yes", "--enable-debug-command", "yes");
                var peer = new RespClient(node.port())) {
            peer.ask("EVAL \"redis.call('set', KEYS[1], 1); redis.call('incr', KEYS[1]); error('x')\" 1 k");
            peer.ask("EVAL \"redis.call('spop', KEYS[1]); redis.call('sadd', KEYS[1], 'a')\" 1 s");
            assertEquals("+OK", peer.ask("DEBUG LOADAOF"));
            assertEquals("$2", peer.ask("GET k"));
            assertEquals("[$a]", peer.ask("SMEMBERS s"));
        }
    }

    @Test
    void librariesAreReloadedFromTheAppendOnlyFile() throws Exception {
        try (var node = TestServers.start("--appendonly", "yes", "--enable-debug-command", "yes");
                var peer = new RespClient(node.port())) {
            assertEquals("$lib", peer.ask(LIBRARY));
            assertEquals("+OK", peer.ask("DEBUG LOADAOF"));
            assertEquals("$kept", peer.ask("FCALL f 0"), "from an increment");
            assertTrue(peer.ask("BGREWRITEAOF").startsWith("+"));
            Await.infoContains(peer, "persistence", "aof_rewrite_in_progress:0");
            assertEquals("+OK", peer.ask("DEBUG LOADAOF"));
            assertEquals("$kept", peer.ask("FCALL f 0"), "from the base");
            peer.ask("FUNCTION FLUSH");
            assertEquals("+OK", peer.ask("DEBUG LOADAOF"));
            assertEquals("-ERR Function not found", peer.ask("FCALL f 0"));
        }
    }

    @Test
    void replicasHaveTheLibraries() throws Exception {
        try (var master = TestServers.start();
                var replica = TestServers.start();
                var toMaster = new RespClient(master.port());
                var toReplica = new RespClient(replica.port())) {
            toReplica.ask("FUNCTION LOAD \"#!lua name=own\\nredis.register_function('own', function() return 1 end)\"");
            toMaster.ask(LIBRARY);
            toReplica.ask("REPLICAOF 127.0.0.1 " + master.port());
            Await.until("kept", () -> toReplica.ask("FCALL f 0").equals("$kept"));
            assertEquals("-ERR Function not found", toReplica.ask("FCALL own 0"));
            toMaster.ask("FUNCTION DELETE lib");
            Await.until("gone", () -> toReplica.ask("FCALL f 0").equals("-ERR Function not found"));
            assertEquals(
                    "-READONLY You can't write against a read only replica. script: ",
                    toReplica.ask("EVAL \"redis.call('set', KEYS[1], 1)\" 1 k").substring(0, 63));
        }
    }

    @Test
    void functionDumpIsRestored() throws Exception {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            peer.ask(LIBRARY);
            var dump = peer.askBytes("FUNCTION DUMP");
            var escaped = new StringBuilder(escaped(Arrays.copyOf(dump, dump.length - 2)));
            peer.ask("FUNCTION FLUSH");
            assertEquals("+OK", peer.ask("FUNCTION RESTORE \"" + escaped + "\""));
            assertEquals("$kept", peer.ask("FCALL f 0"));
            assertEquals("-ERR Library lib already exists", peer.ask("FUNCTION RESTORE \"" + escaped + "\""));
            assertEquals("+OK", peer.ask("FUNCTION RESTORE \"" + escaped + "\" REPLACE"));
            assertEquals("+OK", peer.ask("FUNCTION RESTORE \"" + escaped + "\" FLUSH"));
            escaped.setCharAt(5, escaped.charAt(5) == '0' ? '1' : '0');
            assertEquals(
                    "-ERR DUMP payload version or checksum are wrong",
                    peer.ask("FUNCTION RESTORE \"" + escaped + "\" REPLACE"));
        }
    }

    /// Each library is far below the limit for one.
    @Test
    @Rotates
    void restoreOfManySlowLibrariesTimesOut() throws Exception {
        var dump = FunctionPayload.encode(IntStream.range(0, 5_000)
                .mapToObj(
                        "#!lua name=l%d\nfor i = 1, 1e7 do end redis.register_function('f%<d', function() end)"
                                ::formatted)
                .map(text -> text.getBytes(StandardCharsets.US_ASCII))
                .toList());
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            var reply = peer.ask("FUNCTION RESTORE \"" + escaped(dump) + "\"");

            assertEquals("-ERR Error registering functions: FUNCTION LOAD timeout", reply);
            assertEquals("-ERR Function not found", peer.ask("FCALL f0 0"));
        }
    }

    private static String escaped(byte[] bytes) {
        return HexFormat.of().withPrefix("\\x").formatHex(bytes);
    }
}
