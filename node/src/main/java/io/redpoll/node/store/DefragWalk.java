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
    private static final int COPIED_KEY_BYTES_MAX = 4096;

    private final Databases databases;
    private final KeyTable table;
    private final SlabCache cache;
    private final BlockMover blockMover;
    private final SegmentedHashTable hashTable;
    private final ValueMover valueMover;
    private final Runnable betweenStepsTask;

    /// Copies of the names of keys with large values. These values are moved later, in several steps.
    private final ArrayDeque<Slice> largeValueKeys = new ArrayDeque<>();

    private long keysMoved;
    private long keysNotMoved;

    /// @param table the table of the thread's [Access]
    /// @param cache the memory cache of the thread's [Access], from which new blocks are allocated
    /// @param oldBlockCache a second memory cache of the thread, to which the old blocks are freed
    /// @param betweenStepsTask called periodically while no lock is held
    DefragWalk(
            Databases databases,
            KeyTable table,
            SlabCache cache,
            SlabCache oldBlockCache,
            Evacuation evacuation,
            Runnable betweenStepsTask) {
        this.databases = databases;
        this.table = table;
        this.cache = cache;
        this.blockMover = new BlockMover(cache, oldBlockCache, evacuation);
        this.hashTable = new SegmentedHashTable(cache, record -> 0);
        this.valueMover = new ValueMover(cache, blockMover);
        this.betweenStepsTask = betweenStepsTask;
    }

    /// Iterates over every database and slot.
    ///
    /// @param shouldStop checked between steps; true ends the iteration
    void run(BooleanSupplier shouldStop) {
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
        long position = 0;
        do {
            if (database.tableRoots.get(slot) == 0) {
                return;
            }
            databases.locks().lock(slot);
            try {
                long root = database.tableRoots.get(slot);
                if (root == 0) {
                    return;
                }
                position = hashTable.defrag(blockMover, root, position, BlockMover.BLOCKS_PER_STEP, this::defragKey);
                database.tableRoots.set(slot, hashTable.root());
            } finally {
                databases.locks().unlock(slot);
            }
            betweenStepsTask.run();
            while (!largeValueKeys.isEmpty()) {
                moveLargeValueInSteps(slot, largeValueKeys.poll(), shouldStop);
            }
        } while (position != 0 && !shouldStop.getAsBoolean());
    }

    private void defragKey(long cell) {
        long record = Segment.record(Memory.getLong(cell));
        long moved = blockMover.moveIfEvacuating(record, KeyRecord.allocatedBytes(record));
        if (moved == record) {
            keysNotMoved++;
        } else {
            keysMoved++;
            Segment.setEntryRecord(cell, moved);
        }
        if (!Encoding.hasExternalBlocks(KeyRecord.encoding(moved))) {
            return;
        }
        int kind = KeyRecord.kind(moved);
        long value = KeyRecord.valueAddress(moved);
        if (!ExternalValues.isTooLargeForOneStep(kind, value)) {
            moveValueInOneStep(kind, value);
        } else if (KeyRecord.keyLength(moved) <= COPIED_KEY_BYTES_MAX) {
            largeValueKeys.add(copyOfKey(moved));
        } else {
            databases.runAsLongLockHolder(
                    KeyRecord.key(moved, new Slice()).slot(), () -> moveValueInOneStep(kind, value));
        }
    }

    private void moveValueInOneStep(int kind, long value) {
        long position = 0;
        do {
            position = ExternalValues.defrag(valueMover, kind, value, position);
        } while (position != 0);
    }

    private Slice copyOfKey(long record) {
        int length = KeyRecord.keyLength(record);
        long copy = cache.allocate(length);
        Memory.copy(KeyRecord.keyAddress(record), copy, length);
        return new Slice().point(copy, length);
    }

    private void moveLargeValueInSteps(int slot, Slice key, BooleanSupplier shouldStop) {
        long position = 0;
        int kind = 0;
        do {
            databases.locks().lock(slot);
            try {
                long record = table.find(key);
                // A position means nothing to a value of another kind, which the key may have by now.
                if (record == 0 || (position != 0 && KeyRecord.kind(record) != kind)) {
                    break;
                }
                kind = KeyRecord.kind(record);
                position = ExternalValues.defrag(valueMover, kind, KeyRecord.valueAddress(record), position);
            } finally {
                databases.locks().unlock(slot);
            }
            betweenStepsTask.run();
        } while (position != 0 && !shouldStop.getAsBoolean());
        cache.free(key.address(), key.length());
    }
}
