package io.redpoll.platform.process;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Runs the server in the background, for `daemonize yes`.
///
/// The JVM cannot fork. So the first process starts the same command again, in a new session, and exits when that
/// second process, the server, is ready or has failed. Until then, the server's standard output is a pipe to the first
/// process, so that it can show why the start failed.
public final class Daemon {
    /// The environment variable that identifies the second process.
    private static final String CHILD_MARKER_ENV_VAR = "REDPOLL_DAEMON";

    private static final String READY_LINE = "\u0000serves";

    private Daemon() {}

    /// Whether this is the second process.
    public static boolean isBackgroundProcess() {
        return System.getenv(CHILD_MARKER_ENV_VAR) != null;
    }

    /// Starts the second process, and waits until it is ready or has ended.
    ///
    /// @param standardInput the standard input of the server
    /// @return the exit code for the first process
    public static int startInBackground(byte[] standardInput) throws IOException {
        var builder = new ProcessBuilder(childCommandLine()).redirectErrorStream(true);
        builder.environment().put(CHILD_MARKER_ENV_VAR, "yes");
        var serverProcess = builder.start();
        try (var serverStdin = serverProcess.getOutputStream()) {
            serverStdin.write(standardInput);
        }
        var outputLines = new ArrayList<String>();
        try (var serverOutput = serverProcess.inputReader(StandardCharsets.UTF_8)) {
            for (var line = serverOutput.readLine(); line != null; line = serverOutput.readLine()) {
                if (line.equals(READY_LINE)) {
                    return 0;
                }
                outputLines.add(line);
            }
        }
        outputLines.forEach(System.err::println);
        try {
            return Math.max(1, serverProcess.waitFor());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    /// The command of this process. It starts a new session, so that Ctrl-C in the terminal does not stop the server.
    private static List<String> childCommandLine() throws IOException {
        var command = new ArrayList<String>();
        var setsid = Path.of("/usr/bin/setsid");
        if (Files.isExecutable(setsid)) {
            command.add(setsid.toString());
        }
        var ownProcessInfo = ProcessHandle.current().info();
        command.add(ownProcessInfo
                .command()
                .orElseThrow(() -> new IOException("the path of the java command is not known")));
        var cmdlineFile = Path.of("/proc/self/cmdline");
        if (Files.isReadable(cmdlineFile)) {
            var words = Files.readString(cmdlineFile).split("\0", -1);
            command.addAll(List.of(words).subList(1, words.length - 1));
        } else {
            command.addAll(List.of(ownProcessInfo
                    .arguments()
                    .orElseThrow(() -> new IOException("the arguments of this process are not known"))));
        }
        return command;
    }

    /// Tells the first process that the server is ready. The standard output is not read any more after that.
    public static void reportReady() {
        System.out.println(READY_LINE);
        System.out.flush();
        System.setOut(new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
    }
}
