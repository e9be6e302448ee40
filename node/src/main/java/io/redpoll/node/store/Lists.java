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
    private final ChunkChain chain;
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
        this.chain = new ChunkChain(cache);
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

    private boolean open(Slice newKey, long found) {
        currentKey = newKey;
        currentRecord = found;
        if (found == 0) {
            return false;
        }
        if (!isPacked()) {
            openChain();
        }
        return true;
    }

    private void openChain() {
        var limits = access.encodingLimits();
        chain.open(KeyRecord.valueAddress(currentRecord), limits.listNodeBytesMax(), limits.listNodeEntriesMax());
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
    /// @param comparedMax the maximum number of elements to compare
    /// @param visitor returns whether to continue
    public void visitMatchingIndexes(Slice wanted, boolean fromHead, long comparedMax, LongPredicate visitor) {
        if (currentRecord == 0 || !openCursor().beginIteration(fromHead)) {
            return;
        }
        long index = fromHead ? 0 : count() - 1;
        for (long left = comparedMax; left > 0; left--) {
            if (Listpack.entryEquals(cursor.entryAddress, wanted) && !visitor.test(index)) {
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
            chain.push(atHead, value);
        }
    }

    /// As in Redis: whether the list can stay packed with this element, without counting the header of its entry
    /// (t_list.c, listTypeTryConvertListpack).
    private boolean staysPackedWith(Slice value) {
        var limits = access.encodingLimits();
        return Listpack.bytes(valueAddress()) + (long) value.length() <= limits.listNodeBytesMax()
                && Listpack.count(valueAddress()) < limits.listNodeEntriesMax();
    }

    private void insertPacked(long at, Slice value) {
        long offset = at - valueAddress();
        resizeListpack(Listpack.bytes(valueAddress()) + Listpack.entryBytesFor(value));
        Listpack.insert(valueAddress(), valueAddress() + offset, value);
    }

    private void resizeListpack(int bytes) {
        currentRecord = table.resizeValue(currentRecord, bytes, false);
    }

    private void convertListpackToChain() {
        int bytes = Listpack.bytes(valueAddress());
        long copy = cache.allocate(bytes);
        Memory.copy(valueAddress(), copy, bytes);
        currentRecord = table.replaceRecord(
                currentRecord, currentKey, QUICKLIST_KIND, ChunkChain.HEADER_BYTES, KeyRecord.expiresAt(currentRecord));
        ChunkChain.create(valueAddress());
        openChain();
        if (!Listpack.isEmpty(copy)) {
            chain.fillFrom(copy);
        }
        cache.free(copy, bytes);
    }

    /// Converts a list with a single chunk back to the packed encoding, if it is at most half as large as a packed list
    /// may be. The margin keeps the encoding from changing too often, as in Redis (t_list.c,
    /// listTypeTryConvertQuicklist).
    private void packIfShort() {
        var limits = access.encodingLimits();
        long only = ChunkChain.headChunk(valueAddress());
        if (ChunkChain.chunkCount(valueAddress()) != 1) {
            return;
        }
        long listpack = ListChunk.listpack(only);
        int bytes = Listpack.bytes(listpack);
        if (bytes > limits.listNodeBytesMax() / 2 || Listpack.count(listpack) > limits.listNodeEntriesMax() / 2) {
            return;
        }
        long copy = cache.allocate(bytes);
        Memory.copy(listpack, copy, bytes);
        currentRecord = table.replaceRecord(
                currentRecord, currentKey, LISTPACK_KIND, bytes, KeyRecord.expiresAt(currentRecord));
        Memory.copy(copy, valueAddress(), bytes);
        cache.free(copy, bytes);
    }

    /// Removes the first or the last element of the current list, which must not be empty.
    public void pop(boolean atHead) {
        countRemoval();
        if (!isPacked()) {
            chain.pop(atHead);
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
            chain.set(cursor, value);
            return true;
        }
        long offset = cursor.entryAddress - valueAddress();
        int growth = Listpack.entryBytesFor(value) - Listpack.storedEntryBytes(cursor.entryAddress);
        int bytes = Listpack.bytes(valueAddress());
        if (growth > 0) {
            resizeListpack(bytes + growth);
        }
        Listpack.replace(valueAddress(), valueAddress() + offset, value);
        if (growth < 0) {
            resizeListpack(bytes + growth);
        }
        return true;
    }

    /// Inserts a value before or after the first element of the current list that is equal to `pivot`; returns false if
    /// there is none.
    public boolean insert(boolean after, Slice pivot, Slice value) {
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
            chain.insert(cursor, after, value);
        } else {
            insertPacked(
                    after ? cursor.entryAddress + Listpack.storedEntryBytes(cursor.entryAddress) : cursor.entryAddress,
                    value);
        }
        return true;
    }

    /// Moves the cursor to the first element that equals the value, and returns its index; −1 if there is none.
    private long indexOf(Slice wanted) {
        if (currentRecord == 0 || !openCursor().beginIteration(true)) {
            return -1;
        }
        for (long index = 0; ; index++) {
            if (Listpack.entryEquals(cursor.entryAddress, wanted)) {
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
    public long remove(boolean fromHead, long countMax, Slice wanted) {
        if (currentRecord == 0 || !openCursor().beginIteration(fromHead)) {
            return 0;
        }
        long count =
                isPacked() ? removePacked(fromHead, countMax, wanted) : removeFromChain(fromHead, countMax, wanted);
        if (count > 0) {
            countRemoval();
        }
        return count;
    }

    private long removePacked(boolean fromHead, long countMax, Slice wanted) {
        long listpack = valueAddress();
        long count = 0;
        long entry = cursor.entryAddress;
        while (entry != 0 && count < countMax) {
            // In reverse order, removing an entry does not change the addresses of the next ones to check.
            long before = fromHead ? 0 : Listpack.previous(listpack, entry);
            if (Listpack.entryEquals(entry, wanted)) {
                Listpack.remove(listpack, entry, 1);
                count++;
                entry = fromHead ? Listpack.entryOrZero(entry) : before;
            } else {
                entry = fromHead ? Listpack.next(entry) : before;
            }
        }
        if (count > 0) {
            resizeListpack(Listpack.bytes(listpack));
        }
        return count;
    }

    private long removeFromChain(boolean fromHead, long countMax, Slice wanted) {
        long count = 0;
        long chunk = fromHead ? ChunkChain.headChunk(valueAddress()) : ChunkChain.tailChunk(valueAddress());
        boolean followsChange = false;
        while (chunk != 0 && (count < countMax || followsChange)) {
            long nextChunk = fromHead ? ListChunk.next(chunk) : ListChunk.previous(chunk);
            int before = ListChunk.elementCount(chunk);
            int removedCount = chain.removeEqual(chunk, fromHead, countMax - count, wanted);
            count += removedCount;
            if ((removedCount > 0 || followsChange) && removedCount < before) {
                chain.compact(chunk, fromHead);
            }
            followsChange = removedCount > 0;
            chunk = nextChunk;
        }
        return count;
    }

    /// Keeps the elements of the current list from one index to another, both from 0 and within the list; removes all
    /// if `last` is less than `first`.
    public void trim(long first, long last) {
        long count = count();
        long atHead = last < first ? count : first;
        long atTail = last < first ? 0 : count - 1 - last;
        if (atHead == 0 && atTail == 0) {
            changeCount++; // as in Redis, LTRIM has its event even if it removes nothing
            return;
        }
        countRemoval();
        if (!isPacked()) {
            chain.trim(true, atHead);
            chain.trim(false, atTail);
            return;
        }
        long listpack = valueAddress();
        if (atTail > 0) {
            Listpack.remove(listpack, Listpack.seek(listpack, count - atTail), (int) atTail);
        }
        if (atHead > 0) {
            Listpack.remove(listpack, Listpack.first(listpack), (int) atHead);
        }
        resizeListpack(Listpack.bytes(listpack));
    }

    /// Moves an element from one end of a list, which must not be empty, to an end of the same or another list, and
    /// reports both changes.
    ///
    /// @param receiver receives the element before it is moved
    /// @throws WrongTypeException if one of the keys has another type
    public void moveElement(Slice from, boolean fromHead, Slice to, boolean toHead, Consumer<Slice> receiver) {
        openForWrite(to);
        openForWrite(from);
        openCursor().beginIteration(fromHead);
        var value = movedElementDecoder.ofEntry(cursor.entryAddress);
        receiver.accept(value);
        if (from.sameAs(to)) {
            rotate(fromHead, toHead, value);
        } else {
            // Changing one list does not change the address of the other list's elements.
            openForWrite(to);
            push(toHead, value);
            finishChanges(toHead ? Event.LPUSH : Event.RPUSH);
            openForWrite(from);
            pop(fromHead);
            finishChanges(fromHead ? Event.LPOP : Event.RPOP);
        }
    }

    private void rotate(boolean fromHead, boolean toHead, Slice value) {
        int bytes = value.length();
        long copy = cache.allocate(bytes);
        Memory.copy(value.address(), copy, bytes);
        pop(fromHead);
        push(toHead, rotatedElement.point(copy, bytes));
        access.reportChange(currentKey, toHead ? Event.LPUSH : Event.RPUSH);
        access.reportChange(currentKey, fromHead ? Event.LPOP : Event.RPOP);
        cache.free(copy, bytes);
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
    }
}
