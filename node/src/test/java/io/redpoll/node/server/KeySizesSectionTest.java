package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.Reply;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class KeySizesSectionTest {
    private static final List<Integer> DATABASES = List.of(0, 1, 20);

    /// For each type: its name in the fields, and the command for its length.
    private static final Map<String, List<String>> TYPES = Map.of(
            "string", List.of("strings", "STRLEN"),
            "list", List.of("lists", "LLEN"),
            "set", List.of("sets", "SCARD"),
            "zset", List.of("zsets", "ZCARD"),
            "hash", List.of("hashes", "HLEN"));

    /// `$K` is any key, and `$S`, `$L`, `$E`, `$Z` and `$H` one that usually has the right type. `$N` is a number, `$V`
    /// a
    /// value, `$D` a database, `$M` several numbers, and `$P` several pairs.
    private static final List<String> WRITES = """
            SET $K $V; SET $S $V; SET $S ""; APPEND $S $V; SETRANGE $S $N $V; INCRBY $S $N; INCRBYFLOAT $S 0.25; GETDEL $S
            SETBIT $S $N0 1; BITFIELD $S SET u8 $N0 1; BITOP OR $K $S $S; PFADD $S $M; PFMERGE $S $S; MSET $S $V $S $V
            RPUSH $L $M; LPUSH $L $V; LPOP $L $N; LTRIM $L 1 $N; LREM $L 0 $N; LSET $L 0 $V; LINSERT $L AFTER $N $V
            LMOVE $L $L LEFT RIGHT; LMPOP 1 $L LEFT COUNT $N; SORT $L STORE $K; RPUSH $L $M
            SADD $E $M; SADD $E $V; SREM $E $M; SPOP $E $N; SMOVE $E $E $N; SUNIONSTORE $K $E $E; SDIFFSTORE $E $E $E
            ZADD $Z $P; ZINCRBY $Z 1 $V; ZREM $Z $M; ZPOPMIN $Z $N; ZREMRANGEBYRANK $Z 0 $N; ZREMRANGEBYSCORE $Z 0 $N
            ZUNIONSTORE $K 2 $Z $E; ZRANGESTORE $Z $Z 0 $N; GEOADD $Z 1 1 $N; ZADD $Z $P
            HSET $H $P; HSET $H $N $V; HDEL $H $M; HINCRBY $H $N 1; HGETDEL $H FIELDS 1 $N; HEXPIRE $H 999 FIELDS 1 $N
            HEXPIRE $H 0 FIELDS 1 $N; HSETEX $H EX 999 FIELDS 1 $N $V; HPERSIST $H FIELDS 1 $N
            DEL $K; EXPIRE $K 999; PERSIST $K; EXPIRE $K 0; RENAME $K $K; COPY $K $K DB $D REPLACE; MOVE $K $D
            SELECT $D; SWAPDB $D $D; XADD $K * a b
            """.lines()
            .flatMap(line -> Pattern.compile("; ").splitAsStream(line))
            .toList();

    @Test
    void linesMatchRedis() throws IOException {
        try (var node = TestServers.start("--dialect", "redis");
                var client = new RespClient(node.port())) {
            for (int length : List.of(0, 1, 2, 3, 1023, 1024, 2 << 20)) {
                client.askReply("SET", "s" + length, "x".repeat(length));
            }
            for (var write : List.of("HSET h a 1", "ZADD z 1 a", "SADD e 1 2", "RPUSH l 1 2 3 4", "XADD x * a b")) {
                client.ask(write);
            }

            assertTrue(client.askReply("INFO").text().replace("\r", "").endsWith("""
                    # Keysizes
                    db0_distrib_strings_sizes:0=1,1=1,2=2,512=1,1K=1,2M=1
                    db0_distrib_lists_items:4=1
                    db0_distrib_sets_items:2=1
                    db0_distrib_zsets_items:1=1
                    db0_distrib_hashes_items:1=1
                    """));
        }
    }

    @Test
    void otherDialectsShowTheSectionOnlyOnRequest() throws IOException {
        try (var client = new RespClient(TestServers.nodePort())) {
            assertFalse(client.ask("INFO").contains("# Keysizes"));
            assertTrue(client.ask("INFO keysizes").contains("# Keysizes"));
        }
    }

    @Test
    void expiryEvictionAndFlushAreCounted() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            client.ask("SET s v PX 1");
            client.ask("HSET h a 1 b 2");
            client.ask("HPEXPIRE h 1 FIELDS 1 a");
            Await.until("both expire", () -> reported(client).equals(Map.of("db0_distrib_hashes_items:1", 1)));
            client.ask("FLUSHDB");
            assertEquals(Map.of(), reported(client));

            client.ask("RPUSH l 1");
            client.ask("CONFIG SET maxmemory-policy allkeys-random maxmemory 1");
            Await.until("the list is evicted", () -> reported(client).isEmpty());
        }
    }

    @Test
    @Tag("slow")
    void randomWritesAreCountedExactlyOnMasterAndReplicaAndAfterALoad() throws IOException {
        var random = new Random(Seed.get());
        var directives = "--databases 21 --key-memory-histograms yes --enable-debug-command yes --io-threads 2"
                + " --list-max-listpack-size 8 --zset-max-listpack-entries 8 --hash-max-listpack-entries 8";
        try (var master = TestServers.start(directives.split(" "));
                var replica = TestServers.start("--databases", "21");
                var one = new RespClient(master.port());
                var other = new RespClient(master.port());
                var atReplica = new RespClient(replica.port())) {
            for (int round = 0; round < 30; round++) {
                var client = round % 2 == 0 ? one : other;
                for (int i = 0; i < 100; i++) {
                    client.ask(randomWrite(random));
                }
                assertEquals(measured(client, true), reported(client), "round " + round);
                if (round == 15) {
                    atReplica.ask("REPLICAOF 127.0.0.1 " + master.port());
                }
            }
            var lengths = measured(one, false);
            Await.until(
                    "the replica has the same counts", () -> reported(atReplica).equals(lengths));
            assertEquals("+OK", one.ask("DEBUG RELOAD"));
            assertEquals(measured(one, true), reported(one));
            one.ask("FLUSHALL");
            assertEquals(Map.of(), reported(one));
        }
    }

    private static String randomWrite(Random random) {
        var template = WRITES.get(random.nextInt(WRITES.size()));
        return Pattern.compile("\\$[A-Z]").matcher(template).replaceAll(variable -> switch (variable.group()) {
            case "$K" -> "SLEZH".charAt(random.nextInt(5)) + "" + random.nextInt(3);
            case "$N" -> Integer.toString(1 + random.nextInt(30));
            case "$V" -> "v".repeat(1 << random.nextInt(10));
            case "$D" -> DATABASES.get(random.nextInt(DATABASES.size())).toString();
            case "$M" -> randomNumbers(random, 1 + random.nextInt(20));
            case "$P" -> randomNumbers(random, 2 + 2 * random.nextInt(12));
            default -> variable.group().substring(1) + random.nextInt(3);
        });
    }

    private static String randomNumbers(Random random, int count) {
        return IntStream.range(0, count)
                .mapToObj(_ -> Integer.toString(random.nextInt(40)))
                .collect(Collectors.joining(" "));
    }

    /// The counts of INFO, by `field:bucket`.
    private static Map<String, Integer> reported(RespClient client) throws IOException {
        var counts = new TreeMap<String, Integer>();
        for (var line :
                client.askReply("INFO", "keysizes").text().lines().skip(1).toList()) {
            var words = line.split("[:,=]", -1);
            for (int i = 1; i < words.length; i += 2) {
                counts.put(words[0] + ":" + words[i], Integer.parseInt(words[i + 1]));
            }
        }
        return counts;
    }

    /// The same counts, from asking for the size of each key.
    private static Map<String, Integer> measured(RespClient client, boolean includesMemory) throws IOException {
        var counts = new TreeMap<String, Integer>();
        for (int db : DATABASES) {
            client.ask("SELECT " + db);
            for (var key : client.askReply("KEYS", "*").items()) {
                var type = TYPES.get(client.askReply("TYPE", key.text()).text());
                if (type == null) {
                    continue;
                }
                var field = "db" + db + "_distrib_" + type.getFirst();
                boolean isString = type.getFirst().equals("strings");
                var length = bucketOf(client.askReply(type.getLast(), key.text()));
                counts.merge(field + (isString ? "_sizes:" : "_items:") + length, 1, Integer::sum);
                if (includesMemory && !isString) {
                    counts.merge(
                            field + "_sizes:" + bucketOf(client.askReply("MEMORY", "USAGE", key.text())),
                            1,
                            Integer::sum);
                }
            }
        }
        return counts;
    }

    private static String bucketOf(Reply size) {
        long power = Long.highestOneBit(size.number());
        return power < 1024 ? Long.toString(power) : power / 1024 + "K";
    }
}
