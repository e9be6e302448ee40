package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.util.internal.PlatformDependent;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.persistence.FunctionPayload;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Requests that are cheap for a client to send, but could use up all of the node's memory. They must be refused, or
/// use little memory.
class SmallRequestsTest {
    private static final int MEGABYTE = 1 << 20;

    /// A word of the maximum length that the node copies to the heap.
    private static final String LONG_WORD = " " + "x".repeat(64 * 1024);

    /// With such a large `maxmemory`, the limit for client buffers is at its minimum.
    private static final Node NODE = TestServers.start("--maxmemory", "100000gb");

    @AfterAll
    static void stop() {
        NODE.close();
    }

    @Test
    void restoredLibraryHasTheSameSizeLimitAsALoadedOne() throws IOException {
        var text = "#!lua name=long\nredis.register_function('f', function() end) --" + "x".repeat(2 * MEGABYTE);
        var payload = FunctionPayload.encode(List.of(text.getBytes(StandardCharsets.US_ASCII)));
        try (var peer = new RespClient(NODE.port())) {
            peer.sendRaw(("*3\r\n$8\r\nFUNCTION\r\n$7\r\nRESTORE\r\n$" + payload.length + "\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
            peer.sendRaw(payload);
            peer.sendRaw(new byte[] {'\r', '\n'});
            assertEquals("-ERR argument is too long for this command", peer.read());
        }
    }

    @Test
    void commandOnManySetsNeedsLittleMemoryPerSet() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            peer.ask("SADD small a");
            var many = " small".repeat(300_000);
            assertEquals("[$a]", peer.ask("SUNION" + many));
            assertEquals("[$a]", peer.ask("SINTER" + many));
            assertEquals("[]", peer.ask("SDIFF" + many));
            assertEquals(":1", peer.ask("SUNIONSTORE d" + many));
        }
    }

    /// If the reply exceeds 1 MB, the command is restarted on another thread.
    @Test
    void unionWithALongReplyFreesItsMemory() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            peer.ask("SADD large " + "a".repeat(MEGABYTE) + " " + "b".repeat(MEGABYTE));
            peer.send("SUNION large");
            peer.skipReply();
            long before = usedMemory(peer);
            for (int i = 0; i < 20; i++) {
                peer.send("SUNION large");
                assertEquals(2 * MEGABYTE, peer.skipReply());
            }
            assertTrue(usedMemory(peer) < before + 10 * MEGABYTE, "20 times 2 MB were lost");
        }
    }

    private static long usedMemory(RespClient peer) throws IOException {
        var found = Pattern.compile("used_memory_dataset:(\\d+)").matcher(peer.ask("INFO memory"));
        assertTrue(found.find());
        return Long.parseLong(found.group(1));
    }

    @Test
    void invalidationsOfManyLongKeysBecomeOneInvalidateAll() throws IOException {
        try (var tracker = new RespClient(NODE.port());
                var peer = new RespClient(NODE.port())) {
            tracker.ask("HELLO 3");
            assertEquals("+OK", tracker.ask("CLIENT TRACKING ON BCAST"));
            var write = "EVAL \"for i=1,tonumber(ARGV[1]) do redis.call('SET',string.rep('x',60000)..i,1) end\" 0 ";
            assertEquals("$nil", peer.ask(write + 2));
            assertTrue(tracker.read().startsWith("[$invalidate, [$x"));
            assertEquals("$nil", peer.ask(write + 100));
            assertEquals("[$invalidate, $nil]", tracker.read());
            assertEquals("+PONG", tracker.ask("PING"));
        }
    }

    @Test
    void invalidationsOfManyOwnWritesBecomeOneInvalidateAll() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            peer.ask("HELLO 3");
            assertEquals("+OK", peer.ask("CLIENT TRACKING ON"));
            var names = IntStream.range(0, 100)
                    .mapToObj(i -> "y".repeat(60_000) + i)
                    .toList();
            for (var name : names) {
                assertEquals("$nil", peer.ask("GET " + name));
            }
            assertEquals("+OK", peer.ask("MSET " + String.join(" 1 ", names) + " 1"));
            assertEquals("[$invalidate, $nil]", peer.read());
            assertEquals("+PONG", peer.ask("PING"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INFO%s",
                "CONFIG SET%s",
                "ACL SETUSER u%s",
                "ACL DELUSER%s",
                "CLIENT LIST%s",
                "CLIENT KILL%s",
                "SORT l GET%s",
                "MIGRATE 127.0.0.1 1 \"\" 0 1000 KEYS%s"
            })
    @Rotates
    void manyLongArgumentsAreNotCopied(String command) throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            assertEquals(
                    "-ERR the arguments are too long together for this command",
                    peer.ask(command.formatted(LONG_WORD.repeat(200))));
        }
    }

    @Test
    void resultOfSortStoreIsLimited() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            peer.ask("SET value1 " + "x".repeat(8 * MEGABYTE));
            peer.ask("RPUSH l" + " 1".repeat(100));
            assertEquals(
                    "-OOM the command needs more memory for its work than clients may take",
                    peer.ask("SORT l BY nosort GET value* STORE sorted"));
            assertEquals(":0", peer.ask("EXISTS sorted"));
            assertEquals(":2", peer.ask("SORT l BY nosort LIMIT 0 2 GET value* STORE sorted"));
        }
    }

    @Test
    void scriptFreesTheBuffersOfItsCalls() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            peer.ask("EVAL \"return 1\" 0");
            long before = PlatformDependent.usedDirectMemory();
            peer.ask("EVAL \"local s=string.rep('x',2^20) local t={} for i=1,60 do t[i]=s end"
                    + " redis.pcall('PING',unpack(t)) redis.call('SET',KEYS[1],string.rep('x',2^25))"
                    + " return #redis.call('GET',KEYS[1])\" 1 k");
            Await.until("the buffers are free", () -> PlatformDependent.usedDirectMemory() < before + 10 * MEGABYTE);
        }
    }

    /// The transaction takes effect, but the node stops collecting its replies once they exceed the client's output
    /// buffer limit.
    @Test
    void longRepliesOfWritesAreLimited() throws IOException {
        try (var log = new LogWatch();
                var peer = new RespClient(NODE.port());
                var other = new RespClient(NODE.port())) {
            other.ask("CONFIG SET client-output-buffer-limit \"normal 1mb 0 0\"");
            other.ask("SET k " + "x".repeat(4 * MEGABYTE));
            peer.ask("MULTI");
            for (int i = 0; i < 20; i++) {
                peer.ask("GETEX k PERSIST");
            }
            peer.ask("INCR counter");
            assertEquals("(closed)", peer.ask("EXEC"));
            assertEquals("$1", other.ask("GET counter"));
            var unread = Pattern.compile("(\\d+) bytes of unread replies").matcher(log.text());
            assertTrue(unread.find(), log::text);
            assertTrue(Long.parseLong(unread.group(1)) < 10 * MEGABYTE, log::text);
            other.ask("CONFIG SET client-output-buffer-limit \"normal 0 0 0\"");
        }
    }
}
