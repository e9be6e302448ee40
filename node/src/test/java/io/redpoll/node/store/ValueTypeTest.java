package io.redpoll.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.dispatch.ModelNode;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.migration.TwoMasterCluster;
import io.redpoll.node.rdb.RdbFile;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The contract of every data type, in each encoding. After each test, [ModelNode#close()] replays the journal, loads
/// a snapshot, restores dumps, and looks for leaked memory.
class ValueTypeTest {
    private static final int FEW = 3;

    /// So many that a table is freed in the background.
    private static final int MANY = 600;

    private static final String PADDING = "x".repeat(30);
    private static final String HASH_TAG = "{tag}";
    private static final String BAD_DATA = "-ERR Bad data format";
    private static final int DAMAGED_PAYLOADS = 20;

    /// Half of the damage goes to this many bytes at the start, because they hold the lengths and counts.
    private static final int HEADER_BYTES = 64;

    private static final int FILLERS = 200;
    private static final int FILLER_BYTES = 60_000;

    /// A value. In its commands, `KEY` stands for the key and `%d` for the number of an element.
    enum Sample {
        NUMBER("string", "int", FEW, "SET KEY %d", "GET KEY"),
        SHORT_STRING("string", "embstr", FEW, "SET KEY v%d", "GET KEY"),
        APPENDED_STRING("string", "raw", FEW, "APPEND KEY v%d", "GET KEY"),
        SMALL_LIST("list", "listpack", FEW, "RPUSH KEY v%d", "LRANGE KEY 0 -1"),
        LARGE_LIST("list", "quicklist", MANY, "RPUSH KEY %d" + PADDING, "LRANGE KEY 0 -1"),
        SET_OF_NUMBERS("set", "intset", FEW, "SADD KEY %d", "SORT_RO KEY"),
        SMALL_SET("set", "listpack", FEW, "SADD KEY m%d", "SORT_RO KEY ALPHA"),
        LARGE_SET("set", "hashtable", MANY, "SADD KEY m%d", "SORT_RO KEY ALPHA"),
        SMALL_SORTED_SET("zset", "listpack", FEW, "ZADD KEY %d m%<d", "ZRANGE KEY 0 -1 WITHSCORES"),
        LARGE_SORTED_SET("zset", "skiplist", MANY, "ZADD KEY %d m%<d", "ZRANGE KEY 0 -1 WITHSCORES"),
        SMALL_HASH("hash", "listpack", FEW, "HSET KEY f%d v%<d", "HGETALL KEY"),
        LARGE_HASH("hash", "hashtable", MANY, "HSET KEY f%d v%<d", "HMGET KEY f1 f300 f600"),
        SMALL_EXPIRING_HASH(
                "hash",
                "listpackex",
                FEW,
                "HSETEX KEY PXAT 4000000000%03d FIELDS 1 f%<d v",
                "HPEXPIRETIME KEY FIELDS 2 f1 f3"),
        LARGE_EXPIRING_HASH(
                "hash",
                "hashtable",
                MANY,
                "HSETEX KEY PXAT 4000000000%03d FIELDS 1 f%<d v",
                "HPEXPIRETIME KEY FIELDS 1 f600"),
        STREAM("stream", "stream", MANY, "XADD KEY %d-1 f v%<d", "XRANGE KEY - +"),
        SMALL_ARRAY("array", "sliced-array", FEW, "ARINSERT KEY v%d", "ARLASTITEMS KEY 2"),
        LARGE_ARRAY(
                "array",
                "sliced-array",
                MANY,
                "ARSET KEY %d0000000000000000 v%<d " + PADDING,
                "ARSCAN KEY 0 9000000000000000000"),
        BLOOM_FILTER("MBbloom--", "raw", FEW, "BF.ADD KEY i%d", "BF.MEXISTS KEY i1 i3 none"),
        GROWN_BLOOM_FILTER("MBbloom--", "raw", MANY, "BF.ADD KEY i%d", "BF.MEXISTS KEY i1 i300 i600 none");

        private final String type;
        private final String encoding;
        private final int elements;
        private final String addCommand;
        private final String readCommand;

        Sample(String type, String encoding, int elements, String addCommand, String readCommand) {
            this.type = type;
            this.encoding = encoding;
            this.elements = elements;
            this.addCommand = addCommand;
            this.readCommand = readCommand;
        }

        /// A command that changes the complete value.
        String addition() {
            return addCommand.formatted(elements + 1);
        }
    }

    private final ModelNode node = new ModelNode(new Slab(1L << 30));

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void everyTypeHasATestSample() {
        var types = IntStream.range(0, 16).mapToObj(Type::ofCode).filter(Objects::nonNull);
        assertEquals(
                types.map(ValueType::name).collect(Collectors.toSet()),
                Stream.of(Sample.values()).map(sample -> sample.type).collect(Collectors.toSet()));
    }

    @ParameterizedTest
    @EnumSource
    void typeAndEncodingNamesMatchRedis(Sample sample) {
        create(sample, "key");

        node.expect("+" + sample.type, "TYPE", "key");
        node.expect("$" + sample.encoding, "OBJECT", "ENCODING", "key");
        node.expect("[$0, [$key]]", "SCAN", 0, "COUNT", 100_000, "TYPE", sample.type);
    }

    @ParameterizedTest
    @EnumSource
    void copyOutlivesItsOriginal(Sample sample) {
        var content = create(sample, "key");

        node.expect(":1", "COPY", "key", "copy");
        node.expect(":1", "DEL", "key");

        assertEquals(content, read(sample, "copy"));
    }

    @ParameterizedTest
    @EnumSource
    void renameReplacesAnotherValue(Sample sample) {
        var content = create(sample, "key");
        create(sample, "other");

        node.expect("+OK", "RENAME", "key", "other");

        assertEquals(content, read(sample, "other"));
        node.expect(":0", "EXISTS", "key");
    }

    @ParameterizedTest
    @EnumSource
    void dumpedValueCanBeRestored(Sample sample) {
        var content = create(sample, "key");

        node.expect("+OK", "RESTORE", "restored", 0, node.dump("key"));

        assertEquals(content, read(sample, "restored"));
    }

    @ParameterizedTest
    @EnumSource
    void expiredValueIsRemoved(Sample sample) {
        create(sample, "key");
        node.expect(":1", "PEXPIRE", "key", 10);

        node.nowMs += 11;

        node.expect("+none", "TYPE", "key");
    }

    /// A payload without a checksum is not checked against it.
    @ParameterizedTest
    @EnumSource
    void damagedPayloadIsRefusedOrGivesAUsableValue(Sample sample) {
        create(sample, "key");
        var dump = node.dump("key");
        Arrays.fill(dump, dump.length - Long.BYTES, dump.length, (byte) 0);
        int contentBytes = dump.length - RdbFile.DUMP_FOOTER_BYTES;
        var random = new SplittableRandom(Seed.get());

        for (int i = 0; i < DAMAGED_PAYLOADS; i++) {
            int at = random.nextInt(i % 2 == 0 ? contentBytes : Math.min(contentBytes, HEADER_BYTES));
            var truncated = Arrays.copyOf(dump, at + RdbFile.DUMP_FOOTER_BYTES);
            System.arraycopy(dump, contentBytes, truncated, at, RdbFile.DUMP_FOOTER_BYTES);
            node.expect(BAD_DATA, "RESTORE", "damaged", 0, truncated);

            var changed = dump.clone();
            changed[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
            var reply = node.ask("RESTORE", "damaged", 0, changed);
            if (reply.equals("+OK")) {
                var results =
                        node.ask(words(sample.readCommand, "damaged")) + node.ask(words(sample.addition(), "damaged"));
                assertFalse(results.contains("-ERR internal"), results);
                node.expect(":1", "DEL", "damaged");
            } else {
                assertEquals(BAD_DATA, reply);
                node.expect(":0", "EXISTS", "damaged");
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void valueIsEvicted(Sample sample) {
        create(sample, "key");

        node.expect("+OK", "CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", 1);
        node.sweep();

        node.expect(":0", "EXISTS", "key");
        node.expect("+OK", "CONFIG", "SET", "maxmemory", 0);
    }

    @ParameterizedTest
    @EnumSource
    void snapshotHasTheValueFromBeforeLaterWrites(Sample sample) {
        create(sample, "changed");
        create(sample, "deleted");
        var before = node.ask("DEBUG", "DIGEST");

        Runnable writes = () -> {
            run(sample.addition(), "changed");
            node.expect(":1", "DEL", "deleted");
        };

        try (var loaded = node.fromSnapshot(writes)) {
            loaded.expect(before, "DEBUG", "DIGEST");
        }
    }

    /// The value is left alone in its regions, and later regions have room for it.
    @ParameterizedTest
    @EnumSource
    void compactionMovesTheValueUnchanged(Sample sample) {
        var content = create(sample, "key");
        for (int i = 0; i < FILLERS; i++) {
            node.ask("SETRANGE", "filler" + i, FILLER_BYTES, "x");
        }
        for (int i = 0; i < FILLERS; i++) {
            if (i < FILLERS / 2 || i % 2 == 0) {
                node.expect(":1", "DEL", "filler" + i);
            }
        }
        node.expect("+OK", "CONFIG", "SET", "active-defrag-cycle-max", 99, "active-defrag-cycle-min", 99);
        var defragmenter = node.defragmenter();

        defragmenter.runRound();

        for (int i = 0; i < FILLERS; i++) {
            node.ask("DEL", "filler" + i);
        }
        assertTrue(defragmenter.statistics().keysMoved() > 0);
        assertEquals(content, read(sample, "key"));
        run(sample.addition(), "key");
    }

    @Test
    @Tag("slow")
    void replicaGetsEveryValueByFullSyncAndKeepsItInItsFile() throws IOException {
        try (var master = TestServers.start();
                var replica = TestServers.start("--enable-debug-command", "yes");
                var atMaster = new RespClient(master.port());
                var atReplica = new RespClient(replica.port())) {
            createAll(atMaster);

            atReplica.ask("REPLICAOF 127.0.0.1 " + master.port());
            Await.infoContains(atReplica, "replication", "master_link_status:up");
            assertAllExist(atReplica);

            assertEquals("+OK", atReplica.ask("REPLICAOF NO ONE"));
            assertEquals("+OK", atReplica.ask("DEBUG RELOAD"));
            assertAllExist(atReplica);
        }
    }

    @Test
    @Tag("slow")
    void slotMigrationMovesEveryValue() throws IOException {
        try (var cluster = new TwoMasterCluster()) {
            createAll(cluster.atSource);
            var slot = cluster.atSource.ask("CLUSTER KEYSLOT " + HASH_TAG).substring(1);

            assertEquals(
                    "+OK",
                    cluster.atSource.ask(
                            "CLUSTER MIGRATESLOTS SLOTSRANGE %s %<s NODE %s".formatted(slot, cluster.targetId)));

            Await.until(
                    "the target serves the slot",
                    () -> cluster.atTarget.ask("EXISTS " + HASH_TAG).equals(":0"));
            assertAllExist(cluster.atTarget);
        }
    }

    private static void createAll(RespClient client) throws IOException {
        for (var sample : Sample.values()) {
            for (int i = 1; i <= sample.elements; i++) {
                client.ask(sample.addCommand.formatted(i).replace("KEY", HASH_TAG + sample));
            }
        }
    }

    private void assertAllExist(RespClient client) throws IOException {
        for (var sample : Sample.values()) {
            node.ask("DEL", "key");
            assertEquals(
                    create(sample, "key"),
                    client.ask(sample.readCommand.replace("KEY", HASH_TAG + sample)),
                    sample::name);
        }
    }

    /// Returns the content of the new value.
    private String create(Sample sample, String key) {
        for (int i = 1; i <= sample.elements; i++) {
            run(sample.addCommand.formatted(i), key);
        }
        return read(sample, key);
    }

    private String read(Sample sample, String key) {
        return run(sample.readCommand, key);
    }

    private String run(String command, String key) {
        var reply = node.ask(words(command, key));
        assertFalse(reply.startsWith("-"), reply);
        return reply;
    }

    private static Object[] words(String command, String key) {
        return command.replace("KEY", key).split(" ", -1);
    }
}
