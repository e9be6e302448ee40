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

    private StreamId lastTrimmedId = StreamId.MIN;

    // The current chunk. Its id determines its place in the tree.
    private long currentChunkAddress;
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
    public abstract EncodingConfig encodingLimits();

    /// The time of the command, or the current time during replay. Used for the times at which consumers were last
    /// seen.
    public abstract long nowMs();

    /// Whether the command has run before: on a master, or before a restart.
    protected abstract boolean isReplaying();

    /// The address of the opened stream in its record.
    protected abstract long rootAddress();

    /// Changes the size of the stream in its record, and keeps its bytes as far as they fit. The root may move.
    protected abstract void resizeValue(long bytes);

    /// Called for each change of the opened stream.
    protected abstract void countChange();

    /// Writes an empty stream into a new record of [#EMPTY_STREAM_BYTES].
    protected final void writeEmptyStream() {
        StreamRoot.initEmpty(rootAddress());
        countChange();
    }

    /// A view of the stream, which must exist. It is valid until the stream changes, and all calls return the same
    /// object.
    public StreamContent content() {
        return content.open(rootAddress());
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
        return entries.open(tree, rootAddress(), from, to);
    }

    /// The entries from one id down to another, both inclusive.
    public StreamEntries entriesBackward(StreamId from, StreamId to) {
        return entries.openBackward(tree, rootAddress(), from, to);
    }

    /// The id of the last entry; 0-0 if there is none.
    public StreamId lastEntryId() {
        return scratchEntries
                        .openBackward(tree, rootAddress(), StreamId.MAX, StreamId.MIN)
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
        return scratchEntries.open(tree, rootAddress(), id, id).next();
    }

    /// Like [#hasEntry(StreamId)], which must have been called first; no entry may have been searched or changed
    /// since. Faster for ascending ids.
    public boolean seekToEntry(StreamId id) {
        return scratchEntries.seek(tree, rootAddress(), id);
    }

    /// The most work, in units of 100 ns, that wide entries add to the search for an id. A search walks over all
    /// their fields. The stream must exist.
    public long workStepsPerLookup() {
        return StreamRoot.widestEntryFieldCount(rootAddress()) / FIELDS_SKIPPED_PER_STEP;
    }

    /// Like [#workStepsPerLookup()], for finding an entry and writing it to a reply.
    public long workStepsPerEntryReply() {
        return (long) StreamRoot.widestEntryFieldCount(rootAddress()) / FIELDS_WRITTEN_PER_STEP
                + StreamRoot.largestEntryBytes(rootAddress()) / BYTES_WRITTEN_PER_STEP;
    }

    /// Whether an entry with these names and values is small enough for a chunk.
    ///
    /// @param fieldsAndValues as for [#append]
    public static boolean isEntrySizeAllowed(IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        return entryBytesMax(textBytes(fieldsAndValues, firstFieldIndex, fieldCount), fieldCount) <= ENTRY_BYTES_MAX;
    }

    private static long textBytes(IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        long bytes = 0;
        for (int i = 0; i < 2 * fieldCount; i++) {
            bytes += fieldsAndValues.apply(firstFieldIndex + i).length();
        }
        return bytes;
    }

    /// An upper limit for the size of an entry.
    private static long entryBytesMax(long textBytes, int fieldCount) {
        return textBytes + Listpack.ENTRY_OVERHEAD_MAX * (2L * fieldCount + NUMBERS_PER_ENTRY_MAX);
    }

    /// Adds an entry at the end of the current stream, which must exist. The stream's last id must be smaller than
    /// `id`, and the entry must be [storable][#isEntrySizeAllowed].
    ///
    /// @param fieldsAndValues returns the field names and values in alternation, starting at index
    ///     `firstFieldIndex`
    public void append(StreamId id, IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        long textBytes = textBytes(fieldsAndValues, firstFieldIndex, fieldCount);
        if (!goToLastChunk()
                || isChunkFull(textBytes, fieldCount)
                || (isReplaying() && needsOwnChunk(fieldsAndValues, firstFieldIndex, fieldCount))) {
            addChunk(id, fieldsAndValues, firstFieldIndex, fieldCount);
        } else {
            appendToChunk(id, fieldsAndValues, firstFieldIndex, fieldCount);
        }
        recordAddedEntry(id, textBytes, fieldCount);
    }

    /// Like [#append], for an entry from a file. The stream keeps the chunks of that file, whatever limits are
    /// configured. With other chunks, long field names that the entries share could be stored many times as often.
    ///
    /// @param sharedNames null unless the entry is the first of its chunk
    public void loadEntry(
            StreamId id, IntFunction<Slice> fieldsAndValues, int fieldCount, @Nullable SharedNames sharedNames) {
        long textBytes = textBytes(fieldsAndValues, 0, fieldCount);
        if (sharedNames != null) {
            long bytes = StreamChunk.emptyChunkBytes(sharedNames.namesAtEvenIndexes(), 0, sharedNames.count());
            if (!fitsInChunk(
                    bytes, StreamChunk.NUMBERS_IN_MASTER_ENTRY + (long) sharedNames.count(), textBytes, fieldCount)) {
                addChunk(id, fieldsAndValues, 0, fieldCount);
                recordAddedEntry(id, textBytes, fieldCount);
                return;
            }
            StreamChunk.createEmpty(allocateChunk(id, bytes), sharedNames.namesAtEvenIndexes(), 0, sharedNames.count());
            StreamRoot.updateLargestEntrySize(rootAddress(), sharedNames.count(), 0);
        }
        if (goToLastChunk() && fitsInChunk(textBytes, fieldCount)) {
            appendToChunk(id, fieldsAndValues, 0, fieldCount);
        } else {
            addChunk(id, fieldsAndValues, 0, fieldCount);
        }
        recordAddedEntry(id, textBytes, fieldCount);
    }

    private void recordAddedEntry(StreamId id, long textBytes, int fieldCount) {
        countChange();
        long root = rootAddress();
        if (StreamRoot.length(root) == 0) {
            StreamRoot.setId(root, StreamRoot.FIRST_ID_OFFSET, id.ms(), id.seq());
        }
        StreamRoot.setLength(root, StreamRoot.length(root) + 1);
        StreamRoot.updateLargestEntrySize(root, fieldCount, textBytes);
        StreamRoot.setEntriesAdded(root, incrementSaturating(StreamRoot.entriesAdded(root)));
        StreamRoot.setId(root, StreamRoot.LAST_ID_OFFSET, id.ms(), id.seq());
    }

    /// Adds one to a counter that a client may have set to its maximum. XSETID cannot replay a negative one.
    static long incrementSaturating(long counter) {
        return counter == Long.MAX_VALUE ? counter : counter + 1;
    }

    private boolean isChunkFull(long textBytes, int fieldCount) {
        EncodingConfig limits = encodingLimits();
        long bytesMax = limits.streamNodeBytesMax();
        long entriesMax = limits.streamNodeEntriesMax();
        return (bytesMax > 0 && Listpack.bytes(currentChunkAddress) + Math.max(textBytes, fieldCount) >= bytesMax)
                || !fitsInChunk(textBytes, fieldCount)
                || (entriesMax > 0
                        && StreamChunk.liveCount(currentChunkAddress) + StreamChunk.deletedCount(currentChunkAddress)
                                >= entriesMax);
    }

    /// Whether an entry consists mostly of names that the chunk does not share, and a new chunk for them is worth it.
    ///
    /// A replay can begin its chunks at other entries than the original stream did. It would then store long names
    /// in each entry, although the original shared them. Like the rule for ski rental (Karlin et al., "Competitive
    /// snoopy caching"), two conditions keep the size within a small factor of that with any other chunks:
    ///
    /// - The new names have taken about [#REPEATED_NAMES_BYTES_MIN], so short ones cannot keep out long ones.
    /// - The entries take twice as much as the shared names, which a later chunk may have to store again.
    private boolean needsOwnChunk(IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        if (StreamChunk.hasSameFields(currentChunkAddress, fieldsAndValues, firstFieldIndex, fieldCount)) {
            return false;
        }
        long ownBytes = StreamChunk.ownFieldsEntryBytes(0, 0, fieldsAndValues, firstFieldIndex, fieldCount);
        long namesBytes =
                ownBytes - StreamChunk.sameFieldsEntryBytes(0, 0, fieldsAndValues, firstFieldIndex, fieldCount);
        if (2 * namesBytes <= ownBytes) {
            return false;
        }
        long repeatsRequired = (REPEATED_NAMES_BYTES_MIN + namesBytes / 2) / namesBytes;
        // An element takes at least two bytes, so the entries in longer gaps outweigh the names.
        return StreamChunk.lastEntriesRepeatFieldNames(
                        currentChunkAddress,
                        repeatsRequired,
                        ownBytes / 2,
                        fieldsAndValues,
                        firstFieldIndex,
                        fieldCount)
                && Listpack.bytes(currentChunkAddress) + namesBytes
                        >= 3 * StreamChunk.sharedNamesBytes(currentChunkAddress);
    }

    private boolean fitsInChunk(long textBytes, int fieldCount) {
        return fitsInChunk(
                Listpack.bytes(currentChunkAddress), Listpack.count(currentChunkAddress), textBytes, fieldCount);
    }

    /// Whether an entry fits into a chunk of this size.
    private static boolean fitsInChunk(long chunkBytes, long chunkElements, long textBytes, int fieldCount) {
        return chunkBytes + entryBytesMax(textBytes, fieldCount) <= CHUNK_BYTES_MAX
                && chunkElements + 2L * fieldCount + NUMBERS_PER_ENTRY_MAX <= CHUNK_ELEMENTS_MAX;
    }

    private void addChunk(StreamId id, IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        currentChunkAddress =
                allocateChunk(id, StreamChunk.newChunkBytes(fieldsAndValues, firstFieldIndex, fieldCount));
        chunkBaseIdMs = id.ms();
        chunkBaseIdSeq = id.seq();
        StreamChunk.create(currentChunkAddress, fieldsAndValues, firstFieldIndex, fieldCount);
    }

    /// Returns the address of a new chunk, which the caller must write.
    private long allocateChunk(StreamId id, long bytes) {
        if (StreamRoot.chunkTreeOrMarker(rootAddress()) == StreamRoot.NO_CHUNK && bytes <= CHUNK_BYTES_MAX) {
            resizeValue(StreamRoot.BYTES + bytes);
            StreamRoot.setInlineChunkId(rootAddress(), id.ms(), id.seq());
            StreamRoot.setChunkTreeOrMarker(rootAddress(), StreamRoot.INLINE_CHUNK);
            return StreamRoot.inlineChunkAddress(rootAddress());
        }
        if (StreamRoot.chunkTreeOrMarker(rootAddress()) == StreamRoot.INLINE_CHUNK) {
            moveInlineChunkToTree();
        }
        long chunkAddress = cache.allocate(bytes);
        StreamRoot.setChunkTreeOrMarker(
                rootAddress(),
                tree.insert(StreamRoot.chunkTreeOrMarker(rootAddress()), id.ms(), id.seq(), chunkAddress));
        return chunkAddress;
    }

    /// Moves the chunk in the key's record to a block of its own.
    private void moveInlineChunkToTree() {
        long inlineChunkAddress = StreamRoot.inlineChunkAddress(rootAddress());
        long block = StreamMemory.copyBlock(cache, inlineChunkAddress, StreamChunk.blockBytes(inlineChunkAddress));
        StreamRoot.setChunkTreeOrMarker(
                rootAddress(),
                tree.insert(
                        0,
                        StreamRoot.inlineChunkIdMs(rootAddress()),
                        StreamRoot.inlineChunkIdSeq(rootAddress()),
                        block));
        resizeValue(StreamRoot.BYTES);
    }

    private void appendToChunk(StreamId id, IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        long msDelta = id.ms() - chunkBaseIdMs;
        long seqDelta = id.seq() - chunkBaseIdSeq;
        boolean hasSameFields =
                StreamChunk.hasSameFields(currentChunkAddress, fieldsAndValues, firstFieldIndex, fieldCount);
        long liveCount = StreamChunk.liveCount(currentChunkAddress) + 1;
        long deletedCount = StreamChunk.deletedCount(currentChunkAddress);
        long entryBytes = hasSameFields
                ? StreamChunk.sameFieldsEntryBytes(msDelta, seqDelta, fieldsAndValues, firstFieldIndex, fieldCount)
                : StreamChunk.ownFieldsEntryBytes(msDelta, seqDelta, fieldsAndValues, firstFieldIndex, fieldCount);
        resizeChunk(StreamChunk.blockBytes(currentChunkAddress, liveCount + deletedCount) + entryBytes);
        StreamChunk.setCounts(currentChunkAddress, liveCount, deletedCount);
        if (hasSameFields) {
            StreamChunk.appendWithSameFields(
                    currentChunkAddress, msDelta, seqDelta, fieldsAndValues, firstFieldIndex, fieldCount);
        } else {
            StreamChunk.appendWithOwnFields(
                    currentChunkAddress, msDelta, seqDelta, fieldsAndValues, firstFieldIndex, fieldCount);
        }
    }

    /// Goes to the last chunk; returns whether there is one.
    private boolean goToLastChunk() {
        return StreamRoot.hasChunkTree(rootAddress())
                ? goToChunkAtCursor(tree.seekLast(StreamRoot.chunkTreeOrMarker(rootAddress()), cursor))
                : goToInlineChunk();
    }

    private boolean goToFirstChunk() {
        return StreamRoot.hasChunkTree(rootAddress())
                ? goToChunkAtCursor(cursor.seekFirst(StreamRoot.chunkTreeOrMarker(rootAddress())))
                : goToInlineChunk();
    }

    private boolean goToChunkAtCursor(boolean found) {
        if (found) {
            currentChunkAddress = cursor.item();
            chunkBaseIdMs = cursor.keyHigh();
            chunkBaseIdSeq = cursor.keyLow();
        }
        return found;
    }

    private void goToChunkOfEntry(StreamEntries entry) {
        currentChunkAddress = entry.chunkAddress();
        chunkBaseIdMs = entry.chunkBaseIdMs();
        chunkBaseIdSeq = entry.chunkBaseIdSeq();
    }

    private boolean goToInlineChunk() {
        if (StreamRoot.chunkTreeOrMarker(rootAddress()) == StreamRoot.NO_CHUNK) {
            return false;
        }
        currentChunkAddress = StreamRoot.inlineChunkAddress(rootAddress());
        chunkBaseIdMs = StreamRoot.inlineChunkIdMs(rootAddress());
        chunkBaseIdSeq = StreamRoot.inlineChunkIdSeq(rootAddress());
        return true;
    }

    /// Changes the size of the chunk's block and keeps its content, as far as it fits.
    private void resizeChunk(long bytes) {
        if (!StreamRoot.hasChunkTree(rootAddress())) {
            resizeValue(StreamRoot.BYTES + bytes);
            currentChunkAddress = StreamRoot.inlineChunkAddress(rootAddress());
            return;
        }
        long resizedChunkAddress = StreamMemory.resizeBlock(
                cache, currentChunkAddress, StreamChunk.blockBytes(currentChunkAddress), bytes);
        if (resizedChunkAddress != currentChunkAddress) {
            tree.replaceItem(
                    StreamRoot.chunkTreeOrMarker(rootAddress()),
                    chunkBaseIdMs,
                    chunkBaseIdSeq,
                    currentChunkAddress,
                    resizedChunkAddress);
            currentChunkAddress = resizedChunkAddress;
        }
    }

    /// Called after entries of the chunk were marked as deleted: removes the chunk if all of its entries are.
    private void onEntriesMarkedDeleted(long count) {
        StreamRoot.setLength(rootAddress(), StreamRoot.length(rootAddress()) - count);
        long liveCount = StreamChunk.liveCount(currentChunkAddress) - count;
        if (liveCount == 0) {
            removeChunk();
            return;
        }
        StreamChunk.setCounts(currentChunkAddress, liveCount, StreamChunk.deletedCount(currentChunkAddress) + count);
        if (isReplaying() && 4 * StreamChunk.unusedBytes(currentChunkAddress) >= Listpack.bytes(currentChunkAddress)) {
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
        long bytes = StreamChunk.blockBytes(currentChunkAddress);
        long chunkCopyAddress = StreamMemory.copyBlock(cache, currentChunkAddress, bytes);
        var remaining = scratchEntries.openDetachedChunk(chunkCopyAddress, chunkBaseIdMs, chunkBaseIdSeq);
        IntFunction<Slice> fieldsAndValues = remaining::nameOrValueAt;
        var lastId = lastIdOfChunk();
        removeChunk();
        for (boolean isFirst = true; remaining.next(); isFirst = false) {
            int fieldCount = remaining.fieldCount();
            if (isFirst
                    || !fitsInChunk(textBytes(fieldsAndValues, 0, fieldCount), fieldCount)
                    || needsOwnChunk(fieldsAndValues, 0, fieldCount)) {
                addChunk(remaining.id(), fieldsAndValues, 0, fieldCount);
            } else {
                appendToChunk(remaining.id(), fieldsAndValues, 0, fieldCount);
            }
        }
        appendPlaceholders(StreamChunk.placeholderCount(chunkCopyAddress), lastId);
        cache.free(chunkCopyAddress, bytes);
    }

    private void appendPlaceholders(long count, StreamId id) {
        long msDelta = id.ms() - chunkBaseIdMs;
        long seqDelta = id.seq() - chunkBaseIdSeq;
        long liveCount = StreamChunk.liveCount(currentChunkAddress);
        resizeChunk(StreamChunk.blockBytes(currentChunkAddress, liveCount + count)
                + count * StreamChunk.placeholderBytes(msDelta, seqDelta));
        StreamChunk.setCounts(currentChunkAddress, liveCount, count);
        for (int i = 0; i < count; i++) {
            StreamChunk.appendPlaceholder(currentChunkAddress, msDelta, seqDelta);
        }
    }

    private void removeChunk() {
        if (StreamRoot.hasChunkTree(rootAddress())) {
            cache.free(currentChunkAddress, StreamChunk.blockBytes(currentChunkAddress));
            StreamRoot.setChunkTreeOrMarker(
                    rootAddress(),
                    tree.remove(
                            StreamRoot.chunkTreeOrMarker(rootAddress()),
                            chunkBaseIdMs,
                            chunkBaseIdSeq,
                            CountedTree.NO_ITEM));
        } else {
            StreamRoot.setChunkTreeOrMarker(rootAddress(), StreamRoot.NO_CHUNK);
            resizeValue(StreamRoot.BYTES);
        }
    }

    /// Deletes an entry of the current stream, which must exist; returns whether there was such an entry.
    public boolean deleteEntry(StreamId id) {
        if (!scratchEntries.open(tree, rootAddress(), id, id).next()) {
            return false;
        }
        countChange();
        goToChunkOfEntry(scratchEntries);
        StreamChunk.markDeleted(currentChunkAddress, scratchEntries.entryAddress());
        onEntriesMarkedDeleted(1);
        if (id.isAfter(StreamRoot.id(rootAddress(), StreamRoot.MAX_DELETED_ID_OFFSET))) {
            StreamRoot.setId(rootAddress(), StreamRoot.MAX_DELETED_ID_OFFSET, id.ms(), id.seq());
        }
        if (id.equals(StreamRoot.id(rootAddress(), StreamRoot.FIRST_ID_OFFSET))) {
            updateFirstId();
        }
        return true;
    }

    private void updateFirstId() {
        boolean hasEntry = scratchEntries.openAll(rootAddress()).next();
        StreamRoot.setId(
                rootAddress(),
                StreamRoot.FIRST_ID_OFFSET,
                hasEntry ? scratchEntries.idMs() : 0,
                hasEntry ? scratchEntries.idSeq() : 0);
    }

    /// Trims the current stream, if it exists; returns how many entries were removed.
    public long trim(StreamTrim trim) {
        if (!exists()) {
            return 0;
        }
        long removedCount = trim.pendingEntryPolicy() == StreamTrim.References.ACKNOWLEDGED
                ? trimAcknowledged(trim)
                : trimChunks(trim);
        if (removedCount > 0) {
            countChange();
            updateFirstId();
        }
        return removedCount;
    }

    private long trimChunks(StreamTrim trim) {
        long removedCount = 0;
        boolean removesPendingEntries = trim.pendingEntryPolicy() == StreamTrim.References.DELETE;
        while (mayNeedTrimming(trim, 0) && goToFirstChunk()) {
            long liveCount = StreamChunk.liveCount(currentChunkAddress);
            if (trim.removedEntriesMax() > 0 && removedCount + liveCount > trim.removedEntriesMax()) {
                return removedCount;
            }
            if (!isWholeChunkTrimmed(trim, liveCount)) {
                long trimmed =
                        trim.isApproximate() && !removesPendingEntries ? 0 : trimInChunk(trim, removesPendingEntries);
                removedCount += trimmed;
                if (trimmed < liveCount) {
                    return removedCount;
                }
                continue; // after XSETID, a deleted entry can have a greater id than those of the next chunk
            }
            if (removesPendingEntries) {
                removeReferencesToChunk();
            }
            removeChunk();
            StreamRoot.setLength(rootAddress(), StreamRoot.length(rootAddress()) - liveCount);
            removedCount += liveCount;
        }
        return removedCount;
    }

    /// Whether the stream is still too long after this many entries were marked as deleted.
    private boolean mayNeedTrimming(StreamTrim trim, long markedDeletedCount) {
        return trim.isByMinId() || StreamRoot.length(rootAddress()) - markedDeletedCount > trim.maxLength();
    }

    /// Whether all entries of the chunk must be removed.
    private boolean isWholeChunkTrimmed(StreamTrim trim, long liveCount) {
        if (!trim.isByMinId()) {
            return StreamRoot.length(rootAddress()) - liveCount >= trim.maxLength();
        }
        return lastIdOfChunk().isBefore(trim.minId());
    }

    /// The id of the chunk's last entry, which may be deleted.
    private StreamId lastIdOfChunk() {
        long msDeltaAddress = Listpack.next(StreamChunk.lastEntry(currentChunkAddress));
        return new StreamId(
                chunkBaseIdMs + Listpack.number(msDeltaAddress),
                chunkBaseIdSeq + Listpack.number(Listpack.next(msDeltaAddress)));
    }

    private long trimInChunk(StreamTrim trim, boolean removesPendingEntries) {
        long firstChunkAddress = currentChunkAddress;
        long markedDeletedCount = 0;
        scratchEntries.openAll(rootAddress());
        while (scratchEntries.next()
                && scratchEntries.chunkAddress() == firstChunkAddress
                && shouldTrimEntry(trim, markedDeletedCount)) {
            StreamChunk.markDeleted(firstChunkAddress, scratchEntries.entryAddress());
            if (removesPendingEntries) {
                groups.acknowledgeInAllGroups(scratchEntries.idMs(), scratchEntries.idSeq());
            }
            markedDeletedCount++;
        }
        if (markedDeletedCount > 0) {
            onEntriesMarkedDeleted(markedDeletedCount);
        }
        return markedDeletedCount;
    }

    private boolean shouldTrimEntry(StreamTrim trim, long markedDeletedCount) {
        return trim.isByMinId()
                ? scratchEntries.id().isBefore(trim.minId())
                : mayNeedTrimming(trim, markedDeletedCount);
    }

    private void removeReferencesToChunk() {
        long firstChunkAddress = currentChunkAddress;
        scratchEntries.openAll(rootAddress());
        while (scratchEntries.next() && scratchEntries.chunkAddress() == firstChunkAddress) {
            groups.acknowledgeInAllGroups(scratchEntries.idMs(), scratchEntries.idSeq());
        }
    }

    /// The greatest id that the last trim with [StreamTrim.References#ACKNOWLEDGED] removed; 0-0 if it removed
    /// none.
    public StreamId lastTrimmedId() {
        return lastTrimmedId;
    }

    /// Checks one entry after the other, and skips those that a group has not received or acknowledged yet.
    ///
    /// As in Redis, it ends with the first chunk that a plain trim would not remove as a whole, or before one that
    /// could exceed the limit. A replay ignores chunks, because it may have other ones.
    private long trimAcknowledged(StreamTrim trim) {
        var originalMaxDeletedId = StreamRoot.id(rootAddress(), StreamRoot.MAX_DELETED_ID_OFFSET);
        long removedCountMax = trim.removedEntriesMax() == 0 ? Long.MAX_VALUE : trim.removedEntriesMax();
        long removedCount = 0;
        long entriesLeftInChunk = 0;
        boolean isLastChunk = false;
        var from = StreamId.MIN;
        lastTrimmedId = StreamId.MIN;
        while (mayNeedTrimming(trim, 0)
                && removedCount < removedCountMax
                && scratchEntries.open(tree, rootAddress(), from, StreamId.MAX).next()
                && shouldTrimEntry(trim, 0)) {
            if (entriesLeftInChunk == 0 && !isReplaying()) {
                goToChunkOfEntry(scratchEntries);
                entriesLeftInChunk = StreamChunk.liveCount(currentChunkAddress);
                if (isLastChunk || entriesLeftInChunk > removedCountMax - removedCount) {
                    break;
                }
                isLastChunk = !isWholeChunkTrimmed(trim, entriesLeftInChunk);
            }
            entriesLeftInChunk--;
            var id = scratchEntries.id();
            if (!groups.isNeededByAnyGroup(id)) {
                deleteEntry(id);
                lastTrimmedId = id;
                removedCount++;
            }
            if (id.equals(StreamId.MAX)) {
                break;
            }
            from = id.next();
        }
        StreamRoot.setId(
                rootAddress(), StreamRoot.MAX_DELETED_ID_OFFSET, originalMaxDeletedId.ms(), originalMaxDeletedId.seq());
        return removedCount;
    }

    /// Sets the metadata of the current stream.
    ///
    /// @param maxDeletedId lowered to `lastId` if it is greater, because XSETID could not restore that
    public void setMetadata(StreamId lastId, long entriesAdded, StreamId maxDeletedId) {
        countChange();
        StreamRoot.setId(rootAddress(), StreamRoot.LAST_ID_OFFSET, lastId.ms(), lastId.seq());
        StreamRoot.setEntriesAdded(
                rootAddress(), Math.max(entriesAdded, StreamRoot.length(rootAddress()))); // RESTORE may pass any number
        var clampedMaxDeletedId = maxDeletedId.isAfter(lastId) ? lastId : maxDeletedId;
        StreamRoot.setId(
                rootAddress(), StreamRoot.MAX_DELETED_ID_OFFSET, clampedMaxDeletedId.ms(), clampedMaxDeletedId.seq());
    }
}
