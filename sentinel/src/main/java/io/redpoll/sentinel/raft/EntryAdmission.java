package io.redpoll.sentinel.raft;

import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlOutcome;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import io.redpoll.sentinel.state.UnknownChangeException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos.RaftClientRequestProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/// Decides which entries enter the log. An entry in the log reaches every member and survives restarts, so a harmful
/// one must be refused before. Safe for any thread.
final class EntryAdmission {
    private static final StateLimits LIMITS = StateLimits.PROCESS_WIDE;

    /// Leaves room for the header that Ratis adds.
    private static final int ENTRY_BYTES_MAX =
            Math.min(LIMITS.messageBytesMax(), RaftMessages.ENTRY_SIZE_MAX.getSizeInt() - 1024);

    /// The reply that the leader keeps has the commit index of each member.
    private static final int REPLY_BYTES_PER_MEMBER = 24;

    /// After this time, the sender is told to ask again.
    private static final long LOCK_WAIT_MS_MAX = 5_000;

    /// How many changes, and how many entries of failovers, may wait to be applied. Each can take milliseconds
    /// in a large state, and stays in the log when its sender leaves.
    private static final int PENDING_ENTRIES_MAX = 128;

    private final RaftServer server;
    private final Supplier<ControlState> currentState;
    private final UnaryOperator<Peer> peerAddressUpdater;
    private final EntryLimits clientChangeLimits = new EntryLimits();

    /// Separate, so that the commands of clients cannot delay failovers and leases.
    private final EntryLimits failoverLimits = new EntryLimits();

    /// Held from the check of an entry that adds or removes data until it is applied, so that the next check sees its
    /// effect. After a removal, the state may accept an entry that it would have refused without growing.
    private final ReentrantLock stateSizeLock = new ReentrantLock(true);

    private enum Kind {
        ADDS_DATA,
        REMOVES_DATA,
        OTHER_CHANGE,
        FAILOVER
    }

    /// The limits that a class of entries shares.
    private record EntryLimits(EntryRate rateLimiter, Semaphore pendingPermits) {
        EntryLimits() {
            this(
                    new EntryRate(LIMITS.heapBudgetBytes() / 4, MonotonicClock.SYSTEM),
                    new Semaphore(PENDING_ENTRIES_MAX));
        }
    }

    /// Passes the request to Ratis, and waits for the reply.
    @FunctionalInterface
    interface Commit {
        RaftClientReply run() throws IOException;
    }

    EntryAdmission(RaftServer server, Supplier<ControlState> currentState, UnaryOperator<Peer> peerAddressUpdater) {
        this.server = server;
        this.currentState = currentState;
        this.peerAddressUpdater = peerAddressUpdater;
    }

    /// Commits the entry of a request if it is admitted.
    RaftClientReply submit(RaftClientRequest request, Commit commitAction) throws IOException {
        if (!request.is(RaftClientRequestProto.TypeCase.WRITE) || request.getMessage() == null) {
            return refusalReply(request, "not an entry");
        }
        int entryBytes = request.getMessage().size();
        if (entryBytes > ENTRY_BYTES_MAX) {
            return refusalReply(request, "the change is larger than " + ENTRY_BYTES_MAX + " bytes");
        }
        var content = request.getMessage().getContent().asReadOnlyByteBuffer();
        long parsedBytes = StateLimits.estimateParsedBytes(ControlEntry.getDescriptor(), content);
        if (parsedBytes > LIMITS.parsedHeapBytesMax()) {
            return refusalReply(request, "the change is malformed, or has too many parts");
        }
        if (!StateLimits.heapAllowsParsing(parsedBytes)) {
            return retryLaterReply(request);
        }
        Kind kind;
        try {
            kind = kindOf(request);
        } catch (UnknownChangeException unknownChange) {
            return refusalReply(request, unknownChange.getMessage() + ". Update all sentinels first");
        }
        var division = server.getDivision(RaftIds.GROUP_ID);
        var divisionInfo = division.getInfo();
        if (!divisionInfo.isLeader()) {
            return commitAction.run(); // Ratis refuses it, and names the leader
        }
        int chargedBytes =
                entryBytes + REPLY_BYTES_PER_MEMBER * division.getCommitInfos().size();
        var limits = kind == Kind.FAILOVER ? failoverLimits : clientChangeLimits;
        if (!divisionInfo.isLeaderReady() || !limits.pendingPermits().tryAcquire()) {
            return retryLaterReply(request);
        }
        try {
            if (!limits.rateLimiter().tryCharge(chargedBytes)) {
                return retryLaterReply(request);
            }
            return switch (kind) {
                case ADDS_DATA -> commitUnderSizeLock(request, () -> commitWithinLimits(request, commitAction));
                case REMOVES_DATA -> commitUnderSizeLock(request, commitAction);
                case OTHER_CHANGE, FAILOVER -> commitAction.run();
            };
        } finally {
            limits.pendingPermits().release();
        }
    }

    /// Parses one entry at a time and does not keep it, because it may be much larger than its bytes.
    private synchronized Kind kindOf(RaftClientRequest request) throws IOException {
        var entry = parseEntry(request);
        ControlState.requireSupported(entry);
        if (StateLimits.mayGrowState(entry)) {
            return Kind.ADDS_DATA;
        }
        if (entry.getProposal().hasForget() || !entry.getUnmonitor().getName().isEmpty() || entry.hasUnlearn()) {
            return Kind.REMOVES_DATA;
        }
        boolean isFromClient = entry.hasProposal() || entry.hasUnmonitor();
        return isFromClient ? Kind.OTHER_CHANGE : Kind.FAILOVER;
    }

    private static ControlEntry parseEntry(RaftClientRequest request) throws IOException {
        return ControlEntry.parseFrom(request.getMessage().getContent().asReadOnlyByteBuffer());
    }

    private RaftClientReply commitUnderSizeLock(RaftClientRequest request, Commit commitAction) throws IOException {
        try {
            if (!stateSizeLock.tryLock(LOCK_WAIT_MS_MAX, TimeUnit.MILLISECONDS)) {
                return retryLaterReply(request);
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("this sentinel is shutting down");
        }
        try {
            return commitAction.run();
        } finally {
            stateSizeLock.unlock();
        }
    }

    private RaftClientReply commitWithinLimits(RaftClientRequest request, Commit commitAction) throws IOException {
        var entry = parseEntry(request);
        if (entry.getJoin().getInNode() && isNotRaftMember(entry.getJoin())) {
            return refusalReply(request, "this sentinel is not a member any more");
        }
        if (entry.hasConfigure() && isForRemovedMaster(entry.getConfigure())) {
            return refusalReply(request, "No such master with that name");
        }
        // Running tasks can keep data that the state has dropped, and the limits of the state do not count it.
        long parsedBytes = ParsedSize.of(entry);
        if (!MeasuredHeap.allowsGrowth(parsedBytes, parsedBytes)) {
            return retryLaterReply(request);
        }
        var refusalReason = LIMITS.leaderRefusalReason(currentState.get(), entry);
        if (refusalReason.isEmpty()) {
            return commitAction.run();
        }
        return entry.hasProposal()
                ? refusalReply(request, refusalReason.get())
                : outcomeReply(request, ControlOutcome.newBuilder().setReason(refusalReason.get()));
    }

    /// No command could delete such settings. Only those of a file may come before their master.
    private boolean isForRemovedMaster(Configure configure) {
        return !configure.getFromFile()
                && !configure.getIfAbsent()
                && currentState.get().isUnknownShardName(configure.getName());
    }

    /// Whether no member has the sentinel's address. A node would never replace a removed sentinel that the
    /// map lists again. A member that has moved retries until the leader knows its new address.
    private boolean isNotRaftMember(SentinelEntry joiningSentinel) throws IOException {
        var address = new HostAndPort(joiningSentinel.getHost(), joiningSentinel.getPort());
        return server.getDivision(RaftIds.GROUP_ID).getRaftConf().getCurrentPeers().stream()
                .map(Peer::of)
                .map(peerAddressUpdater)
                .noneMatch(peer -> peer.address().equals(address));
    }

    /// Looks like a refusal by the state machine, which every version understands.
    private RaftClientReply refusalReply(RaftClientRequest request, String reason) {
        return outcomeReply(
                request,
                ControlOutcome.newBuilder()
                        .setReason(reason)
                        .setMap(currentState.get().map()));
    }

    private static RaftClientReply outcomeReply(RaftClientRequest request, ControlOutcome.Builder outcome) {
        return RaftClientReply.newBuilder()
                .setRequest(request)
                .setSuccess()
                .setMessage(Message.valueOf(ByteString.copyFrom(outcome.build().toByteArray())))
                .build();
    }

    /// The reply that makes a [GroupClient] repeat its request after a pause.
    RaftClientReply retryLaterReply(RaftClientRequest request) throws IOException {
        var ownMemberId = server.getDivision(RaftIds.GROUP_ID).getMemberId();
        return RaftClientReply.newBuilder()
                .setRequest(request)
                .setException(new LeaderNotReadyException(ownMemberId))
                .build();
    }
}
