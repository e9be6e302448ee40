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
    private final Supplier<ControlState> state;
    private final EntryRate memberListRate;
    private final LogPositions positions;
    private final StateLimits limits;

    /// Higher than the two rates of a leader together.
    private final EntryRate changeRate;

    /// By the index of the entry.
    private final NavigableMap<Long, Integer> unappliedBytesByIndex = new TreeMap<>();

    /// Whether the entries that the log had at the start are charged.
    private boolean isExistingLogCharged;

    /// The term of the last entry that was charged.
    private long lastChargedTerm;

    /// @param memberListRate limits the entries with a list of members, and those that replace others
    FollowerAdmission(
            RaftServer server,
            Supplier<ControlState> state,
            EntryRate memberListRate,
            LogPositions positions,
            StateLimits limits) {
        this.server = server;
        this.state = state;
        this.memberListRate = memberListRate;
        this.positions = positions;
        this.limits = limits;
        this.changeRate = new EntryRate(limits.heapBytes() * 5 / 8, MonotonicClock.SYSTEM);
    }

    synchronized AppendEntriesReplyProto appendEntries(ByteBuffer bytes) throws IOException {
        requireValid(bytes.remaining() <= 2 * RaftMessages.ENTRY_SIZE_MAX.getSize(), "size");
        var request =
                RaftMessages.parse(AppendEntriesRequestProto.getDefaultInstance(), bytes, limits.parsedBytesMax())
                        .toBuilder()
                        .clearCommitInfos() // Ratis would keep their ids, and needs them only for features that we do
                        // not use
                        .build();
        RaftMessages.checkServerHeader(request.getServerRequest(), request.getLeaderTerm());
        if (request.hasPreviousLog()) {
            RaftMessages.checkTermOrIndex(request.getPreviousLog().getIndex());
            positions.admit(request.getPreviousLog());
        }
        if (request.getEntriesCount() == 0) {
            return appendAndWait(request);
        }
        checkEntries(request);
        if (!isExistingLogCharged) {
            chargeExistingLog();
        }
        long replacedFrom = firstConflictIndex(request.getEntriesList());
        long replacedCount = Math.max(0, division().getRaftLog().getNextIndex() - replacedFrom);
        if (!hasRoomFor(request.getEntriesList(), replacedCount)) {
            if (request.hasPreviousLog()) {
                // The leader repeats the request, and sends no heartbeats meanwhile.
                appendAndWait(request.toBuilder().clearEntries().build());
            }
            throw new IOException("this sentinel gets more entries than its heap can hold");
        }
        var reply = appendOrChargeMembers(request);
        if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
            if (replacedCount > 0) {
                memberListRate.charge(Math.toIntExact(HEAP_BYTES_PER_REPLACED_ENTRY * replacedCount));
                unappliedBytesByIndex.tailMap(replacedFrom).clear();
            }
            request.getEntriesList().forEach(this::chargeEntry);
        }
        return reply;
    }

    /// Ratis keeps the lists of members even if it cannot write their entries.
    private AppendEntriesReplyProto appendOrChargeMembers(AppendEntriesRequestProto request) throws IOException {
        try {
            return appendAndWait(request);
        } catch (IOException | RuntimeException failed) {
            request.getEntriesList().stream()
                    .filter(LogEntryProto::hasConfigurationEntry)
                    .forEach(entry -> memberListRate.charge(entry.getSerializedSize()));
            throw failed;
        }
    }

    /// If its thread for the log fails, Ratis stops the member, and neither reports that nor completes the request. It
    /// fails at the next entry after a snapshot that ends before the log does.
    private AppendEntriesReplyProto appendAndWait(AppendEntriesRequestProto request) throws IOException {
        var member = division();
        var reply = server.appendEntriesAsync(request);
        while (true) {
            try {
                return reply.get(ALIVE_CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException pending) {
                if (!member.getInfo().isAlive()) {
                    var failure = new IOException("the Raft member has stopped", pending);
                    member.getStateMachine().event().notifyLogFailed(failure, null);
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
        long term = snapshot != null && firstIndex == snapshot.getIndex() + 1 ? snapshot.getTerm() : 1;
        term = Math.max(term, request.getPreviousLog().getTerm());
        for (var entry : request.getEntriesList()) {
            requireValid(entry.getTerm() >= term, "term");
            requireValid(entry.getSerializedSize() <= RaftMessages.ENTRY_SIZE_MAX.getSize(), "size");
            term = entry.getTerm();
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
                !StateLimits.addsData(entry)
                        || StateLimits.describeInvalidField(entry).isEmpty(),
                "entry");
    }

    private ByteBuffer requireParsable(Descriptor type, ByteString bytes) throws IOException {
        long parsedBytes = StateLimits.estimateParsedBytes(type, bytes.asReadOnlyByteBuffer());
        requireValid(parsedBytes <= limits.parsedBytesMax(), "content");
        if (!StateLimits.heapAllowsParsing(parsedBytes)) {
            throw new IOException("the heap of this sentinel is too full for the message");
        }
        return bytes.asReadOnlyByteBuffer();
    }

    private static void checkMembers(RaftConfigurationProto members) throws IOException {
        requireValid(
                members.getPeersCount() > 0 && members.getListenersCount() + members.getOldListenersCount() == 0,
                "list of members");
        RaftMessages.checkMembers(members.getOldPeersList(), members.getPeersList());
    }

    /// Later entries do not count, so that a new leader can always replace entries that were never committed.
    private boolean hasRoomFor(List<LogEntryProto> entries, long replacedCount) throws IOException {
        forgetAppliedEntries();
        var earlier =
                unappliedBytesByIndex.headMap(entries.getFirst().getIndex()).values();
        long earlierBytes = earlier.stream().mapToLong(Integer::longValue).sum();
        long terms =
                entries.stream().mapToLong(LogEntryProto::getTerm).distinct().count();
        long newBytes = entries.stream()
                .mapToLong(entry -> HEAP_BYTES_PER_UNAPPLIED_ENTRY + entry.getSerializedSize())
                .sum();
        return earlier.size() <= UNAPPLIED_ENTRIES_MAX
                && earlierBytes + (terms - 1) * HEAP_BYTES_PER_TERM <= limits.heapBytes() / 2
                && MeasuredHeap.allowsGrowth(earlierBytes + newBytes, newBytes)
                && changeRate.hasTokens()
                && (memberListRate.hasTokens()
                        || (entries.stream().noneMatch(LogEntryProto::hasConfigurationEntry) && replacedCount == 0));
    }

    /// The index from which these entries replace those of the log; `Long.MAX_VALUE` if they only repeat or extend it.
    private long firstConflictIndex(List<LogEntryProto> entries) throws IOException {
        var log = division().getRaftLog();
        for (var entry : entries) {
            var present = log.getTermIndex(entry.getIndex());
            if (present != null && present.getTerm() != entry.getTerm()) {
                return entry.getIndex();
            }
        }
        return Long.MAX_VALUE;
    }

    private void chargeExistingLog() throws IOException {
        var log = division().getRaftLog();
        // A snapshot that is not loaded yet can put the log's end far beyond the last applied entry.
        long first = Math.max(division().getInfo().getLastAppliedIndex(), log.getSnapshotIndex()) + 1;
        for (long index = first; index < log.getNextIndex(); index++) {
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
            changeRate.charge(entry.getStateMachineLogEntry().getLogData().size());
        } else if (entry.hasConfigurationEntry()) {
            memberListRate.charge(entry.getSerializedSize());
        }
    }

    synchronized InstallSnapshotReplyProto installSnapshot(ByteBuffer bytes) throws IOException {
        var request = RaftMessages.parse(InstallSnapshotRequestProto.getDefaultInstance(), bytes);
        RaftMessages.checkServerHeader(request.getServerRequest(), request.getLeaderTerm());
        var members = request.getLastRaftConfigurationLogEntryProto();
        RaftMessages.checkTermOrIndex(members.getTerm());
        RaftMessages.checkTermOrIndex(members.getIndex());
        checkMembers(members.getConfigurationEntry());
        checkSnapshotState(checkedSnapshotFile(request));
        if (!memberListRate.hasTokens()
                || division().getStateMachine().getLifeCycleState() != LifeCycle.State.RUNNING) {
            throw new IOException("this sentinel cannot take another snapshot yet");
        }
        memberListRate.charge(members.getSerializedSize());
        forgetAppliedEntries();
        var reply = installOrCleanUp(request);
        if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
            chargeSkippedEntries(request.getSnapshotChunk().getTermIndex().getIndex());
        }
        return reply;
    }

    /// After a failure or a crash, Ratis leaves its temporary files. A failure may leave the state machine paused.
    private InstallSnapshotReplyProto installOrCleanUp(InstallSnapshotRequestProto request) throws IOException {
        var temporary = division().getRaftStorage().getStorageDir().getTmpDir();
        FileUtils.deleteFully(temporary);
        var renamed = request.toBuilder();
        renamed.getSnapshotChunkBuilder().setRequestId(SNAPSHOT_REQUEST_ID);
        try {
            return server.installSnapshot(renamed.build());
        } catch (IOException failure) {
            var machine = division().getStateMachine();
            if (machine.getLifeCycleState() == LifeCycle.State.PAUSED) {
                machine.event().notifyLogFailed(failure, null);
            }
            FileUtils.deleteFully(temporary);
            throw failure;
        }
    }

    /// Ratis frees an entry when it applies it. So it keeps the entries that a snapshot skips, until it stops.
    private void chargeSkippedEntries(long snapshotIndex) throws IOException {
        var covered = unappliedBytesByIndex.headMap(snapshotIndex, true);
        if (division().getStateMachine() instanceof ControlMachine machine) {
            machine.addRetainedHeapBytes(
                    covered.values().stream().mapToLong(Integer::longValue).sum());
        }
        covered.clear();
    }

    private void forgetAppliedEntries() throws IOException {
        unappliedBytesByIndex
                .headMap(division().getInfo().getLastAppliedIndex(), true)
                .clear();
    }

    /// A snapshot is one file, and always fits one request. Ratis makes paths of the file's name and the request's
    /// id.
    private static ByteString checkedSnapshotFile(InstallSnapshotRequestProto request) throws IOException {
        var snapshot = request.getSnapshotChunk();
        var last = snapshot.getTermIndex();
        RaftMessages.checkTermOrIndex(last.getIndex());
        requireValid(last.getTerm() > 0 && last.getTerm() <= request.getLeaderTerm(), "term");
        requireValid(snapshot.getDone() && snapshot.getFileChunksCount() == 1, "snapshot");
        var file = snapshot.getFileChunks(0);
        var name = "sm/" + SimpleStateMachineStorage.getSnapshotFileName(last.getTerm(), last.getIndex());
        requireValid(
                snapshot.getRequestId().matches("[0-9a-f-]{36}")
                        && file.getFilename().equals(name),
                "file name");
        var digest = MD5FileUtil.newMD5();
        digest.update(file.getData().asReadOnlyByteBuffer());
        boolean isIntact = file.getFileDigest().equals(ByteString.copyFrom(digest.digest()));
        requireValid(file.getDone() && file.getOffset() == 0 && isIntact, "snapshot");
        return file.getData();
    }

    private void checkSnapshotState(ByteString file) throws IOException {
        var next = ControlSnapshot.parseFrom(requireParsable(ControlSnapshot.getDescriptor(), file));
        var refusal = StateLimits.describeInvalidField(next)
                .or(() -> limits.followerRefusalReason(state.get().snapshot(), next));
        if (refusal.isPresent()) {
            throw new IOException(refusal.get());
        }
        try {
            ControlState.requireLoadable(next);
        } catch (RuntimeException unusable) { // once it is on disk, each start would fail
            throw new IOException("this sentinel cannot use the snapshot: " + unusable, unusable);
        }
    }

    private RaftServer.Division division() throws IOException {
        return server.getDivision(RaftIds.GROUP_ID);
    }
}
