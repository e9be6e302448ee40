package io.redpoll.node.family;

import static io.redpoll.node.Transcript.transcriptOfOurs;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The expected replies are those of Redis 8.6.3.
class StreamProducerCommandsTest {
    @Test
    void anEntryThatIsSentTwiceIsAddedOnce() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            var first = peer.ask("XADD s IDMP p a * f v");
            assertEquals(first, peer.ask("XADD s IDMP p a MAXLEN 5 * other text"));
            assertNotEquals(first, peer.ask("XADD s IDMP p b * f v"));
            assertNotEquals(first, peer.ask("XADD s IDMP q a * f v"));
            var automatic = peer.ask("XADD s IDMPAUTO p * f v g w");
            assertEquals(automatic, peer.ask("XADD s IDMPAUTO p * g w f v"));
            assertNotEquals(automatic, peer.ask("XADD s IDMPAUTO p * f w g v"));
            assertEquals(":5", peer.ask("XLEN s"));
            peer.ask("COPY s copy");
            peer.ask("DEL s");
            assertEquals(first, peer.ask("XADD copy IDMP p a * f v"));
            peer.ask("MULTI");
            peer.ask("XADD copy IDMP p a * f v");
            assertEquals("[" + first + "]", peer.ask("EXEC"));
            assertEquals(
                    first,
                    peer.ask("EVAL \"return redis.call('XADD', KEYS[1], 'IDMP', 'p', 'a', '*', 'f', 'v')\" 1 copy"));
        }
    }

    @Test
    void limitsAndCountersAreShown() {
        transcriptOfOurs("""
                > XADD s 1-1 f v
                < $1-1
                > XCFGSET s IDMP-MAXSIZE 2
                < +OK
                > XADD s IDMP p a * f v
                < $…
                > XADD s IDMP p a * f v
                < $…
                > XADD s IDMP p b * f v
                < $…
                > XADD s IDMP p c * f v
                < $…
                > XLEN s
                < :4
                > XINFO STREAM s
                < …$idmp-duration, :100, $idmp-maxsize, :2, $pids-tracked, :1, $iids-tracked, :2, $iids-added, :3, $iids-duplicates, :1, $groups, :0, …
                > XADD s IDMP p a * f v
                < $…
                > XLEN s
                < :5
                > XCFGSET s IDMP-MAXSIZE 2
                < +OK
                > XADD s IDMP p a * f v
                < $…
                > XLEN s
                < :5
                > XCFGSET s IDMP-DURATION 1000
                < +OK
                > XADD s IDMP p a * f v
                < $…
                > XLEN s
                < :6
                """);
    }

    @Test
    void invalidArgumentsAreRefused() {
        transcriptOfOurs("""
                > XADD s IDMP p a 1-1 f v
                < -ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs
                > XADD s IDMP p a x f v
                < -ERR Invalid stream ID specified as stream command argument
                > XADD s IDMP p a IDMPAUTO p * f v
                < -ERR syntax error, IDMP/IDMPAUTO specified multiple times
                > XADD s IDMP "" a * f v
                < -ERR syntax error, IDMP requires a non-empty producer ID
                > XADD s IDMP p "" * f v
                < -ERR syntax error, IDMP requires a non-empty idempotent ID
                > XADD s IDMPAUTO "" * f v
                < -ERR syntax error, IDMPAUTO requires a non-empty producer ID
                > XADD s NOMKSTREAM IDMP p a * f v
                < $nil
                > XCFGSET s IDMP-MAXSIZE 5
                < -ERR no such key
                > XADD s 1-1 f v
                < $1-1
                > XCFGSET s
                < -ERR At least one parameter must be specified
                > XCFGSET s IDMP-MAXSIZE 10001
                < -ERR IDMP-MAXSIZE must be between 1 and 10000 entries
                > XCFGSET s IDMP-DURATION 0
                < -ERR IDMP-DURATION must be between 1 and 86400 seconds
                > XCFGSET s IDMP-DURATION 5 IDMP-DURATION 6
                < -ERR IDMP-DURATION specified multiple times
                > XIDMPRECORD s p a 2-1
                < -ERR No such message in stream
                > XIDMPRECORD s "" a 1-1
                < -ERR producer ID must be non-empty
                > XIDMPRECORD s p a 1-1
                < +OK
                """);
    }

    @Test
    void idOfAnEntryFarInTheFutureDoesNotExpire() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            for (var entry : new String[] {"9223372036854775807-1", "9223372036854775808-1"}) {
                peer.ask("XADD s " + entry + " f v");
                peer.ask("XIDMPRECORD s p a" + entry + " " + entry);

                assertEquals("$" + entry, peer.ask("XADD s IDMP p a" + entry + " * f v"));
            }
        }
    }

    @Test
    void expiredLastProducerIsRemovedBeforeANewOneIsAdded() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            peer.ask("XADD s 1-1 f v");
            peer.ask("XADD s 99999999999999-1 f v");
            for (int i = 100; i < 300; i++) {
                assertEquals("+OK", peer.ask("XIDMPRECORD s " + i + (i < 200 ? " a 99999999999999-1" : " a 1-1")));
            }

            assertTrue(peer.ask("XINFO STREAM s").contains("$pids-tracked, :101,"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "BGREWRITEAOF", "SAVE"})
    void idsSurviveARestart(String before, @TempDir Path directory) throws IOException {
        var appendOnly = before.equals("SAVE") ? "no" : "yes";
        var options = new String[] {"--dir", directory.toString(), "--save", "", "--appendonly", appendOnly};
        String first;
        try (var node = TestServers.start(options);
                var peer = new RespClient(node.port())) {
            first = peer.ask("XADD s IDMP p a * f v");
            peer.ask("XDEL s " + first.substring(1));
            if (!before.isEmpty()) {
                peer.ask(before);
                Await.until(
                        "the file is written",
                        () -> peer.ask("INFO persistence").contains("aof_rewrite_in_progress:0"));
            }
        }
        try (var node = TestServers.start(options);
                var peer = new RespClient(node.port())) {
            assertEquals(first, peer.ask("XADD s IDMP p a * f v"));
            assertEquals(":0", peer.ask("XLEN s"));
        }
    }
}
