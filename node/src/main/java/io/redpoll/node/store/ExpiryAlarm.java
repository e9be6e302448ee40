package io.redpoll.node.store;

import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicLong;

/// Lets the thread that removes expired keys sleep until the next key is due, and wakes it if another thread sets an
/// earlier expiry time.
///
/// The thread first sets the alarm, then reads the slots' lower bounds, and then sleeps. A writer first lowers a slot's
/// bound, then reads the alarm. Both have a full fence between the two steps, so at least one of them sees the other's
/// change.
final class ExpiryAlarm {
    private static final long DISARMED = Long.MIN_VALUE;

    /// Setting an expiry time that is earlier than this wakes the thread.
    private final AtomicLong wakeIfExpiryBeforeMs = new AtomicLong(DISARMED);

    private volatile Runnable wakeTask = () -> {};

    void setWakeTask(Runnable task) {
        wakeTask = task;
    }

    /// Sets the alarm. Call it before reading the slots' lower bounds.
    void armForAnyExpiry() {
        wakeIfExpiryBeforeMs.set(Long.MAX_VALUE);
        VarHandle.fullFence();
    }

    /// Sets the time until which the thread will sleep; returns false if it was woken since [#armForAnyExpiry()].
    boolean trySetWakeTime(long atMs) {
        return wakeIfExpiryBeforeMs.compareAndSet(Long.MAX_VALUE, atMs);
    }

    /// Called after a slot's bound was lowered. That is rare, because most keys expire later than another key of their
    /// slot.
    void onEarliestExpiryLowered(long atMs) {
        VarHandle.fullFence();
        if (atMs < wakeIfExpiryBeforeMs.get()) {
            wakeExpiryThread();
        }
    }

    void wakeExpiryThread() {
        wakeIfExpiryBeforeMs.set(DISARMED);
        wakeTask.run();
    }
}
