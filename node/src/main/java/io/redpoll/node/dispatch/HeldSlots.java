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
    private SlotLocks locks;
    private final LongCommands longCommands;
    private boolean waitsWithoutTimeout;
    private boolean isOnWorkerThread;
    private boolean neverWaitsForSlowCommands;

    /// Whether the last attempt to lock failed because this thread must back off: another thread
    /// [wants][SlotLocks#hasOutOfOrderWaiters()] a lock that this thread holds, or this thread has waited too
    /// long.
    private boolean mustBackOff;

    /// The slot whose lock this thread was waiting for when it backed off.
    private int awaitedSlot;

    /// How long a thread without a time limit waits for a lock before it backs off and releases its other locks.
    private long backOffTimeoutNs = SlotLocks.FIRST_LOCK_TIMEOUT_NS;

    private int slotHeldBySlowCommand = Frame.NO_SLOT;
    private int slotThatCausedRetry = Frame.NO_SLOT;
    private int singleLockedSlot = NO_SLOT;
    private boolean holdsAllSlots;

    /// The slots to lock; the first `lockedCount` of them are locked.
    private int[] addedSlots = new int[16];

    private int addedSlotCount;
    private int lockedCount;

    /// @param longCommands the slow commands, which may hold locks for a long time
    public HeldSlots(SlotLocks locks, LongCommands longCommands) {
        this.defaultLocks = locks;
        this.locks = locks;
        this.longCommands = longCommands;
    }

    /// Removes the time limit for waiting for a lock.
    public void disableTimeout() {
        waitsWithoutTimeout = true;
    }

    boolean waitsWithoutTimeout() {
        return waitsWithoutTimeout;
    }

    /// Like [#disableTimeout()], for a worker thread. Its commands may be slow, so other threads do not wait for its
    /// locks.
    void configureForWorkerThread() {
        disableTimeout();
        isOnWorkerThread = true;
        locks = locks.forLongCommands();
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
        var refusal = isBlockedBySlowCommand() ? longCommands.lockConflictError() : Route.LOCK_IS_TAKEN;
        slotThatCausedRetry = refusal == Route.RETRY_LATER ? slotHeldBySlowCommand : Frame.NO_SLOT;
        return refusal;
    }

    /// Takes a lock. A worker lets the clients of event loops go first, or else a series of slow commands would
    /// starve them.
    ///
    /// @param holdsOthers whether this thread holds other locks, which it can release
    /// @return false if a slow command holds the lock, or if this thread must back off
    private boolean tryLock(int slot, boolean holdsOthers) {
        while (locks.tryLock(slot) || awaitLock(slot, holdsOthers)) {
            if (!isOnWorkerThread || holdsOthers || !longCommands.hasWaitingClients()) {
                return true;
            }
            locks.unlock(slot);
            longCommands.yieldToClients();
            if (locks.tryLock(slot)) {
                return true;
            }
        }
        return false;
    }

    private boolean awaitLock(int slot, boolean holdsOthers) {
        long beganNs = System.nanoTime();
        do {
            if ((neverWaitsForSlowCommands || (!waitsWithoutTimeout && !longCommands.isAnyOverdue()))
                    && locks.isHeldForLong(slot)) {
                slotHeldBySlowCommand = slot;
                return false;
            }
            boolean isTooLong = waitsWithoutTimeout && System.nanoTime() - beganNs > backOffTimeoutNs;
            if (holdsOthers && (isTooLong || locks.hasOutOfOrderWaiters())) {
                mustBackOff = true;
                awaitedSlot = slot;
                return false;
            }
            if (locks.tryLock(slot, WAIT_FOR_SLOW_COMMAND_NS / 4)) {
                return true;
            }
        } while (System.nanoTime() - beganNs <= lockTimeoutNs());
        slotHeldBySlowCommand = locks.isHeldForLong(slot) ? slot : Frame.NO_SLOT;
        return false;
    }

    /// How long to wait for a lock.
    private long lockTimeoutNs() {
        if (waitsWithoutTimeout) {
            return isOnWorkerThread && longCommands.isAnyOverdue() ? WAIT_FOR_BUSY_SCRIPT_NS : Long.MAX_VALUE;
        }
        return longCommands.isAnyRunning() ? WAIT_FOR_SLOW_COMMAND_NS : Long.MAX_VALUE;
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
            locks.unlockSlotsBelow(slot);
            if (!awaitAfterBackingOff()) {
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
    private boolean awaitAfterBackingOff() {
        if (!mustBackOff) {
            return false;
        }
        mustBackOff = false;
        if (isOnWorkerThread) {
            longCommands.wakeLockWaiters();
        }
        if (!waitsWithoutTimeout) {
            slotHeldBySlowCommand = locks.isHeldForLong(awaitedSlot) ? awaitedSlot : Frame.NO_SLOT;
            return !isBlockedBySlowCommand() && locks.yieldToOutOfOrderWaiters();
        }
        locks.yieldToOutOfOrderWaiters();
        if (!tryLock(awaitedSlot, false)) {
            return false;
        }
        locks.unlock(awaitedSlot);
        backOffTimeoutNs = SlotLocks.nextLockTimeoutNs(backOffTimeoutNs);
        return true;
    }

    /// Tells other threads not to wait for the locks that are held now, or are taken until
    /// [#unmarkHeldBySlowCommand()].
    public void markHeldBySlowCommand() {
        locks = locks.forLongCommands();
        if (singleLockedSlot != NO_SLOT) {
            locks.markHeldForLong(singleLockedSlot);
        }
        for (int i = 0; i < (holdsAllSlots ? HashSlot.COUNT : lockedCount); i++) {
            locks.markHeldForLong(holdsAllSlots ? i : addedSlots[i]);
        }
    }

    public void unmarkHeldBySlowCommand() {
        locks = defaultLocks;
    }

    public boolean holdsAll() {
        return holdsAllSlots;
    }

    public boolean holdsAny() {
        return holdsAllSlots || singleLockedSlot != NO_SLOT || lockedCount > 0;
    }

    boolean holds(int slot) {
        if (holdsAllSlots || singleLockedSlot == slot) {
            return true;
        }
        for (int i = 0; i < lockedCount; i++) {
            if (addedSlots[i] == slot) {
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
    public void add(int slot) {
        if (addedSlotCount == addedSlots.length) {
            sortAndDeduplicate();
            if (addedSlotCount > addedSlots.length / 2) {
                addedSlots = Arrays.copyOf(addedSlots, addedSlots.length * 2);
            }
        }
        addedSlots[addedSlotCount++] = slot;
    }

    /// The slot that was added first. At least one must have been added.
    int firstAddedSlot() {
        return addedSlots[0];
    }

    boolean hasSingleAddedSlot() {
        for (int i = 1; i < addedSlotCount; i++) {
            if (addedSlots[i] != addedSlots[0]) {
                return false;
            }
        }
        return addedSlotCount > 0;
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
        while (lockedCount < addedSlotCount) {
            if (tryLock(addedSlots[lockedCount], lockedCount > 0)) {
                lockedCount++;
                continue;
            }
            unlockAddedSlots();
            if (!awaitAfterBackingOff()) {
                addedSlotCount = 0;
                return false;
            }
        }
        return true;
    }

    /// Like [#tryLockAddedSlots()], but even a thread [without a timeout][#disableTimeout()] does not wait for a
    /// slow command.
    boolean tryLockUnlessSlowCommandHolds() {
        neverWaitsForSlowCommands = true;
        try {
            return tryLockAddedSlots();
        } finally {
            neverWaitsForSlowCommands = false;
        }
    }

    private void unlockAddedSlots() {
        while (lockedCount > 0) {
            locks.unlock(addedSlots[--lockedCount]);
        }
    }

    /// Takes one more lock, out of order. See [SlotLocks#tryLockOutOfOrder].
    ///
    /// @param isUsable checked once the slot is locked
    /// @return false, without the lock, if the wait timed out or the slot is not usable
    boolean tryLockExtraSlot(int slot, long waitNs, BooleanSupplier isUsable) {
        if (!locks.tryLockOutOfOrder(slot, waitNs)) {
            return false;
        }
        if (!isUsable.getAsBoolean()) {
            locks.unlock(slot);
            return false;
        }
        assert lockedCount == addedSlotCount : "a set is being added to";
        if (addedSlotCount == addedSlots.length) {
            addedSlots = Arrays.copyOf(addedSlots, addedSlots.length * 2);
        }
        addedSlots[addedSlotCount++] = slot;
        lockedCount++;
        return true;
    }

    /// Takes all other locks, like [#tryLockExtraSlot].
    ///
    /// @param waitNs how long to wait for each lock
    /// @return false if a wait timed out; this thread then holds the same locks as before
    boolean tryLockAllOtherSlots(long waitNs) {
        var before = new BitSet(HashSlot.COUNT);
        if (singleLockedSlot != NO_SLOT) {
            before.set(singleLockedSlot);
        }
        for (int i = 0; i < lockedCount; i++) {
            before.set(addedSlots[i]);
        }
        for (int slot = before.nextClearBit(0); slot < HashSlot.COUNT; slot = before.nextClearBit(slot + 1)) {
            if (!locks.tryLockOutOfOrder(slot, waitNs)) {
                for (int taken = before.previousClearBit(slot - 1);
                        taken >= 0;
                        taken = before.previousClearBit(taken - 1)) {
                    locks.unlock(taken);
                }
                return false;
            }
        }
        singleLockedSlot = NO_SLOT;
        addedSlotCount = 0;
        lockedCount = 0;
        holdsAllSlots = true;
        return true;
    }

    private void sortAndDeduplicate() {
        Arrays.sort(addedSlots, 0, addedSlotCount);
        int kept = 0;
        for (int i = 0; i < addedSlotCount; i++) {
            if (kept == 0 || addedSlots[kept - 1] != addedSlots[i]) {
                addedSlots[kept++] = addedSlots[i];
            }
        }
        addedSlotCount = kept;
    }

    /// The slot of the set, or [Frame#NO_SLOT] if it has several.
    int onlySlot() {
        return addedSlotCount == 1 ? addedSlots[0] : Frame.NO_SLOT;
    }

    /// Releases all locks, and clears the set.
    public void release() {
        if (singleLockedSlot != NO_SLOT) {
            locks.unlock(singleLockedSlot);
            singleLockedSlot = NO_SLOT;
        }
        if (holdsAllSlots) {
            holdsAllSlots = false;
            locks.unlockAll();
        }
        unlockAddedSlots();
        addedSlotCount = 0;
    }
}
