package io.redpoll.chaos.cluster;

import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One server as a process of this machine. It can be restarted with the same command line and directory.
///
/// The scripts in bin/ replace themselves by the server (exec), so the process is the server itself.
public final class ServerProcess implements AutoCloseable {
    private final ClusterServer member;
    private final List<String> command;
    private final Path directory;
    private final Path log;
    private @Nullable Process process;
    private int debuggerPort;

    /// @param command the command line, which runs in `directory`; its output is written to `NAME.log`
    public ServerProcess(ClusterServer member, Path directory, List<String> command) {
        this.member = member;
        this.command = command;
        this.directory = directory;
        this.log = directory.resolve(member.name() + ".log");
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    }

    public ClusterServer member() {
        return member;
    }

    /// Lets the server accept a debugger from its next start on.
    synchronized void allowBreakpoints() {
        debuggerPort = Ports.take(1);
    }

    synchronized int debuggerPort() {
        return debuggerPort;
    }

    public synchronized void start() throws IOException {
        if (isAlive()) {
            throw new IllegalStateException(member + " runs already");
        }
        var builder = Programs.builder(command);
        if (debuggerPort != 0) {
            builder.environment().put("JDK_JAVA_OPTIONS", Breakpoint.jvmOption(debuggerPort));
        }
        process = builder.directory(directory.toFile())
                .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    /// Starts the server and waits until it answers PING.
    public void startAndAwait(Duration within) throws IOException {
        start();
        awaitAnswer(within);
    }

    public void awaitAnswer(Duration within) {
        Await.untilNothingMissing(within, () -> {
            if (!isAlive()) {
                throw new AssertionError(member + " ended by itself; it said:\n" + log());
            }
            return "PONG".equals(Wire.ask(member, "PING")) ? null : member + " does not answer PING with PONG";
        });
    }

    public synchronized boolean isAlive() {
        return process != null && process.isAlive();
    }

    public long pid() {
        return running().pid();
    }

    /// Kills the server with SIGKILL; returns when it has ended.
    public void kill() throws InterruptedException {
        var running = running();
        running.destroyForcibly();
        running.waitFor();
    }

    /// Suspends the server with SIGSTOP: it keeps its connections, but does not answer until [#resume()].
    public void pause() {
        signal("STOP");
    }

    /// Resumes the server with SIGCONT.
    public void resume() {
        signal("CONT");
    }

    private void signal(String name) {
        Programs.require("kill", "-" + name, "" + pid());
    }

    /// Stops the server with SIGTERM; returns the exit code.
    public int terminate(Duration within) throws InterruptedException {
        running().destroy();
        return awaitExit(within);
    }

    public int awaitExit(Duration within) throws InterruptedException {
        var running = running();
        if (!running.waitFor(within.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new AssertionError(member + " did not end within " + within.toMillis() + " ms");
        }
        return running.exitValue();
    }

    public String log() throws IOException {
        return Files.exists(log) ? Files.readString(log) : "";
    }

    private synchronized Process running() {
        if (process == null) {
            throw new IllegalStateException(member + " was never started");
        }
        return process;
    }

    /// Kills the server if it is running.
    @Override
    public synchronized void close() {
        if (process == null || !process.isAlive()) {
            return;
        }
        process.destroyForcibly();
        try {
            process.waitFor(10, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
