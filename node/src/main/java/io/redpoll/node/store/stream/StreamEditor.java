package io.redpoll.node.store.stream;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Slice;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// Reads and changes one stream at a time: entries of fields with values, in the order of their ids.
///
/// Entries are packed into chunks. A single chunk is stored in the key's record, after the [StreamRoot]; several are in
/// a tree. This class knows no keys: a subclass opens a stream, and provides its record and the running command.
///
/// Used by one thread, with the slot of the opened key locked. Arguments must not point into the store.
public abstract class StreamEditor {
    /// The size of an empty stream in its record.
    protected static final int EMPTY_STREAM_BYTES = StreamRoot.BYTES;

    /// The largest chunk, whatever the configured limits are. It leaves room for the other data in the key's record,
    /// and for counters that grow.
    private static final long CHUNK_BYTES_MAX = Listpack.BYTES_MAX - 1024L;

    /// The most names, values and numbers in a chunk of several entries, whatever is configured or loaded. A search for
    /// an id walks over them.
    private static final int CHUNK_ELEMENTS_MAX = 10_000;

    /// An entry that is too large for a chunk gets one of its own, which is never copied.
    private static final long ENTRY_BYTES_MAX = Slice.VALUE_BYTES_MAX - 1024;

    /// The maximum count of numbers that are stored for an entry besides its names and values: its flags and counters,
    /// plus the chunk's if it is the first entry.
    private static final int NUMBERS_PER_ENTRY_MAX = 12;

    /// A replay ends a chunk early only if the copies of an entry's names have about this size, so that chunks stay
    /// worth their overhead.
    private static final int REPEATED_NAMES_BYTES_MIN = 1024;

    private static final int FIELDS_SKIPPED_PER_STEP = 10;
    private static final int FIELDS_WRITTEN_PER_STEP = 2;
    private static final int BYTES_WRITTEN_PER_STEP = 200;

    private final SlabCache cache;
    private final CountedTree tree;
    private final TreeCursor cursor = new TreeCursor();
    private final StreamContent content = new StreamContent();
    private final StreamEntries entries = new StreamEntries();
    private final StreamEntries scratchEntries = new StreamEntries();
    private final StreamGroups groups;
    private final ProducerIds producerIds;
    private final StreamIdText idText = new StreamIdText();

    // The current chunk. Its id determines its place in the tree.
    private long chunk;
    private long chunkBaseIdMs;
    private long chunkBaseIdSeq;

    @SuppressWarnings("this-escape") // groups and producerIds only store the reference
    protected StreamEditor(SlabCache cache) {
        this.cache = cache;
        this.tree = new CountedTree(cache, 16);
        this.groups = new StreamGroups(this, cache, tree);
        this.producerIds = new ProducerIds(this, cache, tree);
    }

    /// Whether the opened stream exists.
    public abstract boolean exists();

    /// The limits for the size of chunks.
    public abstract EncodingConfig chunkLimits();

    /// The time of the command, or the current time during replay. Used for the times at which consumers were last
    /// seen.
    public abstract long nowMs();

    /// Whether the command has run before: on a master, or before a restart.
    protected abstract boolean isReplaying();

    /// The address of the opened stream in its record.
    protected abstract long root();

    /// Changes the size of the stream in its record, and keeps its bytes as far as they fit. The root may move.
    protected abstract void resizeValue(long bytes);

    /// Called for each change of the opened stream.
    protected abstract void countChange();

    /// Writes an empty stream into a new record of [#EMPTY_STREAM_BYTES].
    protected final void writeEmptyStream() {
        StreamRoot.initEmpty(root());
        countChange();
    }

    /// A view of the stream, which must exist. It is valid until the stream changes, and all calls return the same
    /// object.
    public StreamContent content() {
        return content.open(root());
    }

    /// Changes the consumer groups of the stream.
    public StreamGroups groups() {
        return groups;
    }

    /// Finds and changes the ids of idempotent producers.
    public ProducerIds producerIds() {
        return producerIds;
    }

    /// The entries from one id up to another, both inclusive. The stream must exist. All calls return the same object.
    public StreamEntries entries(StreamId from, StreamId to) {
        return entries.open(tree, root(), from, to);
    }

    /// The entries from one id down to another, both inclusive.
    public StreamEntries entriesBackward(StreamId from, StreamId to) {
        return entries.openBackward(tree, root(), from, to);
    }

    /// The id of the last entry; 0-0 if there is none.
    public StreamId lastEntryId() {
        return scratchEntries
                        .openBackward(tree, root(), StreamId.MAX, StreamId.MIN)
                        .next()
                ? scratchEntries.id()
                : StreamId.MIN;
    }

    /// An id as text, valid until the next call.
    public Slice idText(StreamId id) {
        return idText.of(id.ms(), id.seq());
    }

    /// Whether there is an entry with that id.
    public boolean hasEntry(StreamId id) {
        return scratchEntries.open(tree, root(), id, id).next();
    }

    /// Like [#hasEntry(StreamId)], which must have been called first; no entry may have been searched or changed
    /// since. Faster for ascending ids.
    public boolean hasEntryAfterLookup(StreamId id) {
        return scratchEntries.seek(tree, root(), id);
    }

    /// The most work, in units of 100 ns, that wide entries add to the search for an id. A search walks over all
    /// their fields. The stream must exist.
    public long lookupSteps() {
        return StreamRoot.widestEntryFields(root()) / FIELDS_SKIPPED_PER_STEP;
    }

    /// Like [#lookupSteps()], for finding an entry and writing it to a reply.
    public long replySteps() {
        return (long) StreamRoot.widestEntryFields(root()) / FIELDS_WRITTEN_PER_STEP
                + StreamRoot.largestEntryBytes(root()) / BYTES_WRITTEN_PER_STEP;
    }

    /// Whether an entry with these names and values is small enough for a chunk.
    ///
    /// @param words as for [#append]
    public static boolean isEntrySizeAllowed(IntFunction<Slice> words, int from, int pairs) {
        return entryBytesMax(textBytes(words, from, pairs), pairs) <= ENTRY_BYTES_MAX;
    }

    private static long textBytes(IntFunction<Slice> words, int from, int pairs) {
        long bytes = 0;
        for (int i = 0; i < 2 * pairs; i++) {
            bytes += words.apply(from + i).length();
        }
        return bytes;
    }

    /// An upper limit for the size of an entry.
    private static long entryBytesMax(long textBytes, int pairs) {
        return textBytes + Listpack.ENTRY_OVERHEAD_MAX * (2L * pairs + NUMBERS_PER_ENTRY_MAX);
    }

    /// Adds an entry at the end of the current stream, which must exist. The stream's last id must be smaller than
    /// `id`, and the entry must be [storable][#isEntrySizeAllowed].
    ///
    /// @param words returns the field names and values in alternation, starting at index `from`
    public void append(StreamId id, IntFunction<Slice> words, int from, int pairs) {
        long textBytes = textBytes(words, from, pairs);
        if (!goToLastChunk() || isChunkFull(textBytes, pairs) || (isReplaying() && needsOwnChunk(words, from, pairs))) {
            addChunk(id, words, from, pairs);
        } else {
            appendToChunk(id, words, from, pairs);
        }
        recordAddedEntry(id, textBytes, pairs);
    }

    /// Like [#append], for an entry from a file. The stream keeps the chunks of that file, whatever limits are
    /// configured. With other chunks, long field names that the entries share could be stored many times as often.
    ///
    /// @param sharedNames null unless the entry is the first of its chunk
    public void loadEntry(StreamId id, IntFunction<Slice> words, int pairs, @Nullable SharedNames sharedNames) {
        long textBytes = textBytes(words, 0, pairs);
        if (sharedNames != null) {
            long bytes = StreamChunk.emptyChunkBytes(sharedNames.namesAtEvenIndexes(), 0, sharedNames.count());
            if (!fitsInChunk(
                    bytes, StreamChunk.NUMBERS_IN_MASTER_ENTRY + (long) sharedNames.count(), textBytes, pairs)) {
                addChunk(id, words, 0, pairs);
                recordAddedEntry(id, textBytes, pairs);
                return;
            }
            StreamChunk.createEmpty(allocateChunk(id, bytes), sharedNames.namesAtEvenIndexes(), 0, sharedNames.count());
            StreamRoot.updateLargestEntrySize(root(), sharedNames.count(), 0);
        }
        if (goToLastChunk() && fitsInChunk(textBytes, pairs)) {
            appendToChunk(id, words, 0, pairs);
        } else {
            addChunk(id, words, 0, pairs);
        }
        recordAddedEntry(id, textBytes, pairs);
    }

    private void recordAddedEntry(StreamId id, long textBytes, int pairs) {
        countChange();
        long root = root();
        if (StreamRoot.length(root) == 0) {
            StreamRoot.setId(root, StreamRoot.FIRST_ID_OFFSET, id.ms(), id.seq());
        }
        StreamRoot.setLength(root, StreamRoot.length(root) + 1);
        StreamRoot.updateLargestEntrySize(root, pairs, textBytes);
        StreamRoot.setEntriesAdded(root, incrementSaturating(StreamRoot.entriesAdded(root)));
        StreamRoot.setId(root, StreamRoot.LAST_ID_OFFSET, id.ms(), id.seq());
    }

    /// Adds one to a counter that a client may have set to its maximum. XSETID cannot replay a negative one.
    static long incrementSaturating(long counter) {
        return counter == Long.MAX_VALUE ? counter : counter + 1;
    }

    private boolean isChunkFull(long textBytes, int pairs) {
        EncodingConfig limits = chunkLimits();
        long bytesMax = limits.streamNodeBytesMax();
        long entriesMax = limits.streamNodeEntriesMax();
        return (bytesMax > 0 && Listpack.bytes(chunk) + Math.max(textBytes, pairs) >= bytesMax)
                || !fitsInChunk(textBytes, pairs)
                || (entriesMax > 0 && StreamChunk.liveCount(chunk) + StreamChunk.deletedCount(chunk) >= entriesMax);
    }

    /// Whether an entry consists mostly of names that the chunk does not share, and a new chunk for them is worth it.
    ///
    /// A replay can begin its chunks at other entries than the original stream did. It would then store long names
    /// in each entry, although the original shared them. Like the rule for ski rental (Karlin et al., "Competitive
    /// snoopy caching"), two conditions keep the size within a small factor of that with any other chunks:
    ///
    /// - The new names have taken about [#REPEATED_NAMES_BYTES_MIN], so short ones cannot keep out long ones.
    /// - The entries take twice as much as the shared names, which a later chunk may have to store again.
    private boolean needsOwnChunk(IntFunction<Slice> words, int from, int pairs) {
        if (StreamChunk.hasSameFields(chunk, words, from, pairs)) {
            return false;
        }
        long ownBytes = StreamChunk.ownFieldsEntryBytes(0, 0, words, from, pairs);
        long namesBytes = ownBytes - StreamChunk.sameFieldsEntryBytes(0, 0, words, from, pairs);
        if (2 * namesBytes <= ownBytes) {
            return false;
        }
        long repeats = (REPEATED_NAMES_BYTES_MIN + namesBytes / 2) / namesBytes;
        // An element takes at least two bytes, so the entries in longer gaps outweigh the names.
        return StreamChunk.lastEntriesRepeatFieldNames(chunk, repeats, ownBytes / 2, words, from, pairs)
                && Listpack.bytes(chunk) + namesBytes >= 3 * StreamChunk.sharedNamesBytes(chunk);
    }

    private boolean fitsInChunk(long textBytes, int pairs) {
        return fitsInChunk(Listpack.bytes(chunk), Listpack.count(chunk), textBytes, pairs);
    }

    /// Whether an entry fits into a chunk of this size.
    private static boolean fitsInChunk(long chunkBytes, long chunkElements, long textBytes, int pairs) {
        return chunkBytes + entryBytesMax(textBytes, pairs) <= CHUNK_BYTES_MAX
                && chunkElements + 2L * pairs + NUMBERS_PER_ENTRY_MAX <= CHUNK_ELEMENTS_MAX;
    }

    private void addChunk(StreamId id, IntFunction<Slice> words, int from, int pairs) {
        chunk = allocateChunk(id, StreamChunk.newChunkBytes(words, from, pairs));
        chunkBaseIdMs = id.ms();
        chunkBaseIdSeq = id.seq();
        StreamChunk.create(chunk, words, from, pairs);
    }

    /// Returns the address of a new chunk, which the caller must write.
    private long allocateChunk(StreamId id, long bytes) {
        if (StreamRoot.chunkTreeOrMarker(root()) == StreamRoot.NO_CHUNK && bytes <= CHUNK_BYTES_MAX) {
            resizeValue(StreamRoot.BYTES + bytes);
            StreamRoot.setInlineChunkId(root(), id.ms(), id.seq());
            StreamRoot.setChunkTreeOrMarker(root(), StreamRoot.INLINE_CHUNK);
            return StreamRoot.inlineChunk(root());
        }
        if (StreamRoot.chunkTreeOrMarker(root()) == StreamRoot.INLINE_CHUNK) {
            moveInlineChunkToTree();
        }
        long added = cache.allocate(bytes);
        StreamRoot.setChunkTreeOrMarker(
                root(), tree.insert(StreamRoot.chunkTreeOrMarker(root()), id.ms(), id.seq(), added));
        return added;
    }

    /// Moves the chunk in the key's record to a block of its own.
    private void moveInlineChunkToTree() {
        long inline = StreamRoot.inlineChunk(root());
        long block = StreamMemory.copyBlock(cache, inline, StreamChunk.blockBytes(inline));
        StreamRoot.setChunkTreeOrMarker(
                root(), tree.insert(0, StreamRoot.inlineChunkIdMs(root()), StreamRoot.inlineChunkIdSeq(root()), block));
        resizeValue(StreamRoot.BYTES);
    }

    private void appendToChunk(StreamId id, IntFunction<Slice> words, int from, int pairs) {
        long ms = id.ms() - chunkBaseIdMs;
        long seq = id.seq() - chunkBaseIdSeq;
        boolean isSame = StreamChunk.hasSameFields(chunk, words, from, pairs);
        long live = StreamChunk.liveCount(chunk) + 1;
        long deleted = StreamChunk.deletedCount(chunk);
        long entryBytes = isSame
                ? StreamChunk.sameFieldsEntryBytes(ms, seq, words, from, pairs)
                : StreamChunk.ownFieldsEntryBytes(ms, seq, words, from, pairs);
        resizeChunk(StreamChunk.blockBytes(chunk, live + deleted) + entryBytes);
        StreamChunk.setCounts(chunk, live, deleted);
        if (isSame) {
            StreamChunk.appendWithSameFields(chunk, ms, seq, words, from, pairs);
        } else {
            StreamChunk.appendWithOwnFields(chunk, ms, seq, words, from, pairs);
        }
    }

    /// Goes to the last chunk; returns whether there is one.
    private boolean goToLastChunk() {
        return StreamRoot.hasChunkTree(root())
                ? goToChunkAtCursor(tree.seekLast(StreamRoot.chunkTreeOrMarker(root()), cursor))
                : goToInlineChunk();
    }

    private boolean goToFirstChunk() {
        return StreamRoot.hasChunkTree(root())
                ? goToChunkAtCursor(cursor.seekFirst(StreamRoot.chunkTreeOrMarker(root())))
                : goToInlineChunk();
    }

    private boolean goToChunkAtCursor(boolean found) {
        if (found) {
            chunk = cursor.item();
            chunkBaseIdMs = cursor.keyHigh();
            chunkBaseIdSeq = cursor.keyLow();
        }
        return found;
    }

    private boolean goToInlineChunk() {
        if (StreamRoot.chunkTreeOrMarker(root()) == StreamRoot.NO_CHUNK) {
            return false;
        }
        chunk = StreamRoot.inlineChunk(root());
        chunkBaseIdMs = StreamRoot.inlineChunkIdMs(root());
        chunkBaseIdSeq = StreamRoot.inlineChunkIdSeq(root());
        return true;
    }

    /// Changes the size of the chunk's block and keeps its content, as far as it fits.
    private void resizeChunk(long bytes) {
        if (!StreamRoot.hasChunkTree(root())) {
            resizeValue(StreamRoot.BYTES + bytes);
            chunk = StreamRoot.inlineChunk(root());
            return;
        }
        long resized = StreamMemory.resizeBlock(cache, chunk, StreamChunk.blockBytes(chunk), bytes);
        if (resized != chunk) {
            tree.replaceItem(StreamRoot.chunkTreeOrMarker(root()), chunkBaseIdMs, chunkBaseIdSeq, chunk, resized);
            chunk = resized;
        }
    }

    /// Called after entries of the chunk were marked as deleted: removes the chunk if all of its entries are.
    private void onEntriesMarkedDeleted(long count) {
        StreamRoot.setLength(root(), StreamRoot.length(root()) - count);
        long live = StreamChunk.liveCount(chunk) - count;
        if (live == 0) {
            removeChunk();
            return;
        }
        StreamChunk.setCounts(chunk, live, StreamChunk.deletedCount(chunk) + count);
        if (isReplaying() && 4 * StreamChunk.unusedBytes(chunk) >= Listpack.bytes(chunk)) {
            rebuildChunk();
        }
    }

    /// A replay can divide the entries into other chunks than the original stream had. A deleted entry that was freed
    /// there with its chunk must not stay here. Other streams keep their deleted entries, so that approximate
    /// trimming removes the same entries as in Redis.
    ///
    /// The remaining entries are added anew. [#needsOwnChunk] may have let them store their names for the sake of
    /// shared names that are now unused, and that may take only a third of the chunk.
    private void rebuildChunk() {
        long bytes = StreamChunk.blockBytes(chunk);
        long copy = StreamMemory.copyBlock(cache, chunk, bytes);
        var remaining = scratchEntries.openDetachedChunk(copy, chunkBaseIdMs, chunkBaseIdSeq);
        IntFunction<Slice> words = remaining::nameOrValueAt;
        var last = lastIdOfChunk();
        removeChunk();
        for (boolean isFirst = true; remaining.next(); isFirst = false) {
            int pairs = remaining.fieldCount();
            if (isFirst || !fitsInChunk(textBytes(words, 0, pairs), pairs) || needsOwnChunk(words, 0, pairs)) {
                addChunk(remaining.id(), words, 0, pairs);
            } else {
                appendToChunk(remaining.id(), words, 0, pairs);
            }
        }
        appendPlaceholders(StreamChunk.placeholderCount(copy), last);
        cache.free(copy, bytes);
    }

    private void appendPlaceholders(long count, StreamId id) {
        long ms = id.ms() - chunkBaseIdMs;
        long seq = id.seq() - chunkBaseIdSeq;
        long live = StreamChunk.liveCount(chunk);
        resizeChunk(StreamChunk.blockBytes(chunk, live + count) + count * StreamChunk.placeholderBytes(ms, seq));
        StreamChunk.setCounts(chunk, live, count);
        for (int i = 0; i < count; i++) {
            StreamChunk.appendPlaceholder(chunk, ms, seq);
        }
    }

    private void removeChunk() {
        if (StreamRoot.hasChunkTree(root())) {
            cache.free(chunk, StreamChunk.blockBytes(chunk));
            StreamRoot.setChunkTreeOrMarker(
                    root(),
                    tree.remove(
                            StreamRoot.chunkTreeOrMarker(root()), chunkBaseIdMs, chunkBaseIdSeq, CountedTree.NO_ITEM));
        } else {
            StreamRoot.setChunkTreeOrMarker(root(), StreamRoot.NO_CHUNK);
            resizeValue(StreamRoot.BYTES);
        }
    }

    /// Deletes an entry of the current stream, which must exist; returns whether there was such an entry.
    public boolean deleteEntry(StreamId id) {
        if (!scratchEntries.open(tree, root(), id, id).next()) {
            return false;
        }
        countChange();
        chunk = scratchEntries.chunk();
        chunkBaseIdMs = scratchEntries.chunkBaseIdMs();
        chunkBaseIdSeq = scratchEntries.chunkBaseIdSeq();
        StreamChunk.markDeleted(chunk, scratchEntries.entryAddress());
        onEntriesMarkedDeleted(1);
        if (id.isAfter(StreamRoot.id(root(), StreamRoot.MAX_DELETED_ID_OFFSET))) {
            StreamRoot.setId(root(), StreamRoot.MAX_DELETED_ID_OFFSET, id.ms(), id.seq());
        }
        if (id.equals(StreamRoot.id(root(), StreamRoot.FIRST_ID_OFFSET))) {
            updateFirstId();
        }
        return true;
    }

    private void updateFirstId() {
        boolean hasEntry = scratchEntries.openAll(root()).next();
        StreamRoot.setId(
                root(),
                StreamRoot.FIRST_ID_OFFSET,
                hasEntry ? scratchEntries.idMs() : 0,
                hasEntry ? scratchEntries.idSeq() : 0);
    }

    /// Trims the current stream, if it exists; returns how many entries were removed.
    public long trim(StreamTrim trim) {
        if (!exists()) {
            return 0;
        }
        long removed = trim.pendingEntryPolicy() == StreamTrim.References.ACKNOWLEDGED
                ? trimAcknowledged(trim)
                : trimChunks(trim);
        if (removed > 0) {
            countChange();
            updateFirstId();
        }
        return removed;
    }

    private long trimChunks(StreamTrim trim) {
        long removed = 0;
        boolean removesReferences = trim.pendingEntryPolicy() == StreamTrim.References.DELETE;
        while (isTooLong(trim, 0) && goToFirstChunk()) {
            long live = StreamChunk.liveCount(chunk);
            if (trim.limit() > 0 && removed + live > trim.limit()) {
                return removed;
            }
            if (!isWholeChunkTrimmed(trim, live)) {
                long trimmed = trim.isApproximate() ? 0 : trimInChunk(trim, removesReferences);
                removed += trimmed;
                if (trimmed < live) {
                    return removed;
                }
                continue; // after XSETID, a deleted entry can have a greater id than those of the next chunk
            }
            if (removesReferences) {
                removeReferencesToChunk();
            }
            removeChunk();
            StreamRoot.setLength(root(), StreamRoot.length(root()) - live);
            removed += live;
        }
        return removed;
    }

    /// Whether the stream is still too long after this many entries were marked as deleted.
    private boolean isTooLong(StreamTrim trim, long markedDeletedCount) {
        return trim.isByMinId() || StreamRoot.length(root()) - markedDeletedCount > trim.maxLength();
    }

    /// Whether all entries of the chunk must be removed.
    private boolean isWholeChunkTrimmed(StreamTrim trim, long live) {
        if (!trim.isByMinId()) {
            return StreamRoot.length(root()) - live >= trim.maxLength();
        }
        return lastIdOfChunk().isBefore(trim.minId());
    }

    /// The id of the chunk's last entry, which may be deleted.
    private StreamId lastIdOfChunk() {
        long ms = Listpack.next(StreamChunk.lastEntry(chunk));
        return new StreamId(chunkBaseIdMs + Listpack.number(ms), chunkBaseIdSeq + Listpack.number(Listpack.next(ms)));
    }

    private long trimInChunk(StreamTrim trim, boolean removesReferences) {
        long first = chunk;
        long flagged = 0;
        scratchEntries.openAll(root());
        while (scratchEntries.next() && scratchEntries.chunk() == first && shouldTrimEntry(trim, flagged)) {
            StreamChunk.markDeleted(first, scratchEntries.entryAddress());
            if (removesReferences) {
                groups.acknowledgeInAllGroups(scratchEntries.idMs(), scratchEntries.idSeq());
            }
            flagged++;
        }
        if (flagged > 0) {
            onEntriesMarkedDeleted(flagged);
        }
        return flagged;
    }

    private boolean shouldTrimEntry(StreamTrim trim, long markedDeletedCount) {
        return trim.isByMinId() ? scratchEntries.id().isBefore(trim.minId()) : isTooLong(trim, markedDeletedCount);
    }

    private void removeReferencesToChunk() {
        long first = chunk;
        scratchEntries.openAll(root());
        while (scratchEntries.next() && scratchEntries.chunk() == first) {
            groups.acknowledgeInAllGroups(scratchEntries.idMs(), scratchEntries.idSeq());
        }
    }

    /// Checks one entry after the other, and skips those that a group has not received or acknowledged yet.
    private long trimAcknowledged(StreamTrim trim) {
        var deletedBefore = StreamRoot.id(root(), StreamRoot.MAX_DELETED_ID_OFFSET);
        long removed = 0;
        long surplus = StreamRoot.length(root()) - trim.maxLength();
        var from = StreamId.MIN;
        while ((trim.isByMinId() || surplus > 0)
                && (trim.limit() == 0 || removed < trim.limit())
                && scratchEntries.open(tree, root(), from, StreamId.MAX).next()) {
            var id = scratchEntries.id();
            if (trim.isByMinId() && !id.isBefore(trim.minId())) {
                break;
            }
            if (!groups.isNeededByAnyGroup(id)) {
                deleteEntry(id);
                removed++;
                surplus--;
            }
            if (id.equals(StreamId.MAX)) {
                break;
            }
            from = id.next();
        }
        StreamRoot.setId(root(), StreamRoot.MAX_DELETED_ID_OFFSET, deletedBefore.ms(), deletedBefore.seq());
        return removed;
    }

    /// Sets the metadata of the current stream.
    ///
    /// @param maxDeletedId lowered to `lastId` if it is greater, because XSETID could not restore that
    public void setMetadata(StreamId lastId, long entriesAdded, StreamId maxDeletedId) {
        countChange();
        StreamRoot.setId(root(), StreamRoot.LAST_ID_OFFSET, lastId.ms(), lastId.seq());
        StreamRoot.setEntriesAdded(
                root(), Math.max(entriesAdded, StreamRoot.length(root()))); // RESTORE may pass any number
        var lower = maxDeletedId.isAfter(lastId) ? lastId : maxDeletedId;
        StreamRoot.setId(root(), StreamRoot.MAX_DELETED_ID_OFFSET, lower.ms(), lower.seq());
        groups.clampAllEntriesRead();
    }
}
