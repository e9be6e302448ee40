package io.redpoll.node.family;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.PendingEntries;
import io.redpoll.node.store.stream.StreamConsumer;
import io.redpoll.node.store.stream.StreamContent;
import io.redpoll.node.store.stream.StreamEntries;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.node.store.stream.StreamProducers;
import io.redpoll.proto.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/// XINFO: information about streams, their groups and consumers.
public final class StreamInfoCommands implements Family {
    private static final long DEFAULT_FULL_ENTRY_COUNT = 10;

    @Override
    public Group group() {
        return Group.STREAM;
    }

    final Command xinfo = declareContainer("xinfo")
            .does("Commands that describe streams.")
            .since("5.0.0", "Depends on the subcommand.")
            .asContainer();

    final Command xinfoStream = reads("xinfo|stream key [FULL [COUNT count]]")
            .does("Describes a stream; with FULL also its groups and consumers.")
            .since("5.0.0", "O(1), with FULL O(N) where N is what is shown")
            .by(this::xinfoStream);

    /// Replies with a map. With FULL, COUNT limits how many entries of each kind are returned; 0 for no limit.
    void xinfoStream(Call call) {
        var stream = openExistingStream(call);
        boolean isFull = call.count() > 3;
        long entriesMax = DEFAULT_FULL_ENTRY_COUNT;
        if (isFull) {
            boolean hasCount = call.count() == 6;
            if (!call.at(3).is("FULL")
                    || (call.count() != 4 && !(hasCount && call.at(4).is("COUNT")))) {
                throw CommandException.wrongSubcommandOptions(
                        call.at(0).toString(), call.at(1).toString());
            }
            if (hasCount) {
                entriesMax = call.longAt(5);
                entriesMax = entriesMax < 0 ? DEFAULT_FULL_ENTRY_COUNT : entriesMax;
            }
        }
        var content = stream.content();
        var reply = call.reply();
        var producers = content.producers();
        boolean showsProducers = producers != null || call.dialect().has(Behavior.XINFO_SHOWS_UNUSED_FEATURES);
        reply.map((isFull ? 9 : 10) + (showsProducers ? 6 : 0));
        reply.bulk("length");
        reply.integer(content.length());
        reply.bulk("radix-tree-keys");
        reply.integer(content.chunkCount());
        reply.bulk("radix-tree-nodes");
        reply.integer(content.chunkCount() + 1); // as many as Redis has for one chunk; here, there is no such tree
        replyId(reply, "last-generated-id", stream, content.lastId());
        replyId(reply, "max-deleted-entry-id", stream, content.maxDeletedId());
        reply.bulk("entries-added");
        reply.integer(content.entriesAdded());
        replyId(reply, "recorded-first-entry-id", stream, content.firstId());
        if (showsProducers) {
            call.expectWork(producers == null ? 0 : producers.producerCount());
            replyIdempotentProducers(reply, producers, stream.encodingLimits());
        }
        if (isFull) {
            reply.bulk("entries");
            StreamIds.replyEntries(call, stream.entries(StreamId.MIN, StreamId.MAX), entriesMax);
            replyGroups(call, stream, content, entriesMax);
        } else {
            reply.bulk("groups");
            reply.integer(content.groupCount());
            reply.bulk("first-entry");
            replyNextEntryOrNil(reply, stream.entries(StreamId.MIN, StreamId.MAX));
            reply.bulk("last-entry");
            replyNextEntryOrNil(reply, stream.entriesBackward(StreamId.MAX, StreamId.MIN));
        }
    }

    private static Streams openExistingStream(Call call) {
        var stream = call.streams();
        if (!stream.open(call.at(2))) {
            throw CommandException.NO_SUCH_KEY;
        }
        return stream;
    }

    private static void replyId(RespWriter reply, String name, Streams stream, StreamId id) {
        reply.bulk(name);
        reply.bulk(stream.idText(id));
    }

    /// @param producers null if the stream never had any, so that the configured limits apply
    private static void replyIdempotentProducers(
            RespWriter reply, @Nullable StreamProducers producers, EncodingConfig limits) {
        reply.bulk("idmp-duration");
        reply.integer(producers == null ? limits.streamIdempotencySeconds() : producers.retentionSeconds());
        reply.bulk("idmp-maxsize");
        reply.integer(producers == null ? limits.streamIdempotentIdsMax() : producers.idsPerProducerMax());
        reply.bulk("pids-tracked");
        reply.integer(producers == null ? 0 : producers.producerCount());
        reply.bulk("iids-tracked");
        reply.integer(producers == null ? 0 : producers.idCount());
        reply.bulk("iids-added");
        reply.integer(producers == null ? 0 : producers.idsAdded());
        reply.bulk("iids-duplicates");
        reply.integer(producers == null ? 0 : producers.duplicateCount());
    }

    private static void replyNextEntryOrNil(RespWriter reply, StreamEntries entries) {
        if (entries.next()) {
            StreamIds.replyEntry(reply, entries);
        } else {
            reply.nil();
        }
    }

    private static void replyGroups(Call call, Streams stream, StreamContent content, long entriesMax) {
        var reply = call.reply();
        reply.bulk("groups");
        reply.array(content.groupCount());
        long workSteps = 0;
        for (int i = 0; i < content.groupCount(); i++) {
            var group = content.group(i);
            long repliedPendingMax = entriesMax == 0
                    ? Long.MAX_VALUE
                    : Math.min(entriesMax, Integer.MAX_VALUE) * (1L + group.consumerCount());
            workSteps += 1L + group.consumerCount() + Math.min(repliedPendingMax, 2 * group.pendingCount());
            call.expectWork(workSteps);
            boolean showsReleasedCount =
                    group.releasedCount() > 0 || call.dialect().has(Behavior.XINFO_SHOWS_UNUSED_FEATURES);
            reply.map(showsReleasedCount ? 8 : 7);
            reply.bulk("name");
            reply.bulk(group.name());
            replyId(reply, "last-delivered-id", stream, group.lastDeliveredId());
            replyEntriesReadAndLag(call, content, group);
            reply.bulk("pel-count");
            reply.integer(group.pendingCount());
            if (showsReleasedCount) {
                reply.bulk("nacked-count");
                reply.integer(group.releasedCount());
            }
            reply.bulk("pending");
            replyPending(reply, group.pendingEntries(), entriesMax, true);
            reply.bulk("consumers");
            reply.array(group.consumerCount());
            for (int c = 0; c < group.consumerCount(); c++) {
                replyConsumer(reply, group.consumer(c), entriesMax);
            }
        }
    }

    private static void replyConsumer(RespWriter reply, StreamConsumer consumer, long entriesMax) {
        reply.map(5);
        reply.bulk("name");
        reply.bulk(consumer.name());
        reply.bulk("seen-time");
        reply.integer(consumer.seenTimeMs());
        reply.bulk("active-time");
        reply.integer(consumer.activeTimeMs());
        reply.bulk("pel-count");
        reply.integer(consumer.pendingCount());
        reply.bulk("pending");
        replyPending(reply, consumer.pendingEntries(), entriesMax, false);
    }

    private static void replyPending(RespWriter reply, PendingEntries pending, long entriesMax, boolean withConsumer) {
        int replyStartIndex = reply.size();
        int repliedCount = 0;
        while ((entriesMax == 0 || repliedCount < entriesMax) && pending.next()) {
            reply.array(withConsumer ? 4 : 3);
            reply.bulk(pending.idText());
            if (withConsumer) {
                reply.bulk(pending.consumerName());
            }
            reply.integer(pending.deliveredAtMs());
            reply.integer(pending.deliveryCount());
            repliedCount++;
        }
        reply.insertArrayHeader(replyStartIndex, repliedCount);
    }

    private static void replyEntriesReadAndLag(Call call, StreamContent content, StreamGroup group) {
        var reply = call.reply();
        reply.bulk("entries-read");
        if (group.entriesRead() == StreamGroup.ENTRIES_READ_UNKNOWN) {
            reply.nil();
        } else {
            reply.integer(group.entriesRead());
        }
        var lag = call.dialect().has(Behavior.LAG_LEAVES_OUT_TRIMMED_ENTRIES)
                ? content.lagWithoutTrimmedEntries(group)
                : content.lag(group);
        reply.bulk("lag");
        if (lag.isEmpty()) {
            reply.nil();
        } else if (call.dialect().has(Behavior.LAG_CAN_BE_NEGATIVE)) {
            reply.integer(lag.getAsLong());
        } else {
            reply.integer(Math.max(0, lag.getAsLong())); // the counters may come from another server
        }
    }

    final Command xinfoGroups = reads("xinfo|groups key")
            .does("Returns the consumer groups of a stream.")
            .since("5.0.0", "O(N) where N is the number of groups")
            .by(this::xinfoGroups);

    /// Replies with an array of maps.
    void xinfoGroups(Call call) {
        var stream = openExistingStream(call);
        var content = stream.content();
        call.expectWork(content.groupCount());
        var reply = call.reply();
        reply.array(content.groupCount());
        for (int i = 0; i < content.groupCount(); i++) {
            var group = content.group(i);
            reply.map(6);
            reply.bulk("name");
            reply.bulk(group.name());
            reply.bulk("consumers");
            reply.integer(group.consumerCount());
            reply.bulk("pending");
            reply.integer(group.pendingCount());
            replyId(reply, "last-delivered-id", stream, group.lastDeliveredId());
            replyEntriesReadAndLag(call, content, group);
        }
    }

    final Command xinfoConsumers = reads("xinfo|consumers key group")
            .does("Returns the consumers of a group.")
            .since("5.0.0", "O(N) where N is the number of consumers")
            .tips("nondeterministic_output")
            .by(this::xinfoConsumers);

    /// Replies with an array of maps; times are milliseconds, `inactive` is −1 for a consumer that never received an
    /// entry.
    void xinfoConsumers(Call call) {
        var group = openExistingStream(call).content().findGroup(call.at(3));
        if (group == null) {
            throw CommandException.noSuchGroup(call.at(2), call.at(3));
        }
        call.expectWork(group.consumerCount());
        var reply = call.reply();
        reply.array(group.consumerCount());
        for (int i = 0; i < group.consumerCount(); i++) {
            var consumer = group.consumer(i);
            reply.map(4);
            reply.bulk("name");
            reply.bulk(consumer.name());
            reply.bulk("pending");
            reply.integer(consumer.pendingCount());
            reply.bulk("idle");
            reply.integer(Math.max(0, call.nowOrWallClockMs() - consumer.seenTimeMs()));
            reply.bulk("inactive");
            reply.integer(
                    consumer.activeTimeMs() < 0 ? -1 : Math.max(0, call.nowOrWallClockMs() - consumer.activeTimeMs()));
        }
    }

    final Command xinfoHelp = runs("xinfo|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("5.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
