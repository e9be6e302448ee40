package io.redpoll.node.rdb;

import io.redpoll.node.store.stream.PendingEntries;
import io.redpoll.node.store.stream.StreamContent;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.node.store.stream.StreamProducers;

/// Writes streams in the format of RDB files; [RdbStreamReader] reads them. The format, with the additions of Redis 7.0
/// and 7.2 (rdb.c):
///
/// ```
/// n chunks: id · listpack
/// entries · last id · first id, greatest deleted id, entries added (since 7.0)
/// n groups: name · last id · entries read (since 7.0)
///           · n pending: id · time · deliveries
///           · n consumers: name · seen · active (since 7.2) · n ids of pending entries
/// seconds and number of ids that are kept · n producers: name · n ids: name · id of the entry (since 8.6)
///           · ids added · entries sent again
/// ```
///
/// The id of a chunk or of a pending entry takes 16 bytes, big-endian. A timestamp takes 8 bytes. All other numbers use
/// RDB's length encoding.
final class RdbStreams {
    private static final int ID_BYTES = 16;

    private RdbStreams() {}

    static void write(StreamContent stream, RdbWriter to) {
        var producers = to.version().knowsProducers() ? stream.producers() : null;
        boolean knowsActivity = producers != null || to.version().knowsActivity();
        to.type(producers != null ? RdbType.STREAM_4 : knowsActivity ? RdbType.STREAM_3 : RdbType.STREAM_2);
        to.length(stream.chunks());
        stream.forEachChunk((ms, seq, packed) -> {
            to.length(ID_BYTES);
            id(ms, seq, to);
            to.blob(packed);
        });
        to.length(stream.length());
        lengths(stream.last(), to);
        lengths(stream.first(), to);
        lengths(stream.deleted(), to);
        to.length(stream.added());
        to.length(stream.groups());
        for (int i = 0; i < stream.groups(); i++) {
            write(stream.group(i), knowsActivity, to);
        }
        if (producers != null) {
            write(producers, to);
        }
    }

    private static void write(StreamProducers producers, RdbWriter to) {
        to.length(producers.seconds());
        to.length(producers.idsMax());
        to.length(producers.count());
        for (int i = 0; i < producers.count(); i++) {
            to.string(producers.name(i));
            to.length(producers.ids(i));
            producers.forEach(i, (producer, id, entry) -> {
                to.string(id);
                lengths(entry, to);
            });
        }
        to.length(producers.added());
        to.length(producers.duplicates());
    }

    private static void write(StreamGroup group, boolean knowsActivity, RdbWriter to) {
        to.string(group.name());
        lengths(group.last(), to);
        to.length(group.read());
        to.length(group.pendingCount());
        for (var pending = group.pending(); pending.next(); ) {
            id(pending.ms(), pending.seq(), to);
            to.littleEndian(pending.deliveredMs(), 8);
            to.length(pending.count());
        }
        to.length(group.consumers());
        for (int i = 0; i < group.consumers(); i++) {
            var consumer = group.consumer(i);
            to.string(consumer.name());
            to.littleEndian(consumer.seenMs(), 8);
            if (knowsActivity) {
                to.littleEndian(consumer.activeMs(), 8);
            }
            to.length(consumer.pendingCount());
            for (PendingEntries pending = consumer.pending(); pending.next(); ) {
                id(pending.ms(), pending.seq(), to);
            }
        }
    }

    private static void lengths(StreamId id, RdbWriter to) {
        to.length(id.ms());
        to.length(id.seq());
    }

    private static void id(long ms, long seq, RdbWriter to) {
        to.littleEndian(Long.reverseBytes(ms), 8);
        to.littleEndian(Long.reverseBytes(seq), 8);
    }
}
