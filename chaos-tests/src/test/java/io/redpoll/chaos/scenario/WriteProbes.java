package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.Wire;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the periods in which no node accepts writes of a key. Each node has a client of its own, so a node that does
/// not answer cannot hide that another one has become the master.
final class WriteProbes {
    private static final Duration PERIOD = Duration.ofMillis(100);

    /// The time between two acknowledged writes, by [System#nanoTime()].
    ///
    /// @param masters the nodes that acknowledged the writes
    /// @param endedAt the end, to find it in the servers' logs
    record Gap(long fromNs, long untilNs, List<ClusterServer> masters, LocalTime endedAt) {
        Duration length() {
            return Duration.ofNanos(untilNs - fromNs);
        }
    }

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Gap> gaps = new ArrayList<>();
    private long writtenNs = System.nanoTime();
    private @Nullable ClusterServer master;
    private volatile boolean isStopped;

    /// Starts the clients.
    WriteProbes(List<ClusterServer> nodes, String key) {
        nodes.forEach(node -> threads.execute(() -> write(node, key)));
    }

    private void write(ClusterServer node, String key) {
        while (!isStopped) {
            try (var wire = new Wire(node)) {
                while (!isStopped) {
                    if ("OK".equals(wire.ask("SET", key, "1"))) {
                        endGap(node);
                    }
                    ClientThreads.pause(PERIOD);
                }
            } catch (IOException silent) {
                ClientThreads.pause(PERIOD);
            }
        }
    }

    private synchronized void endGap(@Nullable ClusterServer node) {
        long nowNs = System.nanoTime();
        var masters =
                Stream.of(master, node).filter(Objects::nonNull).distinct().toList();
        gaps.add(new Gap(writtenNs, nowNs, masters, LocalTime.now(ZoneId.systemDefault())));
        writtenNs = nowNs;
        master = node;
    }

    /// Stops the clients, and returns all gaps. The last one lasts until this call.
    List<Gap> stop() {
        endGap(master);
        isStopped = true;
        threads.close();
        return gaps;
    }
}
