package io.redpoll.node.store;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.Evacuation;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;

/// Iterates over all keys, and moves all data out of the memory regions that are being emptied.
///
/// Each record has exactly one reference to it, in a segment. The same holds for each segment, and so on. So moving a
/// block means copying it and changing one or two addresses. Contents do not change, so the journal, snapshots and
/// replicas are not affected.
///
/// Takes the slot locks itself, and releases a lock after a few hundred blocks.
final class DefragWalk {
    /// The value of a longer key moves in one step, because the copies of such keys could fill the process.
    private static final int DEFERRED_KEY_BYTES_MAX = 4096;

    private final Databases databases;
    private final KeyTable table;
    private final SlabCache slabCache;
    private final BlockMover blockMover;
    private final SegmentedHashTable hashTable;
    private final ValueMover valueMover;
    private final Runnable betweenStepsTask;

    /// Copies of the names of keys with large values. These values are moved later, in several steps.
    private final ArrayDeque<Slice> keysOfDeferredLargeValues = new ArrayDeque<>();

    private long keysMoved;
    private long keysNotMoved;

    /// @param table the table of the thread's [Access]
    /// @param slabCache the memory cache of the thread's [Access], from which new blocks are allocated
    /// @param oldBlockCache a second memory cache of the thread, to which the old blocks are freed
    /// @param betweenStepsTask called periodically while no lock is held
    DefragWalk(
            Databases databases,
            KeyTable table,
            SlabCache slabCache,
            SlabCache oldBlockCache,
            Evacuation evacuation,
            Runnable betweenStepsTask) {
        this.databases = databases;
        this.table = table;
        this.slabCache = slabCache;
        this.blockMover = new BlockMover(slabCache, oldBlockCache, evacuation);
        this.hashTable = new SegmentedHashTable(slabCache, record -> 0);
        this.valueMover = new ValueMover(slabCache, blockMover);
        this.betweenStepsTask = betweenStepsTask;
    }

    /// Iterates over every database and slot.
    ///
    /// @param shouldStop checked between steps; true ends the iteration
    void defragAllDatabases(BooleanSupplier shouldStop) {
        for (int number = 0; number < databases.count(); number++) {
            if (databases.getIfPresent(number) != null) {
                table.selectDatabase(databases.getOrCreate(number));
                for (int slot = 0; slot < HashSlot.COUNT && !shouldStop.getAsBoolean(); slot++) {
                    defragSlot(slot, shouldStop);
                }
            }
        }
    }

    long keysMoved() {
        return keysMoved;
    }

    long keysNotMoved() {
        return keysNotMoved;
    }

    long blocksMoved() {
        return blockMover.movedBlockCount();
    }

    long blocksNotMoved() {
        return blockMover.skippedBlockCount();
    }

    private void defragSlot(int slot, BooleanSupplier shouldStop) {
        var database = table.database();
        long scanPosition = 0;
        do {
            if (database.tableRootsBySlot.get(slot) == 0) {
                return;
            }
            databases.locks().lock(slot);
            try {
                long tableRoot = database.tableRootsBySlot.get(slot);
                if (tableRoot == 0) {
                    return;
                }
                scanPosition = hashTable.defrag(
                        blockMover, tableRoot, scanPosition, BlockMover.BLOCKS_PER_STEP, this::defragKey);
                database.tableRootsBySlot.set(slot, hashTable.updatedRoot());
            } finally {
                databases.locks().unlock(slot);
            }
            betweenStepsTask.run();
            while (!keysOfDeferredLargeValues.isEmpty()) {
                moveLargeValueInSteps(slot, keysOfDeferredLargeValues.poll(), shouldStop);
            }
        } while (scanPosition != 0 && !shouldStop.getAsBoolean());
    }

    private void defragKey(long cellAddress) {
        long recordAddress = Segment.record(Memory.getLong(cellAddress));
        long newRecordAddress = blockMover.moveIfEvacuating(recordAddress, KeyRecord.allocatedBytes(recordAddress));
        if (newRecordAddress == recordAddress) {
            keysNotMoved++;
        } else {
            keysMoved++;
            Segment.setEntryRecord(cellAddress, newRecordAddress);
        }
        if (!Encoding.hasExternalBlocks(KeyRecord.encoding(newRecordAddress))) {
            return;
        }
        int kind = KeyRecord.kind(newRecordAddress);
        long valueAddress = KeyRecord.valueAddress(newRecordAddress);
        if (!ExternalValues.isTooLargeForOneStep(kind, valueAddress)) {
            moveValueInOneStep(kind, valueAddress);
        } else if (KeyRecord.keyLength(newRecordAddress) <= DEFERRED_KEY_BYTES_MAX) {
            keysOfDeferredLargeValues.add(copyOfKey(newRecordAddress));
        } else {
            databases.runAsLongLockHolder(
                    KeyRecord.key(newRecordAddress, new Slice()).slot(), () -> moveValueInOneStep(kind, valueAddress));
        }
    }

    private void moveValueInOneStep(int kind, long valueAddress) {
        long resumePosition = 0;
        do {
            resumePosition = ExternalValues.defrag(valueMover, kind, valueAddress, resumePosition);
        } while (resumePosition != 0);
    }

    private Slice copyOfKey(long recordAddress) {
        int length = KeyRecord.keyLength(recordAddress);
        long copyAddress = slabCache.allocate(length);
        Memory.copy(KeyRecord.keyAddress(recordAddress), copyAddress, length);
        return new Slice().point(copyAddress, length);
    }

    private void moveLargeValueInSteps(int slot, Slice key, BooleanSupplier shouldStop) {
        long resumePosition = 0;
        int kind = 0;
        do {
            databases.locks().lock(slot);
            try {
                long recordAddress = table.find(key);
                // A position means nothing to a value of another kind, which the key may have by now.
                if (recordAddress == 0 || (resumePosition != 0 && KeyRecord.kind(recordAddress) != kind)) {
                    break;
                }
                kind = KeyRecord.kind(recordAddress);
                resumePosition =
                        ExternalValues.defrag(valueMover, kind, KeyRecord.valueAddress(recordAddress), resumePosition);
            } finally {
                databases.locks().unlock(slot);
            }
            betweenStepsTask.run();
        } while (resumePosition != 0 && !shouldStop.getAsBoolean());
        slabCache.free(key.address(), key.length());
    }
}
