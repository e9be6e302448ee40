package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.Wire;
import io.redpoll.chaos.history.CounterHistory;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Increments and reads of one counter that all clients share.
record CounterRequests(CounterHistory history) {
    private static final String KEY = "counter";

    List<PinnedClients.Request> all() {
        return List.of(this::increment, this::increment, this::read);
    }

    private boolean increment(Wire wire) throws IOException {
        var operation = history.increment();
        return end(operation, wire.ask("INCR", KEY));
    }

    boolean read(Wire wire) throws IOException {
        var operation = history.read();
        return end(operation, wire.ask("GET", KEY));
    }

    /// Records the reply to an operation; returns false if it is an error.
    static boolean end(CounterHistory.Operation operation, @Nullable Object reply) {
        if (reply instanceof Wire.Failure) {
            operation.refused();
            return false;
        }
        operation.answered(number(reply));
        return true;
    }

    /// The number in a reply; 0 for a missing key.
    static long number(@Nullable Object reply) {
        return reply == null ? 0 : Long.parseLong(reply.toString());
    }
}
