package io.redpoll.node.replay;

import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Applies the commands of a file on all cores. The slot of a key determines which thread (lane) runs its commands, so
/// they stay in order. A command that does not have exactly one key, or has very many arguments, runs alone, after all
/// commands before it. No other thread may use the keyspace meanwhile.
///
/// With a memory limit or `maxmemory` there is only one lane. Otherwise a lane could write before another one has
/// deleted, and the data would grow beyond what the node ever held.
///
/// Used by the thread that reads the file.
public final class Replay implements AutoCloseable {
    private static final int BATCHES_PER_LANE = 4;

    /// The most heap memory that the batches and the applier of a lane keep.
    private static final int HEAP_BYTES_PER_LANE = 5 << 20;

    /// So few commands run faster than another thread wakes up. A file may have a DEL, which runs alone, after each
    /// SET.
    private static final int INLINE_COMMANDS_MAX = 32;

    /// Defragments between two commands.
    @FunctionalInterface
    public interface Compaction {
        /// Called after each command, by the thread that has applied it. That thread holds no slot lock.
        ///
        /// @param releaseCaches frees the blocks that the replay has cached; may be run only during this call
        void runIfNeeded(Keyspace loaded, Runnable releaseCaches);
    }

    private final Applier serialApplier;
    private final Runnable afterCommand;
    private final List<Lane> lanes = new ArrayList<>();
    private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    private long failedCommandCount;
    private String firstFailure = "";

    public Replay(Appliers appliers, Keyspace keyspace, Compaction compaction) {
        Runnable releaseCaches = this::releaseCaches;
        afterCommand = () -> compaction.runIfNeeded(keyspace, releaseCaches);
        serialApplier = appliers.forFile(keyspace, this::recordFailure);
        int count = MemoryCeiling.PROCESS.bytes() > 0
                ? 1
                : Math.clamp(
                        HeapBudget.COMMANDS.bytesMax() / HEAP_BYTES_PER_LANE,
                        1,
                        Runtime.getRuntime().availableProcessors());
        for (int i = 0; i < count; i++) {
            lanes.add(new Lane(appliers.forFile(keyspace, this::recordFailure), i));
        }
    }

    /// Applies one command, now or later.
    ///
    /// @param arguments the command name and its arguments. Their bytes must stay valid until [#awaitAllApplied()]
    /// @param count the number of arguments, including the name
    /// @throws IllegalArgumentException if there is no such command
    /// @throws IllegalStateException if an earlier command could not be run
    public void apply(int db, Slice[] arguments, int count) {
        var command = serialApplier.findCommand(arguments, count);
        if (command.hasOneKey() && count > command.firstKey && count <= CommandBatch.ARGUMENTS_MAX) {
            laneOfSlot(arguments[command.firstKey].slot()).batchWithRoom().add(command, db, arguments, count);
        } else {
            awaitAllApplied();
            serialApplier.applyCommand(command, db, arguments, count);
            afterCommand.run();
        }
    }

    /// Called before a command with this many arguments is read. A very long one may need the heap of all lanes.
    public void prepareForArguments(int count) {
        if (count > HEAP_BYTES_PER_LANE / CommandMemory.BYTES_PER_ARGUMENT) {
            awaitAllApplied();
            lanes.forEach(Lane::shrinkBatches);
        }
    }

    /// A single lane never runs at the same time as [#serialApplier]. With several, there is no limit to keep.
    private void releaseCaches() {
        if (lanes.size() == 1) {
            serialApplier.releaseCachedBlocks();
            lanes.getFirst().applier.releaseCachedBlocks();
        }
    }

    private synchronized void recordFailure(String error) {
        if (failedCommandCount == 0) {
            firstFailure = error;
        }
        failedCommandCount++;
    }

    /// How many commands failed, for instance LPUSH on a string. They are skipped, as in Redis.
    public synchronized long failedCommandCount() {
        return failedCommandCount;
    }

    /// Name and error of the first command that failed.
    public synchronized String firstFailure() {
        return firstFailure;
    }

    /// The lane of a slot. Neighbouring slots share cache lines, so they belong to the same lane.
    private Lane laneOfSlot(int slot) {
        return lanes.get(slot * lanes.size() / HashSlot.COUNT);
    }

    /// Returns when all commands have been applied.
    ///
    /// @throws IllegalStateException if a command could not be applied
    public void awaitAllApplied() {
        lanes.forEach(Lane::awaitAllApplied);
        var failed = failure.get();
        if (failed != null) {
            throw failed;
        }
    }

    /// Drops commands that have not been applied yet, and waits for those in progress.
    @Override
    public void close() {
        lanes.forEach(Lane::close);
        serialApplier.close();
    }

    private void applyAndClear(Applier applier, CommandBatch batch) {
        try {
            if (failure.get() == null) {
                applier.applyBatch(batch, afterCommand);
            }
        } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
        } finally {
            batch.clear();
        }
    }

    /// A thread, and the batches that are passed to it and returned.
    private final class Lane {
        private final Applier applier;
        private final ExecutorService thread;
        private final Queue<CommandBatch> idleBatches = new ConcurrentLinkedQueue<>();

        /// One permit for each idle batch.
        private final Semaphore idlePermits = new Semaphore(BATCHES_PER_LANE);

        private CommandBatch currentBatch = new CommandBatch();

        private Lane(Applier applier, int number) {
            this.applier = applier;
            thread = Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().name("load-" + number).daemon().factory());
            for (int i = 0; i < BATCHES_PER_LANE; i++) {
                idleBatches.add(new CommandBatch());
            }
        }

        /// The batch to which the next command is added.
        private CommandBatch batchWithRoom() {
            if (currentBatch.isFull()) {
                submitBatch();
            }
            return currentBatch;
        }

        private void submitBatch() {
            idlePermits.acquireUninterruptibly();
            var batch = currentBatch;
            currentBatch = Objects.requireNonNull(idleBatches.poll());
            thread.execute(() -> {
                try {
                    applyAndClear(applier, batch);
                } finally {
                    idleBatches.add(batch);
                    idlePermits.release();
                }
            });
        }

        private void awaitAllApplied() {
            if (currentBatch.count() > INLINE_COMMANDS_MAX) {
                submitBatch();
            }
            idlePermits.acquireUninterruptibly(BATCHES_PER_LANE);
            idlePermits.release(BATCHES_PER_LANE);
            if (currentBatch.count() > 0) {
                applyAndClear(serialApplier, currentBatch);
            }
        }

        /// Frees the arrays that have grown. Call it after [#awaitAllApplied()].
        private void shrinkBatches() {
            currentBatch.shrink();
            idleBatches.forEach(CommandBatch::shrink);
        }

        private void close() {
            thread.close();
            applier.close();
        }
    }
}
