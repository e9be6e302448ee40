package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.Wire;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/// Clients that each stay with one node and ignore redirections. So a former master still gets requests after it was
/// replaced, and a new master gets them from its first moment.
final class PinnedClients implements AutoCloseable {
    /// Most of these clients are at replicas. They must leave enough CPU time for the others.
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(50);

    /// One operation, which records its result in a history.
    @FunctionalInterface
    interface Request {
        /// Returns false if the server has refused the operation.
        ///
        /// @throws IOException if the outcome is unknown
        boolean send(Wire wire) throws IOException;
    }

    private final ClientThreads threads = new ClientThreads();
    private final AtomicLong answered = new AtomicLong();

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
                    if (request.send(wire)) {
                        answered.incrementAndGet();
                    } else {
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
        return answered.get();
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
