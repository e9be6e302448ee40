package io.redpoll.node.family;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A write has the same result on a replica whose settings and encodings differ from those of the master.
class ReplicatedResultsTest {
    private static final String DATA = """
            ZADD z 1 a 2 b 3 c
            XADD s 1 f v
            XADD s 9 f v
            XDEL s 9
            XSETID s 9 MAXDELETEDID 0-1
            XSETID s 1
            XADD s 2 f v
            """;

    @ParameterizedTest
    @CsvSource({
        "zset-max-listpack-entries 0, ZRANGESTORE d z - [c BYLEX, ZRANGE d 0 -1",
        "zset-max-listpack-entries 0, ZRANGESTORE z z [b [c BYLEX, ZRANGE z 0 -1",
        "zset-max-listpack-entries 0, ZREMRANGEBYLEX z [c +, ZRANGE z 0 -1",
        "stream-node-max-entries 2, XTRIM s MINID 5, XLEN s",
        "stream-idmp-maxsize 1, XADD s IDMP p i * f v, XINFO STREAM s",
        "stream-idmp-maxsize 1, XCFGSET s IDMP-DURATION 5, XINFO STREAM s"
    })
    void replicaHasTheSameResults(String setting, String write, String read) throws IOException {
        try (var master = TestServers.start();
                var replica = TestServers.start();
                var writer = new RespClient(master.port());
                var reader = new RespClient(replica.port())) {
            assertEquals("+OK", writer.ask("CONFIG SET " + setting));
            for (var command : DATA.lines().toList()) {
                writer.ask(command);
            }
            reader.ask("REPLICAOF 127.0.0.1 " + master.port());
            Await.infoContains(reader, "replication", "master_link_status:up");

            writer.ask(write);

            assertEquals(":1", writer.ask("WAIT 1 30000"));
            assertEquals(writer.ask(read), reader.ask(read));
        }
    }
}
