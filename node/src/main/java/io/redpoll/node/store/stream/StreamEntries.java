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
    private final TreeCursor cursor = new TreeCursor();
    private final ListpackText nameText = new ListpackText();
    private final ListpackText valueText = new ListpackText();
    private final StreamIdText idText = new StreamIdText();

    private boolean isBackward;
    private boolean hasTree;

    // The first and the last id, both inclusive, in the order of the iteration.
    private long fromMs;
    private long fromSeq;
    private long toMs;
    private long toSeq;

    // The current chunk, and two positions in its listpack: the first field name in its master entry, and the
    // start of the next entry.
    private long chunk;
    private long chunkBaseIdMs;
    private long chunkBaseIdSeq;
    private long masterNamesAddress;
    private int masterNameCount;
    private long nextEntryAddress;

    // The current entry, identified by the position of its flags, and the fields that were not read yet.
    private long entryAddress;
    private int flags;
    private long idMs;
    private long idSeq;
    private int fieldCount;
    private int fieldsLeft;
    private long readAddress;
    private long nextMasterNameAddress;
    private long nameAddress;
    private long valueAddress;

    /// Begins before the first entry.
    StreamEntries openAll(long root) {
        setRange(StreamId.MIN, StreamId.MAX);
        isBackward = false;
        if (resetIteration(root)) {
            cursor.seekFirst(StreamRoot.chunkTreeOrMarker(root));
            enterChunkAtCursor();
        }
        return this;
    }

    /// Begins before the first entry of a chunk that belongs to no stream.
    StreamEntries openDetachedChunk(long detached, long detachedMs, long detachedSeq) {
        setRange(StreamId.MIN, StreamId.MAX);
        isBackward = false;
        hasTree = false;
        enterChunk(detached, detachedMs, detachedSeq);
        return this;
    }

    /// Begins before the first entry from `from` on; ends after `to`.
    StreamEntries open(CountedTree tree, long root, StreamId from, StreamId to) {
        setRange(from, to);
        isBackward = false;
        if (StreamId.compare(
                        fromMs,
                        fromSeq,
                        StreamRoot.idMs(root, StreamRoot.LAST_ID_OFFSET),
                        StreamRoot.idSeq(root, StreamRoot.LAST_ID_OFFSET))
                > 0) {
            chunk = 0; // the usual case for a reader that is up to date
        } else if (resetIteration(root)) {
            long chunks = StreamRoot.chunkTreeOrMarker(root);
            if (!tree.seekAtMost(chunks, from.ms(), from.seq(), cursor)) {
                cursor.seekFirst(chunks);
            }
            enterChunkAtCursor();
        }
        return this;
    }

    /// Goes to the entry with this id, and returns whether it exists. The search continues from the current entry if
    /// that is an earlier one of the same chunk. The iteration must have been opened forward, on the same stream.
    boolean seek(CountedTree tree, long root, StreamId id) {
        if (chunk != 0
                && entryAddress != 0
                && StreamId.compare(idMs, idSeq, id.ms(), id.seq()) < 0
                && isInChunk(tree, root, id)) {
            setRange(id, id);
        } else {
            open(tree, root, id, id);
        }
        return next();
    }

    private boolean isInChunk(CountedTree tree, long root, StreamId id) {
        return !hasTree
                || (tree.seekAtMost(StreamRoot.chunkTreeOrMarker(root), id.ms(), id.seq(), cursor)
                        && cursor.item() == chunk);
    }

    /// Begins after the last entry up to `from`, and goes back to `to`.
    StreamEntries openBackward(CountedTree tree, long root, StreamId from, StreamId to) {
        setRange(from, to);
        isBackward = true;
        if (resetIteration(root)) {
            if (tree.seekAtMost(StreamRoot.chunkTreeOrMarker(root), from.ms(), from.seq(), cursor)) {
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
    private boolean resetIteration(long root) {
        entryAddress = 0;
        chunk = 0;
        hasTree = StreamRoot.hasChunkTree(root);
        if (StreamRoot.chunkTreeOrMarker(root) == StreamRoot.INLINE_CHUNK) {
            enterChunk(
                    StreamRoot.inlineChunk(root), StreamRoot.inlineChunkIdMs(root), StreamRoot.inlineChunkIdSeq(root));
        }
        return hasTree;
    }

    private void enterChunkAtCursor() {
        enterChunk(cursor.item(), cursor.keyHigh(), cursor.keyLow());
    }

    private void enterChunk(long entered, long enteredMs, long enteredSeq) {
        if (!isBackward && StreamId.compare(enteredMs, enteredSeq, toMs, toSeq) > 0) {
            chunk = 0;
            return;
        }
        chunk = entered;
        chunkBaseIdMs = enteredMs;
        chunkBaseIdSeq = enteredSeq;
        entryAddress = 0;
        // A wide entry has its own chunk. A search for a later id need not walk over its fields.
        if (!isBackward
                && StreamId.compare(chunkBaseIdMs, chunkBaseIdSeq, fromMs, fromSeq) < 0
                && StreamChunk.liveCount(chunk) + StreamChunk.deletedCount(chunk) == 1) {
            nextEntryAddress = 0;
            return;
        }
        long count = StreamChunk.nameCountAddress(chunk);
        masterNameCount = (int) Listpack.number(count);
        masterNamesAddress = Listpack.next(count);
        long end = masterNamesAddress;
        for (int i = 0; i < masterNameCount; i++) {
            end = Listpack.next(end);
        }
        nextEntryAddress = Listpack.next(end);
    }

    /// Continues to the next entry; false at the end.
    public boolean next() {
        while (isBackward ? stepBackward() : stepForward()) {
            if ((flags & StreamChunk.FLAG_DELETED) != 0) {
                continue;
            }
            int order = isBackward ? -1 : 1;
            if (order * StreamId.compare(idMs, idSeq, fromMs, fromSeq) < 0) {
                continue;
            }
            if (order * StreamId.compare(idMs, idSeq, toMs, toSeq) > 0) {
                chunk = 0;
                return false;
            }
            return true;
        }
        return false;
    }

    private boolean stepForward() {
        if (chunk == 0) {
            return false;
        }
        if (entryAddress != 0) {
            int left = hasMasterFields() ? fieldsLeft : 2 * fieldsLeft;
            for (int i = 0; i < left; i++) {
                readAddress = Listpack.next(readAddress);
            }
            nextEntryAddress = Listpack.next(readAddress);
        }
        while (nextEntryAddress == 0) {
            if (chunk == 0 || !hasTree || !cursor.next()) {
                chunk = 0;
                return false;
            }
            enterChunkAtCursor();
        }
        readEntryHeader(nextEntryAddress);
        return true;
    }

    private boolean stepBackward() {
        while (chunk != 0) {
            long end = entryAddress == 0 ? Listpack.last(chunk) : Listpack.previous(chunk, entryAddress);
            long parts = Listpack.number(end);
            if (parts > 0) {
                for (long i = 0; i < parts; i++) {
                    end = Listpack.previous(chunk, end);
                }
                readEntryHeader(end);
                return true;
            }
            if (hasTree && cursor.previous()) {
                enterChunkAtCursor();
            } else {
                chunk = 0;
            }
        }
        return false;
    }

    private void readEntryHeader(long address) {
        entryAddress = address;
        flags = (int) Listpack.number(address);
        readAddress = Listpack.next(address);
        idMs = chunkBaseIdMs + Listpack.number(readAddress);
        readAddress = Listpack.next(readAddress);
        idSeq = chunkBaseIdSeq + Listpack.number(readAddress);
        readAddress = Listpack.next(readAddress);
        if (hasMasterFields()) {
            fieldCount = masterNameCount;
        } else {
            fieldCount = (int) Listpack.number(readAddress);
            readAddress = Listpack.next(readAddress);
        }
        fieldsLeft = fieldCount;
        nextMasterNameAddress = masterNamesAddress;
    }

    private boolean hasMasterFields() {
        return (flags & StreamChunk.FLAG_SAME_FIELDS) != 0;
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
        if (hasMasterFields()) {
            nameAddress = nextMasterNameAddress;
            nextMasterNameAddress = Listpack.next(nextMasterNameAddress);
        } else {
            nameAddress = readAddress;
            readAddress = Listpack.next(readAddress);
        }
        valueAddress = readAddress;
        readAddress = Listpack.next(readAddress);
        return true;
    }

    public Slice fieldName() {
        return nameText.ofEntry(nameAddress);
    }

    public Slice fieldValue() {
        return valueText.ofEntry(valueAddress);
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
    long chunk() {
        return chunk;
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
