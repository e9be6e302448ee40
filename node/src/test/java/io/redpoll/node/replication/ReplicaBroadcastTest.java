package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ReplicaBroadcastTest {
    @Test
    void subscriberOnAReplicaGetsMessagesOfItsMaster() throws IOException {
        try (var master = TestServers.start();
                var replica = TestServers.start("--replicaof", "127.0.0.1", "" + master.port());
                var publisher = new RespClient(master.port());
                var listener = new RespClient(replica.port());
                var other = new RespClient(replica.port())) {
            Await.infoContains(publisher, "replication", "state=online");
            assertEquals("[$subscribe, $news, :1]", listener.ask("SUBSCRIBE news"));
            assertEquals(":0", publisher.ask("PUBLISH news first"));
            assertEquals("[$message, $news, $first]", listener.read());
            assertEquals(":1", other.ask("PUBLISH news second"));
            assertEquals("[$message, $news, $second]", listener.read());
        }
    }

    @Test
    void subscriberOnAChainedReplicaGetsMessagesOfTheMaster() throws IOException {
        try (var master = TestServers.start();
                var middle = TestServers.start("--replicaof", "127.0.0.1", "" + master.port());
                var bottom = TestServers.start("--replicaof", "127.0.0.1", "" + middle.port());
                var publisher = new RespClient(master.port());
                var between = new RespClient(middle.port());
                var listener = new RespClient(bottom.port())) {
            Await.infoContains(between, "replication", "state=online");
            assertEquals("[$subscribe, $news, :1]", listener.ask("SUBSCRIBE news"));
            assertEquals(":0", publisher.ask("PUBLISH news first"));
            assertEquals("[$message, $news, $first]", listener.read());
        }
    }
}
