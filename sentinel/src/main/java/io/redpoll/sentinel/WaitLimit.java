package io.redpoll.sentinel;

import io.grpc.Context;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;

/// Ends the wait of a new sentinel for its group.
@FunctionalInterface
interface WaitLimit {
    WaitLimit NONE = () -> {};

    /// Called between two attempts.
    ///
    /// @throws SocketTimeoutException if the time is over
    /// @throws InterruptedException if this thread serves a gRPC call whose caller has left
    void throwIfExceeded() throws IOException, InterruptedException;

    /// A limit that begins now.
    static WaitLimit startingNow(Duration timeout) {
        long startedAtNs = System.nanoTime();
        return () -> {
            if (Context.current().isCancelled()) {
                throw new InterruptedException("the call that has asked for this sentinel has ended");
            }
            if (System.nanoTime() - startedAtNs >= timeout.toNanos()) {
                throw new SocketTimeoutException(
                        "the other sentinels have not accepted it within " + timeout.toSeconds() + " s");
            }
        };
    }
}
