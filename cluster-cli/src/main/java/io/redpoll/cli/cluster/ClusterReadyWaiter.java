package io.redpoll.cli.cluster;

import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Pause;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/// Waits until the nodes have the state that the cluster map describes, for as long as `--timeout` allows.
public final class ClusterReadyWaiter {
    private static final long POLL_PAUSE_MS_MIN = 100;
    private static final long POLL_PAUSE_MS_MAX = 1_000;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description =
                    "How long to wait until all masters, replicas and sentinels are ready (default: ${DEFAULT-VALUE}).")
    private int timeoutSeconds = 60;

    public int timeoutSeconds() {
        return timeoutSeconds;
    }

    /// Starts the timeout.
    public Deadline startDeadline() {
        return new Deadline(
                timeoutSeconds,
                System.nanoTime() + Duration.ofSeconds(timeoutSeconds).toNanos());
    }

    /// The end of the timeout.
    public record Deadline(int timeoutSeconds, long expiresAtNs) {
        /// Sleeps until the next check, or throws if the deadline has passed.
        ///
        /// @param unmetConditionText what has not happened yet; the end of the error message
        public void sleepOrThrow(String unmetConditionText) {
            if (System.nanoTime() - expiresAtNs > 0) {
                throw new OperatorException("after %d s %s".formatted(timeoutSeconds, unmetConditionText));
            }
            // Nodes that take long are short of processor time, and each check takes some of it.
            long waitedMs = Duration.ofSeconds(timeoutSeconds)
                    .plusNanos(System.nanoTime() - expiresAtNs)
                    .toMillis();
            Pause.sleep(Duration.ofMillis(Math.clamp(waitedMs / 10, POLL_PAUSE_MS_MIN, POLL_PAUSE_MS_MAX)));
        }
    }

    /// Waits until there is a cluster, all masters have their role, all replicas follow and vote, and the
    /// sentinels inside the nodes survive the loss of one node.
    ///
    /// @param mapReader supplies the cluster map; it fails or returns an empty map as long as there is no cluster
    /// @param progressPrinter receives a description of the progress
    public ClusterView awaitReady(
            Supplier<ClusterMap> mapReader, RpcChannels channels, Consumer<String> progressPrinter) {
        var deadline = startDeadline();
        while (true) {
            String unmetConditionText;
            try {
                var view = ClusterView.fetch(mapReader.get(), channels);
                var unreadyNodes = Absent.of(view);
                if (view.map().getShardsCount() == 0 || !unreadyNodes.areAllNodesReady()) {
                    progressPrinter.accept(unreadyNodes.progressText(view));
                    unmetConditionText = view.map().getShardsCount() == 0
                            ? "there is still no cluster"
                            : "these are still missing: " + unreadyNodes.nodeListText(view);
                } else {
                    var problems = EmbeddedGroupCheck.findProblems(view, channels, Sentinels.READ_TIMEOUT_SECONDS);
                    if (problems.isEmpty()) {
                        progressPrinter.accept(unreadyNodes.progressText(view));
                        return view;
                    }
                    progressPrinter.accept("waiting until a failover is possible: " + problems.getFirst());
                    unmetConditionText =
                            "the cluster serves, but a failover may be impossible: " + String.join(", ", problems);
                }
            } catch (OperatorException e) {
                unmetConditionText = "the cluster still cannot be asked: " + e.getMessage();
            }
            deadline.sleepOrThrow(unmetConditionText);
        }
    }

    /// The ids of nodes that are not ready yet.
    private record Absent(List<String> masterIds, List<String> replicaIds) {
        static Absent of(ClusterView view) {
            var unreadyNodes = new Absent(new ArrayList<>(), new ArrayList<>());
            for (ShardEntry shard : view.map().getShardsList()) {
                var masterStatus = view.status(shard.getMaster());
                if (masterStatus == null || masterStatus.getRole() != Role.MASTER) {
                    unreadyNodes.masterIds.add(shard.getMaster());
                }
                for (var id : shard.getReplicasList()) {
                    var replicaStatus = view.status(id);
                    if (replicaStatus == null
                            || !replicaStatus.getLinkUp()
                            || shard.getJoiningList().contains(id)) {
                        unreadyNodes.replicaIds.add(id);
                    }
                }
            }
            return unreadyNodes;
        }

        boolean areAllNodesReady() {
            return masterIds.isEmpty() && replicaIds.isEmpty();
        }

        String progressText(ClusterView view) {
            int shardCount = view.map().getShardsCount();
            if (shardCount == 0) {
                return "waiting until there is a cluster";
            }
            int replicaCount = view.map().getShardsList().stream()
                    .mapToInt(ShardEntry::getReplicasCount)
                    .sum();
            return "waiting until the cluster serves: %d of %d masters lead, %d of %d replicas follow"
                    .formatted(
                            shardCount - masterIds.size(), shardCount, replicaCount - replicaIds.size(), replicaCount);
        }

        String nodeListText(ClusterView view) {
            var nodes = new ArrayList<String>();
            masterIds.forEach(id -> nodes.add("master " + view.address(id).displayText()));
            replicaIds.forEach(id -> nodes.add("replica " + view.address(id).displayText()));
            return String.join(", ", nodes);
        }
    }
}
