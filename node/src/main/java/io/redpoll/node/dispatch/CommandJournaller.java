package io.redpoll.node.dispatch;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.rebuild.KeyCommandWriter;
import io.redpoll.node.session.Caller;
import io.redpoll.node.store.FieldNames;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import io.redpoll.proto.resp.RespWriter;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Writes the changes of commands to the journal: each command as a record, or all commands of a transaction as one.
///
/// Used by one thread, with the locks of the slots that were changed still held.
final class CommandJournaller {
    private static final Logger LOG = Logger.getLogger(CommandJournaller.class.getName());
    private static final int NO_SLOT = Frame.NO_SLOT;

    /// The size limit for the journal record of one transaction or script. The record has to fit into one buffer, and
    /// replicas and files need memory for all of it.
    private static final long TRANSACTION_BYTES_MAX = 512L << 20;

    /// A buffer that has just grown, its transaction, and the journal.
    private static final int COPIES_PER_RECORD = 6;

    private static final int RESERVATION_INCREMENT_BYTES = 1 << 20;

    private final Journal journal;
    private final long transactionBytesMax;
    private final RespWriter commandBuffer = new RespWriter(ByteBufAllocator.DEFAULT);
    private final RespWriter transactionBuffer = new RespWriter(ByteBufAllocator.DEFAULT);
    private final MemoryReservation transactionReservation = new MemoryReservation(MemoryCeiling.PROCESS);
    private long bytesReservedForJournalCopy;
    private boolean isInTransaction;
    private int transactionDb;
    private int selectedDb;
    private int transactionSlot;
    private int groupCount;

    CommandJournaller(Journal journal) {
        this(journal, TRANSACTION_BYTES_MAX);
    }

    /// @param transactionBytesMax the size limit for the record of one transaction or script
    CommandJournaller(Journal journal, long transactionBytesMax) {
        this.journal = journal;
        this.transactionBytesMax = transactionBytesMax;
    }

    /// Records a call that changed something.
    ///
    /// @param requestAddress the address of the request as received in RESP; 0 for an inline command
    /// @return the position of the record's end; 0 if nothing was appended (yet)
    long journalCall(Call call, int db, int slot, long requestAddress, int requestBytes) {
        if (call.skipsJournal() || !journal.isRecording()) {
            return 0;
        }
        if (call.journalledCommandCount() > 0) {
            var journalRecord = call.journalRecord();
            // A Redis master sends commands whose records can be far longer. If the replica has no room for the copies,
            // it asks for a full resynchronization.
            boolean hasRoom =
                    !call.cannotBeRefused() || call.dataAccess().tryMakeRoomForMasterData(2L * journalRecord.size());
            return hasRoom ? appendAndClear(db, slot, call.journalledCommandCount(), journalRecord) : 0;
        }
        return requestAddress == 0 || call.command().isRenamed()
                ? journalArguments(call, db, slot)
                : append(db, slot, 1, requestAddress, requestBytes);
    }

    private long journalArguments(Call call, int db, int slot) {
        commandBuffer.clear();
        commandBuffer.array(call.count());
        for (int i = 0; i < call.count(); i++) {
            if (i == 0 && call.command().isRenamed()) {
                commandBuffer.bulk(call.command().originalName());
            } else {
                commandBuffer.bulk(call.at(i));
            }
        }
        return appendAndClear(db, slot, 1, commandBuffer);
    }

    /// Records the current state of the keys of a call that has failed half-way: for each a DEL, then the commands that
    /// rebuild it. If there is no memory for that, the call is recorded as it was sent, unless it has hit a bug.
    /// That would also stop each start that replays it. A call without keys keeps its usual record.
    ///
    /// @param isLocked other keys are left out
    /// @return the same as [#journalCall]
    long journalKeyContents(
            Call call,
            CommandException failure,
            KeyPositions keyPositions,
            Predicate<Slice> isLocked,
            int db,
            int slot) {
        if (!journal.isRecording()) {
            return 0;
        }
        if (keyPositions.count() == 0) {
            call.dropIncompleteJournalCommand();
            return journalCall(call, db, slot, 0, 0);
        }
        var rebuildCommands = new RespWriter(ByteBufAllocator.DEFAULT);
        try (var reservation = new MemoryReservation(MemoryCeiling.PROCESS)) {
            rebuildCommands.setGrowthCheck(bytes -> {
                if (transactionBuffer.size() + bytes > transactionBytesMax
                        || !reservation.releaseAndTryReserve(COPIES_PER_RECORD * bytes)) {
                    throw CommandException.NEEDS_TOO_MUCH_MEMORY;
                }
            });
            for (int i = 0; i < keyPositions.count(); i++) {
                var key = call.at(keyPositions.positionOf(i));
                if (isLocked.test(key)) {
                    rebuildCommands.array(2);
                    rebuildCommands.bulk(JournalKeywords.DEL);
                    rebuildCommands.bulk(key);
                    call.dataAccess().keys().exportKey(key, new KeyCommandWriter(rebuildCommands));
                }
            }
            return append(db, slot, 2, rebuildCommands.address(), rebuildCommands.size());
        } catch (CommandException tooLarge) {
            LOG.log(
                    Level.SEVERE,
                    "Command {0} has failed half-way, and its keys are too large to be copied to the journal. Replicas and the append-only file may have other values for them, until a full resynchronization and BGREWRITEAOF",
                    call.command());
            return failure == CommandException.INTERNAL_ERROR ? 0 : journalArguments(call, db, slot);
        } finally {
            rebuildCommands.release();
        }
    }

    /// Records that a key was removed, by expiry or eviction.
    void recordRemoval(int db, Slice key) {
        if (!journal.isRecording()) {
            return;
        }
        commandBuffer.clear();
        commandBuffer.array(2);
        commandBuffer.bulk(JournalKeywords.DEL);
        commandBuffer.bulk(key);
        appendAndClear(db, key.slot(), 1, commandBuffer);
    }

    /// Records that expired fields of a hash were removed.
    void recordRemoval(int db, Slice key, FieldNames fields) {
        if (!journal.isRecording()) {
            return;
        }
        commandBuffer.clear();
        commandBuffer.array(2 + fields.count());
        commandBuffer.bulk(JournalKeywords.HDEL);
        commandBuffer.bulk(key);
        for (int i = 0; i < fields.count(); i++) {
            commandBuffer.bulk(fields.name(i));
        }
        appendAndClear(db, key.slot(), 1, commandBuffer);
    }

    /// Records that bytes of a string were overwritten.
    void journalSetRange(int db, Slice key, int offset, Slice bytes) {
        if (!journal.isRecording()) {
            return;
        }
        commandBuffer.clear();
        commandBuffer.array(4);
        commandBuffer.bulk(JournalKeywords.SETRANGE);
        commandBuffer.bulk(key);
        commandBuffer.bulk(offset);
        commandBuffer.bulk(bytes);
        appendAndClear(db, key.slot(), 1, commandBuffer);
    }

    /// Frees the source before a group with a SELECT is copied, so that at most two copies exist at a time.
    private long appendAndClear(int db, int slot, int commandCount, RespWriter commands) {
        if (!isInTransaction && db > Frame.DB_MAX) {
            return appendAsTransaction(() -> appendAndClear(db, slot, commandCount, commands));
        }
        long position = append(db, slot, commandCount, commands.address(), commands.size());
        commands.clear();
        return position;
    }

    private long append(int db, int slot, int commandCount, long address, int length) {
        if (!isInTransaction && db > Frame.DB_MAX) {
            return appendAsTransaction(() -> append(db, slot, commandCount, address, length));
        }
        if (!isInTransaction) {
            return journal.append(db, slot, commandCount > 1 ? Frame.FLAG_TRANSACTION : 0, address, length);
        }
        if (groupCount > 0 && transactionBuffer.size() + (long) length > 3 * transactionBytesMax) {
            // The command has journalled far more than its arguments. One buffer may not hold both parts.
            endTransaction();
            beginTransaction();
        }
        if (groupCount == 0) {
            transactionDb = db > Frame.DB_MAX ? 0 : db;
            selectedDb = transactionDb;
            transactionSlot = slot;
        } else if (transactionSlot != slot) {
            transactionSlot = NO_SLOT;
        }
        appendSelectIfNeeded(db);
        transactionBuffer.raw(address, length);
        if (transactionBuffer.size() - bytesReservedForJournalCopy >= RESERVATION_INCREMENT_BYTES) {
            reserveMemoryForCopy(transactionBuffer.size());
        }
        groupCount += commandCount;
        return 0;
    }

    /// Discards the group after a failure, because later records would be lost in it.
    private long appendAsTransaction(Runnable appendTask) {
        beginTransaction();
        try {
            appendTask.run();
            return endTransaction();
        } finally {
            isInTransaction = false;
            transactionBuffer.clear();
        }
    }

    /// Keeps room for the journal's copy of the group, which later commands or other clients could take otherwise.
    private void reserveMemoryForCopy(long totalBytes) {
        if (totalBytes != bytesReservedForJournalCopy) {
            MemoryCeiling.PROCESS.addPromisedBytes(totalBytes - bytesReservedForJournalCopy);
            bytesReservedForJournalCopy = totalBytes;
        }
    }

    private void appendSelectIfNeeded(int db) {
        if (db != selectedDb) {
            transactionBuffer.array(2);
            transactionBuffer.bulk(JournalKeywords.SELECT);
            transactionBuffer.bulk(db);
            groupCount++;
            selectedDb = db;
        }
    }

    /// Checks that a command still fits into the record of its transaction or script. Called before the command changes
    /// anything.
    ///
    /// @throws CommandException if the command may make the record too long
    void requireFitsInTransaction(Call call) {
        if (!call.command().isWrite) {
            return;
        }
        long bytes = transactionBuffer.size() + call.argumentBytesFrom(0);
        if (groupCount > 0 && bytes > transactionBytesMax) {
            throw CommandException.TRANSACTION_TOO_LONG;
        }
        // A replica needs a second copy, besides the one that is promised to the journal.
        // Only clients reserve it: the commands of a master would wait for their own reservation.
        if (call.session().delegation().originSession().caller() == Caller.CLIENT
                && !transactionReservation.tryGrowTo(bytes)) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
    }

    /// The size of the record of the current transaction or script so far; 0 outside of one.
    int transactionBytes() {
        return transactionBuffer.size();
    }

    /// Begins a group: all commands until [#endTransaction()] become one record.
    void beginTransaction() {
        isInTransaction = true;
        groupCount = 0;
        transactionBuffer.clear();
    }

    /// Appends the record begun by [#beginTransaction].
    ///
    /// @return position of its end; 0 if nothing was changed
    long endTransaction() {
        isInTransaction = false;
        transactionReservation.forceGrowTo(
                bytesReservedForJournalCopy); // keeps other clients from the room during the copy
        reserveMemoryForCopy(0);
        try (transactionReservation) {
            long position = groupCount == 0
                    ? 0
                    : append(
                            transactionDb,
                            transactionSlot,
                            groupCount,
                            transactionBuffer.address(),
                            transactionBuffer.size());
            transactionBuffer.clear();
            return position;
        }
    }
}
