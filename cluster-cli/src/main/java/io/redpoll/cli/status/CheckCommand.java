package io.redpoll.cli.status;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.status.Checkup.Finding;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Pause;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Collects the facts for a [Checkup] and prints its results.
@Command(
        name = "check",
        mixinStandardHelpOptions = true,
        description = {
            "Looks for problems in a cluster.",
            "Asks every sentinel for its map and every node for its state and its routes. Ends with 1 if anything"
                    + " is not as it should be."
        },
        footer = {"", "Example:", "  cluster-cli check 127.0.0.1:7000 && echo healthy"})
public final class CheckCommand implements Callable<Integer> {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Option(
            names = "--wait",
            paramLabel = "SECONDS",
            description = "Repeat until there is no problem, for at most this time.")
    private int waitUntilHealthySeconds;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public CheckCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var findings = checkUntilHealthy(channels);
            boolean isHealthy = isHealthy(findings);
            var advice = rebalancingAdvice(channels);
            if (options.isJsonOutput()) {
                var root = Json.newObject().put("ok", isHealthy);
                var problems = root.putArray("problems");
                findings.stream().filter(Finding::isProblem).forEach(finding -> problems.add(finding.text()));
                root.set("findings", Checkup.toJson(findings));
                root.put("rebalancing", advice);
                Json.print(terminal, root);
            } else {
                findings.forEach(this::printFinding);
                if (!advice.isEmpty()) {
                    terminal.printLine("%s the load of the shards differs. To move: %s"
                            .formatted(terminal.styled(Style.DOUBTFUL, "[INFO]"), advice));
                }
            }
            return isHealthy ? 0 : 1;
        }
    }

    /// A description of the slots that `cluster-auto-rebalance` moves or would move; empty if there are none.
    private String rebalancingAdvice(RpcChannels channels) {
        var sentinels = options.findSentinels(seedNode.address(), channels);
        return sentinels.addresses().stream()
                .map(sentinel -> sentinels.askForRebalanceAdvice(sentinel).getMoves())
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    }

    /// Repeats the check until there is no problem or the timeout is over, even if the cluster does not answer
    /// or does not exist yet.
    private List<Finding> checkUntilHealthy(RpcChannels channels) {
        long deadlineNs =
                System.nanoTime() + Duration.ofSeconds(waitUntilHealthySeconds).toNanos();
        while (true) {
            boolean isLastAttempt = System.nanoTime() - deadlineNs >= 0;
            try {
                var findings = Checkup.examineCluster(
                        options.findSentinels(seedNode.address(), channels), options.credentials(), channels);
                if (isLastAttempt || isHealthy(findings)) {
                    return findings;
                }
            } catch (OperatorException e) {
                if (isLastAttempt) {
                    throw e;
                }
            }
            Pause.sleep(POLL_INTERVAL);
        }
    }

    private static boolean isHealthy(List<Finding> findings) {
        return findings.stream().noneMatch(Finding::isProblem);
    }

    private void printFinding(Finding finding) {
        var statusLabel = switch (finding.severity()) {
            case WELL -> terminal.styled(Style.GOOD, "[OK]");
            case WARNING -> terminal.styled(Style.DOUBTFUL, "[WARN]");
            case PROBLEM -> terminal.styled(Style.BAD, "[ERR]");
        };
        terminal.printLine(statusLabel + " " + finding.text());
        if (!finding.remedy().isEmpty()) {
            terminal.printLine("      " + finding.remedy());
        }
    }
}
