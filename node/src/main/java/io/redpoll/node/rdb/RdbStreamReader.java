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
    private static final int DELETED = 1;
    private static final int SAME_FIELDS = 2;
    private static final int ID_BYTES = 16;

    /// The maximum for both limits on producer ids (how many seconds and how many ids are kept). It is the number of
    /// seconds in a day.
    private static final int PRODUCER_LIMIT_MAX = 86_400;

    /// The most ids for each producer that XCFGSET accepts.
    private static final int PRODUCER_IDS_MAX = 10_000;

    private final int type;
    private final RdbReader from;
    private final RdbSink sink;
    private final RdbString block = new RdbString();
    private final RdbString text = new RdbString();
    private final Names groupNames = new Names();
    private final Names consumerNames = new Names();
    private final PackedEntries chunk = new PackedEntries();
    private final Words words = new Words();
    private final PendingTable pending;

    private StreamId last = StreamId.MIN;
    private long count;

    RdbStreamReader(int type, RdbReader from, RdbSink sink) {
        this.type = type;
        this.from = from;
        this.sink = sink;
        this.pending = new PendingTable(from);
    }

    void read() throws RdbException {
        for (long left = from.count(); left > 0; left--) {
            var id = id(from.string(text));
            chunk.open(Format.LISTPACK, from.string(block));
            chunk(id);
        }
        long length = from.length();
        var greatest = lengths();
        var deleted = StreamId.MIN;
        long added = length;
        boolean knowsReads = type != RdbType.STREAM;
        if (knowsReads) {
            lengths(); // the first id, which follows from the entries
            deleted = lengths();
            added = from.length();
        }
        if (count != length || last.isAfter(greatest)) {
            throw damaged();
        }
        // Redis writes and reads values that XSETID refuses, but replicas get a stream as commands.
        sink.stream(deleted.isAfter(greatest) ? deleted : greatest, deleted, Math.max(added, length), knowsReads);
        for (long left = from.count(); left > 0; left--) {
            group(knowsReads);
        }
        if (type == RdbType.STREAM_4) {
            producers();
        }
    }

    /// Reads the idempotent producers. The counters follow the ids in the file, so the sink gets them in a second call
    /// at the end.
    private void producers() throws RdbException {
        int seconds = limit();
        int idsMax = Math.min(limit(), PRODUCER_IDS_MAX);
        sink.producers(seconds, idsMax, 0, 0);
        groupNames.begin();
        for (long producers = from.count(); producers > 0; producers--) {
            producer();
        }
        long added = from.length();
        sink.producers(seconds, idsMax, added, from.length());
    }

    private void producer() throws RdbException {
        var name = groupNames.next(from);
        long count = from.count();
        if (count == 0) {
            return;
        }
        sink.producer(name);
        for (long left = count; left > 0; left--) {
            var id = from.string(text);
            if (name.isEmpty() || id.isEmpty()) {
                throw damaged();
            }
            sink.producerId(id, lengths());
        }
        sink.endProducer();
    }

    private int limit() throws RdbException {
        long limit = from.length();
        if (limit < 1 || limit > PRODUCER_LIMIT_MAX) {
            throw damaged();
        }
        return (int) limit;
    }

    /// Skips a stream, without checking the content of its strings.
    static void skip(int type, RdbReader from) throws RdbException {
        for (long left = from.count(); left > 0; left--) {
            from.skipString();
            from.skipString();
        }
        skipLengths(type == RdbType.STREAM ? 3 : 8, from);
        for (long left = from.count(); left > 0; left--) {
            from.skipString();
            skipLengths(type == RdbType.STREAM ? 2 : 3, from);
            for (long pending = from.count(); pending > 0; pending--) {
                from.skip(ID_BYTES + Long.BYTES);
                from.length();
            }
            for (long consumers = from.count(); consumers > 0; consumers--) {
                from.skipString();
                from.skip(hasActiveTime(type) ? 2 * Long.BYTES : Long.BYTES);
                for (long pending = from.count(); pending > 0; pending--) {
                    from.skip(ID_BYTES);
                }
            }
        }
        if (type == RdbType.STREAM_4) {
            skipProducers(from);
        }
    }

    /// Skips the data after the groups in files of Redis 8.6.
    private static void skipProducers(RdbReader from) throws RdbException {
        skipLengths(2, from);
        for (long producers = from.count(); producers > 0; producers--) {
            from.skipString();
            for (long ids = from.count(); ids > 0; ids--) {
                from.skipString();
                skipLengths(2, from);
            }
        }
        skipLengths(2, from);
    }

    private static boolean hasActiveTime(int type) {
        return type == RdbType.STREAM_3 || type == RdbType.STREAM_4;
    }

    private static void skipLengths(int count, RdbReader from) throws RdbException {
        for (int i = 0; i < count; i++) {
            from.length();
        }
    }

    private void chunk(StreamId first) throws RdbException {
        chunk.nextNumber(text);
        chunk.nextNumber(text);
        int names = pairs();
        words.names.open(chunk);
        for (int i = 0; i < names; i++) {
            chunk.next(text);
        }
        if (chunk.nextNumber(text) != 0) {
            throw damaged();
        }
        sink.chunk(new SharedNames(index -> words.names.at(index / 2), names));
        while (chunk.hasNext()) {
            long flags = chunk.nextNumber(text);
            var id = new StreamId(first.ms() + chunk.nextNumber(text), first.seq() + chunk.nextNumber(text));
            boolean isSame = (flags & SAME_FIELDS) != 0;
            int pairs = isSame ? names : pairs();
            words.open(chunk, isSame);
            for (int i = 0; i < (isSame ? pairs : 2 * pairs); i++) {
                chunk.next(text);
            }
            chunk.nextNumber(text);
            if ((flags & DELETED) == 0) {
                entry(id, pairs);
            }
        }
    }

    /// Reads the number of fields of an entry, and checks that it is in range.
    private int pairs() throws RdbException {
        long pairs = chunk.nextNumber(text);
        if (pairs < 1 || pairs > Slice.VALUE_BYTES_MAX / 2) {
            throw damaged();
        }
        return (int) pairs;
    }

    private void entry(StreamId id, int pairs) throws RdbException {
        if (!id.isAfter(last) || !Streams.isStorable(words, 0, pairs)) {
            throw damaged();
        }
        last = id;
        count++;
        sink.entry(id, words, pairs);
    }

    /// Returns the names and values of an entry, alternating, by index. They are decoded again at each use, so this is
    /// fast only for ascending indexes.
    private static final class Words implements IntFunction<Slice> {
        private final Walk names = new Walk();
        private final Walk values = new Walk();
        private boolean isSame;

        /// @param hasSameFields whether the names are those of the chunk's first entry, so that only the
        /// values follow
        void open(PackedEntries at, boolean hasSameFields) {
            isSame = hasSameFields;
            values.open(at);
        }

        @Override
        public Slice apply(int index) {
            if (!isSame) {
                return values.at(index);
            }
            return (index % 2 == 0 ? names : values).at(index / 2);
        }
    }

    /// Reads the entries of a chunk a second time, by index, counted from a given entry.
    private static final class Walk {
        private final PackedEntries entries = new PackedEntries();
        private final RdbString shown = new RdbString();
        private Slice current = new Slice();

        void open(PackedEntries at) {
            entries.open(at);
        }

        Slice at(int index) {
            try {
                if (index < entries.read() - 1) {
                    entries.restart();
                }
                while (entries.read() <= index) {
                    current = entries.next(shown);
                }
                return current;
            } catch (RdbException e) {
                throw new AssertionError("the entry was readable before, but not the second time", e);
            }
        }
    }

    private void group(boolean knowsReads) throws RdbException {
        var name = groupNames.next(from);
        var delivered = lengths();
        long read = knowsReads ? from.length() : StreamGroup.UNKNOWN;
        sink.group(name, delivered, Math.max(read, StreamGroup.UNKNOWN)); // lower after an overflow
        if (!pending.readList()) {
            throw damaged();
        }
        consumerNames.begin();
        for (long left = from.count(); left > 0; left--) {
            var consumer = consumerNames.next(from);
            long seenMs = from.littleEndian();
            sink.consumer(consumer, seenMs, hasActiveTime(type) ? from.littleEndian() : seenMs);
            for (long own = from.count(); own > 0; own--) {
                var id = pending.readId();
                if (!pending.take(id)) {
                    throw damaged();
                }
                sink.pending(id, pending.deliveredMs(), pending.deliveries());
            }
        }
        if (!pending.isAllTaken()) {
            throw damaged();
        }
    }

    /// Checks that names are in ascending order.
    private static final class Names implements AutoCloseable {
        private RdbString current = new RdbString();
        private RdbString other = new RdbString();
        private @Nullable Slice last;

        void begin() {
            last = null;
        }

        Slice next(RdbReader from) throws RdbException {
            var name = from.string(current);
            if (last != null && Memory.compare(last.address(), last.length(), name.address(), name.length()) >= 0) {
                throw damaged();
            }
            last = name;
            var free = other;
            other = current;
            current = free;
            return name;
        }

        @Override
        public void close() {
            current.close();
            other.close();
        }
    }

    private StreamId lengths() throws RdbException {
        long ms = from.length();
        return new StreamId(ms, from.length());
    }

    private static StreamId id(Slice bytes) throws RdbException {
        if (bytes.length() != ID_BYTES) {
            throw damaged();
        }
        return new StreamId(
                Long.reverseBytes(Memory.getLong(bytes.address())),
                Long.reverseBytes(Memory.getLong(bytes.address() + 8)));
    }

    private static RdbException damaged() {
        return new RdbException("a stream is damaged");
    }

    @Override
    public void close() {
        block.close();
        text.close();
        words.names.shown.close();
        words.values.shown.close();
        groupNames.close();
        consumerNames.close();
        pending.close();
    }
}
