package io.redpoll.cli.console;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Starts the console and waits until the process is ended.
@Command(
        name = "console",
        mixinStandardHelpOptions = true,
        description = "Shows the cluster in a browser, until Ctrl-C.",
        footer = {
            "",
            "Users log in with their name and password of the cluster, and can do what the cluster allows them.",
            "",
            "Examples:",
            "  cluster-cli console",
            "  cluster-cli console --read-only --port 8080 10.0.0.7:6379"
        })
public final class ConsoleCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Option(names = "--port", paramLabel = "PORT", description = "Port of the console (default: 7070).")
    private int port = 7070;

    @Option(
            names = "--bind",
            paramLabel = "HOST",
            description = "Address to listen on (default: 127.0.0.1, for browsers on this machine only).")
    private String bindAddress = "127.0.0.1";

    @Option(
            names = "--host",
            split = ",",
            paramLabel = "NAME",
            description = "Host names by which browsers may call it, besides localhost and addresses.")
    private List<String> allowedHostHeaders = List.of();

    @Option(names = "--read-only", description = "Refuse everything that changes data or the cluster.")
    private boolean isReadOnly;

    @Option(names = "--no-open", description = "Do not open the browser.")
    private boolean skipsOpeningBrowser;

    @Mixin
    private OperationLimits operationLimits = new OperationLimits();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public ConsoleCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        var clusterAccess = new ClusterAccess(options, seedNode.address());
        try {
            clusterAccess.discoverNodes();
        } catch (OperatorException e) {
            terminal.printLine("The cluster does not answer without a login: " + e.getMessage());
        }
        try (var server = new ConsoleServer(
                bindAddress, port, allowedHostHeaders, new ConsoleApi(clusterAccess, operationLimits, isReadOnly))) {
            terminal.printLine("The console is at " + server.url() + " (Ctrl-C ends it)");
            if (!skipsOpeningBrowser && terminal.isInteractive()) {
                openBrowser(server.url());
            }
            new CountDownLatch(1).await();
        } catch (IOException e) {
            throw new OperatorException("cannot listen on %s:%d: %s".formatted(bindAddress, port, e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return 0;
    }

    /// Opens the address in the browser of the desktop, if there is one.
    private static void openBrowser(String url) {
        var program = System.getProperty("os.name", "").startsWith("Mac") ? "open" : "xdg-open";
        try {
            new ProcessBuilder(program, url)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException noDesktop) {
            // The operator can still open the address by hand.
        }
    }
}
