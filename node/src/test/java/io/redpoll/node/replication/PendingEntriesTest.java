package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class PendingEntriesTest {
    @Test
    void replicaHasThePendingEntriesThatWereDeletedFromTheStream() throws IOException {
        try (var master = TestServers.start();
                var replica = TestServers.start();
                var writer = new RespClient(master.port());
                var reader = new RespClient(replica.port())) {
            writer.ask("XADD s 1 f v");
            writer.ask("XGROUP CREATE s g 0");
            writer.ask("XREADGROUP GROUP g c STREAMS s >");
            writer.ask("XDEL s 1");

            reader.ask("REPLICAOF 127.0.0.1 " + master.port());
            Await.infoContains(reader, "replication", "master_link_status:up");
            assertEquals("[]", writer.ask("XCLAIM s g c 0 2 RETRYCOUNT 1 FORCE FORCE"), "only for snapshots");
            writer.ask("SET last 1");
            Await.until("all writes have arrived", () -> reader.ask("GET last").equals("$1"));

            assertEquals("[:1, $1-0, $1-0, [[$c, $1]]]", reader.ask("XPENDING s g"));
        }
    }
}
