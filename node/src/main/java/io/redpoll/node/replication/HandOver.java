package io.redpoll.node.replication;

import io.redpoll.node.dispatch.WriteBarrier;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.StrictGate;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// The master's first step in a planned hand-over, for FAILOVER and for the sentinels: pauses writes, so that a
/// replica can catch up. Safe for any thread.
final class HandOver {
    /// How long a hand-over waits for replicas to confirm earlier replies.
    private static final long REPLICA_ACK_TIMEOUT_NS = TimeUnit.MILLISECONDS.toNanos(300);

    private final LocalData localDataset;
    private final WriteBarrier writeBarrier;
    private final ConnectedReplicas replicas;
    private final StrictGate strictGate;
    private final FailoverPause failoverPause;

    HandOver(
            LocalData localDataset,
            WriteBarrier writeBarrier,
            ConnectedReplicas replicas,
            StrictGate strictGate,
            FailoverPause failoverPause) {
        this.localDataset = localDataset;
        this.writeBarrier = writeBarrier;
        this.replicas = replicas;
        this.strictGate = strictGate;
        this.failoverPause = failoverPause;
    }

    /// Pauses writes. In strict mode, it also pauses reads, and waits until replicas have confirmed all
    /// held replies. Otherwise clients whose replies are still held when this node steps down would get no reply.
    ///
    /// @param durationMs the pause ends earlier if this node steps down, or by [#resumeWrites()]
    /// @return false if the wait for a slow command was cancelled
    boolean pauseWrites(long durationMs, BooleanSupplier isCancelled) {
        boolean isStrict = strictGate.config().isStrict();
        failoverPause.pauseWrites(durationMs, isStrict);
        if (!writeBarrier.awaitRunningWrites(isCancelled)) {
            return false;
        }
        replicas.quorum().requestImmediateAcks(localDataset.monotonicClock().nowNs());
        if (isStrict) {
            strictGate.awaitHeldReplies(REPLICA_ACK_TIMEOUT_NS);
        }
        return true;
    }

    void resumeWrites() {
        failoverPause.endWritePause();
    }
}
