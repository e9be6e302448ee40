package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// In import mode, an expired key remains visible to the importing connection, until that connection deletes it.
class ImportModeTest {
    private static final String LATER = "4102444800000";

    private Node node;
    private RespClient source;
    private RespClient other;

    @BeforeEach
    void start() throws IOException {
        node = TestServers.start("--import-mode", "yes", "--appendonly", "yes", "--enable-debug-command", "yes");
        source = new RespClient(node.port());
        other = new RespClient(node.port());
        assertEquals("+OK", source.ask("CLIENT IMPORT-SOURCE ON"));
    }

    @AfterEach
    void stop() throws IOException {
        source.close();
        other.close();
        node.close();
    }

    @Test
    void expiredKeyCanGetALaterExpiry() throws IOException {
        assertEquals("+OK", source.ask("SET key value PXAT 1"));
        assertEquals("$nil", other.ask("GET key"));
        assertEquals(":1", source.ask("PEXPIREAT key " + LATER));
        assertEquals(":" + LATER, other.ask("PEXPIRETIME key"));
    }

    @Test
    void lastIdOfAStreamCannotPrecedeADeletedOne() throws IOException {
        source.ask("XADD s 5-5 a 1");
        source.ask("XDEL s 5-5");
        assertTrue(source.ask("XSETID s 1-1").startsWith("-ERR The ID specified in XSETID is smaller"));
    }

    @Test
    void expiredPayloadIsRestored() throws IOException {
        other.ask("SET key value");
        assertEquals(":1", source.ask("COPY key copy"));
        assertEquals(":1", source.ask("PEXPIREAT copy 1"));
        assertEquals(":0", other.ask("EXISTS copy"));
        assertEquals(":1", source.ask("PERSIST copy"));
        assertEquals(":1", other.ask("EXISTS copy"));
    }

    /// Redis before version 7 sends relative times to replicas.
    @Test
    void relativeTimesCountFromNow() throws IOException {
        assertEquals("+OK", source.ask("SET key value EX 1000"));
        assertEquals(":1", source.ask("EXPIRE key 2000"));
        assertEquals(":1", other.ask("EXISTS key"));
    }

    @Test
    void timesToLiveCountFromNow() throws IOException {
        source.ask("SET key value EX 1000");
        source.ask("HSETEX hash EX 1000 FIELDS 1 field value");
        assertMatches(":(1000|9..)", source.ask("TTL key"));
        assertMatches(":(1000|9..)...", source.ask("PTTL key"));
        assertMatches(".:(1000|9..).", source.ask("HTTL hash FIELDS 1 field"));
        assertMatches(".:(1000|9..)....", source.ask("HPTTL hash FIELDS 1 field"));
    }

    @Test
    void expiredKeysAndFieldsHaveNoTimeLeft() throws IOException {
        source.ask("SET key value PXAT 1");
        source.ask("HSETEX hash PXAT 1 FIELDS 1 field value");
        assertEquals(":0", source.ask("TTL key"));
        assertEquals("[:0]", source.ask("HPTTL hash FIELDS 1 field"));
    }

    @Test
    void streamIdsComeFromTheClock() throws IOException {
        assertMatches(".\\d{13}-0", source.ask("XADD stream * a 1"));
    }

    private static void assertMatches(String pattern, String reply) {
        assertTrue(reply.matches(pattern), reply);
    }

    @Test
    void expiredKeysAreDeletedWhenTheModeEnds() throws IOException {
        source.ask("SET key value PXAT 1");
        assertEquals(":1", other.ask("DBSIZE"));
        assertEquals("+OK", other.ask("CONFIG SET import-mode no"));
        Await.until(
                "the key is removed",
                Duration.ofMinutes(1),
                () -> other.ask("DBSIZE").equals(":0"));
    }

    /// The journal does not say when keys expire, and replicas do not expire them themselves.
    @Test
    void expiredSourceKeysAreIgnoredAlsoOnReplay() throws IOException {
        assertEquals("+OK", source.ask("SET expired p PXAT 1"));
        assertEquals("+OK", source.ask("SET kept a"));
        assertEquals(":1", source.ask("PFADD sketch a b c"));
        assertEquals(":1", source.ask("PEXPIREAT sketch 1"));
        assertEquals(":1", other.ask("BITOP OR bits expired kept"));
        assertEquals("+OK", other.ask("PFMERGE merged sketch"));
        assertEquals("+OK", other.ask("DEBUG LOADAOF"));
        assertEquals("$a", other.ask("GET bits"));
        assertEquals(":0", other.ask("PFCOUNT merged"));
    }
}
