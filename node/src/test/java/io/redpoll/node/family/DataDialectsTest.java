package io.redpoll.node.family;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The commands of strings, keys, hashes and geo in each dialect. The expected values are those of Redis 8.8 and
/// Valkey 9.1.
class DataDialectsTest {
    private static final Map<String, Node> NODES_BY_DIALECT = new HashMap<>();

    @AfterAll
    static void stopNodes() {
        NODES_BY_DIALECT.values().forEach(Node::close);
        NODES_BY_DIALECT.clear();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            redis  | GETEX missing EX 0                               | $nil
            valkey | GETEX missing EX 0                               | -ERR invalid expire time in 'getex' command
            redis  | BITCOUNT s 0                                     | -ERR syntax error
            valkey | BITCOUNT s 0                                     | :3
            redis  | MSETEX 0 k v                                     | -ERR invalid numkeys value
            valkey | MSETEX 0 k v                                     | -ERR invalid numkeys value or out of range
            redis  | MSETEX 2 k v                                     | -ERR wrong number of key-value pairs
            valkey | MSETEX 2 k v                                     | -ERR syntax error
            common | SET s 2 EX 10 EX 20                              | +OK
            common | SETRANGE h 9223372036854775807 a                 | -WRONGTYPE Operation against a key holding the wrong kind of value
            common | INCRBYFLOAT s 1 ; OBJECT ENCODING s              | $embstr
            common | INCRBYFLOAT s 1 ; INCR s ; OBJECT ENCODING s     | $int
            common | INCRBYFLOAT s 1 ; COPY s t ; DEL s ; GET t       | $2
            common | SETBIT s 7 1 ; OBJECT ENCODING s                 | $raw
            common | HINCRBYFLOAT h a inf                             | -ERR value is NaN or Infinity
            redis  | HEXPIRE h 10 FIELDS 1 a NX                       | [:1]
            valkey | HEXPIRE h 10 FIELDS 1 a NX                       | -ERR numfields should be greater than 0 and match the provided number of fields
            redis  | HGETEX h FIELDS 1 a PERSIST                      | [$1]
            valkey | HGETEX h FIELDS 1 a PERSIST                      | -ERR numfields should be greater than 0 and match the provided number of fields
            redis  | HSETEX h FIELDS 1 a 1 FNX                        | :0
            valkey | HSETEX h FIELDS 1 a 1 FNX                        | -ERR numfields should be greater than 0 and match the provided number of fields
            valkey | HEXPIRE h 10 NX GT FIELDS 1 a                    | -ERR NX and XX, GT or LT options at the same time are not compatible
            valkey | HGETEX h EX 1 PX 1 FIELDS 1 a                    | -ERR syntax error
            redis  | HGETEX s FIELDS 2 a                              | -WRONGTYPE Operation against a key holding the wrong kind of value
            valkey | HGETEX s FIELDS 2 a                              | -ERR numfields should be greater than 0 and match the provided number of fields
            redis  | HPEXPIREAT h 4000000000100 FIELDS 1 a ; HEXPIRETIME h FIELDS 1 a | [:4000000001]
            valkey | HPEXPIREAT h 4000000000100 FIELDS 1 a ; HEXPIRETIME h FIELDS 1 a | [:4000000000]
            redis  | HEXPIRE h 10 FIELDS 1 a ; OBJECT ENCODING h      | $listpackex
            valkey | HEXPIRE h 10 FIELDS 1 a ; OBJECT ENCODING h      | $hashtable
            redis  | SETEX k 100 xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx ; OBJECT ENCODING k | $raw
            valkey | SETEX k 100 xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx ; OBJECT ENCODING k | $embstr
            redis  | GEOPOS g a                                       | [[$0.9999999403953552, $0.9999994591429768]]
            valkey | GEOPOS g a                                       | [[$0.99999994039535522, $0.99999945914297683]]
            redis  | GEOSEARCH g FROMMEMBER b BYRADIUS 1 m            | -ERR could not decode requested zset member
            valkey | GEOSEARCH g FROMMEMBER b BYRADIUS 1 m            | -ERR member b does not exist
            """)
    void lastCommandHasTheReplyOfTheServer(String dialect, String commands, String expectedReply) throws IOException {
        try (var client = connectWithKeys(dialect)) {
            var reply = "";
            for (var command : commands.split(" ; ", -1)) {
                reply = client.ask(command);
            }
            assertEquals(expectedReply, reply);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            redis  | EXPIRE s -1                  | del                                            | 0 | 0
            valkey | EXPIRE s -1                  | expired                                        | 1 | 0
            redis  | SET s 2 EXAT 1               | del                                            | 1 | 0
            valkey | SET s 2 EXAT 1               | expired                                        | 1 | 0
            redis  | GETEX s PXAT 1               | del                                            | 0 | 0
            valkey | GETEX s PXAT 1               | expired                                        | 1 | 0
            redis  | MSETEX 1 k v EX 100          | expire set                                     | 0 | 0
            valkey | MSETEX 1 k v EX 100          | set expire                                     | 0 | 0
            redis  | HEXPIRE h 0 FIELDS 2 a b     | hdel del                                       | 0 | 2
            valkey | HEXPIRE h 0 FIELDS 2 a b     | hexpired del                                   | 0 | 2
            redis  | HGETEX h EXAT 1 FIELDS 1 a   | hdel                                           | 0 | 1
            valkey | HGETEX h EXAT 1 FIELDS 1 a   | hexpired                                       | 0 | 1
            redis  | HSETEX h EXAT 1 FIELDS 1 a 2 | hset hdel                                      | 0 | 1
            valkey | HSETEX h EXAT 1 FIELDS 1 a 2 | hset hexpire hexpired                          | 0 | 1
            redis  | RENAME s h                   | rename_from rename_to overwritten type_changed | 0 | 0
            redis  | COPY s h REPLACE             | copy_to overwritten type_changed               | 0 | 0
            redis  | INCRBYFLOAT s 1              | incrbyfloat                                    | 0 | 0
            redis  | GETDEL missing               | keymiss                                        | 0 | 0
            valkey | GETDEL missing               | keymiss                                        | 0 | 0
            redis  | SUNIONSTORE t missing        | keymiss                                        | 0 | 0
            redis  | SORT_RO missing              | keymiss                                        | 0 | 0
            """)
    void commandHasTheEventsAndCountersOfTheServer(
            String dialect, String command, String events, int expiredKeyCount, int expiredFieldCount)
            throws IOException {
        try (var client = connectWithKeys(dialect);
                var subscriber = new RespClient(node(dialect).port())) {
            client.ask("CONFIG SET notify-keyspace-events " + (dialect.equals("valkey") ? "KAm" : "KAmoc"));
            client.ask("CONFIG RESETSTAT");
            subscriber.ask("PSUBSCRIBE *");
            client.ask(command);
            client.ask("PUBLISH channel end");
            for (var event : (events + " end").split(" ", -1)) {
                var message = subscriber.read();
                assertTrue(message.endsWith(", $" + event + "]"), () -> "expected " + event + ", but got " + message);
            }
            var statistics = client.ask("INFO stats");
            assertEquals(expiredKeyCount, counter(statistics, "expired_keys"));
            assertEquals(expiredFieldCount, counter(statistics, "expired_(?:subkeys|fields)"));
        }
    }

    private static int counter(String statistics, String namePattern) {
        var matcher = Pattern.compile(namePattern + ":(\\d+)").matcher(statistics);
        assertTrue(matcher.find(), statistics);
        return Integer.parseInt(matcher.group(1));
    }

    private static Node node(String dialect) {
        return NODES_BY_DIALECT.computeIfAbsent(dialect, _ -> TestServers.start("--dialect", dialect));
    }

    private static RespClient connectWithKeys(String dialect) throws IOException {
        var client = new RespClient(node(dialect).port());
        client.ask("FLUSHALL");
        client.ask("SET s 1");
        client.ask("HSET h a 1 b 2");
        client.ask("GEOADD g 1 1 a");
        return client;
    }
}
