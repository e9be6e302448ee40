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
    private static final int SNAPSHOT_REQUEST_TIMEOUT_SECONDS = 30;
    private static final String NOT_MASTER_MESSAGE = "the node is not the master of its shard";
    private static final long STREAM_READY_POLL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /// How often the tool gets an empty part as a heartbeat while the file is written. The tool times out after five
    /// minutes without a message.
    private static final long HEARTBEAT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    /// How long the file keeps its disk space if the tool reads nothing.
    private static final long SEND_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(5);

    private final ShardMember shardMember;
    private final Saver rdbSaver;
    private final Clock wallClock;
    private final MonotonicClock monotonicClock;
    private final ServerCallStreamObserver<BackupReply> replyStream;
    private final Thread senderThread;
    private final CountDownLatch snapshotRequested = new CountDownLatch(1);
    private final CompletableFuture<@Nullable Void> threadFinished = new CompletableFuture<>();
    private volatile boolean isAborted;

    // Used only by the sending thread.
    private boolean hasSnapshotStarted;
    private long waitedForSnapshotRequestMs;
    private long lastSentAtNs;
    private String failureReason = "the data could not be written: the log says why";

    BackupSending(
            ShardMember shardMember,
            Saver rdbSaver,
            Clock wallClock,
            ServerCallStreamObserver<BackupReply> replyStream,
            MonotonicClock monotonicClock) {
        this.shardMember = shardMember;
        this.rdbSaver = rdbSaver;
        this.wallClock = wallClock;
        this.monotonicClock = monotonicClock;
        this.replyStream = replyStream;
        this.senderThread = Thread.ofPlatform().name("backup").daemon().unstarted(this::saveAndSendSnapshot);
    }

    @Override
    public void onNext(BackupRequest message) {
        if (message.hasPrepare() && !isAborted && senderThread.getState() == Thread.State.NEW) {
            senderThread.start();
        } else if (message.hasCut()) {
            snapshotRequested.countDown();
        }
    }

    private void saveAndSendSnapshot() {
        try {
            var rdbFile = rdbSaver.writeRdbForReplica(
                    new Saver.Contents(true, true, RdbVersion.AUTO, Integer.MAX_VALUE),
                    this::awaitSnapshotRequest,
                    this::onSnapshotStart,
                    this::sendHeartbeatAndCheckAborted);
            if (rdbFile == null) {
                replyStream.onError(
                        Status.ABORTED.withDescription(failureReason).asRuntimeException());
                return;
            }
            try (rdbFile) {
                sendFile(rdbFile);
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "The temporary file of a backup cannot be written or read", e);
            replyStream.onError(
                    Status.INTERNAL.withDescription("the disk failed").asRuntimeException());
        } catch (InterruptedException e) {
            replyStream.onError(
                    Status.UNAVAILABLE.withDescription("the node stops").asRuntimeException());
        } catch (RuntimeException e) {
            LOG.log(Level.SEVERE, "The data for a backup cannot be sent", e);
            replyStream.onError(Status.INTERNAL
                    .withDescription("an internal error of the node")
                    .asRuntimeException());
        } finally {
            threadFinished.complete(null);
        }
    }

    /// Runs a task as soon as the thread is not running. Called after [#abort()].
    void runAfterThreadEnds(Runnable task) {
        if (senderThread.isAlive()) {
            var _ = threadFinished.thenRun(task);
        } else {
            task.run();
        }
    }

    /// Tells the tool once that the node is ready, and waits for its request.
    private boolean awaitSnapshotRequest(long timeoutMs) throws InterruptedException {
        if (waitedForSnapshotRequestMs == 0) {
            replyStream.onNext(BackupReply.newBuilder()
                    .setReady(CutReady.getDefaultInstance())
                    .build());
        }
        if (snapshotRequested.await(timeoutMs, TimeUnit.MILLISECONDS)) {
            return true;
        }
        waitedForSnapshotRequestMs += timeoutMs;
        if (!shardMember.isMaster()) {
            abortWithReason(NOT_MASTER_MESSAGE); // a rollback or a full resynchronization may wait for this snapshot
        } else if (waitedForSnapshotRequestMs >= TimeUnit.SECONDS.toMillis(SNAPSHOT_REQUEST_TIMEOUT_SECONDS)) {
            abortWithReason(
                    "cluster-cli did not request the snapshot within " + SNAPSHOT_REQUEST_TIMEOUT_SECONDS + " s");
        }
        return false;
    }

    /// Called at the moment of the snapshot, under all slot locks. If databases are emptied later, the
    /// backup fails, because a snapshot of another moment would not match those of other shards.
    private void onSnapshotStart() {
        if (hasSnapshotStarted) {
            abortWithReason("the databases were emptied meanwhile");
            return;
        }
        hasSnapshotStarted = true;
        if (!shardMember.isMaster()) {
            abortWithReason(NOT_MASTER_MESSAGE);
            return;
        }
        replyStream.onNext(BackupReply.newBuilder()
                .setCut(CutMade.newBuilder()
                        .setShardId(shardMember.shardId())
                        .setNodeId(shardMember.nodeId())
                        .setPosition(shardMember.localDataset().journalPosition())
                        .setTimeMs(wallClock.nowMs())
                        .setKeys(shardMember.localDataset().keyCount()))
                .build());
        lastSentAtNs = monotonicClock.nowNs();
    }

    /// Whether the backup was cancelled. Called repeatedly while the file is written, so it also sends the heartbeats.
    private boolean sendHeartbeatAndCheckAborted() {
        if (hasSnapshotStarted && !isAborted && monotonicClock.nowNs() - lastSentAtNs >= HEARTBEAT_INTERVAL_NS) {
            lastSentAtNs = monotonicClock.nowNs();
            replyStream.onNext(BackupReply.newBuilder()
                    .setPart(FilePart.getDefaultInstance())
                    .build());
        }
        return isAborted;
    }

    private void abortWithReason(String reason) {
        failureReason = reason;
        isAborted = true;
    }

    private void sendFile(FileChannel file) throws IOException {
        long fileBytes = file.size();
        var buffer = ByteBuffer.allocate(CHUNK_BYTES);
        lastSentAtNs = monotonicClock.nowNs();
        for (long fileOffset = 0; fileOffset < fileBytes && !isAborted; ) {
            if (!replyStream.isReady()) {
                if (monotonicClock.nowNs() - lastSentAtNs > SEND_TIMEOUT_NS) {
                    replyStream.onError(Status.ABORTED
                            .withDescription("cluster-cli does not read the file")
                            .asRuntimeException());
                    return;
                }
                monotonicClock.parkNs(this, STREAM_READY_POLL_NS);
                continue;
            }
            int bytesRead = file.read(buffer.clear(), fileOffset);
            if (bytesRead < 0) {
                throw new IOException("the file has become shorter");
            }
            fileOffset += bytesRead;
            lastSentAtNs = monotonicClock.nowNs();
            replyStream.onNext(BackupReply.newBuilder()
                    .setPart(FilePart.newBuilder()
                            .setBytes(ByteString.copyFrom(buffer.flip()))
                            .setLast(fileOffset == fileBytes))
                    .build());
        }
        if (!isAborted) {
            replyStream.onCompleted();
        }
    }

    void onStreamReady() {
        LockSupport.unpark(senderThread);
    }

    /// The tool has disconnected.
    void abort() {
        isAborted = true;
        snapshotRequested.countDown();
        LockSupport.unpark(senderThread);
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
