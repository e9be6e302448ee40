package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.chaos.history.AppendChecker;
import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.chaos.history.CounterHistory;
import io.redpoll.chaos.history.RegisterHistory;
import io.redpoll.chaos.history.TransferHistory;
import io.redpoll.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Appends, registers, a counter and transfers, all at the same time on one shard.
final class Workloads implements AutoCloseable {
    private static final int CLIENTS = 4;
    private static final int REPLIES_PER_STEP = 300;
    private static final Duration WAIT_MAX = Duration.ofSeconds(60);

    private final AppendHistory appends = new AppendHistory();
    private final RegisterHistory registers = new RegisterHistory();
    private final CounterRequests counter;
    private final TransferRequests transfers;
    private final AppendingWriters appendingWriters;
    private final RegisterClients registerClients;
    private final PinnedClients counterClients;
    private final PinnedClients transferClients;

    Workloads(List<ClusterServer> nodes, Random random) {
        counter = new CounterRequests(new CounterHistory(), new Random(random.nextLong()));
        transfers = new TransferRequests(new TransferHistory(), new Random(random.nextLong()));
        appendingWriters = new AppendingWriters(nodes.getFirst(), CLIENTS, appends);
        registerClients = new RegisterClients(nodes.getFirst(), CLIENTS, registers, random);
        counterClients = new PinnedClients(nodes, counter.all());
        transferClients = new PinnedClients(nodes, transfers.all());
    }

    /// Number of acknowledged reads and writes.
    long answered() {
        return appends.answered() + registerClients.answered() + counterClients.answered() + transferClients.answered();
    }

    /// Waits until some of these nodes have answered some hundred more operations. Only a master does that.
    void awaitAnswersOf(List<ClusterServer> nodes) {
        long wanted = counterClients.answeredBy(nodes) + REPLIES_PER_STEP;
        Await.until(
                REPLIES_PER_STEP + " more answers of " + nodes,
                WAIT_MAX,
                () -> counterClients.answeredBy(nodes) >= wanted);
    }

    /// Waits until each workload has made progress.
    void awaitAnswersOfEach(String when) {
        var before = counts();
        Await.untilNothingMissing(WAIT_MAX, () -> {
            var now = counts();
            boolean isProgress = IntStream.range(0, now.size()).allMatch(i -> now.get(i) > before.get(i));
            return isProgress ? null : "answers for each workload " + when + ": from " + before + " to " + now;
        });
    }

    private List<Long> counts() {
        return List.of(
                appends.answered(), registerClients.answered(), counterClients.answered(), transferClients.answered());
    }

    /// Stops the clients, reads the final data, and returns a sentence for each violation in the histories.
    List<String> stopAndCheck(ClusterUnderTest cluster) throws InterruptedException {
        appendingWriters.stop();
        registerClients.stop();
        counterClients.stop();
        transferClients.stop();
        Await.until("the master answers the last reads", WAIT_MAX, () -> {
            try (var wire = new Wire(cluster.masterOf(0))) {
                return counter.read(wire) > 0 && transfers.read(wire) > 0;
            }
        });
        return Stream.of(
                        AppendChecker.check(appends, appendingWriters.found(), append -> false)
                                .violations(),
                        registers.violations(),
                        counter.history().violations(),
                        transfers.history().violations())
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public String toString() {
        return "%d appends, %d operations on registers, %d on the counter, %d on accounts"
                .formatted(counts().toArray());
    }

    @Override
    public void close() {
        appendingWriters.close();
        registerClients.close();
        counterClients.close();
        transferClients.close();
    }
}
