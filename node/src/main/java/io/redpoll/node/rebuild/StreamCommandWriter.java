package io.redpoll.node.rebuild;

import io.redpoll.node.store.stream.PendingEntries;
import io.redpoll.node.store.stream.StreamContent;
import io.redpoll.node.store.stream.StreamEntries;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamProducers;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;

/// Writes a stream as the commands that rebuild it: its entries, its metadata, and its groups with their pending
/// entries.
final class StreamCommandWriter {
    private static final byte[] XADD = KeyCommandWriter.word("XADD");
    private static final byte[] XSETID = KeyCommandWriter.word("XSETID");
    private static final byte[] XGROUP = KeyCommandWriter.word("XGROUP");
    private static final byte[] XCLAIM = KeyCommandWriter.word("XCLAIM");

    private StreamCommandWriter() {}

    /// @param between called between two commands
    static void write(Slice key, StreamContent stream, RespWriter text, Runnable between) {
        if (stream.length() == 0) {
            createEmpty(key, text);
        }
        for (var entries = stream.entries(); entries.next(); ) {
            between.run();
            entry(key, entries, text);
        }
        metadata(key, stream, text, between);
    }

    /// Writes the current entry.
    static void entry(Slice key, StreamEntries entries, RespWriter text) {
        text.array(3 + 2 * entries.fieldCount());
        text.bulk(XADD);
        text.bulk(key);
        text.bulk(entries.idText());
        while (entries.nextField()) {
            text.bulk(entries.fieldName());
            text.bulk(entries.value());
        }
    }

    /// Writes all that follows the entries.
    static void metadata(Slice key, StreamContent stream, RespWriter text, Runnable between) {
        text.array(7);
        text.bulk(XSETID);
        text.bulk(key);
        text.bulk(stream.lastId().toString());
        text.bulk("ENTRIESADDED");
        text.bulk(stream.entriesAdded());
        text.bulk("MAXDELETEDID");
        text.bulk(stream.maxDeletedId().toString());
        for (int i = 0; i < stream.groupCount(); i++) {
            between.run();
            group(key, stream.group(i), text, between);
        }
        var producers = stream.producers();
        if (producers != null) {
            producers(key, producers, text, between);
        }
    }

    private static void producers(Slice key, StreamProducers producers, RespWriter text, Runnable between) {
        text.array(6);
        text.bulk("XCFGSET");
        text.bulk(key);
        text.bulk("IDMP-DURATION");
        text.bulk(producers.retentionSeconds());
        text.bulk("IDMP-MAXSIZE");
        text.bulk(producers.idsMax());
        for (int i = 0; i < producers.count(); i++) {
            producers.forEachId(i, (producer, id, entry) -> {
                between.run();
                text.array(5);
                text.bulk("XIDMPRECORD");
                text.bulk(key);
                text.bulk(producer);
                text.bulk(id);
                text.bulk(entry.toString());
            });
        }
    }

    /// As in Redis: adds an entry that is trimmed at once, which leaves an empty stream (aof.c, rewriteStreamObject).
    private static void createEmpty(Slice key, RespWriter text) {
        text.array(7);
        text.bulk(XADD);
        text.bulk(key);
        text.bulk("MAXLEN");
        text.bulk(0);
        text.bulk("0-1");
        text.bulk("x");
        text.bulk("y");
    }

    private static void group(Slice key, StreamGroup group, RespWriter text, Runnable between) {
        text.array(7);
        text.bulk(XGROUP);
        text.bulk("CREATE");
        text.bulk(key);
        text.bulk(group.name());
        text.bulk(group.lastDeliveredId().toString());
        text.bulk("ENTRIESREAD");
        text.bulk(group.entriesRead());
        for (int i = 0; i < group.consumerCount(); i++) {
            between.run();
            var consumer = group.consumer(i);
            text.array(5);
            text.bulk(XGROUP);
            text.bulk("CREATECONSUMER");
            text.bulk(key);
            text.bulk(group.name());
            text.bulk(consumer.name());
            for (var pending = consumer.pendingEntries(); pending.next(); ) {
                between.run();
                claim(key, group, consumer.name(), pending, text);
            }
        }
    }

    /// FORCE makes the entry pending although no consumer had it before. Given twice, it does so even if the entry was
    /// deleted from the stream. Redis accepts that, and skips such an entry.
    private static void claim(Slice key, StreamGroup group, Slice consumer, PendingEntries pending, RespWriter text) {
        text.array(13);
        text.bulk(XCLAIM);
        text.bulk(key);
        text.bulk(group.name());
        text.bulk(consumer);
        text.bulk(0);
        text.bulk(pending.idText());
        text.bulk("TIME");
        text.bulk(pending.deliveredMs());
        text.bulk("RETRYCOUNT");
        text.bulk(pending.deliveryCount());
        text.bulk("JUSTID");
        text.bulk("FORCE");
        text.bulk("FORCE");
    }
}
