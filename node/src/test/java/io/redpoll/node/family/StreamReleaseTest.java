package io.redpoll.node.family;

import static io.redpoll.node.Transcript.transcriptOfOurs;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.dispatch.ModelNode;
import org.junit.jupiter.api.Test;

/// XNACK. Closing a [ModelNode] checks that the journal, a snapshot and DUMP restore the same pending entries.
class StreamReleaseTest {
    private static final String FOUR_PENDING_OF_FIVE = """
            > XADD s 1 a 1
            < $1-0
            > XADD s 2 a 2
            < $2-0
            > XADD s 3 a 3
            < $3-0
            > XADD s 4 a 4
            < $4-0
            > XADD s 5 a 5
            < $5-0
            > XGROUP CREATE s g 0
            < +OK
            > XREADGROUP GROUP g c COUNT 4 STREAMS s >
            < …4-0…
            """;

    @Test
    void modeSetsTheDeliveryCountOfAReleasedEntry() {
        transcriptOfOurs(FOUR_PENDING_OF_FIVE + """
                > XNACK s g SILENT IDS 2 1 5
                < :1
                > XNACK s g FAIL IDS 1 2
                < :1
                > XNACK s g FATAL IDS 1 3
                < :1
                > XNACK s g FATAL FORCE RETRYCOUNT 7 IDS 2 5 6
                < :1
                > XPENDING s g IDLE 99999999999999 - + 10
                < [[$1-0, $, :-1, :0], [$2-0, $, :-1, :1], [$3-0, $, :-1, :9223372036854775807], [$5-0, $, :-1, :7]]
                > XPENDING s g
                < [:5, $1-0, $5-0, [[$c, $1]]]
                > XCLAIM s g d 99999999999999 1 4 JUSTID
                < [$1-0]
                > XAUTOCLAIM s g d 99999999999999 0 COUNT 2 JUSTID
                < [$4-0, [$2-0, $3-0], []]
                > XACK s g 5
                < :1
                > XPENDING s g
                < [:4, $1-0, $4-0, [[$c, $1], [$d, $3]]]
                """);
    }

    @Test
    void fatalEntryKeepsItsDeliveryCount() {
        transcriptOfOurs(FOUR_PENDING_OF_FIVE + """
                > XNACK s g FATAL IDS 1 1
                < :1
                > XCLAIM s g d 0 1
                < [[$1-0, [$a, $1]]]
                > XREADGROUP GROUP g d STREAMS s 0
                < …1-0…
                > XAUTOCLAIM s g d 0 0 COUNT 1
                < [$2-0, [[$1-0, [$a, $1]]], []]
                > XNACK s g FAIL IDS 1 1
                < :1
                > XPENDING s g - + 1
                < [[$1-0, $, :-1, :9223372036854775807]]
                """);
    }

    @Test
    void wrongArgumentsChangeNothing() {
        transcriptOfOurs(FOUR_PENDING_OF_FIVE + """
                > XNACK s none BAD IDS 1 1
                < -NOGROUP No such key 's' or consumer group 'none'
                > XNACK s g BAD IDS 1 1
                < -ERR mode must be SILENT, FAIL, or FATAL
                > XNACK s g FAIL IDS 0 1
                < -ERR numids must be a positive integer
                > XNACK s g FAIL IDS 2 1
                < -ERR number of IDs doesn't match numids
                > XNACK s g FAIL IDS 2 1 x
                < -ERR Invalid stream ID specified as stream command argument
                > XNACK s g FAIL IDS 1 1 RETRYCOUNT
                < -ERR Unrecognized XNACK option 'RETRYCOUNT'
                > XNACK s g FAIL IDS 1 1 RETRYCOUNT -1
                < -ERR Invalid RETRYCOUNT value, must be >= 0
                > XNACK s g FAIL FORCE RETRYCOUNT 1
                < -ERR syntax error, expected IDS keyword
                > XPENDING s g
                < [:4, $1-0, $4-0, [[$c, $4]]]
                """);
    }

    @Test
    void releaseServesABlockedConsumerThatClaims() {
        transcriptOfOurs(FOUR_PENDING_OF_FIVE + """
                > XGROUP SETID s g $
                < +OK
                a> XREADGROUP GROUP g d BLOCK 0 CLAIM 1000000 STREAMS s >
                blocked 1
                > XNACK s g FAIL IDS 1 3
                < :1
                a< …[[$3-0, [$a, $3], :…, :1]]…
                """);
    }

    @Test
    void entriesAreClaimedInTheOrderOfTheirRelease() {
        try (var node = nodeWithPendingEntries(4)) {
            node.expect(":4", "XNACK", "s", "g", "FAIL", "IDS", 4, 3, 4, 1, 3);
            node.expect(":1", "COPY", "s", "copy");
            node.expect("+OK", "RESTORE", "restored", 0, node.dump("s"));
            try (var loaded = node.fromSnapshot(() -> {})) {
                assertEquals("4 1 3", claimOneByOne(loaded, "s"));
            }
            assertEquals("4 1 3", claimOneByOne(node, "copy"));
            assertEquals("4 1 3", claimOneByOne(node, "restored"));
        }
    }

    @Test
    void releasedEntriesSurviveTheirDeletionAndTheirConsumer() {
        try (var node = nodeWithPendingEntries(300)) {
            for (int id = 300; id > 1; id--) {
                node.expect(":1", "XNACK", "s", "g", "FAIL", "IDS", 1, id);
            }
            node.expect(":0", "XNACK", "s", "g", "FAIL", "IDS", 1, 301, "FORCE", "FORCE");
            node.expect(":1", "XNACK", "s", "g", "FAIL", "IDS", 2, 2, 302, "FORCE", "FORCE");
            node.expect(":1", "XDEL", "s", 7);
            node.expect(":1", "XGROUP", "DELCONSUMER", "s", "g", "c");

            assertTrue(node.ask("XINFO", "STREAM", "s", "FULL").contains("$pel-count, :299, $nacked-count, :299"));
        }
    }

    private static ModelNode nodeWithPendingEntries(int count) {
        var node = new ModelNode();
        for (int id = 1; id <= count; id++) {
            node.ask("XADD", "s", id, "a", "b");
        }
        node.ask("XGROUP", "CREATE", "s", "g", 0);
        node.ask("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">");
        return node;
    }

    /// The milliseconds of the ids that three calls claim.
    private static String claimOneByOne(ModelNode node, String key) {
        var ids = new StringBuilder();
        for (int i = 0; i < 3; i++) {
            var reply = node.ask("XREADGROUP", "GROUP", "g", "d", "COUNT", 1, "CLAIM", 1000, "STREAMS", key, ">");
            ids.append(reply.replaceAll(".*\\$(\\d+)-0.*", "$1 "));
        }
        return ids.toString().strip();
    }
}
