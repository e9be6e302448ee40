package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// The memory ceiling of a process follows `maxmemory`, and includes socket buffers.
@Needs(PROCESS)
@Rotates
class ProcessCeilingTest {
    // Linux's numbers for the states of a TCP socket.
    private static final int ESTABLISHED = 1;
    private static final int FIN_WAIT_1 = 4;

    private final List<RespClient> slowClients = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void disconnect() throws IOException {
        for (var client : slowClients) {
            client.close();
        }
    }

    @Test
    void withoutAContainerMaxmemoryLimitsTheProcess() throws IOException {
        try (var node = start();
                var client = new RespClient(node.port)) {
            client.ask("CONFIG SET maxmemory 100mb");
            client.ask("SETRANGE large 50000000 x");

            requestWithoutReading(node, client, 32);

            assertTrue(node.peakMib() < 2 * 100 + 1024, node.peakMib() + " MiB");
            client.ask("CONFIG SET maxmemory 0");
            assertEquals(0, client.infoNumber("mem_ceiling"));
        }
    }

    /// As in Redis, `maxmemory` does not stop a script that has written.
    @Test
    void scriptsAboveMaxmemoryDoNotRaiseTheCeiling() throws IOException {
        try (var node = start();
                var client = new RespClient(node.port)) {
            client.ask("CONFIG SET maxmemory 64mb");
            long ceiling = client.infoNumber("mem_ceiling");

            for (int i = 0; i < 4; i++) {
                client.ask("EVAL \"redis.call('DEL', 'none') redis.call('SETRANGE', KEYS[1], 4e7, 'x')\" 1 " + i);
            }

            assertTrue(client.infoNumber("used_memory") > 2 * (64 << 20));
            assertEquals(ceiling, client.infoNumber("mem_ceiling"));
        }
    }

    /// The keys touch most pages of each database's tables, which is more than the limit for all together.
    @Test
    void emptiedDatabasesLeaveRoomForWrites() throws IOException {
        var keys = IntStream.range(0, 64).mapToObj(Integer::toString).collect(Collectors.joining(" "));
        var fill = "EVAL \"for _, key in ipairs(KEYS) do redis.call('SETEX', key, 999, 'v') end\" 64 " + keys;
        try (var node = NodeProcess.limitedTo(256, directory, "--databases", "800");
                var client = new RespClient(node.port)) {
            for (int database = 0; database < 800; database++) {
                client.ask("SELECT " + database);
                var reply = client.ask(fill);

                assertEquals(":64", client.ask("DEL " + keys), reply);
            }
        }
    }

    @Test
    void clientsAreResetIfSocketBuffersFillTheContainerMemory() throws IOException {
        try (var node = startWithCgroupV2();
                var client = new RespClient(node.port)) {
            client.ask("SETRANGE large 500000 x");
            requestWithoutReading(node, client, 60);
            assertEquals(0, client.infoNumber("evicted_clients"));

            reportSocketBytes(200_000_000);

            Await.until("half of the clients are closed", () -> client.infoNumber("evicted_clients") >= 30);
            assertThrows(IOException.class, () -> {
                for (var slow : slowClients) {
                    slow.skipReply();
                }
            });
        }
    }

    /// ACL LOAD keeps the only event loop, because it waits for the end of a pipe.
    @Test
    @EnabledOnOs(OS.LINUX)
    void fullSocketsAreResetWhileTheirEventLoopIsBusy() throws Exception {
        var users = Files.createFile(directory.resolve("users.acl"));
        try (var node = startWithCgroupV2("--io-threads", "1", "--aclfile", users.toString());
                var client = new RespClient(node.port)) {
            Files.delete(users);
            assertEquals(
                    0, new ProcessBuilder("mkfifo", users.toString()).start().waitFor());
            client.send("ACL LOAD");
            try (var _ = Files.newOutputStream(users)) {
                var unfinished = ("*1\r\n$90000\r\n" + "x".repeat(60_000)).getBytes(StandardCharsets.US_ASCII);
                while (slowClients.size() < 200) {
                    slowClients.add(new RespClient(node.port));
                    slowClients.getLast().sendRaw(unfinished);
                }

                reportSocketBytes(200_000_000);

                Await.until("a third of the clients are reset", () -> sockets(node.port, ESTABLISHED) < 134);
            }

            assertEquals("+OK", client.read());
            Await.until("the event loop closes them", () -> client.infoNumber("evicted_clients") > 66);
        }
    }

    @Test
    void metricsAreRefusedWhileSocketBuffersFillTheContainerMemory() throws IOException {
        int port = Ports.take();
        try (var _ = startWithCgroupV2("--metrics-port", "" + port)) {
            assertEquals(200, httpStatus(port, "/metrics"));

            reportSocketBytes(200_000_000);

            Await.until("metrics are refused", () -> httpStatus(port, "/metrics") == 503);
            assertEquals(200, httpStatus(port, "/health/live"));
        }
    }

    /// Each client may keep a whole send buffer of the kernel, even after it was disconnected.
    @Test
    void containerMemoryLimitCapsUnixSocketClients() throws IOException {
        var address = UnixDomainSocketAddress.of(directory.resolve("s"));
        var clients = new ArrayList<SocketChannel>();
        var options = List.of("--unixsocket", address.getPath().toString());
        try (var node = start(options, "-Dredpoll.memory-limit=" + (256 << 20));
                var client = new RespClient(node.port)) {
            for (int i = 0; i < 1500; i++) {
                clients.add(SocketChannel.open(address));
            }

            Await.until("some are refused", () -> client.infoNumber("rejected_connections") > 0);
            assertTrue(client.infoNumber("connected_clients") > 1000);
        } finally {
            for (var client : clients) {
                client.close();
            }
        }
    }

    /// The kernel keeps a closed socket until its client has read the replies, and charges the container for it.
    @Test
    @EnabledOnOs(OS.LINUX)
    void containerMemoryLimitCapsClosedSocketsWithUnreadReplies() throws IOException {
        var clients = new ArrayList<Socket>();
        try (var node = start("-Dredpoll.memory-limit=" + (256 << 20));
                var client = new RespClient(node.port)) {
            clients.add(quitWithoutReading(node));
            Await.until("the first one is closed", () -> sockets(node.port, FIN_WAIT_1) == 1);
            while (clients.size() < 2000) {
                clients.add(quitWithoutReading(node));
            }
            Await.infoContains(client, "commandstats", "cmdstat_quit:calls=2000,");
            Await.until("all are closed", () -> client.infoNumber("connected_clients") == 1);

            long orphans = sockets(node.port, FIN_WAIT_1);

            assertTrue(orphans < 1500, orphans + " orphans");
            assertEquals(600 * 7 + 5, clients.getFirst().getInputStream().readAllBytes().length);
        } finally {
            for (var socket : clients) {
                socket.close();
            }
        }
    }

    /// The HTTP port stands for all code that closes a socket without knowing about memory.
    @Test
    void openSocketsCloseWithAResetWhileSocketBuffersAreLarge() throws IOException {
        int port = Ports.take();
        try (var node = startWithCgroupV2("--metrics-port", "" + port);
                var early = new Socket(InetAddress.getLoopbackAddress(), port)) {
            assertFalse(closesWithReset(node));

            reportSocketBytes(40_000_000);

            Await.until("sockets are reset", () -> closesWithReset(node));
            early.shutdownOutput();
            assertThrows(SocketException.class, () -> early.getInputStream().readAllBytes());

            reportSocketBytes(0);

            Await.until("sockets close normally", () -> !closesWithReset(node));
        }
    }

    private static boolean closesWithReset(NodeProcess node) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), node.port)) {
            socket.getOutputStream().write("QUIT\r\n".getBytes(StandardCharsets.US_ASCII));
            socket.getInputStream().readAllBytes();
            return false;
        } catch (SocketException reset) {
            return true;
        }
    }

    /// Asks for more replies than the client's receive buffer takes.
    private static Socket quitWithoutReading(NodeProcess node) throws IOException {
        var socket = new Socket();
        socket.setReceiveBufferSize(1);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), node.port));
        socket.getOutputStream().write(("PING\r\n".repeat(600) + "QUIT\r\n").getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    /// Counts the sockets of a local port that are in a state.
    private static long sockets(int port, int state) throws IOException {
        var row = Pattern.compile("^ *\\d+: \\w+:%04X \\S+ %02X ".formatted(port, state));
        return Files.readAllLines(Path.of("/proc/net/tcp")).stream()
                .filter(row.asPredicate())
                .count();
    }

    private static int httpStatus(int port, String path) throws IOException {
        var request = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
        try {
            return request.getResponseCode();
        } finally {
            request.disconnect();
        }
    }

    /// The test writes the kernel's file, so that it also runs without cgroup v2.
    private NodeProcess startWithCgroupV2(String... options) throws IOException {
        var stat = reportSocketBytes(0);
        return start(List.of(options), "-Dredpoll.memory-limit=" + (256 << 20), "-Dredpoll.memory-stat=" + stat);
    }

    /// Overwrites the file in place, because the node may read it at any moment.
    private Path reportSocketBytes(long bytes) throws IOException {
        var text = "anon 1\nsock %09d\n".formatted(bytes);
        return Files.writeString(
                directory.resolve("memory.stat"), text, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    private NodeProcess start(String... jvmOptions) throws IOException {
        return start(List.of(), jvmOptions);
    }

    private NodeProcess start(List<String> options, String... jvmOptions) throws IOException {
        var command = new ArrayList<>(NodeProcess.launchCommand());
        command.addAll(2, List.of(jvmOptions));
        command.addAll(options);
        return new NodeProcess(directory, directory.resolve("node.log"), command);
    }

    private void requestWithoutReading(NodeProcess node, RespClient observer, int count) throws IOException {
        for (int i = 1; i <= count; i++) {
            slowClients.add(new RespClient(node.port));
            slowClients.getLast().send("GET large");
            Await.infoContains(observer, "commandstats", "cmdstat_get:calls=" + i + ",");
        }
    }
}
