package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients change keys of a slot while MIGRATE sends these to the slot's next owner.
class MigrateInClusterTest {
    /// The slot of `{k}`.
    private static final int SLOT = 7629;

    private final TwoMasterCluster cluster = new TwoMasterCluster();
    private final RespClient other = new RespClient(cluster.source.port());

    MigrateInClusterTest() throws IOException {}

    @BeforeEach
    void begin() throws IOException {
        assertEquals("+OK", cluster.atSource.ask("MSET {k}1 one {k}2 two"));
        cluster.beginToMove(SLOT);
    }

    @AfterEach
    void close() throws IOException {
        other.close();
        cluster.close();
    }

    private String migrate(Relay relay, String rest) throws IOException {
        return cluster.atSource.ask("MIGRATE 127.0.0.1 " + relay.port() + " " + rest);
    }

    private String getAtTarget(String key) throws IOException {
        assertEquals("+OK", cluster.atTarget.ask("ASKING"));
        return cluster.atTarget.ask("GET " + key);
    }

    @Test
    void keyThatIsDeletedMeanwhileDoesNotComeBack() throws IOException {
        Relay.Action delete = () -> {
            if (other.ask("DBSIZE").equals(":2") && getAtTarget("{k}1").equals("$one")) {
                assertEquals(":1", other.ask("DEL {k}1"));
            }
        };
        try (var relay = new Relay(cluster.target.port(), delete)) {
            assertEquals("+OK", migrate(relay, "\"\" 0 10000 KEYS {k}1 {k}2"));
        }
        assertEquals("$nil", getAtTarget("{k}1"));
        assertEquals("$two", getAtTarget("{k}2"));
    }

    /// The target is suspended: the key waits in its socket, and is restored long after MIGRATE has timed out.
    @Test
    void keyThatIsDeletedAfterATimeoutDoesNotComeBack() throws IOException {
        try (var suspended = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var migrate = "MIGRATE 127.0.0.1 " + suspended.getLocalPort();
            cluster.atSource.send(migrate + " {k}2 0 10000");
            try (var connection = suspended.accept()) {
                connection.getOutputStream().write("+OK\r\n+OK\r\n".getBytes(StandardCharsets.US_ASCII));
                assertEquals("+OK", cluster.atSource.read());
                assertTrue(cluster.atSource.ask(migrate + " {k}1 0 100").startsWith("-IOERR"));

                assertEquals(":1", other.ask("DEL {k}1"));
                assertEquals("$nil", other.ask("GET {k}1"));
                assertEquals("+OK", other.ask("SET {k}1 new"));
                assertEquals(":1", other.ask("DEL {k}1"));
                var reply = other.ask("CLUSTER SETSLOT " + SLOT + " NODE " + cluster.targetId);
                assertTrue(reply.contains("I still hold keys"), reply);

                cluster.atTarget.sendRaw(connection.getInputStream().readAllBytes());
                cluster.atTarget.send("PING");
                Await.until(
                        "the target has run all", () -> cluster.atTarget.read().equals("+PONG"));
            }
        }
        Await.until("clients are redirected", () -> other.ask("GET {k}1").startsWith("-ASK "));
        assertEquals("$nil", getAtTarget("{k}1"));
        assertEquals("$two", getAtTarget("{k}2"));
    }

    /// The source takes this for an idle connection that the target has closed, and sends the key again.
    @Test
    void keyMovesAlthoughItsFirstReplyIsLost() throws IOException {
        var isLost = new AtomicBoolean();
        Relay.Action loseReply = () -> {
            if (getAtTarget("{k}1").equals("$one") && !isLost.getAndSet(true)) {
                throw new IOException("the connection breaks");
            }
        };
        try (var relay = new Relay(cluster.target.port(), loseReply)) {
            assertEquals("+OK", migrate(relay, "{k}2 0 10000"));
            assertEquals("+OK", migrate(relay, "{k}1 0 10000"));
        }
        assertEquals("$one", getAtTarget("{k}1"));
    }

    @Test
    void busyStreamMovesWithItsConsumerGroupState() throws IOException {
        var read = "XREADGROUP GROUP g c COUNT 1 STREAMS {k}1 >";
        for (var command : List.of(
                "MULTI", "DEL {k}1", "XADD {k}1 1-1 a 1", "XADD {k}1 2-2 a 2", "XGROUP CREATE {k}1 g 0", "EXEC")) {
            other.ask(command);
        }
        var attempts = new AtomicInteger();
        Relay.Action work = () -> {
            if (getAtTarget("{k}1").startsWith("-WRONGTYPE")) {
                if (attempts.incrementAndGet() == 1) {
                    other.ask(read);
                } else {
                    other.send(read);
                    assertTrue(other.isSilentFor(50));
                }
            }
        };
        try (var relay = new Relay(cluster.target.port(), work)) {
            assertEquals("+OK", migrate(relay, "{k}1 0 10000"));
        }

        assertEquals(2, attempts.get());
        assertTrue(other.read().startsWith("-ASK "));
        cluster.atTarget.ask("ASKING");
        assertTrue(cluster.atTarget.ask(read).contains("$2-2"));
    }

    @Test
    void scriptThatWaitedForAllLocksIsRedirectedToItsMovedKey() throws IOException {
        try (var slow = new RespClient(cluster.source.port())) {
            cluster.atSource.ask("CONFIG SET busy-reply-threshold 600000");
            var quick = "EVAL \"while ARGV[1] == 'long' do end return 1\" 1 {b} ";
            slow.ask(quick + "short");
            slow.send(quick + "long");
            Await.until("it runs", () -> cluster.atSource.ask("FUNCTION KILL").startsWith("-BUSY"));
            other.send("EVAL \"return redis.call('APPEND', KEYS[1], 'more')\" 1 {k}1");
            assertTrue(other.isSilentFor(200));

            assertEquals("+OK", cluster.atSource.ask("MIGRATE 127.0.0.1 " + cluster.target.port() + " {k}1 0 10000"));
            assertEquals("+OK", cluster.atSource.ask("SCRIPT KILL"));

            assertEquals("-ASK " + SLOT + " 127.0.0.1:" + cluster.target.port(), other.read());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4_000})
    void transactionIsAbortedIfItsWatchedKeyMayBeAtTheTarget(int commands) throws IOException {
        cluster.endMoves();
        other.ask("WATCH {k}missing");
        cluster.beginToMove(SLOT);
        other.ask("MULTI");
        for (int i = 0; i < commands; i++) {
            other.ask("APPEND {k}1 x");
        }

        other.ask("EXEC");

        assertEquals("$one", other.ask("GET {k}1"));
    }

    /// A script that does not declare the key does not wait for it.
    @Test
    void constantlyChangingKeyLeavesNoCopyAtTheTarget() throws IOException {
        Relay.Action change = () -> other.ask("EVAL \"redis.call('APPEND', '{k}1', 'more')\" 1 {k}2");
        try (var relay = new Relay(cluster.target.port(), change)) {
            assertTrue(migrate(relay, "{k}1 0 600000").startsWith("-IOERR"));
        }
        assertEquals(":1", cluster.atSource.ask("EXISTS {k}1"));
        assertEquals("$nil", getAtTarget("{k}1"));
    }

    /// If an operator interrupts `cluster-cli rebalance` and runs it again, the first MIGRATE still goes on.
    @Test
    void keyIsNotLostIfTwoClientsMoveIt() throws IOException {
        var replies = new ArrayList<String>();
        Relay.Action migrate = () -> {
            if (getAtTarget("{k}1").equals("$one")) {
                replies.add(other.ask("MIGRATE 127.0.0.1 " + cluster.target.port() + " {k}1 0 100 REPLACE"));
            }
        };
        try (var relay = new Relay(cluster.target.port(), migrate)) {
            assertEquals("+OK", migrate(relay, "{k}1 0 10000 REPLACE"));
        }
        assertEquals("$one", getAtTarget("{k}1"));
        assertTrue(replies.getFirst().startsWith("-IOERR"));
    }

    @Test
    void secondMigrateOfTheSameKeyWaits() throws IOException {
        Relay.Action migrate = () -> {
            if (getAtTarget("{k}1").equals("$one")) {
                other.send("MIGRATE 127.0.0.1 " + cluster.target.port() + " \"\" 0 10000 REPLACE KEYS {k}2 {k}1");
                Await.until(
                        "the second one has moved {k}2",
                        () -> getAtTarget("{k}2").equals("$two"));
            }
        };
        try (var relay = new Relay(cluster.target.port(), migrate)) {
            assertEquals("+OK", migrate(relay, "{k}1 0 10000 REPLACE"));
        }
        assertEquals("+OK", other.read());
        assertEquals("$one", getAtTarget("{k}1"));
        assertEquals("$two", getAtTarget("{k}2"));
    }
}
