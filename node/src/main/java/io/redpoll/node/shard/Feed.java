package io.redpoll.node.shard;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.Reader;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.Ack;
import io.redpoll.proto.rpc.Frames;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.Refusal;
import io.redpoll.proto.rpc.SnapshotChunk;
import io.redpoll.proto.rpc.Welcome;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The master's side of one replica's stream, as a state machine: decides where the replica starts, and which
/// message it gets next.
///
/// The caller first tries [#tryPartialSync()], or else sends a snapshot. Then it calls [#sendRecordsOrHeartbeat()] and
/// [#trySleepUntilAppend()] whenever the transport is woken, and at least once per heartbeat, until the feed [is
/// over][#hasEnded()]. It makes these calls one at a time. Any thread may call the methods of [Quorum.Member] and
/// [#onAck(Ack)].
public final class Feed implements Quorum.Member {
    private static final int BATCH_BYTES = 128 << 10;

    /// The rest of the master.
    public interface Node {
        long keyCount();

        /// The bytes of memory that the data takes.
        long usedMemory();

        /// The oldest position from which a replica may continue.
        long oldestResumablePosition();

        /// The source of this node's journal; null while it is a replica that has lost its master.
        @Nullable
        ReplicationChain replicationChain();
    }

    /// The connection to the replica.
    public interface Transport {
        /// Whether its buffer has room for another message. When it has room again, it wakes itself.
        boolean isReady();

        /// Sends a message, whose bytes are valid only during this call.
        void send(MasterMessage message);

        /// Arranges a call of [#sendRecordsOrHeartbeat()]. Called by any thread; must not block.
        void wake();
    }

    /// The epoch and the master for which the feed works.
    ///
    /// @param replacedShardId see [NodeIdentity#replacedShardId()]
    public record Term(Master master, String shardId, String replacedShardId, ReplicationChain replicationChain) {}

    /// The size and the frequency of messages.
    ///
    /// @param payloadBytesMax the most bytes of data in one message
    /// @param heartbeatIntervalNs the longest time between two messages
    public record Limits(int payloadBytesMax, long heartbeatIntervalNs) {}

    private final Node node;
    private final Transport transport;
    private final Journal journal;
    private final Quorum quorum;
    private final Term term;
    private final Hello replicaHello;
    private final Limits limits;
    private final MonotonicClock clock;
    private final ReplicaProgress progress;
    private final Runnable wakeTransport;

    private volatile boolean isSynchronized;
    private volatile @Nullable String endReason;
    private @Nullable Reader journalReader;
    private long lastSentAtNs;

    /// How many bytes of the reader's last poll were sent.
    private int sentBatchBytes;

    public Feed(
            Node node,
            Transport transport,
            Journal journal,
            Quorum quorum,
            Term term,
            Hello replicaHello,
            Limits limits,
            MonotonicClock clock) {
        this.node = node;
        this.transport = transport;
        this.journal = journal;
        this.quorum = quorum;
        this.term = term;
        this.replicaHello = replicaHello;
        this.limits = limits;
        this.clock = clock;
        this.wakeTransport = transport::wake;
        this.lastSentAtNs = clock.nowNs();
        this.progress = new ReplicaProgress(lastSentAtNs);
    }

    @Override
    public String nodeId() {
        return replicaHello.getNodeId();
    }

    @Override
    public boolean isOnline() {
        return isSynchronized && endReason == null;
    }

    @Override
    public ReplicaProgress progress() {
        return progress;
    }

    @Override
    public void requestConfirmation(long atNs) {
        progress.requestConfirmation(atNs);
        wakeIfConfirmationDue();
    }

    public void onAck(Ack ack) {
        progress.onAck(ack, clock.nowNs());
        wakeIfConfirmationDue();
    }

    private void wakeIfConfirmationDue() {
        if (progress.isConfirmationDue()) {
            transport.wake();
        }
    }

    @Override
    public void disconnect(String reason) {
        if (endReason == null) {
            endReason = reason;
        }
        transport.wake();
    }

    /// Accepts a replica that can continue the journal: it has the same history, and the following bytes are still
    /// in memory.
    ///
    /// @return the position from which it continues; negative if it needs a snapshot
    public long tryPartialSync() {
        long common = EpochTables.commonOffset(journal.epochHistory(), journal.end(), replicaHello);
        journalReader = journal.isRecording() && common >= Math.max(0, node.oldestResumablePosition())
                ? journal.openReader(common)
                : null;
        if (journalReader == null) {
            return -1;
        }
        progress.onResumed(common);
        if (common < replicaHello.getOffset()) {
            disconnect("the replica must save and remove what it has after " + common);
        }
        isSynchronized = true;
        send(welcomeMessage(journal.epochHistory()).setCommonOffset(common).setStartOffset(common));
        return common;
    }

    /// Notes the position of a snapshot. Called at the moment of the snapshot, while nothing is appended.
    public void markSnapshotPosition() {
        journal.startRecording();
        journalReader = journal.openReader(journal.end());
    }

    /// Announces the snapshot to the replica, or ends the feed if the journal was reset meanwhile.
    ///
    /// @return the position of the snapshot
    public long beginSnapshot() {
        var marked = journalReader;
        if (marked == null) {
            disconnect("the journal was reset");
            return 0;
        }
        long start = marked.endPosition();
        long common = EpochTables.commonOffset(journal.epochHistory(), start, replicaHello);
        send(welcomeMessage(journal.epochHistory().truncatedAt(start))
                .setCommonOffset(Math.max(0, common))
                .setFull(true)
                .setStartOffset(start));
        return start;
    }

    /// Sends as many bytes of a snapshot as fit into a message, and returns their number.
    ///
    /// @param length up to the end of a command
    public int sendSnapshotChunk(long address, int length) {
        var part = wrapPayload(address, length);
        send(SnapshotChunk.newBuilder().setCommands(part).setMore(part.size() < length));
        return part.size();
    }

    public void endSnapshot() {
        isSynchronized = true;
        send(SnapshotChunk.newBuilder().setLast(true));
    }

    private Welcome.Builder welcomeMessage(EpochTable history) {
        return Welcome.newBuilder()
                .setMasterId(term.master().id())
                .setShardId(term.shardId())
                .setReplacedShardId(term.replacedShardId())
                .setEpoch(term.replicationChain().epoch())
                .addAllUpstream(term.replicationChain().nodeIds())
                .setHost(term.master().host())
                .setPort(term.master().port())
                .setKeys(node.keyCount())
                .setMemoryBytes(node.usedMemory())
                .addAllHistory(EpochTables.toWire(history));
    }

    /// Sends the records that the journal has now, as far as the transport has room, but at least one message.
    /// Without new records, it sends a heartbeat if one is due.
    public void sendRecordsOrHeartbeat() {
        var from = Objects.requireNonNull(journalReader);
        long end = journal.end();
        if (!sendNextRecords(from)) {
            sendHeartbeatIfDue();
            return;
        }
        boolean hasSent = true;
        while (hasSent && from.position() + sentBatchBytes < end && transport.isReady()) {
            hasSent = sendNextRecords(from);
        }
    }

    private boolean sendNextRecords(Reader from) {
        if (sentBatchBytes == from.polledBytes()) {
            sentBatchBytes = 0;
            if (!from.pollFrames(BATCH_BYTES)) {
                return false;
            }
        }
        var part = wrapPayload(from.polledAddress() + sentBatchBytes, from.polledBytes() - sentBatchBytes);
        long offset = from.position() + sentBatchBytes;
        sentBatchBytes += part.size();
        send(Frames.newBuilder().setOffset(offset).setBytes(part).setMore(sentBatchBytes < from.polledBytes()));
        return true;
    }

    /// As many of these bytes as fit into a message. Protobuf copies them to the heap.
    private ByteString wrapPayload(long address, int length) {
        return UnsafeByteOperations.unsafeWrap(Memory.segment(address, Math.min(limits.payloadBytesMax(), length))
                .asByteBuffer());
    }

    /// Makes the next record wake the transport.
    ///
    /// @return false if there is more to send already
    public boolean trySleepUntilAppend() {
        var from = Objects.requireNonNull(journalReader);
        return !transport.isReady() || (sentBatchBytes == from.polledBytes() && from.runOnNextAppend(wakeTransport));
    }

    /// Asks the replica to confirm that it still follows, if nothing was sent for a while or a reply waits for
    /// that. Sends nothing if this node is a replica that has lost its own master.
    public void sendHeartbeatIfDue() {
        if ((timeUntilHeartbeatNs() <= 0 || progress.isConfirmationDue()) && node.replicationChain() != null) {
            send(Frames.newBuilder().setOffset(journalReader == null ? 0 : journalReader.endPosition()));
        }
    }

    /// Not positive if a heartbeat is due.
    public long timeUntilHeartbeatNs() {
        return lastSentAtNs + limits.heartbeatIntervalNs() - clock.nowNs();
    }

    private void send(Frames.Builder frames) {
        long nowNs = clock.nowNs();
        boolean isAwaited =
                frames.getBytes().isEmpty() || progress.isConfirmationDue() || quorum.needsImmediateAcks(nowNs);
        if (isAwaited) {
            progress.markAckRequestSent(nowNs);
        }
        frames.setAckLater(!isAwaited)
                .setEpoch(term.replicationChain().epoch())
                .setSentAtNs(nowNs)
                .setLeaseMs(quorum.leaseMs());
        send(MasterMessage.newBuilder().setFrames(frames), nowNs);
    }

    private void send(Welcome.Builder welcome) {
        send(MasterMessage.newBuilder().setWelcome(welcome), clock.nowNs());
    }

    private void send(SnapshotChunk.Builder chunk) {
        send(MasterMessage.newBuilder().setSnapshot(chunk), clock.nowNs());
    }

    private void send(MasterMessage.Builder message, long nowNs) {
        lastSentAtNs = nowNs;
        transport.send(message.build());
    }

    /// Whether nothing more must be sent. The caller then [closes][#close()] the feed.
    public boolean hasEnded() {
        var current = node.replicationChain();
        if (endReason != null) {
            return true;
        }
        if (journalReader != null && journalReader.hasLostPosition()) {
            disconnect("the replica is too far behind");
        } else if (current != null && !current.equals(term.replicationChain())) {
            // Disconnect, so that the replica learns the address of its new master. As in Redis, it resumes from
            // its position if it can.
            disconnect("it has another master now, or none");
        }
        return endReason != null;
    }

    /// Releases the journal, and returns the last message for the replica.
    public MasterMessage close() {
        if (journalReader != null) {
            journalReader.close();
        }
        return MasterMessage.newBuilder()
                .setRefusal(Refusal.newBuilder()
                        .setPromisedEpoch(term.replicationChain().epoch())
                        .setReason(String.valueOf(endReason)))
                .build();
    }
}
