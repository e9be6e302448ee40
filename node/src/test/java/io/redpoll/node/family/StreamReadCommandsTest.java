package io.redpoll.node.family;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.node.Transcript.transcriptOfOurs;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class StreamReadCommandsTest {
    @Test
    void outOfRangeBlockTimeoutIsRefused() {
        transcriptOfOurs("""
                > XREAD BLOCK 9223372036854775807 STREAMS s $
                < -ERR timeout is out of range
                """);
    }

    @Test
    void entriesAfterAnIdAreRead() {
        transcript("""
                > XADD s 1-1 a 1
                < $1-1
                > XADD s 2-1 a 2
                < $2-1
                > XADD t 5-1 b 1
                < $5-1
                > XREAD STREAMS s 0
                < […$s, [[$1-1, [$a, $1]], [$2-1, [$a, $2]]]…]
                > XREAD STREAMS s 1-1
                < […$s, [[$2-1, [$a, $2]]]…]
                > XREAD STREAMS s 2-1
                < $nil
                > XREAD STREAMS s t 1-1 0
                < […$s, [[$2-1, [$a, $2]]]…$t, [[$5-1, [$b, $1]]]…]
                > XREAD STREAMS none t 0 5
                < […$t, [[$5-1, [$b, $1]]]…]
                > XREAD COUNT 1 STREAMS s t 0 0
                < […$s, [[$1-1, [$a, $1]]]…$t, [[$5-1, [$b, $1]]]…]
                > XREAD COUNT 0 STREAMS s 1
                < […$s, [[$1-1, [$a, $1]], [$2-1, [$a, $2]]]…]
                > XREAD COUNT -1 STREAMS s 1-1
                < […$s, [[$2-1, [$a, $2]]]…]
                > XREAD STREAMS s $
                < $nil
                > XREAD BLOCK 1 STREAMS s t $ $
                < $nil
                > XREAD STREAMS s 18446744073709551615-18446744073709551615
                < $nil
                """);
    }

    @Test
    void invalidReadArgumentsAreRefused() {
        transcript("""
                > XADD s 1-1 a 1
                < $1-1
                > XREAD STREAMS s
                < -ERR wrong number of arguments for 'xread' command
                > XREAD STREAMS s t 0
                < -ERR Unbalanced … list of streams: for each stream key an ID or … must be specified.
                > XREAD COUNT 1 STREAMS
                < -ERR syntax error
                > XREAD COUNT x STREAMS s 0
                < -ERR value is not an integer or out of range
                > XREAD BLOCK -1 STREAMS s 0
                < -ERR timeout is negative
                > XREAD BLOCK x STREAMS s 0
                < -ERR timeout is not an integer or out of range
                > XREAD GROUP g c STREAMS s 0
                < -ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.
                > XREAD NOACK STREAMS s 0
                < -ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.
                > XREAD STREAMS s >
                < -ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.
                > XREAD STREAMS s -
                < -ERR Invalid stream ID specified as stream command argument
                > XREAD STREAMS s x
                < -ERR Invalid stream ID specified as stream command argument
                > XREAD FOO STREAMS s $
                < -ERR syntax error
                > XREADGROUP GROUP g c STREAMS s 0
                < -NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option
                > XREADGROUP GROUP g c STREAMS none >
                < -NOGROUP No such key 'none' or consumer group 'g' in XREADGROUP with GROUP option
                > XREADGROUP GROUP g c FOO s $
                < -ERR syntax error
                > XREADGROUP GROUP g c COUNT 1 STREAMS s t 0
                < -ERR Unbalanced … list of streams: for each stream key an ID or … must be specified.
                > XREADGROUP COUNT 1 NOACK BLOCK 1 STREAMS s 0
                < -ERR Missing GROUP option for XREADGROUP
                > XGROUP CREATE s g 0
                < +OK
                > XREADGROUP GROUP g c STREAMS s $
                < -ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.
                > XREADGROUP GROUP g c STREAMS s x
                < -ERR Invalid stream ID specified as stream command argument
                > SET k v
                < +OK
                > XREAD STREAMS k 0
                < -WRONGTYPE Operation against a key holding the wrong kind of value
                > XREAD STREAMS k $
                < -WRONGTYPE Operation against a key holding the wrong kind of value
                > XREADGROUP GROUP g c STREAMS k 0
                < -WRONGTYPE Operation against a key holding the wrong kind of value
                """);
    }

    @Test
    void consumersOfAGroupShareTheEntries() {
        transcript("""
                > XADD s 1 a 1
                < $1-0
                > XADD s 2 a 2
                < $2-0
                > XADD s 3 a 3
                < $3-0
                > XGROUP CREATE s g 0
                < +OK
                > XREADGROUP GROUP g one COUNT 1 STREAMS s >
                < […$s, [[$1-0, [$a, $1]]]…]
                > XREADGROUP GROUP g two COUNT 1 STREAMS s >
                < […$s, [[$2-0, [$a, $2]]]…]
                > XREADGROUP GROUP g one STREAMS s 0
                < […$s, [[$1-0, [$a, $1]]]…]
                > XREADGROUP GROUP g three STREAMS s 0
                < […$s, []…]
                > XREADGROUP GROUP g two NOACK STREAMS s >
                < […$s, [[$3-0, [$a, $3]]]…]
                > XREADGROUP GROUP g two STREAMS s >
                < $nil
                > XREADGROUP GROUP g two STREAMS s 0-0
                < […$s, [[$2-0, [$a, $2]]]…]
                > XREADGROUP GROUP g two STREAMS s 2
                < […$s, []…]
                > XDEL s 2
                < :1
                > XREADGROUP GROUP g two STREAMS s 0
                < […$s, [[$2-0, $nil]]…]
                > XACK s g 1 2 9
                < :2
                > XREADGROUP GROUP g two STREAMS s 0
                < […$s, []…]
                > XREADGROUP GROUP g two STREAMS s 18446744073709551615-18446744073709551615
                < $nil
                """);
    }

    @Test
    void blockedReadWaitsForNewEntries() {
        transcript("""
                > XADD s 1 a 1
                < $1-0
                a> XREAD BLOCK 0 STREAMS t s $ $
                b> XREAD BLOCK 0 COUNT 1 STREAMS s 1
                wait 100
                > XADD s 2 a 2
                < $2-0
                a< […$s, [[$2-0, [$a, $2]]]…]
                b< […$s, [[$2-0, [$a, $2]]]…]
                a> XREAD BLOCK 20 STREAMS s $
                a< $nil
                a> MULTI
                a< +OK
                a> XREAD BLOCK 0 STREAMS s $
                a< +QUEUED
                a> EXEC
                a< [$nil]
                """);
    }

    @Test
    void claimReturnsIdleEntriesBeforeNewOnes() {
        transcriptOfOurs("""
                > XADD s 1-1 a 1
                < $1-1
                > XADD s 2-1 a 2
                < $2-1
                > XADD s 3-1 a 3
                < $3-1
                > XGROUP CREATE s g 0
                < +OK
                > XREADGROUP GROUP g one COUNT 2 CLAIM 0 STREAMS s >
                < […$s, [[$1-1, [$a, $1], :0, :0], [$2-1, [$a, $2], :0, :0]]…]
                > XREADGROUP GROUP g two CLAIM 1000000 STREAMS s >
                < […$s, [[$3-1, [$a, $3], :0, :0]]…]
                > XREADGROUP GROUP g two CLAIM 1000000 STREAMS s >
                < $nil
                > XCLAIM s g one 0 2-1 3-1 TIME 1000 RETRYCOUNT 7 JUSTID
                < [$2-1, $3-1]
                > XDEL s 3-1
                < :1
                > XADD s 4-1 a 4
                < $4-1
                > XREADGROUP GROUP g two CLAIM 1000000 STREAMS s >
                < […$s, [[$2-1, [$a, $2], :…, :7], [$4-1, [$a, $4], :0, :0]]…]
                > XPENDING s g - + 9 two
                < [[$2-1, $two, :…, :8], [$4-1, $two, :…, :1]]
                > XREADGROUP GROUP g one CLAIM 0 STREAMS s 0
                < […$s, [[$1-1, [$a, $1]], [$3-1, $nil]]…]
                > XREADGROUP GROUP g one CLAIM -1 STREAMS s >
                < -ERR min-idle-time must be a positive integer
                > XREADGROUP GROUP g one CLAIM x STREAMS s >
                < -ERR min-idle-time is not an integer or out of range
                > XREAD CLAIM 0 STREAMS s 0
                < -ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.
                """);
    }

    @Test
    void aBlockedClaimReturnsWhenAnEntryHasBeenIdleForLongEnough() {
        transcriptOfOurs("""
                > XADD s 1-1 a 1
                < $1-1
                > XGROUP CREATE s g 0
                < +OK
                > XREADGROUP GROUP g one STREAMS s >
                < […$s, [[$1-1, [$a, $1]]]…]
                > XREADGROUP GROUP g two BLOCK 0 CLAIM 50 STREAMS s >
                < […$s, [[$1-1, [$a, $1], :…, :1]]…]
                """);
    }

    @Test
    void xreadgroupWithClaimBlocksIfNoPendingEntryIsIdleEnough() {
        transcriptOfOurs("""
                > EVAL "for i = 1, 2000 do redis.call('XADD', KEYS[1], i, 'a', i) end" 1 s
                < $nil
                > XGROUP CREATE s g 0
                < +OK
                > XREADGROUP GROUP g one STREAMS s >
                < […
                a> XREADGROUP GROUP g two BLOCK 0 CLAIM 1000000 STREAMS s >
                wait 100
                > XADD s 3000 a new
                < $3000-0
                a< […$s, [[$3000-0, [$a, $new], :0, :0]]…]
                a> XREADGROUP GROUP g two COUNT 10 BLOCK 0 CLAIM 1000000 STREAMS s >
                wait 100
                > XADD s 4000 a new
                < $4000-0
                a< […$s, [[$4000-0, [$a, $new], :0, :0]]…]
                > XCLAIM s g one 0 1500 TIME 1000 RETRYCOUNT 7 JUSTID
                < [$1500-0]
                > XREADGROUP GROUP g two COUNT 10 CLAIM 1000000 STREAMS s >
                < […$s, [[$1500-0, [$a, $1500], :…, :7]]…]
                > XREADGROUP GROUP g two COUNT 10 CLAIM 1000000 STREAMS s >
                < $nil
                """);
    }

    @Test
    void anEntryThatBecomesPendingLateCanBeClaimed() {
        transcriptOfOurs("""
                > XADD s 1 a 1
                < $1-0
                > XGROUP CREATE s g $
                < +OK
                a> XREADGROUP GROUP g two BLOCK 0 CLAIM 0 STREAMS s >
                wait 100
                > XCLAIM s g one 0 1 FORCE JUSTID
                < [$1-0]
                a< […$s, [[$1-0, [$a, $1], :…, :1]]…]
                """);
    }

    @Test
    void groupsAndStreamsMayBeNamedLikeOptions() {
        transcriptOfOurs("""
                > COMMAND GETKEYS XREADGROUP GROUP g STREAMS STREAMS k >
                < [$k]
                > COMMAND GETKEYS XREADGROUP NOACK GROUP STREAMS STREAMS STREAMS a b > >
                < [$a, $b]
                > COMMAND GETKEYS XREAD COUNT 1 STREAMS STREAMS 0
                < [$STREAMS]
                > COMMAND GETKEYS XREAD STREAMS a b 0
                < [$a]
                """);
    }

    @Test
    void blockedReadUsesEveryIdOfAStreamThatItNamesTwice() {
        transcriptOfOurs("""
                a> XREAD BLOCK 0 STREAMS x x 9-0 0
                blocked 1
                > XADD x 1-0 a b
                < $1-0
                a< …1-0…
                """);
    }

    @Test
    @Rotates
    void longRepliesToBlockedClientsDoNotStarveOtherClients() throws IOException {
        var blocked = new ArrayList<RespClient>();
        try (var node = TestServers.start("--io-threads", "1", "--client-output-buffer-limit", "normal 1mb 0 0");
                var client = new RespClient(node.port())) {
            client.ask("EVAL \"for i = 1, 100000 do redis.call('XADD', KEYS[1], '*', 'a', 1) end\" 1 big");
            for (int i = 0; i < 60; i++) {
                blocked.add(new RespClient(node.port()));
                blocked.getLast().send("XREAD BLOCK 0 STREAMS s 0");
            }
            Await.until("all are blocked", () -> client.infoNumber("blocked_clients") == blocked.size());

            client.sendInline("RENAME big s\r\nINFO clients");
            assertEquals("+OK", client.read());
            assertTrue(client.read().contains("total_blocking_keys:1"));
            Await.until("all are served", Duration.ofMinutes(1), () -> client.infoNumber("blocked_clients") == 0);
        } finally {
            for (var client : blocked) {
                client.close();
            }
        }
    }
}
