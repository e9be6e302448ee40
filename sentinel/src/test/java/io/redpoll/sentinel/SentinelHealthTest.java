package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.config.ConfigFileException;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The results of a sentinel's health checks.
@Tag("slow")
class SentinelHealthTest {
    private static final int PORT = Ports.take(3);

    @TempDir
    Path directory;

    private final HttpClient client = HttpClient.newHttpClient();
    private final int[] metricsPorts = {Ports.take(), Ports.take(), Ports.take()};

    @Test
    @Rotates
    void aSentinelIsReadyWhileItsGroupHasALeader() throws Exception {
        var starting = new ArrayList<CompletableFuture<Sentinel>>();
        try {
            starting.add(start(0));
            Await.until("alive", () -> health(0, "live").equals("200 alive"));
            Await.until("alone", () -> health(0, "ready").startsWith("503 the "));
            starting.add(start(1));
            starting.add(start(2));
            for (int i = 0; i < 3; i++) {
                int sentinel = i;
                Await.until("ready", () -> health(sentinel, "ready").equals("200 ready"));
                assertEquals("200 alive", health(i, "live"));
            }
            starting.remove(0).join().close();
            starting.remove(0).join().close();
            Await.until(
                    "the last one has no leader", () -> health(2, "ready").equals("503 the sentinels have no leader"));
            assertEquals("200 alive", health(2, "live"));
        } finally {
            for (var sentinel : starting) {
                sentinel.join().close();
            }
        }
    }

    @Test
    void aSentinelWhoseLoopIsBlockedFor30SecondsIsNotAlive() throws Exception {
        var nowNs = new AtomicLong();
        var tasks = new ArrayDeque<Runnable>();
        var loops = new LoopWatch(nowNs::get);
        loops.addLoops(List.<Executor>of(tasks::add));
        try (var _ = new MonitoringPort(config(0).metricsConfig(), loops)) {
            assertEquals("200 alive", health(0, "live"));
            nowNs.addAndGet(TimeUnit.SECONDS.toNanos(31));
            assertEquals("503 an event loop has been blocked for 30 s", health(0, "live"));
            tasks.remove().run();
            assertEquals("200 alive", health(0, "live"));
        }
    }

    private CompletableFuture<Sentinel> start(int number) throws ConfigFileException {
        var config = config(number);
        return CompletableFuture.supplyAsync(() -> {
            try {
                return new Sentinel(config, new SentinelLog(System.out, Clock.system(ZoneId.systemDefault())));
            } catch (IOException | InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private SentinelConfig config(int number) throws ConfigFileException {
        var peers = "127.0.0.1:%d 127.0.0.1:%d 127.0.0.1:%d".formatted(PORT, PORT + 1, PORT + 2);
        return SentinelConfigs.of("--port " + (PORT + number) + " --dir " + directory.resolve("" + number)
                + " --metrics-port " + metricsPorts[number] + " --sentinel peers " + peers);
    }

    /// The status code and the reason.
    private String health(int sentinel, String what) throws IOException, InterruptedException {
        var uri = URI.create("http://127.0.0.1:" + metricsPorts[sentinel] + "/health/" + what);
        var answer = client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
        return answer.statusCode() + " " + answer.body().strip();
    }
}
