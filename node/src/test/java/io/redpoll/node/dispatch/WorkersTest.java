package io.redpoll.node.dispatch;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests commands that need so much work that they move from the event loop to a worker thread. The test node has only
/// one event loop.
@Tag("slow")
class WorkersTest {
    private static final int COUNT = 30_000;

    private Node node;
    private RespClient peer;

    @BeforeEach
    void fill() throws IOException {
        node = TestServers.start("--io-threads", "1", "--appendonly", "yes", "--enable-debug-command", "yes");
        peer = new RespClient(node.port());
        for (int from = 0; from < COUNT; from += 10_000) {
            var numbers = IntStream.range(from, from + 10_000)
                    .mapToObj(Integer::toString)
                    .toList();
            peer.ask("RPUSH list " + String.join(" ", numbers));
            peer.ask("SADD set " + String.join(" ", numbers));
            peer.ask("ZADD zset "
                    + numbers.stream().map(number -> number + " " + number).collect(Collectors.joining(" ")));
        }
    }

    @AfterEach
    void stop() throws IOException {
        peer.close();
        node.close();
    }

    private static String all() {
        return IntStream.range(0, COUNT).mapToObj(i -> "$" + i).collect(Collectors.joining(", ", "[", "]"));
    }

    @Test
    void replyOfAnOffloadedCommandIsCompleteAndInOrder() throws IOException {
        peer.send("SET k v");
        peer.send("LRANGE list 0 -1");
        peer.send("GET k");
        peer.send("SORT set");
        peer.send("ZRANGE zset 0 -1");
        peer.send("GET k");
        assertEquals("+OK", peer.read());
        assertEquals(all(), peer.read());
        assertEquals("$v", peer.read());
        assertEquals(all(), peer.read());
        assertEquals(all(), peer.read());
        assertEquals("$v", peer.read());
    }

    @Test
    @Rotates
    void offloadedWritesAreStoredAndJournalled() throws IOException {
        assertEquals(":" + COUNT, peer.ask("SUNIONSTORE copy set set"));
        assertEquals(":" + COUNT, peer.ask("ZUNIONSTORE union 1 zset"));
        assertEquals(":" + COUNT, peer.ask("SORT list DESC STORE sorted"));
        assertEquals(":1", peer.ask("COPY zset zcopy"));
        assertEquals("+OK", peer.ask("DEBUG LOADAOF"));
        assertEquals("$0", peer.ask("LINDEX sorted -1"));
        assertEquals(":" + COUNT, peer.ask("LLEN sorted"));
        assertEquals(":" + COUNT, peer.ask("SCARD copy"));
        assertEquals(":" + COUNT, peer.ask("ZCARD union"));
        assertEquals(":" + COUNT, peer.ask("ZCARD zcopy"));
    }

    @Test
    void transactionsAndScriptsDoNotOffloadSlowCommands() throws IOException {
        peer.ask("MULTI");
        peer.ask("LRANGE list 0 -1");
        peer.ask("SUNIONSTORE copy set set");
        assertEquals("[" + all() + ", :" + COUNT + "]", peer.ask("EXEC"));
        assertEquals(":" + COUNT, peer.ask("EVAL \"return #redis.call('LRANGE', KEYS[1], 0, -1)\" 1 list"));
    }

    @Test
    void offloadedCommandsAreCountedOnceAndAppearInTheSlowLog() throws IOException {
        peer.ask("CONFIG RESETSTAT");
        peer.ask("CONFIG SET slowlog-log-slower-than 0");
        peer.ask("LRANGE list 0 -1");
        peer.ask("CONFIG SET slowlog-log-slower-than -1");
        assertTrue(peer.ask("INFO commandstats").contains("cmdstat_lrange:calls=1,"));
        var log = peer.ask("SLOWLOG GET");
        assertEquals(log.indexOf("$LRANGE"), log.lastIndexOf("$LRANGE"));
        assertTrue(log.contains("[$LRANGE, $list, $0, $-1]"), log);
    }

    @Test
    void offloadedCommandRepliesWithItsUsualErrors() throws IOException {
        assertEquals(
                "-ERR One or more scores can't be converted into double",
                peer.ask("RPUSH list x").startsWith(":") ? peer.ask("SORT list") : "");
        assertEquals("-WRONGTYPE Operation against a key holding the wrong kind of value", peer.ask("SUNION set list"));
    }

    @Test
    void clientReplySkipSuppressesOffloadedReplies() throws IOException {
        peer.send("CLIENT REPLY SKIP");
        peer.send("LRANGE list 0 -1");
        peer.send("LLEN list");
        assertEquals(":" + COUNT, peer.read());
    }

    @Test
    @Needs(TIME)
    void disconnectDuringAnOffloadedCommandLeaksNothing() throws IOException {
        for (int i = 0; i < 20; i++) {
            try (var leaving = new RespClient(node.port())) {
                leaving.send("SORT list ALPHA");
                leaving.send("LRANGE list 0 -1");
            }
        }
        assertEquals(all(), peer.ask("LRANGE list 0 -1"));
    }

    /// BLMPOP moves to a worker thread to remove many elements. If several clients do so at once, only one gets them.
    @Test
    void offloadedCommandBlocksIfItsKeyWasEmptied() throws IOException {
        try (var other = new RespClient(node.port());
                var producer = new RespClient(node.port())) {
            for (int i = 0; i < 5; i++) {
                peer.ask("COPY list queue");
                peer.send("BLMPOP 0 1 queue LEFT COUNT 1000000");
                other.send("BLMPOP 0 1 queue LEFT COUNT 1000000");
                Await.until(
                        "one has all elements",
                        () -> producer.ask("EXISTS queue").equals(":0"));
                producer.ask("RPUSH queue later");

                var replies = new HashSet<>(List.of(peer.read(), other.read()));
                assertEquals(Set.of("[$queue, " + all() + "]", "[$queue, [$later]]"), replies);
            }
        }
    }

    @Test
    void aLongTransactionCanSelectAnotherDatabase() throws IOException {
        peer.ask("MULTI");
        peer.ask("LRANGE list 0 -1");
        peer.ask("SELECT 1");
        assertEquals("[" + all() + ", +OK]", peer.ask("EXEC"));
        assertEquals(":0", peer.ask("EXISTS list"));
        peer.ask("SELECT 0");
    }

    @Test
    void aLongTransactionRunsOnlyIfWatchedKeysAreUnchanged() throws IOException {
        peer.ask("SET watched 1");
        peer.ask("WATCH watched");
        for (var expected : new String[] {"[+OK, " + all() + "]", "$nil"}) {
            peer.ask("MULTI");
            peer.ask("SET watched 2");
            peer.ask("LRANGE list 0 -1");
            assertEquals(expected, peer.ask("EXEC"));
            peer.ask("WATCH watched");
            try (var other = new RespClient(node.port())) {
                other.ask("SET watched 3");
            }
        }
    }

    @Test
    void aScanDoesNotKeepTheEventLoopWaitingForALongCommand() throws IOException {
        try (var other = new RespClient(node.port())) {
            peer.send("SORT list BY nosort GET # GET # GET # GET #");
            assertTrue(other.ask("SCAN 0 COUNT 100").contains("$zset"));
            assertTrue(other.ask("KEYS *").contains("$zset"));
            assertTrue(peer.read().startsWith("[$0, $0"));
        }
    }

    /// While expired fields are still stored, HRANDFIELD must choose only from the unexpired fields.
    @Test
    @Timeout(60)
    @Rotates
    void readsSkipManyExpiredHashFields() throws IOException {
        peer.ask("DEBUG SET-ACTIVE-EXPIRE 0");
        var fields = IntStream.range(0, 10_000).mapToObj(Integer::toString).toList();
        peer.ask("HSET hash left v");
        var all = new StringBuilder();
        for (int i = 0; i < 20; i++) {
            String prefix = " " + i + "-";
            peer.ask("HSET hash" + prefix + String.join(" v" + prefix, fields) + " v");
            all.append(prefix).append(String.join(prefix, fields));
        }
        peer.ask("HPEXPIRE hash 1 FIELDS 200000" + all); // the last write: a further one would remove them
        Await.until("the other fields expire", () -> peer.ask("HLEN hash").equals(":1"));
        assertEquals("$v", peer.ask("HGET hash left"));
        assertEquals("$nil", peer.ask("HGET hash 1-1"));
        var drawn = peer.ask("HRANDFIELD hash -5000");
        assertEquals("[" + "$left, ".repeat(4999) + "$left]", drawn);
    }

    @Test
    @Timeout(60)
    void commandsThatStayOnTheEventLoopHaveFewArguments() throws IOException {
        var names = " k".repeat(20_001);
        for (var command : List.of("WATCH" + names, "BLPOP" + names + " 1", "XREAD STREAMS" + names + " 0")) {
            String name = command.split(" ", 2)[0].toLowerCase(Locale.ROOT);
            assertEquals("-ERR too many arguments for '" + name + "': 20000 at most", peer.ask(command));
        }
        assertEquals(":0", peer.ask("EXISTS" + names));
    }

    /// Compiling a long script, or loading a library, needs no lock.
    @Test
    void longScriptsAreCompiledOffTheEventLoop() throws IOException {
        var text = "return 1" + " ".repeat(100_000);
        assertEquals(":1", peer.ask("EVAL \"" + text + "\" 0"));
        assertEquals(":1", peer.ask("EVAL_RO \"" + text + "\" 1 k"));
        assertTrue(peer.ask("SCRIPT LOAD \"" + text + " \"").startsWith("$"));
        assertTrue(peer.ask("EVAL \"return =" + text + "\" 0").startsWith("-ERR Error compiling script"));
        assertTrue(peer.ask("INFO commandstats").contains("cmdstat_eval:calls=2,"));
        assertEquals("+OK", peer.ask("MULTI"));
        assertEquals("+QUEUED", peer.ask("EVAL \"" + text + "  \" 0"));
        assertEquals("[:1]", peer.ask("EXEC"));
    }
}
