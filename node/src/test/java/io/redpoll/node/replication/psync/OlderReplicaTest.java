package io.redpoll.node.replication.psync;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Families;
import io.redpoll.node.persistence.AllKinds;
import io.redpoll.node.server.LogWatch;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.ServerRelease;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A Redis or Valkey replica gets the effect of commands and options that it does not know.
@Needs(REAL_SERVER)
class OlderReplicaTest {
    private static final String LATER = "4102444800000";

    /// The data on which each of the [#NEWER_WRITES] runs.
    private static final List<String> FIXTURE = """
            FLUSHALL
            MSET a abc b 0123456 c Z n 5
            HSET h f 1 g 2 i 3
            HPEXPIREAT h 4102444800000 FIELDS 1 g
            ZADD y 1 m 2 o
            ZADD z 3 m
            XADD s 1 a 1
            XADD s 2 a 2
            XADD s 9 a 3
            XADD s 10 a 4
            XADD s 11 a 5
            XGROUP CREATE s one 0
            XGROUP CREATE s two 0
            XREADGROUP GROUP one alice COUNT 4 STREAMS s >
            XREADGROUP GROUP two bob COUNT 4 STREAMS s >
            XACK s one 2 10
            XACK s two 2 9 10
            """.lines().toList();

    /// Every write that Redis 7.0 lacks, every such option, and some that Redis 6.2 lacks.
    private static final List<String> NEWER_WRITES = """
            SET a x IFEQ abc
            SET a x IFNE other GET PX 90000000
            SET a x IFDNE 0000000000000000
            SET a x IFDEQ 78af5f94892f3950
            INCREX n BYINT 7 LBOUND 0 UBOUND 9 SATURATE EX 90000 ENX
            INCREX n BYFLOAT 0.5 PERSIST
            ZUNIONSTORE y 2 y z AGGREGATE COUNT
            ZINTERSTORE y 2 y z WEIGHTS 2 3 AGGREGATE COUNT
            ZINTERSTORE y 2 y missing AGGREGATE COUNT
            GEOSEARCHSTORE y z BYPOLYGON 3 -180 -85 0 -85 0 85
            DELEX a IFEQ abc
            DELIFEQ a abc
            MSETEX 2 a 1 d 2 PXAT 4102444800000
            BITOP AND d a b
            BITOP OR d a b
            BITOP XOR d a b
            BITOP NOT d a
            BITOP DIFF d a b c
            BITOP diff a a c missing
            BITOP DIFF1 d a b c
            BITOP ANDOR b c a b
            BITOP ONE d a b c a
            BITOP ONE a missing missing
            HGETDEL h FIELDS 2 f missing
            HSETEX h FIELDS 2 g 5 j 6
            HSETEX h FNX PXAT 4102444800001 FIELDS 2 j 5 k 6
            HSETEX h KEEPTTL FIELDS 2 f 5 g 6
            HSETEX h PXAT 1 FIELDS 1 f 5
            HINCRBYFLOAT h g 1.5
            HEXPIRE h 90000 FIELDS 2 f missing
            HPEXPIRE h 90000000 NX FIELDS 2 f g
            HEXPIREAT h 1 FIELDS 1 f
            HPEXPIREAT h 4102444800002 FIELDS 1 f
            HPERSIST h FIELDS 2 f g
            HGETEX h PERSIST FIELDS 1 g
            HGETEX h EX 90000 FIELDS 1 f
            XDELEX s IDS 2 1 7
            XDELEX s DELREF IDS 2 1 9
            XDELEX s IDS 5 1 2 9 10 11 ACKED
            XACKDEL s one IDS 2 1 2
            XACKDEL s one DELREF IDS 2 1 2
            XACKDEL s one ACKED IDS 2 1 9
            XTRIM s MAXLEN 2 KEEPREF
            XTRIM s MAXLEN 2 DELREF
            XTRIM s MINID 10 DELREF
            XTRIM s MAXLEN 4 ACKED
            XTRIM s MINID = 11 ACKED
            XADD s KEEPREF 12 a 6
            XADD s NOMKSTREAM DELREF MAXLEN 3 12 a 6
            XADD s ACKED MAXLEN 1 * a 6
            XADD s IDMP producer 1 * a 6
            XADD s IDMPAUTO producer * a 6
            XNACK s one SILENT IDS 2 1 2
            XNACK s one FATAL IDS 1 9
            XNACK s one FAIL IDS 2 1 11 RETRYCOUNT 7 FORCE
            XSETID s 20 ENTRIESADDED 9 MAXDELETEDID 3
            XGROUP CREATE s three $ MKSTREAM ENTRIESREAD 2
            PEXPIREAT a 4102444800000 NX
            ZMPOP 1 y MIN COUNT 1
            XCFGSET s IDMP-DURATION 10
            XIDMPRECORD s producer 1 9
            XREADGROUP GROUP one carol CLAIM 0 STREAMS s >
            """.lines().toList();

    /// Arrays and Bloom filters have no older equivalent, and CLUSTER FLUSHSLOT is journalled as DEL.
    private static final Pattern EXEMPT_COMMANDS = Pattern.compile("ar.*|bf[.].*|cluster.flushslot");

    private static final Pattern KEYWORD_IN_DOCS = Pattern.compile("[$]token, [$](\\w+)");

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(names = {"REDIS_6_2", "REDIS_7_0", "REDIS_7_4", "REDIS_8_8", "VALKEY_9_1"})
    void newerWritesHaveTheSameEffect(ServerRelease release) throws IOException {
        try (var pair = new Pair(release)) {
            for (var write : NEWER_WRITES) {
                for (var command : FIXTURE) {
                    pair.write(command);
                }
                pair.write(write);
                pair.assertSameData(write);
            }
            assertFalse(pair.replica.ask("INFO errorstats").contains("errorstat_"));
        }
    }

    @Test
    void everyWriteAndOptionThatRedis7LacksIsCovered() throws IOException {
        var uncovered = new ArrayList<String>();
        try (var redis = new RespClient(TestServers.redisPort());
                var node = new RespClient(TestServers.nodePort())) {
            for (var command : Families.table().allCommands()) {
                if (command.isWrite && !EXEMPT_COMMANDS.matcher(command.name).matches()) {
                    var request = "COMMAND DOCS " + command.name;
                    uncovered.addAll(uncoveredWords(command, node.ask(request), redis.ask(request)));
                }
            }
        }
        assertEquals(List.of(), uncovered, "add them to NEWER_WRITES, and to CommandTranslator if needed");
    }

    /// The command's name if it is new, or else its new options, unless [#NEWER_WRITES] has them.
    private static List<String> uncoveredWords(Command command, String ourDocs, String docsOfRedis7) {
        var name = command.name.toUpperCase(Locale.ROOT).replace('|', ' ');
        var writes = NEWER_WRITES.stream()
                .filter(write -> write.startsWith(name + " "))
                .collect(Collectors.joining(" ", "", " "));
        if (docsOfRedis7.equals("[]")) {
            return writes.isBlank() ? List.of(name) : List.of();
        }
        return KEYWORD_IN_DOCS
                .matcher(ourDocs)
                .results()
                .map(match -> match.group(1))
                .filter(keyword -> !docsOfRedis7.contains(keyword) && !writes.contains(" " + keyword + " "))
                .map(keyword -> name + " " + keyword)
                .toList();
    }

    @Test
    void replicaThatKnowsArraysGetsThem() throws IOException {
        try (var pair = new Pair(ServerRelease.REDIS_8_8)) {
            pair.write("ARSET array 5 x");
            pair.awaitReplica();

            assertEquals("$x", pair.replica.ask("ARGET array 5"));
        }
    }

    @Test
    void inexpressibleWriteIsLoggedAndItsTransactionArrives() throws IOException {
        try (var log = new LogWatch();
                var pair = new Pair(ServerRelease.REDIS_7_0)) {
            for (var command : List.of("MULTI", "BF.ADD filter x", "SET a 1", "HSETEX h PX 1 FIELDS 1 f 1", "EXEC")) {
                pair.write(command);
            }
            Await.until("the field has expired", () -> pair.master.ask("DBSIZE").equals(":2"));
            pair.awaitReplica();

            assertEquals("$1", pair.replica.ask("GET a"));
            assertEquals(":0", pair.replica.ask("EXISTS h filter"));
            assertTrue(log.text().contains("may not support BF."), log.text());
            assertTrue(log.text().contains("may not support the expiry times of hash fields"), log.text());
        }
    }

    @Test
    void snapshotThatTheReplicaMayNotLoadIsLogged() throws IOException {
        try (var log = new LogWatch();
                var node = TestServers.start();
                var master = new RespClient(node.port());
                var replica = new FakePsyncReplica(node.port())) {
            master.ask("HSETEX h PXAT " + LATER + " FIELDS 1 f 1");

            replica.psync("?", -1);

            assertTrue(log.text().contains("A replica without them cannot load it"), log.text());
        }
    }

    @Test
    void commandsWithMoreArgumentsThanAScriptTakesAreSplit() throws IOException {
        var pairs = IntStream.range(0, 9_000).mapToObj(i -> " " + i + " 1").collect(Collectors.joining());
        try (var pair = new Pair(ServerRelease.REDIS_7_4)) {
            pair.write("HSETEX h PXAT " + LATER + " FIELDS 9000" + pairs);
            pair.write("HSETEX h KEEPTTL FIELDS 9000" + pairs);
            pair.awaitReplica();

            assertEquals("[:" + LATER + ", :" + LATER + "]", pair.replica.ask("HPEXPIRETIME h FIELDS 2 0 8999"));
        }
    }

    @Test
    void redis6LoadsTheSnapshotWithRdbVersion9() throws IOException {
        try (var log = new LogWatch();
                var node = TestServers.start("--rdb-version", "9");
                var master = new RespClient(node.port())) {
            AllKinds.fill(master);
            RedisReplicaTest.write(master);
            try (var server = ServerRelease.REDIS_6_2.start(directory, "--replicaof", "127.0.0.1", "" + node.port());
                    var replica = new RespClient(server.port())) {
                Await.infoContains(replica, "replication", "master_link_status:up");

                for (var read : List.of(
                        "DBSIZE",
                        "XRANGE stream:odd - +",
                        "XPENDING stream:odd readers",
                        "ZRANGE sorted:packed 0 -1",
                        "LRANGE list:short 0 -1",
                        "HGET hash:packed f2",
                        "SCARD set:numbers")) {
                    assertEquals(master.ask(read), replica.ask(read), read);
                }
                assertTrue(log.text().contains("The RDB file lacks 1 libraries"), log.text());
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"REDIS_6_2", "REDIS_7_0"})
    void payloadsOfNewerServersAreRestored(ServerRelease release) throws IOException {
        try (var pair = new Pair(release);
                var newer = ServerRelease.REDIS_8_8.start(directory);
                var source = RespClient.latin1(newer.port(), 20_000)) {
            for (var command : FIXTURE) {
                source.ask(command);
            }
            source.ask("SADD set x y");
            source.ask("XNACK s one FAIL IDS 1 9");
            for (var key : List.of("a", "h", "s", "y", "set")) {
                var reply = source.askBytes("DUMP " + key);
                var payload = new String(reply, 0, reply.length - 2, StandardCharsets.ISO_8859_1);
                pair.master.sendAll(List.of(List.of("RESTORE", key, "90000000", payload)));
                assertEquals("+OK", pair.master.read());
            }

            pair.assertSameData("RESTORE");
            assertEquals(":2", pair.replica.ask("SCARD set"));
        }
    }

    /// A node and the real server that follows it.
    private final class Pair implements AutoCloseable {
        private final Node node;
        private final RedisServer server;
        private final RespClient master;
        private final RespClient replica;
        private final ServerRelease release;

        Pair(ServerRelease release) throws IOException {
            this.release = release;
            node = TestServers.start("--rdb-version", release == ServerRelease.REDIS_6_2 ? "9" : "auto");
            master = RespClient.latin1(node.port(), 20_000);
            server = release.start(
                    Files.createTempDirectory(directory, "replica"), "--replicaof", "127.0.0.1", "" + node.port());
            replica = RespClient.latin1(server.port(), 20_000);
            Await.infoContains(replica, "replication", "master_link_status:up");
        }

        void write(String command) throws IOException {
            var reply = master.ask(command);
            assertFalse(reply.startsWith("-"), reply);
        }

        void awaitReplica() throws IOException {
            write("SET last 1"); // because WAIT applies to writes of this client
            Await.until(
                    "the replica has everything",
                    () -> master.ask("WAIT 1 1000").equals(":1"));
        }

        void assertSameData(String lastWrite) throws IOException {
            awaitReplica();
            assertEquals(describeData(master), describeData(replica), lastWrite);
        }

        private List<String> describeData(RespClient client) throws IOException {
            var replies = new ArrayList<>(List.of(
                    client.ask("DBSIZE"),
                    client.ask("MGET a b c d n"),
                    client.ask("HMGET h f g i j k"),
                    client.ask("ZRANGE y 0 -1 WITHSCORES"),
                    client.ask("XRANGE s - +")));
            for (var key : List.of("a", "d", "n", "h", "s")) {
                replies.add(
                        release == ServerRelease.REDIS_6_2
                                ? client.ask("TTL " + key).replaceAll(":\\d+", "expires")
                                : client.ask("PEXPIRETIME " + key));
            }
            for (var group : List.of("one", "two")) {
                var pending = client.ask("XPENDING s " + group + " - + 10");
                replies.add(pending.replaceAll(":-?\\d+, :", ":")); // without the idle times
            }
            if (release.compareTo(ServerRelease.REDIS_7_4) >= 0) {
                replies.add(client.ask("HPEXPIRETIME h FIELDS 5 f g i j k"));
            }
            return replies;
        }

        @Override
        public void close() throws IOException {
            master.close();
            replica.close();
            server.close();
            node.close();
        }
    }
}
