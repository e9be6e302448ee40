package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.node.store.stream.StreamTrim.References;

/// The arguments `[KEEPREF|DELREF|ACKED] IDS numids id …` of XDELEX and XACKDEL. As in Redis, the ids are checked
/// only if the stream and the group exist.
record StreamDeletion(References referencePolicy, int firstIdIndex, int idCount) {
    static StreamDeletion parse(Call call, int firstOptionIndex) {
        References referencePolicy = null;
        int firstIdIndex = 0;
        long idCount = 0;
        for (int i = firstOptionIndex; i < call.count(); i++) {
            var givenPolicy = StreamTrimOptions.parseReferencePolicy(call.at(i));
            if (givenPolicy != null && (referencePolicy == null || call.isFromJournal())) { // former versions took two
                referencePolicy = givenPolicy;
            } else if (call.at(i).is("IDS") && i + 1 < call.count()) {
                firstIdIndex = i + 2;
                idCount = call.at(i + 1).isLong() ? call.at(i + 1).toLong() : 0;
                if (idCount <= 0) {
                    throw CommandException.NUMIDS_NOT_POSITIVE;
                }
                if (idCount > call.count() - firstIdIndex) {
                    throw CommandException.NUMIDS_MISMATCH;
                }
                i += 1 + (int) idCount;
            } else {
                throw SYNTAX;
            }
        }
        if (idCount == 0) {
            throw CommandException.error("IDS option is required");
        }
        return new StreamDeletion(
                referencePolicy == null ? References.KEEP : referencePolicy, firstIdIndex, (int) idCount);
    }

    StreamId[] parseIds(Call call) {
        return StreamIds.parseAll(call, firstIdIndex, firstIdIndex + idCount);
    }

    /// Replies with −1 for each id.
    void replyAllMissing(Call call) {
        call.reply().array(idCount);
        for (int i = 0; i < idCount; i++) {
            call.reply().integer(-1);
        }
    }

    /// Deletes an entry. The policy applies to the id even if there is no such entry.
    ///
    /// @return 2 if a group still refers to the id, 1 if the entry was deleted, −1 if there is none
    int deleteEntry(Streams stream, StreamId id) {
        if (referencePolicy == References.ACKNOWLEDGED && stream.groups().isNeededByAnyGroup(id)) {
            return 2;
        }
        if (referencePolicy == References.DELETE) {
            stream.groups().acknowledgeInAllGroups(id.ms(), id.seq());
        }
        return stream.deleteEntry(id) ? 1 : -1;
    }
}
