package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.util.internal.PlatformDependent;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Replies above the limit of a client's output buffer.
class LargeRepliesTest {
    private static final int ELEMENTS = 10;
    private static final int ELEMENT_BYTES = 200_000;

    private static final Node NODE = TestServers.start("--client-output-buffer-limit", "normal", "1mb", "0", "0");

    @AfterAll
    static void stop() {
        NODE.close();
    }

    private static String elements(String separator) {
        return IntStream.range(0, ELEMENTS)
                .mapToObj(i -> " " + separator + i + "x".repeat(ELEMENT_BYTES))
                .collect(Collectors.joining());
    }

    private static void fill(RespClient peer) throws IOException {
        peer.ask("DEL l s z h");
        peer.ask("SETRANGE string 1999999 x");
        peer.ask("RPUSH l" + elements(""));
        peer.ask("SADD s" + elements(""));
        peer.ask("ZADD z" + elements("1 "));
        for (int i = 0; i < ELEMENTS; i++) {
            peer.ask("HSET h f" + i + " " + "x".repeat(ELEMENT_BYTES));
        }
    }

    /// Otherwise the elements would be lost: they are not in the keys any more, and the client has not received them.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "GETDEL string",
                "LPOP l 10",
                "RPOP l 9",
                "LMPOP 1 l LEFT COUNT 10",
                "BLMPOP 0 1 l RIGHT COUNT 10",
                "SPOP s 10",
                "SPOP s 9",
                "SPOP one",
                "ZPOPMIN z 10",
                "BZPOPMIN long 0",
                "ZMPOP 1 z MAX COUNT 9",
                "HGETDEL h FIELDS 9 f0 f1 f2 f3 f4 f5 f6 f7 f8",
                "HGETEX h EX 1000 FIELDS 9 f0 f1 f2 f3 f4 f5 f6 f7 f8",
                "EVAL \"return redis.call('LPOP', KEYS[1], 10)\" 1 l"
            })
    @Rotates
    void nothingIsRemovedIfTheReplyExceedsTheClientsLimit(String call) throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            fill(peer);
            peer.ask("SADD one " + "x".repeat(ELEMENTS * ELEMENT_BYTES));
            peer.ask("ZADD long 1 " + "x".repeat(ELEMENTS * ELEMENT_BYTES));
            try (var refused = new RespClient(NODE.port())) {
                var reply = refused.ask(call);
                assertTrue(reply.startsWith("-") || reply.equals("(closed)"), () -> reply.substring(0, 20));
            }
            assertEquals(":2000000", peer.ask("STRLEN string"));
            assertEquals(":10", peer.ask("LLEN l"));
            assertEquals(":10", peer.ask("SCARD s"));
            assertEquals(":1", peer.ask("SCARD one"));
            assertEquals(":10", peer.ask("ZCARD z"));
            assertEquals(":1", peer.ask("ZCARD long"));
            assertEquals(":10", peer.ask("HLEN h"));
            assertEquals("[:-1]", peer.ask("HTTL h FIELDS 1 f0"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HSCAN h 0 COUNT 100", "SSCAN s 0 COUNT 100", "ZSCAN z 0 COUNT 100"})
    void scansThatAreRefusedFreeTheirMemory(String call) throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            fill(peer);
            long before = PlatformDependent.usedDirectMemory();
            for (int i = 0; i < 30; i++) {
                try (var refused = new RespClient(NODE.port())) {
                    refused.ask(call);
                }
            }
            // The allocator may keep a few buffers of 4 MiB.
            Await.until(
                    "the memory is free",
                    () -> PlatformDependent.usedDirectMemory() < before + 10L * ELEMENTS * ELEMENT_BYTES);
        }
    }

    @Test
    void scansReplyWithTheCursorFirst() throws IOException {
        try (var peer = new RespClient(NODE.port())) {
            peer.ask("DEL h s z");
            peer.ask("HSET h a 1");
            peer.ask("SADD s b");
            peer.ask("ZADD z 2 c");
            assertEquals("[$0, [$a, $1]]", peer.ask("HSCAN h 0"));
            assertEquals("[$0, [$a]]", peer.ask("HSCAN h 0 NOVALUES"));
            assertEquals("[$0, [$b]]", peer.ask("SSCAN s 0"));
            assertEquals("[$0, [$c, $2]]", peer.ask("ZSCAN z 0"));
            assertEquals("[$0, []]", peer.ask("SSCAN s 0 MATCH x"));
        }
    }
}
