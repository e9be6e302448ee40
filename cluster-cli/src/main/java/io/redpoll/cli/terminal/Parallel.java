package io.redpoll.cli.terminal;

import io.redpoll.proto.error.ErrorText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/// Sends the same request to many processes in parallel, so that processes that do not answer cost only one timeout in
/// total.
public final class Parallel {
    private static final int CONCURRENCY_MAX = 64;

    private Parallel() {}

    /// Returns the answers, in the order of `targets`.
    ///
    /// @throws OperatorException with the reason of the first failure
    public static <T, R> List<R> mapInParallel(Collection<T> targets, Function<T, R> function) {
        var concurrencyPermits = new Semaphore(CONCURRENCY_MAX);
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            var futures = new ArrayList<Future<R>>();
            for (var target : targets) {
                futures.add(executor.submit(() -> {
                    concurrencyPermits.acquire();
                    try {
                        return function.apply(target);
                    } finally {
                        concurrencyPermits.release();
                    }
                }));
            }
            var results = new ArrayList<R>();
            for (var future : futures) {
                results.add(future.get());
            }
            return results;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof OperatorException known ? known : new OperatorException(ErrorText.of(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new OperatorException("interrupted");
        }
    }
}
