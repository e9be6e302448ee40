package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.StreamConsumer;
import io.redpoll.node.store.stream.StreamEntries;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/// Delivers entries of the opened stream to one consumer of a group: replies with them, marks them as pending, and
/// journals the same commands as Redis, so that the same entries are pending after a replay.
final class StreamDelivery {
    /// The most entries in one XCLAIM of the journal.
    private static final int IDS_MAX = 1000;

    /// The cost of adding an entry to the reply, marking it as pending and journalling it, in the steps of
    /// `Call.expect`.
    static final int STEPS_TO_DELIVER = 10;

    /// About the memory of a pending entry and its records, without names.
    private static final int ENTRY_BYTES = 400;

    /// The limit for one command, even without a ceiling, so that its record fits into a buffer.
    private static final long BYTES_MAX = 1L << 30;

    /// The most records that reading the first entry of a stream writes.
    private static final int RECORDS_OF_A_READ = 4;

    /// One for a new consumer. The journal holds the text of each record twice.
    private static final int COPIES_OF_NAMES = 1 + 2 * RECORDS_OF_A_READ;

    private final Call call;
    private final Streams stream;
    private final Slice key;
    private final StreamGroup group;
    private final Slice name;
    private final long nowMs;

    private @Nullable StreamConsumer consumer;
    private boolean isNew;

    StreamDelivery(Call call, Slice key, StreamGroup group, Slice name) {
        this.call = call;
        this.stream = call.streams();
        this.key = key;
        this.group = group;
        this.name = name;
        this.nowMs = stream.nowMs();
    }

    /// Checks that there is memory for the consumer's name if the consumer does not exist yet. Call it before the
    /// command changes anything. Existing consumers can always continue, so that entries are still processed when
    /// memory is full.
    ///
    /// @throws CommandException if there is no memory for a new consumer
    static void requireConsumer(Call call, StreamGroup group, Slice name) {
        if (group.findConsumer(name) == null) {
            call.requireMemory(name.length());
        }
    }

    /// Reserves the memory to claim this many entries. Call it before the command changes anything.
    void reserve(long entries) {
        reserve(call, entries * bytesPerClaim());
    }

    private static void reserve(Call call, long bytes) {
        if (bytes > BYTES_MAX && !call.cannotBeRefused()) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
        call.memory().reserve(bytes);
    }

    /// Reserves the memory to read the first entry of each stream. Call it before the command changes anything.
    ///
    /// @param nameBytes the length of key, group and consumer, added up over all streams
    static void reserveReads(Call call, int streams, long nameBytes) {
        call.memory().requireRoom(0);
        reserve(call, COPIES_OF_NAMES * nameBytes + (long) RECORDS_OF_A_READ * ENTRY_BYTES * streams);
    }

    /// The journal repeats all names for each claimed entry, and holds that text twice.
    private long bytesPerClaim() {
        return ENTRY_BYTES + 2L * (key.length() + (long) group.name().length() + name.length());
    }

    /// Reserves the memory for one more entry; [#reserveReads] has done that for the first one.
    ///
    /// @return false if the read must end early
    private boolean tryReserveNext(int delivered) {
        return delivered == 0 || call.memory().tryReserveMore(bytesPerClaim(), BYTES_MAX);
    }

    /// The consumer, created if necessary.
    StreamConsumer consumer() {
        var known = consumer;
        if (known == null) {
            known = group.findConsumer(name);
            if (known == null) {
                known = stream.groups().createConsumer(group, name, nowMs);
                isNew = true;
            }
            consumer = known;
            known.setSeenMs(nowMs);
        }
        return known;
    }

    /// Creates the consumer if it does not exist. Since Redis 7.2, this happens even if there is no entry to deliver.
    void createConsumer() {
        consumer();
        if (isNew) {
            journalConsumer();
        }
    }

    /// Replies with an array of the entries that the group has not received yet. There must be at least one.
    ///
    /// @param count the maximum number of entries; 0 for no limit
    void replyNew(long count, boolean noAck) {
        var reply = call.reply();
        int mark = reply.size();
        reply.insertArrayHeader(mark, addNew(count, noAck, false));
        end();
    }

    /// Claims idle entries for the consumer. Replies with an array of these entries, followed by entries that the
    /// group has not received yet. Each entry also contains the milliseconds since its last delivery, and how often
    /// it was delivered.
    ///
    /// @param count the maximum number of entries; 0 for no limit
    void replyClaimed(IdleEntries idle, long count, boolean noAck) {
        createConsumer();
        var reader = consumer();
        var reply = call.reply();
        int mark = reply.size();
        int claimed = 0;
        for (var pending : idle.oldestFirst()) {
            if (!tryReserveNext(claimed)) {
                break;
            }
            var entry = stream.entries(pending.id(), pending.id());
            entry.next();
            replyWithDelivery(entry, nowMs - pending.deliveredMs(), pending.count());
            var id = pending.id();
            stream.groups().recordDelivery(group, reader, id.ms(), id.seq(), nowMs, pending.count() + 1);
            reader.setActiveMs(nowMs);
            journalClaim(id, nowMs, pending.count() + 1);
            claimed++;
        }
        boolean isFull = claimed == IdleEntries.ENTRIES_MAX || (count > 0 && claimed == count);
        int fresh = isFull || !hasNew() ? 0 : addNew(count == 0 ? 0 : count - claimed, noAck, true);
        reply.insertArrayHeader(mark, claimed + fresh);
        end();
    }

    private void replyWithDelivery(StreamEntries entry, long idleMs, long count) {
        call.reply().array(4);
        StreamIds.replyParts(call.reply(), entry);
        call.reply().integer(idleMs);
        call.reply().integer(count);
    }

    /// Whether there are entries that the group has not received yet.
    boolean hasNew() {
        var last = group.lastDeliveredId();
        return !last.equals(StreamId.MAX)
                && stream.entries(last.next(), StreamId.MAX).next();
    }

    /// Adds the entries that the group has not received yet to the reply, and returns their number.
    private int addNew(long count, boolean noAck, boolean showsDelivery) {
        var reader = consumer();
        if (!noAck) {
            reader.setActiveMs(nowMs);
        }
        var from = group.lastDeliveredId().next();
        int shown = 0;
        var entries = stream.entries(from, StreamId.MAX);
        while ((count == 0 || shown < count) && entries.next() && tryReserveNext(shown)) {
            if (showsDelivery) {
                replyWithDelivery(entries, 0, 0);
            } else {
                StreamIds.reply(call.reply(), entries);
            }
            stream.groups().advanceReadPosition(group, entries.ms(), entries.seq());
            if (!noAck) {
                stream.groups().recordDelivery(group, reader, entries.ms(), entries.seq(), nowMs, 1);
            }
            shown++;
        }
        if (!noAck) {
            journalNew(from, shown);
        } else if (isNew) {
            journalConsumer();
        }
        journalLast();
        return shown;
    }

    private void journalNew(StreamId from, int shown) {
        var entries = stream.entries(from, StreamId.MAX);
        var record = call.journalRecord();
        int left = 0;
        for (int i = 0; i < shown && entries.next(); i++) {
            if (left == 0) {
                left = Math.min(IDS_MAX, shown - i);
                record = beginClaim(left);
            }
            record.bulk(entries.idText());
            if (--left == 0) {
                endClaim(record, nowMs, 1);
            }
        }
    }

    /// Replies with an array of the consumer's unacknowledged entries after the given id, with nil for a deleted entry.
    void replyPending(StreamId after, long count) {
        createConsumer();
        var reader = consumer();
        var reply = call.reply();
        int mark = reply.size();
        int shown = 0;
        var pending = stream.groups().pendingFrom(reader, after.equals(StreamId.MAX) ? after : after.next());
        while (!after.equals(StreamId.MAX)
                && (count == 0 || shown < count)
                && pending.next()
                && tryReserveNext(shown)) {
            var entry = stream.entries(pending.id(), pending.id());
            if (entry.next()) {
                StreamIds.reply(reply, entry);
                stream.groups().deliverAgain(group, pending, nowMs);
                journalClaim(pending.idText(), nowMs, pending.deliveryCount());
            } else {
                reply.array(2);
                reply.bulk(pending.idText());
                reply.nilArray();
            }
            shown++;
        }
        reply.insertArrayHeader(mark, shown);
        end();
    }

    /// Whether the consumer was created by this call.
    boolean madeConsumer() {
        return isNew;
    }

    /// Marks the stream as changed, with a keyspace event only if the consumer is new. Must be called last.
    void end() {
        if (isNew) {
            stream.finishChanges(Event.XGROUP_CREATECONSUMER);
        } else {
            stream.finishChangesSilently();
        }
    }

    void journalConsumer() {
        var record = call.journalAs(5);
        record.bulk(JournalKeywords.XGROUP);
        record.bulk("CREATECONSUMER");
        record.bulk(key);
        record.bulk(group.name());
        record.bulk(name);
    }

    /// Journals how far the group has read.
    void journalLast() {
        var record = call.journalAs(7);
        record.bulk(JournalKeywords.XGROUP);
        record.bulk("SETID");
        record.bulk(key);
        record.bulk(group.name());
        record.bulk(stream.idText(group.lastDeliveredId()));
        record.bulk("ENTRIESREAD");
        record.bulk(group.entriesRead());
    }

    /// Journals that an entry is pending for the consumer. If the entry was deleted, the record removes it from the
    /// pending entries instead.
    void journalClaim(Slice id, long deliveredMs, long count) {
        var record = beginClaim(1);
        record.bulk(id);
        endClaim(record, deliveredMs, count);
    }

    /// Like [#journalClaim(Slice, long, long)].
    void journalClaim(StreamId id, long deliveredMs, long count) {
        journalClaim(stream.idText(id), deliveredMs, count);
    }

    private RespWriter beginClaim(int ids) {
        var record = call.journalAs(5 + ids + 8);
        record.bulk(JournalKeywords.XCLAIM);
        record.bulk(key);
        record.bulk(group.name());
        record.bulk(name);
        record.bulk(0);
        return record;
    }

    private void endClaim(RespWriter record, long deliveredMs, long count) {
        record.bulk("TIME");
        record.bulk(deliveredMs);
        record.bulk("RETRYCOUNT");
        record.bulk(count);
        record.bulk("FORCE");
        record.bulk("JUSTID");
        record.bulk("LASTID");
        record.bulk(stream.idText(group.lastDeliveredId()));
    }
}
