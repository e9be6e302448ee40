package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.Wire;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Clients that each stay with one node and ignore redirections. So a former master still gets requests after it was
/// replaced, and a new master gets them from its first moment.
final class PinnedClients implements AutoCloseable {
    /// Most of these clients are at replicas. They must leave enough CPU time for the others.
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(50);

    /// One operation or a pipeline of operations, which records the results in a history.
    @FunctionalInterface
    interface Request {
        /// Returns the number of operations that the server has not refused.
        ///
        /// @throws IOException if the outcome is unknown
        int send(Wire wire) throws IOException;
    }

    private final ClientThreads threads = new ClientThreads();
    private final Map<ClusterServer, Long> answered = new ConcurrentHashMap<>();

    /// Starts one client for each node and request, which repeats the request as fast as possible.
    PinnedClients(List<ClusterServer> nodes, List<Request> requests) {
        for (var node : nodes) {
            requests.forEach(request -> threads.start("client of " + node, () -> work(node, request)));
        }
    }

    private void work(ClusterServer node, Request request) {
        while (!threads.isStopping()) {
            try (var wire = new Wire(node)) {
                while (!threads.isStopping()) {
                    long count = request.send(wire);
                    answered.merge(node, count, Long::sum);
                    if (count == 0) {
                        ClientThreads.pause(PAUSE_AFTER_FAILURE);
                    }
                }
            } catch (IOException unknown) {
                ClientThreads.pause(PAUSE_AFTER_FAILURE);
            }
        }
    }

    /// Number of operations with a reply other than an error.
    long answered() {
        return answeredBy(List.copyOf(answered.keySet()));
    }

    /// Like [#answered()], for some nodes only.
    long answeredBy(List<ClusterServer> nodes) {
        return nodes.stream().mapToLong(node -> answered.getOrDefault(node, 0L)).sum();
    }

    /// Lets each client complete its current operation.
    void stop() throws InterruptedException {
        threads.stop();
    }

    @Override
    public void close() {
        threads.close();
    }
}
