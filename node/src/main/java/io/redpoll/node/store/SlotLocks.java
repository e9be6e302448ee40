package io.redpoll.node.store;

import io.redpoll.platform.bytes.HashSlot;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// One lock for each hash slot. Only the thread that holds a slot's lock reads and writes its keys, in every
/// database.
///
/// Not reentrant. Several slots must be locked in ascending order. Locks are not bound to threads: one thread may lock
/// and another unlock, if there is a happens-before relation between them.
///
/// A lock is one word, so that all of them fit in the second-level cache. Taking a free one is a compare-and-set,
/// releasing it a plain store. A waiting thread spins, because locks are usually held for less than a microsecond, and
/// then sleeps for short times. There is no queue, because it would make every release an atomic exchange. If a lock is
/// held for longer, its holder has usually been suspended by the system, so a wake-up would not be faster either. The
/// disadvantages: locks are not granted in the order of arrival, and a thread may sleep up to [#SLEEP_NS_MAX] too long.
public final class SlotLocks {
    private static final VarHandle LOCK_WORD_HANDLE = MethodHandles.arrayElementVarHandle(int[].class);
    private static final int FREE = 0;
    private static final int HELD = 1;
    private static final int HELD_FOR_LONG = 2;

    private static final int SPINS_BEFORE_SLEEP = 256;
    private static final long SLEEP_NS_MIN = 2_000;
    private static final long SLEEP_NS_MAX = 100_000;
    private static final int SLEEPS_PER_YIELD_MAX = 2;
    private static final long CANCEL_CHECK_INTERVAL_NS = 10_000_000;
    private static final long OUT_OF_ORDER_RETRY_NS = 10_000_000;

    /// How long a thread that already holds locks waits for another one before it releases them all and retries.
    /// This keeps a lock that is held for a long time from blocking other slots. The wait is doubled on each retry,
    /// because otherwise several slow commands could keep the thread from ever getting all its locks.
    public static final long FIRST_LOCK_TIMEOUT_NS = 100_000;

    private final int[] lockWords;

    /// The value that this object writes into a lock's word when it takes the lock.
    private final int stateWrittenOnLock;

    /// How many threads are waiting in [#tryLockOutOfOrder(int, long)]: they need another lock, but cannot release the
    /// ones that they hold.
    private final AtomicInteger outOfOrderWaiterCount;

    public SlotLocks() {
        this(HashSlot.COUNT);
    }

    /// A smaller set, for tests.
    SlotLocks(int slotCount) {
        this(new int[slotCount], HELD, new AtomicInteger());
    }

    private SlotLocks(int[] lockWords, int stateWrittenOnLock, AtomicInteger outOfOrderWaiterCount) {
        this.lockWords = lockWords;
        this.stateWrittenOnLock = stateWrittenOnLock;
        this.outOfOrderWaiterCount = outOfOrderWaiterCount;
    }

    /// Returns a view of the same locks for a thread that may hold them for a long time. Other threads can [detect
    /// this][#isHeldForLong(int)], and need not wait.
    public SlotLocks forLongCommands() {
        return new SlotLocks(lockWords, HELD_FOR_LONG, outOfOrderWaiterCount);
    }

    public void lock(int slot) {
        if (!LOCK_WORD_HANDLE.compareAndSet(lockWords, slot, FREE, stateWrittenOnLock)) {
            spinAndSleepToLock(slot, Long.MAX_VALUE);
        }
    }

    /// Like [#lock(int)], but waits at most for about this time.
    ///
    /// @return whether the lock was taken
    public boolean tryLock(int slot, long waitNs) {
        return LOCK_WORD_HANDLE.compareAndSet(lockWords, slot, FREE, stateWrittenOnLock)
                || spinAndSleepToLock(slot, waitNs);
    }

    public boolean tryLock(int slot) {
        return LOCK_WORD_HANDLE.compareAndSet(lockWords, slot, FREE, stateWrittenOnLock);
    }

    /// Marks a lock that the caller holds as [held for long][#isHeldForLong(int)].
    public void markHeldForLong(int slot) {
        assert lockWords[slot] != FREE : "slot " + slot + " is not locked";
        LOCK_WORD_HANDLE.setRelease(lockWords, slot, HELD_FOR_LONG);
    }

    /// Undoes [#markHeldForLong(int)].
    void markHeldBriefly(int slot) {
        LOCK_WORD_HANDLE.setRelease(lockWords, slot, HELD);
    }

    public void unlock(int slot) {
        assert lockWords[slot] != FREE : "slot " + slot + " is not locked";
        LOCK_WORD_HANDLE.setRelease(lockWords, slot, FREE);
    }

    /// Takes every lock, in ascending order. Afterwards, no other thread reads or writes the keyspace. If one lock
    /// stays taken for a long time, this method releases the others while it waits, and then starts again.
    public void lockAll() {
        long timeoutNs = FIRST_LOCK_TIMEOUT_NS;
        int slot = 0;
        while (slot < lockWords.length) {
            if (tryLockUnlessYielding(slot, timeoutNs)) {
                slot++;
                continue;
            }
            unlockSlotsBelow(slot);
            yieldToOutOfOrderWaiters();
            lock(slot);
            unlock(slot);
            slot = 0;
            timeoutNs = nextLockTimeoutNs(timeoutNs);
        }
    }

    /// The patience for the next retry.
    public static long nextLockTimeoutNs(long timeoutNs) {
        return 2 * Math.min(timeoutNs, Long.MAX_VALUE / 4);
    }

    /// Waits until every lock that is held now has been released. Takes only one lock at a time, so that other slots
    /// are not blocked.
    public void awaitAllCurrentHolders() {
        awaitAllCurrentHolders(() -> false);
    }

    /// Like [#awaitAllCurrentHolders()].
    ///
    /// @return false if the wait was cancelled: see [#awaitCurrentHolder(int, BooleanSupplier)]
    public boolean awaitAllCurrentHolders(BooleanSupplier isCancelled) {
        for (int slot = 0; slot < lockWords.length; slot++) {
            if (!awaitCurrentHolder(slot, isCancelled)) {
                return false;
            }
        }
        return true;
    }

    /// Waits until the present holder of a lock has released it.
    ///
    /// @param isCancelled asked repeatedly, but only while the lock is [held for long][#isHeldForLong(int)]
    /// @return false if the wait was cancelled
    public boolean awaitCurrentHolder(int slot, BooleanSupplier isCancelled) {
        while (!tryLock(slot, CANCEL_CHECK_INTERVAL_NS)) {
            if (isHeldForLong(slot) && isCancelled.getAsBoolean()) {
                return false;
            }
        }
        unlock(slot);
        return true;
    }

    private boolean tryLockUnlessYielding(int slot, long timeoutNs) {
        for (long waitedNs = 0; waitedNs < timeoutNs; waitedNs += FIRST_LOCK_TIMEOUT_NS) {
            if (tryLock(slot, FIRST_LOCK_TIMEOUT_NS)) {
                return true;
            }
            if (hasOutOfOrderWaiters()) {
                return false;
            }
        }
        return false;
    }

    /// Releases the locks of all slots below this one.
    public void unlockSlotsBelow(int slot) {
        for (int each = slot - 1; each >= 0; each--) {
            unlock(each);
        }
    }

    /// Takes a lock out of order, for a thread that cannot release the locks that it holds. To avoid a deadlock,
    /// other waiting threads [release their locks][#hasOutOfOrderWaiters()] if they can. The time limit covers the
    /// case that neither of two threads can.
    ///
    /// @return whether the lock was taken
    public boolean tryLockOutOfOrder(int slot, long waitNs) {
        if (tryLock(slot)) {
            return true;
        }
        outOfOrderWaiterCount.incrementAndGet();
        try {
            // Waits in steps, so that a pause of the whole process (garbage collection) uses up only one of them.
            for (long waitedNs = 0; waitedNs < waitNs; waitedNs += OUT_OF_ORDER_RETRY_NS) {
                if (tryLock(slot, OUT_OF_ORDER_RETRY_NS)) {
                    return true;
                }
            }
            return false;
        } finally {
            outOfOrderWaiterCount.decrementAndGet();
        }
    }

    /// Whether some thread is waiting for a lock out of order. If so, a thread that waits for a lock and is able to
    /// retry must release the locks that it holds.
    public boolean hasOutOfOrderWaiters() {
        return outOfOrderWaiterCount.get() > 0;
    }

    /// Gives the threads that wait for a lock out of order a moment to take it. Called by a thread that has released
    /// all its locks in order to retry. It does not wait for their success, because scripts can try again for ever.
    ///
    /// @return whether none of them is waiting any more
    public boolean yieldToOutOfOrderWaiters() {
        for (int sleeps = 0; sleeps < SLEEPS_PER_YIELD_MAX && hasOutOfOrderWaiters(); sleeps++) {
            LockSupport.parkNanos(this, SLEEP_NS_MAX);
        }
        return !hasOutOfOrderWaiters();
    }

    public void unlockAll() {
        unlockSlotsBelow(lockWords.length);
    }

    /// Whether any thread holds the lock; for assertions.
    public boolean isLocked(int slot) {
        return (int) LOCK_WORD_HANDLE.getAcquire(lockWords, slot) != FREE;
    }

    /// Whether the lock is held by a thread that may keep it for a long time.
    public boolean isHeldForLong(int slot) {
        return (int) LOCK_WORD_HANDLE.getAcquire(lockWords, slot) == HELD_FOR_LONG;
    }

    private boolean spinAndSleepToLock(int slot, long waitNs) {
        long sleepNs = SLEEP_NS_MIN;
        long startedNs = 0;
        for (int spins = 0; ; spins++) {
            if ((int) LOCK_WORD_HANDLE.getOpaque(lockWords, slot) == FREE
                    && LOCK_WORD_HANDLE.compareAndSet(lockWords, slot, FREE, stateWrittenOnLock)) {
                return true;
            }
            if (spins < SPINS_BEFORE_SLEEP) {
                Thread.onSpinWait();
                continue;
            }
            if (startedNs == 0) {
                startedNs = System.nanoTime();
            } else if (System.nanoTime() - startedNs > waitNs) {
                return false;
            }
            LockSupport.parkNanos(this, sleepNs);
            sleepNs = Math.min(sleepNs * 2, SLEEP_NS_MAX);
        }
    }
}
