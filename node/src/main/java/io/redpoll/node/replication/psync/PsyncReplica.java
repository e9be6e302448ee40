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
/// client's event loop when the socket has room again. At most [#WINDOW_BYTES] are in the socket's queue; the rest
/// waits in the file and in the stream.
///
/// This object's monitor keeps the data in order. A thread that holds it may take the stream's monitor, but not the
/// other way round.
final class PsyncReplica implements Replica {
    private static final Logger LOG = Logger.getLogger(PsyncReplica.class.getName());
    private static final int WINDOW_BYTES = 1 << 20;

    /// Each buffer in the socket's queue takes heap, however short it is.
    private static final int WINDOW_BUFFERS = 48;

    private static final int CHUNK_BYTES = 128 << 10;
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final PsyncReplicas owner;
    private final Session session;
    private final ReplicaIntroduction introduction;
    private final boolean speaksPsync;
    private final Thread thread;

    private volatile Stage stage = Stage.WAIT_BGSAVE;
    private volatile CommandStream.@Nullable Cursor cursor;
    private volatile long acknowledged = -1;
    private volatile long received;
    private volatile long durable;
    private volatile long heardAtNs;
    private volatile @Nullable String endReason;

    @GuardedBy("this")
    private long unsentBytes;

    @GuardedBy("this")
    private int unsentBuffers;

    /// The place that FULLRESYNC has announced; null before that. Used only by [#thread].
    private CommandStream.@Nullable Cursor announced;

    // Used only by the periodic task.
    private long slowSinceNs;

    /// @param speaksPsync whether it asked by PSYNC, so that it can resume later and acknowledges offsets
    PsyncReplica(PsyncReplicas owner, Session session, boolean speaksPsync) {
        this.owner = owner;
        this.heardAtNs = owner.time().nowNs();
        this.session = session;
        this.introduction = session.replicaIntroduction();
        this.speaksPsync = speaksPsync;
        this.thread = Thread.ofPlatform()
                .name("sync " + host() + ":" + port())
                .daemon()
                .unstarted(this::sync);
    }

    Session session() {
        return session;
    }

    @Override
    public String host() {
        if (!introduction.host().isEmpty()) {
            return introduction.host();
        }
        var address = session.connection().remoteAddress();
        int colon = address.lastIndexOf(':');
        var host = colon < 0 ? address : address.substring(0, colon);
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }

    @Override
    public int port() {
        return introduction.port();
    }

    @Override
    public Stage stage() {
        return stage;
    }

    @Override
    public boolean isOnline() {
        return stage == Stage.ONLINE && endReason == null;
    }

    @Override
    public long received() {
        return received;
    }

    /// Redis replicas report their on-disk offset since version 7.2.
    @Override
    public long durable() {
        return durable;
    }

    @Override
    public long heardAtNs() {
        return heardAtNs;
    }

    private String name() {
        return "replica " + host() + ":" + port();
    }

    /// Begins to send all data.
    void start() {
        if (owner.fullSyncPermits().tryAcquire()) {
            thread.start();
        } else {
            end("too many full resynchronizations at the same time");
        }
    }

    /// Continues from the replica's offset.
    void continueStream(String reply) {
        leaveIfEnded();
        synchronized (this) {
            push(reply);
            stage = Stage.ONLINE;
        }
        sendPending();
    }

    private void sync() {
        try {
            if (sendSnapshot() && introduction.wantsOnlySnapshot()) {
                awaitEmptyQueue(); // the end of the session discards it
                session.connection().closeAfterReply();
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "The temporary file for " + name() + " cannot be written or read", e);
            end("the disk failed");
        } catch (InterruptedException e) {
            end("the node stops");
        } catch (RuntimeException e) {
            LOG.log(Level.SEVERE, "The full resynchronization of " + name() + " failed", e);
            end("an internal error of the master");
        } finally {
            owner.fullSyncPermits().release();
        }
    }

    /// Sends a snapshot; returns false if that did not succeed.
    private boolean sendSnapshot() throws IOException, InterruptedException {
        long beganNs = owner.time().nowNs();
        owner.replicas().countFullSync();
        var version = owner.saver().version();
        if (version == RdbVersion.AUTO && introduction.isValkey9()) {
            version = RdbVersion.VALKEY_9;
        }
        var contents = new Saver.Contents(!introduction.excludesKeys(), !introduction.excludesFunctions(), version);
        boolean needsStream = speaksPsync || !introduction.wantsOnlySnapshot();
        var written = owner.saver().write(contents, needsStream ? this::join : () -> {}, this::onSnapshotProgress);
        if (written == null) {
            end("the data could not be written: the log says why");
            return false;
        }
        try (var file = written) {
            if (needsStream && !awaitOffset()) {
                return false;
            }
            synchronized (this) {
                heardAtNs = owner.time().nowNs();
                stage = Stage.SEND_BULK;
                push("$" + file.size() + "\r\n");
            }
            if (!send(file)) {
                return false;
            }
            LOG.log(Level.INFO, "Full resynchronization of {0}: {1} bytes in {2} ms", new Object[] {
                name(),
                Long.toString(file.size()),
                Long.toString(TimeUnit.NANOSECONDS.toMillis(owner.time().nowNs() - beganNs))
            });
        }
        if (!introduction.wantsOnlySnapshot()) {
            heardAtNs = owner.time().nowNs();
            stage = Stage.ONLINE;
            sendPending();
        }
        return true;
    }

    /// Called at the moment of the snapshot, under all slot locks.
    private void join() {
        cursor = null;
        owner.join(this);
        leaveIfEnded();
    }

    /// A replica that has ended before it joined the stream would keep all of the stream in memory.
    private void leaveIfEnded() {
        if (endReason != null) {
            owner.left(this);
        }
    }

    /// Called periodically while the snapshot is written.
    ///
    /// @return whether the replica has disconnected
    private boolean onSnapshotProgress() {
        if (introduction.wantsOffsetEarly()) {
            announceOffset();
        }
        return endReason != null;
    }

    /// Waits until the offset of the snapshot is announced; returns false if the replica has disconnected.
    private boolean awaitOffset() {
        while (endReason == null && !announceOffset()) {
            owner.time().parkNs(this, POLL_NS);
        }
        return endReason == null;
    }

    /// Sends FULLRESYNC with the id of the stream and the offset of the snapshot, unless that was done already.
    ///
    /// @return false if they are not known yet
    private boolean announceOffset() {
        var start = cursor;
        var stream = owner.stream();
        if (start == null || stream == null) {
            return false;
        }
        if (announced == null && speaksPsync) {
            synchronized (this) {
                push("+FULLRESYNC " + stream.id() + " " + start.offset() + "\r\n");
            }
        } else if (announced != null && announced != start) {
            end("the snapshot had to be repeated, because the databases were emptied");
        }
        announced = start;
        return true;
    }

    private boolean send(FileChannel file) throws IOException {
        long size = file.size();
        long at = 0;
        while (at < size) {
            if (endReason != null) {
                return false;
            }
            if (isFull()) {
                owner.time().parkNs(this, POLL_NS);
                continue;
            }
            int length = (int) Math.min(CHUNK_BYTES, size - at);
            var chunk = ByteBufAllocator.DEFAULT.directBuffer(length);
            try {
                while (chunk.readableBytes() < length) {
                    int read = chunk.writeBytes(file, at + chunk.readableBytes(), length - chunk.readableBytes());
                    if (read < 0) {
                        throw new IOException("the file has become shorter");
                    }
                }
                at += length;
                synchronized (this) {
                    push(chunk.retain());
                }
            } finally {
                chunk.release();
            }
        }
        return true;
    }

    private void awaitEmptyQueue() {
        while (endReason == null && !isQueueEmpty()) {
            owner.time().parkNs(this, POLL_NS);
        }
    }

    private synchronized boolean isQueueEmpty() {
        return unsentBuffers == 0;
    }

    private synchronized boolean isFull() {
        return unsentBytes >= (MemoryCeiling.PROCESS.hasRoom(0) ? WINDOW_BYTES : CHUNK_BYTES)
                || unsentBuffers >= WINDOW_BUFFERS;
    }

    @GuardedBy("this")
    private void push(String text) {
        push(ByteBufAllocator.DEFAULT.directBuffer(text.length()).writeBytes(text.getBytes(StandardCharsets.US_ASCII)));
    }

    @GuardedBy("this")
    private void push(ByteBuf bytes) {
        int length = bytes.readableBytes();
        unsentBytes += length;
        unsentBuffers++;
        session.connection().push(bytes, () -> onSent(length));
    }

    private void onSent(int bytes) {
        synchronized (this) {
            unsentBytes -= bytes;
            unsentBuffers--;
        }
        if (stage == Stage.ONLINE) {
            sendPending();
        } else {
            heardAtNs = owner.time().nowNs();
            LockSupport.unpark(thread);
        }
    }

    /// Called by the stream, under the stream's monitor, with the position at which this replica starts.
    void begin(CommandStream.Cursor first) {
        cursor = first;
    }

    CommandStream.@Nullable Cursor cursor() {
        return cursor;
    }

    /// Sends as many further bytes of the stream as there is room for. Safe for any thread.
    void sendPending() {
        var stream = owner.stream();
        var from = cursor;
        if (stream == null || from == null || stage != Stage.ONLINE || introduction.wantsOnlySnapshot()) {
            return;
        }
        synchronized (this) {
            while (endReason == null && !isFull()) {
                var bytes = stream.take(from, CHUNK_BYTES);
                if (bytes == null) {
                    return;
                }
                push(bytes);
            }
        }
    }

    /// Called for REPLCONF ACK: up to which offset the replica has the stream, and up to which on disk.
    void acknowledged(long offset, long onDisk) {
        heardAtNs = owner.time().nowNs();
        var stream = owner.stream();
        if (stream != null && onDisk > 0) {
            durable = Math.max(durable, stream.positionAt(onDisk));
        }
        if (stream != null && offset > acknowledged) {
            acknowledged = offset;
            received = Math.max(received, stream.positionAt(offset));
        }
    }

    /// Called once a second: sends a heartbeat if there is nothing else to send.
    void keepAlive() {
        synchronized (this) {
            if (stage == Stage.WAIT_BGSAVE && endReason == null && !isFull()) {
                push("\n");
            }
        }
    }

    /// Whether the replica has read nothing of its file for more than `seconds`, or has sent no acknowledgement
    /// afterwards. The latter applies only to a client that sends one every second.
    boolean isSilentFor(int seconds) {
        return (stage == Stage.SEND_BULK || (speaksPsync && isOnline() && acknowledged >= 0))
                && owner.time().nowNs() - heardAtNs > TimeUnit.SECONDS.toNanos(seconds);
    }

    /// Bytes of the stream that were not sent to it yet.
    long behind() {
        var stream = owner.stream();
        var from = cursor;
        if (stream == null || from == null) {
            return 0;
        }
        synchronized (this) {
            return stream.behind(from) + (stage == Stage.ONLINE ? unsentBytes : 0);
        }
    }

    /// Whether the replica has been more than `softBytes` behind for `seconds`. Called periodically.
    boolean isTooSlow(long behind, long softBytes, int seconds) {
        if (softBytes == 0 || behind <= softBytes) {
            slowSinceNs = 0;
            return false;
        }
        long now = owner.time().nowNs();
        if (slowSinceNs == 0) {
            slowSinceNs = now;
        }
        return now - slowSinceNs > TimeUnit.SECONDS.toNanos(seconds);
    }

    @Override
    public void end(String reason) {
        synchronized (this) {
            if (endReason != null) {
                return;
            }
            endReason = reason;
        }
        LOG.log(Level.INFO, "Closing the connection to {0}: {1}", new Object[] {name(), reason});
        owner.left(this);
        session.connection().close();
        LockSupport.unpark(thread);
    }
}
