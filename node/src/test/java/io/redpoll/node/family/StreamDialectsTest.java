package io.redpoll.node.family;

import static io.redpoll.node.Transcript.transcriptOfOurs;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.base.Splitter;
import io.redpoll.node.dispatch.ModelNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Details of streams that follow Redis 8.8 and Valkey 9.1. Each test begins with the entries 1 to 6, in chunks of
/// three, and with the group `g`, which has one pending entry.
class StreamDialectsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            common | XTRIM s MAXLEN 1                                   | 1 | 5
            valkey | XTRIM s MAXLEN 1                                   | 1 | 5
            redis  | XTRIM s MAXLEN 1                                   | 1 | 1
            redis  | XTRIM s MAXLEN 0                                   | 1 | 0
            common | XTRIM s MAXLEN 1; XREADGROUP GROUP g c STREAMS s > | 6 | 0
            redis  | XTRIM s MAXLEN 1; XREADGROUP GROUP g c STREAMS s > | 6 | 0
            common | XGROUP SETID s g 1 ENTRIESREAD 7                   | 6 | 0
            redis  | XGROUP SETID s g 1 ENTRIESREAD 7                   | 6 | 0
            valkey | XGROUP SETID s g 1 ENTRIESREAD 7                   | 7 | -1
            common | XGROUP DESTROY s g; XGROUP CREATE s g 1 ENTRIESREAD 7 | 6 | 0
            valkey | XGROUP DESTROY s g; XGROUP CREATE s g 1 ENTRIESREAD 7 | 7 | -1
            common | XGROUP SETID s g 5 ENTRIESREAD 6; XREADGROUP GROUP g c STREAMS s > | 6 | 0
            redis  | XGROUP SETID s g 5 ENTRIESREAD 6; XREADGROUP GROUP g c STREAMS s > | 7 | -1
            common | XGROUP SETID s g 6 ENTRIESREAD 6; XTRIM s MAXLEN 2; XSETID s 6 ENTRIESADDED 2 | 2 | 0
            redis  | XGROUP SETID s g 6 ENTRIESREAD 6; XTRIM s MAXLEN 2; XSETID s 6 ENTRIESADDED 2 | 6 | -4
            """)
    void countersOfAGroupFollowTheDialect(String dialect, String commands, long entriesRead, long lag) {
        try (var node = nodeWithStream(dialect)) {
            askAll(node, commands);

            assertEquals(
                    "$entries-read, :" + entriesRead + ", $lag, :" + lag + "]]",
                    node.ask("XINFO", "GROUPS", "s").replaceAll(".*(?=\\$entries-read)", ""));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            common | XDEL s 6; XREAD STREAMS s +                      | [[$s, [[$5-0, [$a, $b]]]]]
            valkey | XDEL s 6; XREAD STREAMS s +                      | $nil
            redis  | XREAD STREAMS s t 0                              | -ERR Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$' must be specified.
            common | XREADGROUP GROUP g c STREAMS s +                 | -ERR The + ID is meaningless
            common | XADD s 7-18446744073709551615 a b; XADD s 7-* a b | -ERR The ID specified in XADD is equal or smaller
            common | XADD s MINID 1 LIMIT 1 x a b                     | -ERR Invalid stream ID
            common | XTRIM s MAXLEN 1 ACKED DELREF                    | -ERR syntax error
            common | XGROUP SETID s g 0 ENTRIESREAD 1 ENTRIESREAD 1   | -ERR unknown subcommand or wrong number
            common | XDELEX none IDS 1 x                              | [:-1]
            common | XACKDEL s none IDS 1 x                           | [:-1]
            common | XDELEX s ACKED IDS 1 9                           | [:2]
            common | XDEL s 1; XDELEX s DELREF IDS 1 1; XPENDING s g  | [:0,
            common | XTRIM s MINID ~ 3 DELREF                         | :2
            common | XGROUP SETID s g $; XTRIM s MAXLEN 4 ACKED       | :2
            common | XGROUP SETID s g $; XCLAIM s g c 0 2 FORCE; XTRIM s MAXLEN 4 ACKED | :1
            common | XGROUP SETID s g $; XTRIM s MAXLEN ~ 0 LIMIT 4 ACKED | :2
            """)
    void lastCommandRepliesLikeTheRealServer(String dialect, String commands, String replyStart) {
        try (var node = nodeWithStream(dialect)) {
            var reply = askAll(node, commands);

            assertEquals(replyStart, reply.substring(0, Math.min(reply.length(), replyStart.length())));
        }
    }

    @Test
    void onlyANewEntryServesABlockedReader() {
        transcriptOfOurs("""
                > XADD s 1 a 1
                < $1-0
                > XGROUP CREATE s g $
                < +OK
                a> XREADGROUP GROUP g c BLOCK 0 STREAMS s >
                blocked 1
                > XGROUP SETID s g 0
                < +OK
                > XADD s 2 a 2
                < $2-0
                a< …[[$1-0, [$a, $1]], [$2-0, [$a, $2]]]…
                a> XREAD BLOCK 0 STREAMS t +
                blocked 1
                > EVAL "redis.call('XADD', 't', 1, 'a', 1) return redis.call('XADD', 't', 2, 'a', 2)" 0
                < $2-0
                a< …[[$2-0, [$a, $2]]]…
                """);
    }

    private static ModelNode nodeWithStream(String dialect) {
        var node = new ModelNode("--dialect", dialect, "--stream-node-max-entries", "3");
        for (int id = 1; id <= 6; id++) {
            node.ask("XADD", "s", id, "a", "b");
        }
        askAll(node, "XGROUP CREATE s g 0; XREADGROUP GROUP g c COUNT 1 STREAMS s >");
        return node;
    }

    /// Returns the reply of the last command.
    private static String askAll(ModelNode node, String commands) {
        var reply = "";
        for (var command : Splitter.on("; ").split(commands)) {
            reply = node.ask(Splitter.on(' ').splitToList(command).toArray());
        }
        return reply;
    }
}
