package io.redpoll.chaos.cluster;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The programs in bin/ and those that are installed on the machine.
public final class Programs {
    /// The value of `REDPOLL_JVM_OPTIONS`. Many servers run here at once for about a minute, so the optimizing JIT
    /// compiler (C2) is not worth its cost.
    public static final String JVM_OPTIONS = "-ea:io.redpoll... -XX:TieredStopAtLevel=1";

    private static final Path HOME = home();

    private Programs() {}

    /// The output of a program, including errors, and its exit code.
    public record Outcome(int code, String output) {}

    /// The directory with the sources, bin/ and the built programs.
    public static Path home() {
        for (var directory = Path.of("").toAbsolutePath(); directory != null; directory = directory.getParent()) {
            if (Files.isExecutable(directory.resolve("bin/redpoll-node"))) {
                return directory;
            }
        }
        throw new IllegalStateException("run in the source tree: there is no bin/redpoll-node above "
                + Path.of("").toAbsolutePath());
    }

    public static String node() {
        return HOME.resolve("bin/redpoll-node").toString();
    }

    public static String sentinel() {
        return HOME.resolve("bin/redpoll-sentinel").toString();
    }

    public static String clusterCli() {
        return HOME.resolve("bin/cluster-cli").toString();
    }

    /// The path of a program on the PATH.
    ///
    /// @throws AssertionError if it is not installed
    public static Path find(String program) {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .map(directory -> Path.of(directory, program))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new AssertionError(program + " is not installed"));
    }

    /// Starts a program that runs until it is stopped.
    ///
    /// @param output file for its output and its errors
    public static Process start(Path output, String... command) throws IOException {
        return builder(List.of(command)).redirectOutput(output.toFile()).start();
    }

    /// A process with the same JDK as the test. Errors are part of its output.
    static ProcessBuilder builder(List<String> command) {
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("REDPOLL_JVM_OPTIONS", JVM_OPTIONS);
        return builder;
    }

    /// Runs a program and waits for its end.
    ///
    /// @throws AssertionError after the timeout
    public static Outcome run(Duration within, String... command) {
        var words = new ArrayList<>(List.of(command));
        Path output = null;
        try {
            output = Files.createTempFile("redpoll-", ".out");
            var process = builder(words)
                    .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
                    .redirectOutput(output.toFile())
                    .start();
            if (!process.waitFor(within.toMillis(), TimeUnit.MILLISECONDS)) {
                process.destroyForcibly().waitFor();
                throw new AssertionError(String.join(" ", words) + " did not end within " + within.toSeconds()
                        + " s; it said:\n" + Files.readString(output));
            }
            return new Outcome(process.exitValue(), new String(Files.readAllBytes(output), StandardCharsets.UTF_8));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while " + words.getFirst() + " ran", interrupted);
        } finally {
            if (output != null) {
                output.toFile().delete();
            }
        }
    }

    /// Runs a program of the system that must succeed.
    ///
    /// @throws AssertionError with its output if it fails
    static void require(String... command) {
        var outcome = run(Duration.ofMinutes(1), command);
        if (outcome.code() != 0) {
            throw new AssertionError(String.join(" ", command) + " failed: " + outcome.output());
        }
    }

    /// Runs `cluster-cli` and waits for its end, like [#run(Duration, String...)].
    ///
    /// @param words the command and its options
    public static Outcome cli(Duration within, String... words) {
        var command = new ArrayList<>(List.of(clusterCli()));
        command.addAll(List.of(words));
        return run(within, command.toArray(String[]::new));
    }
}
