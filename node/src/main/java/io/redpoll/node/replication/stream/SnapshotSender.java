package io.redpoll.node.replication.stream;

import io.redpoll.node.persistence.RespSnapshotEncoder;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.shard.Feed;
import io.redpoll.node.store.Snapshot;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Takes a snapshot and sends it to a replica, on a thread that may wait. If writers add too many records to the
/// snapshot before a slow replica takes them, the feed ends.
///
/// @param writeTimeoutNs how long a replica may not read; no other snapshot can begin meanwhile
record SnapshotSender(
        LocalData localDataset, SnapshotStarter snapshotStarter, Feed feed, GrpcReplica replica, long writeTimeoutNs) {
    private static final Logger LOG = Logger.getLogger(SnapshotSender.class.getName());
    private static final int BATCH_BYTES = 256 << 10;
    private static final long SNAPSHOT_PERMIT_WAIT_MS = 100;
    private static final long WRITABLE_POLL_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    /// Returns when the feed is online or has ended.
    ///
    /// @param onBegin run when no other snapshot is in the way
    void run(Runnable onBegin) throws InterruptedException {
        while (!snapshotStarter.tryAcquirePermit(SNAPSHOT_PERMIT_WAIT_MS)) {
            if (feed.checkHasEnded()) {
                return;
            }
            if (replica.isReady()) {
                feed.sendHeartbeatIfDue();
            }
        }
        try (var encoder = localDataset.recovery().newRespEncoder()) {
            onBegin.run();
            takeAndSendSnapshot(encoder);
        } catch (UncheckedIOException e) {
            feed.disconnect("the master has no room for the snapshot");
        } finally {
            snapshotStarter.releasePermit();
        }
    }

    private void takeAndSendSnapshot(RespSnapshotEncoder encoder) {
        long beganNs = localDataset.monotonicClock().nowNs();
        var snapshot = snapshotStarter.beginSnapshot(encoder, () -> {
            feed.markSnapshotPosition();
            encoder.writeLibraries(localDataset.recovery().functionLibraries().sources());
        });
        long snapshotPosition = feed.beginSnapshot();
        boolean isComplete = snapshot.saveRemainingRecords(() -> sendBufferedBytes(snapshot, encoder, BATCH_BYTES));
        sendBufferedBytes(snapshot, encoder, 1);
        if (!isComplete || encoder.hasBufferOverflowed() || feed.checkHasEnded()) {
            feed.disconnect("the snapshot was cancelled");
            return;
        }
        feed.endSnapshot();
        LOG.log(Level.INFO, "Full resynchronization of {0}: {1} keys as of position {2} in {3} ms", new Object[] {
            replica.name(),
            Long.toString(encoder.recordCount()),
            Long.toString(snapshotPosition),
            Long.toString(
                    TimeUnit.NANOSECONDS.toMillis(localDataset.monotonicClock().nowNs() - beganNs))
        });
    }

    /// Sends the collected bytes, if there are enough for a message. No lock is held, because this may wait for the
    /// replica.
    private void sendBufferedBytes(Snapshot snapshot, RespSnapshotEncoder encoder, int bytesMin) {
        while (awaitWritable(snapshot, encoder) && encoder.pendingBytes() >= bytesMin) {
            var pendingBytes = encoder.takePendingBytes();
            if (pendingBytes == null) {
                return;
            }
            try {
                for (int sentBytes = 0;
                        sentBytes < pendingBytes.readableBytes() && awaitWritable(snapshot, encoder); ) {
                    sentBytes += feed.sendSnapshotChunk(
                            pendingBytes.memoryAddress() + sentBytes, pendingBytes.readableBytes() - sentBytes);
                }
            } finally {
                pendingBytes.release();
            }
        }
        if (feed.checkHasEnded()) {
            snapshot.cancel();
        }
    }

    /// Waits until gRPC accepts more. Returns false if the feed has ended.
    private boolean awaitWritable(Snapshot snapshot, RespSnapshotEncoder encoder) {
        long beganNs = localDataset.monotonicClock().nowNs();
        while (!feed.checkHasEnded()) {
            if (encoder.hasBufferOverflowed()) {
                feed.disconnect("the replica takes the snapshot too slowly");
            } else if (snapshot.isCancelled()) {
                feed.disconnect("the snapshot was cancelled");
            } else if (replica.isReady()) {
                return true;
            } else if (replica.eventLoopStallNs() > WRITABLE_POLL_INTERVAL_NS && snapshotStarter.hasPermitWaiters()) {
                // The command that blocks the event loop may be the one that waits for this snapshot to end.
                feed.disconnect("a command needs a snapshot of its own");
            } else if (localDataset.monotonicClock().nowNs() - beganNs > writeTimeoutNs) {
                feed.disconnect("the replica has not read the snapshot within repl-timeout");
            } else {
                localDataset.monotonicClock().parkNs(this, WRITABLE_POLL_INTERVAL_NS);
            }
        }
        return false;
    }
}
