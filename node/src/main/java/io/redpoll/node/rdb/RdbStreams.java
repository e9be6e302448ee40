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

    static void write(StreamContent stream, RdbWriter writer) {
        var producers = writer.version().storesStreamProducerIds() ? stream.producers() : null;
        boolean hasActiveTime = producers != null || writer.version().storesConsumerActiveTime();
        writer.writeTypeAndKey(
                producers != null ? RdbType.STREAM_4 : hasActiveTime ? RdbType.STREAM_3 : RdbType.STREAM_2);
        writer.writeLength(stream.chunkCount());
        stream.forEachChunk((ms, seq, packed) -> {
            writer.writeLength(ID_BYTES);
            writeRawId(ms, seq, writer);
            writer.writeNonIntegerString(packed);
        });
        writer.writeLength(stream.length());
        writeLengthEncodedId(stream.lastId(), writer);
        writeLengthEncodedId(stream.firstId(), writer);
        writeLengthEncodedId(stream.maxDeletedId(), writer);
        writer.writeLength(stream.entriesAdded());
        writer.writeLength(stream.groupCount());
        for (int i = 0; i < stream.groupCount(); i++) {
            writeConsumerGroup(stream.group(i), hasActiveTime, writer);
        }
        if (producers != null) {
            writeProducers(producers, writer);
        }
    }

    private static void writeProducers(StreamProducers producers, RdbWriter writer) {
        writer.writeLength(producers.retentionSeconds());
        writer.writeLength(producers.idsPerProducerMax());
        writer.writeLength(producers.producerCount());
        for (int i = 0; i < producers.producerCount(); i++) {
            writer.writeString(producers.producerName(i));
            writer.writeLength(producers.idCount(i));
            producers.forEachId(i, (producer, id, entry) -> {
                writer.writeString(id);
                writeLengthEncodedId(entry, writer);
            });
        }
        writer.writeLength(producers.idsAdded());
        writer.writeLength(producers.duplicateCount());
    }

    private static void writeConsumerGroup(StreamGroup group, boolean hasActiveTime, RdbWriter writer) {
        writer.writeString(group.name());
        writeLengthEncodedId(group.lastDeliveredId(), writer);
        writer.writeLength(group.entriesRead());
        writer.writeLength(group.pendingCount());
        for (var pending = group.pendingEntries(); pending.next(); ) {
            writeRawId(pending.idMs(), pending.idSeq(), writer);
            writer.writeLittleEndian(pending.deliveredAtMs(), 8);
            writer.writeLength(pending.deliveryCount());
        }
        writer.writeLength(group.consumerCount());
        for (int i = 0; i < group.consumerCount(); i++) {
            var consumer = group.consumer(i);
            writer.writeString(consumer.name());
            writer.writeLittleEndian(consumer.seenTimeMs(), 8);
            if (hasActiveTime) {
                writer.writeLittleEndian(consumer.activeTimeMs(), 8);
            }
            writer.writeLength(consumer.pendingCount());
            for (PendingEntries pending = consumer.pendingEntries(); pending.next(); ) {
                writeRawId(pending.idMs(), pending.idSeq(), writer);
            }
        }
    }

    private static void writeLengthEncodedId(StreamId id, RdbWriter writer) {
        writer.writeLength(id.ms());
        writer.writeLength(id.seq());
    }

    private static void writeRawId(long ms, long seq, RdbWriter writer) {
        writer.writeLittleEndian(Long.reverseBytes(ms), 8);
        writer.writeLittleEndian(Long.reverseBytes(seq), 8);
    }
}
