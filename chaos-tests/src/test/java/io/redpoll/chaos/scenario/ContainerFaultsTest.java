package io.redpoll.chaos.scenario;

import static io.redpoll.testing.Need.DOCKER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.MasterWatch;
import io.redpoll.chaos.container.ContainerCluster;
import io.redpoll.chaos.history.AppendChecker;
import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Faults of containers other than a power failure: new addresses, updates, pauses, a lost network.
@Needs(DOCKER)
@Rotates
class ContainerFaultsTest {
    private static final int WRITERS = 4;
    private static final int WRITES = 300;
    private static final Duration RECOVERY = Duration.ofMinutes(2);

    private static ContainerCluster cluster;

    private final AppendHistory history = new AppendHistory();

    @BeforeAll
    static void start() {
        cluster = new ContainerCluster();
        cluster.start();
    }

    @AfterAll
    static void end() {
        cluster.close();
    }

    @BeforeEach
    void awaitHealthyCluster() {
        cluster.awaitHealth(RECOVERY);
    }

    @Test
    void clusterSurvivesNewAddressesOfAllContainers() throws Exception {
        try (var writers = new AppendingWriters(cluster.nodes().getFirst(), WRITERS, history)) {
            writers.awaitWrites(WRITES, "before the stop");
            writers.stop();
            var before = addresses();
            cluster.restartElsewhere();
            long startedNs = System.nanoTime();
            cluster.awaitHealth(RECOVERY);
            System.out.printf("healthy at other addresses after %d ms%n", (System.nanoTime() - startedNs) / 1_000_000);
            var after = addresses();
            before.forEach((node, address) -> assertNotEquals(address, after.get(node), node.toString()));
            assertEquals(
                    List.of(),
                    AppendChecker.check(history, writers.found(), append -> false)
                            .violations());
        }
    }

    private static Map<ClusterServer, String> addresses() {
        var addresses = new HashMap<ClusterServer, String>();
        cluster.nodes().forEach(node -> addresses.put(node, cluster.address(node)));
        cluster.sentinels().forEach(sentinel -> addresses.put(sentinel, cluster.address(sentinel)));
        return addresses;
    }

    /// Like an update by Kubernetes: one container after the other, as soon as the previous one is ready.
    @Test
    void clientsSeeNoErrorWhenAllNodesAreRestartedInTurn() throws Exception {
        try (var clients = new PlainClients(cluster.nodes().getFirst(), WRITERS, history)) {
            for (var node : cluster.nodes()) {
                clients.awaitWrites(WRITES);
                assertEquals(0, cluster.terminate(node, RECOVERY), () -> cluster.log(node));
                cluster.restart(node);
                Await.until(node + " is ready", RECOVERY, () -> isReady(node));
            }
            clients.awaitWrites(WRITES);
            assertEquals(List.of(), clients.stop());
            assertEquals(
                    List.of(),
                    AppendChecker.check(history, clients.found(), append -> false)
                            .violations());
        }
    }

    private static boolean isReady(ClusterServer node) throws IOException {
        var connection = (HttpURLConnection) URI.create("http://" + node.host() + ":9121/health/ready")
                .toURL()
                .openConnection();
        connection.setConnectTimeout(1000);
        connection.setReadTimeout(1000);
        return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
    }

    @Test
    void aPausedMasterIsReplaced() throws Exception {
        replaceMaster(cluster::pause, cluster::resume);
    }

    @Test
    void aDisconnectedMasterIsReplaced() throws Exception {
        replaceMaster(cluster::disconnect, cluster::reconnect);
    }

    private void replaceMaster(Consumer<ClusterServer> fault, Consumer<ClusterServer> repair) throws Exception {
        var master = cluster.masterOf(0);
        try (var watch = new MasterWatch(cluster.nodes());
                var writers = new AppendingWriters(cluster.replicasOf(master).getFirst(), WRITERS, history)) {
            writers.awaitWrites(WRITES, "before the fault");
            fault.accept(master);
            Await.until(
                    master + " is replaced",
                    RECOVERY,
                    () -> !cluster.masterOf(0).equals(master));
            writers.awaitWrites(WRITES, "without " + master);
            repair.accept(master);
            cluster.awaitHealth(RECOVERY);
            writers.awaitWrites(WRITES, "afterwards");
            writers.stop();
            assertEquals(
                    List.of(), AppendChecker.check(history, writers.found()).violations());
            assertEquals(Map.of(), watch.seen().split());
        }
    }
}
