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
import io.redpoll.node.config.Behavior;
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
    private static final int COUNTED_ENTRIES_MAX = 1_001;

    /// How many pending entries can be searched for idle ones in one step.
    private static final int PENDING_ENTRIES_PER_STEP = 5;

    @Override
    public Group group() {
        return Group.STREAM;
    }

    final Command xread = reads("xread [COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]", BLOCKING)
            .does("Returns the entries of streams after given ids, or waits for new ones.")
            .since("5.0.0", "O(N) where N is the number of entries returned")
            .keysInFirstHalfAfter("STREAMS", 1)
            .keysFoundBy(StreamReadCommands::findStreamKeys)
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
            .keysFoundBy(StreamReadCommands::findStreamKeys)
            .by(this::xreadgroup);

    /// Like XREAD. The id `>` asks for entries that the group has not received. Any other id asks for the
    /// consumer's pending entries, with nil for deleted ones. With CLAIM, `>` also claims entries of any consumer
    /// that have been pending for the given idle time; these come first. Journalled as XCLAIM and XGROUP SETID.
    void xreadgroup(Call call) {
        readOrWait(call, new Reading(call, true));
    }

    /// Finds the keys after the word STREAMS. Parses the options as [Reading#parseOptions] does, because a group,
    /// a consumer or a key may also be named STREAMS.
    private static boolean findStreamKeys(Arguments call, KeyPositions keyPositions) {
        int streamsKeywordIndex = 1;
        while (streamsKeywordIndex < call.count()
                && !call.at(streamsKeywordIndex).is("STREAMS")) {
            streamsKeywordIndex += call.at(streamsKeywordIndex).is("GROUP")
                    ? 3
                    : call.at(streamsKeywordIndex).is("NOACK") ? 1 : 2;
        }
        int keyAndIdCount = call.count() - streamsKeywordIndex - 1;
        if (keyAndIdCount < 2) {
            return false;
        }
        for (int i = 1; i <= keyAndIdCount / 2; i++) {
            keyPositions.add(streamsKeywordIndex + i, KeyAccess.READS);
        }
        return true;
    }

    private static void readOrWait(Call call, Reading readRequest) {
        if (readRequest.isXreadgroup) {
            readRequest.expectGroupReadWork(call, null);
            readRequest.reserveMemory(call);
        }
        var reply = call.reply();
        int replyStartIndex = reply.size();
        int repliedStreamCount = 0;
        for (int i = 0; i < readRequest.streamCount; i++) {
            if (readRequest.tryReplyForStream(call, i)) {
                repliedStreamCount++;
            }
        }
        if (repliedStreamCount > 0) {
            insertReplyHeader(call, replyStartIndex, repliedStreamCount);
        } else if (readRequest.timeoutMs != NO_BLOCK && call.mayAwaitKeys()) {
            call.markJournalRecordComplete(); // it may have created consumers, and the wait can be refused
            call.control()
                    .blockOnKeys(
                            call,
                            new AwaitedKeys(
                                    readRequest.firstKeyIndex,
                                    readRequest.firstKeyIndex + readRequest.streamCount - 1,
                                    Type.STREAM,
                                    readRequest.timeoutMs,
                                    readRequest.isXreadgroup,
                                    readRequest.hasClaimOption() ? readRequest::timeUntilNextClaimableMs : null,
                                    readRequest::retryOnKey));
        } else {
            reply.nilArray();
        }
    }

    /// Writes the header of the reply, for this many streams.
    private static void insertReplyHeader(Call call, int replyStart, int streamCount) {
        if (call.reply().protocol() >= 3) {
            call.reply().insertMapHeader(replyStart, streamCount);
        } else {
            call.reply().insertArrayHeader(replyStart, streamCount);
        }
    }

    /// The arguments of a call.
    private static final class Reading {
        private final boolean isXreadgroup;
        private int firstKeyIndex;
        private int streamCount;
        private long entriesPerStreamMax;
        private long timeoutMs = NO_BLOCK;
        private int groupNameIndex;
        private boolean noAck;
        private long minIdleMs = NO_CLAIM;

        private final long startedAtNs = System.nanoTime();

        /// For each stream, the time at which the next pending entry can be claimed, in milliseconds since the call
        /// began.
        private final long[] nextClaimableAtMs;

        /// For each stream, the id after which entries are wanted; null for entries that the group has not received.
        private final @Nullable StreamId[] readAfterIds;

        Reading(Call call, boolean isXreadgroup) {
            this.isXreadgroup = isXreadgroup;
            parseOptions(call);
            if (streamCount == 0) {
                throw SYNTAX;
            }
            if (isXreadgroup && groupNameIndex == 0) {
                throw CommandException.MISSING_GROUP_OPTION;
            }
            readAfterIds = new StreamId[streamCount];
            nextClaimableAtMs = new long[streamCount];
            Arrays.fill(nextClaimableAtMs, Long.MAX_VALUE);
            long workSteps = 0;
            for (int i = 0; i < streamCount; i++) {
                readAfterIds[i] = resolveAfterId(call, i);
                workSteps += estimateLookupSteps(call, readAfterIds[i]);
                call.expectWork(workSteps);
            }
        }

        /// The work of finding the entry after an id in the opened stream. There is none for a reader that is up to
        /// date.
        private long estimateLookupSteps(Call call, @Nullable StreamId id) {
            var stream = call.streams();
            if (!stream.exists()
                    || stream.workStepsPerLookup() == 0
                    || stream.content().length() == 0) {
                return 0;
            }
            var group = id == null ? stream.content().findGroup(call.at(groupNameIndex)) : null;
            var startId = group == null ? id : group.lastDeliveredId();
            return startId != null && startId.isBefore(stream.content().lastId()) ? stream.workStepsPerLookup() : 0;
        }

        /// Only new entries become pending. A consumer can still read and acknowledge its earlier ones.
        private void requireRoomForPendingEntries(Call call) {
            for (int i = 0; i < streamCount && !noAck; i++) {
                if (readAfterIds[i] == null) {
                    call.memory().requireRoomForData();
                    return;
                }
            }
        }

        void reserveMemory(Call call) {
            requireRoomForPendingEntries(call);
            long nameBytes = (long) streamCount * call.at(groupNameIndex).length();
            nameBytes += (long) streamCount * call.at(groupNameIndex + 1).length();
            for (int i = 0; i < streamCount; i++) {
                nameBytes += call.at(firstKeyIndex + i).length();
            }
            StreamDelivery.reserveForReads(call, streamCount, nameBytes);
        }

        private void parseOptions(Call call) {
            var options = call.optionsFrom(1);
            while (streamCount == 0 && options.next()) {
                if (options.is("BLOCK") && options.hasArgumentsLeft(1)) {
                    options.value();
                    timeoutMs = call.timeoutMsAt(options.argumentIndex());
                } else if (options.is("COUNT") && options.hasArgumentsLeft(1)) {
                    entriesPerStreamMax = Math.max(0, options.nextLong());
                } else if (options.is("STREAMS") && options.hasArgumentsLeft(1)) {
                    firstKeyIndex = options.argumentIndex() + 1;
                    int keyAndIdCount = call.count() - firstKeyIndex;
                    if (keyAndIdCount % 2 != 0) {
                        throw CommandException.unbalancedStreams(call.command().name, isXreadgroup ? ">" : "$");
                    }
                    streamCount = keyAndIdCount / 2;
                } else if (options.is("GROUP") && options.hasArgumentsLeft(2)) {
                    if (!isXreadgroup) {
                        throw CommandException.GROUP_WITHOUT_XREADGROUP;
                    }
                    groupNameIndex = options.argumentIndex() + 1;
                    options.value();
                    options.value();
                } else if (options.is("NOACK")) {
                    if (!isXreadgroup) {
                        throw CommandException.NOACK_WITHOUT_XREADGROUP;
                    }
                    noAck = true;
                } else if (options.is("CLAIM") && options.hasArgumentsLeft(1)) {
                    if (!isXreadgroup) {
                        throw CommandException.CLAIM_WITHOUT_XREADGROUP;
                    }
                    minIdleMs = parseMinIdleMs(options.value());
                } else {
                    throw SYNTAX;
                }
            }
        }

        private static long parseMinIdleMs(Slice text) {
            if (!text.isLong()) {
                throw CommandException.MIN_IDLE_NOT_AN_INTEGER;
            }
            if (text.toLong() < 0) {
                throw CommandException.NEGATIVE_MIN_IDLE;
            }
            return text.toLong();
        }

        boolean hasClaimOption() {
            return minIdleMs != NO_CLAIM;
        }

        /// The milliseconds until a pending entry may have been idle long enough to be claimed.
        long timeUntilNextClaimableMs() {
            return Arrays.stream(nextClaimableAtMs).min().orElseThrow() - elapsedMs();
        }

        private long elapsedMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedAtNs);
        }

        private CommandException noGroupError(Call call, Slice key) {
            return CommandException.noGroupInXreadgroup(key, call.at(groupNameIndex));
        }

        private @Nullable StreamId resolveAfterId(Call call, int streamIndex) {
            var key = call.at(firstKeyIndex + streamIndex);
            var id = call.at(firstKeyIndex + streamCount + streamIndex);
            var openedStream = call.streams();
            boolean exists = openedStream.open(key);
            if (isXreadgroup) {
                var group = exists ? openedStream.content().findGroup(call.at(groupNameIndex)) : null;
                if (group == null) {
                    throw noGroupError(call, key);
                }
                StreamDelivery.requireMemoryForConsumer(call, group, call.at(groupNameIndex + 1));
            }
            if (id.is("$")) {
                if (isXreadgroup) {
                    throw CommandException.DOLLAR_ID_IN_XREADGROUP;
                }
                return exists ? openedStream.content().lastId() : StreamId.MIN;
            }
            if (id.is(">")) {
                if (!isXreadgroup) {
                    throw CommandException.NEW_ID_WITHOUT_XREADGROUP;
                }
                return null;
            }
            if (id.is("+")) {
                if (isXreadgroup) {
                    throw CommandException.PLUS_ID_IN_XREADGROUP;
                }
                return exists ? idBeforeLastEntry(call) : StreamId.MIN;
            }
            var parsedId = StreamIds.parse(id, 0);
            return isXreadgroup && parsedId.equals(StreamId.MAX)
                    ? null
                    : parsedId; // as in Redis, for which that id means `>`
        }

        private static StreamId idBeforeLastEntry(Call call) {
            var lastId = call.dialect().has(Behavior.XREAD_PLUS_MEANS_LAST_GENERATED_ID)
                    ? call.streams().content().lastId()
                    : call.streams().lastEntryId();
            return lastId.equals(StreamId.MIN) ? StreamId.MIN : lastId.previous();
        }

        /// Reports the estimated work of XREADGROUP before any stream is changed, so that a slow call can still move to
        /// a worker thread.
        ///
        /// @param onlyKey the one stream that will be read; null for all
        void expectGroupReadWork(Call call, @Nullable Slice onlyKey) {
            long entriesMax = entriesPerStreamMax == 0 ? Long.MAX_VALUE : entriesPerStreamMax;
            long workSteps = 0;
            for (int i = 0; i < streamCount; i++) {
                var key = call.at(firstKeyIndex + i);
                var stream = call.streams();
                if ((onlyKey != null && !key.sameAs(onlyKey)) || !stream.open(key)) {
                    continue;
                }
                workSteps += estimateLookupSteps(call, readAfterIds[i]);
                call.expectWork(workSteps);
                long entrySteps = StreamDelivery.STEPS_PER_DELIVERY + stream.workStepsPerEntryReply();
                if (entriesMax <= Call.EVENT_LOOP_WORK_STEPS_MAX / entrySteps / streamCount && !hasClaimOption()) {
                    continue;
                }
                var group = stream.content().findGroup(call.at(groupNameIndex));
                if (group == null) {
                    continue;
                }
                if (hasClaimOption()) {
                    call.expectWork(group.pendingCount() / PENDING_ENTRIES_PER_STEP
                            + group.pendingCount() * stream.workStepsPerLookup());
                }
                if (readAfterIds[i] == null && hasClaimOption() && IdleEntries.hasIdleEntry(stream, group, minIdleMs)) {
                    workSteps += group.pendingCount() / PENDING_ENTRIES_PER_STEP
                            + entrySteps * Math.min(entriesMax, group.pendingCount());
                }
                if (readAfterIds[i] == null && !group.lastDeliveredId().equals(StreamId.MAX)) {
                    var newEntries = stream.entries(group.lastDeliveredId().next(), StreamId.MAX);
                    for (int countedEntries = 0;
                            countedEntries < Math.min(entriesMax, COUNTED_ENTRIES_MAX) && newEntries.next();
                            countedEntries++) {
                        workSteps += entrySteps;
                        call.expectWork(workSteps); // counting wide entries takes long, too
                    }
                } else if (readAfterIds[i] != null) {
                    var consumer = group.findConsumer(call.at(groupNameIndex + 1));
                    workSteps += consumer == null ? 0 : entrySteps * Math.min(entriesMax, consumer.pendingCount());
                }
                call.expectWork(workSteps);
            }
        }

        /// Tries again after a key was changed. The call may name that key several times, with different ids.
        boolean retryOnKey(Call call, Slice key) {
            if (isXreadgroup) {
                expectGroupReadWork(call, key);
                reserveMemory(call);
            }
            int replyStartIndex = call.reply().size();
            int repliedStreamCount = 0;
            long workSteps = 0;
            var lastEntryId = StreamId.MAX; // looked up once, if a search finds nothing
            for (int i = 0; i < streamCount; i++) {
                if (!call.at(firstKeyIndex + i).sameAs(key)) {
                    continue;
                }
                if (call.at(firstKeyIndex + streamCount + i).is("+")
                        && call.streams().open(key)) {
                    readAfterIds[i] = idBeforeLastEntry(call); // a transaction may have added several entries
                }
                var id = readAfterIds[i];
                if (!isXreadgroup && id != null && !id.isBefore(lastEntryId)) {
                    continue;
                }
                if (tryReplyForStream(call, i)) {
                    repliedStreamCount++;
                } else if (!isXreadgroup && call.streams().open(key)) {
                    lastEntryId = call.streams().lastEntryId();
                }
                if (!isXreadgroup) {
                    workSteps += estimateLookupSteps(call, id);
                    call.expectWork(workSteps);
                }
            }
            if (repliedStreamCount > 0) {
                insertReplyHeader(call, replyStartIndex, repliedStreamCount);
            }
            return repliedStreamCount > 0;
        }

        /// Replies with the key and the entries of a stream; returns false, without a reply, if there are none.
        boolean tryReplyForStream(Call call, int streamIndex) {
            var key = call.at(firstKeyIndex + streamIndex);
            return isXreadgroup
                    ? replyGroupEntries(call, key, streamIndex)
                    : replyEntriesAfterId(call, key, streamIndex);
        }

        private boolean replyEntriesAfterId(Call call, Slice key, int streamIndex) {
            var startId = readAfterIds[streamIndex];
            var openedStream = call.streams();
            if (startId == null || startId.equals(StreamId.MAX) || !openedStream.open(key)) {
                return false;
            }
            startId = startId.next();
            if (!openedStream.entries(startId, StreamId.MAX).next()) {
                return false;
            }
            beginStreamReply(call, key);
            StreamIds.replyEntries(call, openedStream.entries(startId, StreamId.MAX), entriesPerStreamMax);
            return true;
        }

        private static void beginStreamReply(Call call, Slice key) {
            if (call.reply().protocol() < 3) {
                call.reply().array(2);
            }
            call.reply().bulk(key);
        }

        private boolean replyGroupEntries(Call call, Slice key, int streamIndex) {
            var afterId = readAfterIds[streamIndex];
            var openedStream = call.streams();
            var group =
                    openedStream.openForWrite(key) ? openedStream.content().findGroup(call.at(groupNameIndex)) : null;
            if (group == null) {
                throw noGroupError(call, key); // it was deleted while the client waited
            }
            var delivery = new StreamDelivery(call, key, group, call.at(groupNameIndex + 1));
            if (afterId == null && hasClaimOption()) {
                var idleEntries = new IdleEntries(openedStream, group, minIdleMs, entriesPerStreamMax);
                nextClaimableAtMs[streamIndex] =
                        elapsedMs() + Math.min(idleEntries.timeUntilNextIdleMs(), Integer.MAX_VALUE);
                if (!idleEntries.isEmpty() || delivery.hasNewEntries()) {
                    beginStreamReply(call, key);
                    delivery.claimIdleAndReply(idleEntries, entriesPerStreamMax, noAck);
                    return true;
                }
            }
            if (afterId == null && !delivery.hasNewEntries()) {
                delivery.ensureConsumerExists();
                if (delivery.hasCreatedConsumer()) {
                    delivery.markStreamChanged();
                }
                return false;
            }
            beginStreamReply(call, key);
            if (afterId == null) {
                delivery.replyNewEntries(entriesPerStreamMax, noAck);
            } else {
                delivery.replyPendingEntries(afterId, entriesPerStreamMax);
            }
            return true;
        }
    }
}
