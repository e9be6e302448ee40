package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static io.redpoll.sentinel.Deployment.monitoring;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sentinels without `sentinel peers` form one group, whatever their number and their quorum.
@Tag("slow")
class GroupFormationTest {
    private Deployment all;

    @BeforeEach
    void create(@TempDir Path directory) {
        all = new Deployment(directory);
    }

    @AfterEach
    void stop() {
        all.close();
    }

    @Test
    @Needs(TIME)
    void threeSentinelsWithQuorumThreeAndNoPasswordFailOver() throws Exception {
        int master = all.node("");
        int replica = all.replicaOf(master, "");
        var clients = new ArrayList<RespClient>();
        for (int i = 0; i < 3; i++) {
            clients.add(new RespClient(all.sentinels(1, monitoring(master, 3)).getFirst()));
        }

        var address = "[$127.0.0.1, $" + master + "]";
        Await.until("the groups have merged", () -> {
            boolean isMerged = true;
            for (var client : clients) {
                assertEquals(address, client.ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"), "at every moment");
                isMerged &= client.ask("INFO sentinel").contains("slaves=1,sentinels=3");
            }
            return isMerged;
        });
        for (var client : clients) {
            client.close();
        }
        all.awaitEach("SENTINEL CKQUORUM mymaster", "+OK 3 usable");
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");

        all.stopNode(master);
        all.awaitMaster(replica);
    }

    @Test
    @Rotates
    void fiveSentinelsWithQuorumOneMergeAndShrinkToOne() throws Exception {
        int master = all.node("");
        int replica = all.replicaOf(master, "");
        var ports = all.sentinels(5, monitoring(master, 1));
        all.awaitOneGroup();

        all.stop(ports.subList(3, 5));
        all.sendToEach("SENTINEL RESET *", ":1");
        all.awaitOneGroup();

        all.stop(ports.subList(1, 3));
        all.awaitEach("SENTINEL CKQUORUM mymaster", "to reach the majority");
        all.sendToEach("SENTINEL RESET *", ":1");
        all.awaitOneGroup();
        all.awaitEach("SENTINEL CKQUORUM mymaster", "+OK 1 usable");
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");

        all.stopNode(master);
        all.awaitMaster(replica);
    }

    @Test
    @Rotates
    void sentinelsConfiguredOneByOneFormOneGroup() throws Exception {
        int master = all.node(" --requirepass secret");
        all.replicaOf(master, " --requirepass secret --masterauth secret");
        int placeholder = Ports.take();
        var ports = all.sentinels(3, monitoring(placeholder, 2));
        all.sendToEach("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", "[$127.0.0.1, $" + placeholder + "]");
        var monitor = "SENTINEL MONITOR mymaster 127.0.0.1 " + master + " 2";
        var commands = List.of("SENTINEL REMOVE mymaster", monitor, "SENTINEL SET mymaster auth-pass secret");

        // The first time, there are three groups; the second time, there is one.
        for (int round = 0; round < 2; round++) {
            for (int port : ports) {
                for (var command : commands) {
                    assertEquals("+OK", ask(port, command), command);
                }
            }
            all.awaitEach("INFO sentinel", master + ",slaves=1,sentinels=3");
        }

        all.sendToEach("SENTINEL REMOVE mymaster", "+OK");
        all.sendToEach("SENTINEL REMOVE mymaster", "-ERR No such master with that name");
        all.sendToEach(monitor, "+OK");
        all.sendToEach(monitor, "-ERR Duplicate master name");
        all.sendToEach("SENTINEL SET mymaster auth-pass secret", "+OK");
        all.sendToEach("SENTINEL RESET *", ":1");
        all.awaitEach("INFO sentinel", master + ",slaves=1,sentinels=3");
        all.awaitOneGroup();
    }

    @Test
    @Needs(TIME)
    void knownSentinelsMergeTheirMastersWhileTheMasterIsDown() throws Exception {
        var common = monitoring(Ports.take(), 2);
        int first = Ports.take();
        int second = Ports.take();
        var knowing = " --sentinel known-sentinel mymaster 127.0.0.1 ";
        all.sentinel(first, "first", common + knowing + second + " --sentinel monitor a 127.0.0.1 1 1");
        all.sentinel(second, "second", common + knowing + first + " --sentinel monitor b 127.0.0.1 2 1");

        all.awaitOneGroup();
        all.awaitEach("ROLE", "[$a, $b, $mymaster]");
    }

    @Test
    @Rotates
    void forgedHelloMessagesDoNotKeepAGroupFromForming() throws Exception {
        int master = all.node("");
        all.sentinels(1, monitoring(master, 2));
        await(master, "PUBSUB NUMSUB __sentinel__:hello", ":1");
        var id = "f".repeat(40);

        try (var forger = new RespClient(master)) {
            for (int i = 0; i < 200; i++) {
                var name = i % 20 == 0 ? "x".repeat(900_000) : "mymaster";
                var port = i % 2 == 0 ? master : 1 + i;
                forger.ask("PUBLISH __sentinel__:hello 127.0.0.1,%d,%s,0,%s,127.0.0.1,%d,0,%s_%d"
                        .formatted(port, id, name, master, id, i));
            }
        }
        all.sentinels(1, monitoring(master, 2));

        all.awaitOneGroup();
    }
}
