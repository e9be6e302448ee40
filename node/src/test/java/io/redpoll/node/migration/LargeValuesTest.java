package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Random writes to a value that is copied in parts. The same writes go to a value that stays, for comparison.
@Tag("slow")
class LargeValuesTest {

    private static final int ELEMENTS = 3_000;
    private static final String LATER = "4000000000000";

    /// In the commands, `K` stands for the key, `#` for a random element, and `@` for a growing number.
    enum Value {
        STRING("'APPEND', K, v", "SET K small", "SETRANGE K #000 changed", "SETBIT K #0000 1", "APPEND K more"),
        HASH(
                "'HSET', K, i, v, 'n' .. i, i",
                "RENAME K K2",
                "HSET K # changed",
                "HSETNX K # new",
                "HDEL K # n#",
                "HINCRBY K n# 3",
                "HINCRBYFLOAT K f# 0.5",
                "HPEXPIREAT K " + LATER + " NX FIELDS 2 # #",
                "HPERSIST K FIELDS 1 #"),
        SET("'SADD', K, i, 1, v", "SINTERSTORE K K K", "SADD K # new#", "SREM K # #"),
        SORTED_SET(
                "'ZADD', K, i, i, i, v",
                "ZREMRANGEBYRANK K 0 999",
                "ZADD K GT # #",
                "ZADD K NX # #",
                "ZADD K XX INCR # #",
                "ZINCRBY K # #",
                "ZREM K #"),
        LIST("'RPUSH', K, v", "LTRIM K 10 -10", "LPUSH K # #", "LPOP K", "RPUSH K # #", "RPOP K", "RPOP K 2"),
        STREAM(
                "'XADD', K, i, 'field', v",
                "XDELEX K IDS 3 1 2 1000",
                "XADD K @ field #",
                "XADD K MINID 100 @ field #",
                "XDEL K #",
                "XGROUP CREATE K group $",
                "XREADGROUP GROUP group consumer COUNT 1 STREAMS K >",
                "XACK K group 3#");

        final String element;
        final String breakingWrite;

        @SuppressWarnings("ImmutableEnumChecker")
        final List<String> writes;

        /// @param element the arguments of a call in Lua that adds element `i` with the long text `v`
        /// @param breakingWrite a command after which the copy cannot be continued
        Value(String element, String breakingWrite, String... writes) {
            this.element = element;
            this.breakingWrite = breakingWrite;
            this.writes = List.of(writes);
        }
    }

    private final TwoMasterCluster cluster = new TwoMasterCluster();
    private final Random random = new Random(Seed.get());
    private int written;

    LargeValuesTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    @Rotates
    void valueIsCopiedOnceAlthoughClientsChangeIt(Value value) throws IOException {
        begin(value.element);

        boolean isAtSource = write("PEXPIREAT K " + LATER);
        while (isAtSource) {
            isAtSource = write(value.writes.get(random.nextInt(value.writes.size())));
        }

        assertEqualValues();
        assertCopiedOnce();
    }

    @ParameterizedTest
    @ValueSource(strings = {"LPOP", "RPOP"})
    void listIsCopiedOnceIfAPopRemovesMostOfItMidMigration(String pop) throws IOException {
        begin(Value.LIST.element);

        write(pop + " K " + (ELEMENTS - 100));
        write("LPUSHX K head");

        awaitMove();
        assertEqualValues();
        assertCopiedOnce();
    }

    @ParameterizedTest
    @EnumSource
    @Rotates
    void valueIsCopiedAgainIfTheTargetCannotReplayAWrite(Value value) throws IOException {
        begin(value.element);

        write(value.breakingWrite);

        awaitMove();
        assertEqualValues();
    }

    @Test
    void valueWithAFewLargeElementsIsCopiedInParts() throws IOException {
        begin("'HSET', K, i, i % 1500 == 0 and v:rep(1000) or i");

        awaitMove();
        assertEqualValues();
        assertCopiedOnce();
    }

    /// Returns when the target has the first part.
    ///
    /// @param element see [Value]
    private void begin(String element) throws IOException {
        for (var key : List.of("{b}", "{c}")) {
            var reply = cluster.atSource.ask("EVAL \"local K = KEYS[1] for i = 1, " + ELEMENTS
                    + " do local v = i .. string.rep('v', 1000) redis.call(" + element + ") end\" 1 " + key);
            assertFalse(reply.startsWith("-"), reply);
        }
        assertEquals(
                "+OK",
                cluster.atSource.ask(
                        "CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE " + cluster.targetId + " MAXRATE 3"));
        Await.until("a part has arrived", () -> cluster.atTarget.ask("DBSIZE").equals(":1"));
    }

    /// Returns false if the key has moved.
    private boolean write(String pattern) throws IOException {
        var command = Pattern.compile("#")
                .matcher(pattern)
                .replaceAll(_ -> Integer.toString(1 + random.nextInt(ELEMENTS)))
                .replace("@", Integer.toString(ELEMENTS + ++written));
        var reply = cluster.atSource.ask(command.replace(" K", " {b}"));
        if (reply.startsWith("-MOVED") || reply.startsWith("-ASK")) {
            return false;
        }
        assertEquals(reply.replace("{b}", "{c}"), cluster.atSource.ask(command.replace(" K", " {c}")));
        return true;
    }

    private void awaitMove() {
        Await.until(
                "the slot has moved",
                () -> cluster.atSource.ask("CLUSTER GETSLOTMIGRATIONS").contains("success"));
    }

    /// Each copy in parts begins with an UNLINK, and so does a second copy.
    private void assertCopiedOnce() throws IOException {
        var calls = cluster.atTarget.ask("INFO commandstats");
        assertTrue(calls.contains("cmdstat_unlink:calls=1,"), calls);
    }

    private void assertEqualValues() throws IOException {
        cluster.awaitMap();
        for (var read : List.of("DEBUG DIGEST-VALUE K K2", "PEXPIRETIME K", "XINFO GROUPS K", "XINFO STREAM K")) {
            assertEquals(
                    withoutLayout(cluster.atSource.ask(read.replace(" K", " {c}"))),
                    withoutLayout(cluster.atTarget.ask(read.replace(" K", " {b}"))),
                    read);
        }
    }

    private static String withoutLayout(String reply) {
        return reply.replaceAll("radix-tree-\\w+\\W+\\d+", "");
    }
}
