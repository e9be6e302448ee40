package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;

/// The arguments of XNACK after the group, and their effect: pending entries lose their consumer, so that any
/// other can claim them at once.
final class StreamRelease {
    private static final long NO_RETRY_COUNT = -1;

    /// About the memory of a released entry: its record, and its place in two trees.
    private static final int BYTES_PER_ENTRY = 150;

    /// What happens to the delivery count of an entry.
    private enum Mode {
        /// The last delivery is not counted.
        SILENT,
        /// The count stays.
        FAIL,
        /// The count becomes the greatest possible one.
        FATAL
    }

    private final Mode mode;
    private final StreamId[] ids;
    private long retryCount = NO_RETRY_COUNT;
    private boolean hasForce;

    /// Whether a node has written FORCE twice: the entry becomes pending even if the stream does not have it.
    private boolean isFromSnapshot;

    /// @throws CommandException if an argument is wrong
    StreamRelease(Call call) {
        mode = parseMode(call.at(3));
        int firstIdIndex = 0;
        int idCount = 0;
        for (int i = 4; i < call.count(); i++) {
            var word = call.at(i);
            boolean hasValue = i + 1 < call.count();
            if (word.is("IDS") && hasValue) {
                firstIdIndex = i + 2;
                idCount = parseIdCount(call.at(i + 1), call.count() - firstIdIndex);
                i += 1 + idCount;
            } else if (word.is("RETRYCOUNT") && hasValue) {
                retryCount = call.longAt(++i);
                if (retryCount < 0) {
                    throw CommandException.error("Invalid RETRYCOUNT value, must be >= 0");
                }
            } else if (word.is("FORCE")) {
                isFromSnapshot = hasForce && call.isFromJournal();
                hasForce = true;
            } else {
                throw CommandException.quoting("ERR Unrecognized XNACK option '%s'", word);
            }
        }
        if (idCount == 0) {
            throw CommandException.error("syntax error, expected IDS keyword");
        }
        ids = StreamIds.parseAll(call, firstIdIndex, firstIdIndex + idCount);
    }

    private static Mode parseMode(Slice word) {
        for (var candidate : Mode.values()) {
            if (word.is(candidate.name())) {
                return candidate;
            }
        }
        throw CommandException.error("mode must be SILENT, FAIL, or FATAL");
    }

    private static int parseIdCount(Slice text, int argumentsLeft) {
        long idCount = text.isLong() ? text.toLong() : 0;
        if (idCount < 1 || idCount > Integer.MAX_VALUE) {
            throw CommandException.error("numids must be a positive integer");
        }
        if (idCount > argumentsLeft) {
            throw CommandException.error("number of IDs doesn't match numids");
        }
        return (int) idCount;
    }

    /// Releases the entries in a group of the opened stream, journals that, and returns their number.
    int applyTo(Call call, StreamGroup group) {
        var stream = call.streams();
        call.expectWork(ids.length * (StreamDelivery.STEPS_PER_DELIVERY + stream.workStepsPerLookup()));
        call.memory().reserveOffHeap((long) BYTES_PER_ENTRY * ids.length);
        int releasedCount = 0;
        for (var id : ids) {
            if (tryRelease(stream, group, id)) {
                releasedCount++;
            }
        }
        if (hasForce && releasedCount > 0 && !call.isFromJournal()) {
            journalWithOneForce(call);
        }
        return releasedCount;
    }

    private boolean tryRelease(Streams stream, StreamGroup group, StreamId id) {
        var pending = stream.groups().findPending(group, id);
        if (pending == null && !isFromSnapshot && !(hasForce && stream.hasEntry(id))) {
            return false;
        }
        stream.groups().release(group, id, newDeliveryCount(pending == null ? 0 : pending.deliveryCount()));
        return true;
    }

    private long newDeliveryCount(long deliveryCount) {
        if (retryCount != NO_RETRY_COUNT) {
            return retryCount;
        }
        return switch (mode) {
            case SILENT -> Math.max(0, deliveryCount - 1);
            case FAIL -> deliveryCount;
            case FATAL -> Long.MAX_VALUE;
        };
    }

    /// A client may repeat FORCE, which would have another meaning in the journal.
    private void journalWithOneForce(Call call) {
        boolean hasRetryCount = retryCount != NO_RETRY_COUNT;
        var journalRecord = call.journalAs(7 + ids.length + (hasRetryCount ? 2 : 0));
        journalRecord.bulk("XNACK");
        journalRecord.bulk(call.at(1));
        journalRecord.bulk(call.at(2));
        journalRecord.bulk(mode.name());
        journalRecord.bulk("IDS");
        journalRecord.bulk(ids.length);
        for (var id : ids) {
            journalRecord.bulk(call.streams().idText(id));
        }
        if (hasRetryCount) {
            journalRecord.bulk("RETRYCOUNT");
            journalRecord.bulk(retryCount);
        }
        journalRecord.bulk("FORCE");
    }
}
