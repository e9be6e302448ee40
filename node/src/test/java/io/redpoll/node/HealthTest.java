package io.redpoll.node;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.StatusRuntimeException;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The results of health checks in each state of a node.
class HealthTest {
    private static final Duration LONGER_THAN_REPLICAS_MAY_LAG = Duration.ofSeconds(40);

    @TempDir
    Path directory;

    private final HttpClient client = HttpClient.newHttpClient();
    private final int port = Ports.take();

    @Test
    void aMasterIsReady() throws Exception {
        try (var _ = TestServers.start("--metrics-port", "" + port)) {
            assertEquals("200 alive", health("live"));
            assertEquals("200 ready", health("ready"));
            assertEquals("200 master", health("master"));
            assertEquals("503 the master", health("replica"));
        }
    }

    @Test
    void loadingNodeIsAliveButNotReady() throws Exception {
        try (var before = TestServers.start(Disk.system(), directory, this::fail, "--appendonly", "yes");
                var peer = new RespClient(before.port())) {
            assertEquals("+OK", peer.ask("SET k v"));
        }
        var mayLoad = new CountDownLatch(1);
        int clientPort = Ports.take();
        var starting = CompletableFuture.supplyAsync(() -> {
            try {
                return TestServers.start(
                        slow(mayLoad),
                        directory,
                        this::fail,
                        "--appendonly",
                        "yes",
                        "--port",
                        "" + clientPort,
                        "--metrics-port",
                        "" + port);
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        });
        try (var peer = new TestPeer(clientPort)) {
            Await.until("it listens", () -> health("live").equals("200 alive"));
            assertEquals("503 the data is being loaded", health("ready"));
            assertEquals("503 the data is being loaded", health("master"));
            assertEquals("503 the data is being loaded", health("replica"));
            assertEquals(
                    "it is starting, or does not offer this service",
                    assertThrows(StatusRuntimeException.class, peer::status)
                            .getStatus()
                            .getDescription());
        } finally {
            mayLoad.countDown();
        }
        try (var _ = starting.join()) {
            assertEquals("200 ready", health("ready"));
        }
    }

    private void fail(IOException error) {
        throw new AssertionError(error);
    }

    /// A disk on which files of the log can only be read once the latch is open.
    private static Disk slow(CountDownLatch mayLoad) {
        var system = Disk.system();
        return (Disk) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (self, method, arguments) -> {
                    if (method.getName().equals("map")
                            && Arrays.toString(arguments).contains("appendonlydir")) {
                        mayLoad.await();
                    }
                    try {
                        return method.invoke(system, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Test
    void aNodeInNoClusterIsNotReady() throws Exception {
        try (var _ = TestServers.start("--metrics-port", "" + port, "--cluster-enabled", "yes")) {
            assertEquals("200 alive", health("live"));
            assertEquals("503 the node is in no cluster", health("ready"));
            assertEquals("503 a replica", health("master"));
        }
    }

    @Test
    void aNodeThatCannotSaveIsNotReady() throws Exception {
        try (var node = TestServers.start(
                        Disk.system(), directory, this::fail, "--metrics-port", "" + port, "--save", "3600 1000000");
                var peer = new RespClient(node.port())) {
            Files.createDirectories(directory.resolve("dump.rdb/full"));
            assertEquals("+Background saving started", peer.ask("BGSAVE"));
            Await.until("not ready", () -> health("ready").equals("503 the last snapshot failed, writes are refused"));
            assertEquals("200 alive", health("live"));
        }
    }

    @Test
    @Tag("slow")
    void replicaThatLostItsMasterBecomesUnready() throws Exception {
        var master = TestServers.start();
        try (master;
                var _ = TestServers.start("--metrics-port", "" + port, "--replicaof", "127.0.0.1 " + master.port())) {
            Await.until("ready", () -> health("ready").equals("200 ready"));
            assertEquals("200 replica", health("replica"));
            assertEquals("503 a replica", health("master"));
            master.close();
            Await.until(
                    "not ready",
                    LONGER_THAN_REPLICAS_MAY_LAG,
                    () -> health("ready").equals("503 a replica without its master"));
            assertEquals("503 a replica without its master", health("replica"));
            assertEquals("200 alive", health("live"));
        }
    }

    @Test
    @Needs(PROCESS)
    @Rotates
    void nodeThatShutsDownIsNotReadyAndStaysMaster() throws Exception {
        Files.createDirectories(directory.resolve("replica"));
        try (var master = new NodeProcess(directory, "--metrics-port", "" + port, "--shutdown-timeout", "600");
                var replica = new NodeProcess(directory.resolve("replica"), "--replicaof", "127.0.0.1 " + master.port);
                var ending = new RespClient(master.port);
                var other = new RespClient(master.port)) {
            Await.infoContains(other, "replication", "state=online");
            replica.signal("STOP");
            assertEquals("+OK", other.ask("SET k v"));
            ending.send("SHUTDOWN NOSAVE");
            Await.until("not ready", () -> health("ready").equals("503 the process is shutting down"));
            assertEquals("200 master", health("master"));
            assertEquals("200 alive", health("live"));
            Await.until("it goes on", () -> other.ask("SHUTDOWN ABORT").equals("+OK"));
            Await.until("ready", () -> health("ready").equals("200 ready"));
        }
    }

    @Test
    @Rotates
    void nodeWithABrieflyBusyEventLoopIsAlive() throws Exception {
        try (var node = TestServers.start(
                        "--metrics-port", "" + port, "--io-threads", "1", "--enable-debug-command", "yes");
                var peer = new RespClient(node.port())) {
            peer.send("DEBUG SLEEP 0.3");
            assertEquals("200 alive", health("live"));
            assertEquals("200 alive", health("live"));
            assertEquals("+OK", peer.read());
        }
    }

    /// Kubernetes restarts such a node.
    @Test
    void aNodeWhoseLoopIsBlockedFor30SecondsIsNotAlive() throws Exception {
        var nowNs = new AtomicLong();
        var tasks = new ConcurrentLinkedQueue<Runnable>();
        var loops = new LoopWatch(nowNs::get);
        loops.addLoops(List.<Executor>of(tasks::add));
        try (var _ = TestServers.start(loops, "--metrics-port", "" + port)) {
            assertEquals("200 alive", health("live"));
            nowNs.addAndGet(TimeUnit.SECONDS.toNanos(31));
            assertEquals("503 an event loop has been blocked for 30 s", health("live"));
            tasks.remove().run();
            Await.until("alive again", () -> health("live").equals("200 alive"));
        }
    }

    /// The status code and the reasons.
    private String health(String what) throws IOException, InterruptedException {
        var uri = URI.create("http://127.0.0.1:" + port + "/health/" + what);
        var answer = client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
        return answer.statusCode() + " " + answer.body().strip().replace("\n", "; ");
    }
}
