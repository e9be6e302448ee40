package io.redpoll.chaos.container;

import static io.redpoll.testing.Need.DOCKER;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/// The files of `deploy/compose`, started as a user would start them, but on a free port.
@Needs(DOCKER)
class ComposeTest {
    private static final String PROJECT = "redpoll-test";
    private static final int STARTS =
            Integer.getInteger("compose.starts", Tier.current().pick(0, 1, 20));
    private static final Path FILES = Programs.home().resolve("deploy/compose");

    /// A password with characters that are special in a command line and in a configuration file.
    private static final String PASSWORD = "a \"secret\" & more";

    private static final String LOGIN = "AUTH \"a \\\"secret\\\" & more\"";

    /// A key in slot 5061.
    private static final String OF_FIRST_NODE = "bar";

    private final int port = Ports.take();
    private final List<String> compose = new ArrayList<>();

    @TempDir
    Path directory;

    /// Logs are deleted together with the containers, so they are printed after a failure.
    @RegisterExtension
    final AfterTestExecutionCallback logs = test -> test.getExecutionException()
            .ifPresent(failure -> failure.addSuppressed(new AssertionError(compose("logs", "--tail", "100"))));

    @AfterEach
    void composeDown() {
        compose("down", "--volumes", "--timeout", "1");
    }

    @Test
    @Rotates
    void aNodeKeepsItsDataWhenItIsStopped() throws Exception {
        use("single.yaml");
        up();
        try (var client = new RespClient(port)) {
            assertEquals("+OK", client.ask("SET greeting hello"));
        }
        compose("stop");
        up();
        try (var client = new RespClient(port)) {
            assertEquals("$hello", client.ask("GET greeting"));
        }
    }

    @Test
    @Rotates
    void aNodeForProductionKeepsItsDataWhenItIsKilled() throws Exception {
        use("production.yaml");
        up();
        try (var client = new RespClient(port)) {
            assertEquals("+OK", client.ask(LOGIN));
            assertEquals("+OK", client.ask("SET greeting hello"));
            assertEquals("[:1, :0]", client.ask("WAITAOF 1 0 10000"));
        }
        compose("kill", "redis");
        up();
        try (var client = new RespClient(port)) {
            assertEquals("+OK", client.ask(LOGIN));
            assertEquals("$hello", client.ask("GET greeting"));
        }
    }

    @Test
    @Rotates
    void replicaIsPromotedWhenTheMasterIsKilled() throws Exception {
        int replicaPort = Ports.take();
        var replica = """
                environment: {REDPOLL_CONF_PORT: %1$d},
                ports: !override ['127.0.0.1:%1$d:%1$d']
                """.formatted(replicaPort);
        var master = "ports: !reset []";
        use("sentinel.yaml", Map.of("redis-master", master, "redis-replica", replica, "sentinel-1", published(26379)));
        compose("up", "--detach");
        // A replica that no sentinel knows yet could not be promoted.
        awaitSentinel("SENTINEL replicas mymaster", reply -> reply.contains("redis-replica"));
        compose("exec", "redis-master", "redis-cli", "--no-auth-warning", "-a", PASSWORD, "set", "greeting", "hello");
        compose("exec", "redis-master", "redis-cli", "--no-auth-warning", "-a", PASSWORD, "wait", "1", "10000");
        compose("kill", "redis-master");
        awaitSentinel("SENTINEL get-master-addr-by-name mymaster", ("[$redis-replica, $" + replicaPort + "]")::equals);
        try (var client = new RespClient(replicaPort)) {
            assertEquals("+OK", client.ask(LOGIN));
            assertEquals("$hello", client.ask("GET greeting"));
        }
    }

    @Test
    @Rotates
    void clusterFormsItselfAndKeepsDataAfterAllContainersAreKilled() throws Exception {
        int firstPort = useCluster();
        up();
        try (var client = RedisClusterClient.create(new HostAndPort("127.0.0.1", firstPort))) {
            for (int i = 0; i < 100; i++) { // keys on all nodes
                assertEquals("OK", client.set("key:" + i, "from outside of the containers"));
            }
        }
        assertEquals("from outside of the containers", onFirstNode("get", "key:99"));
        assertEquals("OK", onFirstNode("set", OF_FIRST_NODE, "hello"));
        assertEquals("1\n1", onFirstNode("waitaof", "1", "1", "10000"));
        compose("kill");
        up();
        assertEquals("hello", onFirstNode("get", OF_FIRST_NODE));
    }

    /// Uses the Prometheus that is installed on this machine, because CI has no access to a registry.
    @Test
    @Rotates
    void prometheusReadsTheMetricsOfTheContainers() throws Exception {
        var program = Programs.find("prometheus");
        use(List.of("single.yaml", "monitoring.yaml"), Map.of("redis", "ports: !reset []", "prometheus", """
                image: %s,
                entrypoint: /programs/prometheus,
                volumes: ['%s:/programs/prometheus:ro'],
                ports: !override ['127.0.0.1:%d:9090']
                """.formatted(
                        Docker.image(), program, port)));
        compose("up", "--detach", "redis", "prometheus");
        var query = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/query?query=redis_up"));
        try (var client = HttpClient.newHttpClient()) {
            Await.untilNothingMissing(Duration.ofMinutes(2), () -> {
                try {
                    var found =
                            client.send(query.build(), BodyHandlers.ofString()).body();
                    return found.contains("\"instance\":\"redis\"") ? null : found;
                } catch (IOException notYet) {
                    return notYet.toString();
                }
            });
        }
    }

    /// The file does not determine the order in which containers start.
    @Test
    @Rotates
    void oneClusterIsCreatedRegardlessOfContainerStartOrder() throws Exception {
        useCluster();
        var services = new ArrayList<>(compose("config", "--services").lines().toList());
        for (int i = 0; i < STARTS; i++) {
            compose("create");
            Collections.shuffle(services);
            long beganNs = System.nanoTime();
            for (var service : services) {
                Docker.output("start", PROJECT + "-" + service + "-1");
            }
            Await.untilNothingMissing(Duration.ofMinutes(2), ComposeTest::missingForCluster);
            System.out.printf("one cluster after %d ms: %s%n", (System.nanoTime() - beganNs) / 1_000_000, services);
            long created = compose("logs")
                    .lines()
                    .filter(line -> line.contains("Created a cluster"))
                    .count();
            assertEquals(1, created);
            composeDown();
        }
    }

    /// All nodes must know the same number of other nodes, and be ready to serve clients.
    private static @Nullable String missingForCluster() {
        var info = Docker.output("exec", PROJECT + "-node-0-1", "sh", "-c", """
                for i in 0 1 2 3 4 5; do redis-cli -h node-$i cluster info; done; true""");
        boolean isComplete = Stream.of("cluster_state:ok", "cluster_known_nodes:6", "cluster_size:3")
                .allMatch(line -> info.lines().filter(line::equals).count() == 6);
        return isComplete ? null : info;
    }

    /// The output of redis-cli, which follows redirects.
    private String onFirstNode(String... command) {
        var words = new ArrayList<>(List.of("exec", "node-0", "redis-cli", "-c"));
        words.addAll(List.of(command));
        return compose(words.toArray(String[]::new));
    }

    private void awaitSentinel(String question, Predicate<String> isExpected) {
        Await.untilNothingMissing(Duration.ofMinutes(2), () -> {
            try (var client = new RespClient(port)) {
                var reply = client.ask(question);
                return isExpected.test(reply) ? null : reply;
            }
        });
    }

    /// Selects the Compose file for the other methods, with the image under test.
    private void use(String file) throws Exception {
        use(file, Map.of("redis", published(6379)));
    }

    /// The YAML that publishes a port of a service on a free port of this machine.
    private String published(int servicePort) {
        return "ports: !override ['127.0.0.1:%d:%d']".formatted(port, servicePort);
    }

    /// Selects `cluster.yaml` for the other methods, with six consecutive free ports.
    ///
    /// @return the first port
    private int useCluster() throws Exception {
        int firstPort = Ports.take(6);
        var changes = new HashMap<String, String>();
        for (int i = 0; i < 6; i++) {
            changes.put("node-" + i, """
                    ports: !override ['127.0.0.1:%1$d:%2$d'],
                    environment: {REDPOLL_CONF_CLUSTER_ANNOUNCE_CLIENT_PORT: %1$d}
                    """.formatted(firstPort + i, 7000 + i));
        }
        use("cluster.yaml", changes);
        return firstPort;
    }

    private void use(String file, Map<String, String> changes) throws Exception {
        use(List.of(file), changes);
    }

    /// @param changes settings to override, as YAML, by the name of the service
    private void use(List<String> files, Map<String, String> changes) throws Exception {
        var environment = Files.writeString(directory.resolve("env"), """
                REDPOLL_IMAGE=%s
                REDIS_PASSWORD='%s'
                """.formatted(Docker.image(), PASSWORD));
        var services = changes.entrySet().stream()
                .map(change -> "  " + change.getKey() + ": {" + change.getValue() + "}\n")
                .collect(joining());
        var changed = Files.writeString(directory.resolve("changes.yaml"), "services:\n" + services);
        compose.addAll(List.of("compose", "--project-name", PROJECT, "--env-file", environment.toString()));
        for (var file : files) {
            compose.addAll(List.of("--file", FILES.resolve(file).toString()));
        }
        compose.addAll(List.of("--file", changed.toString()));
    }

    private void up() {
        compose("up", "--detach", "--wait", "--wait-timeout", "120");
    }

    private String compose(String... words) {
        var all = new ArrayList<>(compose);
        all.addAll(List.of(words));
        return Docker.output(all.toArray(String[]::new));
    }
}
