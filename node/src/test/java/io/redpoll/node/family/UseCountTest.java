package io.redpoll.node.family;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// With an LFU policy, a write counts as one more use of its key, whatever it does to the value. Otherwise a key
/// that is often written would be evicted before one that is read now and then.
class UseCountTest {
    private static final int CALLS = 10;
    private static final int NEW_KEY = 5;

    /// A command that creates the key `k`, and one that writes to it; `#` is the number of the call.
    private static final String WRITES = """
            SET k 10001 | SET k v
            SET k 10001 | SET k v KEEPTTL
            SET k 10001 | SET k v GET
            SET k 10001 | GETSET k v
            SET k 10001 | SETEX k 100 v
            SET k 10001 | MSET k v
            SET k 10001 | APPEND k v
            SET k 10001 | INCR k
            SET k 10001 | INCRBYFLOAT k 1.5
            SET k 10001 | SETRANGE k 0 v
            SET k 10001 | SETBIT k 1# 1
            SET k 10001 | SETBIT k 1 1
            SET k 10001 | BITFIELD k SET u8 0 #
            SET k 10001 | BITOP NOT k other
            SET k 10001 | GETEX k
            SET k 10001 | GETEX k EX 100
            SET k 10001 | EXPIRE k 100
            SET k 10001 | PERSIST k
            PFADD k a | PFADD k #
            PFADD k a | PFADD k a
            PFADD k a | PFMERGE k
            RPUSH k a b c | LPUSH k #
            RPUSH k a b c | RPUSHX k #
            RPUSH k a b c | LSET k 0 #
            RPUSH k a b c | LINSERT k BEFORE a #
            RPUSH k 0 1 2 3 4 5 6 7 8 9 a | LPOP k
            RPUSH k a b c | LREM k 0 none
            RPUSH k a b c | LTRIM k 0 -1
            SADD k a b c | SADD k #
            SADD k 1 | SADD k m#
            SADD k 0 1 2 3 4 5 6 7 8 9 a | SREM k #
            SADD k 0 1 2 3 4 5 6 7 8 9 a | SPOP k
            SADD k a | SUNIONSTORE k set
            HSET k a 1 | HSET k # v
            HSET k a 1 | HSET k a v
            HSET k a 1 | HINCRBY k a 1
            HSET k a 1 | HDEL k none
            ZADD k 1 a | ZADD k # m#
            ZADD k 1 a | ZINCRBY k 1 a
            ZADD k 1 a | ZREM k none
            ZADD k 1 a | ZUNIONSTORE k 1 set
            ZADD k 1 a | ZRANGESTORE k zset 0 -1
            ZADD k 1 a | GEOADD k 1 1 #
            XADD k 1-1 a b | XADD k * a b
            XADD k 1-1 a b | XTRIM k MAXLEN 100
            XADD k 1-1 a b | XDEL k 1-1
            XADD k 1-1 a b | XGROUP CREATE k g# 0
            """;

    @Test
    void everyWriteIncrementsTheLfuCounter() throws Exception {
        var forgotten = new ArrayList<String>();
        try (var node = TestServers.start(
                        "--maxmemory-policy", "allkeys-lfu", "--lfu-log-factor", "0", "--lfu-decay-time", "0");
                var client = new RespClient(node.port())) {
            for (var line : WRITES.lines().toList()) {
                var commands = line.split(" \\| ", -1);
                int count = count(client, commands[0], commands[1]);
                if (count < NEW_KEY + CALLS) {
                    forgotten.add(line + ": " + count);
                }
            }
        }
        assertEquals(List.of(), forgotten);
    }

    private static int count(RespClient client, String create, String write) throws IOException {
        client.ask("FLUSHALL");
        client.ask("SET other v");
        client.ask("RPUSH list 1 2");
        client.ask("SADD set a b");
        client.ask("ZADD zset 1 a 2 b");
        client.ask(create);
        for (int i = 0; i < CALLS; i++) {
            client.ask(write.replace("#", Integer.toString(i)));
        }
        return Integer.parseInt(client.ask("OBJECT FREQ k").substring(1));
    }
}
