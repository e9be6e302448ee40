package io.redpoll.chaos.acceptance;

import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A running `cluster-cli console` with a free port.
final class ConsoleProcess implements AutoCloseable {
    private final ClusterUnderTest cluster;
    private final List<String> options;
    private final Process process;
    private final Path output = Files.createTempFile("console-", ".log");
    private final Path secret = Files.writeString(Files.createTempFile("console-", ".secret"), ClusterUnderTest.SECRET);

    ConsoleProcess(ClusterUnderTest cluster, String... options) throws IOException {
        this.cluster = cluster;
        this.options = List.of(options);
        var words = new ArrayList<>(List.of(Programs.clusterCli(), "console", "--port", "0", "--no-open"));
        words.addAll(List.of("--cluster-secret-file", secret.toString()));
        words.addAll(this.options);
        words.add(cluster.nodes().getLast().address());
        process = Programs.start(output, words.toArray(String[]::new));
    }

    boolean wasStartedWith(ClusterUnderTest cluster, String... options) {
        return this.cluster.equals(cluster) && this.options.equals(List.of(options));
    }

    String url() throws IOException {
        Await.until(
                "the console prints its address",
                ConsoleBrowser.WAIT_MAX,
                () -> Files.readString(output).contains("(Ctrl-C ends it)"));
        return Files.readString(output).replaceFirst("(?s).*(http://\\S+).*", "$1");
    }

    @Override
    public void close() {
        process.destroyForcibly();
        output.toFile().delete();
        secret.toFile().delete();
    }
}
