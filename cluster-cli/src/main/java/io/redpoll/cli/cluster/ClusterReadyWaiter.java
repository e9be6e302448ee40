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
    public record Deadline(int timeoutSeconds, long atNs) {
        /// Sleeps until the next check, or throws if the deadline has passed.
        ///
        /// @param missing what has not happened yet; the end of the error message
        public void sleepOrThrow(String missing) {
            if (System.nanoTime() - atNs > 0) {
                throw new OperatorException("after %d s %s".formatted(timeoutSeconds, missing));
            }
            // Nodes that take long are short of processor time, and each check takes some of it.
            long waitedMs = Duration.ofSeconds(timeoutSeconds)
                    .plusNanos(System.nanoTime() - atNs)
                    .toMillis();
            Pause.sleep(Duration.ofMillis(Math.clamp(waitedMs / 10, POLL_PAUSE_MS_MIN, POLL_PAUSE_MS_MAX)));
        }
    }

    /// Waits until there is a cluster, all masters have their role, all replicas follow and vote, and the
    /// sentinels inside the nodes survive the loss of one node.
    ///
    /// @param map supplies the cluster map; it fails or returns an empty map as long as there is no cluster
    /// @param progress receives a description of the progress
    public ClusterView awaitReady(Supplier<ClusterMap> map, RpcChannels channels, Consumer<String> progress) {
        var deadline = startDeadline();
        while (true) {
            String missing;
            try {
                var view = ClusterView.fetch(map.get(), channels);
                var absent = Absent.of(view);
                if (view.map().getShardsCount() == 0 || !absent.areAllNodesReady()) {
                    progress.accept(absent.progressText(view));
                    missing = view.map().getShardsCount() == 0
                            ? "there is still no cluster"
                            : "these are still missing: " + absent.nodeListText(view);
                } else {
                    var problems = EmbeddedGroupCheck.findProblems(view, channels, Sentinels.READ_TIMEOUT_SECONDS);
                    if (problems.isEmpty()) {
                        progress.accept(absent.progressText(view));
                        return view;
                    }
                    progress.accept("waiting until a failover is possible: " + problems.getFirst());
                    missing = "the cluster serves, but a failover may be impossible: " + String.join(", ", problems);
                }
            } catch (OperatorException e) {
                missing = "the cluster still cannot be asked: " + e.getMessage();
            }
            deadline.sleepOrThrow(missing);
        }
    }

    /// The ids of nodes that are not ready yet.
    private record Absent(List<String> masters, List<String> replicas) {
        static Absent of(ClusterView view) {
            var absent = new Absent(new ArrayList<>(), new ArrayList<>());
            for (ShardEntry shard : view.map().getShardsList()) {
                var master = view.status(shard.getMaster());
                if (master == null || master.getRole() != Role.MASTER) {
                    absent.masters.add(shard.getMaster());
                }
                for (var id : shard.getReplicasList()) {
                    var replica = view.status(id);
                    if (replica == null
                            || !replica.getLinkUp()
                            || shard.getJoiningList().contains(id)) {
                        absent.replicas.add(id);
                    }
                }
            }
            return absent;
        }

        boolean areAllNodesReady() {
            return masters.isEmpty() && replicas.isEmpty();
        }

        String progressText(ClusterView view) {
            int shards = view.map().getShardsCount();
            if (shards == 0) {
                return "waiting until there is a cluster";
            }
            int allReplicas = view.map().getShardsList().stream()
                    .mapToInt(ShardEntry::getReplicasCount)
                    .sum();
            return "waiting until the cluster serves: %d of %d masters lead, %d of %d replicas follow"
                    .formatted(shards - masters.size(), shards, allReplicas - replicas.size(), allReplicas);
        }

        String nodeListText(ClusterView view) {
            var nodes = new ArrayList<String>();
            masters.forEach(id -> nodes.add("master " + view.address(id).displayText()));
            replicas.forEach(id -> nodes.add("replica " + view.address(id).displayText()));
            return String.join(", ", nodes);
        }
    }
}
