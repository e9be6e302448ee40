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
    private final ListpackText names = new ListpackText();
    private final ListpackText values = new ListpackText();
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
    private long chunkMs;
    private long chunkSeq;
    private long masterNames;
    private int masterCount;
    private long following;

    // The current entry, identified by the position of its flags, and the fields that were not read yet.
    private long entry;
    private int flags;
    private long ms;
    private long seq;
    private int pairs;
    private int pairsLeft;
    private long at;
    private long nameAt;
    private long name;
    private long value;

    /// Begins before the first entry.
    StreamEntries openAll(long root) {
        limit(StreamId.MIN, StreamId.MAX);
        isBackward = false;
        if (begin(root)) {
            cursor.first(StreamRoot.chunks(root));
            enterAtCursor();
        }
        return this;
    }

    /// Begins before the first entry of a chunk that belongs to no stream.
    StreamEntries openChunk(long detached, long detachedMs, long detachedSeq) {
        limit(StreamId.MIN, StreamId.MAX);
        isBackward = false;
        hasTree = false;
        enter(detached, detachedMs, detachedSeq);
        return this;
    }

    /// Begins before the first entry from `from` on; ends after `to`.
    StreamEntries open(CountedTree tree, long root, StreamId from, StreamId to) {
        limit(from, to);
        isBackward = false;
        if (StreamId.compare(
                        fromMs, fromSeq, StreamRoot.ms(root, StreamRoot.LAST), StreamRoot.seq(root, StreamRoot.LAST))
                > 0) {
            chunk = 0; // the usual case for a reader that is up to date
        } else if (begin(root)) {
            long chunks = StreamRoot.chunks(root);
            if (!tree.atMost(chunks, from.ms(), from.seq(), cursor)) {
                cursor.first(chunks);
            }
            enterAtCursor();
        }
        return this;
    }

    /// Goes to the entry with this id, and returns whether it exists. The search continues from the current entry if
    /// that is an earlier one of the same chunk. The iteration must have been opened forward, on the same stream.
    boolean seek(CountedTree tree, long root, StreamId id) {
        if (chunk != 0 && entry != 0 && StreamId.compare(ms, seq, id.ms(), id.seq()) < 0 && isInChunk(tree, root, id)) {
            limit(id, id);
        } else {
            open(tree, root, id, id);
        }
        return next();
    }

    private boolean isInChunk(CountedTree tree, long root, StreamId id) {
        return !hasTree || (tree.atMost(StreamRoot.chunks(root), id.ms(), id.seq(), cursor) && cursor.item() == chunk);
    }

    /// Begins after the last entry up to `from`, and goes back to `to`.
    StreamEntries openBackward(CountedTree tree, long root, StreamId from, StreamId to) {
        limit(from, to);
        isBackward = true;
        if (begin(root)) {
            if (tree.atMost(StreamRoot.chunks(root), from.ms(), from.seq(), cursor)) {
                enterAtCursor();
            }
        }
        return this;
    }

    private void limit(StreamId from, StreamId to) {
        fromMs = from.ms();
        fromSeq = from.seq();
        toMs = to.ms();
        toSeq = to.seq();
    }

    /// Resets the iteration, and enters the stream's chunk if there is only one. Returns whether the chunks are in a
    /// tree.
    private boolean begin(long root) {
        entry = 0;
        chunk = 0;
        hasTree = StreamRoot.hasTree(root);
        if (StreamRoot.chunks(root) == StreamRoot.INLINE_CHUNK) {
            enter(StreamRoot.inlineChunk(root), StreamRoot.chunkMs(root), StreamRoot.chunkSeq(root));
        }
        return hasTree;
    }

    private void enterAtCursor() {
        enter(cursor.item(), cursor.first(), cursor.second());
    }

    private void enter(long entered, long enteredMs, long enteredSeq) {
        if (!isBackward && StreamId.compare(enteredMs, enteredSeq, toMs, toSeq) > 0) {
            chunk = 0;
            return;
        }
        chunk = entered;
        chunkMs = enteredMs;
        chunkSeq = enteredSeq;
        entry = 0;
        // A wide entry has its own chunk. A search for a later id need not walk over its fields.
        if (!isBackward
                && StreamId.compare(chunkMs, chunkSeq, fromMs, fromSeq) < 0
                && StreamChunk.live(chunk) + StreamChunk.deleted(chunk) == 1) {
            following = 0;
            return;
        }
        long count = StreamChunk.names(chunk);
        masterCount = (int) Listpack.number(count);
        masterNames = Listpack.next(count);
        long end = masterNames;
        for (int i = 0; i < masterCount; i++) {
            end = Listpack.next(end);
        }
        following = Listpack.next(end);
    }

    /// Continues to the next entry; false at the end.
    public boolean next() {
        while (isBackward ? retreat() : advance()) {
            if ((flags & StreamChunk.DELETED) != 0) {
                continue;
            }
            int order = isBackward ? -1 : 1;
            if (order * StreamId.compare(ms, seq, fromMs, fromSeq) < 0) {
                continue;
            }
            if (order * StreamId.compare(ms, seq, toMs, toSeq) > 0) {
                chunk = 0;
                return false;
            }
            return true;
        }
        return false;
    }

    private boolean advance() {
        if (chunk == 0) {
            return false;
        }
        if (entry != 0) {
            int left = isSame() ? pairsLeft : 2 * pairsLeft;
            for (int i = 0; i < left; i++) {
                at = Listpack.next(at);
            }
            following = Listpack.next(at);
        }
        while (following == 0) {
            if (chunk == 0 || !hasTree || !cursor.next()) {
                chunk = 0;
                return false;
            }
            enterAtCursor();
        }
        read(following);
        return true;
    }

    private boolean retreat() {
        while (chunk != 0) {
            long end = entry == 0 ? Listpack.last(chunk) : Listpack.previous(chunk, entry);
            long parts = Listpack.number(end);
            if (parts > 0) {
                for (long i = 0; i < parts; i++) {
                    end = Listpack.previous(chunk, end);
                }
                read(end);
                return true;
            }
            if (hasTree && cursor.previous()) {
                enterAtCursor();
            } else {
                chunk = 0;
            }
        }
        return false;
    }

    private void read(long begin) {
        entry = begin;
        flags = (int) Listpack.number(begin);
        at = Listpack.next(begin);
        ms = chunkMs + Listpack.number(at);
        at = Listpack.next(at);
        seq = chunkSeq + Listpack.number(at);
        at = Listpack.next(at);
        if (isSame()) {
            pairs = masterCount;
        } else {
            pairs = (int) Listpack.number(at);
            at = Listpack.next(at);
        }
        pairsLeft = pairs;
        nameAt = masterNames;
    }

    private boolean isSame() {
        return (flags & StreamChunk.SAME_FIELDS) != 0;
    }

    public long ms() {
        return ms;
    }

    public long seq() {
        return seq;
    }

    public StreamId id() {
        return new StreamId(ms, seq);
    }

    /// The entry's id as text.
    public Slice idText() {
        return idText.of(ms, seq);
    }

    /// Number of fields of the entry.
    public int fields() {
        return pairs;
    }

    /// Continues to the entry's next field; false after its last.
    public boolean nextField() {
        if (pairsLeft == 0) {
            return false;
        }
        pairsLeft--;
        if (isSame()) {
            name = nameAt;
            nameAt = Listpack.next(nameAt);
        } else {
            name = at;
            at = Listpack.next(at);
        }
        value = at;
        at = Listpack.next(at);
        return true;
    }

    public Slice field() {
        return names.of(name);
    }

    public Slice value() {
        return values.of(value);
    }

    /// The entry's names and values in alternation, by index. Fast only for ascending indexes.
    Slice word(int index) {
        if (index / 2 < pairs - pairsLeft - 1) {
            read(entry);
        }
        while (pairs - pairsLeft <= index / 2) {
            nextField();
        }
        return index % 2 == 0 ? field() : value();
    }

    /// The chunk that contains the entry.
    long chunk() {
        return chunk;
    }

    long chunkMs() {
        return chunkMs;
    }

    long chunkSeq() {
        return chunkSeq;
    }

    /// The listpack entry that holds the flags of the current stream entry.
    long entry() {
        return entry;
    }
}
