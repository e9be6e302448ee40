package io.redpoll.node.replication.psync;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.node.Transcript.transcriptOfOurs;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.replication.TestClient;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The replication stream from the view of a client with Redis's protocol.
@Tag("slow")
class SyncCommandsTest {
    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void close() throws Exception {
        for (var each : opened.reversed()) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T opened(T each) {
        opened.add(each);
        return each;
    }

    private Node node(String... directives) {
        return opened(TestServers.start(directives));
    }

    private RespClient peer(Node node) throws IOException {
        return opened(new RespClient(node.port()));
    }

    private FakePsyncReplica replica(Node node) throws IOException {
        return opened(new FakePsyncReplica(node.port()));
    }

    private static String info(RespClient peer, String field) throws IOException {
        for (var line : peer.ask("INFO everything").split("\\\\r\\\\n", -1)) {
            if (line.startsWith(field + ":")) {
                return line.substring(field.length() + 1);
            }
        }
        return "";
    }

    private static void expect(FakePsyncReplica replica, String... commands) throws IOException {
        for (var command : commands) {
            assertEquals(command, replica.next());
        }
    }

    @Test
    void replconfOptionsAreValidated() {
        transcript("""
                > REPLCONF
                < +OK
                > REPLCONF listening-port
                < -ERR syntax error
                > REPLCONF listening-port x
                < -ERR value is not an integer or out of range
                > REPLCONF listening-port 7000 CAPA eof capa psync2 capa unheard-of ip-address example rdb-only 0
                < +OK
                > REPLCONF rdb-only 2
                < -ERR value is out of range, value must between 0 and 1
                > REPLCONF rdb-filter-only functions
                < +OK
                > REPLCONF rdb-filter-only "functions keys"
                < -ERR Unsupported rdb-filter-only option: keys
                > REPLCONF height 2
                < -ERR Unrecognized REPLCONF option: height
                > REPLCONF ACK 5
                > REPLCONF GETACK *
                > PING
                < +PONG
                """);
    }

    @Test
    void invalidSyncRequestsAreRefused() {
        transcript("""
                > PSYNC ? x
                < -ERR value is not an integer or out of range
                > PSYNC ?
                < -ERR wrong number of arguments for 'psync' command
                > PSYNC ? -1 FAILOVER
                < -ERR PSYNC FAILOVER can't be sent to a master.
                > MULTI
                < +OK
                > SYNC
                < -ERR Command not allowed inside a transaction
                > PSYNC ? -1
                < -ERR Command not allowed inside a transaction
                > DISCARD
                < +OK
                """);
    }

    @Test
    void replicaGetsASnapshotAndThenEveryWrite() throws IOException {
        var node = node();
        var peer = peer(node);
        peer.ask("SET before 1");
        var replica = replica(node).sync();
        assertEquals("REDIS0010", new String(replica.file, 0, 9, StandardCharsets.US_ASCII));
        peer.ask("SET a 1");
        peer.ask("GET a");
        peer.ask("MULTI");
        peer.ask("SET b 2");
        peer.ask("INCR a");
        peer.ask("EXEC");
        peer.ask("SET c 3 PXAT 4102444800123");
        peer.ask("SELECT 3");
        peer.ask("EVAL \"redis.call('SET', KEYS[1], 1) redis.call('APPEND', KEYS[1], 2)\" 1 d");
        peer.ask("SET d 5");
        expect(
                replica,
                "SELECT 0",
                "SET a 1",
                "MULTI",
                "SET b 2",
                "INCR a",
                "EXEC",
                "SET c 3 PXAT 4102444800123",
                "SELECT 3",
                "MULTI",
                "SET d 1",
                "APPEND d 2",
                "EXEC",
                "SET d 5");
    }

    @Test
    void transactionSelectsOnlyTheDatabasesThatItWrites() throws IOException {
        var node = node();
        var peer = peer(node);
        var replica = replica(node).sync();
        for (var command : List.of("MULTI", "SELECT 1", "SET a 1", "SELECT 2", "SET b 2", "EXEC", "SET c 3")) {
            peer.ask(command);
        }
        peer.ask("SELECT 1");
        peer.ask("SET d 4");
        expect(
                replica,
                "SELECT 1",
                "MULTI",
                "SET a 1",
                "SELECT 2",
                "SET b 2",
                "EXEC",
                "SET c 3",
                "SELECT 1",
                "SET d 4");
    }

    @Test
    void restoreIsReplicatedWithItsOptions() throws IOException {
        var node = node();
        var peer = peer(node);
        var replica = replica(node).sync();
        var value = "\\x00\\xc0\\x01\\x0a\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00";
        assertEquals("+OK", peer.ask("RESTORE a 0 \"" + value + "\""));
        assertEquals("+OK", peer.ask("RESTORE a 4102444800123 \"" + value + "\" absttl replace FREQ 7"));
        assertEquals("+OK", peer.ask("RESTORE a 90000000 \"" + value + "\" REPLACE IDLETIME 7"));
        assertEquals("SELECT 0", replica.next());
        assertTrue(replica.next().startsWith("RESTORE a 0 "));
        assertTrue(replica.next().endsWith(" absttl replace FREQ 7"));
        var last = replica.next();
        assertTrue(last.endsWith(" REPLACE IDLETIME 7 ABSTTL"), last);
        assertEquals(peer.ask("PEXPIRETIME a"), ":" + last.split(" ", -1)[2]);
    }

    @Test
    void keyThatExpiresWhileBlockedClientsAreServedIsDeleted() throws IOException {
        var node = node("--enable-debug-command", "yes");
        var peer = peer(node);
        var replica = replica(node).sync();
        peer.ask("DEBUG SET-ACTIVE-EXPIRE 0");
        var waiting = peer(node);
        waiting.send("BLPOP k 0");
        Await.until("it waits", () -> info(peer, "blocked_clients").equals("1"));
        for (var command :
                List.of("MULTI", "RPUSH k a", "PEXPIREAT k 4102444800123", "PEXPIRE k 1", "DEBUG SLEEP 0.05")) {
            peer.ask(command);
        }
        peer.ask("EXEC");
        assertEquals("SELECT 0", replica.next());
        assertEquals("MULTI", replica.next());
        assertEquals("RPUSH k a", replica.next());
        assertEquals("PEXPIREAT k 4102444800123", replica.next());
        assertTrue(replica.next().startsWith("PEXPIREAT k "));
        expect(replica, "EXEC", "DEL k");
        assertEquals("1", info(peer, "blocked_clients"));
    }

    @Test
    void recordLargerThanOneStreamBufferArrivesIntact() throws IOException {
        var node = node();
        var peer = peer(node);
        var replica = replica(node).sync();
        var large = "x".repeat(300_000);
        peer.ask("SET large " + large);
        peer.ask("SET small 1");
        expect(replica, "SELECT 0", "SET large " + large, "SET small 1");
    }

    @Test
    void replicaResumesAtItsOffset() throws IOException {
        var node = node();
        var peer = peer(node);
        peer.ask("SET before 1");
        var replica = replica(node);
        assertEquals("+OK", replica.ask("REPLCONF capa eof capa psync2"));
        assertEquals("+FULLRESYNC", replica.psync("?", -1));
        assertEquals(40, replica.id.length());
        peer.ask("SET a 1");
        expect(replica, "SELECT 0", "SET a 1");
        replica.close();
        peer.ask("SET b 2");

        var again = replica(node);
        assertEquals("+OK", again.ask("REPLCONF capa psync2"));
        assertEquals("+CONTINUE", again.psync(replica.id, replica.offset + 1));
        assertEquals(replica.id, again.id);
        peer.ask("SET c 3");
        expect(again, "SET b 2", "SET c 3");
        assertEquals("1", info(peer, "sync_full"));
        assertEquals("1", info(peer, "sync_partial_ok"));
        assertEquals("0", info(peer, "sync_partial_err"));
    }

    @Test
    void earlyOffsetIsSentOnceAndCanBeResumedFrom() throws IOException {
        var node = node("--enable-debug-command", "local");
        var peer = peer(node);
        assertEquals("+OK", peer.ask("DEBUG POPULATE 100000"));
        var replica = replica(node);
        assertEquals("+OK", replica.ask("REPLCONF capa early-offset"));
        assertEquals("+FULLRESYNC", replica.psync("?", -1));
        peer.ask("SET a 1");
        expect(replica, "SELECT 0", "SET a 1");

        var again = replica(node);
        assertEquals("+CONTINUE", again.psync(replica.id, replica.offset + 1));
        peer.ask("SET b 2");
        expect(again, "SET b 2");
    }

    @Test
    void allReplicasShareTheSameOffsets() throws IOException {
        var node = node();
        var peer = peer(node);
        var first = replica(node);
        first.psync("?", -1);
        peer.ask("SET a 1");
        var second = replica(node);
        second.psync("?", -1);
        peer.ask("SET b 2");
        expect(second, "SELECT 0", "SET b 2");
        expect(first, "SELECT 0", "SET a 1", "SELECT 0", "SET b 2");
        assertEquals(first.id, second.id);
        assertEquals(first.offset, second.offset);
    }

    @Test
    void replicaWithAnUnknownOffsetGetsAFullSync() throws IOException {
        var node = node("--repl-backlog-size", "100kb");
        var peer = peer(node);
        var replica = replica(node);
        replica.psync("?", -1);
        peer.ask("SET a 1");
        expect(replica, "SELECT 0", "SET a 1");
        assertEquals("+FULLRESYNC", replica(node).psync("f".repeat(40), replica.offset + 1));
        assertEquals("+FULLRESYNC", replica(node).psync(replica.id, replica.offset + 2));
        long missed = replica.offset + 1;
        for (int i = 0; i < 10; i++) {
            peer.ask("SET large " + "x".repeat(50_000));
        }
        for (int i = 0; i < 10; i++) {
            replica.next();
        }
        assertEquals("+CONTINUE", replica(node).psync(replica.id, replica.offset + 1));
        assertEquals("+FULLRESYNC", replica(node).psync(replica.id, missed));
        assertEquals("3", info(peer, "sync_partial_err"));
    }

    @Test
    void psyncClientIsListedAsAReplica() throws IOException {
        var node = node();
        var peer = peer(node);
        var replica = replica(node);
        replica.ask("REPLCONF listening-port 7001 ip-address 10.1.2.3");
        replica.psync("?", -1);
        peer.ask("SET a 1");
        expect(replica, "SELECT 0", "SET a 1");
        replica.send("REPLCONF ACK " + replica.offset);
        var end = info(peer, "master_repl_offset");
        Await.until(
                "the acknowledgement shows",
                () -> info(peer, "slave0").startsWith("ip=10.1.2.3,port=7001,state=online,offset=" + end + ",lag="));
        assertEquals("1", info(peer, "connected_slaves"));
        assertEquals("1", info(peer, "connected_clients"));
        assertEquals("[$master, :" + end + ", [[$10.1.2.3, $7001, $" + end + "]]]", peer.ask("ROLE"));
        assertTrue(peer.ask("CLIENT LIST TYPE replica").contains(" flags=S "));
        assertEquals(":1", peer.ask("CLIENT KILL TYPE slave"));
        assertEquals("(closed)", replica.next());
        Await.until("it is gone", () -> info(peer, "connected_slaves").equals("0"));
    }

    @Test
    void waitRefusesInvalidArguments() {
        transcriptOfOurs("""
                > WAIT x 0
                < -ERR value is not an integer or out of range
                > WAIT 0 x
                < -ERR timeout is not an integer or out of range
                > WAIT 0 -1
                < -ERR timeout is negative
                > WAIT 1 9223372036854775807
                < -ERR timeout is out of range
                > WAITAOF 2 0 0
                < -ERR value is out of range, value must between 0 and 1
                > WAITAOF 0 -1 0
                < -ERR value is out of range, must be positive
                > WAITAOF 0 x 0
                < -ERR value is out of range, must be positive
                > WAITAOF 0 1 9223372036854775807
                < -ERR timeout is out of range
                """);
    }

    @Test
    void waitRequestsAnAcknowledgement() throws IOException {
        var node = node();
        var peer = peer(node);
        var replica = replica(node);
        replica.psync("?", -1);
        peer.ask("SET a 1");
        assertEquals(":0", peer.ask("WAIT 0 0"));
        peer.send("WAIT 1 10000");
        expect(replica, "SELECT 0", "SET a 1", "REPLCONF GETACK *");
        replica.send("REPLCONF ACK " + replica.offset);
        assertEquals(":1", peer.read());
        assertEquals(":1", peer.ask("WAIT 1 0"));
        var inScript = "EVAL \"return redis.call('WAIT', 1, 0)\" 0";
        assertEquals(":1", peer.ask(inScript));
        peer.ask("SET a 2");
        assertEquals(":0", peer.ask(inScript), "it does not wait");
        expect(replica, "SET a 2");
        replica.send("REPLCONF ACK " + replica.offset + " FACK " + replica.offset);
        assertEquals("[:0, :1]", peer.ask("WAITAOF 0 1 10000"));
    }

    @Test
    @Needs(TIME)
    void masterSendsPingsOnAnIdleStream() throws IOException {
        var replica = replica(node("--repl-ping-replica-period", "1")).sync();
        expect(replica, "PING", "PING");
    }

    @Test
    void publishedMessagesAreInTheStream() throws IOException {
        var node = node();
        var peer = peer(node);
        var replica = replica(node).sync();
        peer.ask("PUBLISH news today");
        peer.ask("SPUBLISH news.shard today");
        expect(replica, "PUBLISH news today", "SPUBLISH news.shard today");
    }

    @Test
    void replicaThatSendsACommandWithAReplyIsDisconnected() throws IOException {
        var replica = replica(node()).sync();
        replica.send("");
        replica.send("SYNC");
        replica.send("REPLCONF GETACK *");
        replica.send("PING");
        assertEquals("(closed)", replica.next());
    }

    @Test
    void earlierRepliesArriveBeforeTheStream() throws IOException {
        var replica = replica(node());
        replica.send("REPLCONF capa eof\r\nPSYNC ? -1");
        assertEquals("+OK", replica.ask(""));
        assertNotEquals("", replica.ask(""));
    }

    @Test
    void rdbOnlyClientGetsNoStream() throws IOException {
        var node = node();
        var peer = peer(node);
        for (int i = 0; i < 1000; i++) {
            peer.ask("SET key:" + i + " " + i);
        }
        var replica = replica(node);
        replica.ask("REPLCONF rdb-only 1");
        replica.sync();
        assertTrue(replica.file.length > 10_000);
        assertEquals("(closed)", replica.next());
        var functions = replica(node);
        functions.ask("REPLCONF rdb-only 1 rdb-filter-only functions");
        functions.sync();
        assertTrue(functions.file.length < 200);
    }

    @Test
    @Needs(TIME)
    void slowReplicaIsDisconnected() throws IOException {
        var node = node("--client-output-buffer-limit", "replica 1mb 0 0");
        var peer = peer(node);
        replica(node).sync();
        assertEquals("1", info(peer, "connected_slaves"));
        for (int i = 0; i < 200; i++) {
            peer.ask("SET large " + "x".repeat(100_000));
        }
        Await.until("it is gone", () -> info(peer, "connected_slaves").equals("0"));
    }

    @Test
    void unusedBacklogIsFreed() throws IOException {
        var node = node("--repl-backlog-ttl", "1");
        var replica = replica(node);
        replica.psync("?", -1);
        replica.close();
        var peer = peer(node);
        Await.until("it is gone", () -> {
            try (var other = new FakePsyncReplica(node.port())) {
                return other.psync(replica.id, replica.offset + 1).equals("+FULLRESYNC")
                        && !other.id.equals(replica.id);
            }
        });
        assertEquals("+OK", peer.ask("SET a 1"));
    }

    @Test
    void replicaServesPsyncToo() throws IOException {
        var master = node();
        var peer = peer(master);
        peer.ask("SET before 1");
        var middle = node("--replicaof", "127.0.0.1 " + master.port());
        var watching = peer(middle);
        Await.until("it follows", () -> info(watching, "master_link_status").equals("up"));
        var replica = replica(middle).sync();
        assertTrue(new String(replica.file, StandardCharsets.ISO_8859_1).contains("before"));
        peer.ask("SET a 1");
        expect(replica, "SELECT 0", "SET a 1");
    }

    @Test
    void replicaWithoutItsMasterRefusesPsync() throws IOException {
        var lost = node("--replicaof", "127.0.0.1 1");
        assertEquals(
                "-NOMASTERLINK Can't SYNC while not connected with my master",
                peer(lost).ask("SYNC"));
        assertEquals(
                "-ERR PSYNC FAILOVER replid must match my replid.", peer(lost).ask("PSYNC x 1 FAILOVER"));
    }

    @Test
    void syncIsRefusedWhileALongReplyIsPending() throws IOException {
        var node = node();
        var other = peer(node);
        try (var client = new TestClient(node.port())) {
            // The sockets cannot buffer this reply, so it is pending until the client reads.
            var text = "x".repeat(16 << 20);
            client.send("ECHO " + text, "SYNC", "SET after 1");
            Await.until("SYNC has run", () -> other.ask("EXISTS after").equals(":1"));

            assertEquals(text.length(), String.valueOf(client.read()).length());
            assertEquals("ERR SYNC and PSYNC are invalid with pending output", client.read());
        }
    }
}
