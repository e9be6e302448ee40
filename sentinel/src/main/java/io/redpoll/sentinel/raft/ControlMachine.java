package io.redpoll.sentinel.raft;

import com.google.protobuf.InvalidProtocolBufferException;
import io.redpoll.platform.file.DurableFile;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlOutcome;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import io.redpoll.sentinel.state.UnknownChangeException;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.file.Files;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/// The state machine for Ratis: applies committed entries to [ControlState], writes and reads snapshots.
///
/// Entries are applied by a thread of Ratis.
final class ControlMachine extends BaseStateMachine {
    private static final Logger LOG = Logger.getLogger(ControlMachine.class.getName());
    private static final String LARGER_HEAP_REMEDY = "it has as much heap as the leader";

    private final SimpleStateMachineStorage snapshotStorage = new SimpleStateMachineStorage();
    private final List<StateListener> listeners = new CopyOnWriteArrayList<>();
    private final Runnable leaveGroupAction;
    private final AtomicLong retainedHeapBytes = new AtomicLong();
    private final AtomicLong bytesSinceSnapshot = new AtomicLong();
    private volatile ControlState state = ControlState.empty();

    /// The log's next index when this sentinel started. Until that index is known, every entry counts as written before
    /// the start.
    private volatile long nextLogIndexAtStartup = Long.MAX_VALUE;

    /// Whether the log contains a change that needs a newer version or a larger heap. Nothing from there on counts
    /// as applied. Used only by Ratis's thread.
    private boolean hasStoppedApplying;

    private volatile @Nullable Throwable logFailure;

    /// Null before the start.
    private volatile @Nullable RaftStorageDirectory storageDirectory;

    /// @param leaveGroupAction ends this sentinel's membership; must not block
    ControlMachine(Runnable leaveGroupAction) {
        this.leaveGroupAction = leaveGroupAction;
    }

    ControlState state() {
        return state;
    }

    void addListener(StateListener listener) {
        listeners.add(listener);
    }

    /// Called after the start, with the index of the next entry.
    void setNextIndexAtStart(long nextIndex) {
        nextLogIndexAtStartup = nextIndex;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage raftStorage) throws IOException {
        getLifeCycle().transition(LifeCycle.State.STARTING);
        super.initialize(server, groupId, raftStorage);
        snapshotStorage.init(raftStorage);
        storageDirectory = raftStorage.getStorageDir();
        requireMembersLoaded(server.getDivision(groupId).getRaftConf());
        loadLatestSnapshot();
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    /// If Ratis cannot read the members, for instance without a free file descriptor, it uses the founders instead.
    private void requireMembersLoaded(RaftConfiguration raftConfiguration) throws IOException {
        var membersFile = RaftDirectory.membersFile(storageDirectory().getRoot().toPath());
        if (raftConfiguration.getLogEntryIndex() == RaftLog.INVALID_LOG_INDEX
                && membersFile.toFile().length() > 0) {
            throw new IOException("cannot read " + membersFile);
        }
    }

    private RaftStorageDirectory storageDirectory() {
        return Objects.requireNonNull(storageDirectory);
    }

    /// Called while another sentinel's snapshot is being installed, because the log does not contain all entries that
    /// this sentinel needs.
    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    /// Called when that snapshot is in place.
    @Override
    public void reinitialize() throws IOException {
        try {
            loadLatestSnapshot();
        } catch (IOException unreadable) {
            notifyLogFailed(unreadable, null);
            throw unreadable;
        }
        getLifeCycle().transition(LifeCycle.State.STARTING);
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    private void loadLatestSnapshot() throws IOException {
        var latestSnapshot = snapshotStorage.loadLatestSnapshot();
        if (latestSnapshot == null) {
            requireNoUnreadableSnapshot();
            return;
        }
        var previousState = state;
        try (var in = Files.newInputStream(latestSnapshot.getFile().getPath())) {
            state = new ControlState(ControlSnapshot.parseFrom(in));
        }
        setLastAppliedTermIndex(latestSnapshot.getTermIndex());
        notifyListeners(previousState, state, ControlEntry.getDefaultInstance(), true);
    }

    /// To Ratis, snapshots that it cannot read look like none.
    private void requireNoUnreadableSnapshot() throws IOException {
        var directory = storageDirectory().getStateMachineDir();
        var fileNames = directory.list();
        if (fileNames == null
                || Stream.of(fileNames).anyMatch(SimpleStateMachineStorage.SNAPSHOT_REGEX.asMatchPredicate())) {
            throw new IOException("cannot read the snapshots in " + directory);
        }
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        var logEntry = transaction.getLogEntry();
        bytesSinceSnapshot.addAndGet(logEntry.getSerializedSize());
        var outcome =
                apply(logEntry.getStateMachineLogEntry().getLogData(), logEntry.getIndex() >= nextLogIndexAtStartup);
        if (!hasStoppedApplying) {
            updateLastAppliedTermIndex(logEntry.getTerm(), logEntry.getIndex());
        }
        return CompletableFuture.completedFuture(toReplyMessage(outcome));
    }

    /// Ratis keeps each reply for a minute, in case the request is repeated. So a reply has no copy of its map. If the
    /// heap runs short meanwhile, the reply gets the current map instead.
    private Message toReplyMessage(ControlOutcome outcome) {
        if (!outcome.hasMap()) {
            return Message.valueOf(ByteString.copyFrom(outcome.toByteArray()));
        }
        var mapReference = new SoftReference<>(outcome.getMap());
        var outcomeWithoutMap = outcome.toBuilder().clearMap().build();
        return () -> {
            var outcomeWithMap =
                    outcomeWithoutMap.toBuilder().setMap(Objects.requireNonNullElse(mapReference.get(), state.map()));
            return ByteString.copyFrom(outcomeWithMap.build().toByteArray());
        };
    }

    /// Raft's own entries must not count as applied, either. Otherwise a snapshot would claim to include the skipped
    /// change.
    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        if (!hasStoppedApplying) {
            super.notifyTermIndexUpdated(term, index);
        }
    }

    /// After a forged snapshot, the log may continue in an earlier term. Ratis would stop there, at every start.
    @Override
    protected boolean updateLastAppliedTermIndex(long term, long index) {
        var lastApplied = getLastAppliedTermIndex();
        return super.updateLastAppliedTermIndex(
                lastApplied == null ? term : Math.max(term, lastApplied.getTerm()), index);
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto raftConfiguration) {
        addRetainedHeapBytes(EntryRate.estimateHeapBytes(raftConfiguration.getSerializedSize()));
    }

    void addRetainedHeapBytes(long bytes) {
        retainedHeapBytes.addAndGet(bytes);
    }

    /// The heap that Ratis keeps until it stops: for lists of members, and for entries that a snapshot has skipped.
    long retainedHeapBytes() {
        return retainedHeapBytes.get();
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        if (logFailure == null) {
            logFailure = cause;
        }
    }

    /// Ratis stops only this member, and not its server, if a leader answers its request for votes with the news that
    /// it was removed.
    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean isWholeServer) {
        if (!isWholeServer) {
            leaveGroupAction.run();
        }
    }

    /// Why the log could not be written; null if that has not happened. Ratis never tries again.
    @Nullable
    Throwable logFailure() {
        return logFailure;
    }

    private static ControlOutcome refusedOutcome(String reason) {
        return ControlOutcome.newBuilder().setReason(reason).build();
    }

    private ControlOutcome apply(ByteString serializedEntry, boolean isNewEntry) {
        if (hasStoppedApplying) {
            return refusedOutcome("this sentinel must be updated");
        }
        ControlEntry entry;
        try {
            entry = ControlEntry.parseFrom(serializedEntry.asReadOnlyByteBuffer());
        } catch (InvalidProtocolBufferException parseFailure) {
            return refusedOutcome("not an entry: " + parseFailure.getMessage());
        }
        var entryRefusal = StateLimits.PROCESS_WIDE.followerRefusalReason(entry);
        if (entryRefusal.isPresent()) {
            return leaveGroupUntil(LARGER_HEAP_REMEDY, entryRefusal.get());
        }
        var previousState = state;
        ControlState.Applied applied;
        try {
            applied = previousState.apply(entry);
        } catch (UnknownChangeException unknownChange) {
            return leaveGroupUntil("you upgrade it", String.valueOf(unknownChange.getMessage()));
        }
        if (StateLimits.mayGrowState(entry)) {
            var stateRefusal = StateLimits.PROCESS_WIDE.followerRefusalReason(
                    previousState.snapshot(), applied.state().snapshot());
            if (stateRefusal.isPresent()) {
                return leaveGroupUntil(LARGER_HEAP_REMEDY, stateRefusal.get());
            }
        }
        state = applied.state();
        if (applied.outcome().getAccepted()) {
            notifyListeners(previousState, state, entry, isNewEntry);
        }
        return entry.hasProposal()
                ? applied.outcome().toBuilder().setMap(state.map()).build()
                : applied.outcome();
    }

    private ControlOutcome leaveGroupUntil(String remedy, String reason) {
        hasStoppedApplying = true;
        LOG.log(Level.SEVERE, "This sentinel leaves the Raft group until {0}: {1}", new Object[] {remedy, reason});
        leaveGroupAction.run();
        return refusedOutcome(reason);
    }

    private void notifyListeners(
            ControlState previousState, ControlState after, ControlEntry entry, boolean isNewEntry) {
        for (var listener : listeners) {
            if (isNewEntry) {
                listener.onApplied(previousState, after, entry);
            } else {
                listener.onReplayed(previousState, after, entry);
            }
        }
    }

    /// Writes a snapshot. The file has a temporary name until its bytes are on disk.
    @Override
    public long takeSnapshot() throws IOException {
        var lastApplied = getLastAppliedTermIndex();
        if (lastApplied == null || lastApplied.equals(TermIndex.INITIAL_VALUE)) {
            return lastApplied == null ? -1 : lastApplied.getIndex();
        }
        var file = snapshotStorage.getSnapshotFile(lastApplied.getTerm(), lastApplied.getIndex());
        DurableFile.write(file.toPath(), state.snapshot().toByteArray());
        var digest = MD5FileUtil.computeAndSaveMd5ForFile(file);
        snapshotStorage.updateLatestSnapshot(
                new SingleFileSnapshotInfo(new FileInfo(file.toPath(), digest), lastApplied));
        bytesSinceSnapshot.set(0);
        return lastApplied.getIndex();
    }

    /// The size of the entries that were applied since the start, or since this member last took a snapshot.
    long bytesSinceSnapshot() {
        return bytesSinceSnapshot.get();
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return snapshotStorage;
    }
}
