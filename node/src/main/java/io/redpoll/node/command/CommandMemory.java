package io.redpoll.node.command;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.LoadLimit;
import io.redpoll.platform.process.ForcedReservation;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// The memory that a command reserves until it ends. It must do so before it changes anything: if the memory is not
/// free, the command starts again on a worker thread, waits there for a moment, and then fails. Commands that a master
/// has accepted force a reservation, because they must run. Used by the thread of its [Call].
public final class CommandMemory {
    /// Smaller amounts fit into the margins of the [MemoryCeiling] and the [HeapBudget].
    private static final int UNRESERVED_OFF_HEAP_BYTES_MAX = 1 << 20;

    private static final int UNRESERVED_HEAP_BYTES_MAX = 128 << 10;

    /// What any command may need for each argument: to parse it in the heap, and to store it as an element.
    public static final int OVERHEAD_BYTES_PER_ARGUMENT = 64;

    /// A command with more arguments never fits into this heap.
    public static final int ARGUMENTS_MAX =
            Math.clamp(HeapBudget.COMMANDS.bytesMax() / OVERHEAD_BYTES_PER_ARGUMENT, 1, Integer.MAX_VALUE);

    /// A record or a command of a snapshot must fit into a buffer of 2 GiB, even with two more copies of its key.
    private static final long JOURNAL_RECORD_BYTES_MAX = 1536L << 20;

    private static final int RESERVATION_RETRIES_MAX = 200;
    private static final long RESERVATION_RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(5);

    /// The running command for which the memory is reserved.
    interface Owner {
        Session session();

        Access dataAccess();

        /// Whether a lack of memory cannot refuse the command.
        boolean cannotBeRefused();

        /// Whether the process has room for more data before the next eviction.
        boolean hasRoomForMoreData();

        /// Leaves the event loop if the command is of a kind that can wait for memory on a worker thread.
        ///
        /// @throws OffloadException if it starts again there
        void leaveLoopToAwaitMemory();
    }

    private final Owner owningCall;
    private final HeapAccount heapAccount = HeapBudget.COMMANDS.openAccount();
    private final MemoryReservation nextAllocationReservation = new MemoryReservation(MemoryCeiling.PROCESS);
    private final ForcedReservation forcedReservation = new ForcedReservation(MemoryCeiling.PROCESS);
    private long reservedOffHeapBytes;
    private long pendingUnreservedBytes;
    private long temporaryResultBytes;
    private boolean hasReservation;
    private boolean isLargeResultRegistered;

    CommandMemory(Owner owningCall) {
        this.owningCall = owningCall;
    }

    /// Like [LoadLimit#heapHasRoom(long)], for a command with this many arguments.
    public static boolean heapHasRoomFor(int argumentCount) {
        return LoadLimit.heapHasRoom((long) OVERHEAD_BYTES_PER_ARGUMENT * argumentCount);
    }

    /// Checks that the journal or a snapshot can hold this many bytes of arguments as one record.
    ///
    /// @throws CommandException if it cannot
    public void requireFitsInJournalRecord(long bytes) {
        if (bytes > JOURNAL_RECORD_BYTES_MAX && !owningCall.cannotBeRefused()) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
    }

    /// Reserves memory outside the heap.
    ///
    /// @throws CommandException if the process has no room
    public void reserveOffHeap(long bytes) {
        if (owningCall.cannotBeRefused()) {
            awaitAndForceReservation(bytes);
        } else if (bytes > UNRESERVED_OFF_HEAP_BYTES_MAX) {
            var ceiling = MemoryCeiling.PROCESS;
            reserveWithRetriesOrRefuse(() -> ceiling.tryReserve(bytes), bytes < ceiling.bytes() / 4);
            reservedOffHeapBytes += bytes;
        }
    }

    /// Adds to the reservation of a command that can end early. Small amounts are added up first. Never waits.
    ///
    /// @return false if the process has no room, or the whole reservation would exceed `totalBytesMax`
    public boolean tryReserveMoreOffHeap(long bytes, long totalBytesMax) {
        pendingUnreservedBytes += bytes;
        if (pendingUnreservedBytes <= UNRESERVED_OFF_HEAP_BYTES_MAX || owningCall.cannotBeRefused()) {
            return true;
        }
        if (reservedOffHeapBytes + pendingUnreservedBytes > totalBytesMax
                || !MemoryCeiling.PROCESS.tryReserve(pendingUnreservedBytes)) {
            return false;
        }
        reservedOffHeapBytes += pendingUnreservedBytes;
        pendingUnreservedBytes = 0;
        hasReservation = true;
        return true;
    }

    /// For a write that cannot be refused: waits for memory that will soon be free, if this much does not fit.
    public void awaitAndForceReservation(long bytes) {
        LargeResults.PROCESS_WIDE.awaitRoomPausingResults(bytes);
        forcedReservation.growToAndAwaitRoom(bytes);
        owningCall.dataAccess().awaitFreeMemory(bytes);
    }

    /// Like [#reserveOffHeap(long)], in the heap.
    public void reserveHeap(long bytes) {
        if (bytes <= UNRESERVED_HEAP_BYTES_MAX) {
            return;
        }
        if (owningCall.cannotBeRefused()) {
            owningCall.dataAccess().requireHeapForMasterCommand(bytes);
        } else {
            reserveWithRetriesOrRefuse(() -> heapAccount.tryCharge(bytes), bytes < heapAccount.bytesMax());
        }
    }

    /// Checks that the process has room now, for memory outside the heap that grows in small steps.
    ///
    /// @throws CommandException if it has none
    public void requireOffHeapRoom(long bytes) {
        if (bytes > MemoryCeiling.PROCESS.unreservedRoomBytes() + reservedOffHeapBytes
                && !owningCall.cannotBeRefused()) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
    }

    /// Checks that the data may grow a little, for a write that is allowed above `maxmemory`. Free memory does not
    /// suffice for that, because a JVM that has just started will still grow.
    ///
    /// @throws CommandException if the data takes too much of the process's memory
    public void requireRoomForData() {
        requireOffHeapRoom(0);
        if (!owningCall.cannotBeRefused() && !owningCall.hasRoomForMoreData()) {
            throw CommandException.OUT_OF_MEMORY;
        }
    }

    /// Like [#requireOffHeapRoom(long)], for each element of a temporary result. A small result always fits.
    ///
    /// @param expectedLaterBytes what is needed to complete the result; not reserved, because that measures the
    ///     process
    public void requireRoomForResult(long bytes, long expectedLaterBytes) {
        temporaryResultBytes += OVERHEAD_BYTES_PER_ARGUMENT + bytes;
        if (owningCall.cannotBeRefused()) {
            awaitAndForceReservation(bytes + expectedLaterBytes);
        } else if (temporaryResultBytes > UNRESERVED_OFF_HEAP_BYTES_MAX) {
            if (!LargeResults.PROCESS_WIDE.mayResultsGrow()) {
                throw CommandException.NEEDS_TOO_MUCH_MEMORY;
            }
            if (!isLargeResultRegistered) {
                isLargeResultRegistered = true;
                LargeResults.PROCESS_WIDE.registerResult();
            }
            nextAllocationReservation.close();
            requireOffHeapRoom(
                    bytes + expectedLaterBytes + reservedOffHeapBytes); // the journal will need what is reserved
            reserveNextAllocation(bytes);
        }
    }

    /// Keeps other commands from finding the same room for a large allocation, until the next one.
    private void reserveNextAllocation(long bytes) {
        if (!nextAllocationReservation.releaseAndTryReserve(bytes)) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
    }

    /// Checks that the command may allocate another buffer outside the heap. If it must run and there is no room, the
    /// load or the replication fails, so that its write is not skipped.
    ///
    /// @param totalBytes the size of this buffer and of the earlier ones
    /// @throws CommandException if the buffers exceed the limit for all clients, or the process has no room
    public void requireRoomForBuffer(long bytes, long totalBytes) {
        if (owningCall.cannotBeRefused()) {
            awaitAndForceReservation(bytes);
            owningCall.dataAccess().requireRoomForBuffers(bytes);
        } else {
            owningCall.session().requireOffHeapRoom(totalBytes);
            if (MemoryCeiling.isAboveLimitWith(totalBytes)) {
                throw CommandException.NEEDS_TOO_MUCH_MEMORY;
            }
            reserveNextAllocation(bytes);
        }
    }

    private void reserveWithRetriesOrRefuse(BooleanSupplier tryReserve, boolean mayFitLater) {
        var session = owningCall.session();
        for (int retries = 0; !tryReserve.getAsBoolean(); retries++) {
            if (mayFitLater) {
                owningCall.leaveLoopToAwaitMemory();
            }
            if (!mayFitLater || !session.isOffloaded() || session.isInMulti() || retries == RESERVATION_RETRIES_MAX) {
                throw CommandException.NEEDS_TOO_MUCH_MEMORY;
            }
            LockSupport.parkNanos(RESERVATION_RETRY_DELAY_NS);
        }
        hasReservation = true;
    }

    /// Called when the command has ended and is in the journal.
    public void release() {
        if (hasReservation) {
            MemoryCeiling.PROCESS.release(reservedOffHeapBytes);
            heapAccount.release(heapAccount.usedBytes());
            reservedOffHeapBytes = 0;
            hasReservation = false;
        }
        if (isLargeResultRegistered) {
            isLargeResultRegistered = false;
            LargeResults.PROCESS_WIDE.unregisterResult();
        }
        nextAllocationReservation.close();
        forcedReservation.close();
        pendingUnreservedBytes = 0;
        temporaryResultBytes = 0;
    }

    /// Whether a running command of this process holds a large temporary result. Safe for any thread.
    public static boolean isAnyLargeResultHeld() {
        return LargeResults.PROCESS_WIDE.isAnyHeld();
    }
}
