package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.listpack.ListpackText;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Lists: ordered values. One is opened at a time: [#open(Slice)] opens it for reading, [#openForWrite(Slice)] for
/// changes. The other methods apply to the opened one.
///
/// A short list is packed in the key's record; a longer one is a chain of chunks. Used by one thread, with the lock of
/// the opened key's slot held. Arguments must not point into the store.
public final class Lists {
    private static final int LISTPACK_KIND = Encoding.kind(Type.LIST, Encoding.LISTPACK);
    private static final int QUICKLIST_KIND = Encoding.kind(Type.LIST, Encoding.QUICKLIST);

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final ChunkChain chunkChain;
    private final ListCursor cursor = new ListCursor();
    private final ListpackText elementDecoder = new ListpackText();
    private final ListpackText movedElementDecoder = new ListpackText();
    private final Slice rotatedElement = new Slice();
    private final ElementIterator elements = new ElementIterator();

    // The key of the opened list.
    private Slice currentKey = new Slice();
    private long currentRecord;
    private long changeCount;
    private boolean hasShrunk;

    Lists(RecordAccess access) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.chunkChain = new ChunkChain(cache);
    }

    /// Opens the list at a key for reading.
    ///
    /// @return false if there is no key: the list is empty
    /// @throws WrongTypeException if the key holds another type
    public boolean open(Slice newKey) {
        return open(newKey, access.read(newKey, Type.LIST));
    }

    /// Opens the list at a key for changes; the key need not exist. Afterwards, [#finishChanges(Event)] reports
    /// the changes.
    ///
    /// @throws WrongTypeException if the key has another type
    public boolean openForWrite(Slice newKey) {
        changeCount = 0;
        hasShrunk = false;
        return open(newKey, access.findForWrite(newKey, Type.LIST));
    }

    private boolean open(Slice newKey, long foundRecord) {
        currentKey = newKey;
        currentRecord = foundRecord;
        if (foundRecord == 0) {
            return false;
        }
        if (!isPacked()) {
            openChain();
        }
        return true;
    }

    private void openChain() {
        var limits = access.encodingLimits();
        chunkChain.open(KeyRecord.valueAddress(currentRecord), limits.listNodeBytesMax(), limits.listNodeEntriesMax());
    }

    private boolean isPacked() {
        return KeyRecord.kind(currentRecord) == LISTPACK_KIND;
    }

    private long valueAddress() {
        return KeyRecord.valueAddress(currentRecord);
    }

    private ListCursor openCursor() {
        return cursor.open(KeyRecord.kind(currentRecord), valueAddress());
    }

    /// Number of elements.
    public long count() {
        if (currentRecord == 0) {
            return 0;
        }
        return isPacked() ? Listpack.count(valueAddress()) : ChunkChain.elementCount(valueAddress());
    }

    /// The element at an index, from 0 or, if negative, from the end; valid until the next call; null if there is none.
    public @Nullable Slice get(long index) {
        return currentRecord != 0 && openCursor().seek(index) ? elementDecoder.ofEntry(cursor.entryAddress) : null;
    }

    /// The first or the last element, which must exist; valid until the next call.
    public Slice peek(boolean atHead) {
        openCursor().beginIteration(atHead);
        return elementDecoder.ofEntry(cursor.entryAddress);
    }

    /// Returns an iterator that is already positioned at the element with this index, which must exist.
    public ElementIterator elementsFrom(long index) {
        elements.open(KeyRecord.kind(currentRecord), valueAddress());
        elements.seek(index);
        return elements;
    }

    /// Searches for a value, and passes the zero-based index of each match to the visitor.
    ///
    /// @param fromHead whether to search from the head, in ascending order; otherwise from the tail, in descending
    ///     order
    /// @param comparisonsMax the maximum number of elements to compare
    /// @param visitor returns whether to continue
    public void visitMatchingIndexes(Slice soughtValue, boolean fromHead, long comparisonsMax, LongPredicate visitor) {
        if (currentRecord == 0 || !openCursor().beginIteration(fromHead)) {
            return;
        }
        long index = fromHead ? 0 : count() - 1;
        for (long left = comparisonsMax; left > 0; left--) {
            if (Listpack.entryEquals(cursor.entryAddress, soughtValue) && !visitor.test(index)) {
                return;
            }
            index += fromHead ? 1 : -1;
            if (!(fromHead ? cursor.next() : cursor.previous())) {
                return;
            }
        }
    }

    /// Adds a value at an end of the current list.
    public void push(boolean atHead, Slice value) {
        changeCount++;
        if (currentRecord == 0) {
            table.createRecord(currentKey, LISTPACK_KIND, Listpack.EMPTY_BYTES, Strings.NO_EXPIRY);
            currentRecord = table.find(currentKey);
            Listpack.create(valueAddress());
        }
        if (isPacked() && !staysPackedWith(value)) {
            convertListpackToChain();
        }
        if (isPacked()) {
            insertPacked(
                    atHead ? Listpack.entriesStartAddress(valueAddress()) : Listpack.entriesEndAddress(valueAddress()),
                    value);
        } else {
            chunkChain.push(atHead, value);
        }
    }

    /// As in Redis: whether the list can stay packed with this element, without counting the header of its entry
    /// (t_list.c, listTypeTryConvertListpack).
    private boolean staysPackedWith(Slice value) {
        var limits = access.encodingLimits();
        return Listpack.bytes(valueAddress()) + (long) value.length() <= limits.listNodeBytesMax()
                && Listpack.count(valueAddress()) < limits.listNodeEntriesMax();
    }

    private void insertPacked(long insertAddress, Slice value) {
        long offset = insertAddress - valueAddress();
        resizeListpack(Listpack.bytes(valueAddress()) + Listpack.entryBytesFor(value));
        Listpack.insert(valueAddress(), valueAddress() + offset, value);
    }

    private void resizeListpack(int bytes) {
        currentRecord = table.resizeValue(currentRecord, bytes, false);
    }

    private void convertListpackToChain() {
        int listpackBytes = Listpack.bytes(valueAddress());
        long copyAddress = cache.allocate(listpackBytes);
        Memory.copy(valueAddress(), copyAddress, listpackBytes);
        currentRecord = table.replaceRecord(
                currentRecord, currentKey, QUICKLIST_KIND, ChunkChain.HEADER_BYTES, KeyRecord.expiresAt(currentRecord));
        ChunkChain.create(valueAddress());
        openChain();
        if (!Listpack.isEmpty(copyAddress)) {
            chunkChain.fillFrom(copyAddress);
        }
        cache.free(copyAddress, listpackBytes);
    }

    /// Converts a list with a single chunk back to the packed encoding, if it is at most half as large as a packed list
    /// may be. The margin keeps the encoding from changing too often, as in Redis (t_list.c,
    /// listTypeTryConvertQuicklist).
    private void packIfShort() {
        var limits = access.encodingLimits();
        long onlyChunk = ChunkChain.headChunk(valueAddress());
        if (ChunkChain.chunkCount(valueAddress()) != 1) {
            return;
        }
        long listpackAddress = ListChunk.listpack(onlyChunk);
        int listpackBytes = Listpack.bytes(listpackAddress);
        if (listpackBytes > limits.listNodeBytesMax() / 2
                || Listpack.count(listpackAddress) > limits.listNodeEntriesMax() / 2) {
            return;
        }
        long copyAddress = cache.allocate(listpackBytes);
        Memory.copy(listpackAddress, copyAddress, listpackBytes);
        currentRecord = table.replaceRecord(
                currentRecord, currentKey, LISTPACK_KIND, listpackBytes, KeyRecord.expiresAt(currentRecord));
        Memory.copy(copyAddress, valueAddress(), listpackBytes);
        cache.free(copyAddress, listpackBytes);
    }

    /// Removes the first or the last element of the current list, which must not be empty.
    public void pop(boolean atHead) {
        countRemoval();
        if (!isPacked()) {
            chunkChain.pop(atHead);
        } else {
            Listpack.remove(valueAddress(), atHead ? Listpack.first(valueAddress()) : Listpack.last(valueAddress()), 1);
            resizeListpack(Listpack.bytes(valueAddress()));
        }
    }

    private void countRemoval() {
        changeCount++;
        hasShrunk = true;
    }

    /// Replaces the element at an index of the current list; returns false if there is none.
    public boolean set(long index, Slice value) {
        if (currentRecord == 0 || !openCursor().seek(index)) {
            return false;
        }
        changeCount++;
        if (isPacked() && !staysPackedWith(value)) {
            convertListpackToChain();
            openCursor().seek(index);
            hasShrunk = true;
        }
        if (!isPacked()) {
            chunkChain.set(cursor, value);
            return true;
        }
        long offset = cursor.entryAddress - valueAddress();
        int growthBytes = Listpack.entryBytesFor(value) - Listpack.storedEntryBytes(cursor.entryAddress);
        int listpackBytes = Listpack.bytes(valueAddress());
        if (growthBytes > 0) {
            resizeListpack(listpackBytes + growthBytes);
        }
        Listpack.replace(valueAddress(), valueAddress() + offset, value);
        if (growthBytes < 0) {
            resizeListpack(listpackBytes + growthBytes);
        }
        return true;
    }

    /// Inserts a value before or after the first element of the current list that is equal to `pivot`; returns false if
    /// there is none.
    public boolean insert(boolean insertsAfterPivot, Slice pivot, Slice value) {
        long index = indexOf(pivot);
        if (index < 0) {
            return false;
        }
        changeCount++;
        if (isPacked() && !staysPackedWith(value)) {
            convertListpackToChain();
            openCursor().seek(index);
        }
        if (!isPacked()) {
            chunkChain.insert(cursor, insertsAfterPivot, value);
        } else {
            insertPacked(
                    insertsAfterPivot
                            ? cursor.entryAddress + Listpack.storedEntryBytes(cursor.entryAddress)
                            : cursor.entryAddress,
                    value);
        }
        return true;
    }

    /// Moves the cursor to the first element that equals the value, and returns its index; −1 if there is none.
    private long indexOf(Slice soughtValue) {
        if (currentRecord == 0 || !openCursor().beginIteration(true)) {
            return -1;
        }
        for (long index = 0; ; index++) {
            if (Listpack.entryEquals(cursor.entryAddress, soughtValue)) {
                return index;
            }
            if (!cursor.next()) {
                return -1;
            }
        }
    }

    /// Removes elements that are equal to a value from the current list, at most `countMax`, starting at one end.
    ///
    /// @return how many were removed
    public long remove(boolean fromHead, long countMax, Slice valueToRemove) {
        if (currentRecord == 0 || !openCursor().beginIteration(fromHead)) {
            return 0;
        }
        long removedCount = isPacked()
                ? removePacked(fromHead, countMax, valueToRemove)
                : removeFromChain(fromHead, countMax, valueToRemove);
        if (removedCount > 0) {
            countRemoval();
        }
        return removedCount;
    }

    private long removePacked(boolean fromHead, long countMax, Slice valueToRemove) {
        long listpackAddress = valueAddress();
        long removedCount = 0;
        long entryAddress = cursor.entryAddress;
        while (entryAddress != 0 && removedCount < countMax) {
            // In reverse order, removing an entry does not change the addresses of the next ones to check.
            long previousEntry = fromHead ? 0 : Listpack.previous(listpackAddress, entryAddress);
            if (Listpack.entryEquals(entryAddress, valueToRemove)) {
                Listpack.remove(listpackAddress, entryAddress, 1);
                removedCount++;
                entryAddress = fromHead ? Listpack.entryOrZero(entryAddress) : previousEntry;
            } else {
                entryAddress = fromHead ? Listpack.next(entryAddress) : previousEntry;
            }
        }
        if (removedCount > 0) {
            resizeListpack(Listpack.bytes(listpackAddress));
        }
        return removedCount;
    }

    private long removeFromChain(boolean fromHead, long countMax, Slice valueToRemove) {
        long totalRemoved = 0;
        long chunkAddress = fromHead ? ChunkChain.headChunk(valueAddress()) : ChunkChain.tailChunk(valueAddress());
        boolean wasPreviousChunkChanged = false;
        while (chunkAddress != 0 && (totalRemoved < countMax || wasPreviousChunkChanged)) {
            long nextChunk = fromHead ? ListChunk.next(chunkAddress) : ListChunk.previous(chunkAddress);
            int elementsInChunk = ListChunk.elementCount(chunkAddress);
            int removedCount = chunkChain.removeEqual(chunkAddress, fromHead, countMax - totalRemoved, valueToRemove);
            totalRemoved += removedCount;
            if ((removedCount > 0 || wasPreviousChunkChanged) && removedCount < elementsInChunk) {
                chunkChain.mergeOrShrinkChunk(chunkAddress, fromHead);
            }
            wasPreviousChunkChanged = removedCount > 0;
            chunkAddress = nextChunk;
        }
        return totalRemoved;
    }

    /// Keeps the elements of the current list from one index to another, both from 0 and within the list; removes all
    /// if `lastKeptIndex` is less than `firstKeptIndex`.
    public void trim(long firstKeptIndex, long lastKeptIndex) {
        long count = count();
        long removedAtHead = lastKeptIndex < firstKeptIndex ? count : firstKeptIndex;
        long removedAtTail = lastKeptIndex < firstKeptIndex ? 0 : count - 1 - lastKeptIndex;
        if (removedAtHead == 0 && removedAtTail == 0) {
            changeCount++; // as in Redis, LTRIM has its event even if it removes nothing
            return;
        }
        countRemoval();
        if (!isPacked()) {
            chunkChain.trim(true, removedAtHead);
            chunkChain.trim(false, removedAtTail);
            return;
        }
        long listpackAddress = valueAddress();
        if (removedAtTail > 0) {
            Listpack.remove(
                    listpackAddress, Listpack.seek(listpackAddress, count - removedAtTail), (int) removedAtTail);
        }
        if (removedAtHead > 0) {
            Listpack.remove(listpackAddress, Listpack.first(listpackAddress), (int) removedAtHead);
        }
        resizeListpack(Listpack.bytes(listpackAddress));
    }

    /// Moves an element from one end of a list, which must not be empty, to an end of the same or another list, and
    /// reports both changes.
    ///
    /// @param onElementMoved receives the element before it is moved
    /// @throws WrongTypeException if one of the keys has another type
    public void moveElement(
            Slice sourceKey, boolean fromHead, Slice targetKey, boolean toHead, Consumer<Slice> onElementMoved) {
        openForWrite(targetKey);
        openForWrite(sourceKey);
        openCursor().beginIteration(fromHead);
        var value = movedElementDecoder.ofEntry(cursor.entryAddress);
        onElementMoved.accept(value);
        if (sourceKey.sameAs(targetKey)) {
            rotate(fromHead, toHead, value);
        } else {
            // Changing one list does not change the address of the other list's elements.
            openForWrite(targetKey);
            push(toHead, value);
            finishChanges(toHead ? Event.LPUSH : Event.RPUSH);
            openForWrite(sourceKey);
            pop(fromHead);
            finishChanges(fromHead ? Event.LPOP : Event.RPOP);
        }
    }

    private void rotate(boolean fromHead, boolean toHead, Slice value) {
        int bytes = value.length();
        long copyAddress = cache.allocate(bytes);
        Memory.copy(value.address(), copyAddress, bytes);
        pop(fromHead);
        push(toHead, rotatedElement.point(copyAddress, bytes));
        access.reportChange(currentKey, toHead ? Event.LPUSH : Event.RPUSH);
        access.reportChange(currentKey, fromHead ? Event.LPOP : Event.RPOP);
        cache.free(copyAddress, bytes);
    }

    /// Completes the changes of the current list: reports them as one event, and removes the key if no element is left.
    /// Does nothing if nothing was changed.
    public void finishChanges(Event event) {
        if (changeCount == 0) {
            return;
        }
        access.reportChange(currentKey, event);
        if (count() == 0) {
            table.find(currentKey);
            table.removeFoundRecord();
            currentRecord = 0;
            access.reportEvent(currentKey, Event.DEL);
        } else if (hasShrunk && !isPacked()) {
            packIfShort();
        }
        table.recountSize(currentRecord);
    }
}
