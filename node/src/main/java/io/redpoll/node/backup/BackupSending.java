package io.redpoll.node.backup;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.BackupReply;
import io.redpoll.proto.rpc.BackupRequest;
import io.redpoll.proto.rpc.CutMade;
import io.redpoll.proto.rpc.CutReady;
import io.redpoll.proto.rpc.FilePart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// One shard's part of a backup: waits for other snapshots and for the tool's request, takes the snapshot, and sends
/// the file on a thread of its own.
final class BackupSending implements StreamObserver<BackupRequest> {
    private static final Logger LOG = Logger.getLogger(BackupSending.class.getName());
    private static final int CHUNK_BYTES = 256 << 10;
    private static final int REQUEST_TIMEOUT_SECONDS = 30;
    private static final String NOT_MASTER_MESSAGE = "the node is not the master of its shard";
    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /// How often the tool gets an empty part as a heartbeat while the file is written. The tool times out after five
    /// minutes without a message.
    private static final long HEARTBEAT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    /// How long the file keeps its disk space if the tool reads nothing.
    private static final long SEND_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(5);

    private final ShardMember shardMember;
    private final Saver saver;
    private final Clock wallClock;
    private final MonotonicClock clock;
    private final ServerCallStreamObserver<BackupReply> replies;
    private final Thread thread;
    private final CountDownLatch snapshotRequested = new CountDownLatch(1);
    private final CompletableFuture<@Nullable Void> threadFinished = new CompletableFuture<>();
    private volatile boolean isAborted;

    // Used only by the sending thread.
    private boolean hasSnapshot;
    private long requestWaitedMs;
    private long lastSentAtNs;
    private String failureReason = "the data could not be written: the log says why";

    BackupSending(
            ShardMember shardMember,
            Saver saver,
            Clock wallClock,
            ServerCallStreamObserver<BackupReply> replies,
            MonotonicClock clock) {
        this.shardMember = shardMember;
        this.saver = saver;
        this.wallClock = wallClock;
        this.clock = clock;
        this.replies = replies;
        this.thread = Thread.ofPlatform().name("backup").daemon().unstarted(this::run);
    }

    @Override
    public void onNext(BackupRequest message) {
        if (message.hasPrepare() && !isAborted && thread.getState() == Thread.State.NEW) {
            thread.start();
        } else if (message.hasCut()) {
            snapshotRequested.countDown();
        }
    }

    private void run() {
        try {
            var file = saver.writeForReplica(
                    new Saver.Contents(true, true, RdbVersion.AUTO),
                    this::awaitSnapshotRequest,
                    this::onSnapshotStart,
                    this::isCancelled);
            if (file == null) {
                replies.onError(Status.ABORTED.withDescription(failureReason).asRuntimeException());
                return;
            }
            try (file) {
                sendFile(file);
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "The temporary file of a backup cannot be written or read", e);
            replies.onError(Status.INTERNAL.withDescription("the disk failed").asRuntimeException());
        } catch (InterruptedException e) {
            replies.onError(Status.UNAVAILABLE.withDescription("the node stops").asRuntimeException());
        } catch (RuntimeException e) {
            LOG.log(Level.SEVERE, "The data for a backup cannot be sent", e);
            replies.onError(Status.INTERNAL
                    .withDescription("an internal error of the node")
                    .asRuntimeException());
        } finally {
            threadFinished.complete(null);
        }
    }

    /// Runs a task as soon as the thread is not running. Called after [#abort()].
    void runAfterThreadEnds(Runnable task) {
        if (thread.isAlive()) {
            var _ = threadFinished.thenRun(task);
        } else {
            task.run();
        }
    }

    /// Tells the tool once that the node is ready, and waits for its request.
    private boolean awaitSnapshotRequest(long timeoutMs) throws InterruptedException {
        if (requestWaitedMs == 0) {
            replies.onNext(BackupReply.newBuilder()
                    .setReady(CutReady.getDefaultInstance())
                    .build());
        }
        if (snapshotRequested.await(timeoutMs, TimeUnit.MILLISECONDS)) {
            return true;
        }
        requestWaitedMs += timeoutMs;
        if (!shardMember.isMaster()) {
            fail(NOT_MASTER_MESSAGE); // a rollback or a full resynchronization may wait for this snapshot
        } else if (requestWaitedMs >= TimeUnit.SECONDS.toMillis(REQUEST_TIMEOUT_SECONDS)) {
            fail("cluster-cli did not request the snapshot within " + REQUEST_TIMEOUT_SECONDS + " s");
        }
        return false;
    }

    /// Called at the moment of the snapshot, under all slot locks. If databases are emptied later, the
    /// backup fails, because a snapshot of another moment would not match those of other shards.
    private void onSnapshotStart() {
        if (hasSnapshot) {
            fail("the databases were emptied meanwhile");
            return;
        }
        hasSnapshot = true;
        if (!shardMember.isMaster()) {
            fail(NOT_MASTER_MESSAGE);
            return;
        }
        replies.onNext(BackupReply.newBuilder()
                .setCut(CutMade.newBuilder()
                        .setShardId(shardMember.shardId())
                        .setNodeId(shardMember.nodeId())
                        .setPosition(shardMember.data().journalPosition())
                        .setTimeMs(wallClock.nowMs())
                        .setKeys(shardMember.data().keyCount()))
                .build());
        lastSentAtNs = clock.nowNs();
    }

    /// Whether the backup was cancelled. Called repeatedly while the file is written, so it also sends the heartbeats.
    private boolean isCancelled() {
        if (hasSnapshot && !isAborted && clock.nowNs() - lastSentAtNs >= HEARTBEAT_INTERVAL_NS) {
            lastSentAtNs = clock.nowNs();
            replies.onNext(BackupReply.newBuilder()
                    .setPart(FilePart.getDefaultInstance())
                    .build());
        }
        return isAborted;
    }

    private void fail(String reason) {
        failureReason = reason;
        isAborted = true;
    }

    private void sendFile(FileChannel file) throws IOException {
        long size = file.size();
        var buffer = ByteBuffer.allocate(CHUNK_BYTES);
        lastSentAtNs = clock.nowNs();
        for (long at = 0; at < size && !isAborted; ) {
            if (!replies.isReady()) {
                if (clock.nowNs() - lastSentAtNs > SEND_TIMEOUT_NS) {
                    replies.onError(Status.ABORTED
                            .withDescription("cluster-cli does not read the file")
                            .asRuntimeException());
                    return;
                }
                clock.parkNs(this, POLL_INTERVAL_NS);
                continue;
            }
            int length = file.read(buffer.clear(), at);
            if (length < 0) {
                throw new IOException("the file has become shorter");
            }
            at += length;
            lastSentAtNs = clock.nowNs();
            replies.onNext(BackupReply.newBuilder()
                    .setPart(FilePart.newBuilder()
                            .setBytes(ByteString.copyFrom(buffer.flip()))
                            .setLast(at == size))
                    .build());
        }
        if (!isAborted) {
            replies.onCompleted();
        }
    }

    void onStreamReady() {
        LockSupport.unpark(thread);
    }

    /// The tool has disconnected.
    void abort() {
        isAborted = true;
        snapshotRequested.countDown();
        LockSupport.unpark(thread);
    }

    @Override
    public void onError(Throwable broken) {
        abort();
    }

    @Override
    public void onCompleted() {
        // The tool will send no further requests.
    }
}
