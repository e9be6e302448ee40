package io.redpoll.node.replication.stream;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replay.Applier;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.Master;
import io.redpoll.node.store.LoadLimit;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.rpc.Frames;
import io.redpoll.proto.rpc.Publication;
import io.redpoll.proto.rpc.Welcome;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Changes this node's data as a [FeedReceiver] decides. Used by the event loop of one [GrpcLink].
public final class ReplicaData implements FeedReceiver.Node, AutoCloseable {
    private static final Logger LOG = Logger.getLogger(ReplicaData.class.getName());
    private static final long DISK_CONGESTION_POLL_NS = 1_000_000;

    private final LocalData localDataset;
    private final Appliers appliers;
    private final SnapshotStarter snapshotStarter;
    private final DataReplacement dataReplacement;
    private final DataLossPolicy dataLossPolicy;
    private final Consumer<Publication> onPublished;
    private final ReassemblyBuffer incomingFramesBuffer = new ReassemblyBuffer();
    private final MemoryThrottle memoryThrottle;
    private final RecordCheck recordValidator;
    private @Nullable Applier applier;
    private long skippedCommandCount;

    /// When the last broadcast has ended, and how long it has taken.
    private long lastInvalidationEndedAtNs;

    private long lastInvalidationDurationNs;
    private volatile boolean isCancelled;

    /// @param onPublished receives the messages that are published on the master
    ReplicaData(
            LocalData localDataset,
            Appliers appliers,
            SnapshotStarter snapshotStarter,
            DataReplacement dataReplacement,
            RecordCheck recordValidator,
            DataLossPolicy dataLossPolicy,
            Consumer<Publication> onPublished) {
        this.localDataset = localDataset;
        this.appliers = appliers;
        this.snapshotStarter = snapshotStarter;
        this.dataReplacement = dataReplacement;
        this.dataLossPolicy = dataLossPolicy;
        this.onPublished = onPublished;
        this.recordValidator = recordValidator;
        this.memoryThrottle = new MemoryThrottle(MemoryCeiling.PROCESS, localDataset.monotonicClock());
    }

    /// Ends all waits soon. Called by any thread.
    void cancelWaits() {
        isCancelled = true;
    }

    @Override
    public long keyCount() {
        return localDataset.keyCount();
    }

    @Override
    public boolean hasUnappliedRecord() {
        return localDataset.recovery().missingWrites().areWritesMissing();
    }

    @Override
    public boolean isDiskFull() {
        return localDataset.servingState().hasRestriction(ServingState.DISK_FULL);
    }

    @Override
    public boolean allowsDataReplacement(Master master, String lossDescription)
            throws IOException, InterruptedException {
        return dataLossPolicy.tryAllowDataReplacement(master, lossDescription, () -> isCancelled);
    }

    @Override
    public boolean tryBackUpUnrelatedData(Master master) throws InterruptedException {
        return dataLossPolicy.backUpUnrelatedData(master, () -> isCancelled);
    }

    @Override
    public boolean tryRollBackTo(long position) throws IOException, InterruptedException {
        return dataReplacement.rollBackTo(position, () -> isCancelled);
    }

    @Override
    public void countLostBytes(long bytes) {
        localDataset.recovery().reloader().addRolledBackBytes(bytes);
    }

    @Override
    public FullSync beginFullSync(Welcome welcome, EpochTable epochHistory) throws IOException {
        return dataReplacement.beginFullSync(
                welcome.getStartOffset(),
                epochHistory,
                incomingFramesBuffer,
                welcome.getMemoryBytes(),
                () -> isCancelled);
    }

    @Override
    public void append(Frames frames) {
        long journalOffset = frames.getOffset() - incomingFramesBuffer.size();
        incomingFramesBuffer.add(frames.getBytes());
        if (frames.getMore()) {
            memoryThrottle.awaitRoom(frames.getBytes().size());
            return;
        }
        validateFrames(incomingFramesBuffer.address(), incomingFramesBuffer.size());
        memoryThrottle.awaitRoom(2L * incomingFramesBuffer.size()); // for the journal and for the data
        LoadLimit.requireRoomForMasterData(2L * incomingFramesBuffer.size());
        localDataset.journal().requireEndsAt(journalOffset);
        applyAndAppendToJournal(journalOffset);
    }

    /// Records that fail are kept, because a newer version may be able to apply them. But not under a memory limit, or
    /// if the heap was short: the commands that have not run may be too large for the next start.
    private void applyAndAppendToJournal(long journalOffset) {
        var loadLimit = localDataset.keyspace().loadLimit();
        snapshotStarter.lockForJournalApply();
        loadLimit.beginReplication();
        boolean mayAppendToJournal = MemoryCeiling.MEMORY_LIMIT_BYTES == 0;
        try {
            applyFrames(incomingFramesBuffer.address(), incomingFramesBuffer.size());
            mayAppendToJournal = true;
        } finally {
            loadLimit.endReplication();
            try {
                if (mayAppendToJournal && !loadLimit.isExceeded()) {
                    localDataset
                            .journal()
                            .appendFrames(journalOffset, incomingFramesBuffer.address(), incomingFramesBuffer.size());
                }
            } finally {
                snapshotStarter.unlockAfterJournalApply();
            }
        }
        incomingFramesBuffer.clear();
    }

    /// Keeps records out of the journal with which the append-only file could not be loaded.
    private void validateFrames(long address, int length) {
        Frame.requireWholeFrames(address, length);
        try {
            for (long frameAddress = address;
                    frameAddress < address + length;
                    frameAddress += Frame.totalBytes(frameAddress)) {
                if ((Frame.flags(frameAddress) & (Frame.FLAG_EPOCH_START | Frame.FLAG_NOOP)) == 0) {
                    recordValidator.requireValidRecord(frameAddress);
                }
            }
        } catch (IllegalStateException e) {
            localDataset.recovery().missingWrites().onApplyFailed();
            throw e;
        }
    }

    private void applyFrames(long address, int length) {
        try {
            if (applier == null) {
                applier = appliers.forJournal(localDataset.keyspace());
                applier.deferInvalidations();
                applier.skipFailedCommandsIf(this::excuseFailureByLocalWrites);
            }
            for (long frameAddress = address;
                    frameAddress < address + length;
                    frameAddress += Frame.totalBytes(frameAddress)) {
                if ((Frame.flags(frameAddress) & (Frame.FLAG_EPOCH_START | Frame.FLAG_NOOP)) == 0) {
                    applier.applyRecord(
                            Frame.db(frameAddress),
                            Frame.payloadAddress(frameAddress),
                            Frame.payloadLength(frameAddress));
                }
            }
            localDataset.keyspace().loadLimit().requireRoom(length); // for the journal
        } catch (RuntimeException | StackOverflowError | AssertionError e) {
            localDataset.recovery().missingWrites().onApplyFailed();
            throw new IllegalStateException(e);
        }
    }

    /// Whether local writes may have made a command of the master fail. Logs ever fewer of these failures.
    private boolean excuseFailureByLocalWrites(String failure) {
        if (!localDataset.servingState().localWrites().hasAny()) {
            return false;
        }
        if (Long.bitCount(++skippedCommandCount) == 1) {
            LOG.log(
                    Level.WARNING,
                    "Skipped a command of the master that fails after writes on this replica ({0} so far): {1}",
                    new Object[] {Long.toString(skippedCommandCount), failure});
        }
        return true;
    }

    /// Sends the broadcasts of the applied writes to tracking clients, unless that would take more than half of this
    /// thread's time.
    ///
    /// @return false if they wait for a later call
    boolean trySendInvalidations() {
        if (applier == null || !applier.hasPendingInvalidations()) {
            return true;
        }
        long beganNs = localDataset.monotonicClock().nowNs();
        if (lastInvalidationDurationNs > 0 && beganNs - lastInvalidationEndedAtNs < lastInvalidationDurationNs) {
            return false;
        }
        applier.sendInvalidations();
        lastInvalidationEndedAtNs = localDataset.monotonicClock().nowNs();
        lastInvalidationDurationNs = lastInvalidationEndedAtNs - beganNs;
        return true;
    }

    /// Called periodically, so that the defragmenter can free the memory around these blocks.
    void releaseCachedBlocks() {
        if (applier != null) {
            applier.releaseCachedBlocks();
        }
    }

    /// Called when the connection has ended.
    void dropIncompleteRecord() {
        incomingFramesBuffer.clear();
    }

    @Override
    public void awaitAofCatchUp() {
        while (localDataset.journal().file().isLaggingTooFar() && !isCancelled && !isDiskFull()) {
            localDataset.monotonicClock().parkNs(this, DISK_CONGESTION_POLL_NS);
        }
    }

    @Override
    public void onLinkUp() {
        dataLossPolicy.allowReadsAgain();
        localDataset.servingState().liftRestrictions(ServingState.STALE_REPLICA);
    }

    @Override
    public void onPublication(Publication publication) {
        onPublished.accept(publication);
    }

    @Override
    public void close() {
        if (applier != null) {
            applier.sendInvalidations();
            applier.close();
        }
        incomingFramesBuffer.close();
    }
}
