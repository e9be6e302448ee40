package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.platform.bytes.Slice;

/// Limits and journals how far the consumer groups of the opened stream have read.
///
/// The dialects differ in whether a group may count more entries read than were added. So the journal gets the
/// resulting count, and a replay takes it as it is.
final class GroupPositions {
    private GroupPositions() {}

    /// The count that a group gets for the option ENTRIESREAD of XGROUP.
    static long acceptedEntriesRead(Call call, long requestedCount) {
        return call.isFromJournal() || call.dialect().has(Behavior.XGROUP_ACCEPTS_ANY_ENTRIES_READ)
                ? requestedCount
                : Math.min(requestedCount, call.streams().content().entriesAdded());
    }

    /// Whether the group counts more entries read than were added, and the dialect does not allow that.
    static boolean hasReadTooMany(Call call, StreamGroup group) {
        return group.entriesRead() > call.streams().content().entriesAdded()
                && !call.isFromJournal()
                && !call.dialect().has(Behavior.LAG_CAN_BE_NEGATIVE);
    }

    /// Lowers the group's count of entries read to the number of entries that were added.
    static void lowerEntriesRead(Call call, StreamGroup group) {
        var stream = call.streams();
        stream.groups()
                .setReadPosition(
                        group, group.lastDeliveredId(), stream.content().entriesAdded());
    }

    /// Journals the group's last delivered id and its count of entries read.
    static void journal(Call call, Slice key, StreamGroup group) {
        var journalRecord = call.journalAs(7);
        journalRecord.bulk(JournalKeywords.XGROUP);
        journalRecord.bulk("SETID");
        journalRecord.bulk(key);
        journalRecord.bulk(group.name());
        journalRecord.bulk(call.streams().idText(group.lastDeliveredId()));
        journalRecord.bulk("ENTRIESREAD");
        journalRecord.bulk(group.entriesRead());
    }
}
