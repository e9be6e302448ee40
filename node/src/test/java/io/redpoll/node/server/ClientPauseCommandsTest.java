package io.redpoll.node.server;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.node.Transcript.transcriptOfOurs;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientPauseCommandsTest {
    @Test
    void pauseRefusesInvalidArguments() {
        transcript("""
            > CLIENT PAUSE abc
            < -ERR timeout is not an integer or out of range
            > CLIENT PAUSE -1
            < -ERR timeout is negative
            > CLIENT PAUSE 100 SOME
            < -ERR CLIENT PAUSE mode must be WRITE or ALL
            > CLIENT PAUSE 0
            < +OK
            > CLIENT UNPAUSE
            < +OK
            """);
        transcriptOfOurs("""
            > CLIENT PAUSE 9223372036854775807
            < -ERR timeout is out of range
            """);
    }

    @Test
    void aPauseOfWritesLetsReadsThrough() throws IOException {
        try (var node = TestServers.start();
                var pausing = new RespClient(node.port());
                var writer = new RespClient(node.port());
                var publisher = new RespClient(node.port());
                var queueing = new RespClient(node.port())) {
            assertEquals("+OK", queueing.ask("MULTI"));
            assertEquals("+QUEUED", queueing.ask("SET b 1"));
            assertEquals("+OK", pausing.ask("CLIENT PAUSE 100000 WRITE"));
            assertEquals("-ERR wrong number of arguments for 'set' command", writer.ask("SET a"));
            writer.send("SET a 1");
            publisher.send("PUBLISH c x");
            queueing.send("EXEC");
            ClientCommandsTest.awaitBlocked(pausing, 3);
            assertEquals("$nil", pausing.ask("GET a"));
            var id = pausing.ask("CLIENT LIST FLAGS b NAME none");
            assertEquals("$", id);
            assertEquals("+OK", pausing.ask("CLIENT UNPAUSE"));
            assertEquals("+OK", writer.read());
            assertEquals(":0", publisher.read());
            assertEquals("[+OK]", queueing.read());
        }
    }

    @Test
    void aPauseOfWritesLetsReadOnlyScriptsThrough() throws IOException {
        try (var node = TestServers.start();
                var pausing = new RespClient(node.port());
                var reader = new RespClient(node.port());
                var writer = new RespClient(node.port())) {
            assertEquals("+OK", pausing.ask("SET a 1"));
            assertEquals(
                    "$f",
                    pausing.ask("FUNCTION LOAD \"#!lua name=f\\nredis.register_function{function_name='f',"
                            + " callback=function() return 2 end, flags={'no-writes'}}\""));
            assertEquals("+OK", pausing.ask("CLIENT PAUSE 100000 WRITE"));
            var reading = "EVAL \"#!lua flags=no-writes\\nreturn redis.call('GET', KEYS[1])\" 1 a";
            assertEquals("$1", reader.ask(reading));
            assertEquals("$1", reader.ask("EVAL_RO \"return redis.call('GET', KEYS[1])\" 1 a"));
            assertEquals(":2", reader.ask("FCALL f 0"));
            assertEquals("+OK", reader.ask("MULTI"));
            assertEquals("+QUEUED", reader.ask(reading));
            assertEquals("[$1]", reader.ask("EXEC"));
            writer.send("EVAL \"return redis.call('SET', KEYS[1], '2')\" 1 a");
            ClientCommandsTest.awaitBlocked(pausing, 1);
            assertEquals("$1", pausing.ask("GET a"));
            assertEquals("+OK", pausing.ask("CLIENT UNPAUSE"));
            assertEquals("+OK", writer.read());
        }
    }

    @Test
    void aPauseOfAllCommandsEndsAtItsTimeout() throws IOException {
        try (var node = TestServers.start();
                var pausing = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            long begun = System.nanoTime();
            assertEquals("+OK", pausing.ask("CLIENT PAUSE 300"));
            assertEquals("+PONG", other.ask("PING"));
            assertTrue(System.nanoTime() - begun >= 290_000_000);
        }
    }

    @Test
    void expiredKeyIsNotDeletedDuringAPause() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            assertEquals("+OK", peer.ask("MULTI"));
            assertEquals("+QUEUED", peer.ask("SET a 1 PX 5"));
            assertEquals("+QUEUED", peer.ask("CLIENT PAUSE 100000 WRITE"));
            assertEquals("+QUEUED", peer.ask("SET b 1"));
            assertEquals("[+OK, +OK, +OK]", peer.ask("EXEC"));
            Await.until("the key has expired", () -> peer.ask("GET a").equals("$nil"));
            assertEquals(":2", peer.ask("DBSIZE"));
            assertEquals("+OK", peer.ask("CLIENT UNPAUSE"));
            Await.until("the key is removed", () -> peer.ask("DBSIZE").equals(":1"));
        }
    }

    /// CLIENT UNBLOCK applies only to blocking commands, not to clients that CLIENT PAUSE holds up.
    @Test
    void pausedClientCannotBeUnblocked() throws IOException {
        try (var node = TestServers.start();
                var pausing = new RespClient(node.port());
                var writer = new RespClient(node.port())) {
            var id = writer.ask("CLIENT ID").substring(1);
            assertEquals("+OK", pausing.ask("CLIENT PAUSE 100000 WRITE"));
            writer.send("SET a 1");
            ClientCommandsTest.awaitBlocked(pausing, 1);
            assertEquals(":0", pausing.ask("CLIENT UNBLOCK " + id));
            assertEquals("+OK", pausing.ask("CLIENT UNPAUSE"));
            assertEquals("+OK", writer.read());
        }
    }

    @Test
    void aPauseThatIsReplacedByAShorterOneEndsInTime() throws IOException {
        try (var node = TestServers.start();
                var pausing = new RespClient(node.port());
                var writer = new RespClient(node.port())) {
            assertEquals("+OK", pausing.ask("CLIENT PAUSE 100000000 WRITE"));
            assertEquals("+OK", pausing.ask("CLIENT UNPAUSE"));
            assertEquals("+OK", pausing.ask("CLIENT PAUSE 1 WRITE"));
            assertEquals("+OK", writer.ask("SET a 1"));
        }
    }

    @Test
    void writerBlockedBehindAReaderIsNotServedDuringAPause() throws Exception {
        try (var node = TestServers.start();
                var pausing = new RespClient(node.port());
                var reader = new RespClient(node.port());
                var claimer = new RespClient(node.port())) {
            pausing.ask("XGROUP CREATE s g 0 MKSTREAM");
            pausing.ask("XADD s 1-1 f v");
            reader.send("XREAD BLOCK 0 STREAMS s $");
            ClientCommandsTest.awaitBlocked(pausing, 1);
            pausing.ask("XREADGROUP GROUP g one STREAMS s >");
            claimer.send("XREADGROUP GROUP g two BLOCK 0 CLAIM 500 STREAMS s >");
            Callable<Boolean> isClaimed = () -> pausing.ask("XPENDING s g").contains("two");
            Await.until("the command has run", () -> pausing.infoNumber("blocked_clients") == 2 || isClaimed.call());

            assertEquals("+OK", pausing.ask("CLIENT PAUSE 100000 WRITE"));
            assertTrue(
                    isClaimed.call() || claimer.isSilentFor(1_000)); // on a busy machine, the pause may come too late
            assertEquals("+OK", pausing.ask("CLIENT UNPAUSE"));
            assertTrue(claimer.read().contains("1-1"));
        }
    }

    /// A script that has never used a key holds no lock, so nothing waits for it.
    @ParameterizedTest
    @CsvSource({"CLIENT PAUSE 100000 WRITE, -ERR Writes were stopped", "REPLICAOF 127.0.0.1 1, -READONLY"})
    void aScriptWithoutKeysCannotWriteAfterWritesHaveStopped(String stop, String error) throws IOException {
        var script = "if(ARGV[1]=='idle')then;return(0);end;redis.call('publish','started','');"
                + "while(redis.call('pubsub','numsub','go')[2]==0)do;end;return(redis.call('set','k','1'))";
        try (var node = TestServers.start();
                var operator = new RespClient(node.port());
                var subscriber = new RespClient(node.port());
                var client = new RespClient(node.port())) {
            var eval = "EVAL " + script.replace(";", "\t") + " 0 ";
            assertEquals(":0", client.ask(eval + "idle"));
            subscriber.ask("SUBSCRIBE started");
            client.send(eval + "write");
            assertTrue(subscriber.read().contains("message"));

            assertEquals("+OK", operator.ask(stop));
            subscriber.ask("SUBSCRIBE go");
            var reply = client.read();
            assertTrue(reply.startsWith(error), reply);
            assertEquals("$nil", operator.ask("GET k"));
        }
    }
}
