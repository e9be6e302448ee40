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
import org.jspecify.annotations.Nullable;

/// Changes this node's data as a [FeedReceiver] decides. Used by the event loop of one [GrpcLink].
public final class ReplicaData implements FeedReceiver.Node, AutoCloseable {
    private static final long DISK_CONGESTION_POLL_NS = 1_000_000;

    private final LocalData data;
    private final Appliers appliers;
    private final SnapshotStarter snapshots;
    private final DataReplacement replacement;
    private final DataLossPolicy dataLossPolicy;
    private final Consumer<Publication> onPublished;
    private final ReassemblyBuffer buffer = new ReassemblyBuffer();
    private final MemoryThrottle throttle;
    private final RecordCheck recordCheck;
    private @Nullable Applier applier;

    /// When the last broadcast has ended, and how long it has taken.
    private long invalidationEndedAtNs;

    private long invalidationDurationNs;
    private volatile boolean isCancelled;

    /// @param onPublished receives the messages that are published on the master
    ReplicaData(
            LocalData data,
            Appliers appliers,
            SnapshotStarter snapshots,
            DataReplacement replacement,
            RecordCheck recordCheck,
            DataLossPolicy dataLossPolicy,
            Consumer<Publication> onPublished) {
        this.data = data;
        this.appliers = appliers;
        this.snapshots = snapshots;
        this.replacement = replacement;
        this.dataLossPolicy = dataLossPolicy;
        this.onPublished = onPublished;
        this.recordCheck = recordCheck;
        this.throttle = new MemoryThrottle(MemoryCeiling.PROCESS, data.monotonicClock());
    }

    /// Ends all waits soon. Called by any thread.
    void cancelWaits() {
        isCancelled = true;
    }

    @Override
    public long keyCount() {
        return data.keyCount();
    }

    @Override
    public boolean hasUnappliedRecord() {
        return data.recovery().missingWrites().hasAny();
    }

    @Override
    public boolean isDiskFull() {
        return data.servingState().hasRestriction(ServingState.DISK_FULL);
    }

    @Override
    public boolean allowsDataReplacement(Master master, String loss) throws IOException, InterruptedException {
        return dataLossPolicy.tryAllowDataReplacement(master, loss, () -> isCancelled);
    }

    @Override
    public boolean backUpUnrelatedData(Master master) throws InterruptedException {
        return dataLossPolicy.backUpUnrelatedData(master, () -> isCancelled);
    }

    @Override
    public boolean rollBackTo(long position) throws IOException, InterruptedException {
        return replacement.rollBackTo(position, () -> isCancelled);
    }

    @Override
    public void countLostBytes(long bytes) {
        data.recovery().reloader().addRolledBackBytes(bytes);
    }

    @Override
    public FullSync beginFullSync(Welcome welcome, EpochTable history) throws IOException {
        return replacement.beginFullSync(
                welcome.getStartOffset(), history, buffer, welcome.getMemoryBytes(), () -> isCancelled);
    }

    @Override
    public void append(Frames frames) {
        long offset = frames.getOffset() - buffer.size();
        buffer.add(frames.getBytes());
        if (frames.getMore()) {
            throttle.awaitRoom(frames.getBytes().size());
            return;
        }
        validateFrames(buffer.address(), buffer.size());
        throttle.awaitRoom(2L * buffer.size()); // for the journal and for the data
        LoadLimit.requireRoomForMasterData(2L * buffer.size());
        data.journal().requireEndsAt(offset);
        applyAndAppendToJournal(offset);
    }

    /// Records that fail are kept, because a newer version may be able to apply them. But not under a memory limit, or
    /// if the heap was short: the commands that have not run may be too large for the next start.
    private void applyAndAppendToJournal(long offset) {
        var limit = data.keyspace().loadLimit();
        snapshots.lockForJournalApply();
        limit.beginReplication();
        boolean mayKeep = MemoryCeiling.MEMORY_LIMIT_BYTES == 0;
        try {
            applyFrames(buffer.address(), buffer.size());
            mayKeep = true;
        } finally {
            limit.endReplication();
            try {
                if (mayKeep && !limit.isExceeded()) {
                    data.journal().appendFrames(offset, buffer.address(), buffer.size());
                }
            } finally {
                snapshots.unlockAfterJournalApply();
            }
        }
        buffer.clear();
    }

    /// Keeps records out of the journal with which the append-only file could not be loaded.
    private void validateFrames(long address, int length) {
        Frame.requireWholeFrames(address, length);
        try {
            for (long frame = address; frame < address + length; frame += Frame.totalBytes(frame)) {
                if ((Frame.flags(frame) & (Frame.FLAG_EPOCH_START | Frame.FLAG_NOOP)) == 0) {
                    recordCheck.check(frame);
                }
            }
        } catch (IllegalStateException e) {
            data.recovery().missingWrites().onApplyFailed();
            throw e;
        }
    }

    private void applyFrames(long address, int length) {
        try {
            if (applier == null) {
                applier = appliers.forJournal(data.keyspace());
                applier.deferInvalidations();
            }
            for (long frame = address; frame < address + length; frame += Frame.totalBytes(frame)) {
                if ((Frame.flags(frame) & (Frame.FLAG_EPOCH_START | Frame.FLAG_NOOP)) == 0) {
                    applier.applyRecord(Frame.db(frame), Frame.payloadAddress(frame), Frame.payloadLength(frame));
                }
            }
            data.keyspace().loadLimit().requireRoom(length); // for the journal
        } catch (RuntimeException | StackOverflowError | AssertionError e) {
            data.recovery().missingWrites().onApplyFailed();
            throw new IllegalStateException(e);
        }
    }

    /// Sends the broadcasts of the applied writes to tracking clients, unless that would take more than half of this
    /// thread's time.
    ///
    /// @return false if they wait for a later call
    boolean trySendInvalidations() {
        if (applier == null || !applier.hasPendingInvalidations()) {
            return true;
        }
        long beganNs = data.monotonicClock().nowNs();
        if (invalidationDurationNs > 0 && beganNs - invalidationEndedAtNs < invalidationDurationNs) {
            return false;
        }
        applier.sendInvalidations();
        invalidationEndedAtNs = data.monotonicClock().nowNs();
        invalidationDurationNs = invalidationEndedAtNs - beganNs;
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
        buffer.clear();
    }

    @Override
    public void awaitAofCatchUp() {
        while (data.journal().file().isLaggingTooFar() && !isCancelled && !isDiskFull()) {
            data.monotonicClock().parkNs(this, DISK_CONGESTION_POLL_NS);
        }
    }

    @Override
    public void onLinkUp() {
        dataLossPolicy.reset();
        data.servingState().liftRestrictions(ServingState.STALE_REPLICA);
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
        buffer.close();
    }
}
