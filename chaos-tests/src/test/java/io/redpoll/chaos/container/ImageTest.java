package io.redpoll.chaos.container;

import static io.redpoll.testing.Need.DOCKER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The image itself, and the life cycle of a server in it.
@Needs(DOCKER)
class ImageTest {
    private static final long MB = 1_000_000;

    @Test
    void imageIsSmallAndLabelled() {
        long bytes = Long.parseLong(inspect(".Size"));
        assertTrue(bytes < 300 * MB, bytes / MB + " MB");
        assertEquals("1.2.3 abc", inspect("""
                index .Config.Labels "org.opencontainers.image.version"}} \
                {{index .Config.Labels "org.opencontainers.image.revision\""""));
        assertEquals("map[6379/tcp:{}] map[/data:{}] /data", inspect("""
                .Config.ExposedPorts}} {{.Config.Volumes}} {{.Config.WorkingDir"""));
    }

    private static String inspect(String field) {
        return Docker.output("image", "inspect", "--format", "{{" + field + "}}", Docker.image());
    }

    /// The class cache halves the start time. It must match the JVM of the image, also with a smaller heap.
    @Test
    void aServerIsTheOnlyProcessAndUsesItsClassCache() {
        try (var container = Container.start(List.of("--memory", "256m"))) {
            container.awaitServer("");
            assertEquals("java", container.exec("cat", "/proc/1/comm"));
            assertEquals("Uid:\t999\t999\t999\t999", container.exec("grep", "Uid", "/proc/1/status"));
            assertTrue(container.uses("/lib/server.aot"));
        }
    }

    @Test
    void containerIsHealthyWhileServingAndSavesDataOnStop() throws Exception {
        try (var container = Container.start(List.of())) {
            Await.until(
                    "healthy",
                    Duration.ofMinutes(1),
                    () -> container.inspect(".State.Health.Status").equals("healthy"));
            try (var client = container.client("")) {
                assertEquals("+OK", client.ask("SET greeting hello"));
            }
            Docker.output("stop", "--time", "60", container.id());
            assertEquals("0", container.inspect(".State.ExitCode"), container.log());
            Docker.output("start", container.id());
            container.awaitServer("");
            try (var client = container.client("")) {
                assertEquals("$hello", client.ask("GET greeting"));
            }
        }
    }

    /// The Helm charts for Redis and Valkey bypass the entry point, and run an exporter in the same pod.
    @Test
    void serverWithoutEntryPointLeavesExporterPortFree() {
        try (var container = Container.start(List.of("--entrypoint", "redis-server"))) {
            container.awaitServer("");
            container.exec("bash", "-c", "! (exec 3<>/dev/tcp/127.0.0.1/9121) 2>/dev/null");
            container.exec("redpoll-health");
            // The health check must also pass if the metrics port belongs to another program.
            container.exec("env", "REDPOLL_CONF_METRICS_PORT=6379", "redpoll-health");
        }
    }

    @Test
    void fileCheckToolsHaveRedisNames() throws Exception {
        try (var container = Container.start(List.of(), "--appendonly", "yes")) {
            container.awaitServer("");
            try (var client = container.client("")) {
                assertEquals("+OK", client.ask("SET greeting hello"));
                assertEquals("+OK", client.ask("SAVE"));
            }
            Docker.output("stop", "--time", "60", container.id());
            for (var command :
                    List.of("redis-check-aof appendonlydir/appendonly.aof.manifest", "valkey-check-rdb dump.rdb")) {
                var words = new ArrayList<>(List.of("run", "--rm", "--volumes-from", container.id(), Docker.image()));
                words.addAll(List.of(command.split(" ")));
                var output = Docker.output(words.toArray(String[]::new));
                assertTrue(output.startsWith("[OK]"), output);
            }
        }
    }

    @Test
    void aSentinelStarts() {
        try (var container = Container.start(List.of(), "redis-sentinel")) {
            Await.until(
                    "PONG",
                    Duration.ofMinutes(1),
                    () -> Docker.run("exec", container.id(), "redis-cli", "-p", "26379", "ping")
                            .output()
                            .equals("PONG\n"));
            assertTrue(container.uses("/lib/server.aot"));
        }
    }
}
