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
    private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(int[].class);
    private static final int FREE = 0;
    private static final int HELD = 1;
    private static final int HELD_FOR_LONG = 2;

    private static final int SPINS = 256;
    private static final long SLEEP_NS_MIN = 2_000;
    private static final long SLEEP_NS_MAX = 100_000;
    private static final int SLEEPS_FOR_OUT_OF_ORDER_WAITERS = 2;
    private static final long PASS_STEP_NS = 10_000_000;
    private static final long OUT_OF_ORDER_STEP_NS = 10_000_000;

    /// How long a thread that already holds locks waits for another one before it releases them all and retries.
    /// This keeps a lock that is held for a long time from blocking other slots. The wait is doubled on each retry,
    /// because otherwise several slow commands could keep the thread from ever getting all its locks.
    public static final long PATIENCE_NS = 100_000;

    private final int[] words;

    /// The value that this object writes into a lock's word when it takes the lock.
    private final int held;

    /// How many threads are waiting in [#tryLockOutOfOrder(int, long)]: they need another lock, but cannot release the
    /// ones that they hold.
    private final AtomicInteger outOfOrderWaiters;

    public SlotLocks() {
        this(HashSlot.COUNT);
    }

    /// A smaller set, for tests.
    SlotLocks(int count) {
        this(new int[count], HELD, new AtomicInteger());
    }

    private SlotLocks(int[] words, int held, AtomicInteger outOfOrderWaiters) {
        this.words = words;
        this.held = held;
        this.outOfOrderWaiters = outOfOrderWaiters;
    }

    /// Returns a view of the same locks for a thread that may hold them for a long time. Other threads can [detect
    /// this][#isHeldForLong(int)], and need not wait.
    public SlotLocks forLongCommands() {
        return new SlotLocks(words, HELD_FOR_LONG, outOfOrderWaiters);
    }

    public void lock(int slot) {
        if (!WORD.compareAndSet(words, slot, FREE, held)) {
            await(slot, Long.MAX_VALUE);
        }
    }

    /// Like [#lock(int)], but waits at most for about this time.
    ///
    /// @return whether the lock was taken
    public boolean tryLock(int slot, long waitNs) {
        return WORD.compareAndSet(words, slot, FREE, held) || await(slot, waitNs);
    }

    public boolean tryLock(int slot) {
        return WORD.compareAndSet(words, slot, FREE, held);
    }

    /// Marks a lock that the caller holds as [held for long][#isHeldForLong(int)].
    public void keepForLong(int slot) {
        assert words[slot] != FREE : "slot " + slot + " is not locked";
        WORD.setRelease(words, slot, HELD_FOR_LONG);
    }

    /// Undoes [#keepForLong(int)].
    void keepBriefly(int slot) {
        WORD.setRelease(words, slot, HELD);
    }

    public void unlock(int slot) {
        assert words[slot] != FREE : "slot " + slot + " is not locked";
        WORD.setRelease(words, slot, FREE);
    }

    /// Takes every lock, in ascending order. Afterwards, no other thread reads or writes the keyspace. If one lock
    /// stays taken for a long time, this method releases the others while it waits, and then starts again.
    public void lockAll() {
        long patienceNs = PATIENCE_NS;
        int slot = 0;
        while (slot < words.length) {
            if (tryLockNext(slot, patienceNs)) {
                slot++;
                continue;
            }
            unlockBelow(slot);
            awaitWanting();
            lock(slot);
            unlock(slot);
            slot = 0;
            patienceNs = doubled(patienceNs);
        }
    }

    /// The patience for the next retry.
    public static long doubled(long patienceNs) {
        return 2 * Math.min(patienceNs, Long.MAX_VALUE / 4);
    }

    /// Waits until every lock that is held now has been released. Takes only one lock at a time, so that other slots
    /// are not blocked.
    public void passAll() {
        passAll(() -> false);
    }

    /// Like [#passAll()].
    ///
    /// @return false if the wait was cancelled: see [#pass(int, BooleanSupplier)]
    public boolean passAll(BooleanSupplier isCancelled) {
        for (int slot = 0; slot < words.length; slot++) {
            if (!pass(slot, isCancelled)) {
                return false;
            }
        }
        return true;
    }

    /// Waits until the present holder of a lock has released it.
    ///
    /// @param isCancelled asked repeatedly, but only while the lock is [held for long][#isHeldForLong(int)]
    /// @return false if the wait was cancelled
    public boolean pass(int slot, BooleanSupplier isCancelled) {
        while (!tryLock(slot, PASS_STEP_NS)) {
            if (isHeldForLong(slot) && isCancelled.getAsBoolean()) {
                return false;
            }
        }
        unlock(slot);
        return true;
    }

    private boolean tryLockNext(int slot, long patienceNs) {
        for (long waitedNs = 0; waitedNs < patienceNs; waitedNs += PATIENCE_NS) {
            if (tryLock(slot, PATIENCE_NS)) {
                return true;
            }
            if (isWanted()) {
                return false;
            }
        }
        return false;
    }

    /// Releases the locks of all slots below this one.
    public void unlockBelow(int slot) {
        for (int each = slot - 1; each >= 0; each--) {
            unlock(each);
        }
    }

    /// Takes a lock out of order, for a thread that cannot release the locks that it holds. To avoid a deadlock,
    /// other waiting threads [release their locks][#isWanted()] if they can. The time limit covers the case that
    /// neither of two threads can.
    ///
    /// @return whether the lock was taken
    public boolean tryLockOutOfOrder(int slot, long waitNs) {
        if (tryLock(slot)) {
            return true;
        }
        outOfOrderWaiters.incrementAndGet();
        try {
            // Waits in steps, so that a pause of the whole process (garbage collection) uses up only one of them.
            for (long waitedNs = 0; waitedNs < waitNs; waitedNs += OUT_OF_ORDER_STEP_NS) {
                if (tryLock(slot, OUT_OF_ORDER_STEP_NS)) {
                    return true;
                }
            }
            return false;
        } finally {
            outOfOrderWaiters.decrementAndGet();
        }
    }

    /// Whether some thread is waiting for a lock out of order. If so, a thread that waits for a lock and is able to
    /// retry must release the locks that it holds.
    public boolean isWanted() {
        return outOfOrderWaiters.get() > 0;
    }

    /// Gives the threads that wait for a lock out of order a moment to take it. Called by a thread that has released
    /// all its locks in order to retry. It does not wait for their success, because scripts can try again for ever.
    ///
    /// @return whether none of them is waiting any more
    public boolean awaitWanting() {
        for (int sleeps = 0; sleeps < SLEEPS_FOR_OUT_OF_ORDER_WAITERS && isWanted(); sleeps++) {
            LockSupport.parkNanos(this, SLEEP_NS_MAX);
        }
        return !isWanted();
    }

    public void unlockAll() {
        unlockBelow(words.length);
    }

    /// Whether any thread holds the lock; for assertions.
    public boolean isLocked(int slot) {
        return (int) WORD.getAcquire(words, slot) != FREE;
    }

    /// Whether the lock is held by a thread that may keep it for a long time.
    public boolean isHeldForLong(int slot) {
        return (int) WORD.getAcquire(words, slot) == HELD_FOR_LONG;
    }

    private boolean await(int slot, long waitNs) {
        long sleepNs = SLEEP_NS_MIN;
        long begun = 0;
        for (int spins = 0; ; spins++) {
            if ((int) WORD.getOpaque(words, slot) == FREE && WORD.compareAndSet(words, slot, FREE, held)) {
                return true;
            }
            if (spins < SPINS) {
                Thread.onSpinWait();
                continue;
            }
            if (begun == 0) {
                begun = System.nanoTime();
            } else if (System.nanoTime() - begun > waitNs) {
                return false;
            }
            LockSupport.parkNanos(this, sleepNs);
            sleepNs = Math.min(sleepNs * 2, SLEEP_NS_MAX);
        }
    }
}
