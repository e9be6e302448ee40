package io.redpoll.chaos.acceptance;

import static io.redpoll.chaos.cluster.Chart.object;
import static io.redpoll.chaos.cluster.Chart.objects;
import static io.redpoll.chaos.cluster.Chart.rendered;
import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.Chart;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/// The Helm chart in `deploy/chart`, and the files for `kubectl apply -k deploy/kubernetes`.
@Needs(OTHER_PROGRAMS)
class ChartTest {
    private static final Path DEPLOY = Programs.home().resolve("deploy");
    private static final Path CHART = Chart.DIRECTORY;
    private static final Duration LIMIT = Duration.ofMinutes(1);

    /// Resources that are defined by operators, not by Kubernetes.
    private static final Set<String> CUSTOM = Set.of("Certificate", "PrometheusRule", "ServiceMonitor");

    private static final Pattern CLUSTER_CLI = Pattern.compile("cluster-cli (\\w+)(.*)");
    private static final Pattern OPTION = Pattern.compile("--\\w+");

    static List<Path> examples() throws IOException {
        try (var files = Files.list(CHART.resolve("ci"))) {
            return files.sorted().toList();
        }
    }

    @ParameterizedTest
    @MethodSource("examples")
    void helmLintPasses(Path values) {
        var outcome = Programs.run(LIMIT, "helm", "lint", "--strict", CHART.toString(), "--values", values.toString());
        assertEquals(0, outcome.code(), outcome.output());
    }

    @ParameterizedTest
    @MethodSource("examples")
    void manifestsHaveOnlyValidKubernetesFields(Path values) throws Exception {
        var objects = objects(rendered("--values", values.toString()));
        assertTrue(objects.size() > 5, objects.toString());
        for (var object : objects) {
            var kind = object.get("kind").asString();
            if (!CUSTOM.contains(kind)) {
                var model = Class.forName("io.kubernetes.client.openapi.models.V1" + kind);
                assertDoesNotThrow(() -> read(model, object), object::toString);
            }
        }
    }

    /// The model classes of the Kubernetes client refuse unknown names, and values of a wrong type.
    private static void read(Class<?> model, JsonNode object) throws Throwable {
        try {
            model.getMethod("fromJson", String.class).invoke(null, object.toString());
        } catch (InvocationTargetException refused) {
            throw refused.getCause();
        }
    }

    /// Without a protocol, `kubectl apply` confuses ports with the same number.
    @ParameterizedTest
    @MethodSource("examples")
    void everyPortNamesItsProtocol(Path values) throws IOException {
        for (var object : objects(rendered("--values", values.toString()))) {
            for (var ports : object.findValues("ports")) {
                ports.forEach(port -> assertTrue(port.has("protocol"), port + " in " + object));
            }
        }
    }

    @Test
    void theConsoleKeepsRunningInItsOwnPod() throws IOException {
        var manifests =
                rendered("--values", CHART.resolve("ci/cluster-values.yaml").toString());
        var pod = object("Deployment", "redpoll-console", manifests).at("/spec/template/spec");
        assertEquals("Always", pod.get("restartPolicy").asString());
        assertEquals("768Mi", pod.at("/containers/0/resources/limits/memory").asString());
        var script = pod.at("/containers/0/args/2").asString();
        assertTrue(script.contains("exec cluster-cli console --sentinels ") && script.contains(" --read-only"), script);
    }

    @Test
    void allPodsOfAClusterGetOneRandomSecret() throws IOException {
        var options = new String[] {"--set", "auth.enabled=false,console.enabled=true,backup.enabled=true"};
        var manifests = rendered(options);
        var secret = object("Secret", "redpoll-cluster-secret", manifests);
        assertTrue(secret.get("immutable").asBoolean());
        assertNotEquals(secret, object("Secret", "redpoll-cluster-secret", rendered(options)));

        var environments = objects(manifests).stream()
                .flatMap(object -> object.findValues("env").stream())
                .toList();
        assertEquals(7, environments.size(), "three shards, sentinels, console, backup and test");
        for (var environment : environments) {
            assertTrue(
                    environment.findValuesAsString("name").contains("redpoll-cluster-secret"), environment::toString);
        }
    }

    @Test
    void alertsAndDashboardMatchTheMonitoringFolder() throws IOException {
        var manifests =
                rendered("--values", CHART.resolve("ci/cluster-values.yaml").toString());
        var monitoring = DEPLOY.resolve("monitoring");
        assertEquals(
                objects(Files.readString(monitoring.resolve("alerts.yaml"))).getFirst(),
                object("PrometheusRule", "redpoll", manifests).get("spec"));
        assertEquals(
                Files.readString(monitoring.resolve("dashboard.json")),
                object("ConfigMap", "redpoll-dashboard", manifests)
                        .at("/data/redpoll.json")
                        .asString());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            auth.password=                                     | kubectl create secret generic redpoll-password
            auth.passwrd=secret                                | passwrd
            node.persistence.sise=8Gi                          | sise
            replica.replicaCount=0                             | replicaCount
            masterService.enabled=true                         | masterService needs architecture=replication
            cluster.nodes=7                                    | cluster.nodes is 7, which is no multiple of 2
            commonConfiguration=port 7000                      | commonConfiguration has port
            service.type=LoadBalancer                          | service.type must be ClusterIP
            cluster.externalAccess.enabled=true                | needs cluster.externalAccess.hostTemplate
            tls.enabled=true                                   | tls.enabled needs tls.existingSecret
            console.enabled=true,architecture=standalone       | console needs architecture=cluster
            restore.directory=2026-01-31T03-00-00Z             | restore.existingClaim
            """)
    void invalidValuesAreRefused(String value, String reason) {
        var outcome = Programs.run(
                LIMIT, "helm", "template", "redpoll", CHART.toString(), "--set", "auth.password=x", "--set", value);
        assertNotEquals(0, outcome.code(), outcome.output());
        assertTrue(outcome.output().contains(reason), outcome.output());
    }

    /// Each node announces the address of its Service.
    @ParameterizedTest
    @CsvSource({"LoadBalancer, 6379, 6379", "NodePort, 30000, 30021"})
    void eachNodeHasAServiceForExternalClients(String type, int port, int portOfLast) throws IOException {
        var service = "cluster.externalAccess.service.";
        var manifests = rendered(
                "--values",
                CHART.resolve("ci/external-access-values.yaml").toString(),
                "--set",
                service + "type=" + type + "," + service + "port=" + port);
        var ports = object("Service", "redpoll-shard-2-1", manifests).at("/spec/ports");
        assertEquals(portOfLast, ports.get(0).get("port").asInt());
        assertEquals(
                "" + portOfLast,
                object("ConfigMap", "redpoll", manifests)
                        .at("/data/redpoll-shard-2-1.port")
                        .asString());
    }

    /// HAProxy connects clients to the nodes by their DNS names, and the certificate is valid for these names.
    @Test
    void masterServiceKnowsAllNodes() throws IOException {
        var manifests =
                rendered("--values", CHART.resolve("ci/replication-values.yaml").toString());
        int nodes =
                object("StatefulSet", "redpoll", manifests).at("/spec/replicas").asInt();
        var configuration = object("ConfigMap", "redpoll-master", manifests)
                .at("/data/haproxy.cfg")
                .asString();
        assertEquals(
                IntStream.range(0, nodes)
                        .mapToObj(node ->
                                "redpoll-%d.redpoll-headless.${POD_NAMESPACE}.svc.cluster.local:6379".formatted(node))
                        .toList(),
                configuration
                        .lines()
                        .filter(line -> line.strip().startsWith("server "))
                        .map(line -> line.split("\"", -1)[1])
                        .toList());
        assertTrue(object("Certificate", "redpoll", manifests)
                .toString()
                .contains("*.redpoll-headless.default.svc.cluster.local"));
    }

    @Test
    void manifestsForKubectlMatchTheChart() throws IOException {
        assertEquals(
                objects(rendered(
                        "--skip-tests",
                        "--set",
                        "auth.existingSecret=redpoll-password,auth.generateClusterSecret=false")),
                objects(Files.readString(DEPLOY.resolve("kubernetes/redpoll.yaml"))),
                "deploy/kubernetes/kustomization.yaml says how to write redpoll.yaml again");
    }

    @Test
    void theNewBackupOfASingleNodeStaysIfTheClockWasSetBack(@TempDir Path directory) throws IOException {
        var backups = Files.createDirectory(directory.resolve("backups"));
        for (var name : List.of("2026-01-01T03-00-00Z", "2999-01-01T03-00-00Z", "2999-01-02T03-00-00Z")) {
            Files.createDirectory(backups.resolve(name));
        }
        var manifests = rendered(
                "--set",
                "architecture=standalone,auth.existingSecret=redpoll-password,backup.enabled=true,backup.keep=2");
        var script = object("CronJob", "redpoll-backup", manifests)
                .at("/spec/jobTemplate/spec/template/spec/containers/0/args/2")
                .asString()
                .replace("/backups", backups.toString())
                .replace("redis-cli", "true");
        var outcome = Programs.run(LIMIT, "sh", "-ec", script);
        assertEquals(0, outcome.code(), outcome.output());
        var left = Objects.requireNonNull(backups.toFile().list());
        Arrays.sort(left);
        assertEquals(2, left.length);
        assertEquals("2026-01-01T03-00-00Z", left[0]);
        assertTrue(outcome.output().contains("The backup is in the directory " + left[1]), outcome.output());
    }

    /// OpenShift refuses pods that choose their user or groups.
    @ParameterizedTest
    @MethodSource("examples")
    void podsSetNoUserOrGroupOnOpenShift(Path values) throws IOException {
        var options = List.of("--values", values.toString(), "--api-versions", "security.openshift.io/v1");
        for (var object : objects(rendered(options.toArray(String[]::new)))) {
            for (var context : object.findValues("securityContext")) {
                for (var field : List.of("runAsUser", "runAsGroup", "fsGroup")) {
                    assertFalse(context.has(field), field + " in " + object);
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("examples")
    void podsUseOnlyExistingClusterCliOptions(Path values) throws IOException {
        for (var object : objects(rendered("--values", values.toString()))) {
            for (var arguments : object.findValues("args")) {
                var calls =
                        CLUSTER_CLI.matcher(arguments.path(arguments.size() - 1).asString());
                while (calls.find()) {
                    var usage = Programs.cli(LIMIT, calls.group(1), "--help").output();
                    assertTrue(usage.startsWith("Usage: cluster-cli " + calls.group(1)), calls.group());
                    OPTION.matcher(calls.group(2))
                            .results()
                            .forEach(option -> assertTrue(usage.contains(option.group()), calls.group()));
                }
            }
        }
    }
}
