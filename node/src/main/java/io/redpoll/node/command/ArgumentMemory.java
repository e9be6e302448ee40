package io.redpoll.node.command;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Caller;
import io.redpoll.platform.process.MemoryCeiling;

/// The memory that any command needs for its arguments: to parse them, and for a write, to store and journal them.
public final class ArgumentMemory {
    /// A write's arguments are copied to the value, to its record, and to the journal.
    private static final int ARGUMENT_COPIES_PER_WRITE = 3;

    /// A key is copied without a reservation when it expires, is evicted or loses an element.
    private static final long KEY_BYTES_MAX = Math.min(
            128 << 20, MemoryCeiling.MEMORY_LIMIT_BYTES > 0 ? MemoryCeiling.MEMORY_LIMIT_BYTES / 256 : Long.MAX_VALUE);

    private ArgumentMemory() {}

    /// Reserves the memory until the call ends.
    ///
    /// @param requestBytes the size of the request; 0 if it is not known
    public static void reserveForArguments(Call call, int requestBytes) {
        if (call.session().caller() == Caller.INTERNAL) {
            if (call.isReplicatedOrReplayed() && call.command().mayAddData && requestBytes > KEY_BYTES_MAX) {
                requireNewKeysWithinLengthLimit(call);
            }
            return; // MIGRATE must delete the keys that it has sent
        }
        var memory = call.memory();
        long overheadBytes = (long) CommandMemory.OVERHEAD_BYTES_PER_ARGUMENT * call.count();
        memory.reserveHeap(overheadBytes);
        if (call.command().isWrite) {
            long argumentBytes = requestBytes > 0 ? requestBytes : call.argumentBytesFrom(0);
            memory.requireFitsInJournalRecord(argumentBytes);
            if (argumentBytes > KEY_BYTES_MAX && call.command().mayAddData && !call.cannotBeRefused()) {
                requireNewKeysWithinLengthLimit(call);
            }
            memory.reserveOffHeap(
                    call.command().mayAddData
                            ? overheadBytes + ARGUMENT_COPIES_PER_WRITE * argumentBytes
                            : (ARGUMENT_COPIES_PER_WRITE - 1) * argumentBytes);
        } else if (!call.command().has(Flag.FAST)) {
            MemoryCeiling.measureIfDue();
        }
    }

    private static void requireNewKeysWithinLengthLimit(Call call) {
        var keyPositions = call.keyPositions();
        call.command().findKeys(call, keyPositions);
        for (int i = 0; i < keyPositions.count(); i++) {
            if (keyPositions.accessOf(i).addsData()
                    && call.at(keyPositions.positionOf(i)).length() > KEY_BYTES_MAX) {
                throw CommandException.NEEDS_TOO_MUCH_MEMORY;
            }
        }
    }
}
