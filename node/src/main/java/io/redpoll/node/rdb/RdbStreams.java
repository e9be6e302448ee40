package io.redpoll.node.rdb;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.store.stream.PendingEntries;
import io.redpoll.node.store.stream.StreamContent;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.node.store.stream.StreamProducers;

/// Writes streams in the format of RDB files; [RdbStreamReader] reads them. The format, with the additions of
/// later versions of Redis (rdb.c):
///
/// ```
/// n chunks: id · listpack
/// entries · last id · first id, greatest deleted id, entries added (since 7.0)
/// n groups: name · last id · entries read (since 7.0)
///           · n pending: id · time · deliveries
///           · n consumers: name · seen · active (since 7.2) · n ids of pending entries
///           · n ids of released entries, in the order of their release (since 8.8)
/// seconds and number of ids that are kept · n producers: name · n ids: name · id of the entry (since 8.6)
///           · ids added · entries sent again
/// ```
///
/// The id of a chunk or of a pending entry takes 16 bytes, big-endian. A timestamp takes 8 bytes. All other numbers use
/// RDB's length encoding.
///
/// In the formats before Redis 8.8, every pending entry has a consumer. There, the released entries belong to the
/// consumer with the empty name. They have the delivery time 0, so other consumers can still claim them at once.
final class RdbStreams {
    private static final int ID_BYTES = 16;

    private RdbStreams() {}

    static void write(StreamContent stream, RdbWriter writer) {
        var producers = writer.version().storesStreamProducerIds() ? stream.producers() : null;
        int rdbType = chooseType(stream, writer.version());
        writer.writeTypeAndKey(rdbType);
        writer.writeLength(stream.chunkCount());
        stream.forEachChunk((ms, seq, packed) -> {
            writer.writeLength(ID_BYTES);
            writeRawId(ms, seq, writer);
            writer.writeNonIntegerString(packed);
        });
        writer.writeLength(stream.length());
        writeLengthEncodedId(stream.lastId(), writer);
        if (rdbType != RdbType.STREAM) {
            writeLengthEncodedId(stream.firstId(), writer);
            writeLengthEncodedId(stream.maxDeletedId(), writer);
            writer.writeLength(stream.entriesAdded());
        }
        writer.writeLength(stream.groupCount());
        for (int i = 0; i < stream.groupCount(); i++) {
            writeConsumerGroup(stream.group(i), rdbType, writer);
        }
        if (producers != null) {
            writeProducers(producers, writer);
        } else if (rdbType == RdbType.STREAM_5) {
            writeUnusedProducers(writer);
        } else if (rdbType == RdbType.STREAM_2 && writer.version() == RdbVersion.AUTO) {
            ActiveTimesField.writeIfNeeded(stream, writer);
        }
    }

    private static int chooseType(StreamContent stream, RdbVersion version) {
        if (version.storesReleasedStreamEntries() && stream.hasReleasedEntries()) {
            return RdbType.STREAM_5;
        }
        if (version.storesStreamProducerIds() && stream.producers() != null) {
            return RdbType.STREAM_4;
        }
        if (!version.hasRedis7Features()) {
            return RdbType.STREAM;
        }
        return version.storesConsumerActiveTime() ? RdbType.STREAM_3 : RdbType.STREAM_2;
    }

    private static void writeUnusedProducers(RdbWriter writer) {
        writer.writeLength(EncodingConfig.DEFAULT.streamIdempotencySeconds());
        writer.writeLength(EncodingConfig.DEFAULT.streamIdempotentIdsMax());
        writer.writeLength(0); // producers
        writer.writeLength(0); // ids added
        writer.writeLength(0); // entries sent again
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

    private static void writeConsumerGroup(StreamGroup group, int rdbType, RdbWriter writer) {
        writer.writeString(group.name());
        writeLengthEncodedId(group.lastDeliveredId(), writer);
        if (rdbType != RdbType.STREAM) {
            writer.writeLength(group.entriesRead());
        }
        writer.writeLength(group.pendingCount());
        for (var pending = group.pendingEntries(); pending.next(); ) {
            writeRawId(pending.idMs(), pending.idSeq(), writer);
            writer.writeLittleEndian(pending.deliveredAtMs(), 8);
            writer.writeLength(pending.deliveryCount());
        }
        writeConsumers(group, rdbType, writer);
        if (rdbType == RdbType.STREAM_5) {
            writer.writeLength(group.releasedCount());
            writeReleasedIds(group, writer);
        }
    }

    private static void writeConsumers(StreamGroup group, int rdbType, RdbWriter writer) {
        boolean assignsReleasedEntries = rdbType != RdbType.STREAM_5 && group.releasedCount() > 0;
        boolean addsConsumer = assignsReleasedEntries
                && (group.consumerCount() == 0 || !group.consumer(0).name().isEmpty());
        writer.writeLength(group.consumerCount() + (addsConsumer ? 1L : 0L));
        if (addsConsumer) {
            writer.writeLength(0); // the empty name
            writeConsumerTimes(0, 0, rdbType, writer);
            writer.writeLength(group.releasedCount());
            writeReleasedIds(group, writer);
        }
        for (int i = 0; i < group.consumerCount(); i++) {
            var consumer = group.consumer(i);
            boolean getsReleasedEntries =
                    assignsReleasedEntries && consumer.name().isEmpty();
            writer.writeString(consumer.name());
            writeConsumerTimes(consumer.seenTimeMs(), consumer.activeTimeMs(), rdbType, writer);
            writer.writeLength(consumer.pendingCount() + (getsReleasedEntries ? group.releasedCount() : 0));
            for (PendingEntries pending = consumer.pendingEntries(); pending.next(); ) {
                writeRawId(pending.idMs(), pending.idSeq(), writer);
            }
            if (getsReleasedEntries) {
                writeReleasedIds(group, writer);
            }
        }
    }

    private static void writeConsumerTimes(long seenMs, long activeMs, int rdbType, RdbWriter writer) {
        writer.writeLittleEndian(seenMs, 8);
        if (rdbType >= RdbType.STREAM_3) {
            writer.writeLittleEndian(activeMs, 8);
        }
    }

    private static void writeReleasedIds(StreamGroup group, RdbWriter writer) {
        group.forEachReleasedEntry((id, _) -> writeRawId(id.ms(), id.seq(), writer));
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
