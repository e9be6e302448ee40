package io.redpoll.node.replication.psync;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.session.Session;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.proto.rpc.Publication;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The replicas that use Redis's own protocol, and the stream that they share. Safe for any thread.
public final class PsyncReplicas implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(PsyncReplicas.class.getName());
    private static final int REPLICATION_ID_BYTES = 20;
    private static final byte[] PING_COMMAND = "*1\r\n$4\r\nPING\r\n".getBytes(StandardCharsets.US_ASCII);

    /// Each full resynchronization has a thread and a temporary file, which may outlive the connection.
    public static final int CONCURRENT_FULL_SYNCS_MAX = 16;

    /// Enough for the replies of a pipelined handshake. The limits for clients do not cover a replica's output.
    private static final int PENDING_OUTPUT_BYTES_MAX = 16 << 10;

    private final Semaphore fullSyncPermits = new Semaphore(CONCURRENT_FULL_SYNCS_MAX);
    private final ConnectedReplicas connectedReplicas;
    private final LocalData localDataset;
    private final Saver saver;
    private final Supplier<ReplicationConfig> config;
    private final RandomGenerator random;

    private volatile @Nullable CommandStream commandStream;

    // Used only by the periodic task.
    private long lastCheckAtNs;
    private long lastPingAtNs;
    private long streamLastUsedAtNs;

    public PsyncReplicas(
            ConnectedReplicas connectedReplicas,
            LocalData localDataset,
            Saver saver,
            Supplier<ReplicationConfig> config,
            RandomGenerator random) {
        this.connectedReplicas = connectedReplicas;
        this.localDataset = localDataset;
        this.saver = saver;
        this.config = config;
        this.random = random;
        this.lastCheckAtNs = localDataset.monotonicClock().nowNs();
        this.lastPingAtNs = lastCheckAtNs;
        this.streamLastUsedAtNs = lastCheckAtNs;
    }

    ConnectedReplicas connectedReplicas() {
        return connectedReplicas;
    }

    Semaphore fullSyncPermits() {
        return fullSyncPermits;
    }

    MonotonicClock clock() {
        return localDataset.monotonicClock();
    }

    Saver saver() {
        return saver;
    }

    /// The present stream; null if there is none or it has ended.
    @Nullable
    CommandStream activeCommandStream() {
        var currentStream = commandStream;
        return currentStream == null || currentStream.isEnded() ? null : currentStream;
    }

    /// SYNC: sends all data, then the stream.
    void handleSync(Session session) {
        registerReplica(session, new PsyncReplica(this, session, false)).startFullSync();
    }

    /// PSYNC: continues the stream at the client's offset, or sends all data first.
    ///
    /// @param offset the offset of the first byte that the client does not have, counted from 1
    void handlePsync(Session session, String replicationId, long offset) {
        var replica = registerReplica(session, new PsyncReplica(this, session, true));
        var currentStream = commandStream;
        if (currentStream != null && currentStream.tryResumeReplica(replica, replicationId, offset - 1)) {
            connectedReplicas.countPartialSync();
            LOG.log(Level.INFO, "Partial resynchronization of {0}:{1} from offset {2}, {3} bytes behind", new Object[] {
                replica.host(),
                Integer.toString(replica.port()),
                Long.toString(offset),
                Long.toString(currentStream.endOffset() - offset + 1)
            });
            replica.acceptPartialResync("+CONTINUE"
                    + (session.replicaIntroduction().acceptsNewReplicationId() ? " " + replicationId : "") + "\r\n");
            return;
        }
        if (!replicationId.equals("?")) {
            connectedReplicas.countRefusedPartialSync();
        }
        replica.startFullSync();
    }

    /// Turns the client's connection into a replication stream. Replies to earlier commands are sent first,
    /// because everything after them is replication data.
    private PsyncReplica registerReplica(Session session, PsyncReplica replica) {
        if (allPsyncReplicas().size() >= ConnectedReplicas.REPLICAS_MAX) {
            throw CommandException.error(ConnectedReplicas.TOO_MANY_REPLICAS_ERROR);
        }
        // A reply about data may have to wait for replicas or the disk, and the stream cannot wait behind it.
        if (session.replyDependencies().hasDataDependentReply()
                || session.reply().size() + session.connection().outputBytes() > PENDING_OUTPUT_BYTES_MAX) {
            throw CommandException.error("SYNC and PSYNC are invalid with pending output");
        }
        var earlierReplies = session.reply().takeBuffer();
        if (earlierReplies != null) {
            session.connection().push(earlierReplies, () -> {});
        }
        session.becomeReplica();
        session.addDisconnectTask(this, () -> replica.disconnect("the replica has disconnected"));
        connectedReplicas.add(replica);
        return replica;
    }

    /// Called at the moment of a snapshot, under all slot locks: the replica gets the stream from here on.
    void joinStream(PsyncReplica replica) {
        var journal = localDataset.journal();
        journal.startRecording();
        var currentStream = commandStream;
        if (currentStream != null && currentStream.addReplica(replica, journal.end())) {
            return;
        }
        var reader = journal.openReader(journal.end());
        if (reader == null) {
            replica.disconnect("the journal was reset");
            return;
        }
        var replicationIdBytes = new byte[REPLICATION_ID_BYTES];
        random.nextBytes(replicationIdBytes);
        var newStream = new CommandStream(
                HexFormat.of().formatHex(replicationIdBytes),
                reader,
                () -> config.get().backlogBytes(),
                localDataset.monotonicClock());
        newStream.addReplica(replica, journal.end());
        commandStream = newStream;
        newStream.start();
    }

    void removeReplica(PsyncReplica replica) {
        connectedReplicas.remove(replica);
        var currentStream = commandStream;
        if (currentStream != null) {
            currentStream.removeReplica(replica);
        }
    }

    /// REPLCONF ACK. Ignored if the client is not a replica.
    ///
    /// @param durableOffset the offset up to which the replica has the stream on disk; 0 if unknown
    void onAck(Session session, long offset, long durableOffset) {
        for (var each : connectedReplicas.all()) {
            if (each instanceof PsyncReplica replica && replica.session() == session) {
                replica.onAck(offset, durableOffset);
                connectedReplicas.notifyAckListeners();
                return;
            }
        }
    }

    /// Asks all replicas for their offset, once the journal up to a position was sent to them.
    public void askForAcknowledgements(long journalPositionToAck) {
        var currentStream = commandStream;
        if (currentStream != null) {
            currentStream.askForAcknowledgements(journalPositionToAck);
        }
    }

    /// As in Redis, published messages are part of the stream. They are dropped if the process has no room.
    public void forwardPublication(Publication publication) {
        var currentStream = commandStream;
        if (currentStream == null
                || currentStream.hasNoReplicas()
                || !MemoryCeiling.PROCESS.hasRoom(2L * publication.getPayload().size())) {
            return;
        }
        var command = new RespWriter(ByteBufAllocator.DEFAULT);
        command.array(3);
        command.bulk(publication.getSharded() ? "SPUBLISH" : "PUBLISH");
        command.bulk(publication.getChannel().asReadOnlyByteBuffer());
        command.bulk(publication.getPayload().asReadOnlyByteBuffer());
        var bytes = command.takeBuffer();
        if (bytes != null) {
            currentStream.enqueueCommand(bytes);
        }
    }

    /// Called ten times a second.
    ///
    /// @param hasUpstream false if this node is a replica that has lost its own master
    public void tick(boolean hasUpstream) {
        long nowNs = localDataset.monotonicClock().nowNs();
        var replicas = allPsyncReplicas();
        replicas.forEach(this::disconnectIfSlowOrSilent);
        if (nowNs - lastCheckAtNs < TimeUnit.SECONDS.toNanos(1)) {
            return;
        }
        lastCheckAtNs = nowNs;
        replicas.forEach(PsyncReplica::sendNewlineIfAwaitingSnapshot);
        var currentStream = activeCommandStream();
        if (currentStream == null) {
            return;
        }
        var settings = config.get();
        if (!currentStream.hasNoReplicas()) {
            streamLastUsedAtNs = nowNs;
            // As in Redis, this node sends no PING if it is a replica that has lost its own master.
            if (hasUpstream && nowNs - lastPingAtNs >= TimeUnit.SECONDS.toNanos(settings.pingPeriodSeconds())) {
                lastPingAtNs = nowNs;
                currentStream.enqueueCommand(PING_COMMAND);
            }
        } else if (settings.backlogTtlSeconds() > 0
                && nowNs - streamLastUsedAtNs > TimeUnit.SECONDS.toNanos(settings.backlogTtlSeconds())) {
            LOG.log(
                    Level.INFO,
                    "Replication backlog freed after {0} seconds without connected replicas.",
                    Long.toString(settings.backlogTtlSeconds()));
            currentStream.end("no replica needs it");
        }
    }

    private List<PsyncReplica> allPsyncReplicas() {
        return connectedReplicas.all().stream()
                .filter(PsyncReplica.class::isInstance)
                .map(PsyncReplica.class::cast)
                .toList();
    }

    private void disconnectIfSlowOrSilent(PsyncReplica replica) {
        var limit = config.get().replicaOutputLimit();
        long lagBytes = replica.lagBytes();
        if ((limit.hardLimitBytes() > 0 && lagBytes > limit.hardLimitBytes())
                || replica.isOverSoftLimit(lagBytes, limit.softLimitBytes(), limit.softLimitSeconds())) {
            replica.disconnect("it is %d bytes behind, too much by client-output-buffer-limit".formatted(lagBytes));
        } else if (replica.isSilentFor(config.get().replicationTimeoutSeconds())) {
            replica.disconnect("it does not respond");
        }
    }

    /// Disconnects all replicas. They get all data when they come back.
    public void endStream(String reason) {
        var currentStream = commandStream;
        if (currentStream != null) {
            currentStream.end(reason);
        }
    }

    /// Ends the stream, after all replicas have been disconnected.
    @Override
    public void close() {
        var currentStream = commandStream;
        if (currentStream == null) {
            return;
        }
        currentStream.end("the node stops");
        try {
            currentStream.awaitEnd();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
