package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/// The dashboard and the alerts in `deploy/monitoring`: real nodes and a real sentinel have every metric that they use.
@ExtendWith(ServersOfATest.class)
@Needs({PROCESS, OTHER_PROGRAMS})
class MonitoringTest {
    private static final Path MONITORING = Programs.home().resolve("deploy/monitoring");
    private static final Path COMPOSE = Programs.home().resolve("deploy/compose");
    private static final Duration LIMIT = Duration.ofMinutes(1);

    /// Metrics of other programs, such as Kubernetes, have other prefixes.
    private static final Pattern METRIC = Pattern.compile("\\b(?:redis|redpoll|jvm)_[a-z0-9_]+");

    private static final Pattern EXPRESSION = Pattern.compile("\"expr\": \"((?:[^\"\\\\]|\\\\.)*)\"");

    /// The metrics that Grafana's dashboard 763, which is made for redis_exporter, uses.
    private static final List<String> DASHBOARD_763 = List.of(
            "redis_blocked_clients",
            "redis_commands_duration_seconds_total",
            "redis_commands_total",
            "redis_connected_clients",
            "redis_db_keys",
            "redis_db_keys_expiring",
            "redis_evicted_keys_total",
            "redis_expired_keys_total",
            "redis_keyspace_hits_total",
            "redis_keyspace_misses_total",
            "redis_memory_max_bytes",
            "redis_memory_used_bytes",
            "redis_net_input_bytes_total",
            "redis_net_output_bytes_total",
            "redis_up",
            "redis_uptime_in_seconds");

    @Test
    @Rotates
    void everyMetricOfTheDashboardAndOfTheAlertsExists(LocalServers servers) throws Exception {
        var used = new TreeSet<>(DASHBOARD_763);
        for (var file : List.of("dashboard.json", "alerts.yaml")) {
            used.addAll(metrics(Files.readString(MONITORING.resolve(file))));
        }
        assertTrue(used.size() > 40, used.toString());

        int firstPort = Ports.take(4);
        var master = servers.startNode("--appendonly", "yes", "--metrics-port", "" + firstPort);
        servers.startNode("--replicaof", "127.0.0.1 " + master.port(), "--metrics-port", "" + (firstPort + 1));
        servers.startNode("--cluster-enabled", "yes", "--metrics-port", "" + (firstPort + 2));
        startSentinel(servers, master, firstPort + 3);
        try (var client = new RespClient(master.port())) {
            client.ask("SET k v");
            client.ask("LPUSH k v");
        }
        Await.untilNothingMissing(LIMIT, () -> {
            var missing = new TreeSet<>(used);
            for (int port = firstPort; port < firstPort + 4; port++) {
                missing.removeAll(offered(port));
            }
            return missing.isEmpty() ? null : "no process offers " + missing;
        });
    }

    private static void startSentinel(LocalServers servers, ClusterServer master, int metricsPort) throws IOException {
        var sentinel = servers.member(ClusterServer.Kind.SENTINEL);
        servers.add(
                sentinel,
                List.of(
                        Programs.sentinel(),
                        "--port",
                        "" + sentinel.port(),
                        "--dir",
                        servers.home(sentinel).toString(),
                        "--metrics-port",
                        "" + metricsPort,
                        "--sentinel",
                        "monitor",
                        "mymaster",
                        master.host(),
                        "" + master.port(),
                        "1"));
        servers.server(sentinel).startAndAwait(LocalServers.START);
    }

    private static Set<String> metrics(String text) {
        return METRIC.matcher(text).results().map(MatchResult::group).collect(Collectors.toSet());
    }

    private static Set<String> offered(int port) throws IOException, InterruptedException {
        try (var client = HttpClient.newHttpClient()) {
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/metrics"));
            var answer = client.send(request.build(), BodyHandlers.ofLines());
            return answer.body()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split("[{ ]", 2)[0])
                    .collect(Collectors.toSet());
        }
    }

    @Test
    void everyPanelHasADescriptionAndAUnit() throws IOException {
        var dashboard =
                new ObjectMapper().readTree(MONITORING.resolve("dashboard.json").toFile());
        for (var panel : dashboard.get("panels")) {
            var title = panel.get("title").asString();
            if (!panel.get("type").asString().equals("row")) {
                assertTrue(panel.path("description").asString("").endsWith("."), title);
                assertFalse(panel.at("/fieldConfig/defaults/unit").asString().isEmpty(), title);
            }
        }
    }

    @Test
    void prometheusAcceptsTheAlerts() {
        promtool("check", "rules", MONITORING.resolve("alerts.yaml").toString());
        promtool("check", "config", MONITORING.resolve("prometheus.yaml").toString());
        promtool(
                "check", "config", COMPOSE.resolve("monitoring/prometheus.yaml").toString());
    }

    /// `monitoring.yaml` is started together with any of the other files.
    @Test
    void prometheusLooksForTheServicesOfEveryComposeFile() throws IOException {
        var names = new ObjectMapper()
                .valueToTree(new Yaml().load(Files.readString(COMPOSE.resolve("monitoring/prometheus.yaml"))))
                .at("/scrape_configs/0/dns_sd_configs/0/names")
                .valueStream()
                .map(JsonNode::asString)
                .collect(Collectors.toCollection(TreeSet::new));
        var services = new TreeSet<String>();
        for (var file : List.of("single.yaml", "production.yaml", "sentinel.yaml", "cluster.yaml")) {
            Map<String, Map<String, ?>> content = new Yaml().load(Files.readString(COMPOSE.resolve(file)));
            services.addAll(content.getOrDefault("services", Map.of()).keySet());
        }
        assertEquals(services, names);
    }

    @Test
    void alertsFireWhenTheyShould() {
        promtool(
                "test",
                "rules",
                Programs.home()
                        .resolve("deploy/src/test/monitoring/alerts-test.yaml")
                        .toString());
    }

    @Test
    void prometheusUnderstandsTheDashboard(@TempDir Path directory) throws IOException {
        var rules = new ArrayList<>(List.of("groups:", "- name: dashboard", "  rules:"));
        var expressions = EXPRESSION
                .matcher(Files.readString(MONITORING.resolve("dashboard.json")))
                .results()
                .map(found -> found.group(1).replace("$__rate_interval", "5m"))
                .toList();
        assertTrue(expressions.size() > 30, expressions.toString());
        for (int i = 0; i < expressions.size(); i++) {
            rules.add("  - {record: panel_" + i + ", expr: \"" + expressions.get(i) + "\"}");
        }
        promtool(
                "check",
                "rules",
                Files.write(directory.resolve("rules.yaml"), rules).toString());
    }

    private static void promtool(String... arguments) {
        var outcome = Programs.run(
                LIMIT,
                Stream.concat(Stream.of("promtool"), Stream.of(arguments)).toArray(String[]::new));
        assertEquals(0, outcome.code(), outcome.output());
    }
}
