package io.redpoll.node.persistence;

import io.redpoll.node.Main;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// A node in a separate process, which can be killed.
public final class NodeProcess implements AutoCloseable {
    private static final long START_NS = TimeUnit.SECONDS.toNanos(30);

    /// A variable with a default value, as in `export NAME="${NAME:-value}"`.
    private static final Pattern EXPORT = Pattern.compile("(?m)^export (\\w+)=\"\\$\\{\\1:-(.*)}\"$");

    private final Process process;
    private final Path log;
    public final int port = Ports.take();

    /// Starts a node, and returns when it is ready. Its log is `node.log` in its directory.
    ///
    /// @param directives in the format of the command line
    /// @throws IOException if it does not start, with its log
    public NodeProcess(Path directory, String... directives) throws IOException {
        this(directory, directory.resolve("node.log"), directives);
    }

    /// Like [#NodeProcess(Path, String...)], with the log in another file.
    public NodeProcess(Path directory, Path log, String... directives) throws IOException {
        this(directory, log, NodeProgram.COMMAND, directives);
    }

    /// Like [#NodeProcess(Path, Path, String...)], but starts the node with the given command line, to which the
    /// directives are appended.
    NodeProcess(Path directory, Path log, List<String> command, String... directives) throws IOException {
        this.log = log;
        var words = new ArrayList<>(command);
        words.addAll(List.of("--port", Integer.toString(port), "--dir", directory.toString(), "--save", ""));
        words.addAll(List.of(directives));
        var builder = new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        setVariables(builder.environment());
        process = builder.start();
        long deadline = System.nanoTime() + START_NS;
        while (process.isAlive() && System.nanoTime() - deadline < 0) {
            try (var peer = new RespClient(port)) {
                var reply = peer.ask("PING");
                if (reply.equals("+PONG")
                        || (reply.startsWith("-MISCONF") && peer.ask("DBSIZE").startsWith(":"))) {
                    return;
                }
            } catch (IOException notYet) {
                awaitEnd(5);
            }
        }
        close();
        throw new IOException("the node does not start: " + Files.readString(log));
    }

    /// The command of `bin/launch` for a node, with assertions.
    static List<String> launchCommand() {
        var command = new ArrayList<>(javaCommand(Main.class));
        command.addAll(List.of("--bind", "127.0.0.1"));
        return command;
    }

    /// Like [#launchCommand()], for any main class.
    public static List<String> javaCommand(Class<?> main) {
        return List.of(
                ProcessHandle.current().info().command().orElseThrow(),
                "@../bin/jvm.options",
                "-XX:+ExitOnOutOfMemoryError",
                "-ea",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName());
    }

    /// Starts a node as `bin/launch` does in a container with this memory limit. Nothing kills the node at the limit,
    /// so a test checks [#peakMib()].
    public static NodeProcess limitedTo(int mib, Path directory, String... directives) throws IOException {
        var command = new ArrayList<>(launchCommand());
        int heapMib = mib / 4;
        command.addAll(
                2,
                List.of(
                        "-Dredpoll.memory-limit=" + ((long) mib << 20),
                        "-Xms" + Math.min(96, heapMib) + "m",
                        "-Xmx" + heapMib + "m"));
        return new NodeProcess(directory, directory.resolve("node.log"), command, directives);
    }

    /// Starts a node that gets SIGINT even if the tests run as a background job, which ignores it.
    public static NodeProcess receivingSigint(Path directory, String... directives) throws IOException {
        var command = new ArrayList<>(List.of("env", "--default-signal=INT"));
        command.addAll(NodeProgram.COMMAND);
        return new NodeProcess(directory, directory.resolve("node.log"), command, directives);
    }

    /// Starts a node with a system property.
    ///
    /// @param property `name=value`
    public static NodeProcess withProperty(String property, Path directory, String... directives) throws IOException {
        var command = new ArrayList<>(NodeProgram.COMMAND);
        command.add(1, "-D" + property);
        return new NodeProcess(directory, directory.resolve("node.log"), command, directives);
    }

    /// The most resident memory so far, without mapped files, which the kernel could take back.
    public long peakMib() throws IOException {
        return statusMib("VmHWM") - statusMib("RssFile");
    }

    /// A field of the process's status in /proc.
    long statusMib(String field) throws IOException {
        var status = Files.readString(Path.of("/proc/" + pid() + "/status"));
        var line = Pattern.compile(field + ":\\s*(\\d+) kB").matcher(status);
        return Long.parseLong(line.results().findFirst().orElseThrow().group(1)) >> 10;
    }

    /// Sets the same variables as `bin/launch`: how much memory a node takes depends on them.
    private static void setVariables(Map<String, String> environment) throws IOException {
        var exports = EXPORT.matcher(Files.readString(Path.of("../bin/launch")))
                .results()
                .toList();
        if (exports.isEmpty()) {
            throw new IllegalStateException("bin/launch sets no variables, or in another way");
        }
        exports.forEach(export -> environment.putIfAbsent(export.group(1), export.group(2)));
    }

    /// Waits for the end of the process.
    ///
    /// @return whether it has ended
    public boolean awaitEnd(long ms) {
        try {
            return process.waitFor(ms, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    public long pid() {
        return process.pid();
    }

    public int exitCode() {
        return process.exitValue();
    }

    public String log() throws IOException {
        return Files.readString(log);
    }

    /// Sends a signal.
    ///
    /// @param name without SIG
    public void signal(String name) throws IOException {
        var kill = new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())).start();
        try {
            if (kill.waitFor() != 0) {
                throw new IOException("kill -" + name + " fails");
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Like `kill -9`.
    public void kill() {
        process.destroyForcibly();
        awaitEnd(10_000);
    }

    @Override
    public void close() {
        kill();
    }
}
