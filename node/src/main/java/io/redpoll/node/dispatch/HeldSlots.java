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
    private static final int NONE = -1;

    /// How long to wait for a lock that a slow command may hold.
    private static final long SLOW_HOLDER_WAIT_NS = 200_000;

    /// How long a worker thread waits for a lock while a script is over its time limit.
    private static final long OVERDUE_HOLDER_WAIT_NS = 10_000_000;

    private final SlotLocks briefLocks;
    private SlotLocks locks;
    private final LongCommands longCommands;
    private boolean isPatient;
    private boolean isOfWorker;
    private boolean avoidsSlowCommands;

    /// Whether the last attempt to lock failed because this thread must back off: another thread
    /// [wants][SlotLocks#isWanted()] a lock that this thread holds, or this thread has waited too long.
    private boolean givesWay;

    /// The slot whose lock this thread was waiting for when it backed off.
    private int awaitedSlot;

    /// How long a thread without a time limit waits for a lock before it backs off and releases its other locks.
    private long patienceNs = SlotLocks.PATIENCE_NS;

    private int busySlot = Frame.NO_SLOT;
    private int refusedSlot = Frame.NO_SLOT;
    private int single = NONE;
    private boolean all;

    /// The slots to lock; the first `lockedCount` of them are locked.
    private int[] several = new int[16];

    private int severalCount;
    private int lockedCount;

    /// @param longCommands the slow commands, which may hold locks for a long time
    public HeldSlots(SlotLocks locks, LongCommands longCommands) {
        this.briefLocks = locks;
        this.locks = locks;
        this.longCommands = longCommands;
    }

    /// Removes the time limit for waiting for a lock.
    public void bePatient() {
        isPatient = true;
    }

    boolean isPatient() {
        return isPatient;
    }

    /// Like [#bePatient()], for a worker thread. Its commands may be slow, so other threads do not wait for its locks.
    void beOfWorker() {
        bePatient();
        isOfWorker = true;
        locks = locks.forLongCommands();
    }

    /// Returns and resets the slot that caused a command to be refused because a worker thread holds its lock;
    /// [Frame#NO_SLOT] if there is none.
    int takeRefusedSlot() {
        int slot = refusedSlot;
        refusedSlot = Frame.NO_SLOT;
        return slot;
    }

    /// Whether a slow command held the lock that could not be taken.
    boolean isAwaitingSlowCommand() {
        return busySlot != Frame.NO_SLOT;
    }

    /// The error for a command that needs the lock that could not be taken.
    private CommandException refusal() {
        var refusal = isAwaitingSlowCommand() ? longCommands.refusal() : Route.LOCK_IS_TAKEN;
        refusedSlot = refusal == Route.LATER ? busySlot : Frame.NO_SLOT;
        return refusal;
    }

    /// Takes a lock. A worker lets the clients of event loops go first, or else a series of slow commands would
    /// starve them.
    ///
    /// @param holdsOthers whether this thread holds other locks, which it can release
    /// @return false if a slow command holds the lock, or if this thread must back off
    private boolean tryLock(int slot, boolean holdsOthers) {
        while (locks.tryLock(slot) || await(slot, holdsOthers)) {
            if (!isOfWorker || holdsOthers || !longCommands.hasWaitingClients()) {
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

    private boolean await(int slot, boolean holdsOthers) {
        long begunNs = System.nanoTime();
        do {
            if ((avoidsSlowCommands || (!isPatient && !longCommands.isAnyOverdue())) && locks.isHeldForLong(slot)) {
                busySlot = slot;
                return false;
            }
            boolean isTooLong = isPatient && System.nanoTime() - begunNs > patienceNs;
            if (holdsOthers && (isTooLong || locks.isWanted())) {
                givesWay = true;
                awaitedSlot = slot;
                return false;
            }
            if (locks.tryLock(slot, SLOW_HOLDER_WAIT_NS / 4)) {
                return true;
            }
        } while (System.nanoTime() - begunNs <= waitNs());
        busySlot = locks.isHeldForLong(slot) ? slot : Frame.NO_SLOT;
        return false;
    }

    /// How long to wait for a lock.
    private long waitNs() {
        if (isPatient) {
            return isOfWorker && longCommands.isAnyOverdue() ? OVERDUE_HOLDER_WAIT_NS : Long.MAX_VALUE;
        }
        return longCommands.any() ? SLOW_HOLDER_WAIT_NS : Long.MAX_VALUE;
    }

    /// Locks this slot, and releases all other locks.
    ///
    /// @throws CommandException if a slow command holds the lock
    public void hold(int slot) {
        if (slot != single) {
            release();
            if (!tryLock(slot, false)) {
                throw refusal();
            }
            single = slot;
        }
    }

    /// Locks all slots.
    ///
    /// @throws CommandException if a slow command holds one of the locks; this thread then holds none
    public void holdAll() {
        release();
        patienceNs = SlotLocks.PATIENCE_NS;
        int slot = 0;
        while (slot < HashSlot.COUNT) {
            if (tryLock(slot, slot > 0)) {
                slot++;
                continue;
            }
            locks.unlockBelow(slot);
            if (!hasGivenWay()) {
                throw refusal();
            }
            slot = 0;
        }
        all = true;
    }

    /// Called after an attempt to lock has failed and all locks were released. If this thread had to back off, waits
    /// for the other thread.
    ///
    /// @return whether to try again from the first lock
    private boolean hasGivenWay() {
        if (!givesWay) {
            return false;
        }
        givesWay = false;
        if (isOfWorker) {
            longCommands.lookAgain();
        }
        if (!isPatient) {
            busySlot = locks.isHeldForLong(awaitedSlot) ? awaitedSlot : Frame.NO_SLOT;
            return !isAwaitingSlowCommand() && locks.awaitWanting();
        }
        locks.awaitWanting();
        if (!tryLock(awaitedSlot, false)) {
            return false;
        }
        locks.unlock(awaitedSlot);
        patienceNs = SlotLocks.doubled(patienceNs);
        return true;
    }

    /// Tells other threads not to wait for the locks that are held now, or are taken until [#keepBriefly()].
    public void keepForLong() {
        locks = locks.forLongCommands();
        if (single != NONE) {
            locks.keepForLong(single);
        }
        for (int i = 0; i < (all ? HashSlot.COUNT : lockedCount); i++) {
            locks.keepForLong(all ? i : several[i]);
        }
    }

    public void keepBriefly() {
        locks = briefLocks;
    }

    public boolean holdsAll() {
        return all;
    }

    public boolean holdsAny() {
        return all || single != NONE || lockedCount > 0;
    }

    boolean holds(int slot) {
        if (all || single == slot) {
            return true;
        }
        for (int i = 0; i < lockedCount; i++) {
            if (several[i] == slot) {
                return true;
            }
        }
        return false;
    }

    /// Begins a new set of slots, which [#lockAdded()] locks. Releases the locks held before.
    public void begin() {
        release();
    }

    /// Adds a slot to the set, unless it is there already.
    public void add(int slot) {
        if (severalCount == several.length) {
            compact();
            if (severalCount > several.length / 2) {
                several = Arrays.copyOf(several, several.length * 2);
            }
        }
        several[severalCount++] = slot;
    }

    /// The slot that was added first. At least one must have been added.
    int firstAdded() {
        return several[0];
    }

    boolean isOneSlot() {
        for (int i = 1; i < severalCount; i++) {
            if (several[i] != several[0]) {
                return false;
            }
        }
        return severalCount > 0;
    }

    /// Locks the slots that were added.
    ///
    /// @throws CommandException if a slow command holds one of the locks; this thread then holds none
    public void lockAdded() {
        if (!tryLockAdded()) {
            throw refusal();
        }
    }

    /// Locks the slots that were added.
    ///
    /// @return false if a slow command holds one of the locks; this thread then holds none
    boolean tryLockAdded() {
        compact();
        patienceNs = SlotLocks.PATIENCE_NS;
        while (lockedCount < severalCount) {
            if (tryLock(several[lockedCount], lockedCount > 0)) {
                lockedCount++;
                continue;
            }
            unlockAdded();
            if (!hasGivenWay()) {
                severalCount = 0;
                return false;
            }
        }
        return true;
    }

    /// Like [#tryLockAdded()], but even a [patient][#bePatient()] thread does not wait for a slow command.
    boolean tryLockAddedUnlessSlow() {
        avoidsSlowCommands = true;
        try {
            return tryLockAdded();
        } finally {
            avoidsSlowCommands = false;
        }
    }

    private void unlockAdded() {
        while (lockedCount > 0) {
            locks.unlock(several[--lockedCount]);
        }
    }

    /// Takes one more lock, out of order. See [SlotLocks#tryLockOutOfOrder].
    ///
    /// @param isUsable checked once the slot is locked
    /// @return false, without the lock, if the wait timed out or the slot is not usable
    boolean tryAnother(int slot, long waitNs, BooleanSupplier isUsable) {
        if (!locks.tryLockOutOfOrder(slot, waitNs)) {
            return false;
        }
        if (!isUsable.getAsBoolean()) {
            locks.unlock(slot);
            return false;
        }
        assert lockedCount == severalCount : "a set is being added to";
        if (severalCount == several.length) {
            several = Arrays.copyOf(several, several.length * 2);
        }
        several[severalCount++] = slot;
        lockedCount++;
        return true;
    }

    /// Takes all other locks, like [#tryAnother].
    ///
    /// @param waitNs how long to wait for each lock
    /// @return false if a wait timed out; this thread then holds the same locks as before
    boolean tryOthers(long waitNs) {
        var before = new BitSet(HashSlot.COUNT);
        if (single != NONE) {
            before.set(single);
        }
        for (int i = 0; i < lockedCount; i++) {
            before.set(several[i]);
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
        single = NONE;
        severalCount = 0;
        lockedCount = 0;
        all = true;
        return true;
    }

    private void compact() {
        Arrays.sort(several, 0, severalCount);
        int kept = 0;
        for (int i = 0; i < severalCount; i++) {
            if (kept == 0 || several[kept - 1] != several[i]) {
                several[kept++] = several[i];
            }
        }
        severalCount = kept;
    }

    /// The slot of the set, or [Frame#NO_SLOT] if it has several.
    int onlySlot() {
        return severalCount == 1 ? several[0] : Frame.NO_SLOT;
    }

    /// Releases all locks, and clears the set.
    public void release() {
        if (single != NONE) {
            locks.unlock(single);
            single = NONE;
        }
        if (all) {
            all = false;
            locks.unlockAll();
        }
        unlockAdded();
        severalCount = 0;
    }
}
