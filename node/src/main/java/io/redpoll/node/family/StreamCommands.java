package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.StreamEntries;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.node.store.stream.StreamTrim.References;

/// Streams: entries of fields with values, in the order of their ids. Commands for consumer groups are in
/// [StreamGroupCommands] and [StreamPendingCommands], those that read in [StreamReadCommands].
public final class StreamCommands implements Family {
    /// About the size of XGROUP SETID in the journal, without names.
    private static final int SETID_RECORD_BYTES = 150;

    @Override
    public Group group() {
        return Group.STREAM;
    }

    final Command xadd = writes(
                    "xadd key [NOMKSTREAM] [KEEPREF|DELREF|ACKED] [IDMPAUTO pid] [IDMP pid iid]"
                            + " [<MAXLEN|MINID> [=|~] threshold [LIMIT count]] <*|id> <field value> [field value ...]",
                    GROWS,
                    FAST)
            .does("Adds an entry to a stream, and can delete the oldest ones.")
            .since("5.0.0", "O(1), or O(N) if N entries are deleted")
            .tips("nondeterministic_output")
            .by(this::xadd);

    /// Replies with the entry's id; nil if NOMKSTREAM found no key. If the producer has sent the entry before,
    /// nothing is added, and the reply is the original id. Journalled with the complete id, and with the exact
    /// length after a trim.
    void xadd(Call call) {
        var options = StreamTrimOptions.parse(call, true);
        int idIndex = options.indexAfterOptions();
        int pairCount = (call.count() - idIndex - 1) / 2;
        if (pairCount < 1 || (call.count() - idIndex) % 2 == 0) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        var idArgument = call.at(idIndex);
        boolean isAutoId = idArgument.is("*");
        if (isAutoId && options.hasProducer() && call.isReplicatedOrReplayed()) {
            call.reply().nil(); // the master has detected a duplicate: it names the ids of new entries
            return;
        }
        boolean isAutoSequence = !isAutoId && StreamIds.hasAutoSequence(idArgument);
        var id = StreamId.MIN;
        if (isAutoSequence) {
            id = new StreamId(StreamIds.parseUnsignedLong(idArgument, 0, idArgument.length() - 2), 0);
        } else if (!isAutoId) {
            id = StreamIds.parse(idArgument, 0);
        }
        if (!isAutoId && !isAutoSequence && id.equals(StreamId.MIN)) {
            throw CommandException.STREAM_ID_ZERO;
        }
        var stream = call.streams();
        if (!stream.openForWrite(call.at(1)) && options.hasNoMkStream()) {
            call.reply().nil();
            return;
        }
        var idempotentId = options.hasProducer() ? options.idempotentId(call) : null;
        if (idempotentId != null && isAutoId && stream.exists()) {
            var existingEntryId = stream.producerIds().findEntryId(options.producer(call), idempotentId);
            if (existingEntryId != null) {
                stream.producerIds().countDuplicate();
                call.reply().bulk(stream.idText(existingEntryId));
                return;
            }
        }
        id = isAutoId ? generateNextId(stream, stream.nowMs()) : resolveIdAfterLast(stream, id, isAutoSequence);
        if (!Streams.isEntrySizeAllowed(call::at, idIndex + 1, pairCount)) {
            throw CommandException.ELEMENTS_TOO_LARGE;
        }
        if (stream.exists()) {
            options.expectTrimWork(call);
        } else {
            stream.createEmptyStream();
        }
        stream.append(id, call::at, idIndex + 1, pairCount);
        long trimmedCount = options.hasTrimStrategy() ? stream.trim(options.toStreamTrim(stream.encodingLimits())) : 0;
        stream.finishChanges(Event.XADD);
        if (trimmedCount > 0) {
            stream.reportEvent(Event.XTRIM);
        }
        if (isAutoId || isAutoSequence || options.dependsOnChunks() || options.hasProducer()) {
            journalXadd(call, options, id);
        }
        if (idempotentId != null) {
            StreamProducerCommands.recordIdempotentId(call, options.producer(call), idempotentId, id);
        }
        call.reply().bulk(stream.idText(id));
    }

    private static StreamId generateNextId(Streams stream, long nowMs) {
        var lastId = lastId(stream);
        if (lastId.equals(StreamId.MAX)) {
            throw CommandException.STREAM_IDS_EXHAUSTED;
        }
        return Long.compareUnsigned(nowMs, lastId.ms()) > 0 ? new StreamId(nowMs, 0) : lastId.next();
    }

    private static StreamId resolveIdAfterLast(Streams stream, StreamId id, boolean hasAutoSequence) {
        var lastId = lastId(stream);
        if (lastId.equals(StreamId.MAX)) {
            throw CommandException.STREAM_IDS_EXHAUSTED;
        }
        if (hasAutoSequence && id.ms() == lastId.ms()) {
            if (lastId.seq() == -1) {
                throw CommandException.STREAM_ID_TOO_SMALL;
            }
            return lastId.next();
        }
        if (!id.isAfter(lastId)) {
            throw CommandException.STREAM_ID_TOO_SMALL;
        }
        return id;
    }

    private static StreamId lastId(Streams stream) {
        return stream.exists() ? stream.content().lastId() : StreamId.MIN;
    }

    private static void journalXadd(Call call, StreamTrimOptions options, StreamId id) {
        int idIndex = options.indexAfterOptions();
        var journalRecord = call.journalAs(2 + options.journalArgumentCount() + call.count() - idIndex);
        journalRecord.bulk(JournalKeywords.XADD);
        journalRecord.bulk(call.at(1));
        options.writeToJournalRecord(journalRecord, call.streams());
        journalRecord.bulk(call.streams().idText(id));
        for (int i = idIndex + 1; i < call.count(); i++) {
            journalRecord.bulk(call.at(i));
        }
    }

    final Command xtrim = writes("xtrim key <MAXLEN|MINID> [=|~] threshold [LIMIT count] [KEEPREF|DELREF|ACKED]")
            .does("Deletes the oldest entries of a stream.")
            .since("5.0.0", "O(N) where N is the number of deleted entries")
            .tips("nondeterministic_output")
            .keyAccess(KeyAccess.DELETES)
            .by(this::xtrim);

    /// Replies with the number of entries that were removed. Journalled as an exact trim with the same result.
    void xtrim(Call call) {
        var options = StreamTrimOptions.parse(call, false);
        var stream = call.streams();
        if (stream.openForWrite(call.at(1))) {
            options.expectTrimWork(call);
        }
        long trimmedCount = stream.trim(options.toStreamTrim(stream.encodingLimits()));
        stream.finishChanges(Event.XTRIM);
        if (trimmedCount > 0 && options.dependsOnChunks()) {
            var journalRecord = call.journalAs(2 + options.journalArgumentCount());
            journalRecord.bulk(JournalKeywords.XTRIM);
            journalRecord.bulk(call.at(1));
            options.writeToJournalRecord(journalRecord, stream);
        }
        call.reply().integer(trimmedCount);
    }

    final Command xlen = reads("xlen key", FAST)
            .does("Returns the number of entries of a stream.")
            .since("5.0.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::xlen);

    /// Replies with the number, 0 if there is no key.
    void xlen(Call call) {
        var stream = call.streams();
        call.reply().integer(stream.open(call.at(1)) ? stream.content().length() : 0);
    }

    final Command xrange = reads("xrange key start:string end:string [COUNT count]")
            .does("Returns the entries of a stream between two ids.")
            .since("5.0.0", "O(N) where N is the number of entries returned")
            .by(this::xrange);

    /// Replies with an array of entries, each with its id and an array of fields and values; empty if there is no key.
    void xrange(Call call) {
        replyRange(call, StreamIds.parseRangeStart(call.at(2)), StreamIds.parseRangeEnd(call.at(3)), false);
    }

    final Command xrevrange = reads("xrevrange key end:string start:string [COUNT count]")
            .does("Returns the entries of a stream between two ids, in reverse order.")
            .since("5.0.0", "O(N) where N is the number of entries returned")
            .by(this::xrevrange);

    /// Like XRANGE, in the opposite order.
    void xrevrange(Call call) {
        var startId = StreamIds.parseRangeStart(call.at(3));
        replyRange(call, startId, StreamIds.parseRangeEnd(call.at(2)), true);
    }

    private static void replyRange(Call call, StreamId startId, StreamId endId, boolean isBackward) {
        long count = -1;
        var options = call.optionsFrom(4);
        while (options.next()) {
            if (!options.is("COUNT") || !options.hasArgumentsLeft(1)) {
                throw SYNTAX;
            }
            count = Math.max(0, options.nextLong());
        }
        var stream = call.streams();
        if (!stream.open(call.at(1))) {
            call.reply().array(0);
            return;
        }
        if (count == 0) {
            call.reply().nilArray();
            return;
        }
        StreamEntries entries = isBackward ? stream.entriesBackward(endId, startId) : stream.entries(startId, endId);
        StreamIds.replyEntries(call, entries, Math.max(0, count));
    }

    final Command xdel = writes("xdel key id [id ...]", FAST)
            .does("Deletes entries of a stream.")
            .since("5.0.0", "O(1) for each entry")
            .keyAccess(KeyAccess.DELETES)
            .by(this::xdel);

    /// Replies with the number of entries that were deleted.
    void xdel(Call call) {
        var stream = call.streams();
        if (!stream.openForWrite(call.at(1))) {
            call.reply().integer(0);
            return;
        }
        var ids = StreamIds.parseAll(call, 2, call.count());
        call.expectWork(ids.length * stream.workStepsPerLookup());
        int deletedCount = 0;
        for (var id : ids) {
            if (stream.deleteEntry(id)) {
                deletedCount++;
            }
        }
        stream.finishChanges(Event.XDEL);
        call.reply().integer(deletedCount);
    }

    final Command xdelex = writes("xdelex key [KEEPREF|DELREF|ACKED] IDS numids:integer id [id ...]", FAST)
            .does("Deletes entries of a stream, with a choice for entries that consumer groups refer to.")
            .since("8.2.0", "O(1) for each entry and group")
            .keyAccess(KeyAccess.DELETES)
            .by(this::xdelex);

    /// Replies with an array with a number for each id: −1 if there is no such entry, 1 if it was deleted, 2 if a group
    /// still refers to it.
    void xdelex(Call call) {
        var stream = call.streams();
        boolean exists = stream.openForWrite(call.at(1));
        var deletion = StreamDeletion.parse(call, 2);
        if (!exists) {
            deletion.replyAllMissing(call);
            return;
        }
        var ids = deletion.parseIds(call);
        if (deletion.referencePolicy() == References.KEEP) {
            call.expectWork(ids.length * stream.workStepsPerLookup());
        } else {
            StreamTrimOptions.expectLookupWork(call, ids.length);
        }
        long lengthBefore = stream.content().length();
        call.reply().array(ids.length);
        for (var id : ids) {
            call.reply().integer(deletion.deleteEntry(stream, id));
        }
        if (stream.content().length() < lengthBefore) {
            stream.finishChanges(Event.XDEL);
        } else {
            stream.finishChangesSilently();
        }
    }

    final Command xsetid = writes(
                    "xsetid key last-id [ENTRIESADDED entries-added:integer] [MAXDELETEDID max-deleted-id]",
                    GROWS,
                    FAST)
            .does("Sets the last id of a stream, and its counters.")
            .since("5.0.0", "O(1)")
            .by(this::xsetid);

    /// Replies with OK.
    void xsetid(Call call) {
        var id = StreamIds.parse(call.at(2), 0);
        long entriesAdded = -1;
        StreamId maxDeletedId = null;
        var options = call.optionsFrom(3);
        while (options.next()) {
            if (options.is("ENTRIESADDED") && options.hasArgumentsLeft(1)) {
                entriesAdded = options.nextLong();
                if (entriesAdded < 0) {
                    throw CommandException.NEGATIVE_ENTRIES_ADDED;
                }
            } else if (options.is("MAXDELETEDID") && options.hasArgumentsLeft(1)) {
                maxDeletedId = StreamIds.parse(options.value(), 0);
                if (id.isBefore(maxDeletedId)) {
                    throw CommandException.SETID_BELOW_GIVEN_DELETED_ID;
                }
            } else {
                throw SYNTAX;
            }
        }
        var stream = call.streams();
        if (!stream.openForWrite(call.at(1))) {
            throw CommandException.NO_SUCH_KEY;
        }
        var content = stream.content();
        if (id.isBefore(content.maxDeletedId()) && !call.isReplicatedOrReplayed()) { // former versions accepted it
            throw CommandException.SETID_BELOW_STORED_DELETED_ID;
        }
        if (content.length() > 0) {
            if (id.isBefore(stream.lastEntryId())) {
                throw CommandException.SETID_BELOW_LAST_ID;
            }
            if (entriesAdded >= 0 && entriesAdded < content.length()) {
                throw CommandException.ENTRIES_ADDED_TOO_SMALL;
            }
        }
        call.expectWork(content.groupCount());
        long newEntriesAdded = entriesAdded >= 0 ? entriesAdded : content.entriesAdded();
        StreamDelivery.reserveBytes(call, bytesToJournalGroups(call, newEntriesAdded));
        stream.setMetadata(
                id,
                newEntriesAdded,
                maxDeletedId == null || maxDeletedId.equals(StreamId.MIN) ? content.maxDeletedId() : maxDeletedId);
        lowerEntriesReadOfGroups(call);
        stream.finishChanges(Event.XSETID);
        call.reply().ok();
    }

    /// Each group that changes is journalled after the call itself.
    private static void lowerEntriesReadOfGroups(Call call) {
        var content = call.streams().content();
        boolean isCallJournalled = false;
        for (int i = 0; i < content.groupCount(); i++) {
            var group = content.group(i);
            if (!GroupPositions.hasReadTooMany(call, group)) {
                continue;
            }
            if (!isCallJournalled) {
                var journalRecord = call.journalAs(call.count());
                journalRecord.bulk("XSETID");
                for (int argument = 1; argument < call.count(); argument++) {
                    journalRecord.bulk(call.at(argument));
                }
                isCallJournalled = true;
            }
            GroupPositions.lowerEntriesRead(call, group);
            GroupPositions.journal(call, call.at(1), group);
        }
    }

    /// The memory that [#lowerEntriesReadOfGroups(Call)] needs: the journal repeats the key, and holds its text
    /// twice.
    private static long bytesToJournalGroups(Call call, long entriesAdded) {
        var content = call.streams().content();
        long bytes = 0;
        for (int i = 0; i < content.groupCount(); i++) {
            var group = content.group(i);
            if (group.entriesRead() > entriesAdded) {
                bytes += 2L
                        * (SETID_RECORD_BYTES
                                + (long) call.at(1).length()
                                + group.name().length());
            }
        }
        return bytes;
    }
}
