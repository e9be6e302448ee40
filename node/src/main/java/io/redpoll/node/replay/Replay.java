package io.redpoll.node.replay;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.NativeBytes;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Logger;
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
    private static final Logger LOG = Logger.getLogger(Replay.class.getName());
    private static final int BATCHES_PER_WORKER = 4;

    /// The most heap memory that the batches and the applier of a lane keep.
    private static final int HEAP_BYTES_PER_WORKER = 5 << 20;

    /// So few commands run faster than another thread wakes up. A file may have a DEL, which runs alone, after each
    /// SET.
    private static final int CALLER_THREAD_COMMANDS_MAX = 32;

    /// Defragments between two commands.
    @FunctionalInterface
    public interface Compaction {
        /// Called after each command, by the thread that has applied it. That thread holds no slot lock.
        ///
        /// @param releaseCaches frees the blocks that the replay has cached; may be run only during this call
        void runIfNeeded(Keyspace loadingKeyspace, Runnable releaseCaches);
    }

    private final Keyspace keyspace;
    private final Applier serialApplier;
    private final Runnable afterCommand;
    private final List<Lane> slotRangeWorkers = new ArrayList<>();
    private final AtomicReference<@Nullable RuntimeException> fatalFailure = new AtomicReference<>();
    private final NativeBytes clusterWord = new NativeBytes();
    private final NativeBytes flushslotWord = new NativeBytes();
    private final NativeBytes slotWord = new NativeBytes();
    private boolean hasSkippedIndex;
    private long failedCommandCount;
    private String firstCommandError = "";

    public Replay(Appliers appliers, Keyspace keyspace, Compaction compaction) {
        this.keyspace = keyspace;
        Runnable releaseCaches = this::releaseCaches;
        afterCommand = () -> compaction.runIfNeeded(keyspace, releaseCaches);
        serialApplier = appliers.forFile(keyspace, this::recordFailedCommand);
        int workerCount = MemoryCeiling.PROCESS.bytes() > 0
                ? 1
                : Math.clamp(
                        HeapBudget.COMMANDS.bytesMax() / HEAP_BYTES_PER_WORKER,
                        1,
                        Runtime.getRuntime().availableProcessors());
        for (int i = 0; i < workerCount; i++) {
            slotRangeWorkers.add(new Lane(appliers.forFile(keyspace, this::recordFailedCommand), i));
        }
    }

    /// Applies one command, now or later.
    ///
    /// @param arguments the command name and its arguments. Their bytes must stay valid until [#awaitAllApplied()]
    /// @param argumentCount the number of arguments, including the name
    /// @throws IllegalArgumentException if there is no such command
    /// @throws IllegalStateException if an earlier command could not be run
    public void apply(int db, Slice[] arguments, int argumentCount) {
        if (ForeignCommands.isSlotDeletion(arguments, argumentCount)) {
            deleteSlots(ForeignCommands.deletedSlots(arguments, argumentCount));
        } else if (ForeignCommands.isIndexDefinition(arguments, argumentCount)) {
            warnOfIndexOnce();
        } else if (!ForeignCommands.isMigrationState(arguments, argumentCount)) {
            apply(serialApplier.findCommand(arguments, argumentCount), db, arguments, argumentCount);
        }
    }

    private void apply(Command command, int db, Slice[] arguments, int argumentCount) {
        if (command.hasOneKey()
                && argumentCount > command.firstKeyIndex
                && argumentCount <= CommandBatch.ARGUMENTS_MAX) {
            workerOfSlot(arguments[command.firstKeyIndex].slot())
                    .batchWithRoom()
                    .add(command, db, arguments, argumentCount);
        } else {
            awaitAllApplied();
            serialApplier.applyCommand(command, db, arguments, argumentCount);
            afterCommand.run();
        }
    }

    private void deleteSlots(BitSet slots) {
        awaitAllApplied();
        for (int db = 0; db < keyspace.databaseCount(); db++) {
            int slot = keyspace.keyCount(db) == 0 ? -1 : slots.nextSetBit(0);
            for (; slot >= 0; slot = slots.nextSetBit(slot + 1)) {
                if (keyspace.keyCount(db, slot) > 0) {
                    flushSlot(db, slot);
                }
            }
        }
    }

    private void flushSlot(int db, int slot) {
        Slice[] words = {
            clusterWord.copyOf("CLUSTER".getBytes(US_ASCII)),
            flushslotWord.copyOf("FLUSHSLOT".getBytes(US_ASCII)),
            slotWord.copyOf(Integer.toString(slot).getBytes(US_ASCII))
        };
        apply(serialApplier.findCommand(words, words.length), db, words, words.length);
    }

    private void warnOfIndexOnce() {
        if (!hasSkippedIndex) {
            hasSkippedIndex = true;
            LOG.warning("Skipped the commands of the append-only file that define search indexes (FT.CREATE)");
        }
    }

    /// Called before a command with this many arguments is read. A very long one may need the heap of all lanes.
    public void freeHeapForManyArguments(int argumentCount) {
        if (argumentCount > HEAP_BYTES_PER_WORKER / CommandMemory.OVERHEAD_BYTES_PER_ARGUMENT) {
            awaitAllApplied();
            slotRangeWorkers.forEach(Lane::shrinkBatches);
        }
    }

    /// A single lane never runs at the same time as [#serialApplier]. With several, there is no limit to keep.
    private void releaseCaches() {
        if (slotRangeWorkers.size() == 1) {
            serialApplier.releaseCachedBlocks();
            slotRangeWorkers.getFirst().applier.releaseCachedBlocks();
        }
    }

    private synchronized void recordFailedCommand(String error) {
        if (failedCommandCount == 0) {
            firstCommandError = error;
        }
        failedCommandCount++;
    }

    /// How many commands failed, for instance LPUSH on a string. They are skipped, as in Redis.
    public synchronized long failedCommandCount() {
        return failedCommandCount;
    }

    /// Name and error of the first command that failed.
    public synchronized String firstCommandError() {
        return firstCommandError;
    }

    /// The lane of a slot. Neighbouring slots share cache lines, so they belong to the same lane.
    private Lane workerOfSlot(int slot) {
        return slotRangeWorkers.get(slot * slotRangeWorkers.size() / HashSlot.COUNT);
    }

    /// Returns when all commands have been applied.
    ///
    /// @throws IllegalStateException if a command could not be applied
    public void awaitAllApplied() {
        slotRangeWorkers.forEach(Lane::awaitAllApplied);
        var fatalError = fatalFailure.get();
        if (fatalError != null) {
            throw fatalError;
        }
    }

    /// Drops commands that have not been applied yet, and waits for those in progress.
    @Override
    public void close() {
        slotRangeWorkers.forEach(Lane::close);
        serialApplier.close();
    }

    private void applyAndClear(Applier applier, CommandBatch batch) {
        try {
            if (fatalFailure.get() == null) {
                applier.applyBatch(batch, afterCommand);
            }
        } catch (RuntimeException e) {
            fatalFailure.compareAndSet(null, e);
        } finally {
            batch.clear();
        }
    }

    /// A thread, and the batches that are passed to it and returned.
    private final class Lane {
        private final Applier applier;
        private final ExecutorService executor;
        private final Queue<CommandBatch> idleBatches = new ConcurrentLinkedQueue<>();

        /// One permit for each idle batch.
        private final Semaphore idleBatchPermits = new Semaphore(BATCHES_PER_WORKER);

        private CommandBatch currentBatch = new CommandBatch();

        private Lane(Applier applier, int workerNumber) {
            this.applier = applier;
            executor = Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().name("load-" + workerNumber).daemon().factory());
            for (int i = 0; i < BATCHES_PER_WORKER; i++) {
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
            idleBatchPermits.acquireUninterruptibly();
            var batch = currentBatch;
            currentBatch = Objects.requireNonNull(idleBatches.poll());
            executor.execute(() -> {
                try {
                    applyAndClear(applier, batch);
                } finally {
                    idleBatches.add(batch);
                    idleBatchPermits.release();
                }
            });
        }

        private void awaitAllApplied() {
            if (currentBatch.commandCount() > CALLER_THREAD_COMMANDS_MAX) {
                submitBatch();
            }
            idleBatchPermits.acquireUninterruptibly(BATCHES_PER_WORKER);
            idleBatchPermits.release(BATCHES_PER_WORKER);
            if (currentBatch.commandCount() > 0) {
                applyAndClear(serialApplier, currentBatch);
            }
        }

        /// Frees the arrays that have grown. Call it after [#awaitAllApplied()].
        private void shrinkBatches() {
            currentBatch.releaseArgumentArrays();
            idleBatches.forEach(CommandBatch::releaseArgumentArrays);
        }

        private void close() {
            executor.close();
            applier.close();
        }
    }
}
