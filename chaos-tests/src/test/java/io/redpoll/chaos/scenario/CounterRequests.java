package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.Wire;
import io.redpoll.chaos.history.CounterHistory;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Increments and reads of one counter that all clients share.
record CounterRequests(CounterHistory history, Random random) {
    private static final String KEY = "counter";
    private static final int PIPELINE_MAX = 128;

    List<PinnedClients.Request> all() {
        return List.of(this::incrementInPipeline, this::incrementInPipeline, this::read);
    }

    /// Sends one increment, and if the node accepts it, a pipeline of increments. So a replica has little to refuse.
    private int incrementInPipeline(Wire wire) throws IOException {
        return increment(wire, 1) == 0 ? 0 : 1 + increment(wire, 1 + random.nextInt(PIPELINE_MAX));
    }

    private int increment(Wire wire, int count) throws IOException {
        var operations = Stream.generate(history::increment).limit(count).toList();
        wire.send(Collections.nCopies(count, List.of("INCR", KEY)));
        int answered = 0;
        for (var operation : operations) {
            answered += end(operation, wire.read());
        }
        return answered;
    }

    int read(Wire wire) throws IOException {
        var operation = history.read();
        return end(operation, wire.ask("GET", KEY));
    }

    /// Records the reply to an operation; returns 0 if it is an error, otherwise 1.
    static int end(CounterHistory.Operation operation, @Nullable Object reply) {
        if (reply instanceof Wire.Failure) {
            operation.refused();
            return 0;
        }
        operation.answered(number(reply));
        return 1;
    }

    /// The number in a reply; 0 for a missing key.
    static long number(@Nullable Object reply) {
        return reply == null ? 0 : Long.parseLong(reply.toString());
    }
}
