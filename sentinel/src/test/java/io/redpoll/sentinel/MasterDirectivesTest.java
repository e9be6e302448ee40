package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static io.redpoll.sentinel.Deployment.monitoring;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The directives that help a sentinel to reach real nodes.
@Tag("slow")
class MasterDirectivesTest {
    @TempDir
    Path directory;

    @Test
    @Needs(TIME)
    void knownReplicaReplacesMasterThatIsDownAtTheStart() throws Exception {
        try (var all = new Deployment(directory)) {
            int master = all.node("");
            int replica = all.replicaOf(master, "");
            assertEquals("+OK", ask(master, "SET key value"));
            await(replica, "GET key", "$value");
            all.stopNode(master);

            all.sentinels(
                    1,
                    monitoring(master, 1) + " --sentinel down-after-milliseconds mymaster 500"
                            + " --sentinel known-replica mymaster 127.0.0.1 " + replica);
            all.awaitMaster(replica);
            await(replica, "INCR writes", ":");
            assertEquals("$value", ask(replica, "GET key"));
        }
    }

    @Test
    void renamedCommandsAreSentUnderTheirNewNames() throws Exception {
        try (var all = new Deployment(directory)) {
            var renamed = " --rename-command INFO facts --rename-command SUBSCRIBE listen";
            int master = all.node(renamed);
            all.replicaOf(master, renamed);
            int sentinel = all.sentinels(1, monitoring(master, 1) + " --sentinel rename-command mymaster info facts")
                    .getFirst();
            await(sentinel, "INFO sentinel", "slaves=1");

            assertEquals("+OK", ask(sentinel, "SENTINEL SET mymaster rename-command SUBSCRIBE listen"));
            await(master, "PUBSUB NUMSUB __sentinel__:hello", ", :1]");
        }
    }

    @Test
    void allNamesOfAMasterShareOneSubscription() throws Exception {
        try (var all = new Deployment(directory)) {
            int master = all.node("");
            try (var subscriber = new RespClient(master)) {
                subscriber.ask("PSUBSCRIBE __sentinel__:*");
                all.sentinels(1, monitoring(master, 1) + " --sentinel monitor other 127.0.0.1 " + master + " 1");
                for (var name : List.of("mymaster", "other", "mymaster", "other")) {
                    Await.until("a hello names " + name, () -> subscriber.read().contains("," + name + ","));
                }
            }
            await(master, "PUBSUB NUMSUB __sentinel__:hello", ", :1]");
        }
    }
}
