package io.redpoll.sentinel.raft;

import static io.redpoll.sentinel.raft.RaftMessages.requireValid;

import com.google.protobuf.Descriptors.Descriptor;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;

/// Decides which entries and snapshots of a leader this member takes. The sender may only claim to lead, so that
/// they have not passed an [EntryAdmission]. Safe for any thread; takes one request at a time.
final class FollowerAdmission {

    /// The heap for an entry until it is applied, without its bytes.
    private static final int HEAP_BYTES_PER_UNAPPLIED_ENTRY = 384;

    /// Twice what a leader can have without a commit. A start and a stop wait until the entries are applied.
    private static final int UNAPPLIED_ENTRIES_MAX = 2 * RaftServerConfigKeys.Write.ELEMENT_LIMIT_DEFAULT;

    /// Ratis has a segment and a map for each term. It keeps the place of a replaced entry as long as any entry of
    /// that term exists.
    private static final int HEAP_BYTES_PER_TERM = 1200;

    private static final int HEAP_BYTES_PER_REPLACED_ENTRY = 40;

    /// How often a request that waits for the log checks whether the member still runs.
    private static final long ALIVE_CHECK_INTERVAL_MS = 200;

    /// Replaces the id of each request with a snapshot. Ratis names a directory after it, and the JDK keeps each such
    /// name until the process ends.
    private static final String SNAPSHOT_REQUEST_ID = "received";

    private final RaftServer server;
    private final Supplier<ControlState> currentState;
    private final EntryRate memberListRateLimiter;
    private final LogPositions logPositionAdmission;
    private final StateLimits limits;

    /// Higher than the two rates of a leader together.
    private final EntryRate changeRateLimiter;

    /// By the index of the entry.
    private final NavigableMap<Long, Integer> unappliedBytesByIndex = new TreeMap<>();

    /// Whether the entries that the log had at the start are charged.
    private boolean isExistingLogCharged;

    /// The term of the last entry that was charged.
    private long lastChargedTerm;

    /// @param memberListRateLimiter limits the entries with a list of members, and those that replace others
    FollowerAdmission(
            RaftServer server,
            Supplier<ControlState> currentState,
            EntryRate memberListRateLimiter,
            LogPositions logPositionAdmission,
            StateLimits limits) {
        this.server = server;
        this.currentState = currentState;
        this.memberListRateLimiter = memberListRateLimiter;
        this.logPositionAdmission = logPositionAdmission;
        this.limits = limits;
        this.changeRateLimiter = new EntryRate(limits.heapBudgetBytes() * 5 / 8, MonotonicClock.SYSTEM);
    }

    synchronized AppendEntriesReplyProto appendEntries(ByteBuffer serializedRequest) throws IOException {
        requireValid(serializedRequest.remaining() <= 2 * RaftMessages.ENTRY_SIZE_MAX.getSize(), "size");
        var request = RaftMessages.parse(
                        AppendEntriesRequestProto.getDefaultInstance(), serializedRequest, limits.parsedHeapBytesMax())
                .toBuilder()
                .clearCommitInfos() // Ratis would keep their ids, and needs them only for features that we do
                // not use
                .build();
        RaftMessages.checkServerHeader(request.getServerRequest(), request.getLeaderTerm());
        if (request.hasPreviousLog()) {
            RaftMessages.checkTermOrIndex(request.getPreviousLog().getIndex());
            logPositionAdmission.admit(request.getPreviousLog());
        }
        if (request.getEntriesCount() == 0) {
            return appendAndWait(request);
        }
        checkEntries(request);
        if (!isExistingLogCharged) {
            chargeExistingLog();
        }
        long firstReplacedIndex = firstConflictIndex(request.getEntriesList());
        long replacedCount = Math.max(0, division().getRaftLog().getNextIndex() - firstReplacedIndex);
        if (!hasRoomFor(request.getEntriesList(), replacedCount)) {
            if (request.hasPreviousLog()) {
                // The leader repeats the request, and sends no heartbeats meanwhile.
                appendAndWait(request.toBuilder().clearEntries().build());
            }
            throw new IOException("this sentinel gets more entries than its heap can hold");
        }
        var reply = appendChargingOnFailure(request);
        if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
            if (replacedCount > 0) {
                memberListRateLimiter.charge(Math.toIntExact(HEAP_BYTES_PER_REPLACED_ENTRY * replacedCount));
                unappliedBytesByIndex.tailMap(firstReplacedIndex).clear();
            }
            request.getEntriesList().forEach(this::chargeEntry);
        }
        return reply;
    }

    /// Ratis keeps the lists of members even if it cannot write their entries.
    private AppendEntriesReplyProto appendChargingOnFailure(AppendEntriesRequestProto request) throws IOException {
        try {
            return appendAndWait(request);
        } catch (IOException | RuntimeException failed) {
            request.getEntriesList().stream()
                    .filter(LogEntryProto::hasConfigurationEntry)
                    .forEach(entry -> memberListRateLimiter.charge(entry.getSerializedSize()));
            throw failed;
        }
    }

    /// If its thread for the log fails, Ratis stops the member, and neither reports that nor completes the request. It
    /// fails at the next entry after a snapshot that ends before the log does.
    private AppendEntriesReplyProto appendAndWait(AppendEntriesRequestProto request) throws IOException {
        var division = division();
        var replyFuture = server.appendEntriesAsync(request);
        while (true) {
            try {
                return replyFuture.get(ALIVE_CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException pending) {
                if (!division.getInfo().isAlive()) {
                    var failure = new IOException("the Raft member has stopped", pending);
                    division.getStateMachine().event().notifyLogFailed(failure, null);
                    throw failure;
                }
            } catch (ExecutionException failed) {
                throw IOUtils.toIOException(failed);
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                throw IOUtils.toInterruptedIOException("the sentinel is stopping", stopping);
            }
        }
    }

    /// After an entry that is out of order, Ratis would refuse all further ones.
    private void checkEntries(AppendEntriesRequestProto request) throws IOException {
        var snapshot = division().getStateMachine().getLatestSnapshot();
        long firstIndex = request.getEntries(0).getIndex();
        long termMin = snapshot != null && firstIndex == snapshot.getIndex() + 1 ? snapshot.getTerm() : 1;
        termMin = Math.max(termMin, request.getPreviousLog().getTerm());
        for (var entry : request.getEntriesList()) {
            requireValid(entry.getTerm() >= termMin, "term");
            requireValid(entry.getSerializedSize() <= RaftMessages.ENTRY_SIZE_MAX.getSize(), "size");
            termMin = entry.getTerm();
            switch (entry.getLogEntryBodyCase()) {
                case STATEMACHINELOGENTRY -> checkChange(entry.getStateMachineLogEntry());
                case CONFIGURATIONENTRY -> checkMembers(entry.getConfigurationEntry());
                case METADATAENTRY ->
                    requireValid(entry.getMetadataEntry().getCommitIndex() < entry.getIndex(), "index");
                case LOGENTRYBODY_NOT_SET -> throw new IOException("the Raft message has an empty entry");
            }
        }
    }

    private void checkChange(StateMachineLogEntryProto change) throws IOException {
        RaftMessages.checkClientId(change.getClientId());
        requireValid(
                !change.hasStateMachineEntry() && change.getType() == StateMachineLogEntryProto.Type.WRITE, "entry");
        var entry = ControlEntry.parseFrom(requireParsable(ControlEntry.getDescriptor(), change.getLogData()));
        requireValid(
                !StateLimits.mayGrowState(entry)
                        || StateLimits.describeInvalidField(entry).isEmpty(),
                "entry");
    }

    private ByteBuffer requireParsable(Descriptor type, ByteString bytes) throws IOException {
        long parsedBytes = StateLimits.estimateParsedBytes(type, bytes.asReadOnlyByteBuffer());
        requireValid(parsedBytes <= limits.parsedHeapBytesMax(), "content");
        if (!StateLimits.heapAllowsParsing(parsedBytes)) {
            throw new IOException("the heap of this sentinel is too full for the message");
        }
        return bytes.asReadOnlyByteBuffer();
    }

    private static void checkMembers(RaftConfigurationProto raftConfiguration) throws IOException {
        requireValid(
                raftConfiguration.getPeersCount() > 0
                        && raftConfiguration.getListenersCount() + raftConfiguration.getOldListenersCount() == 0,
                "list of members");
        RaftMessages.checkMembers(raftConfiguration.getOldPeersList(), raftConfiguration.getPeersList());
    }

    /// Later entries do not count, so that a new leader can always replace entries that were never committed.
    private boolean hasRoomFor(List<LogEntryProto> entries, long replacedCount) throws IOException {
        forgetAppliedEntries();
        var earlierEntrySizes =
                unappliedBytesByIndex.headMap(entries.getFirst().getIndex()).values();
        long earlierBytes =
                earlierEntrySizes.stream().mapToLong(Integer::longValue).sum();
        long distinctTermCount =
                entries.stream().mapToLong(LogEntryProto::getTerm).distinct().count();
        long newBytes = entries.stream()
                .mapToLong(entry -> HEAP_BYTES_PER_UNAPPLIED_ENTRY + entry.getSerializedSize())
                .sum();
        return earlierEntrySizes.size() <= UNAPPLIED_ENTRIES_MAX
                && earlierBytes + (distinctTermCount - 1) * HEAP_BYTES_PER_TERM <= limits.heapBudgetBytes() / 2
                && MeasuredHeap.allowsGrowth(earlierBytes + newBytes, newBytes)
                && changeRateLimiter.refillAndCheckTokens()
                && (memberListRateLimiter.refillAndCheckTokens()
                        || (entries.stream().noneMatch(LogEntryProto::hasConfigurationEntry) && replacedCount == 0));
    }

    /// The index from which these entries replace those of the log; `Long.MAX_VALUE` if they only repeat or extend it.
    private long firstConflictIndex(List<LogEntryProto> entries) throws IOException {
        var log = division().getRaftLog();
        for (var entry : entries) {
            var existingTermIndex = log.getTermIndex(entry.getIndex());
            if (existingTermIndex != null && existingTermIndex.getTerm() != entry.getTerm()) {
                return entry.getIndex();
            }
        }
        return Long.MAX_VALUE;
    }

    private void chargeExistingLog() throws IOException {
        var log = division().getRaftLog();
        // A snapshot that is not loaded yet can put the log's end far beyond the last applied entry.
        long firstUnappliedIndex = Math.max(division().getInfo().getLastAppliedIndex(), log.getSnapshotIndex()) + 1;
        for (long index = firstUnappliedIndex; index < log.getNextIndex(); index++) {
            var entry = log.get(index);
            if (entry != null) {
                chargeUnapplied(entry);
            }
        }
        isExistingLogCharged = true;
    }

    private void chargeUnapplied(LogEntryProto entry) {
        int termBytes = entry.getTerm() == lastChargedTerm ? 0 : HEAP_BYTES_PER_TERM;
        lastChargedTerm = entry.getTerm();
        unappliedBytesByIndex.merge(
                entry.getIndex(), termBytes + HEAP_BYTES_PER_UNAPPLIED_ENTRY + entry.getSerializedSize(), Math::max);
    }

    private void chargeEntry(LogEntryProto entry) {
        chargeUnapplied(entry);
        if (entry.hasStateMachineLogEntry()) {
            changeRateLimiter.charge(
                    entry.getStateMachineLogEntry().getLogData().size());
        } else if (entry.hasConfigurationEntry()) {
            memberListRateLimiter.charge(entry.getSerializedSize());
        }
    }

    synchronized InstallSnapshotReplyProto installSnapshot(ByteBuffer serializedRequest) throws IOException {
        var request = RaftMessages.parse(InstallSnapshotRequestProto.getDefaultInstance(), serializedRequest);
        RaftMessages.checkServerHeader(request.getServerRequest(), request.getLeaderTerm());
        var configurationEntry = request.getLastRaftConfigurationLogEntryProto();
        RaftMessages.checkTermOrIndex(configurationEntry.getTerm());
        RaftMessages.checkTermOrIndex(configurationEntry.getIndex());
        checkMembers(configurationEntry.getConfigurationEntry());
        checkSnapshotState(validatedSnapshotBytes(request));
        if (!memberListRateLimiter.refillAndCheckTokens()
                || division().getStateMachine().getLifeCycleState() != LifeCycle.State.RUNNING) {
            throw new IOException("this sentinel cannot take another snapshot yet");
        }
        memberListRateLimiter.charge(configurationEntry.getSerializedSize());
        forgetAppliedEntries();
        var reply = installSnapshotOrCleanUp(request);
        if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
            chargeSkippedEntries(request.getSnapshotChunk().getTermIndex().getIndex());
        }
        return reply;
    }

    /// After a failure or a crash, Ratis leaves its temporary files. A failure may leave the state machine paused.
    private InstallSnapshotReplyProto installSnapshotOrCleanUp(InstallSnapshotRequestProto request) throws IOException {
        var tempDirectory = division().getRaftStorage().getStorageDir().getTmpDir();
        FileUtils.deleteFully(tempDirectory);
        var requestWithFixedId = request.toBuilder();
        requestWithFixedId.getSnapshotChunkBuilder().setRequestId(SNAPSHOT_REQUEST_ID);
        try {
            return server.installSnapshot(requestWithFixedId.build());
        } catch (IOException failure) {
            var stateMachine = division().getStateMachine();
            if (stateMachine.getLifeCycleState() == LifeCycle.State.PAUSED) {
                stateMachine.event().notifyLogFailed(failure, null);
            }
            FileUtils.deleteFully(tempDirectory);
            throw failure;
        }
    }

    /// Ratis frees an entry when it applies it. So it keeps the entries that a snapshot skips, until it stops.
    private void chargeSkippedEntries(long snapshotIndex) throws IOException {
        var entriesCoveredBySnapshot = unappliedBytesByIndex.headMap(snapshotIndex, true);
        if (division().getStateMachine() instanceof ControlMachine stateMachine) {
            stateMachine.addRetainedHeapBytes(entriesCoveredBySnapshot.values().stream()
                    .mapToLong(Integer::longValue)
                    .sum());
        }
        entriesCoveredBySnapshot.clear();
    }

    private void forgetAppliedEntries() throws IOException {
        unappliedBytesByIndex
                .headMap(division().getInfo().getLastAppliedIndex(), true)
                .clear();
    }

    /// A snapshot is one file, and always fits one request. Ratis makes paths of the file's name and the request's
    /// id.
    private static ByteString validatedSnapshotBytes(InstallSnapshotRequestProto request) throws IOException {
        var snapshotChunk = request.getSnapshotChunk();
        var lastIncluded = snapshotChunk.getTermIndex();
        RaftMessages.checkTermOrIndex(lastIncluded.getIndex());
        requireValid(lastIncluded.getTerm() > 0 && lastIncluded.getTerm() <= request.getLeaderTerm(), "term");
        requireValid(snapshotChunk.getDone() && snapshotChunk.getFileChunksCount() == 1, "snapshot");
        var fileChunk = snapshotChunk.getFileChunks(0);
        var expectedFileName =
                "sm/" + SimpleStateMachineStorage.getSnapshotFileName(lastIncluded.getTerm(), lastIncluded.getIndex());
        requireValid(
                snapshotChunk.getRequestId().matches("[0-9a-f-]{36}")
                        && fileChunk.getFilename().equals(expectedFileName),
                "file name");
        var digest = MD5FileUtil.newMD5();
        digest.update(fileChunk.getData().asReadOnlyByteBuffer());
        boolean isIntact = fileChunk.getFileDigest().equals(ByteString.copyFrom(digest.digest()));
        requireValid(fileChunk.getDone() && fileChunk.getOffset() == 0 && isIntact, "snapshot");
        return fileChunk.getData();
    }

    private void checkSnapshotState(ByteString snapshotBytes) throws IOException {
        var receivedSnapshot =
                ControlSnapshot.parseFrom(requireParsable(ControlSnapshot.getDescriptor(), snapshotBytes));
        var refusal = StateLimits.describeInvalidField(receivedSnapshot)
                .or(() -> limits.followerRefusalReason(currentState.get().snapshot(), receivedSnapshot));
        if (refusal.isPresent()) {
            throw new IOException(refusal.get());
        }
        try {
            ControlState.requireLoadable(receivedSnapshot);
        } catch (RuntimeException unusable) { // once it is on disk, each start would fail
            throw new IOException("this sentinel cannot use the snapshot: " + unusable, unusable);
        }
    }

    private RaftServer.Division division() throws IOException {
        return server.getDivision(RaftIds.GROUP_ID);
    }
}
