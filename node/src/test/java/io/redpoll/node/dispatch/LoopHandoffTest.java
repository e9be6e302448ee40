package io.redpoll.node.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Slow commands that cannot restart, on a node with one event loop. They run until another client ends them.
class LoopHandoffTest {
    /// Writes, and then runs until the channel ARGV[1] has a subscriber. It waits in a callback, which has Java
    /// frames.
    private static final String BODY = "redis.call('incr', KEYS[1]) if ARGV[1] then"
            + " redis.call('publish', 'begun', '') string.gsub('x', 'x', function()"
            + " while redis.call('pubsub', 'numsub', ARGV[1])[2] == 0 do end end) end"
            + " return redis.call('incr', KEYS[1])";

    private static final String SCRIPT = "EVAL \"" + BODY + "\" 1 ";

    private final Node node = TestServers.start("--io-threads", "1", "--busy-reply-threshold", "600000");
    private RespClient slow;
    private RespClient other;
    private RespClient listener;

    @BeforeEach
    void connect() throws IOException {
        slow = new RespClient(node.port());
        other = new RespClient(node.port());
        listener = new RespClient(node.port());
        listener.ask("SUBSCRIBE begun");
        makeQuick(SCRIPT);
    }

    private void makeQuick(String command) throws IOException {
        for (int i = 0; i < 50; i++) {
            slow.ask(command + "warm");
        }
    }

    @AfterEach
    void close() throws IOException {
        slow.close();
        other.close();
        listener.close();
        node.close();
    }

    private void begin(RespClient client, String command) throws IOException {
        client.send(command);
        assertEquals("[$message, $begun, $]", listener.read());
    }

    @Test
    void scriptThatHasWrittenDelaysOnlyItsKeys() throws IOException {
        begin(slow, SCRIPT + "k end");
        slow.send("ECHO next");
        assertEquals(":2", other.ask(SCRIPT + "elsewhere"));
        assertTrue(other.ask("SCRIPT KILL").startsWith("-UNKILLABLE"));
        other.send("GET k");
        try (var late = new RespClient(node.port())) {
            assertEquals("+OK", late.ask("SET a 1"));
            listener.ask("SUBSCRIBE end");
            assertEquals(":2", slow.read());
            assertEquals("$next", slow.read());
            assertEquals("$2", other.read());
            assertEquals("$1", late.ask("GET a"));
        }
    }

    @Test
    void secondSlowScriptDoesNotStopTheStandbyThread() throws IOException {
        begin(slow, SCRIPT + "k first");
        begin(other, SCRIPT + "j second");
        listener.ask("SUBSCRIBE first");
        assertEquals(":2", slow.read());
        listener.ask("SUBSCRIBE second");
        assertEquals(":2", other.read());
    }

    @Test
    void scriptEndsAfterItsClientWasKilled() throws IOException {
        var id = slow.ask("CLIENT ID").substring(1);
        begin(slow, SCRIPT + "k end");
        assertEquals(":1", other.ask("CLIENT KILL ID " + id));
        listener.ask("SUBSCRIBE end");
        assertEquals("$2", other.ask("GET k"));
    }

    @Test
    void killedClientKeepsNoMessagesWhileItsScriptRuns() throws IOException {
        slow.ask("HELLO 3");
        var id = slow.ask("CLIENT ID").substring(1);
        slow.ask("SUBSCRIBE news");
        begin(slow, SCRIPT + "k end");
        other.ask("CLIENT KILL ID " + id);
        long before = other.infoNumber("mem_heap_clients");

        other.ask("PUBLISH news " + "x".repeat(1_000_000));

        long grown = other.infoNumber("mem_heap_clients") - before;
        listener.ask("SUBSCRIBE end");
        assertTrue(grown < 500_000, grown + " bytes");
    }

    @Test
    void halfClosedConnectionGetsItsReply() throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), node.port());
                var client = new RespClient(socket)) {
            client.ask("MULTI");
            client.ask(SCRIPT + "k end");
            client.ask("UNWATCH");
            client.send("EXEC");
            socket.shutdownOutput();
            listener.read();
            listener.ask("SUBSCRIBE end");
            assertEquals("[:2, +OK]", client.read());
        }
    }

    @Test
    void messagesFollowTheReplyOfATransactionThatSubscribes() throws IOException {
        slow.ask("MULTI");
        slow.ask("SUBSCRIBE news");
        slow.ask(SCRIPT + "k end");
        begin(slow, "EXEC");
        assertEquals(":1", other.ask("PUBLISH news hello"));
        listener.ask("SUBSCRIBE end");
        assertEquals("[[$subscribe, $news, :1], :2]", slow.read());
        assertEquals("[$message, $news, $hello]", slow.read());
    }

    /// The estimate looks for the list in database 0.
    @Test
    @Rotates
    void underestimatedTransactionDoesNotBlockTheEventLoop() throws IOException {
        for (var command : List.of("SELECT 1", "RPUSH l" + " 1".repeat(10_000), "SELECT 0", "MULTI", "SELECT 1")) {
            slow.ask(command);
        }
        slow.ask("SORT_RO l BY nosort GET *" + "x".repeat(60_000));

        slow.send("EXEC");

        Await.until("it runs", () -> !other.ask("CLIENT LIST").contains("cmd=sort_ro"));
        assertTrue(slow.isSilentFor(1));
        slow.skipReply();
    }

    @Test
    void slowTransactionThatArrivesDuringAHandoffRunsAfterwards() throws IOException {
        other.ask("RPUSH list" + " x".repeat(20_000));
        begin(slow, SCRIPT + "k end");
        other.ask("MULTI");
        other.ask("CLIENT SETNAME named");
        other.ask("LPOS list y");
        other.send("EXEC");
        listener.ask("SUBSCRIBE end");
        assertEquals("[+OK, $nil]", other.read());
        assertEquals("$named", other.ask("CLIENT GETNAME"));
    }

    @Test
    void eventLoopDoesNotWaitForTheLibraryOfASlowFunction() throws Exception {
        slow.ask("FUNCTION LOAD \"#!lua name=lib\\nlocal function f(KEYS, ARGV) " + BODY + " end"
                + " redis.register_function('quick', f) redis.register_function('slow', f)\"");
        makeQuick("FCALL quick 1 ");
        makeQuick("FCALL slow 1 ");
        begin(slow, "FCALL slow 1 k end " + "x".repeat(2 << 20)); // the large argument moves it to a worker thread
        other.send("FCALL quick 1 j");
        try (var third = new RespClient(node.port())) {
            Await.until("it waits", () -> third.ask("CLIENT LIST").split("cmd=fcall", -1).length == 3);
        }
        listener.ask("SUBSCRIBE end");
        assertEquals(":2", slow.read());
        assertEquals(":2", other.read());
    }
}
