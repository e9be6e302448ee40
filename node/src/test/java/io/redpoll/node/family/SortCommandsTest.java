package io.redpoll.node.family;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.node.Transcript.transcriptOfOurs;
import static io.redpoll.node.Transcript.transcriptWith;

import io.redpoll.node.TestServers;
import org.junit.jupiter.api.Test;

class SortCommandsTest {
    @Test
    void numbersAndTextsAreSorted() {
        transcript("""
                > RPUSH l 3 10 1.5 -2
                < :4
                > SORT l
                < [$-2, $1.5, $3, $10]
                > SORT l DESC
                < [$10, $3, $1.5, $-2]
                > SORT l ALPHA
                < [$-2, $1.5, $10, $3]
                > SORT_RO l LIMIT 1 2
                < [$1.5, $3]
                > SORT l LIMIT 9 2
                < []
                > SORT l LIMIT 1 -1
                < [$1.5, $3, $10]
                > RPUSH l text
                < :5
                > SORT l
                < -ERR One or more scores can't be converted into double
                > SORT l ALPHA DESC LIMIT 0 1
                < [$text]
                > SORT l BY nosort
                < [$3, $10, $1.5, $-2, $text]
                > SORT l BY nosort DESC
                < [$text, $-2, $1.5, $10, $3]
                > SORT l BY nosort DESC LIMIT 1 2
                < [$-2, $1.5]
                > SORT none
                < []
                > SADD s 2 1
                < :2
                > SORT s
                < [$1, $2]
                > ZADD z 1 b 2 a
                < :2
                > SORT z ALPHA
                < [$a, $b]
                > SORT z BY nosort
                < [$b, $a]
                > SORT z BY nosort DESC
                < [$a, $b]
                > SET k v
                < +OK
                > SORT k
                < -WRONGTYPE Operation against a key holding the wrong kind of value
                > SORT l FAST
                < -ERR syntax error
                > COMMAND GETKEYS SORT_RO l STORE d
                < [$l]
                > COMMAND GETKEYS SORT l STORE d
                < [$l, $d]
                > SORT_RO l STORE d
                < -ERR syntax error
                """);
    }

    @Test
    void byAndGetReadOtherKeys() {
        transcript("""
                > RPUSH ids 1 2 3
                < :3
                > MSET w1 30 w2 10 w3 20 n1 one n2 two
                < +OK
                > HSET h1 name x
                < :1
                > SORT ids BY w*
                < [$2, $3, $1]
                > SORT ids BY w* GET n* GET #
                < [$two, $2, $nil, $3, $one, $1]
                > SORT ids BY none GET h*->name
                < [$x, $nil, $nil]
                > SORT ids BY w* DESC STORE d
                < :3
                > LRANGE d 0 -1
                < [$1, $3, $2]
                > SORT ids GET n* STORE d
                < :3
                > LRANGE d 0 -1
                < [$one, $two, $]
                > SORT none STORE d
                < :0
                > EXISTS d
                < :0
                > MULTI
                < +OK
                > SORT ids BY w* LIMIT 0 1
                < +QUEUED
                > EXEC
                < [[$2]]
                """);
    }

    /// As in Redis 7.4, Valkey 8 and later.
    @Test
    void inAClusterOtherKeysMustBeInTheSameSlot() {
        try (var node = TestServers.start("--cluster-enabled", "yes")) {
            transcriptWith(node, """
                    > CLUSTER ADDSLOTSRANGE 0 16383
                    < +OK
                    > RPUSH {u}ids 1 2
                    < :2
                    > MSET {u}w1 20 {u}w2 10 {u}n1 one {u}n2 two
                    < +OK
                    > SORT {u}ids BY {u}w* GET {u}n* GET #
                    < [$two, $2, $one, $1]
                    > SORT_RO {u}ids BY {u}w*->field GET #
                    < [$1, $2]
                    > SORT {u}ids BY none
                    < [$1, $2]
                    > SORT {u}ids BY {v}w*
                    < -ERR BY option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.
                    > SORT {u}ids BY w*{u}
                    < -ERR BY option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.
                    > SORT {u}ids BY {u*}
                    < -ERR BY option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.
                    > SORT {u}ids BY {}{u}*
                    < -ERR BY option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.
                    > SORT_RO {u}ids GET n*
                    < -ERR GET option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.
                    """);
        }
    }

    @Test
    void emptyElementIsNotANumber() {
        transcriptOfOurs("""
                > RPUSH l 2 ""
                < :2
                > SORT l
                < -ERR One or more scores can't be converted into double
                """);
    }
}
