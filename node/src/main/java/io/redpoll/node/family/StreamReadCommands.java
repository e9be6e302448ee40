package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.BLOCKING;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Type;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// XREAD and XREADGROUP: return the entries of several streams after an id, or wait for new ones.
public final class StreamReadCommands implements Family {
    private static final long NO_BLOCK = -1;
    private static final long NO_CLAIM = -1;

    /// With this many new entries, the command takes too long for an event loop, so there is no need to count more.
    private static final int ENTRIES_COUNTED = 1_001;

    /// How many pending entries can be searched for idle ones in one step.
    private static final int PENDING_IN_A_STEP = 5;

    @Override
    public Group group() {
        return Group.STREAM;
    }

    final Command xread = reads("xread [COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]", BLOCKING)
            .does("Returns the entries of streams after given ids, or waits for new ones.")
            .since("5.0.0", "O(N) where N is the number of entries returned")
            .keysInFirstHalfAfter("STREAMS", 1)
            .keysFoundBy(StreamReadCommands::keysOf)
            .by(this::xread);

    /// Replies with an array of pairs, in RESP3 with a map: the key of each stream that has new entries, and an
    /// array of them. Nil if there are none, also after the timeout. The id `$` means the last entry, so that only
    /// new ones follow; `+` returns the last entry itself.
    void xread(Call call) {
        readOrWait(call, new Reading(call, false));
    }

    final Command xreadgroup = writes(
                    "xreadgroup GROUP group consumer [COUNT count] [BLOCK milliseconds] [CLAIM min-idle-time:integer]"
                            + " [NOACK] STREAMS key [key ...] id [id ...]",
                    BLOCKING)
            .does("Returns new entries of streams to a consumer of a group, or its pending ones.")
            .since("5.0.0", "O(N) where N is the number of entries returned")
            .keyAccess(KeyAccess.READS)
            .keysInFirstHalfAfter("STREAMS", 4)
            .keysFoundBy(StreamReadCommands::keysOf)
            .by(this::xreadgroup);

    /// Like XREAD. The id `>` asks for entries that the group has not received. Any other id asks for the
    /// consumer's pending entries, with nil for deleted ones. With CLAIM, `>` also claims entries of any consumer
    /// that have been pending for the given idle time; these come first. Journalled as XCLAIM and XGROUP SETID.
    void xreadgroup(Call call) {
        readOrWait(call, new Reading(call, true));
    }

    /// Finds the keys after the word STREAMS. Parses the options as [Reading#readOptions] does, because a group, a
    /// consumer or a key may also be named STREAMS.
    private static boolean keysOf(Arguments call, KeyPositions into) {
        int at = 1;
        while (at < call.count() && !call.at(at).is("STREAMS")) {
            at += call.at(at).is("GROUP") ? 3 : call.at(at).is("NOACK") ? 1 : 2;
        }
        int rest = call.count() - at - 1;
        if (rest <= 0 || rest % 2 != 0) {
            return false;
        }
        for (int i = 1; i <= rest / 2; i++) {
            into.add(at + i, KeyAccess.READS);
        }
        return true;
    }

    private static void readOrWait(Call call, Reading reading) {
        if (reading.isGroup) {
            reading.expect(call, null);
            reading.reserve(call);
        }
        var reply = call.reply();
        int mark = reply.size();
        int found = 0;
        for (int i = 0; i < reading.streams; i++) {
            if (reading.reply(call, i)) {
                found++;
            }
        }
        if (found > 0) {
            end(call, mark, found);
        } else if (reading.timeoutMs != NO_BLOCK && call.mayAwaitKeys()) {
            call.markRecordComplete(); // it may have created consumers, and the wait can be refused
            call.control()
                    .blockOnKeys(
                            call,
                            new AwaitedKeys(
                                    reading.firstKey,
                                    reading.firstKey + reading.streams - 1,
                                    Type.STREAM,
                                    reading.timeoutMs,
                                    reading.isGroup,
                                    reading.isClaim() ? reading::nextIdleMs : null,
                                    reading::retry));
        } else {
            reply.nilArray();
        }
    }

    /// Writes the header of the reply, for this many streams.
    private static void end(Call call, int mark, int found) {
        if (call.reply().protocol() >= 3) {
            call.reply().insertMapHeader(mark, found);
        } else {
            call.reply().insertArrayHeader(mark, found);
        }
    }

    /// The arguments of a call.
    private static final class Reading {
        private final boolean isGroup;
        private int firstKey;
        private int streams;
        private long count;
        private long timeoutMs = NO_BLOCK;
        private int groupAt;
        private boolean noAck;
        private long minIdleMs = NO_CLAIM;

        private final long beganNs = System.nanoTime();

        /// For each stream, the time at which the next pending entry can be claimed, in milliseconds since the call
        /// began.
        private final long[] nextIdleMs;

        /// For each stream, the id after which entries are wanted; null for entries that the group has not received.
        private final @Nullable StreamId[] after;

        Reading(Call call, boolean isGroup) {
            this.isGroup = isGroup;
            readOptions(call);
            if (streams == 0) {
                throw SYNTAX;
            }
            if (isGroup && groupAt == 0) {
                throw CommandException.MISSING_GROUP;
            }
            after = new StreamId[streams];
            nextIdleMs = new long[streams];
            Arrays.fill(nextIdleMs, Long.MAX_VALUE);
            long steps = 0;
            for (int i = 0; i < streams; i++) {
                after[i] = after(call, i);
                steps += lookupSteps(call, after[i]);
                call.expectWork(steps);
            }
        }

        /// The work of finding the entry after an id in the opened stream. There is none for a reader that is up to
        /// date.
        private long lookupSteps(Call call, @Nullable StreamId id) {
            var stream = call.streams();
            if (!stream.exists()
                    || stream.lookupSteps() == 0
                    || stream.content().length() == 0) {
                return 0;
            }
            var group = id == null ? stream.content().findGroup(call.at(groupAt)) : null;
            var from = group == null ? id : group.lastDeliveredId();
            return from != null && from.isBefore(stream.content().lastId()) ? stream.lookupSteps() : 0;
        }

        /// Only new entries become pending. A consumer can still read and acknowledge its earlier ones.
        private void requireRoomForPending(Call call) {
            for (int i = 0; i < streams && !noAck; i++) {
                if (after[i] == null) {
                    call.memory().requireRoomForData();
                    return;
                }
            }
        }

        void reserve(Call call) {
            requireRoomForPending(call);
            long bytes = (long) streams * call.at(groupAt).length();
            bytes += (long) streams * call.at(groupAt + 1).length();
            for (int i = 0; i < streams; i++) {
                bytes += call.at(firstKey + i).length();
            }
            StreamDelivery.reserveReads(call, streams, bytes);
        }

        private void readOptions(Call call) {
            var options = call.optionsFrom(1);
            while (streams == 0 && options.next()) {
                if (options.is("BLOCK") && options.hasMore(1)) {
                    options.value();
                    timeoutMs = call.timeoutMsAt(options.index());
                } else if (options.is("COUNT") && options.hasMore(1)) {
                    count = Math.max(0, options.nextLong());
                } else if (options.is("STREAMS") && options.hasMore(1)) {
                    firstKey = options.index() + 1;
                    int rest = call.count() - firstKey;
                    if (rest % 2 != 0) {
                        throw CommandException.unbalancedStreams(call.command().name, isGroup ? ">" : "$");
                    }
                    streams = rest / 2;
                } else if (options.is("GROUP") && options.hasMore(2)) {
                    if (!isGroup) {
                        throw CommandException.GROUP_WITHOUT_XREADGROUP;
                    }
                    groupAt = options.index() + 1;
                    options.value();
                    options.value();
                } else if (options.is("NOACK")) {
                    if (!isGroup) {
                        throw CommandException.NOACK_WITHOUT_XREADGROUP;
                    }
                    noAck = true;
                } else if (options.is("CLAIM") && options.hasMore(1)) {
                    if (!isGroup) {
                        throw CommandException.CLAIM_WITHOUT_XREADGROUP;
                    }
                    minIdleMs = minIdle(options.value());
                } else {
                    throw SYNTAX;
                }
            }
        }

        private static long minIdle(Slice text) {
            if (!text.isLong()) {
                throw CommandException.MIN_IDLE_NOT_AN_INTEGER;
            }
            if (text.toLong() < 0) {
                throw CommandException.NEGATIVE_MIN_IDLE;
            }
            return text.toLong();
        }

        boolean isClaim() {
            return minIdleMs != NO_CLAIM;
        }

        /// The milliseconds until a pending entry may have been idle long enough to be claimed.
        long nextIdleMs() {
            return Arrays.stream(nextIdleMs).min().orElseThrow() - sinceBeginMs();
        }

        private long sinceBeginMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
        }

        private CommandException noGroup(Call call, Slice key) {
            return CommandException.noGroupInXreadgroup(
                    key.toString(), call.at(groupAt).toString());
        }

        private @Nullable StreamId after(Call call, int stream) {
            var key = call.at(firstKey + stream);
            var id = call.at(firstKey + streams + stream);
            var streamsAt = call.streams();
            boolean exists = streamsAt.open(key);
            if (isGroup) {
                var group = exists ? streamsAt.content().findGroup(call.at(groupAt)) : null;
                if (group == null) {
                    throw noGroup(call, key);
                }
                StreamDelivery.requireConsumer(call, group, call.at(groupAt + 1));
            }
            if (id.is("$")) {
                if (isGroup) {
                    throw CommandException.LAST_ID_IN_XREADGROUP;
                }
                return exists ? streamsAt.content().lastId() : StreamId.MIN;
            }
            if (id.is(">")) {
                if (!isGroup) {
                    throw CommandException.NEW_ID_WITHOUT_XREADGROUP;
                }
                return null;
            }
            if (id.is("+") && !isGroup) {
                return exists && streamsAt.content().length() > 0
                        ? streamsAt.lastEntryId().previous()
                        : StreamId.MIN;
            }
            var parsed = StreamIds.parse(id, 0);
            return isGroup && parsed.equals(StreamId.MAX) ? null : parsed; // as in Redis, for which that id means `>`
        }

        /// Reports the estimated work of XREADGROUP before any stream is changed, so that a slow call can still move to
        /// a worker thread.
        ///
        /// @param only the one stream that will be read; null for all
        void expect(Call call, @Nullable Slice only) {
            long wanted = count == 0 ? Long.MAX_VALUE : count;
            long steps = 0;
            for (int i = 0; i < streams; i++) {
                var key = call.at(firstKey + i);
                var stream = call.streams();
                if ((only != null && !key.sameAs(only)) || !stream.open(key)) {
                    continue;
                }
                steps += lookupSteps(call, after[i]);
                call.expectWork(steps);
                long entrySteps = StreamDelivery.STEPS_TO_DELIVER + stream.replySteps();
                if (wanted <= Call.STEPS_ON_LOOP_MAX / entrySteps / streams && !isClaim()) {
                    continue;
                }
                var group = stream.content().findGroup(call.at(groupAt));
                if (group == null) {
                    continue;
                }
                if (isClaim()) {
                    call.expectWork(
                            group.pendingCount() / PENDING_IN_A_STEP + group.pendingCount() * stream.lookupSteps());
                }
                if (after[i] == null && isClaim() && IdleEntries.isAny(stream, group, minIdleMs)) {
                    steps += group.pendingCount() / PENDING_IN_A_STEP
                            + entrySteps * Math.min(wanted, group.pendingCount());
                }
                if (after[i] == null && !group.lastDeliveredId().equals(StreamId.MAX)) {
                    var fresh = stream.entries(group.lastDeliveredId().next(), StreamId.MAX);
                    for (int seen = 0; seen < Math.min(wanted, ENTRIES_COUNTED) && fresh.next(); seen++) {
                        steps += entrySteps;
                        call.expectWork(steps); // counting wide entries takes long, too
                    }
                } else if (after[i] != null) {
                    var consumer = group.findConsumer(call.at(groupAt + 1));
                    steps += consumer == null ? 0 : entrySteps * Math.min(wanted, consumer.pendingCount());
                }
                call.expectWork(steps);
            }
        }

        /// Tries again after a key was changed. The call may name that key several times, with different ids.
        boolean retry(Call call, Slice key) {
            if (isGroup) {
                expect(call, key);
                reserve(call);
            }
            int mark = call.reply().size();
            int found = 0;
            long steps = 0;
            var last = StreamId.MAX; // looked up once, if a search finds nothing
            for (int i = 0; i < streams; i++) {
                var id = after[i];
                if (!call.at(firstKey + i).sameAs(key) || (!isGroup && id != null && !id.isBefore(last))) {
                    continue;
                }
                if (reply(call, i)) {
                    found++;
                } else if (!isGroup && call.streams().open(key)) {
                    last = call.streams().lastEntryId();
                }
                if (!isGroup) {
                    steps += lookupSteps(call, id);
                    call.expectWork(steps);
                }
            }
            if (found > 0) {
                end(call, mark, found);
            }
            return found > 0;
        }

        /// Replies with the key and the entries of a stream; returns false, without a reply, if there are none.
        boolean reply(Call call, int stream) {
            var key = call.at(firstKey + stream);
            return isGroup ? replyToGroup(call, key, stream) : replyEntriesAfterId(call, key, stream);
        }

        private boolean replyEntriesAfterId(Call call, Slice key, int stream) {
            var from = after[stream];
            var streamAt = call.streams();
            if (from == null || from.equals(StreamId.MAX) || !streamAt.open(key)) {
                return false;
            }
            from = from.next();
            if (!streamAt.entries(from, StreamId.MAX).next()) {
                return false;
            }
            begin(call, key);
            StreamIds.replyEach(call, streamAt.entries(from, StreamId.MAX), count);
            return true;
        }

        private static void begin(Call call, Slice key) {
            if (call.reply().protocol() < 3) {
                call.reply().array(2);
            }
            call.reply().bulk(key);
        }

        private boolean replyToGroup(Call call, Slice key, int index) {
            var from = after[index];
            var streamAt = call.streams();
            var group = streamAt.openForWrite(key) ? streamAt.content().findGroup(call.at(groupAt)) : null;
            if (group == null) {
                throw noGroup(call, key); // it was deleted while the client waited
            }
            var delivery = new StreamDelivery(call, key, group, call.at(groupAt + 1));
            if (from == null && isClaim()) {
                var idle = new IdleEntries(streamAt, group, minIdleMs, count);
                nextIdleMs[index] = sinceBeginMs() + Math.min(idle.nextMs(), Integer.MAX_VALUE);
                if (!idle.isEmpty() || delivery.hasNew()) {
                    begin(call, key);
                    delivery.replyClaimed(idle, count, noAck);
                    return true;
                }
            }
            if (from == null && !delivery.hasNew()) {
                delivery.createConsumer();
                if (delivery.madeConsumer()) {
                    delivery.end();
                }
                return false;
            }
            begin(call, key);
            if (from == null) {
                delivery.replyNew(count, noAck);
            } else {
                delivery.replyPending(from, count);
            }
            return true;
        }
    }
}
