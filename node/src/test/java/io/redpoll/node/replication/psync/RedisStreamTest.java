package io.redpoll.node.replication.psync;

import static io.redpoll.node.replication.psync.FakeRedis.command;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// How a node runs the commands of a Redis server's replication stream.
class RedisStreamTest {
    private FakeRedis master;
    private Node node;
    private RespClient ours;

    @BeforeEach
    void startReplicaOfFakeRedis() throws IOException {
        master = new FakeRedis();
        node = TestServers.start("--replicaof", "127.0.0.1 " + master.port());
        ours = new RespClient(node.port());
    }

    @AfterEach
    void close() throws IOException {
        ours.close();
        node.close();
        master.close();
    }

    private void awaitReply(String reply, String command) {
        Await.until(command + " replies " + reply, () -> ours.ask(command).equals(reply));
    }

    @Test
    void failingCommandsAreSkipped() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(
                command("SET text x") + command("LPUSH text 1") + command("MODULE.CMD text") + command("INCR number"));
        awaitReply("$1", "GET number");
        assertEquals("$x", ours.ask("GET text"));
    }

    /// The master may have had other chunks, and so have freed that entry.
    @Test
    void deletedStreamEntriesAreFreed() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(command("XADD s 1-1 f " + "x".repeat(2_000)) + command("XADD s 2-1 f y"));
        link.send(command("XDEL s 1-1") + command("INCR number"));
        awaitReply("$1", "GET number");

        var bytes = ours.ask("MEMORY USAGE s");

        assertTrue(Long.parseLong(bytes.substring(1)) < 1_000, bytes);
    }

    /// Without room for both, the old data is deleted before the new data is loaded.
    @Test
    void oldDataStaysIfALargeSnapshotHasKeysOfModules() throws IOException {
        var link = master.nextLink().sendFile("\0\3old\1v");
        awaitReply("$v", "GET old");
        assertEquals("+OK", ours.ask("CONFIG SET maxmemory 1"));
        var keysInSeparateParts = IntStream.range(1000, 3000).mapToObj(key -> "\u00fe\0" + "\0\4" + key + "\1v");
        var moduleKey = "\7\4json\1\0";

        link.send("*x\r\n");
        master.nextLink().sendFile(keysInSeparateParts.collect(Collectors.joining()) + moduleKey);

        Await.infoContains(ours, "replication", "'json' in database 0");
        assertEquals("$v", ours.ask("GET old"));
    }

    /// These names close the connection of a client.
    @Test
    void linesOfAnHttpRequestAreSkippedLikeOtherUnknownCommands() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(command("POST / HTTP/1.1") + command("Host: example") + command("INCR number"));
        awaitReply("$1", "GET number");
    }

    /// Together, the errors are longer than a buffer can be.
    @Test
    @Rotates
    void longErrorsOfATransactionAreNotKept() throws IOException {
        var failing = command("EVAL return{err=(('x'):rep(1000)):rep(1000)} 0");
        var link = master.nextLink().sendEmptyFile();
        link.send(command("MULTI") + failing.repeat(2_200) + command("INCR last") + command("EXEC"));
        awaitReply("$1", "GET last");
    }

    /// Redis before version 5 sent the script itself instead of its changes; before version 7, relative times.
    @Test
    void scriptsAndRelativeTtlsOfOldMastersAreApplied() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(command("SET key 1") + command("EXPIRE key 1000"));
        link.send(command("EVAL redis.call('INCR',KEYS[1]) 1 key") + command("INCR other"));
        awaitReply("$1", "GET other");
        assertEquals("$2", ours.ask("GET key"));
        assertTrue(ours.ask("TTL key").matches(":(1000|99[0-9])"), ours.ask("TTL key"));
    }

    /// The commands are as Redis 8.6.3 sends them: a duplicate XADD has no entry id.
    @Test
    void entriesOfIdempotentProducersAreAddedOnce() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(command("XADD s IDMP p a 1-1 f v")
                + command("XADD s IDMP p a * f v")
                + command("XADD s MAXLEN = 5 IDMPAUTO p 1-2 f v")
                + command("XCFGSET s IDMP-DURATION 10")
                + command("INCR last"));
        awaitReply("$1", "GET last");
        assertEquals("[[$1-1, [$f, $v]], [$1-2, [$f, $v]]]", ours.ask("XRANGE s - +"));
    }

    @Test
    void xclaimWithARepeatedForceOptionIsJournalled() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(command("XADD s 1-1 f v") + command("XGROUP CREATE s g 0") + command("INCR last"));
        awaitReply("$1", "GET last");
        try (var replica = TestServers.start("--replicaof", "127.0.0.1 " + node.port());
                var reader = new RespClient(replica.port())) {
            Await.infoContains(reader, "replication", "master_link_status:up");

            link.send(command("XCLAIM s g new 0 1-1 RETRYCOUNT 1 FORCE FORCE") + command("INCR last"));

            Await.until("all writes have arrived", () -> reader.ask("GET last").equals("$2"));
            assertEquals("[:1, $1-1, $1-1, [[$new, $1]]]", reader.ask("XPENDING s g"));
        }
    }

    @Test
    void expiryOfAFieldMayHaveSeveralConditionsAsInValkey() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(command("HSET h f 1 g 2")
                + command("HPEXPIREAT h 5000000000000 FIELDS 1 f")
                + command("HPEXPIREAT h 4000000000000 XX LT FIELDS 2 f g")
                + command("INCR last"));
        awaitReply("$1", "GET last");
        assertEquals("[:4000000000000, :-1]", ours.ask("HPEXPIRETIME h FIELDS 2 f g"));
    }

    /// A Redis replica passes on the stream of its master, so no SELECT follows its file.
    @Test
    void streamStartsInTheDatabaseNamedInTheRdbFile() throws IOException {
        var auxiliaryField = "\u00fa\u000erepl-stream-db\u00c0\u0003";
        master.nextLink().sendFile(auxiliaryField).send(command("SET key 1"));

        ours.ask("SELECT 3");
        awaitReply("$1", "GET key");
    }

    @ParameterizedTest
    @ValueSource(chars = {2, 32})
    void auxiliaryFieldWithALongNameIsSkipped(char lengthIn64KiB) throws IOException {
        var auxiliaryField = "\u00fa\u0080\0" + lengthIn64KiB + "\0\0" + "n".repeat(lengthIn64KiB << 16) + "\1v";
        master.nextLink().sendFile(auxiliaryField).send(command("SET key 1"));

        awaitReply("$1", "GET key");
    }

    /// The length 0x80 is followed by four bytes. This one is 48 MiB, more than a library may have.
    @Test
    void longAuxiliaryFieldIsSkipped() throws IOException {
        var auxiliaryField = "\u00fa\u0010redpoll-position\u0080\3\0\0\0" + "a ".repeat(24 << 20);
        master.nextLink().sendFile(auxiliaryField).send(command("SET key 1"));

        awaitReply("$1", "GET key");
    }

    @Test
    void keysExpireOnlyWhenTheMasterDeletesThem() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(command("SET key 1 PXAT 1000") + command("INCR key") + command("PERSIST key"));
        awaitReply("$2", "GET key");
    }

    @Test
    void transactionIsAppliedAtomically() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(command("INCR before") + command("MULTI") + command("INCR first"));
        awaitReply("$1", "GET before");
        assertEquals("$nil", ours.ask("GET first"));
        link.send(command("INCR second") + command("EXEC"));
        awaitReply("$1", "GET second");
        assertEquals("$1", ours.ask("GET first"));
    }

    @Test
    void interruptedTransactionIsRequestedAgain() throws IOException {
        var before = command("SELECT 2") + command("INCR before");
        try (var link = master.nextLink().sendEmptyFile()) {
            link.send(before + command("MULTI") + command("INCR key"));
            ours.ask("SELECT 2");
            awaitReply("$1", "GET before");
        }
        var link = master.nextLink();
        assertEquals(FakeRedis.ID, link.id());
        assertEquals(Integer.toString(before.length() + 1), link.offset());
        link.send("+CONTINUE\r\n" + command("MULTI") + command("INCR key") + command("EXEC"));
        awaitReply("$1", "GET key");
    }

    @Test
    void publishedMessagesArrive() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        try (var subscriber = new RespClient(node.port())) {
            subscriber.ask("SUBSCRIBE channel");
            link.send(command("PUBLISH channel hello"));
            assertEquals("[$message, $channel, $hello]", subscriber.read());
        }
    }

    /// Commands after a failed SELECT must not run in another database.
    @Test
    void unknownDatabaseEndsTheLink() throws IOException {
        var link = master.nextLink().sendEmptyFile();
        link.send(command("INCR key"));
        awaitReply("$1", "GET key");
        link.send(command("SELECT 99") + command("INCR key"));
        assertEquals("?", master.nextLink().id());
        assertEquals("$1", ours.ask("GET key"));
    }

    /// Redis 8.6.3 sends the first command after a slot migration, and Valkey 9.1 passes on the second.
    @ParameterizedTest
    @ValueSource(strings = {"TRIMSLOTS RANGES 1 12000 13000", "CLUSTER FLUSHSLOT 12539"})
    void deletionOfSlotsCausesAFullResynchronization(String deletion) throws IOException {
        assertEquals("+OK", ours.ask("CONFIG SET replica-on-master-data-loss refuse"));
        var link = master.nextLink().sendEmptyFile();
        link.send(command("INCR key"));
        awaitReply("$1", "GET key");
        link.send(command(deletion));
        var next = master.nextLink();
        assertEquals("?", next.id());
        next.sendEmptyFile();
        awaitReply(":0", "DBSIZE");
    }

    @ParameterizedTest
    @ValueSource(strings = {"*x\r\n", "INCR key\r\n", "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n"})
    void replicationRestartsAfterInvalidData(String nonsense) throws IOException {
        master.nextLink().sendEmptyFile().send(nonsense);
        master.nextLink().sendEmptyFile().send(command("INCR key"));
        awaitReply("$1", "GET key");
    }
}
