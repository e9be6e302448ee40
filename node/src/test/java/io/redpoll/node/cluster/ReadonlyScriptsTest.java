package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Scripts on a replica in a cluster. The replies are those of Redis 8.8 and Valkey 9.1.
class ReadonlyScriptsTest {
    private static final String MOVED = "-MOVED 3300 127.0.0.1:1";

    @ParameterizedTest
    @CsvSource({"redis, -READONLY You can't write", "valkey, -ERR Attempted to access a non local key"})
    void flagsOfAScriptDecideWhetherAReplicaRunsIt(String dialect, String writeError) throws IOException {
        int port = Ports.take(1);
        try (var control = new FakeControl(port);
                var node = TestServers.start(
                        "--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + port, "--dialect", dialect);
                var client = new RespClient(node.port())) {
            makeReplica(control, client);
            assertEquals(MOVED, client.ask(eval("")));

            assertEquals("+OK", client.ask("READONLY"));
            assertEquals(":0", client.ask(eval("")));
            assertEquals(":0", client.ask(eval("#!lua flags=no-writes\\n")));
            assertEquals(MOVED, client.ask(eval("#!lua\\n")));
            assertTrue(client.ask("EVALSHA " + "f".repeat(40) + " 1 b").startsWith("-NOSCRIPT"));
            assertEquals("-ERR Function not found", client.ask("FCALL missing 1 b"));
            var reply = client.ask("EVAL \"return redis.call('set', KEYS[1], 1)\" 1 b");
            assertTrue(reply.startsWith(writeError), reply);

            assertEquals("+OK", client.ask("WATCH b"));
            assertEquals("+OK", client.ask("MULTI"));
            assertEquals("+QUEUED", client.ask(eval("")));
            assertEquals("[:0]", client.ask("EXEC"));
            assertEquals("+OK", client.ask("MULTI"));
            assertEquals(MOVED, client.ask(eval("#!lua\\n")));
        }
    }

    private static String eval(String firstLine) {
        return "EVAL \"" + firstLine + "return redis.call('exists', KEYS[1])\" 1 b";
    }

    private static void makeReplica(FakeControl control, RespClient client) throws IOException {
        Await.until("the node is announced", () -> !control.announced().isEmpty());
        var master = NodeEntry.newBuilder()
                .setId("1".repeat(40))
                .setHost("127.0.0.1")
                .setPort(1)
                .setPeerPort(1);
        control.send(ClusterMap.newBuilder()
                .setVersion(1)
                .addNodes(master)
                .addAllNodes(control.announced().values())
                .addShards(ShardEntry.newBuilder()
                        .setId("2".repeat(40))
                        .setMaster(master.getId())
                        .addReplicas(client.ask("CLUSTER MYID").substring(1))
                        .setEpoch(1)
                        .addSlots(SlotRanges.range(0, 16_383)))
                .build());
        Await.until("it redirects", () -> client.ask("GET b").equals(MOVED));
    }
}
