package io.redpoll.node.backup;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.proto.rpc.BackupGrpc;
import io.redpoll.proto.rpc.BackupReply;
import io.redpoll.proto.rpc.BackupRequest;
import java.util.concurrent.Semaphore;

/// Sends a snapshot of the shard's data to a tool that makes a backup.
public final class BackupService extends BackupGrpc.BackupImplBase {
    /// Each backup has a thread, a temporary file and buffers.
    private static final int CONCURRENT_BACKUPS_MAX = 4;

    private final ShardMember shardMember;
    private final Saver rdbSaver;
    private final Clock wallClock;
    private final Semaphore backupPermits = new Semaphore(CONCURRENT_BACKUPS_MAX);

    public BackupService(ShardMember shardMember, Saver rdbSaver, Clock wallClock) {
        this.shardMember = shardMember;
        this.rdbSaver = rdbSaver;
        this.wallClock = wallClock;
    }

    @Override
    public StreamObserver<BackupRequest> snapshot(StreamObserver<BackupReply> observer) {
        var replyStream = (ServerCallStreamObserver<BackupReply>) observer;
        var sender = new BackupSending(
                shardMember,
                rdbSaver,
                wallClock,
                replyStream,
                shardMember.localDataset().monotonicClock());
        if (!backupPermits.tryAcquire()) {
            sender.abort();
            replyStream.onError(Status.RESOURCE_EXHAUSTED
                    .withDescription("too many backups at the same time")
                    .asRuntimeException());
            return sender;
        }
        Runnable abortAndReleasePermit = () -> {
            sender.abort();
            sender.runAfterThreadEnds(backupPermits::release);
        };
        // With a handler, sending to a client that has disconnected is not an error.
        replyStream.setOnCancelHandler(abortAndReleasePermit);
        replyStream.setOnCloseHandler(abortAndReleasePermit);
        replyStream.setOnReadyHandler(sender::onStreamReady);
        return sender;
    }
}
