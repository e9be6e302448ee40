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
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.PendingEntries;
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
    /// milliseconds since its last delivery, and how often it was delivered. A released entry has an empty
    /// consumer and −1 milliseconds, and passes any IDLE.
    void xpending(Call call) {
        boolean isExtendedForm = call.count() > 3;
        long minIdleMs = 0;
        int rangeStartIndex = 3;
        if (isExtendedForm && (call.count() < 6 || call.count() > 9)) {
            throw SYNTAX;
        }
        if (isExtendedForm && call.at(3).is("IDLE")) {
            minIdleMs = call.longAt(4);
            if (call.count() < 8) {
                throw SYNTAX;
            }
            rangeStartIndex = 5;
        }
        long count = isExtendedForm ? Math.max(0, call.longAt(rangeStartIndex + 2)) : 0;
        var startId = isExtendedForm ? StreamIds.parseRangeStart(call.at(rangeStartIndex)) : StreamId.MIN;
        var endId = isExtendedForm ? StreamIds.parseRangeEnd(call.at(rangeStartIndex + 1)) : StreamId.MAX;
        var stream = call.streams();
        var group = stream.open(call.at(1)) ? stream.content().findGroup(call.at(2)) : null;
        if (group == null) {
            throw noKeyOrGroupError(call);
        }
        if (isExtendedForm) {
            var consumerName = rangeStartIndex + 3 < call.count() ? call.at(rangeStartIndex + 3) : null;
            var consumer = consumerName == null ? null : group.findConsumer(consumerName);
            if (consumerName != null && consumer == null) {
                call.reply().array(0);
                return;
            }
            var pending = consumer == null
                    ? stream.groups().pendingFrom(group, startId)
                    : stream.groups().pendingFrom(consumer, startId);
            long nowMs = call.nowOrWallClockMs();
            int replyStartIndex = call.reply().size();
            int repliedCount = 0;
            for (long visitedCount = 1;
                    repliedCount < count && pending.next() && !pending.id().isAfter(endId);
                    visitedCount++) {
                call.expectWork(visitedCount);
                long idleMs = Math.max(0, nowMs - pending.deliveredAtMs());
                if (idleMs < minIdleMs && !pending.isReleased()) {
                    continue;
                }
                call.reply().array(4);
                call.reply().bulk(pending.idText());
                call.reply().bulk(pending.consumerName());
                call.reply().integer(pending.isReleased() ? -1 : idleMs);
                call.reply().integer(pending.deliveryCount());
                repliedCount++;
            }
            call.reply().insertArrayHeader(replyStartIndex, repliedCount);
        } else {
            call.expectWork(group.consumerCount());
            replyPendingSummary(call.reply(), stream, group);
        }
    }

    private static CommandException noKeyOrGroupError(Call call) {
        return CommandException.noSuchKeyOrGroup(call.at(1), call.at(2));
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
        var pendingEntries = group.pendingEntries();
        pendingEntries.next();
        reply.bulk(pendingEntries.idText());
        reply.bulk(stream.idText(stream.groups().lastPendingId(group)));
        int replyStartIndex = reply.size();
        int repliedCount = 0;
        for (int i = 0; i < group.consumerCount(); i++) {
            var consumer = group.consumer(i);
            if (consumer.pendingCount() > 0) {
                reply.array(2);
                reply.bulk(consumer.name());
                reply.bulk(consumer.pendingCount());
                repliedCount++;
            }
        }
        reply.insertArrayHeader(replyStartIndex, repliedCount);
    }

    final Command xnack = writes(
                    "xnack key group <SILENT|FAIL|FATAL> IDS numids:integer id [id ...] [RETRYCOUNT count] [FORCE]",
                    FAST)
            .does("Releases pending entries, so that any consumer of the group can claim them at once.")
            .since("8.8.0", "O(log N) for each entry, where N is the number of those pending")
            .by(this::xnack);

    /// Replies with the number of entries that were released. With FORCE, they need not have been pending.
    void xnack(Call call) {
        var stream = call.streams();
        var group = stream.openForWrite(call.at(1)) ? stream.content().findGroup(call.at(2)) : null;
        if (group == null) {
            throw noKeyOrGroupError(call);
        }
        int releasedCount = new StreamRelease(call).applyTo(call, group);
        stream.finishChangesSilently();
        if (releasedCount > 0) {
            stream.reportEvent(Event.ENTRIES_RELEASED);
        }
        call.reply().integer(releasedCount);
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
        var claimOptions = new Claim(call, stream.nowMs());
        call.expectWork(claimOptions.ids.length * stream.workStepsPerEntryReply());
        StreamDelivery.requireMemoryForConsumer(call, group, call.at(3));
        var delivery = new StreamDelivery(call, call.at(1), group, call.at(3));
        delivery.reserveForClaims(claimOptions.ids.length + 3L); // also for the consumer and its records
        boolean advancesLastDeliveredId = claimOptions.lastId.isAfter(group.lastDeliveredId());
        if (advancesLastDeliveredId) {
            stream.groups().setReadPosition(group, claimOptions.lastId, group.entriesRead());
        }
        if (claimOptions.isFromSnapshot) {
            restorePendingEntries(call, group, delivery, claimOptions);
            return;
        }
        if (claimOptions.hasConsumerTimes()) {
            restoreConsumerTimes(call, delivery, claimOptions);
            return;
        }
        delivery.ensureConsumerExists();
        int journalledCountBefore = call.journalledCommandCount();
        int replyStartIndex = call.reply().size();
        int repliedCount = 0;
        for (int i = 0; i < claimOptions.ids.length; i++) {
            var id = claimOptions.ids[i];
            if (!(i == 0 ? stream.hasEntry(id) : stream.seekToEntry(id))) {
                removeIfPending(stream, group, delivery, id);
            } else if (tryClaimEntry(call, stream, group, delivery, claimOptions, id)) {
                repliedCount++;
            }
        }
        call.reply().insertArrayHeader(replyStartIndex, repliedCount);
        if (repliedCount > 0) {
            delivery.journalActiveTimeUnlessEqualTo(claimOptions.deliveryTimeMs);
        }
        if (advancesLastDeliveredId && call.journalledCommandCount() == journalledCountBefore) {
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
                    .recordDelivery(group, consumer, id.ms(), id.seq(), options.deliveryTimeMs, options.retryCount);
        }
        call.reply().array(0);
        delivery.markStreamChanged();
    }

    /// Like [#restorePendingEntries], for when the consumer was last seen and last active.
    private static void restoreConsumerTimes(Call call, StreamDelivery delivery, Claim options) {
        call.streams().groups().setTimes(delivery.findOrCreateConsumer(), options.previousTimeMs, options.lastTimeMs);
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
        if (pending == null && !options.hasForce) {
            return false;
        }
        long deliveryCount = 1;
        if (pending != null) {
            deliveryCount = pending.deliveryCount();
            if (options.minIdleMs > 0
                    && !pending.isReleased()
                    && options.nowMs - pending.deliveredAtMs() < options.minIdleMs) {
                return false;
            }
        }
        if (options.retryCount != NO_RETRY_COUNT) {
            deliveryCount = options.retryCount;
        } else if (!options.repliesIdsOnly) {
            deliveryCount = PendingEntries.nextDeliveryCount(deliveryCount);
        }
        assignToConsumer(
                call, stream, group, delivery, id, options.deliveryTimeMs, deliveryCount, options.repliesIdsOnly);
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
            boolean repliesIdsOnly) {
        var consumer = delivery.findOrCreateConsumer();
        consumer.setActiveTimeMs(call.isReplicatedOrReplayed() ? deliveredMs : stream.nowMs());
        stream.groups().recordDelivery(group, consumer, id.ms(), id.seq(), deliveredMs, deliveryCount);
        if (repliesIdsOnly) {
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
        private long deliveryTimeMs;
        private long retryCount = NO_RETRY_COUNT;
        private boolean hasForce;

        /// Whether a node has written FORCE twice: the entry becomes pending even if the stream does not have it.
        private boolean isFromSnapshot;

        /// How often a node has written TIME, and the last two values.
        private int journalledTimeCount;

        private long previousTimeMs;
        private long lastTimeMs;

        private boolean repliesIdsOnly;
        private StreamId lastId = StreamId.MIN;

        Claim(Call call, long nowMs) {
            this.nowMs = nowMs;
            boolean isReplayed = call.nowMs() != nowMs;
            this.minIdleMs = parseMinIdleMs(call, "XCLAIM");
            int idsEndIndex = 5;
            while (idsEndIndex < call.count() && StreamIds.parseOrNull(call.at(idsEndIndex), 0, 0) != null) {
                idsEndIndex++;
            }
            this.ids = StreamIds.parseAll(call, 5, idsEndIndex);
            this.deliveryTimeMs = nowMs;
            var options = call.optionsFrom(idsEndIndex);
            while (options.next()) {
                var word = options.currentArgument();
                if (options.is("FORCE")) {
                    isFromSnapshot = hasForce && retryCount != NO_RETRY_COUNT && call.isFromJournal();
                    hasForce = true;
                } else if (options.is("JUSTID")) {
                    repliesIdsOnly = true;
                } else if (options.is("IDLE") && options.hasArgumentsLeft(1)) {
                    deliveryTimeMs = nowMs - parseOptionValue(options.value(), "IDLE option");
                } else if (options.is("TIME") && options.hasArgumentsLeft(1)) {
                    deliveryTimeMs = parseOptionValue(options.value(), "TIME option");
                    journalledTimeCount += call.isFromJournal() ? 1 : 0;
                    previousTimeMs = lastTimeMs;
                    lastTimeMs = deliveryTimeMs;
                } else if (options.is("RETRYCOUNT") && options.hasArgumentsLeft(1)) {
                    retryCount = Math.max(NO_RETRY_COUNT, parseOptionValue(options.value(), "RETRYCOUNT option"));
                } else if (options.is("LASTID") && options.hasArgumentsLeft(1)) {
                    lastId = StreamIds.parse(options.value(), 0);
                } else {
                    throw CommandException.quoting("ERR Unrecognized XCLAIM option '%s'", word);
                }
            }
            // As in Redis, a negative or future delivery time is replaced by the current time (t_stream.c,
            // xclaimCommand). A replayed command keeps a future time, because the master's clock may be ahead.
            if (deliveryTimeMs < 0 || (deliveryTimeMs > nowMs && !isReplayed)) {
                deliveryTimeMs = nowMs;
            }
        }

        /// Whether the call only sets when the consumer was last seen and last active: it has TIME twice, and no
        /// id.
        boolean hasConsumerTimes() {
            return journalledTimeCount == 2 && ids.length == 0;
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
        var startId = StreamIds.parseRangeStart(call.at(5));
        long requestedCount = 100;
        boolean repliesIdsOnly = false;
        var options = call.optionsFrom(6);
        while (options.next()) {
            if (options.is("COUNT") && options.hasArgumentsLeft(1)) {
                var countText = options.value();
                requestedCount = countText.isLong() ? countText.toLong() : 0;
                if (requestedCount < 1 || requestedCount > Long.MAX_VALUE / (2 * Long.BYTES)) {
                    throw CommandException.CLAIM_COUNT_NOT_POSITIVE;
                }
            } else if (options.is("JUSTID")) {
                repliesIdsOnly = true;
            } else {
                throw SYNTAX;
            }
        }
        int remainingCount = (int) Math.min(requestedCount, IdleEntries.CLAIMED_ENTRIES_MAX);
        var stream = call.streams();
        var group = stream.openForWrite(call.at(1)) ? stream.content().findGroup(call.at(2)) : null;
        if (group == null) {
            throw noKeyOrGroupError(call);
        }
        call.expectWork((StreamDelivery.STEPS_PER_DELIVERY + stream.workStepsPerEntryReply())
                * Math.min(remainingCount, group.pendingCount()));
        StreamDelivery.requireMemoryForConsumer(call, group, call.at(3));
        var delivery = new StreamDelivery(call, call.at(1), group, call.at(3));
        delivery.reserveForClaims(Math.min(remainingCount, group.pendingCount()));
        delivery.ensureConsumerExists();
        var deletedIds = new ArrayList<StreamId>();
        long nowMs = stream.nowMs();
        var reply = call.reply();
        reply.array(3);
        int replyStartIndex = reply.size();
        int repliedCount = 0;
        var nextId = startId;
        boolean isAtEnd = false;
        for (int attemptsLeft = remainingCount * AUTOCLAIM_ATTEMPTS_FACTOR; !isAtEnd; attemptsLeft--) {
            var pending = stream.groups().pendingFrom(group, nextId);
            if (!pending.next()) {
                isAtEnd = true;
                break;
            }
            nextId = pending.id();
            if (attemptsLeft == 0 || remainingCount == 0) {
                break;
            }
            var id = nextId;
            if (!stream.hasEntry(id)) {
                removeFromPending(stream, group, delivery, id, pending.deliveredAtMs(), pending.deliveryCount());
                deletedIds.add(id);
                remainingCount--;
            } else if (pending.isReleased() || nowMs - pending.deliveredAtMs() >= minIdleMs) {
                assignToConsumer(
                        call,
                        stream,
                        group,
                        delivery,
                        id,
                        nowMs,
                        repliesIdsOnly
                                ? pending.deliveryCount()
                                : PendingEntries.nextDeliveryCount(pending.deliveryCount()),
                        repliesIdsOnly);
                repliedCount++;
                remainingCount--;
            }
            isAtEnd = id.equals(StreamId.MAX);
            nextId = id.next();
        }
        reply.insertArrayHeader(replyStartIndex, repliedCount);
        reply.array(deletedIds.size());
        deletedIds.forEach(id -> reply.bulk(stream.idText(id)));
        reply.insertBulk(replyStartIndex, stream.idText(isAtEnd ? StreamId.MIN : nextId));
        delivery.markStreamChanged();
    }
}
