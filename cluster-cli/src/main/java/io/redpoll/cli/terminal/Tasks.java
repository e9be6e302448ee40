package io.redpoll.cli.terminal;

import io.redpoll.proto.error.ErrorText;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Tasks that run in parallel, one thread each, while the operator sees their progress.
public final class Tasks<T> implements AutoCloseable {
    private static final long PROGRESS_INTERVAL_MS = 1_000;

    private final ExecutorService executor = Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().daemon().name("task-", 0).factory());
    private final List<Future<T>> futures = new ArrayList<>();

    public void submit(Callable<T> task) {
        futures.add(executor.submit(task));
    }

    /// Waits for all tasks.
    ///
    /// @param onProgress called once a second, and at the end
    /// @throws OperatorException with the reason of the first failure
    public List<T> awaitAll(Runnable onProgress) {
        var results = new ArrayList<T>();
        for (var task : futures) {
            results.add(awaitTask(task, onProgress));
        }
        onProgress.run();
        return results;
    }

    private T awaitTask(Future<T> task, Runnable onProgress) {
        while (true) {
            try {
                return task.get(PROGRESS_INTERVAL_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException notYet) {
                onProgress.run();
                for (var other : futures) {
                    if (other.state() == Future.State.FAILED) {
                        return awaitTask(other, onProgress);
                    }
                }
            } catch (ExecutionException e) {
                throw e.getCause() instanceof OperatorException known ? known : new OperatorException(ErrorText.of(e));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new OperatorException("interrupted");
            }
        }
    }

    /// Cancels the tasks that are not done, and waits for their end.
    @Override
    public void close() {
        futures.forEach(task -> task.cancel(true));
        executor.close();
    }
}
