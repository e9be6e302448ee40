package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.PendingEntries;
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
    private static final int IDS_PER_XCLAIM_MAX = 1000;

    /// The cost of adding an entry to the reply, marking it as pending and journalling it, in the steps of
    /// `Call.expectWork`.
    static final int STEPS_PER_DELIVERY = 10;

    /// About the memory of a pending entry and its records, without names.
    private static final int BYTES_PER_PENDING_ENTRY = 400;

    /// The limit for one command, even without a ceiling, so that its record fits into a buffer.
    private static final long RESERVED_BYTES_MAX = 1L << 30;

    /// The most records that reading the first entry of a stream writes.
    private static final int RECORDS_PER_READ_MAX = 4;

    /// One for a new consumer. The journal holds the text of each record twice.
    private static final int NAME_COPIES_PER_READ = 1 + 2 * RECORDS_PER_READ_MAX;

    private final Call call;
    private final Streams stream;
    private final Slice key;
    private final StreamGroup group;
    private final Slice consumerName;
    private final long nowMs;

    private @Nullable StreamConsumer consumer;
    private boolean isConsumerNew;

    StreamDelivery(Call call, Slice key, StreamGroup group, Slice consumerName) {
        this.call = call;
        this.stream = call.streams();
        this.key = key;
        this.group = group;
        this.consumerName = consumerName;
        this.nowMs = stream.nowMs();
    }

    /// Checks that there is memory for the consumer's name if the consumer does not exist yet. Call it before the
    /// command changes anything. Existing consumers can always continue, so that entries are still processed when
    /// memory is full.
    ///
    /// @throws CommandException if there is no memory for a new consumer
    static void requireMemoryForConsumer(Call call, StreamGroup group, Slice consumerName) {
        if (group.findConsumer(consumerName) == null) {
            call.requireMemory(consumerName.length());
        }
    }

    /// Reserves the memory to claim this many entries. Call it before the command changes anything.
    void reserveForClaims(long entryCount) {
        reserveBytes(call, entryCount * bytesPerClaim());
    }

    /// Reserves memory for what a command adds and journals. Call it before the command changes anything.
    static void reserveBytes(Call call, long bytes) {
        if (bytes > RESERVED_BYTES_MAX && !call.cannotBeRefused()) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
        call.memory().reserveOffHeap(bytes);
    }

    /// Reserves the memory to read the first entry of each stream. Call it before the command changes anything.
    ///
    /// @param nameBytes the length of key, group and consumer, added up over all streams
    static void reserveForReads(Call call, int streamCount, long nameBytes) {
        call.memory().requireOffHeapRoom(0);
        reserveBytes(
                call,
                NAME_COPIES_PER_READ * nameBytes + (long) RECORDS_PER_READ_MAX * BYTES_PER_PENDING_ENTRY * streamCount);
    }

    /// The journal repeats all names for each claimed entry, and holds that text twice.
    private long bytesPerClaim() {
        return BYTES_PER_PENDING_ENTRY
                + 2L * (key.length() + (long) group.name().length() + consumerName.length());
    }

    /// Reserves the memory for one more entry; [#reserveForReads] has done that for the first one.
    ///
    /// @return false if the read must end early
    private boolean tryReserveNextEntry(int deliveredCount) {
        return deliveredCount == 0 || call.memory().tryReserveMoreOffHeap(bytesPerClaim(), RESERVED_BYTES_MAX);
    }

    /// The consumer, created if necessary.
    StreamConsumer findOrCreateConsumer() {
        var foundConsumer = consumer;
        if (foundConsumer == null) {
            foundConsumer = group.findConsumer(consumerName);
            if (foundConsumer == null) {
                foundConsumer = stream.groups().createConsumer(group, consumerName, nowMs);
                isConsumerNew = true;
            }
            consumer = foundConsumer;
            foundConsumer.setSeenTimeMs(nowMs);
        }
        return foundConsumer;
    }

    /// Creates the consumer if it does not exist. Since Redis 7.2, this happens even if there is no entry to deliver.
    void ensureConsumerExists() {
        findOrCreateConsumer();
        if (isConsumerNew) {
            journalCreateConsumer();
        }
    }

    /// Replies with an array of the entries that the group has not received yet. There must be at least one.
    ///
    /// @param entriesMax the maximum number of entries; 0 for no limit
    void replyNewEntries(long entriesMax, boolean noAck) {
        var reply = call.reply();
        int replyStartIndex = reply.size();
        reply.insertArrayHeader(replyStartIndex, deliverNewEntries(entriesMax, noAck, false));
        markStreamChanged();
    }

    /// Claims idle entries for the consumer. Replies with an array of these entries, followed by entries that the
    /// group has not received yet. Each entry also contains the milliseconds since its last delivery, and how often
    /// it was delivered.
    ///
    /// @param entriesMax the maximum number of entries; 0 for no limit
    void claimIdleAndReply(IdleEntries idleEntries, long entriesMax, boolean noAck) {
        ensureConsumerExists();
        var readingConsumer = findOrCreateConsumer();
        var reply = call.reply();
        int replyStartIndex = reply.size();
        int claimedCount = 0;
        for (var pending : idleEntries.oldestFirst()) {
            if (!tryReserveNextEntry(claimedCount)) {
                break;
            }
            var entry = stream.entries(pending.id(), pending.id());
            entry.next();
            replyWithDeliveryInfo(entry, nowMs - pending.deliveredMs(), pending.deliveryCount());
            var id = pending.id();
            long deliveryCount = PendingEntries.nextDeliveryCount(pending.deliveryCount());
            stream.groups().recordDelivery(group, readingConsumer, id.ms(), id.seq(), nowMs, deliveryCount);
            readingConsumer.setActiveTimeMs(nowMs);
            journalClaim(id, nowMs, deliveryCount);
            claimedCount++;
        }
        boolean hasReachedLimit =
                claimedCount == IdleEntries.CLAIMED_ENTRIES_MAX || (entriesMax > 0 && claimedCount == entriesMax);
        int newEntryCount = hasReachedLimit || !hasNewEntries()
                ? 0
                : deliverNewEntries(entriesMax == 0 ? 0 : entriesMax - claimedCount, noAck, true);
        reply.insertArrayHeader(replyStartIndex, claimedCount + newEntryCount);
        markStreamChanged();
    }

    private void replyWithDeliveryInfo(StreamEntries entry, long idleMs, long deliveryCount) {
        call.reply().array(4);
        StreamIds.replyIdAndFields(call.reply(), entry);
        call.reply().integer(idleMs);
        call.reply().integer(deliveryCount);
    }

    /// Whether there are entries that the group has not received yet.
    boolean hasNewEntries() {
        var lastDeliveredId = group.lastDeliveredId();
        return !lastDeliveredId.equals(StreamId.MAX)
                && stream.entries(lastDeliveredId.next(), StreamId.MAX).next();
    }

    /// Adds the entries that the group has not received yet to the reply, and returns their number.
    private int deliverNewEntries(long entriesMax, boolean noAck, boolean withDeliveryInfo) {
        var readingConsumer = findOrCreateConsumer();
        if (!noAck) {
            readingConsumer.setActiveTimeMs(nowMs);
        }
        var firstId = group.lastDeliveredId().next();
        int repliedCount = 0;
        var entries = stream.entries(firstId, StreamId.MAX);
        while ((entriesMax == 0 || repliedCount < entriesMax) && entries.next() && tryReserveNextEntry(repliedCount)) {
            if (withDeliveryInfo) {
                replyWithDeliveryInfo(entries, 0, 0);
            } else {
                StreamIds.replyEntry(call.reply(), entries);
            }
            stream.groups().advanceReadPosition(group, entries.idMs(), entries.idSeq());
            if (!noAck) {
                stream.groups().recordDelivery(group, readingConsumer, entries.idMs(), entries.idSeq(), nowMs, 1);
            }
            repliedCount++;
        }
        if (GroupPositions.hasReadTooMany(call, group)) {
            GroupPositions.lowerEntriesRead(call, group);
        }
        if (!noAck) {
            journalNewDeliveries(firstId, repliedCount);
        } else if (isConsumerNew) {
            journalCreateConsumer();
        }
        journalLastDeliveredId();
        return repliedCount;
    }

    private void journalNewDeliveries(StreamId firstId, int entryCount) {
        var entries = stream.entries(firstId, StreamId.MAX);
        var journalRecord = call.journalRecord();
        int idsLeftInRecord = 0;
        for (int i = 0; i < entryCount && entries.next(); i++) {
            if (idsLeftInRecord == 0) {
                idsLeftInRecord = Math.min(IDS_PER_XCLAIM_MAX, entryCount - i);
                journalRecord = beginXclaimRecord(idsLeftInRecord);
            }
            journalRecord.bulk(entries.idText());
            if (--idsLeftInRecord == 0) {
                endXclaimRecord(journalRecord, nowMs, 1);
            }
        }
    }

    /// Replies with an array of the consumer's unacknowledged entries after the given id, with nil for a deleted entry.
    void replyPendingEntries(StreamId afterId, long entriesMax) {
        ensureConsumerExists();
        var readingConsumer = findOrCreateConsumer();
        var reply = call.reply();
        int replyStartIndex = reply.size();
        int repliedCount = 0;
        boolean isAnyRedelivered = false;
        var pending =
                stream.groups().pendingFrom(readingConsumer, afterId.equals(StreamId.MAX) ? afterId : afterId.next());
        while (!afterId.equals(StreamId.MAX)
                && (entriesMax == 0 || repliedCount < entriesMax)
                && pending.next()
                && tryReserveNextEntry(repliedCount)) {
            var entry = stream.entries(pending.id(), pending.id());
            if (entry.next()) {
                StreamIds.replyEntry(reply, entry);
                stream.groups().recordRedelivery(group, pending, nowMs);
                journalClaim(pending.idText(), nowMs, pending.deliveryCount());
                isAnyRedelivered = true;
            } else {
                reply.array(2);
                reply.bulk(pending.idText());
                reply.nilArray();
            }
            repliedCount++;
        }
        reply.insertArrayHeader(replyStartIndex, repliedCount);
        if (isAnyRedelivered) {
            journalActiveTimeUnlessEqualTo(nowMs);
        }
        markStreamChanged();
    }

    /// Whether the consumer was created by this call.
    boolean hasCreatedConsumer() {
        return isConsumerNew;
    }

    /// Marks the stream as changed, with a keyspace event only if the consumer is new. Must be called last.
    void markStreamChanged() {
        if (isConsumerNew) {
            stream.finishChanges(Event.XGROUP_CREATECONSUMER);
        } else {
            stream.finishChangesSilently();
        }
    }

    void journalCreateConsumer() {
        var journalRecord = call.journalAs(5);
        journalRecord.bulk(JournalKeywords.XGROUP);
        journalRecord.bulk("CREATECONSUMER");
        journalRecord.bulk(key);
        journalRecord.bulk(group.name());
        journalRecord.bulk(consumerName);
    }

    /// A replay takes the delivery time of the last claim as the time at which the consumer was active. This
    /// journals a correction if that would be wrong: XCLAIM without ids, with the times when it was seen and
    /// active.
    void journalActiveTimeUnlessEqualTo(long deliveredMs) {
        long activeMs = findOrCreateConsumer().activeTimeMs();
        if (activeMs == deliveredMs) {
            return;
        }
        var journalRecord = call.journalAs(9);
        journalRecord.bulk(JournalKeywords.XCLAIM);
        journalRecord.bulk(key);
        journalRecord.bulk(group.name());
        journalRecord.bulk(consumerName);
        journalRecord.bulk(0);
        journalRecord.bulk("TIME");
        journalRecord.bulk(nowMs);
        journalRecord.bulk("TIME");
        journalRecord.bulk(activeMs);
    }

    /// Journals how far the group has read.
    void journalLastDeliveredId() {
        GroupPositions.journal(call, key, group);
    }

    /// Journals that an entry is pending for the consumer. If the entry was deleted, the record removes it from the
    /// pending entries instead.
    void journalClaim(Slice id, long deliveredMs, long deliveryCount) {
        var journalRecord = beginXclaimRecord(1);
        journalRecord.bulk(id);
        endXclaimRecord(journalRecord, deliveredMs, deliveryCount);
    }

    /// Like [#journalClaim(Slice, long, long)].
    void journalClaim(StreamId id, long deliveredMs, long deliveryCount) {
        journalClaim(stream.idText(id), deliveredMs, deliveryCount);
    }

    private RespWriter beginXclaimRecord(int idCount) {
        var journalRecord = call.journalAs(5 + idCount + 8);
        journalRecord.bulk(JournalKeywords.XCLAIM);
        journalRecord.bulk(key);
        journalRecord.bulk(group.name());
        journalRecord.bulk(consumerName);
        journalRecord.bulk(0);
        return journalRecord;
    }

    private void endXclaimRecord(RespWriter journalRecord, long deliveredMs, long deliveryCount) {
        journalRecord.bulk("TIME");
        journalRecord.bulk(deliveredMs);
        journalRecord.bulk("RETRYCOUNT");
        journalRecord.bulk(deliveryCount);
        journalRecord.bulk("FORCE");
        journalRecord.bulk("JUSTID");
        journalRecord.bulk("LASTID");
        journalRecord.bulk(stream.idText(group.lastDeliveredId()));
    }
}
