package io.redpoll.node.family;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Inputs for which the usual algorithm of a command would be very slow.
@Tag("slow")
class WorstCaseInputsTest {
    private Node node;
    private RespClient client;

    @BeforeEach
    void startNode() throws IOException {
        node = TestServers.start();
        client = new RespClient(node.port());
    }

    @AfterEach
    void stopNode() throws IOException {
        client.close();
        node.close();
    }

    private String eval(String script) throws IOException {
        return client.ask("EVAL \"" + script.replace('\n', ' ') + "\" 0");
    }

    @Test
    @Rotates
    void differenceWithManySmallSetsIsFast() throws IOException {
        eval("for i = 1, 1e5 do redis.call('SADD', 's', i) end for i = 6, 5e4 do redis.call('SADD', 'large', i) end");
        client.ask("SADD t 1 2 x");
        client.ask("SADD u 2 3");
        var others = " t".repeat(100_000) + " large missing u";

        assertEquals(":50002", client.ask("SDIFFSTORE d s" + others));
        assertEquals("[:0, :0, :1, :0]", client.ask("SMISMEMBER d 1 3 4 6"));
        assertEquals(":50002", client.ask("ZDIFFSTORE z 100004 s" + others));
        assertEquals("[$nil, $nil, $1, $nil]", client.ask("ZMSCORE z 1 3 4 6"));
    }

    /// A scan begins with the lowest hashes. The few long elements have all other hashes to themselves.
    @ParameterizedTest
    @CsvSource({"SADD, SRANDMEMBER", "SADD, SPOP", "HSET, HRANDFIELD"})
    @Rotates
    void distinctElementsAreDrawnFromASkewedTable(String add, String draw) throws IOException {
        var script = """
                local function add(element) redis.call('%s', 's', element, element) end
                for i = 1, 1e5 do redis.call('SADD', 'all', i) end
                for _, element in ipairs(redis.call('SSCAN', 'all', 0, 'COUNT', 2000)[2]) do add(element) end
                for i = 1, 5 do add(i .. ('x'):rep(1e5)) end
                local drawn = redis.call('%s', 's', 100)
                return {#drawn, redis.call('SADD', 'distinct', unpack(drawn))}
                """.formatted(add, draw);

        assertEquals("[:100, :100]", eval(script));
    }

    @Test
    @Needs(TIME)
    void largeHashStaysAHashtableAfterTheListpackLimitIsRaised() throws IOException {
        eval("for i = 1, 2e4 do redis.call('HSET', 'h', i, i) end");
        client.ask("CONFIG SET hash-max-listpack-entries 1000000");

        eval("redis.call('RESTORE', 'copy', 0, redis.call('DUMP', 'h'))");

        assertEquals(":20000", client.ask("HLEN copy"));
        assertEquals("$hashtable", client.ask("OBJECT ENCODING copy"));
    }

    @Test
    void xdelOfMissingIdsAroundAWideEntryIsFast() throws IOException {
        client.ask("XADD s 1 f v");
        client.ask("XADD s 3" + " f v".repeat(100_000));
        client.ask("XADD s 5 f v");

        assertEquals(":1", client.ask("XDEL s" + " 2 4".repeat(100_000) + " 3"));
        assertEquals("[[$5-0, [$f, $v]]]", client.ask("XRANGE s 2 +"));
    }

    @Test
    void dumpOfAProducerWithALongNameIsRestoredWithItsIds() throws IOException {
        assertEquals(":1", eval("""
                local name, last = ('p'):rep(1e4)
                for i = 1, 50 do last = redis.call('XADD', 's', 'IDMP', name .. i % 2, i, '*', 'f', 'v') end
                redis.call('RESTORE', 'copy', 0, redis.call('DUMP', 's'))
                return last == redis.call('XADD', 'copy', 'IDMP', name .. 0, 50, '*', 'f', 'v')
                """));
    }
}
