package io.redpoll.node.rdb;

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

    private final int type;
    private final RdbReader reader;
    private final RdbSink sink;
    private final RdbString blockBuffer = new RdbString();
    private final RdbString stringBuffer = new RdbString();
    private final Names groupNames = new Names();
    private final Names consumerNames = new Names();
    private final PackedEntries chunk = new PackedEntries();
    private final Words fieldsAndValues = new Words();
    private final PendingTable pendingTable;

    private StreamId lastId = StreamId.MIN;
    private long entryCount;

    RdbStreamReader(int type, RdbReader reader, RdbSink sink) {
        this.type = type;
        this.reader = reader;
        this.sink = sink;
        this.pendingTable = new PendingTable(reader);
    }

    void read() throws RdbException {
        for (long left = reader.readCount(); left > 0; left--) {
            var id = decodeId(reader.readString(stringBuffer));
            chunk.open(Format.LISTPACK, reader.readString(blockBuffer));
            readChunk(id);
        }
        long length = reader.readLength();
        var greatest = readLengthEncodedId();
        var deleted = StreamId.MIN;
        long added = length;
        boolean hasEntriesRead = type != RdbType.STREAM;
        if (hasEntriesRead) {
            readLengthEncodedId(); // the first id, which follows from the entries
            deleted = readLengthEncodedId();
            added = reader.readLength();
        }
        if (entryCount != length || lastId.isAfter(greatest)) {
            throw corruptDataError();
        }
        // Redis writes and reads values that XSETID refuses, but replicas get a stream as commands.
        sink.onStreamMetadata(
                deleted.isAfter(greatest) ? deleted : greatest, deleted, Math.max(added, length), hasEntriesRead);
        for (long left = reader.readCount(); left > 0; left--) {
            readGroup(hasEntriesRead);
        }
        if (type == RdbType.STREAM_4) {
            readProducers();
        }
    }

    /// Reads the idempotent producers. The counters follow the ids in the file, so the sink gets them in a second call
    /// at the end.
    private void readProducers() throws RdbException {
        int seconds = readProducerSetting();
        int idsMax = Math.min(readProducerSetting(), PRODUCER_IDS_MAX);
        sink.onProducerSettings(seconds, idsMax, 0, 0);
        groupNames.reset();
        for (long producers = reader.readCount(); producers > 0; producers--) {
            readProducer();
        }
        long added = reader.readLength();
        sink.onProducerSettings(seconds, idsMax, added, reader.readLength());
    }

    private void readProducer() throws RdbException {
        var name = groupNames.readNext(reader);
        long count = reader.readCount();
        if (count == 0) {
            return;
        }
        sink.onProducer(name);
        for (long left = count; left > 0; left--) {
            var id = reader.readString(stringBuffer);
            if (name.isEmpty() || id.isEmpty()) {
                throw corruptDataError();
            }
            sink.onProducerId(id, readLengthEncodedId());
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
    static void skip(int type, RdbReader reader) throws RdbException {
        for (long left = reader.readCount(); left > 0; left--) {
            reader.skipString();
            reader.skipString();
        }
        skipLengths(type == RdbType.STREAM ? 3 : 8, reader);
        for (long left = reader.readCount(); left > 0; left--) {
            reader.skipString();
            skipLengths(type == RdbType.STREAM ? 2 : 3, reader);
            for (long pending = reader.readCount(); pending > 0; pending--) {
                reader.skip(ID_BYTES + Long.BYTES);
                reader.readLength();
            }
            for (long consumers = reader.readCount(); consumers > 0; consumers--) {
                reader.skipString();
                reader.skip(hasActiveTime(type) ? 2 * Long.BYTES : Long.BYTES);
                for (long pending = reader.readCount(); pending > 0; pending--) {
                    reader.skip(ID_BYTES);
                }
            }
        }
        if (type == RdbType.STREAM_4) {
            skipProducers(reader);
        }
    }

    /// Skips the data after the groups in files of Redis 8.6.
    private static void skipProducers(RdbReader reader) throws RdbException {
        skipLengths(2, reader);
        for (long producers = reader.readCount(); producers > 0; producers--) {
            reader.skipString();
            for (long ids = reader.readCount(); ids > 0; ids--) {
                reader.skipString();
                skipLengths(2, reader);
            }
        }
        skipLengths(2, reader);
    }

    private static boolean hasActiveTime(int type) {
        return type == RdbType.STREAM_3 || type == RdbType.STREAM_4;
    }

    private static void skipLengths(int count, RdbReader reader) throws RdbException {
        for (int i = 0; i < count; i++) {
            reader.readLength();
        }
    }

    private void readChunk(StreamId first) throws RdbException {
        chunk.nextNumber(stringBuffer);
        chunk.nextNumber(stringBuffer);
        int names = readFieldCount();
        fieldsAndValues.names.open(chunk);
        for (int i = 0; i < names; i++) {
            chunk.next(stringBuffer);
        }
        if (chunk.nextNumber(stringBuffer) != 0) {
            throw corruptDataError();
        }
        sink.onStreamChunk(new SharedNames(index -> fieldsAndValues.names.at(index / 2), names));
        while (chunk.hasNext()) {
            long flags = chunk.nextNumber(stringBuffer);
            var id = new StreamId(
                    first.ms() + chunk.nextNumber(stringBuffer), first.seq() + chunk.nextNumber(stringBuffer));
            boolean isSame = (flags & FLAG_SAME_FIELDS) != 0;
            int pairs = isSame ? names : readFieldCount();
            fieldsAndValues.open(chunk, isSame);
            for (int i = 0; i < (isSame ? pairs : 2 * pairs); i++) {
                chunk.next(stringBuffer);
            }
            chunk.nextNumber(stringBuffer);
            if ((flags & FLAG_DELETED) == 0) {
                emitEntry(id, pairs);
            }
        }
    }

    /// Reads the number of fields of an entry, and checks that it is in range.
    private int readFieldCount() throws RdbException {
        long pairs = chunk.nextNumber(stringBuffer);
        if (pairs < 1 || pairs > Slice.VALUE_BYTES_MAX / 2) {
            throw corruptDataError();
        }
        return (int) pairs;
    }

    private void emitEntry(StreamId id, int pairs) throws RdbException {
        if (!id.isAfter(lastId) || !Streams.isEntrySizeAllowed(fieldsAndValues, 0, pairs)) {
            throw corruptDataError();
        }
        lastId = id;
        entryCount++;
        sink.onStreamEntry(id, fieldsAndValues, pairs);
    }

    /// Returns the names and values of an entry, alternating, by index. They are decoded again at each use, so this is
    /// fast only for ascending indexes.
    private static final class Words implements IntFunction<Slice> {
        private final Walk names = new Walk();
        private final Walk values = new Walk();
        private boolean usesSharedNames;

        /// @param hasSameFields whether the names are those of the chunk's first entry, so that only the
        /// values follow
        void open(PackedEntries at, boolean hasSameFields) {
            usesSharedNames = hasSameFields;
            values.open(at);
        }

        @Override
        public Slice apply(int index) {
            if (!usesSharedNames) {
                return values.at(index);
            }
            return (index % 2 == 0 ? names : values).at(index / 2);
        }
    }

    /// Reads the entries of a chunk a second time, by index, counted from a given entry.
    private static final class Walk {
        private final PackedEntries entries = new PackedEntries();
        private final RdbString stringBuffer = new RdbString();
        private Slice current = new Slice();

        void open(PackedEntries at) {
            entries.openAtPositionOf(at);
        }

        Slice at(int index) {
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
        var name = groupNames.readNext(reader);
        var delivered = readLengthEncodedId();
        long read = hasEntriesRead ? reader.readLength() : StreamGroup.ENTRIES_READ_UNKNOWN;
        sink.onConsumerGroup(
                name, delivered, Math.max(read, StreamGroup.ENTRIES_READ_UNKNOWN)); // lower after an overflow
        if (!pendingTable.readPendingEntries()) {
            throw corruptDataError();
        }
        consumerNames.reset();
        for (long left = reader.readCount(); left > 0; left--) {
            var consumer = consumerNames.readNext(reader);
            long seenMs = reader.readLongLE();
            sink.onConsumer(consumer, seenMs, hasActiveTime(type) ? reader.readLongLE() : seenMs);
            for (long own = reader.readCount(); own > 0; own--) {
                var id = pendingTable.readId();
                if (!pendingTable.tryAssignToConsumer(id)) {
                    throw corruptDataError();
                }
                sink.onPendingEntry(id, pendingTable.deliveredAtMs(), pendingTable.deliveryCount());
            }
        }
        if (!pendingTable.isAllAssigned()) {
            throw corruptDataError();
        }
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
            var free = previousBuffer;
            previousBuffer = currentBuffer;
            currentBuffer = free;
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
        groupNames.close();
        consumerNames.close();
        pendingTable.close();
    }
}
