package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.util.ArrayList;

/// Pending entries, which consumers have received and not acknowledged: commands that show them, and give them to other
/// consumers.
public final class StreamPendingCommands implements Family {
    private static final long NO_RETRY_COUNT = -1;

    @Override
    public Group group() {
        return Group.STREAM;
    }

    final Command xpending = reads(
                    "xpending key group [[IDLE min-idle-time:integer] start:string end:string count [consumer]]")
            .does("Returns the pending entries of a group, or their number.")
            .since("5.0.0", "O(N) where N is the number of entries returned, O(C) for the number of consumers")
            .tips("nondeterministic_output")
            .by(this::xpending);

    /// Replies with the number of pending entries, the lowest and the highest id, and each consumer's name and
    /// number of pending entries. With a range, replies with an array: for each entry its id, its consumer, the
    /// milliseconds since its last delivery, and how often it was delivered.
    void xpending(Call call) {
        boolean isRange = call.count() > 3;
        long minIdleMs = 0;
        int at = 3;
        if (isRange && (call.count() < 6 || call.count() > 9)) {
            throw SYNTAX;
        }
        if (isRange && call.at(3).is("IDLE")) {
            minIdleMs = call.longAt(4);
            if (call.count() < 8) {
                throw SYNTAX;
            }
            at = 5;
        }
        long count = isRange ? Math.max(0, call.longAt(at + 2)) : 0;
        var from = isRange ? StreamIds.parseRangeStart(call.at(at)) : StreamId.MIN;
        var to = isRange ? StreamIds.parseRangeEnd(call.at(at + 1)) : StreamId.MAX;
        var stream = call.streams();
        var group = stream.open(call.at(1)) ? stream.content().findGroup(call.at(2)) : null;
        if (group == null) {
            throw noKeyOrGroupError(call);
        }
        if (isRange) {
            var name = at + 3 < call.count() ? call.at(at + 3) : null;
            var consumer = name == null ? null : group.findConsumer(name);
            if (name != null && consumer == null) {
                call.reply().array(0);
                return;
            }
            var pending = consumer == null
                    ? stream.groups().pendingFrom(group, from)
                    : stream.groups().pendingFrom(consumer, from);
            long nowMs = call.nowMs();
            int mark = call.reply().size();
            int shown = 0;
            for (long seen = 1; shown < count && pending.next() && !pending.id().isAfter(to); seen++) {
                call.expectWork(seen);
                long idleMs = Math.max(0, nowMs - pending.deliveredAtMs());
                if (idleMs < minIdleMs) {
                    continue;
                }
                call.reply().array(4);
                call.reply().bulk(pending.idText());
                call.reply().bulk(pending.consumerName());
                call.reply().integer(idleMs);
                call.reply().integer(pending.deliveryCount());
                shown++;
            }
            call.reply().insertArrayHeader(mark, shown);
        } else {
            call.expectWork(group.consumerCount());
            replyPendingSummary(call.reply(), stream, group);
        }
    }

    private static CommandException noKeyOrGroupError(Call call) {
        return CommandException.noSuchKeyOrGroup(
                call.at(1).toString(), call.at(2).toString());
    }

    private static void replyPendingSummary(RespWriter reply, Streams stream, StreamGroup group) {
        reply.array(4);
        reply.integer(group.pendingCount());
        if (group.pendingCount() == 0) {
            reply.nil();
            reply.nil();
            reply.nilArray();
            return;
        }
        var first = group.pendingEntries();
        first.next();
        reply.bulk(first.idText());
        reply.bulk(stream.idText(stream.groups().lastPendingId(group)));
        int mark = reply.size();
        int shown = 0;
        for (int i = 0; i < group.consumerCount(); i++) {
            var consumer = group.consumer(i);
            if (consumer.pendingCount() > 0) {
                reply.array(2);
                reply.bulk(consumer.name());
                reply.bulk(consumer.pendingCount());
                shown++;
            }
        }
        reply.insertArrayHeader(mark, shown);
    }

    final Command xclaim = writes(
                    "xclaim key group consumer min-idle-time:string id [id ...] [IDLE milliseconds]"
                            + " [TIME unix-time-milliseconds] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID lastid]",
                    FAST)
            .does("Assigns pending entries to another consumer of the group.")
            .since("5.0.0", "O(log N) for each entry, where N is the number of those pending")
            .tips("nondeterministic_output")
            .by(this::xclaim);

    /// Replies with an array of the claimed entries; with JUSTID, of their ids. Entries that were delivered too
    /// recently keep their consumer; deleted ones are no longer pending. Journalled entry by entry, each with its
    /// new time and count.
    void xclaim(Call call) {
        var stream = call.streams();
        var group = stream.openForWrite(call.at(1)) ? stream.content().findGroup(call.at(2)) : null;
        if (group == null) {
            throw noKeyOrGroupError(call);
        }
        var asked = new Claim(call, stream.nowMs());
        call.expectWork(asked.ids.length * stream.workStepsPerEntryReply());
        StreamDelivery.requireMemoryForConsumer(call, group, call.at(3));
        var delivery = new StreamDelivery(call, call.at(1), group, call.at(3));
        delivery.reserveForClaims(asked.ids.length + 2L); // also for the consumer and its record
        boolean isLastSet = asked.lastId.isAfter(group.lastDeliveredId());
        if (isLastSet) {
            stream.groups().setReadPosition(group, asked.lastId, group.entriesRead());
        }
        if (asked.isFromSnapshot) {
            restorePendingEntries(call, group, delivery, asked);
            return;
        }
        delivery.ensureConsumerExists();
        int recorded = call.journalledCommandCount();
        int mark = call.reply().size();
        int shown = 0;
        for (int i = 0; i < asked.ids.length; i++) {
            var id = asked.ids[i];
            if (!(i == 0 ? stream.hasEntry(id) : stream.seekToEntry(id))) {
                removeIfPending(stream, group, delivery, id);
            } else if (tryClaimEntry(call, stream, group, delivery, asked, id)) {
                shown++;
            }
        }
        call.reply().insertArrayHeader(mark, shown);
        if (isLastSet && call.journalledCommandCount() == recorded) {
            delivery.journalLastDeliveredId();
        }
        delivery.markStreamChanged();
    }

    /// Makes the entries pending, whether the stream has them or not. The call is journalled as it is, and nobody
    /// reads its reply.
    private static void restorePendingEntries(Call call, StreamGroup group, StreamDelivery delivery, Claim options) {
        var consumer = delivery.findOrCreateConsumer();
        consumer.setActiveTimeMs(options.nowMs);
        for (var id : options.ids) {
            call.streams()
                    .groups()
                    .recordDelivery(group, consumer, id.ms(), id.seq(), options.deliveredMs, options.retryCount);
        }
        call.reply().array(0);
        delivery.markStreamChanged();
    }

    private static void removeIfPending(Streams stream, StreamGroup group, StreamDelivery delivery, StreamId id) {
        var pending = stream.groups().findPending(group, id);
        if (pending != null) {
            removeFromPending(stream, group, delivery, id, pending.deliveredAtMs(), pending.deliveryCount());
        }
    }

    /// Claims an existing entry for the consumer and adds it to the reply; returns false if the entry was not claimed.
    private static boolean tryClaimEntry(
            Call call, Streams stream, StreamGroup group, StreamDelivery delivery, Claim options, StreamId id) {
        var pending = stream.groups().findPending(group, id);
        if (pending == null && !options.force) {
            return false;
        }
        long count = 1;
        if (pending != null) {
            count = pending.deliveryCount();
            if (options.minIdleMs > 0 && options.nowMs - pending.deliveredAtMs() < options.minIdleMs) {
                return false;
            }
        }
        if (options.retryCount != NO_RETRY_COUNT) {
            count = options.retryCount;
        } else if (!options.justId) {
            count++;
        }
        assignToConsumer(call, stream, group, delivery, id, options.deliveredMs, count, options.justId);
        return true;
    }

    private static void assignToConsumer(
            Call call,
            Streams stream,
            StreamGroup group,
            StreamDelivery delivery,
            StreamId id,
            long deliveredMs,
            long deliveryCount,
            boolean justId) {
        var consumer = delivery.findOrCreateConsumer();
        consumer.setActiveTimeMs(stream.nowMs());
        stream.groups().recordDelivery(group, consumer, id.ms(), id.seq(), deliveredMs, deliveryCount);
        if (justId) {
            call.reply().bulk(stream.idText(id));
        } else {
            var entry = stream.entries(id, id);
            entry.next();
            StreamIds.replyEntry(call.reply(), entry);
        }
        delivery.journalClaim(id, deliveredMs, deliveryCount);
    }

    /// Removes a deleted entry from the pending ones. An XCLAIM of it in the journal has the same effect.
    private static void removeFromPending(
            Streams stream,
            StreamGroup group,
            StreamDelivery delivery,
            StreamId id,
            long deliveredMs,
            long deliveryCount) {
        stream.groups().acknowledge(group, id.ms(), id.seq());
        delivery.journalClaim(id, deliveredMs, deliveryCount);
    }

    /// The arguments of XCLAIM after the consumer.
    private static final class Claim {
        private final long nowMs;
        private final long minIdleMs;
        private final StreamId[] ids;
        private long deliveredMs;
        private long retryCount = NO_RETRY_COUNT;
        private boolean force;

        /// Whether a node has written FORCE twice: the entry becomes pending even if the stream does not have it.
        private boolean isFromSnapshot;

        private boolean justId;
        private StreamId lastId = StreamId.MIN;

        Claim(Call call, long nowMs) {
            this.nowMs = nowMs;
            boolean isReplayed = call.nowMs() != nowMs;
            this.minIdleMs = parseMinIdleMs(call, "XCLAIM");
            int end = 5;
            while (end < call.count() && StreamIds.parseOrNull(call.at(end), 0, 0) != null) {
                end++;
            }
            this.ids = StreamCommands.parseIds(call, 5, end);
            this.deliveredMs = nowMs;
            var options = call.optionsFrom(end);
            while (options.next()) {
                var word = options.currentArgument();
                if (options.is("FORCE")) {
                    isFromSnapshot = force && retryCount != NO_RETRY_COUNT && call.isFromJournal();
                    force = true;
                } else if (options.is("JUSTID")) {
                    justId = true;
                } else if (options.is("IDLE") && options.hasArgumentsLeft(1)) {
                    deliveredMs = nowMs - parseOptionValue(options.value(), "IDLE option");
                } else if (options.is("TIME") && options.hasArgumentsLeft(1)) {
                    deliveredMs = parseOptionValue(options.value(), "TIME option");
                } else if (options.is("RETRYCOUNT") && options.hasArgumentsLeft(1)) {
                    retryCount = Math.max(NO_RETRY_COUNT, parseOptionValue(options.value(), "RETRYCOUNT option"));
                } else if (options.is("LASTID") && options.hasArgumentsLeft(1)) {
                    lastId = StreamIds.parse(options.value(), 0);
                } else {
                    throw CommandException.error("Unrecognized XCLAIM option '" + word + "'");
                }
            }
            // As in Redis, a negative or future delivery time is replaced by the current time (t_stream.c,
            // xclaimCommand). A replayed command keeps a future time, because the master's clock may be ahead.
            if (deliveredMs < 0 || (deliveredMs > nowMs && !isReplayed)) {
                deliveredMs = nowMs;
            }
        }

        private static long parseOptionValue(Slice text, String description) {
            if (!text.isLong()) {
                throw CommandException.invalidClaimArgument(description, "XCLAIM");
            }
            return text.toLong();
        }
    }

    private static long parseMinIdleMs(Call call, String command) {
        if (!call.at(4).isLong()) {
            throw CommandException.invalidClaimArgument("min-idle-time", command);
        }
        return Math.max(0, call.at(4).toLong());
    }

    final Command xautoclaim = writes(
                    "xautoclaim key group consumer min-idle-time:string start:string [COUNT count] [JUSTID]", FAST)
            .does("Assigns entries that have been pending for long to another consumer.")
            .since("6.2.0", "O(1) if COUNT is small")
            .tips("nondeterministic_output")
            .keyAccess(KeyAccess.DELETES)
            .by(this::xautoclaim);

    /// XAUTOCLAIM checks at most this many times COUNT pending entries (t_stream.c, xautoclaimCommand).
    private static final int AUTOCLAIM_ATTEMPTS_FACTOR = 10;

    /// Replies with three things: the id to continue from (0-0 at the end); the claimed entries (with JUSTID, only
    /// their ids); and the ids of deleted entries that are no longer pending. Journalled as XCLAIM.
    void xautoclaim(Call call) {
        long minIdleMs = parseMinIdleMs(call, "XAUTOCLAIM");
        var from = StreamIds.parseRangeStart(call.at(5));
        long wanted = 100;
        boolean justId = false;
        var options = call.optionsFrom(6);
        while (options.next()) {
            if (options.is("COUNT") && options.hasArgumentsLeft(1)) {
                var given = options.value();
                wanted = given.isLong() ? given.toLong() : 0;
                if (wanted < 1 || wanted > Long.MAX_VALUE / (2 * Long.BYTES)) {
                    throw CommandException.CLAIM_COUNT_NOT_POSITIVE;
                }
            } else if (options.is("JUSTID")) {
                justId = true;
            } else {
                throw SYNTAX;
            }
        }
        int count = (int) Math.min(wanted, IdleEntries.CLAIMED_ENTRIES_MAX);
        var stream = call.streams();
        var group = stream.openForWrite(call.at(1)) ? stream.content().findGroup(call.at(2)) : null;
        if (group == null) {
            throw noKeyOrGroupError(call);
        }
        call.expectWork((StreamDelivery.STEPS_PER_DELIVERY + stream.workStepsPerEntryReply())
                * Math.min(count, group.pendingCount()));
        StreamDelivery.requireMemoryForConsumer(call, group, call.at(3));
        var delivery = new StreamDelivery(call, call.at(1), group, call.at(3));
        delivery.reserveForClaims(Math.min(count, group.pendingCount()));
        delivery.ensureConsumerExists();
        var deleted = new ArrayList<StreamId>();
        long nowMs = stream.nowMs();
        var reply = call.reply();
        reply.array(3);
        int mark = reply.size();
        int shown = 0;
        var next = from;
        boolean isAtEnd = false;
        for (int attempts = count * AUTOCLAIM_ATTEMPTS_FACTOR; !isAtEnd; attempts--) {
            var pending = stream.groups().pendingFrom(group, next);
            if (!pending.next()) {
                isAtEnd = true;
                break;
            }
            next = pending.id();
            if (attempts == 0 || count == 0) {
                break;
            }
            var id = next;
            if (!stream.hasEntry(id)) {
                removeFromPending(stream, group, delivery, id, pending.deliveredAtMs(), pending.deliveryCount());
                deleted.add(id);
                count--;
            } else if (nowMs - pending.deliveredAtMs() >= minIdleMs) {
                assignToConsumer(
                        call, stream, group, delivery, id, nowMs, pending.deliveryCount() + (justId ? 0 : 1), justId);
                shown++;
                count--;
            }
            isAtEnd = id.equals(StreamId.MAX);
            next = id.next();
        }
        reply.insertArrayHeader(mark, shown);
        reply.array(deleted.size());
        deleted.forEach(id -> reply.bulk(stream.idText(id)));
        reply.insertBulk(mark, stream.idText(isAtEnd ? StreamId.MIN : next));
        delivery.markStreamChanged();
    }
}
