package io.redpoll.node.dispatch;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.store.SlotLocks;
import io.redpoll.platform.bytes.HashSlot;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.BooleanSupplier;

/// The slot locks that one thread holds: none, one, several or all.
///
/// Consecutive commands on one slot keep its lock. Several locks are taken in ascending order, so that two threads
/// cannot deadlock. Used by one thread.
public final class HeldSlots {
    private static final int NO_SLOT = -1;

    /// How long to wait for a lock that a slow command may hold.
    private static final long WAIT_FOR_SLOW_COMMAND_NS = 200_000;

    /// How long a worker thread waits for a lock while a script is over its time limit.
    private static final long WAIT_FOR_BUSY_SCRIPT_NS = 10_000_000;

    private final SlotLocks defaultLocks;
    private SlotLocks activeLocks;
    private final LongCommands longRunningCommands;
    private boolean waitsWithoutTimeout;
    private boolean isOnWorkerThread;
    private boolean neverWaitsForSlowCommands;

    /// Whether the last attempt to lock failed because this thread must back off: another thread
    /// [wants][SlotLocks#hasOutOfOrderWaiters()] a lock that this thread holds, or this thread has waited too
    /// long.
    private boolean mustReleaseLocksAndRetry;

    /// The slot whose lock this thread was waiting for when it backed off.
    private int awaitedSlot;

    /// How long a thread without a time limit waits for a lock before it backs off and releases its other locks.
    private long backOffTimeoutNs = SlotLocks.FIRST_LOCK_TIMEOUT_NS;

    private int slotHeldBySlowCommand = Frame.NO_SLOT;
    private int slotThatCausedRetry = Frame.NO_SLOT;
    private int singleLockedSlot = NO_SLOT;
    private boolean holdsAllSlots;

    /// The slots to lock; the first `lockedSlotCount` of them are locked.
    private int[] slotsToLock = new int[16];

    private int slotsToLockCount;
    private int lockedSlotCount;

    /// @param longRunningCommands the slow commands, which may hold locks for a long time
    public HeldSlots(SlotLocks activeLocks, LongCommands longRunningCommands) {
        this.defaultLocks = activeLocks;
        this.activeLocks = activeLocks;
        this.longRunningCommands = longRunningCommands;
    }

    /// Removes the time limit for waiting for a lock.
    public void disableLockTimeout() {
        waitsWithoutTimeout = true;
    }

    boolean waitsWithoutTimeout() {
        return waitsWithoutTimeout;
    }

    /// Like [#disableLockTimeout()], for a worker thread. Its commands may be slow, so other threads do not wait
    /// for its locks.
    void configureForWorkerThread() {
        disableLockTimeout();
        isOnWorkerThread = true;
        activeLocks = activeLocks.forLongCommands();
    }

    /// Returns and resets the slot that caused a command to be refused because a worker thread holds its lock;
    /// [Frame#NO_SLOT] if there is none.
    int takeSlotThatCausedRetry() {
        int slot = slotThatCausedRetry;
        slotThatCausedRetry = Frame.NO_SLOT;
        return slot;
    }

    /// Whether a slow command held the lock that could not be taken.
    boolean isBlockedBySlowCommand() {
        return slotHeldBySlowCommand != Frame.NO_SLOT;
    }

    /// The error for a command that needs the lock that could not be taken.
    private CommandException lockFailureError() {
        var error = isBlockedBySlowCommand() ? longRunningCommands.lockConflictError() : Route.LOCK_IS_TAKEN;
        slotThatCausedRetry = error == Route.RETRY_LATER ? slotHeldBySlowCommand : Frame.NO_SLOT;
        return error;
    }

    /// Takes a lock. A worker lets the clients of event loops go first, or else a series of slow commands would
    /// starve them.
    ///
    /// @param holdsOtherLocks whether this thread holds other locks, which it can release
    /// @return false if a slow command holds the lock, or if this thread must back off
    private boolean tryLock(int slot, boolean holdsOtherLocks) {
        while (activeLocks.tryLock(slot) || awaitLock(slot, holdsOtherLocks)) {
            if (!isOnWorkerThread || holdsOtherLocks || !longRunningCommands.hasClientsWaitingForLocks()) {
                return true;
            }
            activeLocks.unlock(slot);
            longRunningCommands.yieldToLockWaiters();
            if (activeLocks.tryLock(slot)) {
                return true;
            }
        }
        return false;
    }

    private boolean awaitLock(int slot, boolean holdsOtherLocks) {
        long beganNs = System.nanoTime();
        do {
            if ((neverWaitsForSlowCommands || (!waitsWithoutTimeout && !longRunningCommands.isAnyOverdue()))
                    && activeLocks.isHeldForLong(slot)) {
                slotHeldBySlowCommand = slot;
                return false;
            }
            boolean hasWaitedTooLong = waitsWithoutTimeout && System.nanoTime() - beganNs > backOffTimeoutNs;
            if (holdsOtherLocks && (hasWaitedTooLong || activeLocks.hasOutOfOrderWaiters())) {
                mustReleaseLocksAndRetry = true;
                awaitedSlot = slot;
                return false;
            }
            if (activeLocks.tryLock(slot, WAIT_FOR_SLOW_COMMAND_NS / 4)) {
                return true;
            }
        } while (System.nanoTime() - beganNs <= lockTimeoutNs());
        slotHeldBySlowCommand = activeLocks.isHeldForLong(slot) ? slot : Frame.NO_SLOT;
        return false;
    }

    /// How long to wait for a lock.
    private long lockTimeoutNs() {
        if (waitsWithoutTimeout) {
            return isOnWorkerThread && longRunningCommands.isAnyOverdue() ? WAIT_FOR_BUSY_SCRIPT_NS : Long.MAX_VALUE;
        }
        return longRunningCommands.isAnyRunning() ? WAIT_FOR_SLOW_COMMAND_NS : Long.MAX_VALUE;
    }

    /// Locks this slot, and releases all other locks.
    ///
    /// @throws CommandException if a slow command holds the lock
    public void lockOnly(int slot) {
        if (slot != singleLockedSlot) {
            release();
            if (!tryLock(slot, false)) {
                throw lockFailureError();
            }
            singleLockedSlot = slot;
        }
    }

    /// Locks all slots.
    ///
    /// @throws CommandException if a slow command holds one of the locks; this thread then holds none
    public void lockAll() {
        release();
        backOffTimeoutNs = SlotLocks.FIRST_LOCK_TIMEOUT_NS;
        int slot = 0;
        while (slot < HashSlot.COUNT) {
            if (tryLock(slot, slot > 0)) {
                slot++;
                continue;
            }
            activeLocks.unlockSlotsBelow(slot);
            if (!awaitContendedLock()) {
                throw lockFailureError();
            }
            slot = 0;
        }
        holdsAllSlots = true;
    }

    /// Called after an attempt to lock has failed and all locks were released. If this thread had to back off, waits
    /// for the other thread.
    ///
    /// @return whether to try again from the first lock
    private boolean awaitContendedLock() {
        if (!mustReleaseLocksAndRetry) {
            return false;
        }
        mustReleaseLocksAndRetry = false;
        if (isOnWorkerThread) {
            longRunningCommands.wakeLockWaiters();
        }
        if (!waitsWithoutTimeout) {
            slotHeldBySlowCommand = activeLocks.isHeldForLong(awaitedSlot) ? awaitedSlot : Frame.NO_SLOT;
            return !isBlockedBySlowCommand() && activeLocks.yieldToOutOfOrderWaiters();
        }
        activeLocks.yieldToOutOfOrderWaiters();
        if (!tryLock(awaitedSlot, false)) {
            return false;
        }
        activeLocks.unlock(awaitedSlot);
        backOffTimeoutNs = SlotLocks.nextLockTimeoutNs(backOffTimeoutNs);
        return true;
    }

    /// Tells other threads not to wait for the locks that are held now, or are taken until
    /// [#unmarkHeldBySlowCommand()].
    public void markHeldBySlowCommand() {
        activeLocks = activeLocks.forLongCommands();
        if (singleLockedSlot != NO_SLOT) {
            activeLocks.markHeldForLong(singleLockedSlot);
        }
        for (int i = 0; i < (holdsAllSlots ? HashSlot.COUNT : lockedSlotCount); i++) {
            activeLocks.markHeldForLong(holdsAllSlots ? i : slotsToLock[i]);
        }
    }

    public void unmarkHeldBySlowCommand() {
        activeLocks = defaultLocks;
    }

    public boolean holdsAll() {
        return holdsAllSlots;
    }

    public boolean holdsAny() {
        return holdsAllSlots || singleLockedSlot != NO_SLOT || lockedSlotCount > 0;
    }

    boolean holds(int slot) {
        if (holdsAllSlots || singleLockedSlot == slot) {
            return true;
        }
        for (int i = 0; i < lockedSlotCount; i++) {
            if (slotsToLock[i] == slot) {
                return true;
            }
        }
        return false;
    }

    /// Begins a new set of slots, which [#lockAddedSlots()] locks. Releases the locks held before.
    public void beginSlotSet() {
        release();
    }

    /// Adds a slot to the set, unless it is there already.
    public void addSlotToLock(int slot) {
        if (slotsToLockCount == slotsToLock.length) {
            sortAndDeduplicate();
            if (slotsToLockCount > slotsToLock.length / 2) {
                slotsToLock = Arrays.copyOf(slotsToLock, slotsToLock.length * 2);
            }
        }
        slotsToLock[slotsToLockCount++] = slot;
    }

    /// The slot that was added first. At least one must have been added.
    int firstAddedSlot() {
        return slotsToLock[0];
    }

    boolean hasSingleAddedSlot() {
        for (int i = 1; i < slotsToLockCount; i++) {
            if (slotsToLock[i] != slotsToLock[0]) {
                return false;
            }
        }
        return slotsToLockCount > 0;
    }

    /// Locks the slots that were added.
    ///
    /// @throws CommandException if a slow command holds one of the locks; this thread then holds none
    public void lockAddedSlots() {
        if (!tryLockAddedSlots()) {
            throw lockFailureError();
        }
    }

    /// Locks the slots that were added.
    ///
    /// @return false if a slow command holds one of the locks; this thread then holds none
    boolean tryLockAddedSlots() {
        sortAndDeduplicate();
        backOffTimeoutNs = SlotLocks.FIRST_LOCK_TIMEOUT_NS;
        while (lockedSlotCount < slotsToLockCount) {
            if (tryLock(slotsToLock[lockedSlotCount], lockedSlotCount > 0)) {
                lockedSlotCount++;
                continue;
            }
            unlockAddedSlots();
            if (!awaitContendedLock()) {
                slotsToLockCount = 0;
                return false;
            }
        }
        return true;
    }

    /// Like [#tryLockAddedSlots()], but even a thread [without a timeout][#disableLockTimeout()] does not wait for
    /// a slow command.
    boolean tryLockUnlessSlowCommandHolds() {
        neverWaitsForSlowCommands = true;
        try {
            return tryLockAddedSlots();
        } finally {
            neverWaitsForSlowCommands = false;
        }
    }

    private void unlockAddedSlots() {
        while (lockedSlotCount > 0) {
            activeLocks.unlock(slotsToLock[--lockedSlotCount]);
        }
    }

    /// Takes one more lock, out of order. See [SlotLocks#tryLockOutOfOrder].
    ///
    /// @param isSlotStillServed checked once the slot is locked
    /// @return false, without the lock, if the wait timed out or the slot is not usable
    boolean tryLockExtraSlot(int slot, long waitNs, BooleanSupplier isSlotStillServed) {
        if (!activeLocks.tryLockOutOfOrder(slot, waitNs)) {
            return false;
        }
        if (!isSlotStillServed.getAsBoolean()) {
            activeLocks.unlock(slot);
            return false;
        }
        assert lockedSlotCount == slotsToLockCount : "a set is being added to";
        if (slotsToLockCount == slotsToLock.length) {
            slotsToLock = Arrays.copyOf(slotsToLock, slotsToLock.length * 2);
        }
        slotsToLock[slotsToLockCount++] = slot;
        lockedSlotCount++;
        return true;
    }

    /// Takes all other locks, like [#tryLockExtraSlot].
    ///
    /// @param waitNs how long to wait for each lock
    /// @return false if a wait timed out; this thread then holds the same locks as before
    boolean tryLockAllOtherSlots(long waitNs) {
        var alreadyLockedSlots = new BitSet(HashSlot.COUNT);
        if (singleLockedSlot != NO_SLOT) {
            alreadyLockedSlots.set(singleLockedSlot);
        }
        for (int i = 0; i < lockedSlotCount; i++) {
            alreadyLockedSlots.set(slotsToLock[i]);
        }
        for (int slot = alreadyLockedSlots.nextClearBit(0);
                slot < HashSlot.COUNT;
                slot = alreadyLockedSlots.nextClearBit(slot + 1)) {
            if (!activeLocks.tryLockOutOfOrder(slot, waitNs)) {
                for (int lockedSlot = alreadyLockedSlots.previousClearBit(slot - 1);
                        lockedSlot >= 0;
                        lockedSlot = alreadyLockedSlots.previousClearBit(lockedSlot - 1)) {
                    activeLocks.unlock(lockedSlot);
                }
                return false;
            }
        }
        singleLockedSlot = NO_SLOT;
        slotsToLockCount = 0;
        lockedSlotCount = 0;
        holdsAllSlots = true;
        return true;
    }

    private void sortAndDeduplicate() {
        Arrays.sort(slotsToLock, 0, slotsToLockCount);
        int distinctCount = 0;
        for (int i = 0; i < slotsToLockCount; i++) {
            if (distinctCount == 0 || slotsToLock[distinctCount - 1] != slotsToLock[i]) {
                slotsToLock[distinctCount++] = slotsToLock[i];
            }
        }
        slotsToLockCount = distinctCount;
    }

    /// The slot of the set, or [Frame#NO_SLOT] if it has several.
    int soleSlotOrNone() {
        return slotsToLockCount == 1 ? slotsToLock[0] : Frame.NO_SLOT;
    }

    /// Releases all locks, and clears the set.
    public void release() {
        if (singleLockedSlot != NO_SLOT) {
            activeLocks.unlock(singleLockedSlot);
            singleLockedSlot = NO_SLOT;
        }
        if (holdsAllSlots) {
            holdsAllSlots = false;
            activeLocks.unlockAll();
        }
        unlockAddedSlots();
        slotsToLockCount = 0;
    }
}
