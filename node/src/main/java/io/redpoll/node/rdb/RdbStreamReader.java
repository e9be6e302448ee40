package io.redpoll.node.rdb;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.rdb.PackedEntries.Format;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.SharedNames;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// Reads one stream, in the format that [RdbStreams] describes. Like [RdbReader], it never allocates memory for a count
/// that is not justified by the size of the input. Pending entries of a group take 32 bytes each, outside the heap,
/// while the group is read.
///
/// Entries, pending entries, groups, consumers and producers must be in order, as Redis writes them. That makes it
/// possible to detect duplicates.
final class RdbStreamReader implements AutoCloseable {
    private static final int FLAG_DELETED = 1;
    private static final int FLAG_SAME_FIELDS = 2;
    private static final int ID_BYTES = 16;

    /// The maximum for both limits on producer ids (how many seconds and how many ids are kept). It is the number of
    /// seconds in a day.
    private static final int PRODUCER_SETTING_MAX = 86_400;

    /// The most ids for each producer that XCFGSET accepts.
    private static final int PRODUCER_IDS_MAX = 10_000;

    private final int rdbType;
    private final RdbReader reader;
    private final RdbSink sink;
    private final RdbString blockBuffer = new RdbString();
    private final RdbString stringBuffer = new RdbString();
    private final Names groupOrProducerNames = new Names();
    private final Names consumerNames = new Names();
    private final PackedEntries chunkEntries = new PackedEntries();
    private final Words fieldsAndValues = new Words();
    private final PendingTable pendingEntryIndex;

    private StreamId lastEntryId = StreamId.MIN;
    private long entryCount;
    private long consumerCount;

    RdbStreamReader(int rdbType, RdbReader reader, RdbSink sink) {
        this.rdbType = rdbType;
        this.reader = reader;
        this.sink = sink;
        this.pendingEntryIndex = new PendingTable(reader);
    }

    void read() throws RdbException {
        for (long remainingCount = reader.readCount(); remainingCount > 0; remainingCount--) {
            var chunkBaseId = decodeId(reader.readString(stringBuffer));
            chunkEntries.open(Format.LISTPACK, reader.readString(blockBuffer));
            readChunk(chunkBaseId);
        }
        long length = reader.readLength();
        var declaredLastId = readLengthEncodedId();
        var maxDeletedId = StreamId.MIN;
        long entriesAdded = length;
        boolean hasEntriesRead = rdbType != RdbType.STREAM;
        if (hasEntriesRead) {
            readLengthEncodedId(); // the first id, which follows from the entries
            maxDeletedId = readLengthEncodedId();
            entriesAdded = reader.readLength();
        }
        if (entryCount != length || lastEntryId.isAfter(declaredLastId)) {
            throw corruptDataError();
        }
        // Redis writes and reads values that XSETID refuses, but replicas get a stream as commands.
        sink.onStreamMetadata(
                maxDeletedId.isAfter(declaredLastId) ? maxDeletedId : declaredLastId,
                maxDeletedId,
                Math.max(entriesAdded, length),
                hasEntriesRead);
        for (long remainingCount = reader.readCount(); remainingCount > 0; remainingCount--) {
            readGroup(hasEntriesRead);
        }
        if (rdbType >= RdbType.STREAM_4) {
            readProducers();
        } else if (rdbType == RdbType.STREAM_2) {
            readActiveTimes();
        }
    }

    /// Reads the idempotent producers. The counters follow the ids in the file, so the sink gets them in a second call
    /// at the end.
    private void readProducers() throws RdbException {
        int retentionSeconds = readProducerSetting();
        int idsMax = Math.min(readProducerSetting(), PRODUCER_IDS_MAX);
        long producerCount = reader.readCount();
        if (producerCount > 0) {
            sink.onProducerSettings(retentionSeconds, idsMax, 0, 0);
        }
        groupOrProducerNames.reset();
        for (long remainingProducers = producerCount; remainingProducers > 0; remainingProducers--) {
            readProducer();
        }
        long idsAdded = reader.readLength();
        long duplicateCount = reader.readLength();
        // Redis 8.8 writes this part for every stream. One that has not used it must stay readable for older servers.
        boolean isUnused = rdbType == RdbType.STREAM_5
                && (producerCount | idsAdded | duplicateCount) == 0
                && retentionSeconds == EncodingConfig.DEFAULT.streamIdempotencySeconds()
                && idsMax == EncodingConfig.DEFAULT.streamIdempotentIdsMax();
        if (!isUnused) {
            sink.onProducerSettings(retentionSeconds, idsMax, idsAdded, duplicateCount);
        }
    }

    private void readProducer() throws RdbException {
        var name = groupOrProducerNames.readNext(reader);
        long count = reader.readCount();
        if (count == 0) {
            return;
        }
        sink.onProducer(name);
        for (long remainingCount = count; remainingCount > 0; remainingCount--) {
            var idempotencyId = reader.readString(stringBuffer);
            if (name.isEmpty() || idempotencyId.isEmpty()) {
                throw corruptDataError();
            }
            sink.onIdempotencyId(idempotencyId, readLengthEncodedId());
        }
        sink.onProducerEnd();
    }

    private int readProducerSetting() throws RdbException {
        long limit = reader.readLength();
        if (limit < 1 || limit > PRODUCER_SETTING_MAX) {
            throw corruptDataError();
        }
        return (int) limit;
    }

    /// Skips a stream, without checking the content of its strings.
    static void skip(int rdbType, RdbReader reader) throws RdbException {
        for (long remainingCount = reader.readCount(); remainingCount > 0; remainingCount--) {
            reader.skipString();
            reader.skipString();
        }
        skipLengths(rdbType == RdbType.STREAM ? 3 : 8, reader);
        for (long remainingCount = reader.readCount(); remainingCount > 0; remainingCount--) {
            reader.skipString();
            skipLengths(rdbType == RdbType.STREAM ? 2 : 3, reader);
            for (long remainingPending = reader.readCount(); remainingPending > 0; remainingPending--) {
                reader.skip(ID_BYTES + Long.BYTES);
                reader.readLength();
            }
            for (long remainingConsumers = reader.readCount(); remainingConsumers > 0; remainingConsumers--) {
                reader.skipString();
                reader.skip(hasActiveTime(rdbType) ? 2 * Long.BYTES : Long.BYTES);
                skipIds(reader);
            }
            if (rdbType == RdbType.STREAM_5) {
                skipIds(reader);
            }
        }
        if (rdbType >= RdbType.STREAM_4) {
            skipProducers(reader);
        } else if (rdbType == RdbType.STREAM_2) {
            skipActiveTimes(reader);
        }
    }

    /// Reads the [ActiveTimesField] if it comes next.
    private void readActiveTimes() throws RdbException {
        if (!trySkipActiveTimesName(reader)) {
            return;
        }
        if (reader.readLength() != Long.BYTES * consumerCount) {
            throw new RdbException("a stream is damaged");
        }
        for (long i = 0; i < consumerCount; i++) {
            sink.onConsumerActiveTime(reader.readLongLE());
        }
    }

    /// Skips the [ActiveTimesField] if it comes next.
    private static void skipActiveTimes(RdbReader reader) throws RdbException {
        if (trySkipActiveTimesName(reader)) {
            reader.skipString();
        }
    }

    /// Skips the opcode and the name; returns false, and leaves the reader where it was, if something else comes
    /// next.
    private static boolean trySkipActiveTimesName(RdbReader reader) throws RdbException {
        byte[] name = ActiveTimesField.NAME;
        long startPosition = reader.position();
        boolean isMatch = reader.remainingBytes() >= 2 + name.length
                && reader.readByte() == RdbOpcode.AUX_FIELD
                && reader.readByte() == name.length;
        for (int i = 0; isMatch && i < name.length; i++) {
            isMatch = reader.readByte() == name[i];
        }
        if (!isMatch) {
            reader.seek(startPosition);
        }
        return isMatch;
    }

    private static void skipIds(RdbReader reader) throws RdbException {
        for (long remainingCount = reader.readCount(); remainingCount > 0; remainingCount--) {
            reader.skip(ID_BYTES);
        }
    }

    /// Skips the data after the groups in files of Redis 8.6.
    private static void skipProducers(RdbReader reader) throws RdbException {
        skipLengths(2, reader);
        for (long remainingProducers = reader.readCount(); remainingProducers > 0; remainingProducers--) {
            reader.skipString();
            for (long remainingIds = reader.readCount(); remainingIds > 0; remainingIds--) {
                reader.skipString();
                skipLengths(2, reader);
            }
        }
        skipLengths(2, reader);
    }

    private static boolean hasActiveTime(int rdbType) {
        return rdbType >= RdbType.STREAM_3;
    }

    private static void skipLengths(int count, RdbReader reader) throws RdbException {
        for (int i = 0; i < count; i++) {
            reader.readLength();
        }
    }

    private void readChunk(StreamId chunkBaseId) throws RdbException {
        chunkEntries.nextNumber(stringBuffer);
        chunkEntries.nextNumber(stringBuffer);
        int sharedFieldCount = readFieldCount();
        fieldsAndValues.names.open(chunkEntries);
        for (int i = 0; i < sharedFieldCount; i++) {
            chunkEntries.next(stringBuffer);
        }
        if (chunkEntries.nextNumber(stringBuffer) != 0) {
            throw corruptDataError();
        }
        sink.onStreamChunk(
                new SharedNames(index -> fieldsAndValues.names.positionedEntries(index / 2), sharedFieldCount));
        while (chunkEntries.hasNext()) {
            long flags = chunkEntries.nextNumber(stringBuffer);
            var id = new StreamId(
                    chunkBaseId.ms() + chunkEntries.nextNumber(stringBuffer),
                    chunkBaseId.seq() + chunkEntries.nextNumber(stringBuffer));
            boolean hasSharedFields = (flags & FLAG_SAME_FIELDS) != 0;
            int fieldCount = hasSharedFields ? sharedFieldCount : readFieldCount();
            fieldsAndValues.open(chunkEntries, hasSharedFields);
            for (int i = 0; i < (hasSharedFields ? fieldCount : 2 * fieldCount); i++) {
                chunkEntries.next(stringBuffer);
            }
            chunkEntries.nextNumber(stringBuffer);
            if ((flags & FLAG_DELETED) == 0) {
                emitEntry(id, fieldCount);
            }
        }
    }

    /// Reads the number of fields of an entry, and checks that it is in range.
    private int readFieldCount() throws RdbException {
        long fieldCount = chunkEntries.nextNumber(stringBuffer);
        if (fieldCount < 1 || fieldCount > Slice.VALUE_BYTES_MAX / 2) {
            throw corruptDataError();
        }
        return (int) fieldCount;
    }

    private void emitEntry(StreamId id, int fieldCount) throws RdbException {
        if (!id.isAfter(lastEntryId) || !Streams.isEntrySizeAllowed(fieldsAndValues, 0, fieldCount)) {
            throw corruptDataError();
        }
        lastEntryId = id;
        entryCount++;
        sink.onStreamEntry(id, fieldsAndValues, fieldCount);
    }

    /// Returns the names and values of an entry, alternating, by index. They are decoded again at each use, so this is
    /// fast only for ascending indexes.
    private static final class Words implements IntFunction<Slice> {
        private final Walk names = new Walk();
        private final Walk values = new Walk();
        private boolean usesSharedNames;

        /// @param hasSameFields whether the names are those of the chunk's first entry, so that only the
        /// values follow
        void open(PackedEntries positionedEntries, boolean hasSameFields) {
            usesSharedNames = hasSameFields;
            values.open(positionedEntries);
        }

        @Override
        public Slice apply(int index) {
            if (!usesSharedNames) {
                return values.positionedEntries(index);
            }
            return (index % 2 == 0 ? names : values).positionedEntries(index / 2);
        }
    }

    /// Reads the entries of a chunk a second time, by index, counted from a given entry.
    private static final class Walk {
        private final PackedEntries entries = new PackedEntries();
        private final RdbString stringBuffer = new RdbString();
        private Slice current = new Slice();

        void open(PackedEntries positionedEntries) {
            entries.openAtPositionOf(positionedEntries);
        }

        Slice positionedEntries(int index) {
            try {
                if (index < entries.entriesRead() - 1) {
                    entries.restart();
                }
                while (entries.entriesRead() <= index) {
                    current = entries.next(stringBuffer);
                }
                return current;
            } catch (RdbException e) {
                throw new AssertionError("the entry was readable before, but not the second time", e);
            }
        }
    }

    private void readGroup(boolean hasEntriesRead) throws RdbException {
        var name = groupOrProducerNames.readNext(reader);
        var lastDeliveredId = readLengthEncodedId();
        long entriesRead = hasEntriesRead ? reader.readLength() : StreamGroup.ENTRIES_READ_UNKNOWN;
        sink.onConsumerGroup(
                name,
                lastDeliveredId,
                Math.max(entriesRead, StreamGroup.ENTRIES_READ_UNKNOWN)); // lower after an overflow
        if (!pendingEntryIndex.tryIndexPendingEntries()) {
            throw corruptDataError();
        }
        consumerNames.reset();
        for (long remainingCount = reader.readCount(); remainingCount > 0; remainingCount--) {
            var consumerName = consumerNames.readNext(reader);
            consumerCount++;
            long seenMs = reader.readLongLE();
            sink.onConsumer(consumerName, seenMs, hasActiveTime(rdbType) ? reader.readLongLE() : seenMs);
            for (long remainingPending = reader.readCount(); remainingPending > 0; remainingPending--) {
                var id = readAndAssignPendingId();
                sink.onPendingEntry(id, pendingEntryIndex.deliveredAtMs(), pendingEntryIndex.deliveryCount());
            }
        }
        long releasedCount = rdbType == RdbType.STREAM_5 ? reader.readCount() : 0;
        for (long remainingCount = releasedCount; remainingCount > 0; remainingCount--) {
            var id = readAndAssignPendingId();
            sink.onReleasedEntry(id, pendingEntryIndex.deliveryCount());
        }
        if (!pendingEntryIndex.isEveryEntryAssigned()) {
            throw corruptDataError();
        }
    }

    private StreamId readAndAssignPendingId() throws RdbException {
        var id = pendingEntryIndex.readId();
        if (!pendingEntryIndex.tryAssign(id)) {
            throw corruptDataError();
        }
        return id;
    }

    /// Checks that names are in ascending order.
    private static final class Names implements AutoCloseable {
        private RdbString currentBuffer = new RdbString();
        private RdbString previousBuffer = new RdbString();
        private @Nullable Slice previousName;

        void reset() {
            previousName = null;
        }

        Slice readNext(RdbReader reader) throws RdbException {
            var name = reader.readString(currentBuffer);
            if (previousName != null
                    && Memory.compare(previousName.address(), previousName.length(), name.address(), name.length())
                            >= 0) {
                throw corruptDataError();
            }
            previousName = name;
            var spareBuffer = previousBuffer;
            previousBuffer = currentBuffer;
            currentBuffer = spareBuffer;
            return name;
        }

        @Override
        public void close() {
            currentBuffer.close();
            previousBuffer.close();
        }
    }

    private StreamId readLengthEncodedId() throws RdbException {
        long ms = reader.readLength();
        return new StreamId(ms, reader.readLength());
    }

    private static StreamId decodeId(Slice bytes) throws RdbException {
        if (bytes.length() != ID_BYTES) {
            throw corruptDataError();
        }
        return new StreamId(
                Long.reverseBytes(Memory.getLong(bytes.address())),
                Long.reverseBytes(Memory.getLong(bytes.address() + 8)));
    }

    private static RdbException corruptDataError() {
        return new RdbException("a stream is damaged");
    }

    @Override
    public void close() {
        blockBuffer.close();
        stringBuffer.close();
        fieldsAndValues.names.stringBuffer.close();
        fieldsAndValues.values.stringBuffer.close();
        groupOrProducerNames.close();
        consumerNames.close();
        pendingEntryIndex.close();
    }
}
