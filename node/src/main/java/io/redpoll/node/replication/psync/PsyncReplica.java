package io.redpoll.node.replication.psync;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.replication.stream.Replica;
import io.redpoll.node.session.ReplicaIntroduction;
import io.redpoll.node.session.Session;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// A client that asked for the replication stream in Redis's own protocol: a redis-server, redis-cli, or a migration
/// tool.
///
/// For a full resynchronization, a separate thread first writes the data into a file, because the length must be sent
/// before the data, and then sends the file. After that, new data is sent from the stream's thread, or from the
/// client's event loop when the socket has room again. At most [#SEND_QUEUE_BYTES_MAX] are in the socket's queue; the
/// rest waits in the file and in the stream.
///
/// This object's monitor keeps the data in order. A thread that holds it may take the stream's monitor, but not the
/// other way round.
final class PsyncReplica implements Replica {
    private static final Logger LOG = Logger.getLogger(PsyncReplica.class.getName());
    private static final int SEND_QUEUE_BYTES_MAX = 1 << 20;

    /// Each buffer in the socket's queue takes heap, however short it is.
    private static final int SEND_QUEUE_BUFFERS_MAX = 48;

    private static final int SEND_CHUNK_BYTES = 128 << 10;
    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final PsyncReplicas psyncReplicas;
    private final Session session;
    private final ReplicaIntroduction handshakeInfo;
    private final boolean supportsPsync;
    private final Thread fullSyncThread;

    private volatile Stage stage = Stage.WAIT_BGSAVE;
    private volatile CommandStream.@Nullable Cursor streamCursor;
    private volatile long acknowledgedOffset = -1;
    private volatile long receivedPosition;
    private volatile long durablePosition;
    private volatile long lastHeardAtNs;
    private volatile @Nullable String disconnectReason;

    @GuardedBy("this")
    private long unsentBytes;

    @GuardedBy("this")
    private int unsentBufferCount;

    /// The place that FULLRESYNC has announced; null before that. Used only by [#fullSyncThread].
    private CommandStream.@Nullable Cursor cursorInFullResyncReply;

    // Used only by the periodic task.
    private long overSoftLimitSinceNs;

    /// @param supportsPsync whether it asked by PSYNC, so that it can resume later and acknowledges offsets
    PsyncReplica(PsyncReplicas psyncReplicas, Session session, boolean supportsPsync) {
        this.psyncReplicas = psyncReplicas;
        this.lastHeardAtNs = psyncReplicas.clock().nowNs();
        this.session = session;
        this.handshakeInfo = session.replicaIntroduction();
        this.supportsPsync = supportsPsync;
        this.fullSyncThread = Thread.ofPlatform()
                .name("sync " + host() + ":" + port())
                .daemon()
                .unstarted(this::runFullSync);
    }

    Session session() {
        return session;
    }

    ReplicaVersion version() {
        return ReplicaVersion.of(handshakeInfo, psyncReplicas.saver().rdbVersion());
    }

    @Override
    public String host() {
        if (!handshakeInfo.host().isEmpty()) {
            return handshakeInfo.host();
        }
        var address = session.connection().remoteAddress();
        int colonIndex = address.lastIndexOf(':');
        var host = colonIndex < 0 ? address : address.substring(0, colonIndex);
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }

    @Override
    public int port() {
        return handshakeInfo.port();
    }

    @Override
    public Stage stage() {
        return stage;
    }

    @Override
    public boolean isOnline() {
        return stage == Stage.ONLINE && disconnectReason == null;
    }

    @Override
    public long receivedPosition() {
        return receivedPosition;
    }

    /// Redis replicas report their on-disk offset since version 7.2.
    @Override
    public long durablePosition() {
        return durablePosition;
    }

    @Override
    public long lastHeardAtNs() {
        return lastHeardAtNs;
    }

    private String name() {
        return "replica " + host() + ":" + port();
    }

    /// Begins to send all data.
    void startFullSync() {
        if (psyncReplicas.fullSyncPermits().tryAcquire()) {
            fullSyncThread.start();
        } else {
            disconnect("too many full resynchronizations at the same time");
        }
    }

    /// Continues from the replica's offset.
    void acceptPartialResync(String reply) {
        leaveStreamIfDisconnected();
        synchronized (this) {
            send(reply);
            stage = Stage.ONLINE;
        }
        sendPending();
    }

    private void runFullSync() {
        try {
            if (sendSnapshot() && handshakeInfo.wantsOnlySnapshot()) {
                awaitEmptySendQueue(); // the end of the session discards it
                session.connection().closeAfterReply();
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "The temporary file for " + name() + " cannot be written or read", e);
            disconnect("the disk failed");
        } catch (InterruptedException e) {
            disconnect("the node stops");
        } catch (RuntimeException e) {
            LOG.log(Level.SEVERE, "The full resynchronization of " + name() + " failed", e);
            disconnect("an internal error of the master");
        } finally {
            psyncReplicas.fullSyncPermits().release();
        }
    }

    /// Sends a snapshot; returns false if that did not succeed.
    private boolean sendSnapshot() throws IOException, InterruptedException {
        long beganNs = psyncReplicas.clock().nowNs();
        psyncReplicas.connectedReplicas().countFullSync();
        var version = psyncReplicas.saver().rdbVersion();
        if (version == RdbVersion.AUTO && handshakeInfo.isValkey9OrLater()) {
            version = RdbVersion.VALKEY_9;
        }
        var contents = new Saver.Contents(
                !handshakeInfo.excludesKeys(),
                !handshakeInfo.excludesFunctions(),
                version,
                handshakeInfo.wantsOnlySnapshot() ? Integer.MAX_VALUE : version().snapshotTypeMax);
        boolean needsStream = supportsPsync || !handshakeInfo.wantsOnlySnapshot();
        var rdbFile = psyncReplicas
                .saver()
                .writeRdbForReplica(contents, needsStream ? this::joinStream : () -> {}, this::onSnapshotProgress);
        if (rdbFile == null) {
            disconnect("the data could not be written: the log says why");
            return false;
        }
        try (var file = rdbFile) {
            if (needsStream && !awaitFullResyncReply()) {
                return false;
            }
            synchronized (this) {
                lastHeardAtNs = psyncReplicas.clock().nowNs();
                stage = Stage.SEND_BULK;
                send("$" + file.size() + "\r\n");
            }
            if (!sendRdbFile(file)) {
                return false;
            }
            LOG.log(Level.INFO, "Full resynchronization of {0}: {1} bytes in {2} ms", new Object[] {
                name(),
                Long.toString(file.size()),
                Long.toString(
                        TimeUnit.NANOSECONDS.toMillis(psyncReplicas.clock().nowNs() - beganNs))
            });
        }
        if (!handshakeInfo.wantsOnlySnapshot()) {
            lastHeardAtNs = psyncReplicas.clock().nowNs();
            stage = Stage.ONLINE;
            sendPending();
        }
        return true;
    }

    /// Called at the moment of the snapshot, under all slot locks.
    private void joinStream() {
        streamCursor = null;
        psyncReplicas.joinStream(this);
        leaveStreamIfDisconnected();
    }

    /// A replica that has ended before it joined the stream would keep all of the stream in memory.
    private void leaveStreamIfDisconnected() {
        if (disconnectReason != null) {
            psyncReplicas.removeReplica(this);
        }
    }

    /// Called periodically while the snapshot is written.
    ///
    /// @return whether the replica has disconnected
    private boolean onSnapshotProgress() {
        if (handshakeInfo.wantsEarlyFullResyncReply()) {
            sendFullResyncReply();
        }
        return disconnectReason != null;
    }

    /// Waits until the offset of the snapshot is announced; returns false if the replica has disconnected.
    private boolean awaitFullResyncReply() {
        while (disconnectReason == null && !sendFullResyncReply()) {
            psyncReplicas.clock().parkNs(this, POLL_INTERVAL_NS);
        }
        return disconnectReason == null;
    }

    /// Sends FULLRESYNC with the id of the stream and the offset of the snapshot, unless that was done already.
    ///
    /// @return false if they are not known yet
    private boolean sendFullResyncReply() {
        var startCursor = streamCursor;
        var stream = psyncReplicas.activeCommandStream();
        if (startCursor == null || stream == null) {
            return false;
        }
        if (cursorInFullResyncReply == null && supportsPsync) {
            synchronized (this) {
                send("+FULLRESYNC " + stream.replicationId() + " " + startCursor.offset() + "\r\n");
            }
        } else if (cursorInFullResyncReply != null && cursorInFullResyncReply != startCursor) {
            disconnect("the snapshot had to be repeated, because the databases were emptied");
        }
        cursorInFullResyncReply = startCursor;
        return true;
    }

    private boolean sendRdbFile(FileChannel file) throws IOException {
        long size = file.size();
        long filePosition = 0;
        while (filePosition < size) {
            if (disconnectReason != null) {
                return false;
            }
            if (isSendQueueFull()) {
                psyncReplicas.clock().parkNs(this, POLL_INTERVAL_NS);
                continue;
            }
            int length = (int) Math.min(SEND_CHUNK_BYTES, size - filePosition);
            var chunk = ByteBufAllocator.DEFAULT.directBuffer(length);
            try {
                while (chunk.readableBytes() < length) {
                    int readBytes = chunk.writeBytes(
                            file, filePosition + chunk.readableBytes(), length - chunk.readableBytes());
                    if (readBytes < 0) {
                        throw new IOException("the file has become shorter");
                    }
                }
                filePosition += length;
                synchronized (this) {
                    send(chunk.retain());
                }
            } finally {
                chunk.release();
            }
        }
        return true;
    }

    private void awaitEmptySendQueue() {
        while (disconnectReason == null && !isQueueEmpty()) {
            psyncReplicas.clock().parkNs(this, POLL_INTERVAL_NS);
        }
    }

    private synchronized boolean isQueueEmpty() {
        return unsentBufferCount == 0;
    }

    private synchronized boolean isSendQueueFull() {
        return unsentBytes >= (MemoryCeiling.PROCESS.hasRoom(0) ? SEND_QUEUE_BYTES_MAX : SEND_CHUNK_BYTES)
                || unsentBufferCount >= SEND_QUEUE_BUFFERS_MAX;
    }

    @GuardedBy("this")
    private void send(String text) {
        send(ByteBufAllocator.DEFAULT.directBuffer(text.length()).writeBytes(text.getBytes(StandardCharsets.US_ASCII)));
    }

    @GuardedBy("this")
    private void send(ByteBuf bytes) {
        int length = bytes.readableBytes();
        unsentBytes += length;
        unsentBufferCount++;
        session.connection().push(bytes, () -> onSent(length));
    }

    private void onSent(int bytes) {
        synchronized (this) {
            unsentBytes -= bytes;
            unsentBufferCount--;
        }
        if (stage == Stage.ONLINE) {
            sendPending();
        } else {
            lastHeardAtNs = psyncReplicas.clock().nowNs();
            LockSupport.unpark(fullSyncThread);
        }
    }

    /// Called by the stream, under the stream's monitor, with the position at which this replica starts.
    void startStreamingAt(CommandStream.Cursor startCursor) {
        streamCursor = startCursor;
    }

    CommandStream.@Nullable Cursor cursor() {
        return streamCursor;
    }

    /// Sends as many further bytes of the stream as there is room for. Safe for any thread.
    void sendPending() {
        var stream = psyncReplicas.activeCommandStream();
        var currentCursor = streamCursor;
        if (stream == null || currentCursor == null || stage != Stage.ONLINE || handshakeInfo.wantsOnlySnapshot()) {
            return;
        }
        synchronized (this) {
            while (disconnectReason == null && !isSendQueueFull()) {
                var bytes = stream.readBytesAndAdvance(currentCursor, SEND_CHUNK_BYTES);
                if (bytes == null) {
                    return;
                }
                send(bytes);
            }
        }
    }

    /// Called for REPLCONF ACK: up to which offset the replica has the stream, and up to which on disk.
    void onAck(long offset, long durableOffset) {
        lastHeardAtNs = psyncReplicas.clock().nowNs();
        var stream = psyncReplicas.activeCommandStream();
        if (stream != null && durableOffset > 0) {
            durablePosition = Math.max(durablePosition, stream.journalPositionAt(durableOffset));
        }
        if (stream != null && offset > acknowledgedOffset) {
            acknowledgedOffset = offset;
            receivedPosition = Math.max(receivedPosition, stream.journalPositionAt(offset));
        }
    }

    /// Called once a second: sends a heartbeat if there is nothing else to send.
    void sendNewlineIfAwaitingSnapshot() {
        synchronized (this) {
            if (stage == Stage.WAIT_BGSAVE && disconnectReason == null && !isSendQueueFull()) {
                send("\n");
            }
        }
    }

    /// Whether the replica has read nothing of its file for more than `timeoutSeconds`, or has sent no
    /// acknowledgement afterwards. The latter applies only to a client that sends one every second.
    boolean isSilentFor(int timeoutSeconds) {
        return (stage == Stage.SEND_BULK || (supportsPsync && isOnline() && acknowledgedOffset >= 0))
                && psyncReplicas.clock().nowNs() - lastHeardAtNs > TimeUnit.SECONDS.toNanos(timeoutSeconds);
    }

    /// Bytes of the stream that were not sent to it yet.
    long lagBytes() {
        var stream = psyncReplicas.activeCommandStream();
        var currentCursor = streamCursor;
        if (stream == null || currentCursor == null) {
            return 0;
        }
        synchronized (this) {
            return stream.lagBytes(currentCursor) + (stage == Stage.ONLINE ? unsentBytes : 0);
        }
    }

    /// Whether the replica has been more than `softLimitBytes` behind for `softLimitSeconds`. Called periodically.
    boolean isOverSoftLimit(long lagBytes, long softLimitBytes, int softLimitSeconds) {
        if (softLimitBytes == 0 || lagBytes <= softLimitBytes) {
            overSoftLimitSinceNs = 0;
            return false;
        }
        long now = psyncReplicas.clock().nowNs();
        if (overSoftLimitSinceNs == 0) {
            overSoftLimitSinceNs = now;
        }
        return now - overSoftLimitSinceNs > TimeUnit.SECONDS.toNanos(softLimitSeconds);
    }

    @Override
    public void disconnect(String reason) {
        synchronized (this) {
            if (disconnectReason != null) {
                return;
            }
            disconnectReason = reason;
        }
        LOG.log(Level.INFO, "Closing the connection to {0}: {1}", new Object[] {name(), reason});
        psyncReplicas.removeReplica(this);
        session.connection().close();
        LockSupport.unpark(fullSyncThread);
    }
}
