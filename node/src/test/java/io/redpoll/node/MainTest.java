package io.redpoll.node;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.node.persistence.NodeProgram;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The program from the view of scripts and service managers.
@Needs(PROCESS)
class MainTest {
    @TempDir
    Path directory;

    private record Ended(int code, String output) {}

    /// Runs the program and waits for its end.
    private Ended run(String input, String... arguments) throws IOException, InterruptedException {
        var words = new ArrayList<>(NodeProgram.COMMAND);
        words.addAll(List.of("--dir", directory.toString(), "--save", ""));
        words.addAll(List.of(arguments));
        var process = new ProcessBuilder(words).redirectErrorStream(true).start();
        try (var in = process.outputWriter()) {
            in.write(input);
        }
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(process.waitFor(60, TimeUnit.SECONDS), output);
        return new Ended(process.exitValue(), output);
    }

    /// Scripts look for `v=`.
    @Test
    void versionOutputMatchesRedis() throws IOException, InterruptedException {
        int directives = NodeProgram.COMMAND.indexOf("--bind");
        var words = new ArrayList<>(NodeProgram.COMMAND.subList(0, directives));
        words.add("--version");
        var process = new ProcessBuilder(words).start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(output.startsWith("Redis server v=7."), output);
        assertEquals(0, process.waitFor());
    }

    @Test
    @Rotates
    void daemonAcceptsClientsOnceItsLauncherExits() throws IOException, InterruptedException {
        int port = Ports.take();
        var ended = run("", "--port", "" + port, "--daemonize", "yes", "--pidfile", "n.pid", "--logfile", "n.log");
        assertEquals(0, ended.code(), ended.output());
        long pid = Long.parseLong(Files.readString(directory.resolve("n.pid")).strip());
        var server = ProcessHandle.of(pid).orElseThrow();
        try (var peer = new RespClient(port)) {
            assertEquals("+PONG", peer.ask("PING"));
            assertTrue(peer.ask("INFO server").contains("process_id:" + pid));
            peer.send("SHUTDOWN NOSAVE");
            Await.until("the end", () -> !server.isAlive());
        } finally {
            server.destroyForcibly();
        }
        assertFalse(Files.exists(directory.resolve("n.pid")));
        assertTrue(Files.readString(directory.resolve("n.log")).contains("Ready to accept connections"));
    }

    @Test
    @Rotates
    void aDaemonThatCannotStartSaysWhy() throws IOException, InterruptedException {
        Files.writeString(directory.resolve("appendonly.aof"), "*2\r\n$3\r\nFOO\r\n$1\r\nx\r\n");
        var ended = run("appendonly yes\n", "--port", "" + Ports.take(), "--daemonize", "yes", "-");
        assertEquals(1, ended.code(), ended.output());
        assertTrue(ended.output().contains("unknown command 'FOO'"), ended.output());
    }

    @Test
    void loadingNodeRefusesWritesAndExitsWithZeroOnSignal() throws IOException, InterruptedException {
        int port = Ports.take();
        var log = directory.resolve("log");
        var process = startEndlessLoad(port, "no one");
        try {
            awaitLoading(port);
            try (var peer = new RespClient(port)) {
                assertEquals("-LOADING Redis is loading the dataset in memory", peer.ask("SET k v"));
                assertEquals("+OK", peer.ask("CONFIG SET replica-serve-stale-data no"));
                assertEquals("-LOADING Redis is loading the dataset in memory", peer.ask("GET k"));
            }
            process.destroy();
            assertTrue(process.waitFor(60, TimeUnit.SECONDS), Files.readString(log));
            assertEquals(0, process.exitValue(), Files.readString(log));
        } finally {
            process.destroyForcibly();
        }
    }

    @ParameterizedTest
    @CsvSource({"no one, role:master, master, master", "localhost 1, master_host:localhost, localhost, replica"})
    @Rotates
    void nodeReportsItsRoleWhileTheDataLoads(String master, String inInfo, String inRole, String inHello)
            throws IOException {
        int port = Ports.take();
        var process = startEndlessLoad(port, master);
        try {
            awaitLoading(port);
            try (var peer = new RespClient(port)) {
                assertTrue(peer.ask("INFO replication").contains(inInfo));
                assertTrue(peer.ask("ROLE").contains(inRole));
                assertTrue(peer.ask("HELLO").contains(inHello));
            }
        } finally {
            process.destroyForcibly().onExit().join();
        }
    }

    private Process startEndlessLoad(int port, String master) throws IOException {
        Files.writeString(
                directory.resolve("appendonly.aof"), "*3\r\n$4\r\nEVAL\r\n$17\r\nwhile true do end\r\n$1\r\n0\r\n");
        var words = new ArrayList<>(NodeProgram.COMMAND);
        words.addAll(List.of("--dir", directory.toString(), "--port", "" + port, "--appendonly", "yes"));
        words.addAll(List.of("--replicaof", master));
        return new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
    }

    private static void awaitLoading(int port) {
        Await.until("it loads", () -> {
            try (var peer = new RespClient(port)) {
                return peer.ask("PING").startsWith("-LOADING");
            } catch (IOException notYet) {
                return false;
            }
        });
    }

    @Test
    void rotatedLogIsReopened() throws IOException {
        try (var node = new NodeProcess(directory, "--logfile", "n.log", "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            Files.move(directory.resolve("n.log"), directory.resolve("n.log.1"));
            peer.ask("BGREWRITEAOF");
            Await.until("a new file", () -> Files.size(directory.resolve("n.log")) > 0);
        }
    }

    @Test
    @Rotates
    void shutdownDoesNotWaitForACommandThatCannotBeStopped() throws IOException {
        try (var node = new NodeProcess(directory, "--appendonly", "yes", "--save", "");
                var slow = new RespClient(node.port);
                var peer = new RespClient(node.port)) {
            assertEquals(":20000001", peer.ask("SETRANGE {a} 20000000 x"));
            slow.send("BITOP XOR {a}b" + " {a}".repeat(100_000));
            Await.until("a worker runs it", () -> peer.ask("CLIENT LIST").contains("cmd=bitop"));

            node.signal("TERM");

            assertTrue(node.awaitEnd(30_000), node.log());
            assertTrue(node.log().contains("Not all threads have ended"), node.log());
            assertEquals(0, node.exitCode());
        }
        try (var node = new NodeProcess(directory, "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            Await.until("the data is loaded", () -> peer.ask("STRLEN {a}").equals(":20000001"));
        }
    }

    @Test
    @Rotates
    void shutdownNosaveEndsAShutdownThatWaitsForAScript() throws IOException {
        try (var node = new NodeProcess(directory, "--save", "100 1", "--busy-reply-threshold", "10");
                var slow = new RespClient(node.port);
                var peer = new RespClient(node.port)) {
            slow.send("EVAL \"redis.call('SET', 'k', 1) while true do end\" 0");
            Await.until("the script runs", () -> peer.ask("GET k").startsWith("-BUSY"));
            node.signal("TERM");
            Await.until("the shutdown has begun", () -> node.log().contains("Received SIGTERM"));

            peer.send("SHUTDOWN NOSAVE");

            assertTrue(node.awaitEnd(30_000), node.log());
            assertEquals(0, node.exitCode());
            assertFalse(node.log().contains("Saving the final RDB snapshot"), node.log());
        }
    }

    @Test
    @Rotates
    void shutdownNosaveAbortsAFirstAofRewriteBlockedByAScript() throws IOException {
        try (var node = new NodeProcess(directory, "--busy-reply-threshold", "10");
                var slow = new RespClient(node.port);
                var peer = new RespClient(node.port)) {
            slow.sendInline("MULTI\r\nCONFIG SET appendonly yes\r\n"
                    + "EVAL \"redis.call('SET', 'k', 1) while true do end\" 0\r\nEXEC");
            Await.until("the script runs", () -> peer.ask("GET k").startsWith("-BUSY"));

            peer.send("SHUTDOWN NOSAVE");

            assertTrue(node.awaitEnd(40_000), node.log());
            assertTrue(node.log().contains("Writing initial AOF"), node.log());
            assertEquals(0, node.exitCode());
        }
    }

    @Test
    void serverStartsWithoutPidFileAndKeepsRunningIfSaveFails() throws IOException {
        try (var node = new NodeProcess(directory, "--pidfile", "/not/there/x.pid", "--save", "100 1");
                var peer = new RespClient(node.port)) {
            assertTrue(node.log().contains("/not/there/x.pid"));
            Files.createDirectories(directory.resolve("dump.rdb"));
            assertEquals("+OK", peer.ask("SET a 1"));
            node.signal("TERM");
            Await.until("the refusal", () -> node.log().contains("can't exit"));
            Await.until("writes go on", () -> peer.ask("SET a 2").equals("+OK"));
            assertEquals("+OK", peer.ask("CONFIG SET shutdown-on-sigterm force"));
            node.signal("TERM");
            assertTrue(node.awaitEnd(30_000), node.log());
            assertEquals(0, node.exitCode());
        }
    }
}
