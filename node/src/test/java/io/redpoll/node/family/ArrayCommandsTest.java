package io.redpoll.node.family;

import static io.redpoll.node.Transcript.transcriptOfOurs;
import static io.redpoll.node.Transcript.transcriptWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The replies are those of Redis 8.8, with which `RealServerTest` compares many more.
class ArrayCommandsTest {
    @Test
    void valuesAreFoundByIndex() {
        transcriptOfOurs("""
                > ARSET k 5 a "" "a longer value"
                < :3
                > ARMSET k 5 b 1 c
                < :1
                > ARGET k +05
                < $b
                > ARMGET k 7 6 0
                < [$a longer value, $, $nil]
                > ARGETRANGE k 5 1
                < [$b, $nil, $nil, $nil, $c]
                > ARLEN k
                < :8
                > ARDEL k 1 1 2
                < :1
                > ARCOUNT k
                < :3
                > ARDELRANGE k 6 0 7 7
                < :3
                > EXISTS k
                < :0
                """);
    }

    @Test
    void badArgumentsChangeNothing() {
        transcriptOfOurs("""
                > ARMSET k 1 a -1 b
                < -ERR invalid array index
                > ARMSET k 1 a 2
                < -ERR wrong number of arguments for 'armset' command
                > ARSET k 18446744073709551614 a b
                < -ERR array index overflow
                > ARSET k 18446744073709551615 a
                < -ERR invalid array index
                > ARRING k 0 a
                < -ERR size must be positive
                > ARGETRANGE k 0 1000000
                < -ERR range exceeds maximum of 1000000 items
                > ARSEEK k 1
                < :0
                > ARINFO k
                < -ERR no such key
                """);
    }

    @Test
    void memoryAndWorkDoNotDependOnTheIndexes() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            transcriptWith(node, """
                    > ARMSET k 0 1 9000000000000000000 2 18446744073709551614 3
                    < :3
                    > ARLEN k
                    < $18446744073709551615
                    > ARSCAN k 18446744073709551614 1
                    < [[$18446744073709551614, $3], [:9000000000000000000, $2]]
                    > AROP k 0 18446744073709551614 SUM
                    < $6
                    > ARLASTITEMS k 9223372036854775807
                    < [$nil, $nil, $3]
                    > ARSEEK k 18446744073709551615
                    < :1
                    > ARNEXT k
                    < $nil
                    > ARINSERT k a
                    < -ERR insert index overflow
                    """);
            assertTrue(Long.parseLong(client.ask("MEMORY USAGE k").substring(1)) < 300);
            assertEquals(":3", client.ask("ARDELRANGE k 0 18446744073709551614"));
        }
    }

    @Test
    void ringKeepsTheNewestValuesWhenItsSizeChanges() {
        transcriptOfOurs("""
                > ARRING k 3 a b c d
                < :0
                > ARLASTITEMS k 5
                < [$b, $c, $d]
                > ARRING k 5 e
                < :3
                > ARGETRANGE k 0 4
                < [$b, $c, $d, $e, $nil]
                > ARRING k 2 f
                < :0
                > ARLASTITEMS k 5 REV
                < [$f, $e]
                > ARINSERT k g h
                < :2
                > ARNEXT k
                < :3
                """);
    }

    @Test
    void grepCombinesPredicates() {
        transcriptOfOurs("""
                > ARSET k 0 Redis valkey redpoll ""
                < :4
                > ARGREP k - + MATCH red
                < [:2]
                > ARGREP k + - NOCASE MATCH red WITHVALUES LIMIT 1
                < [[:2, $redpoll]]
                > ARGREP k - + EXACT redis RE ^v.+y$ NOCASE
                < [:0, :1]
                > ARGREP k - + GLOB * RE l{2} AND
                < [:2]
                > ARGREP k - + RE (
                < -ERR invalid regular expression: Missing ')'
                > ARGREP k - + NOCASE AND
                < -ERR syntax error
                """);
    }

    @Test
    @Tag("slow")
    void grepEndsASearchThatNeedsTooManyComparisons() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            client.ask("ARSET k 0 " + "a".repeat(10_000));

            assertEquals(
                    "-ERR the search needs too many comparisons, use simpler patterns",
                    client.ask("ARGREP k - + RE ((.?){255}){100}b"));
        }
    }

    @Test
    void aggregationsSkipWhatIsNoNumber() {
        transcriptOfOurs("""
                > ARSET k 0 0.1 0.2 x 6 -3.5 1e30
                < :6
                > AROP k 0 2 SUM
                < $0.3
                > AROP k 0 9 MIN
                < $-3.5
                > AROP k 0 9 MAX
                < $1e+30
                > AROP k 3 9 XOR
                < :-5
                > AROP k 2 2 AND
                < $nil
                > AROP k 0 9 MATCH x
                < :1
                > AROP k 9 1 USED
                < :5
                """);
    }

    @Test
    void infoFollowsTheDirectives() throws IOException {
        try (var node = TestServers.start("--array-slice-size", "256", "--array-sparse-kmax", "2")) {
            transcriptWith(node, """
                    > ARMSET k 0 a 1 b 2 c 600 d
                    < :4
                    > CONFIG SET array-slice-size 1024
                    < +OK
                    > ARINFO k FULL
                    < [$count, :4, $len, :601, $next-insert-index, :0, $slices, :2, $directory-size, :4, \
                    $super-dir-entries, :0, $slice-size, :256, $dense-slices, :1, $sparse-slices, :1, \
                    $avg-dense-size, $8, $avg-dense-fill, $0.375, $avg-sparse-size, $2]
                    > CONFIG SET array-slice-size 1000
                    < -ERR … array-slice-size must be a power of two
                    """);
        }
    }

    @Test
    void writesArePublishedInTheirOwnClass() throws IOException {
        try (var node = TestServers.start("--notify-keyspace-events", "Kag")) {
            transcriptWith(node, """
                    s> SUBSCRIBE __keyspace@0__:k
                    s< …
                    > ARINSERT k a
                    < :0
                    s< …$arinsert]
                    > ARDEL k 1
                    < :0
                    > ARDEL k 0
                    < :1
                    s< …$ardel]
                    s< …$del]
                    """);
        }
    }

    @Test
    void redisShowsTheFlagForAllEventsOnlyWithArrays() throws IOException {
        try (var node = TestServers.start("--dialect", "redis", "--notify-keyspace-events", "g$lshzxetd")) {
            transcriptWith(node, """
                    > CONFIG GET notify-keyspace-events
                    < …$g$lshzxetd]
                    > CONFIG SET notify-keyspace-events g$lshzxetda
                    < +OK
                    > CONFIG GET notify-keyspace-events
                    < …$A]
                    """);
        }
    }

    /// The payload has an insert position, and a value in each of Redis's encodings.
    @Test
    void payloadOfRedisIsRestored() {
        transcriptOfOurs("""
                > RESTORE k 0 "\\x1c\\x04\\x01\\x06\\x00\\x03\\x01x\\x01\\x01\\xf4\\xff\\xff\\xff\\xff\\xff\\xff\\xff\
                \\x02\\x02\\x00\\x00\\x00\\x00\\x00\\x00\\x08@\\x09\\x00\\x08abcdefgh\
                \\x0e\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00"
                < +OK
                > ARSCAN k 0 9
                < [[:0, $x], [:1, $-12], [:2, $3.0], [:9, $abcdefgh]]
                > ARNEXT k
                < :7
                """);
    }
}
