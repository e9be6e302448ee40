package io.redpoll.node.family;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Offsets, lengths and counts near the limits of int and long.
class ExtremeNumbersTest {
    private static final List<String> NUMBERS = List.of(
            "2147483647",
            "2147483648",
            "4294967296",
            "8589934592",
            "4611686018427387904",
            "9223372036854775807",
            "9223372036854775808",
            "-1",
            "-2147483648",
            "-4294967296",
            "-9223372036854775808",
            "-9223372036854775809");

    private static final List<String> CONTENT = List.of(
            "DEL s n l h t z x d",
            "SET s 0123456789",
            "SET n 7",
            "RPUSH l a b c d",
            "HSET h a 1 b 2",
            "SADD t a",
            "ZADD z 1 a 2 b 3 c",
            "XADD x 1-1 a 1",
            "XADD x 2-1 a 2",
            "XADD x 3-1 a 3");

    private static final List<String> SHOWN = List.of(
            "GET s",
            "GET n",
            "LRANGE l 0 -1",
            "HGETALL h",
            "SORT t ALPHA",
            "ZRANGE z 0 -1 WITHSCORES",
            "XRANGE x - +",
            "EXISTS d");

    /// Command templates, in which each `#` is replaced by a number.
    private static final List<String> COMMANDS = List.of(
            "SETRANGE s # x",
            "SETRANGE d # x",
            "GETRANGE s # #",
            "SUBSTR s # #",
            "GETBIT s #",
            "BITCOUNT s # #",
            "BITCOUNT s # # BIT",
            "BITPOS s 1 # #",
            "BITPOS s 0 # # BIT",
            "BITFIELD s GET i64 #",
            "BITFIELD n INCRBY i64 0 #",
            "BITFIELD n OVERFLOW SAT INCRBY u16 0 #",
            "INCRBY n #",
            "DECRBY n #",
            "HINCRBY h a #",
            "LINDEX l #",
            "LSET l # v",
            "LRANGE l # #",
            "LTRIM l # #",
            "LPOP l #",
            "RPOP l #",
            "LMPOP 1 l LEFT COUNT #",
            "LMPOP # l LEFT",
            "LPOS l a COUNT #",
            "LPOS l a MAXLEN #",
            "SPOP t #",
            "SINTERCARD 1 t LIMIT #",
            "SINTERCARD # t",
            "ZPOPMIN z #",
            "ZPOPMAX z #",
            "ZMPOP 1 z MIN COUNT #",
            "ZRANGE z # #",
            "ZREVRANGE z # #",
            "ZRANGEBYSCORE z -inf +inf LIMIT # #",
            "ZREVRANGEBYLEX z + - LIMIT # #",
            "ZREMRANGEBYRANK z # #",
            "ZRANGESTORE d z # #",
            "ZUNIONSTORE d # z",
            "SORT l ALPHA LIMIT # #",
            "SORT l ALPHA LIMIT # # STORE d",
            "XRANGE x - + COUNT #",
            "XREVRANGE x + - COUNT #",
            "XREAD COUNT # STREAMS x 0",
            "XTRIM x MAXLEN #",
            "XTRIM x MAXLEN ~ # LIMIT #",
            "XTRIM x MINID #",
            "XADD x MAXLEN # 9-1 a 1",
            "HSCAN h 0 COUNT #",
            "ZSCAN z 0 COUNT #",
            "LCS s n IDX MINMATCHLEN #",
            "COPY s d DB #",
            "MOVE s #",
            "EXPIRE s #",
            "PEXPIRE s #",
            "SET d v EX #",
            "SET d v PX #",
            "GETEX s EX #",
            "RESTORE d # x");

    /// More templates. Their replies are not compared with Redis 7.0, which has bugs here or replies in another order.
    /// `@` is sent as a literal `#`.
    private static final List<String> COMMANDS_HERE = List.of(
            "BITFIELD s GET u8 @#",
            "BITFIELD s SET u64 @# 1",
            "BITFIELD s INCRBY i63 @# 1",
            "LPOS l a RANK #",
            "LREM l # a",
            "SSCAN t # COUNT #",
            "HSCAN h # COUNT #",
            "SCAN # COUNT #",
            "OBJECT FREQ s #",
            "RESTORE d # \"\\x00\\x01a\\x0a\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\" REPLACE IDLETIME # ABSTTL");

    private static List<String> lines(List<String> commands) {
        var lines = new ArrayList<String>();
        for (var command : commands) {
            for (int i = 0; i < NUMBERS.size(); i++) {
                for (int step : new int[] {0, 3, 8}) {
                    var other = NUMBERS.get((i + step) % NUMBERS.size());
                    lines.add(command.replaceFirst("#", NUMBERS.get(i))
                            .replaceFirst("#", other)
                            .replace('@', '#'));
                }
            }
        }
        return lines.stream().distinct().toList();
    }

    private static String content(RespClient peer) throws IOException {
        return String.join("\n", askAll(peer, SHOWN));
    }

    private static void fill(RespClient peer) throws IOException {
        askAll(peer, CONTENT);
    }

    private static List<String> askAll(RespClient peer, List<String> lines) throws IOException {
        for (var line : lines) {
            peer.send(line);
        }
        var replies = new ArrayList<String>();
        for (int i = 0; i < lines.size(); i++) {
            replies.add(peer.read());
        }
        return replies;
    }

    /// Sends a command, restores the test data, and returns the command's reply.
    private static String ask(RespClient peer, String line, String before) throws IOException {
        var reply = peer.ask(line);
        assertFalse(reply.startsWith("-ERR internal"), line);
        if (reply.startsWith("-")) {
            assertEquals(before, content(peer), line);
        } else {
            fill(peer);
        }
        return reply;
    }

    @Test
    void anErrorChangesNothing() throws IOException {
        try (var peer = new RespClient(TestServers.nodePort())) {
            peer.ask("FLUSHALL");
            fill(peer);
            var before = content(peer);
            for (var line : lines(COMMANDS_HERE)) {
                ask(peer, line, before);
            }
        }
    }

    @Test
    @Needs(REAL_SERVER)
    void repliesMatchRedis() throws IOException {
        try (var ours = new RespClient(TestServers.nodePort());
                var redis = new RespClient(TestServers.redisPort())) {
            ours.ask("FLUSHALL");
            redis.ask("FLUSHALL");
            fill(ours);
            fill(redis);
            var before = content(ours);
            var different = new ArrayList<String>();
            for (var line : lines(COMMANDS)) {
                var reply = ask(ours, line, before);
                var expected = redis.ask(line);
                fill(redis);
                if (!expected.equals(reply)) {
                    different.add(line + "\n  " + reply + "\n  " + expected);
                }
            }
            assertEquals("", String.join("\n", different));
        }
    }
}
