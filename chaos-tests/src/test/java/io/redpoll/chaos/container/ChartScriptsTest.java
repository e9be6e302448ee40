package io.redpoll.chaos.container;

import static io.redpoll.testing.Need.DOCKER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.Chart;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// The shell scripts in the pods of the Helm chart, which run in containers of the image under test.
@Needs(DOCKER)
@Rotates
class ChartScriptsTest {
    private static final String PASSWORD = "secret";
    private static final String NETWORK = "redpoll-test-chart";
    private static final String BACKUPS = "redpoll-test-backups";
    private static final List<String> DATA = List.of("redpoll-test-data-0", "redpoll-test-data-1");

    @BeforeEach
    void createNetworkAndVolumes() {
        Docker.output("network", "create", "--label", Docker.LABEL, NETWORK);
        for (var volume : volumes()) {
            Docker.output("volume", "create", "--label", Docker.LABEL, volume);
            // Change the owner of the volume, as Kubernetes does for fsGroup.
            Docker.output("run", "--rm", "--volume", volume + ":/volume", Docker.image(), "chown", "999", "/volume");
        }
    }

    @AfterEach
    void removeNetworkAndVolumes() {
        volumes().forEach(volume -> Docker.run("volume", "rm", "--force", volume));
        Docker.run("network", "rm", NETWORK);
    }

    private static List<String> volumes() {
        return Stream.concat(Stream.of(BACKUPS), DATA.stream()).toList();
    }

    @Test
    void newHelmReleaseRestoresABackup() throws IOException {
        in(BACKUPS, "mkdir 2020-01-01T00-00-00Z 2020-01-02T00-00-00Z unfinished");
        try (var node = node("redpoll").awaitServer(PASSWORD);
                var client = node.client(PASSWORD)) {
            assertEquals("+OK", client.ask("SET greeting hello"));
            var values = rendered("standalone", "backup.enabled=true,backup.keep=2");
            var job = Chart.object("CronJob", "redpoll-backup", values);
            run(job.at("/spec/jobTemplate/spec/template/spec/containers/0"), "redpoll-backup-1", BACKUPS);
        }
        var kept = in(BACKUPS, "ls").lines().toList();
        assertEquals(List.of("2020-01-02T00-00-00Z", kept.getLast()), kept);

        var values = "restore.existingClaim=redpoll-backup,restore.directory=" + kept.getLast();
        var restore = Chart.object("StatefulSet", "redpoll", rendered("replication", values))
                .at("/spec/template/spec/initContainers/0");
        for (int i = 0; i < DATA.size(); i++) {
            run(restore, "redpoll-" + i, BACKUPS, DATA.get(i));
        }
        assertEquals("", in(DATA.get(1), "ls"), "replicas get the data from their master");
        try (var node = node("redpoll-0", "--volume", DATA.get(0) + ":/data").awaitServer(PASSWORD);
                var client = node.client(PASSWORD)) {
            assertEquals("$hello", client.ask("GET greeting"));
        }
    }

    /// Runs a shell script in the directory of a volume, and returns its output.
    private static String in(String volume, String script) {
        var words = new ArrayList<>(List.of("run", "--rm", "--user", "999"));
        words.addAll(List.of("--volume", volume + ":/volume", Docker.image(), "sh", "-c", "cd /volume && " + script));
        return Docker.output(words.toArray(String[]::new));
    }

    @Test
    void helmTestFindsTheMaster() throws IOException {
        var sentinel = new ArrayList<>(List.of("--network", NETWORK, "--network-alias", "redpoll-sentinel"));
        sentinel.addAll(List.of("--env", "REDIS_PASSWORD=" + PASSWORD));
        sentinel.addAll(List.of("--env", "REDPOLL_CONF_SENTINEL_MONITOR=mymaster redpoll-0 6379 1"));
        sentinel.addAll(List.of("--env", "REDPOLL_CONF_SENTINEL_AUTH_PASS=mymaster " + PASSWORD));
        try (var _ = node("redpoll-0").awaitServer(PASSWORD);
                var container = Container.start(sentinel, "redis-sentinel")) {
            var question = "redis-cli -p 26379 -a secret sentinel get-master-addr-by-name mymaster";
            Await.until(
                    "it knows the master",
                    Duration.ofMinutes(1),
                    () -> Docker.run("exec", container.id(), "sh", "-c", question)
                            .output()
                            .lines()
                            .anyMatch("6379"::equals));
            var pod = Chart.object("Pod", "redpoll-test", rendered("replication", "auth.enabled=true"));
            assertEquals("master", run(pod.at("/spec/containers/0"), "redpoll-test"));
        }
    }

    private static String rendered(String architecture, String values) throws IOException {
        return Chart.rendered("--set", "auth.password=secret,architecture=" + architecture + "," + values);
    }

    /// Starts a node that others reach by this name.
    private static Container node(String name, String... options) {
        var all = new ArrayList<>(List.of("--network", NETWORK, "--network-alias", name));
        all.addAll(List.of("--env", "REDIS_PASSWORD=" + PASSWORD));
        all.addAll(List.of(options));
        return Container.start(all, "--appendonly", "yes", "--save", "");
    }

    /// Runs a container of a manifest, with the environment and the rights that Kubernetes gives it.
    ///
    /// @return its output
    private static String run(JsonNode container, String pod, String... volumes) {
        var words = new ArrayList<>(List.of("run", "--rm", "--network", NETWORK, "--user", "999:999"));
        words.addAll(List.of("--read-only", "--tmpfs", "/tmp", "--cap-drop", "ALL"));
        for (var variable : container.path("env")) {
            var source = variable.path("valueFrom");
            // The password ends with a newline, as in a Secret that was created from a file.
            var value = source.has("secretKeyRef") ? PASSWORD + "\n" : source.has("fieldRef") ? pod : "";
            words.addAll(List.of("--env", variable.get("name").asString() + "=" + value));
        }
        for (var volume : volumes) {
            words.addAll(List.of("--volume", volume + (volume.equals(BACKUPS) ? ":/backups" : ":/data")));
        }
        words.add(Docker.image());
        container.get("args").forEach(argument -> words.add(argument.asString()));
        return Docker.output(words.toArray(String[]::new));
    }
}
