package io.redpoll.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Runs test code in a JVM of its own, with the heap of a container of 256 MiB.
public final class SmallHeap {
    private SmallHeap() {}

    /// Fails with the output of the process if the `main` method of the class throws.
    public static void run(Class<?> program, String... arguments) throws IOException, InterruptedException {
        var java = ProcessHandle.current().info().command().orElseThrow();
        var classPath = System.getProperty("java.class.path");
        var command = new ProcessBuilder(java, "-Xmx64m", "-XX:+UseSerialGC", "-cp", classPath, program.getName());
        command.command().addAll(List.of(arguments));
        var process = command.redirectErrorStream(true).start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
    }
}
