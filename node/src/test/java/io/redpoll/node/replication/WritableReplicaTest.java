package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.config.EffectOf;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.server.LogWatch;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A replica with `replica-read-only no`.
@Tag("slow")
class WritableReplicaTest {
    @TempDir
    Path directory;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private Node masterNode;
    private RespClient master;

    @SuppressWarnings("NullAway.Init") // each test starts it
    private Node replicaNode;

    @SuppressWarnings("NullAway.Init")
    private RespClient replica;

    @BeforeEach
    void startMaster() throws IOException {
        masterNode = TestServers.start("--enable-debug-command", "yes");
        opened.push(masterNode);
        master = connect(masterNode);
        master.ask("SET shared 1");
    }

    @AfterEach
    void stop() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    private RespClient connect(Node node) throws IOException {
        var client = new RespClient(node.port());
        opened.push(client);
        return client;
    }

    private void startReplica(String... directives) throws IOException {
        var words = Stream.of(
                "--bind", "127.0.0.1", "--replicaof", "127.0.0.1", "" + masterNode.port(), "--replica-read-only", "no");
        replicaNode = TestServers.start(
                Disk.system(),
                directory,
                error -> fail(error),
                Stream.concat(words, Stream.of(directives)).toArray(String[]::new));
        opened.push(replicaNode);
        replica = connect(replicaNode);
        Await.infoContains(replica, "replication", "master_link_status:up");
    }

    private RespClient startReadOnlyReplicaOf(Node node) throws IOException {
        var newNode = TestServers.start("--replicaof", "127.0.0.1", "" + node.port());
        opened.push(newNode);
        var client = connect(newNode);
        Await.infoContains(client, "replication", "master_link_status:up");
        return client;
    }

    private void awaitStream(RespClient receiver) throws IOException {
        var count = master.ask("INCR counter").substring(1);
        Await.until("the write has arrived", () -> receiver.ask("GET counter").equals("$" + count));
    }

    @Test
    void localWritesStayOutOfTheJournalAndTheStream() throws IOException {
        startReplica();
        var subReplica = startReadOnlyReplicaOf(replicaNode);

        assertEquals("+OK", replica.ask("SET plain 1"));
        assertEquals("+OK", replica.ask("EVAL \"return redis.call('SET', 'script', 1)\" 0"));
        assertEquals("+OK", replica.ask("EVAL \"#!lua\\nreturn redis.call('SET', KEYS[1], 1)\" 1 flagged"));
        replica.ask("MULTI");
        replica.ask("SET queued 1");
        assertEquals("[+OK]", replica.ask("EXEC"));
        awaitStream(subReplica);

        assertEquals(":4", replica.ask("EXISTS plain script flagged queued"));
        assertEquals(":0", subReplica.ask("EXISTS plain script flagged queued"));
        assertEquals(master.infoNumber("master_repl_offset"), replica.infoNumber("master_repl_offset"));
        assertEquals(0, replica.infoNumber("slave_read_only"));
    }

    @Test
    @EffectOf("replica-read-only")
    void configSetSwitchesWritesOffAndOn() throws IOException {
        startReplica();

        assertEquals("+OK", replica.ask("CONFIG SET replica-read-only yes"));
        assertTrue(replica.ask("SET local 1").startsWith("-READONLY"));
        assertEquals("+OK", replica.ask("CONFIG SET slave-read-only no"));
        assertEquals("+OK", replica.ask("SET local 1"));
    }

    @Test
    void strictModeRefusesLocalWritesAndSaysSo() throws IOException {
        try (var log = new LogWatch()) {
            startReplica("--replication-mode", "strict", "--appendonly", "yes");

            assertTrue(replica.ask("SET local 1").startsWith("-READONLY"));
            Await.until("the warning", () -> log.text().contains("replica-read-only no has no effect"));
        }
    }

    @Test
    void failingCommandOfTheMasterIsSkipped() throws IOException {
        startReplica();
        replica.ask("SET list local");

        master.ask("MULTI");
        master.ask("RPUSH list 1");
        master.ask("SET after 1");
        master.ask("EXEC");
        awaitStream(replica);

        assertEquals("[$local, $1]", replica.ask("MGET list after"));
        assertEquals(1, master.infoNumber("sync_full"));
    }

    @Test
    void blockedClientIsServedLocally() throws IOException {
        startReplica();
        var blocked = connect(replicaNode);
        blocked.send("BLPOP list 0");
        Await.infoContains(replica, "clients", "blocked_clients:1");

        replica.ask("RPUSH list a");

        assertEquals("[$list, $a]", blocked.read());
        awaitStream(replica);
        assertEquals(1, master.infoNumber("sync_full"));
    }

    @Test
    void onlyLocalKeysExpireLocally() throws IOException {
        startReplica();
        master.ask("DEBUG SET-ACTIVE-EXPIRE 0");
        master.ask("SET theirs 1 PX 1");
        awaitStream(replica);

        replica.ask("SET local 1 PX 20");
        replica.ask("HSETEX hash PX 20 FIELDS 1 field 1");

        Await.until("the local keys are gone", () -> replica.ask("DBSIZE").equals(":3"));
        awaitStream(replica);
        assertEquals(":3", replica.ask("DBSIZE"));
        assertEquals(1, replica.infoNumber("expired_keys"));
        assertEquals(master.infoNumber("master_repl_offset"), replica.infoNumber("master_repl_offset"));
    }

    @Test
    void promotionGivesTheLocalWritesToAllOtherNodes() throws IOException {
        startReplica();
        var subReplica = startReadOnlyReplicaOf(replicaNode);
        replica.ask("SET local 1");
        replica.ask("DEL shared");

        assertEquals("+OK", replica.ask("REPLICAOF NO ONE"));
        assertEquals("+OK", master.ask("REPLICAOF 127.0.0.1 " + replicaNode.port()));
        replica.ask("SET later 1");

        for (var client : new RespClient[] {master, subReplica}) {
            Await.until(
                    "the same data", () -> client.ask("MGET local shared later").equals("[$1, $nil, $1]"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SAVE", "BGREWRITEAOF", "PING"})
    void restartLosesLocalWrites(String savingCommand) throws IOException {
        String[] directives = {"--appendonly", savingCommand.equals("SAVE") ? "no" : "yes"};
        var mark = directory.resolve("appendonlydir/appendonly.aof.local-writes");
        startReplica(directives);
        awaitRewrite();
        replica.ask("SET local 1");
        replica.ask("DEL shared");
        assertFalse(replica.ask(savingCommand).startsWith("-"));
        awaitRewrite();
        assertEquals(savingCommand.equals("BGREWRITEAOF"), Files.exists(mark));

        opened.remove(replicaNode);
        replicaNode.close();
        startReplica(directives);
        awaitStream(replica);

        assertEquals("[$nil, $1]", replica.ask("MGET local shared"));
        Await.until("the mark is gone", () -> !Files.exists(mark));
    }

    private void awaitRewrite() {
        Await.until(
                "no rewrite is due",
                () -> replica.infoNumber("aof_rewrite_scheduled") + replica.infoNumber("aof_rewrite_in_progress") == 0);
    }
}
