package io.redpoll.node.pubsub;

import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Messages that a background thread delivers in order: keyspace events for many patterns or
/// subscribers, and the messages that were published after them. Safe for any thread.
final class DeliveryQueue {
    private static final long QUEUED_BYTES_MAX = HeapBudget.CLIENTS.bytesMax() / 8;
    private static final long BACK_PRESSURE_BYTES = Math.min(256 << 10, QUEUED_BYTES_MAX / 4);

    /// The approximate heap memory of a queued message, without its bytes.
    private static final int MESSAGE_HEAP_BYTES = 200;

    private final HeapAccount heapAccount = HeapBudget.CLIENTS.openAccount();

    /// Its thread ends when it is idle.
    private final Executor deliveryExecutor = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name("pattern-matcher").daemon().factory());

    /// Whether all messages have been delivered.
    boolean isEmpty() {
        return heapAccount.usedBytes() == 0;
    }

    /// Whether so many messages wait that the sources of further ones should pause.
    boolean needsBackPressure() {
        return heapAccount.usedBytes() > BACK_PRESSURE_BYTES;
    }

    /// Whether [#enqueueOrRunNow(long, Runnable)] may soon have to wait for a message of this size.
    boolean wouldBeOverHalfFull(long bytes) {
        return !isEmpty() && heapAccount.usedBytes() + bytes > QUEUED_BYTES_MAX / 2;
    }

    /// Runs a delivery after all earlier ones. Waits if the queue is full.
    ///
    /// @param bytes the heap memory that the delivery keeps
    void enqueueOrRunNow(long bytes, Runnable delivery) {
        long chargedBytes = MESSAGE_HEAP_BYTES + bytes;
        if (!awaitAndReserveRoom(chargedBytes)) {
            delivery.run();
            return;
        }
        deliveryExecutor.execute(() -> {
            try {
                delivery.run();
            } finally {
                releaseRoom(chargedBytes);
            }
        });
    }

    /// Like [#enqueueOrRunNow(long, Runnable)], but drops the delivery if it would fill more than half of the
    /// queue.
    synchronized void enqueueOrDropIfHalfFull(long bytes, Runnable delivery) {
        if (heapAccount.usedBytes() + MESSAGE_HEAP_BYTES + bytes <= QUEUED_BYTES_MAX / 2) {
            enqueueOrRunNow(bytes, delivery);
        }
    }

    /// @return false if the message is too large even for the empty queue, or if the node is shutting down
    private synchronized boolean awaitAndReserveRoom(long bytes) {
        try {
            while (heapAccount.usedBytes() + bytes > QUEUED_BYTES_MAX) {
                if (isEmpty()) {
                    return false;
                }
                wait();
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return false;
        }
        heapAccount.forceCharge(bytes);
        return true;
    }

    private synchronized void releaseRoom(long bytes) {
        heapAccount.release(bytes);
        notifyAll();
    }
}
