package io.redpoll.node.rebuild;

import io.redpoll.node.store.stream.PendingEntries;
import io.redpoll.node.store.stream.StreamConsumer;
import io.redpoll.node.store.stream.StreamContent;
import io.redpoll.node.store.stream.StreamEntries;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.node.store.stream.StreamProducers;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;

/// Writes a stream as the commands that rebuild it: its entries, its metadata, and its groups with their pending
/// entries.
final class StreamCommandWriter {
    private static final byte[] XADD = KeyCommandWriter.asciiBytes("XADD");
    private static final byte[] XSETID = KeyCommandWriter.asciiBytes("XSETID");
    private static final byte[] XGROUP = KeyCommandWriter.asciiBytes("XGROUP");
    private static final byte[] XCLAIM = KeyCommandWriter.asciiBytes("XCLAIM");

    private StreamCommandWriter() {}

    /// @param betweenCommands called between two commands
    static void write(Slice key, StreamContent stream, RespWriter out, Runnable betweenCommands) {
        if (stream.length() == 0) {
            writeEmptyStream(key, out);
        }
        for (var entries = stream.entries(); entries.next(); ) {
            betweenCommands.run();
            writeEntry(key, entries, out);
        }
        writeMetadata(key, stream, out, betweenCommands);
    }

    /// Writes the current entry.
    static void writeEntry(Slice key, StreamEntries entries, RespWriter out) {
        out.array(3 + 2 * entries.fieldCount());
        out.bulk(XADD);
        out.bulk(key);
        out.bulk(entries.idText());
        while (entries.nextField()) {
            out.bulk(entries.fieldName());
            out.bulk(entries.fieldValue());
        }
    }

    /// Writes all that follows the entries.
    static void writeMetadata(Slice key, StreamContent stream, RespWriter out, Runnable betweenCommands) {
        out.array(7);
        out.bulk(XSETID);
        out.bulk(key);
        out.bulk(stream.lastId().toString());
        out.bulk("ENTRIESADDED");
        out.bulk(stream.entriesAdded());
        out.bulk("MAXDELETEDID");
        out.bulk(stream.maxDeletedId().toString());
        for (int i = 0; i < stream.groupCount(); i++) {
            betweenCommands.run();
            writeGroup(key, stream.group(i), out, betweenCommands);
        }
        var producers = stream.producers();
        if (producers != null) {
            writeProducers(key, producers, out, betweenCommands);
        }
    }

    private static void writeProducers(Slice key, StreamProducers producers, RespWriter out, Runnable betweenCommands) {
        out.array(6);
        out.bulk("XCFGSET");
        out.bulk(key);
        out.bulk("IDMP-DURATION");
        out.bulk(producers.retentionSeconds());
        out.bulk("IDMP-MAXSIZE");
        out.bulk(producers.idsPerProducerMax());
        for (int i = 0; i < producers.producerCount(); i++) {
            producers.forEachId(i, (producer, id, entry) -> {
                betweenCommands.run();
                out.array(5);
                out.bulk("XIDMPRECORD");
                out.bulk(key);
                out.bulk(producer);
                out.bulk(id);
                out.bulk(entry.toString());
            });
        }
    }

    /// As in Redis: adds an entry that is trimmed at once, which leaves an empty stream (aof.c, rewriteStreamObject).
    private static void writeEmptyStream(Slice key, RespWriter out) {
        out.array(7);
        out.bulk(XADD);
        out.bulk(key);
        out.bulk("MAXLEN");
        out.bulk(0);
        out.bulk("0-1");
        out.bulk("x");
        out.bulk("y");
    }

    private static void writeGroup(Slice key, StreamGroup group, RespWriter out, Runnable betweenCommands) {
        out.array(7);
        out.bulk(XGROUP);
        out.bulk("CREATE");
        out.bulk(key);
        out.bulk(group.name());
        out.bulk(group.lastDeliveredId().toString());
        out.bulk("ENTRIESREAD");
        out.bulk(group.entriesRead());
        for (int i = 0; i < group.consumerCount(); i++) {
            betweenCommands.run();
            var consumer = group.consumer(i);
            out.array(5);
            out.bulk(XGROUP);
            out.bulk("CREATECONSUMER");
            out.bulk(key);
            out.bulk(group.name());
            out.bulk(consumer.name());
            for (var pending = consumer.pendingEntries(); pending.next(); ) {
                betweenCommands.run();
                writeXclaim(key, group, consumer.name(), pending, out);
            }
            writeConsumerTimes(key, group, consumer, out);
        }
        group.forEachReleasedEntry((id, deliveryCount) -> {
            betweenCommands.run();
            writeXnack(key, group, id, deliveryCount, out);
        });
    }

    /// XCLAIM without ids, and with TIME twice: when the consumer was last seen, and when it was last active.
    /// Redis accepts that, and ignores the times.
    private static void writeConsumerTimes(Slice key, StreamGroup group, StreamConsumer consumer, RespWriter out) {
        out.array(9);
        out.bulk(XCLAIM);
        out.bulk(key);
        out.bulk(group.name());
        out.bulk(consumer.name());
        out.bulk(0);
        out.bulk("TIME");
        out.bulk(consumer.seenTimeMs());
        out.bulk("TIME");
        out.bulk(consumer.activeTimeMs());
    }

    /// FORCE is given twice, as in [#writeXclaim].
    private static void writeXnack(Slice key, StreamGroup group, StreamId id, long deliveryCount, RespWriter out) {
        out.array(11);
        out.bulk("XNACK");
        out.bulk(key);
        out.bulk(group.name());
        out.bulk("FAIL");
        out.bulk("IDS");
        out.bulk(1);
        out.bulk(id.toString());
        out.bulk("RETRYCOUNT");
        out.bulk(deliveryCount);
        out.bulk("FORCE");
        out.bulk("FORCE");
    }

    /// FORCE makes the entry pending although no consumer had it before. Given twice, it does so even if the entry was
    /// deleted from the stream. Redis accepts that, and skips such an entry.
    private static void writeXclaim(
            Slice key, StreamGroup group, Slice consumer, PendingEntries pending, RespWriter out) {
        out.array(13);
        out.bulk(XCLAIM);
        out.bulk(key);
        out.bulk(group.name());
        out.bulk(consumer);
        out.bulk(0);
        out.bulk(pending.idText());
        out.bulk("TIME");
        out.bulk(pending.deliveredAtMs());
        out.bulk("RETRYCOUNT");
        out.bulk(pending.deliveryCount());
        out.bulk("JUSTID");
        out.bulk("FORCE");
        out.bulk("FORCE");
    }
}
