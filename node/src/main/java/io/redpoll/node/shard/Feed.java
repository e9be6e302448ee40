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
/// over][#checkHasEnded()]. It makes these calls one at a time. Any thread may call the methods of [Quorum.Member] and
/// [#onAck(Ack)].
public final class Feed implements Quorum.Member {
    private static final int JOURNAL_BATCH_BYTES_MAX = 128 << 10;

    /// The rest of the master.
    public interface Node {
        long keyCount();

        /// The bytes of memory that the data takes.
        long usedMemoryBytes();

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

    private final Node localNode;
    private final Transport transport;
    private final Journal journal;
    private final Quorum quorum;
    private final Term masterTerm;
    private final Hello replicaHello;
    private final Limits limits;
    private final MonotonicClock clock;
    private final ReplicaProgress replicaProgress;
    private final Runnable wakeTransportTask;

    private volatile boolean hasCompletedSync;
    private volatile @Nullable String disconnectReason;
    private @Nullable Reader journalReader;
    private long lastSentAtNs;

    /// How many bytes of the reader's last poll were sent.
    private int bytesSentOfCurrentBatch;

    public Feed(
            Node localNode,
            Transport transport,
            Journal journal,
            Quorum quorum,
            Term masterTerm,
            Hello replicaHello,
            Limits limits,
            MonotonicClock clock) {
        this.localNode = localNode;
        this.transport = transport;
        this.journal = journal;
        this.quorum = quorum;
        this.masterTerm = masterTerm;
        this.replicaHello = replicaHello;
        this.limits = limits;
        this.clock = clock;
        this.wakeTransportTask = transport::wake;
        this.lastSentAtNs = clock.nowNs();
        this.replicaProgress = new ReplicaProgress(lastSentAtNs);
    }

    @Override
    public String nodeId() {
        return replicaHello.getNodeId();
    }

    @Override
    public boolean isOnline() {
        return hasCompletedSync && disconnectReason == null;
    }

    @Override
    public ReplicaProgress progress() {
        return replicaProgress;
    }

    @Override
    public void requestConfirmation(long atNs) {
        replicaProgress.requestConfirmation(atNs);
        wakeIfConfirmationDue();
    }

    public void onAck(Ack ack) {
        replicaProgress.onAck(ack, clock.nowNs());
        wakeIfConfirmationDue();
    }

    private void wakeIfConfirmationDue() {
        if (replicaProgress.isConfirmationDue()) {
            transport.wake();
        }
    }

    @Override
    public void disconnect(String reason) {
        if (disconnectReason == null) {
            disconnectReason = reason;
        }
        transport.wake();
    }

    /// Accepts a replica that can continue the journal: it has the same history, and the following bytes are still
    /// in memory.
    ///
    /// @return the position from which it continues; negative if it needs a snapshot
    public long tryPartialSync() {
        long commonOffset = EpochTables.commonOffset(journal.epochHistory(), journal.end(), replicaHello);
        journalReader = journal.isRecording() && commonOffset >= Math.max(0, localNode.oldestResumablePosition())
                ? journal.openReader(commonOffset)
                : null;
        if (journalReader == null) {
            return -1;
        }
        replicaProgress.onPartialSync(commonOffset);
        if (commonOffset < replicaHello.getOffset()) {
            disconnect("the replica must save and remove what it has after " + commonOffset);
        }
        hasCompletedSync = true;
        send(welcomeMessage(journal.epochHistory())
                .setCommonOffset(commonOffset)
                .setStartOffset(commonOffset));
        return commonOffset;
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
        var snapshotReader = journalReader;
        if (snapshotReader == null) {
            disconnect("the journal was reset");
            return 0;
        }
        long snapshotOffset = snapshotReader.endPosition();
        long commonOffset = EpochTables.commonOffset(journal.epochHistory(), snapshotOffset, replicaHello);
        send(welcomeMessage(journal.epochHistory().truncatedAt(snapshotOffset))
                .setCommonOffset(Math.max(0, commonOffset))
                .setFull(true)
                .setStartOffset(snapshotOffset));
        return snapshotOffset;
    }

    /// Sends as many bytes of a snapshot as fit into a message, and returns their number.
    ///
    /// @param length up to the end of a command
    public int sendSnapshotChunk(long address, int length) {
        var chunkPayload = wrapPayload(address, length);
        send(SnapshotChunk.newBuilder().setCommands(chunkPayload).setMore(chunkPayload.size() < length));
        return chunkPayload.size();
    }

    public void endSnapshot() {
        hasCompletedSync = true;
        send(SnapshotChunk.newBuilder().setLast(true));
    }

    private Welcome.Builder welcomeMessage(EpochTable history) {
        return Welcome.newBuilder()
                .setMasterId(masterTerm.master().id())
                .setShardId(masterTerm.shardId())
                .setReplacedShardId(masterTerm.replacedShardId())
                .setEpoch(masterTerm.replicationChain().epoch())
                .addAllUpstream(masterTerm.replicationChain().nodeIds())
                .setHost(masterTerm.master().host())
                .setPort(masterTerm.master().port())
                .setKeys(localNode.keyCount())
                .setMemoryBytes(localNode.usedMemoryBytes())
                .addAllHistory(EpochTables.toWire(history));
    }

    /// Sends the records that the journal has now, as far as the transport has room, but at least one message.
    /// Without new records, it sends a heartbeat if one is due.
    public void sendRecordsOrHeartbeat() {
        var reader = Objects.requireNonNull(journalReader);
        long journalEndOffset = journal.end();
        if (!sendNextRecords(reader)) {
            sendHeartbeatIfDue();
            return;
        }
        boolean hasSent = true;
        while (hasSent && reader.position() + bytesSentOfCurrentBatch < journalEndOffset && transport.isReady()) {
            hasSent = sendNextRecords(reader);
        }
    }

    private boolean sendNextRecords(Reader reader) {
        if (bytesSentOfCurrentBatch == reader.polledBytes()) {
            bytesSentOfCurrentBatch = 0;
            if (!reader.pollFrames(JOURNAL_BATCH_BYTES_MAX)) {
                return false;
            }
        }
        var payload = wrapPayload(
                reader.polledAddress() + bytesSentOfCurrentBatch, reader.polledBytes() - bytesSentOfCurrentBatch);
        long offset = reader.position() + bytesSentOfCurrentBatch;
        bytesSentOfCurrentBatch += payload.size();
        send(Frames.newBuilder()
                .setOffset(offset)
                .setBytes(payload)
                .setMore(bytesSentOfCurrentBatch < reader.polledBytes()));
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
        var reader = Objects.requireNonNull(journalReader);
        return !transport.isReady()
                || (bytesSentOfCurrentBatch == reader.polledBytes() && reader.runOnNextAppend(wakeTransportTask));
    }

    /// Asks the replica to confirm that it still follows, if nothing was sent for a while or a reply waits for
    /// that. Sends nothing if this node is a replica that has lost its own master.
    public void sendHeartbeatIfDue() {
        if ((timeUntilHeartbeatNs() <= 0 || replicaProgress.isConfirmationDue())
                && localNode.replicationChain() != null) {
            send(Frames.newBuilder().setOffset(journalReader == null ? 0 : journalReader.endPosition()));
        }
    }

    /// Not positive if a heartbeat is due.
    public long timeUntilHeartbeatNs() {
        return lastSentAtNs + limits.heartbeatIntervalNs() - clock.nowNs();
    }

    private void send(Frames.Builder frames) {
        long nowNs = clock.nowNs();
        boolean needsImmediateAck =
                frames.getBytes().isEmpty() || replicaProgress.isConfirmationDue() || quorum.needsImmediateAcks(nowNs);
        if (needsImmediateAck) {
            replicaProgress.markAckRequestSent(nowNs);
        }
        frames.setAckLater(!needsImmediateAck)
                .setEpoch(masterTerm.replicationChain().epoch())
                .setSentAtNs(nowNs)
                .setLeaseMs(quorum.requestedLeaseMs());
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

    /// Whether nothing more must be sent. The caller then [closes][#closeAndBuildRefusal()] the feed.
    public boolean checkHasEnded() {
        var currentChain = localNode.replicationChain();
        if (disconnectReason != null) {
            return true;
        }
        if (journalReader != null && journalReader.hasLostPosition()) {
            disconnect("the replica is too far behind");
        } else if (currentChain != null && !currentChain.equals(masterTerm.replicationChain())) {
            // Disconnect, so that the replica learns the address of its new master. As in Redis, it resumes from
            // its position if it can.
            disconnect("it has another master now, or none");
        }
        return disconnectReason != null;
    }

    /// Releases the journal, and returns the last message for the replica.
    public MasterMessage closeAndBuildRefusal() {
        if (journalReader != null) {
            journalReader.close();
        }
        return MasterMessage.newBuilder()
                .setRefusal(Refusal.newBuilder()
                        .setPromisedEpoch(masterTerm.replicationChain().epoch())
                        .setReason(String.valueOf(disconnectReason)))
                .build();
    }
}
