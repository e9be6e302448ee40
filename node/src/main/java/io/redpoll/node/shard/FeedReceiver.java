package io.redpoll.node.shard;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Journal;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.rpc.Ack;
import io.redpoll.proto.rpc.Frames;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.Publication;
import io.redpoll.proto.rpc.Refusal;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.SnapshotChunk;
import io.redpoll.proto.rpc.Welcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The replica's side of the stream, as a state machine: decides when to connect, what to do with each message of
/// the master, and when to acknowledge it. [MasterCheck] decides which masters are refused.
///
/// The caller makes all changes one at a time. Any thread may read the state, and call [#stop()] and
/// [#forbidDataReplacement()].
public final class FeedReceiver {
    private static final Logger LOG = Logger.getLogger(FeedReceiver.class.getName());
    private static final long RECONNECT_DELAY_MS_MIN = 20;
    private static final long RECONNECT_DELAY_MS_MAX = 200;

    /// The retry delay if the next attempt will probably fail, too, and costs the master a snapshot or a
    /// handshake.
    private static final long REFUSAL_RETRY_MS = 1000;

    /// The retry delay after a disk error. It is long because each attempt may cost the master a snapshot, and a
    /// full disk rarely has room again soon.
    private static final long RETRY_AFTER_DISK_ERROR_MS = 10_000;

    /// The longest retry delay while the master's snapshots cannot be applied.
    private static final long FULL_SYNC_RETRY_MS_MAX = 30_000;

    /// The delay of an acknowledgement for which nobody waits.
    private static final long ACK_DELAY_MS = 100;

    /// The reason of a refusal appears in INFO and in the log.
    private static final int REFUSAL_REASON_LENGTH_MAX = 1024;

    /// The state of the link to the master.
    public enum Link {
        CONNECT,
        CONNECTING,
        SYNC,
        CONNECTED;

        /// The state as ROLE shows it.
        public String roleReplyName() {
            return Ascii.toLowerCase(name());
        }
    }

    /// The data of this node. Its methods may wait for the disk.
    public interface Node {
        long keyCount();

        /// Whether the journal has a record that could not be applied, so that the data must be replaced.
        boolean hasUnappliedRecord();

        boolean isDiskFull();

        /// Whether the data of a master that lacks some of the data here may replace it.
        ///
        /// @param dataLossReason what would be lost
        boolean allowsDataReplacement(Master master, String dataLossReason) throws IOException, InterruptedException;

        /// Keeps the data in a file, before a master replaces it that has no history in common with it.
        ///
        /// @return false if there was nothing to do, as in a second call
        boolean tryBackUpUnrelatedData(Master master) throws InterruptedException;

        /// Undoes the writes after a position, and keeps them in a file. Returns false if that is not possible.
        boolean tryRollBackTo(long position) throws IOException, InterruptedException;

        /// Counts bytes of the journal that are lost without a file that keeps them.
        void countLostBytes(long bytes);

        Resynchronization beginFullSync(Welcome welcome, EpochTable history) throws IOException;

        /// Applies records and appends them to the journal. Keeps the parts of a record until it is complete.
        ///
        /// @throws IllegalArgumentException if they do not continue the journal
        /// @throws IllegalStateException if a record cannot be applied
        void append(Frames frames);

        /// Waits while the append-only file is too far behind, unless the disk is full.
        void awaitAofCatchUp();

        /// Called when this node has the master's data.
        void onLinkUp();

        void onPublication(Publication publication);
    }

    /// A snapshot that is being received. Until it replaces the old data, everything stays as it was.
    public interface Resynchronization extends AutoCloseable {
        /// Takes the next part.
        ///
        /// @param hasMore whether the next part continues these commands
        void addChunk(ByteString commands, boolean hasMore) throws IOException;

        /// Replaces the data and resets the journal. Returns false if the receiver was stopped first.
        boolean tryReplaceData() throws IOException, InterruptedException;

        @Override
        void close();
    }

    /// The connection to the master, of which there is at most one. Nothing of an earlier one must be reported.
    public interface Transport {
        void connect(Master master);

        void send(ReplicaMessage message);

        void disconnect();

        void schedule(Runnable task, long delayMs);
    }

    /// How the replica introduces itself, and how long it waits for its master.
    ///
    /// @param isNeverElected `replica-priority 0`
    /// @param timeoutMs must be longer than the time between two heartbeats
    /// @param fullSyncTimeoutMs the same during a full resynchronization: a master sends nothing while
    ///     it copies a large value
    public record Settings(String host, int port, boolean isNeverElected, long timeoutMs, long fullSyncTimeoutMs) {}

    private final Node localNode;
    private final Transport transport;
    private final Journal journal;
    private final NodeIdentity identity;
    private final MasterCheck masterAcceptanceCheck;
    private final Lease leaseGrantedToMaster;
    private final Settings settings;
    private final MonotonicClock clock;

    /// The server that this node was told to follow.
    private final Master configuredMaster;

    /// The server that this node actually follows: [#configuredMaster], or its master if that server is a replica.
    private volatile Master currentMaster;

    private volatile Link linkState = Link.CONNECT;
    private volatile boolean isStopped;
    private volatile boolean hasCompleteData;
    private volatile boolean hasSyncedWithMaster;
    private volatile @Nullable ReplicationChain replicationChain;
    private volatile long lastHeardAtNs;
    private volatile long linkDownSinceNs;
    private volatile long snapshotBytesReceived;
    private volatile String linkError = "";

    private @Nullable Resynchronization fullSyncInProgress;
    private String masterShardId = "";
    private boolean needsFullSync;
    private boolean isAckScheduled;
    private long masterSentAtNs;
    private long retryDelayMs = RECONNECT_DELAY_MS_MIN;
    private long fullSyncRetryDelayMs = REFUSAL_RETRY_MS;

    /// @param leaseGrantedToMaster renewed whenever the master asks for it
    /// @param hasCompleteData whether the data here is complete, though possibly old
    public FeedReceiver(
            Node localNode,
            Transport transport,
            Journal journal,
            NodeIdentity identity,
            boolean isInCluster,
            Lease leaseGrantedToMaster,
            Settings settings,
            MonotonicClock clock,
            Master currentMaster,
            boolean hasCompleteData) {
        this.localNode = localNode;
        this.transport = transport;
        this.journal = journal;
        this.identity = identity;
        this.masterAcceptanceCheck = new MasterCheck(identity, journal, localNode::keyCount, isInCluster);
        this.leaseGrantedToMaster = leaseGrantedToMaster;
        this.settings = settings;
        this.clock = clock;
        this.configuredMaster = currentMaster;
        this.currentMaster = currentMaster;
        this.hasCompleteData = hasCompleteData;
        this.needsFullSync = localNode.hasUnappliedRecord();
        this.lastHeardAtNs = clock.nowNs();
        this.linkDownSinceNs = lastHeardAtNs;
    }

    public Master master() {
        return currentMaster;
    }

    public Link linkState() {
        return linkState;
    }

    /// The source of the journal; null while the link is down.
    public @Nullable ReplicationChain replicationChain() {
        return linkState == Link.CONNECTED ? replicationChain : null;
    }

    /// Whether this node has a complete copy of the shard's data as of some moment, however long ago.
    public boolean hasCompleteCopy() {
        return hasCompleteData && linkState != Link.SYNC;
    }

    /// Whether it has ever been connected to its master.
    public boolean hasSyncedWithMaster() {
        return hasSyncedWithMaster;
    }

    /// Whether the master's data may replace the data here, whatever that is. Never true once this node has
    /// received the master's data.
    public boolean masterMayReplaceData() {
        return currentMaster.mayReplaceReplicaData() && !hasSyncedWithMaster;
    }

    /// Takes away the master's permission to replace the data here, also for later starts.
    public void forbidDataReplacement() {
        currentMaster = currentMaster.forbiddingDataReplacement();
    }

    public long lastHeardAtNs() {
        return lastHeardAtNs;
    }

    /// When the link went down. Valid only while it is down.
    public long linkDownSinceNs() {
        return linkDownSinceNs;
    }

    /// Why the last attempt to connect has failed; empty if none has failed since the link was up.
    public String linkError() {
        return linkError;
    }

    /// Bytes of a snapshot received so far.
    public long snapshotBytesReceived() {
        return snapshotBytesReceived;
    }

    /// From now on, messages are ignored and no connection is opened. The caller then [disconnects][#disconnect()].
    public void stop() {
        isStopped = true;
    }

    public boolean isStopped() {
        return isStopped;
    }

    /// Opens the first connection. Later ones follow by themselves.
    public void connect() {
        if (isStopped || disconnectIfDiskFull()) {
            return;
        }
        disconnect();
        linkState = Link.CONNECTING;
        lastHeardAtNs = clock.nowNs();
        try {
            transport.connect(currentMaster);
            transport.send(ReplicaMessage.newBuilder().setHello(helloMessage()).build());
        } catch (RuntimeException e) {
            warnAndReconnect("cannot connect: " + ErrorText.of(e));
        }
    }

    private Hello helloMessage() {
        var hello = Hello.newBuilder()
                .setNodeId(identity.nodeId())
                .setHost(settings.host())
                .setPort(settings.port())
                .setAcceptsReplica(isMasterSetByOperator())
                .setNeverElected(settings.isNeverElected());
        if (!masterMayReplaceData()) {
            hello.setShardId(identity.shardId()).setPromisedEpoch(identity.promisedEpoch());
        }
        if (!needsFullSync) {
            hello.addAllHistory(EpochTables.toWire(journal.epochHistory())).setOffset(journal.end());
        }
        return hello.setHasKeys(hello.getHistoryCount() == 0 && localNode.keyCount() > 0)
                .build();
    }

    /// Whether an operator has named the master, so that it may be any kind of server.
    public boolean isMasterSetByOperator() {
        return configuredMaster.id().isEmpty();
    }

    /// Closes the connection, and does not open another one.
    public void disconnect() {
        transport.disconnect();
        masterSentAtNs = 0; // the next master has another clock
        var incomplete = fullSyncInProgress;
        fullSyncInProgress = null;
        if (incomplete != null) {
            incomplete.close();
        }
        if (linkState == Link.CONNECTED) {
            linkDownSinceNs = clock.nowNs();
        }
        linkState = Link.CONNECT;
    }

    /// Closes the connection, and opens another one soon.
    public void reconnect() {
        disconnect();
        if (!isStopped) {
            transport.schedule(this::connect, retryDelayMs);
            retryDelayMs = retryDelayMs > RECONNECT_DELAY_MS_MAX
                    ? RECONNECT_DELAY_MS_MIN
                    : Math.min(RECONNECT_DELAY_MS_MAX, retryDelayMs * 2);
        }
    }

    /// Like [#reconnect()], and logs why the link is down, but only once for the same reason.
    public void warnAndReconnect(String reason) {
        if (!linkError.equals(reason)) {
            linkError = reason;
            LOG.log(Level.WARNING, "Not following {0}: {1}", new Object[] {currentMaster, reason});
        }
        if (!currentMaster.hasSameAddress(configuredMaster)) {
            currentMaster = currentMaster.withAddress(configuredMaster.host(), configuredMaster.port());
        }
        reconnect();
    }

    /// Like [#warnAndReconnect(String)], for a failure that will probably be repeated.
    public void warnAndReconnectLater(String reason) {
        retryDelayMs = REFUSAL_RETRY_MS;
        warnAndReconnect(reason);
    }

    /// Reconnects if the master has been silent for too long. Called regularly.
    public void reconnectIfTimedOut() {
        long silenceMsMax = linkState == Link.SYNC ? settings.fullSyncTimeoutMs() : settings.timeoutMs();
        if (linkState != Link.CONNECT && clock.nowNs() - lastHeardAtNs > TimeUnit.MILLISECONDS.toNanos(silenceMsMax)) {
            warnAndReconnect("no data from it for " + silenceMsMax + " ms");
        }
    }

    /// Called when the master has answered outside of the stream, which it may be too busy to send.
    public void noteMasterAlive() {
        lastHeardAtNs = clock.nowNs();
    }

    /// Handles the next message of the master.
    public void onMessage(MasterMessage message) {
        if (isStopped) {
            return;
        }
        lastHeardAtNs = clock.nowNs();
        try {
            switch (message.getMessageCase()) {
                case WELCOME -> onWelcome(message.getWelcome());
                case SNAPSHOT -> onSnapshotChunk(message.getSnapshot());
                case FRAMES -> onFrames(message.getFrames());
                case REFUSAL -> onRefusal(message.getRefusal());
                case PUBLICATION -> localNode.onPublication(message.getPublication());
                case MESSAGE_NOT_SET -> {}
            }
        } catch (IllegalArgumentException outOfPlace) {
            needsFullSync |= message.hasFrames(); // the journal may have a record that the master lacks
            warnAndReconnect("its journal does not continue at the end of the one here: " + outOfPlace.getMessage());
        } catch (IllegalStateException unusable) {
            resyncAfterApplyFailure(unusable);
        } catch (IOException e) {
            retryDelayMs = RETRY_AFTER_DISK_ERROR_MS;
            warnAndReconnect("cannot write to the disk, retrying every " + RETRY_AFTER_DISK_ERROR_MS / 1000 + " s: "
                    + ErrorText.of(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        lastHeardAtNs = clock.nowNs(); // applying it may have taken long, while the next message was waiting
    }

    /// If the journal already has the record, this node must not become the master before a full resynchronization.
    private void resyncAfterApplyFailure(IllegalStateException failure) {
        LOG.log(Level.SEVERE, "Cannot apply what {0} sent: a full resynchronization follows: {1}", new Object[] {
            currentMaster, ErrorText.of(failure)
        });
        if (localNode.hasUnappliedRecord()) {
            hasCompleteData = false;
        }
        needsFullSync = true;
        retryDelayMs = fullSyncRetryDelayMs;
        fullSyncRetryDelayMs = Math.min(2 * fullSyncRetryDelayMs, FULL_SYNC_RETRY_MS_MAX);
        reconnect();
    }

    /// Handles a refusal. The configuration may name a node that has since become a replica. If sentinels watch that
    /// replica, this node follows the replica's master instead, so that the sentinels can find this node.
    private void onRefusal(Refusal refusal) {
        boolean redirectsToOtherNode = HostAndPort.isValid(refusal.getMasterHost(), refusal.getMasterPort())
                && !(refusal.getMasterHost().equals(settings.host()) && refusal.getMasterPort() == settings.port());
        if (!isMasterSetByOperator() || !currentMaster.hasSameAddress(configuredMaster) || !redirectsToOtherNode) {
            var reason = refusal.getReason();
            warnAndReconnect(reason.substring(0, Math.min(reason.length(), REFUSAL_REASON_LENGTH_MAX)));
            return;
        }
        currentMaster = currentMaster.withAddress(refusal.getMasterHost(), refusal.getMasterPort());
        LOG.log(Level.INFO, "{0} is a replica: following its master {1}", new Object[] {configuredMaster, currentMaster
        });
        reconnect();
    }

    private void onWelcome(Welcome welcome) throws IOException, InterruptedException {
        if (linkState != Link.CONNECTING || !MasterCheck.isWellFormed(welcome)) {
            warnAndReconnectLater("it sent an unexpected or invalid greeting");
            return;
        }
        var history = EpochTables.fromWire(welcome.getHistoryList());
        if (!needsFullSync && isCommonOffsetFromOtherShard(welcome)) {
            needsFullSync = true;
            reconnect();
            return;
        }
        if (hasMasterLeftThisShard(welcome)) {
            LOG.log(
                    Level.INFO,
                    "{0} has replaced its data by that of another master, as an operator requested: this replica does the same",
                    currentMaster);
            reconnectToReplaceData();
            return;
        }
        if (!isMasterSetByOperator()
                && !masterMayReplaceData()
                && masterAcceptanceCheck.isMasterOfFormerShard(welcome)) {
            LOG.log(
                    Level.INFO,
                    "The sentinels undo a REPLICAOF: the data of {0} replaces the data here",
                    currentMaster);
            reconnectToReplaceData();
            return;
        }
        var dataLossReason =
                masterMayReplaceData() ? null : masterAcceptanceCheck.overridableRefusalReason(welcome, history);
        if (dataLossReason != null && localNode.allowsDataReplacement(currentMaster, dataLossReason)) {
            needsFullSync = true;
            reconnectToReplaceData();
            return;
        }
        var refusalReason = masterAcceptanceCheck.acceptMasterOrGiveRefusal(
                welcome, history, currentMaster, masterMayReplaceData());
        if (refusalReason != null) {
            warnAndReconnectLater(refusalReason);
        } else if (!masterMayReplaceData()
                && masterAcceptanceCheck.commonOffset(history) <= 0
                && localNode.tryBackUpUnrelatedData(currentMaster)) {
            reconnect(); // the master may have stopped waiting
        } else {
            startSync(welcome, history);
        }
    }

    /// Unrelated journals look alike if one sentinel has begun the same epoch at the same offset in both.
    private boolean isCommonOffsetFromOtherShard(Welcome welcome) {
        return welcome.getCommonOffset() > 0
                && !identity.shardId().isEmpty()
                && !identity.shardId().equals(welcome.getShardId());
    }

    private void reconnectToReplaceData() {
        currentMaster = Master.atAddress(currentMaster.host(), currentMaster.port());
        hasSyncedWithMaster = false;
        reconnect();
    }

    /// Whether this node follows a replica that an operator has moved to another shard, so that the replica has
    /// replaced its data.
    private boolean hasMasterLeftThisShard(Welcome welcome) {
        return isMasterSetByOperator()
                && !masterMayReplaceData()
                && !welcome.getReplacedShardId().isEmpty()
                && welcome.getReplacedShardId().equals(identity.shardId());
    }

    private void startSync(Welcome welcome, EpochTable history) throws IOException, InterruptedException {
        if (currentMaster.id().isEmpty()) {
            currentMaster = currentMaster.withId(welcome.getMasterId());
        }
        var upstreamNodeIds = new ArrayList<>(welcome.getUpstreamList());
        upstreamNodeIds.add(welcome.getMasterId());
        replicationChain = new ReplicationChain(welcome.getEpoch(), List.copyOf(upstreamNodeIds));
        masterShardId = welcome.getShardId();
        if (welcome.getFull()) {
            rollBack(welcome);
            hasCompleteData = hasCompleteData && masterAcceptanceCheck.commonOffset(history) > 0;
            linkState = Link.SYNC;
            snapshotBytesReceived = 0;
            fullSyncInProgress = localNode.beginFullSync(welcome, history);
            LOG.log(Level.INFO, "MASTER <-> REPLICA sync: full resynchronization from {0}", currentMaster);
        } else if (welcome.getCommonOffset() < journal.end()) {
            rollBack(welcome);
            retryDelayMs = RECONNECT_DELAY_MS_MIN;
            reconnect();
        } else {
            LOG.log(
                    Level.INFO,
                    "MASTER <-> REPLICA sync: {0} accepted a partial resynchronization from position {1}",
                    new Object[] {currentMaster, Long.toString(welcome.getStartOffset())});
            markLinkUp(history);
        }
    }

    private void rollBack(Welcome welcome) throws IOException, InterruptedException {
        if (!new Rollback(localNode, journal, currentMaster)
                .tryRollBackTo(welcome.getCommonOffset(), welcome.getFull(), needsFullSync)) {
            needsFullSync = !welcome.getFull();
            hasCompleteData = hasCompleteData && !localNode.hasUnappliedRecord();
        }
    }

    private void onSnapshotChunk(SnapshotChunk chunk) throws IOException, InterruptedException {
        var fullSync = fullSyncInProgress;
        if (fullSync == null) {
            warnAndReconnect("it sent an unexpected snapshot");
            return;
        }
        fullSync.addChunk(chunk.getCommands(), chunk.getMore());
        long totalBytesReceived = snapshotBytesReceived + chunk.getCommands().size();
        snapshotBytesReceived = totalBytesReceived;
        if (chunk.getLast() && fullSync.tryReplaceData()) {
            fullSyncInProgress = null;
            fullSync.close();
            needsFullSync = false;
            LOG.log(
                    Level.INFO,
                    "MASTER <-> REPLICA sync: full resynchronization complete, {0} keys as of position {1}",
                    new Object[] {Long.toString(localNode.keyCount()), Long.toString(journal.end())});
            markLinkUp(journal.epochHistory());
        }
    }

    /// If an operator has named the master, this node takes over the master's history as soon as it has the
    /// master's data.
    private void markLinkUp(EpochTable history) throws IOException {
        if (masterMayReplaceData()) {
            identity.adoptShardAndEpoch(masterShardId, history.epoch(), MasterCheck.lastEpochCoordinator(history));
        }
        linkState = Link.CONNECTED;
        hasSyncedWithMaster = true;
        hasCompleteData = true;
        linkError = "";
        retryDelayMs = RECONNECT_DELAY_MS_MIN;
        fullSyncRetryDelayMs = REFUSAL_RETRY_MS;
        localNode.onLinkUp();
        journal.startRecording();
        acknowledge();
    }

    private void onFrames(Frames frames) {
        masterSentAtNs = frames.getSentAtNs();
        leaseGrantedToMaster.noteMasterMessage(lastHeardAtNs);
        if (frames.getLeaseMs() > 0) {
            leaseGrantedToMaster.renew(lastHeardAtNs, frames.getLeaseMs());
        }
        if (frames.getBytes().isEmpty()) {
            acknowledge();
            return;
        }
        if (linkState != Link.CONNECTED) {
            warnAndReconnect("it sent commands too early");
            return;
        }
        localNode.append(frames);
        if (frames.getAckLater()) {
            acknowledgeLater();
        } else {
            acknowledge();
        }
        if (journal.file().isLaggingTooFar()) {
            localNode.awaitAofCatchUp();
            disconnectIfDiskFull();
        }
    }

    /// With a full disk, this node follows until the records that wait for room reach their memory limit.
    private boolean disconnectIfDiskFull() {
        boolean isOutOfRoom = localNode.isDiskFull() && journal.file().isLaggingTooFar();
        if (isOutOfRoom) {
            warnAndReconnectLater("the disk of this node is full");
        }
        return isOutOfRoom;
    }

    private void acknowledgeLater() {
        if (!isAckScheduled) {
            isAckScheduled = true;
            transport.schedule(
                    () -> {
                        isAckScheduled = false;
                        acknowledge();
                    },
                    ACK_DELAY_MS);
        }
    }

    /// Tells the master what this node has. Also called whenever more of the journal is on disk.
    public void acknowledge() {
        if (linkState == Link.CONNECTED) {
            transport.send(ReplicaMessage.newBuilder()
                    .setAck(Ack.newBuilder()
                            .setDiskFull(localNode.isDiskFull())
                            .setReceived(journal.end())
                            .setDurable(journal.file().durable())
                            .setSentAtNs(masterSentAtNs))
                    .build());
        }
    }
}
