package io.redpoll.node.family;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;

/// Consumer groups, which share the entries of a stream: commands that create and delete them, and XACK.
public final class StreamGroupCommands implements Family {
    /// As in Redis, options may be repeated up to these lengths of a call. Journals of former versions have longer
    /// ones.
    private static final int CREATE_ARGUMENTS_MAX = 8;

    private static final int SETID_ARGUMENTS_MAX = 7;

    @Override
    public Group group() {
        return Group.STREAM;
    }

    final Command xgroup = declareContainer("xgroup")
            .does("Commands for the consumer groups of streams.")
            .since("5.0.0", "Depends on the subcommand.")
            .asContainer();

    final Command xgroupCreate = writes(
                    "xgroup|create key group <id|$> [MKSTREAM] [ENTRIESREAD entries-read:integer]", GROWS)
            .does("Creates a consumer group of a stream.")
            .since("5.0.0", "O(1)")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::xgroupCreate);

    /// Replies with OK. The group will receive the entries after the id; `$` means the stream's last id. Journalled
    /// with the actual id in place of `$`.
    void xgroupCreate(Call call) {
        boolean hasMkStream = false;
        long entriesRead = StreamGroup.ENTRIES_READ_UNKNOWN;
        var options = call.optionsFrom(5);
        while (options.next()) {
            if (options.is("MKSTREAM")) {
                hasMkStream = true;
            } else if (options.is("ENTRIESREAD") && options.hasArgumentsLeft(1)) {
                entriesRead = requireValidEntriesRead(options.nextLong());
            } else {
                throw subcommandSyntaxError(call);
            }
        }
        var stream = call.streams();
        if (!stream.openForWrite(call.at(2)) && !hasMkStream) {
            throw CommandException.XGROUP_WITHOUT_KEY;
        }
        if (call.count() > CREATE_ARGUMENTS_MAX && !call.isReplicatedOrReplayed()) {
            throw subcommandSyntaxError(call);
        }
        var lastDeliveredId = parseLastDeliveredId(call, stream);
        if (stream.exists() && stream.content().findGroup(call.at(3)) != null) {
            throw CommandException.BUSY_GROUP;
        }
        if (!stream.exists()) {
            stream.createEmptyStream();
        }
        long acceptedCount = GroupPositions.acceptedEntriesRead(call, entriesRead);
        stream.groups().create(call.at(3), lastDeliveredId, acceptedCount);
        stream.finishChanges(Event.XGROUP_CREATE);
        if (call.at(4).is("$") || acceptedCount != entriesRead) {
            var journalRecord = call.journalAs(8);
            journalRecord.bulk(JournalKeywords.XGROUP);
            journalRecord.bulk("CREATE");
            journalRecord.bulk(call.at(2));
            journalRecord.bulk(call.at(3));
            journalRecord.bulk(stream.idText(lastDeliveredId));
            journalRecord.bulk("MKSTREAM");
            journalRecord.bulk("ENTRIESREAD");
            journalRecord.bulk(acceptedCount);
        }
        call.reply().ok();
    }

    private static long requireValidEntriesRead(long entriesRead) {
        if (entriesRead < StreamGroup.ENTRIES_READ_UNKNOWN) {
            throw CommandException.NEGATIVE_ENTRIES_READ;
        }
        return entriesRead;
    }

    /// As in Redis: the error does not say what is wrong with the options (server.c, addReplySubcommandSyntaxError).
    private static CommandException subcommandSyntaxError(Call call) {
        return CommandException.wrongSubcommandOptions(
                call.at(0).toString(), call.at(1).toString());
    }

    private static StreamId parseLastDeliveredId(Call call, Streams stream) {
        if (call.at(4).is("$")) {
            return stream.exists() ? stream.content().lastId() : StreamId.MIN;
        }
        return StreamIds.parse(call.at(4), 0);
    }

    final Command xgroupSetid = writes("xgroup|setid key group <id|$> [ENTRIESREAD entries-read:integer]")
            .does("Sets the last id that a consumer group has read.")
            .since("5.0.0", "O(1)")
            .by(this::xgroupSetid);

    /// Replies with OK. Journalled with the id in place of `$`.
    void xgroupSetid(Call call) {
        long entriesRead = StreamGroup.ENTRIES_READ_UNKNOWN;
        var options = call.optionsFrom(5);
        while (options.next()) {
            if (!options.is("ENTRIESREAD") || !options.hasArgumentsLeft(1)) {
                throw subcommandSyntaxError(call);
            }
            entriesRead = requireValidEntriesRead(options.nextLong());
        }
        var stream = call.streams();
        var group = openGroupForWrite(call, stream);
        if (call.count() > SETID_ARGUMENTS_MAX && !call.isReplicatedOrReplayed()) {
            throw subcommandSyntaxError(call);
        }
        var id = call.at(4);
        // As in Redis, `-` and `+` are allowed for SETID, but not for CREATE.
        var lastDeliveredId =
                id.is("-") || id.is("+") ? StreamIds.parseRangeStart(id) : parseLastDeliveredId(call, stream);
        stream.groups().setReadPosition(group, lastDeliveredId, GroupPositions.acceptedEntriesRead(call, entriesRead));
        stream.finishChanges(Event.XGROUP_SETID);
        if (id.is("$") || group.entriesRead() != entriesRead) {
            GroupPositions.journal(call, call.at(2), group);
        }
        call.reply().ok();
    }

    private static StreamGroup openGroupForWrite(Call call, Streams stream) {
        if (!stream.openForWrite(call.at(2))) {
            throw CommandException.XGROUP_WITHOUT_KEY;
        }
        var group = stream.content().findGroup(call.at(3));
        if (group == null) {
            throw CommandException.noSuchGroup(call.at(2), call.at(3));
        }
        return group;
    }

    final Command xgroupDestroy = writes("xgroup|destroy key group")
            .does("Removes a consumer group of a stream.")
            .since("5.0.0", "O(N) where N is the number of entries that are not acknowledged")
            .keyAccess(KeyAccess.DELETES)
            .by(this::xgroupDestroy);

    /// Replies with 1, or 0 if there is no such group.
    void xgroupDestroy(Call call) {
        var stream = call.streams();
        if (!stream.openForWrite(call.at(2))) {
            throw CommandException.XGROUP_WITHOUT_KEY;
        }
        var group = stream.content().findGroup(call.at(3));
        if (group != null) {
            call.expectWork(group.pendingCount() + group.consumerCount());
            stream.groups().destroy(group);
            stream.finishChanges(Event.XGROUP_DESTROY);
        }
        call.reply().integer(group == null ? 0 : 1);
    }

    final Command xgroupCreateconsumer = writes("xgroup|createconsumer key group consumer", GROWS)
            .does("Creates a consumer in a group.")
            .since("6.2.0", "O(1)")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::xgroupCreateconsumer);

    /// Replies with 1, or with 0 if the consumer exists.
    void xgroupCreateconsumer(Call call) {
        var stream = call.streams();
        var group = openGroupForWrite(call, stream);
        boolean isNew = group.findConsumer(call.at(4)) == null;
        if (isNew) {
            stream.groups().createConsumer(group, call.at(4), stream.nowMs());
            stream.finishChanges(Event.XGROUP_CREATECONSUMER);
        }
        call.reply().integer(isNew ? 1 : 0);
    }

    final Command xgroupDelconsumer = writes("xgroup|delconsumer key group consumer")
            .does("Removes a consumer from a group, with its pending entries.")
            .since("5.0.0", "O(N) where N is the number of entries that it has not acknowledged")
            .keyAccess(KeyAccess.DELETES)
            .by(this::xgroupDelconsumer);

    /// Replies with the number of entries that were pending for the consumer, 0 if there is no such consumer.
    void xgroupDelconsumer(Call call) {
        var stream = call.streams();
        var group = openGroupForWrite(call, stream);
        var consumer = group.findConsumer(call.at(4));
        long pendingCount = 0;
        if (consumer != null) {
            pendingCount = consumer.pendingCount();
            call.expectWork(pendingCount);
            stream.groups().deleteConsumer(group, consumer);
            stream.finishChanges(Event.XGROUP_DELCONSUMER);
        }
        call.reply().integer(pendingCount);
    }

    final Command xgroupHelp = runs("xgroup|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("5.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);

    final Command xack = writes("xack key group id [id ...]", FAST)
            .does("Acknowledges entries for a group: they are not pending any more.")
            .since("5.0.0", "O(log N) for each entry, where N is the number of those pending")
            .by(this::xack);

    /// Replies with how many of the entries were pending.
    void xack(Call call) {
        var stream = call.streams();
        var group = stream.openForWrite(call.at(1)) ? stream.content().findGroup(call.at(2)) : null;
        if (group == null) {
            call.reply().integer(0);
            return;
        }
        int acknowledgedCount = 0;
        for (var id : StreamIds.parseAll(call, 3, call.count())) {
            if (stream.groups().acknowledge(group, id.ms(), id.seq())) {
                acknowledgedCount++;
            }
        }
        stream.finishChangesSilently();
        call.reply().integer(acknowledgedCount);
    }

    final Command xackdel = writes("xackdel key group [KEEPREF|DELREF|ACKED] IDS numids:integer id [id ...]", FAST)
            .does("Acknowledges entries for a group and deletes them.")
            .since("8.2.0", "O(log N) for each entry and group, where N is the number of those pending")
            .keyAccess(KeyAccess.DELETES)
            .by(this::xackdel);

    /// Replies with an array, for each entry −1 if it was not pending, 1 if it was acknowledged and deleted, 2 if it
    /// was acknowledged and another group still refers to it.
    void xackdel(Call call) {
        var stream = call.streams();
        var group = stream.openForWrite(call.at(1)) ? stream.content().findGroup(call.at(2)) : null;
        var deletion = StreamDeletion.parse(call, 3);
        if (group == null) {
            deletion.replyAllMissing(call);
            return;
        }
        var ids = deletion.parseIds(call);
        StreamTrimOptions.expectLookupWork(call, ids.length);
        call.reply().array(ids.length);
        boolean isAnyDeleted = false;
        for (var id : ids) {
            int replyCode = -1;
            if (stream.groups().acknowledge(group, id.ms(), id.seq())) {
                replyCode = deletion.deleteEntry(stream, id);
                isAnyDeleted |= replyCode == 1;
                replyCode = replyCode == -1 ? 1 : replyCode; // was deleted before
            }
            call.reply().integer(replyCode);
        }
        if (isAnyDeleted) {
            stream.finishChanges(Event.XDEL);
        } else {
            stream.finishChangesSilently();
        }
    }
}
