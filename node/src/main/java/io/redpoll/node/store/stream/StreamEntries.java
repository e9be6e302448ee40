package io.redpoll.node.store.stream;

import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.listpack.ListpackText;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Slice;

/// Iterates over entries of a stream, in the order of their ids or in reverse.
///
/// The entries must not change meanwhile. The object is reused, by one thread at a time. Each entry is valid until the
/// next one.
public final class StreamEntries {
    private final TreeCursor chunkCursor = new TreeCursor();
    private final ListpackText nameDecoder = new ListpackText();
    private final ListpackText valueDecoder = new ListpackText();
    private final StreamIdText idText = new StreamIdText();

    private boolean isBackward;
    private boolean hasChunkTree;

    // The first and the last id, both inclusive, in the order of the iteration.
    private long fromMs;
    private long fromSeq;
    private long toMs;
    private long toSeq;

    // The current chunk, and two positions in its listpack: the first field name in its master entry, and the
    // start of the next entry.
    private long chunkAddress;
    private long chunkBaseIdMs;
    private long chunkBaseIdSeq;
    private long sharedNamesAddress;
    private int sharedNameCount;
    private long nextEntryAddress;

    // The current entry, identified by the position of its flags, and the fields that were not read yet.
    private long entryAddress;
    private int entryFlags;
    private long idMs;
    private long idSeq;
    private int fieldCount;
    private int fieldsLeft;
    private long readAddress;
    private long nextSharedNameAddress;
    private long nameAddress;
    private long valueAddress;

    /// Begins before the first entry.
    StreamEntries openAll(long rootAddress) {
        setRange(StreamId.MIN, StreamId.MAX);
        isBackward = false;
        if (resetIteration(rootAddress)) {
            chunkCursor.seekFirst(StreamRoot.chunkTreeOrMarker(rootAddress));
            enterChunkAtCursor();
        }
        return this;
    }

    /// Begins before the first entry of a chunk that belongs to no stream.
    StreamEntries openDetachedChunk(long detachedChunkAddress, long baseIdMs, long baseIdSeq) {
        setRange(StreamId.MIN, StreamId.MAX);
        isBackward = false;
        hasChunkTree = false;
        enterChunk(detachedChunkAddress, baseIdMs, baseIdSeq);
        return this;
    }

    /// Begins before the first entry from `from` on; ends after `to`.
    StreamEntries open(CountedTree tree, long rootAddress, StreamId from, StreamId to) {
        setRange(from, to);
        isBackward = false;
        if (StreamId.compare(
                        fromMs,
                        fromSeq,
                        StreamRoot.idMs(rootAddress, StreamRoot.LAST_ID_OFFSET),
                        StreamRoot.idSeq(rootAddress, StreamRoot.LAST_ID_OFFSET))
                > 0) {
            chunkAddress = 0; // the usual case for a reader that is up to date
        } else if (resetIteration(rootAddress)) {
            long chunkTreeRoot = StreamRoot.chunkTreeOrMarker(rootAddress);
            if (!tree.seekAtMost(chunkTreeRoot, from.ms(), from.seq(), chunkCursor)) {
                chunkCursor.seekFirst(chunkTreeRoot);
            }
            enterChunkAtCursor();
        }
        return this;
    }

    /// Goes to the entry with this id, and returns whether it exists. The search continues from the current entry if
    /// that is an earlier one of the same chunk. The iteration must have been opened forward, on the same stream.
    boolean seek(CountedTree tree, long rootAddress, StreamId id) {
        if (chunkAddress != 0
                && entryAddress != 0
                && StreamId.compare(idMs, idSeq, id.ms(), id.seq()) < 0
                && isInCurrentChunk(tree, rootAddress, id)) {
            setRange(id, id);
        } else {
            open(tree, rootAddress, id, id);
        }
        return next();
    }

    private boolean isInCurrentChunk(CountedTree tree, long rootAddress, StreamId id) {
        return !hasChunkTree
                || (tree.seekAtMost(StreamRoot.chunkTreeOrMarker(rootAddress), id.ms(), id.seq(), chunkCursor)
                        && chunkCursor.item() == chunkAddress);
    }

    /// Begins after the last entry up to `from`, and goes back to `to`.
    StreamEntries openBackward(CountedTree tree, long rootAddress, StreamId from, StreamId to) {
        setRange(from, to);
        isBackward = true;
        if (resetIteration(rootAddress)) {
            if (tree.seekAtMost(StreamRoot.chunkTreeOrMarker(rootAddress), from.ms(), from.seq(), chunkCursor)) {
                enterChunkAtCursor();
            }
        }
        return this;
    }

    private void setRange(StreamId from, StreamId to) {
        fromMs = from.ms();
        fromSeq = from.seq();
        toMs = to.ms();
        toSeq = to.seq();
    }

    /// Resets the iteration, and enters the stream's chunk if there is only one. Returns whether the chunks are in a
    /// tree.
    private boolean resetIteration(long rootAddress) {
        entryAddress = 0;
        chunkAddress = 0;
        hasChunkTree = StreamRoot.hasChunkTree(rootAddress);
        if (StreamRoot.chunkTreeOrMarker(rootAddress) == StreamRoot.INLINE_CHUNK) {
            enterChunk(
                    StreamRoot.inlineChunkAddress(rootAddress),
                    StreamRoot.inlineChunkIdMs(rootAddress),
                    StreamRoot.inlineChunkIdSeq(rootAddress));
        }
        return hasChunkTree;
    }

    private void enterChunkAtCursor() {
        enterChunk(chunkCursor.item(), chunkCursor.keyHigh(), chunkCursor.keyLow());
    }

    private void enterChunk(long newChunkAddress, long baseIdMs, long baseIdSeq) {
        if (!isBackward && StreamId.compare(baseIdMs, baseIdSeq, toMs, toSeq) > 0) {
            chunkAddress = 0;
            return;
        }
        chunkAddress = newChunkAddress;
        chunkBaseIdMs = baseIdMs;
        chunkBaseIdSeq = baseIdSeq;
        entryAddress = 0;
        // A wide entry has its own chunk. A search for a later id need not walk over its fields.
        if (!isBackward
                && StreamId.compare(chunkBaseIdMs, chunkBaseIdSeq, fromMs, fromSeq) < 0
                && StreamChunk.liveCount(chunkAddress) + StreamChunk.deletedCount(chunkAddress) == 1) {
            nextEntryAddress = 0;
            return;
        }
        long nameCountAddress = StreamChunk.nameCountAddress(chunkAddress);
        sharedNameCount = (int) Listpack.number(nameCountAddress);
        sharedNamesAddress = Listpack.next(nameCountAddress);
        long elementAddress = sharedNamesAddress;
        for (int i = 0; i < sharedNameCount; i++) {
            elementAddress = Listpack.next(elementAddress);
        }
        nextEntryAddress = Listpack.next(elementAddress);
    }

    /// Continues to the next entry; false at the end.
    public boolean next() {
        while (isBackward ? stepBackward() : stepForward()) {
            if ((entryFlags & StreamChunk.FLAG_DELETED) != 0) {
                continue;
            }
            int directionSign = isBackward ? -1 : 1;
            if (directionSign * StreamId.compare(idMs, idSeq, fromMs, fromSeq) < 0) {
                continue;
            }
            if (directionSign * StreamId.compare(idMs, idSeq, toMs, toSeq) > 0) {
                chunkAddress = 0;
                return false;
            }
            return true;
        }
        return false;
    }

    private boolean stepForward() {
        if (chunkAddress == 0) {
            return false;
        }
        if (entryAddress != 0) {
            int elementsToSkip = usesSharedFieldNames() ? fieldsLeft : 2 * fieldsLeft;
            for (int i = 0; i < elementsToSkip; i++) {
                readAddress = Listpack.next(readAddress);
            }
            nextEntryAddress = Listpack.next(readAddress);
        }
        while (nextEntryAddress == 0) {
            if (chunkAddress == 0 || !hasChunkTree || !chunkCursor.next()) {
                chunkAddress = 0;
                return false;
            }
            enterChunkAtCursor();
        }
        readEntryHeader(nextEntryAddress);
        return true;
    }

    private boolean stepBackward() {
        while (chunkAddress != 0) {
            long elementAddress =
                    entryAddress == 0 ? Listpack.last(chunkAddress) : Listpack.previous(chunkAddress, entryAddress);
            long entryElementCount = Listpack.number(elementAddress);
            if (entryElementCount > 0) {
                for (long i = 0; i < entryElementCount; i++) {
                    elementAddress = Listpack.previous(chunkAddress, elementAddress);
                }
                readEntryHeader(elementAddress);
                return true;
            }
            if (hasChunkTree && chunkCursor.previous()) {
                enterChunkAtCursor();
            } else {
                chunkAddress = 0;
            }
        }
        return false;
    }

    private void readEntryHeader(long address) {
        entryAddress = address;
        entryFlags = (int) Listpack.number(address);
        readAddress = Listpack.next(address);
        idMs = chunkBaseIdMs + Listpack.number(readAddress);
        readAddress = Listpack.next(readAddress);
        idSeq = chunkBaseIdSeq + Listpack.number(readAddress);
        readAddress = Listpack.next(readAddress);
        if (usesSharedFieldNames()) {
            fieldCount = sharedNameCount;
        } else {
            fieldCount = (int) Listpack.number(readAddress);
            readAddress = Listpack.next(readAddress);
        }
        fieldsLeft = fieldCount;
        nextSharedNameAddress = sharedNamesAddress;
    }

    private boolean usesSharedFieldNames() {
        return (entryFlags & StreamChunk.FLAG_SAME_FIELDS) != 0;
    }

    public long idMs() {
        return idMs;
    }

    public long idSeq() {
        return idSeq;
    }

    public StreamId id() {
        return new StreamId(idMs, idSeq);
    }

    /// The entry's id as text.
    public Slice idText() {
        return idText.of(idMs, idSeq);
    }

    /// Number of fields of the entry.
    public int fieldCount() {
        return fieldCount;
    }

    /// Continues to the entry's next field; false after its last.
    public boolean nextField() {
        if (fieldsLeft == 0) {
            return false;
        }
        fieldsLeft--;
        if (usesSharedFieldNames()) {
            nameAddress = nextSharedNameAddress;
            nextSharedNameAddress = Listpack.next(nextSharedNameAddress);
        } else {
            nameAddress = readAddress;
            readAddress = Listpack.next(readAddress);
        }
        valueAddress = readAddress;
        readAddress = Listpack.next(readAddress);
        return true;
    }

    public Slice fieldName() {
        return nameDecoder.ofEntry(nameAddress);
    }

    public Slice fieldValue() {
        return valueDecoder.ofEntry(valueAddress);
    }

    /// The entry's names and values in alternation, by index. Fast only for ascending indexes.
    Slice nameOrValueAt(int index) {
        if (index / 2 < fieldCount - fieldsLeft - 1) {
            readEntryHeader(entryAddress);
        }
        while (fieldCount - fieldsLeft <= index / 2) {
            nextField();
        }
        return index % 2 == 0 ? fieldName() : fieldValue();
    }

    /// The chunk that contains the entry.
    long chunkAddress() {
        return chunkAddress;
    }

    long chunkBaseIdMs() {
        return chunkBaseIdMs;
    }

    long chunkBaseIdSeq() {
        return chunkBaseIdSeq;
    }

    /// The listpack entry that holds the flags of the current stream entry.
    long entryAddress() {
        return entryAddress;
    }
}
