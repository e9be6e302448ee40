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
        var producers = to.version().storesProducerIds() ? stream.producers() : null;
        boolean knowsActivity = producers != null || to.version().storesConsumerActiveTime();
        to.writeTypeAndKey(producers != null ? RdbType.STREAM_4 : knowsActivity ? RdbType.STREAM_3 : RdbType.STREAM_2);
        to.writeLength(stream.chunkCount());
        stream.forEachChunk((ms, seq, packed) -> {
            to.writeLength(ID_BYTES);
            writeRawId(ms, seq, to);
            to.writeBlob(packed);
        });
        to.writeLength(stream.length());
        writeLengthEncodedId(stream.lastId(), to);
        writeLengthEncodedId(stream.firstId(), to);
        writeLengthEncodedId(stream.maxDeletedId(), to);
        to.writeLength(stream.entriesAdded());
        to.writeLength(stream.groupCount());
        for (int i = 0; i < stream.groupCount(); i++) {
            writeConsumerGroup(stream.group(i), knowsActivity, to);
        }
        if (producers != null) {
            writeProducers(producers, to);
        }
    }

    private static void writeProducers(StreamProducers producers, RdbWriter to) {
        to.writeLength(producers.retentionSeconds());
        to.writeLength(producers.idsPerProducerMax());
        to.writeLength(producers.producerCount());
        for (int i = 0; i < producers.producerCount(); i++) {
            to.writeString(producers.producerName(i));
            to.writeLength(producers.idCount(i));
            producers.forEachId(i, (producer, id, entry) -> {
                to.writeString(id);
                writeLengthEncodedId(entry, to);
            });
        }
        to.writeLength(producers.idsAdded());
        to.writeLength(producers.duplicateCount());
    }

    private static void writeConsumerGroup(StreamGroup group, boolean hasActiveTime, RdbWriter to) {
        to.writeString(group.name());
        writeLengthEncodedId(group.lastDeliveredId(), to);
        to.writeLength(group.entriesRead());
        to.writeLength(group.pendingCount());
        for (var pending = group.pendingEntries(); pending.next(); ) {
            writeRawId(pending.idMs(), pending.idSeq(), to);
            to.writeLittleEndian(pending.deliveredAtMs(), 8);
            to.writeLength(pending.deliveryCount());
        }
        to.writeLength(group.consumerCount());
        for (int i = 0; i < group.consumerCount(); i++) {
            var consumer = group.consumer(i);
            to.writeString(consumer.name());
            to.writeLittleEndian(consumer.seenTimeMs(), 8);
            if (hasActiveTime) {
                to.writeLittleEndian(consumer.activeTimeMs(), 8);
            }
            to.writeLength(consumer.pendingCount());
            for (PendingEntries pending = consumer.pendingEntries(); pending.next(); ) {
                writeRawId(pending.idMs(), pending.idSeq(), to);
            }
        }
    }

    private static void writeLengthEncodedId(StreamId id, RdbWriter to) {
        to.writeLength(id.ms());
        to.writeLength(id.seq());
    }

    private static void writeRawId(long ms, long seq, RdbWriter to) {
        to.writeLittleEndian(Long.reverseBytes(ms), 8);
        to.writeLittleEndian(Long.reverseBytes(seq), 8);
    }
}
