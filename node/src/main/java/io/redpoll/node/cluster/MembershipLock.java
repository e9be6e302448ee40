package io.redpoll.node.cluster;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Held while this node joins, founds or dissolves a cluster, admits a node, or changes its draft. So a node
/// never enters two clusters at once.
///
/// The holder waits for other nodes. If the lock is not available, the methods throw the gRPC status ABORTED:
/// the node that runs CLUSTER MEET then releases its own lock and retries. Any thread may unlock.
final class MembershipLock {
    private static final int WAIT_SECONDS_MAX = 30;

    private final Semaphore permit = new Semaphore(1, true);

    void lock() throws InterruptedException {
        lockWithin(WAIT_SECONDS_MAX);
    }

    void lockWithoutWaiting() throws InterruptedException {
        lockWithin(0);
    }

    private void lockWithin(int timeoutSeconds) throws InterruptedException {
        if (!permit.tryAcquire(timeoutSeconds, TimeUnit.SECONDS)) {
            throw retryableError("a node is busy with another CLUSTER MEET");
        }
    }

    void unlock() {
        permit.release();
    }

    static StatusRuntimeException retryableError(String reason) {
        return Status.ABORTED.withDescription(reason + ", try again").asRuntimeException();
    }
}
