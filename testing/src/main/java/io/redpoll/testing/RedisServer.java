package io.redpoll.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// An installed redis-server with its own data directory, for comparisons.
public final class RedisServer implements AutoCloseable {
    private static final long START_TIMEOUT_SECONDS = 20;

    private final Process process;
    private final int port = Ports.take();

    /// Starts the server, and returns when it answers. The server does not outlive this process.
    ///
    /// @param directives the configuration, in the format of the command line
    /// @throws IOException if the server does not start; the message contains its log
    public RedisServer(Path directory, String... directives) throws IOException {
        this("redis-server", directory, withDebugCommand(directives));
    }

    /// Like [#RedisServer(Path, String...)], with another program.
    ///
    /// @param program name or path of a server that takes Redis's directives
    public static RedisServer of(String program, Path directory, String... directives) throws IOException {
        return new RedisServer(program, directory, withDebugCommand(directives));
    }

    /// Like [#of], without `enable-debug-command`, which Redis 6 refuses.
    static RedisServer withoutDebugCommand(String program, Path directory, String... directives) throws IOException {
        return new RedisServer(program, directory, directives);
    }

    private static String[] withDebugCommand(String... directives) {
        return Stream.concat(Stream.of("--enable-debug-command", "yes"), Stream.of(directives))
                .toArray(String[]::new);
    }

    private RedisServer(String program, Path directory, String... directives) throws IOException {
        var words = new ArrayList<>(List.of(program, "--port", Integer.toString(port), "--save", ""));
        words.addAll(List.of(directives));
        var log = directory.resolve("redis.log");
        process = new ProcessBuilder(words)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        for (long beganNs = System.nanoTime(); !answersPing(); awaitExit(10)) {
            if (!process.isAlive() || System.nanoTime() - beganNs > TimeUnit.SECONDS.toNanos(START_TIMEOUT_SECONDS)) {
                process.destroyForcibly();
                throw new IOException(program + " did not start: " + Files.readString(log));
            }
        }
    }

    public static boolean isInstalled() {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(":"))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, "redis-server")));
    }

    public int port() {
        return port;
    }

    private boolean answersPing() {
        try (var client = new RespClient(port)) {
            var reply = client.ask("PING");
            return reply.equals("+PONG") || reply.startsWith("-NOAUTH");
        } catch (IOException notYet) {
            return false;
        }
    }

    private void awaitExit(long ms) {
        try {
            process.waitFor(ms, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        process.destroy();
        awaitExit(10_000);
        process.destroyForcibly();
    }
}
