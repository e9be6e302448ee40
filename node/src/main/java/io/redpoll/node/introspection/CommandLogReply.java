package io.redpoll.node.introspection;

import static io.redpoll.node.error.CommandException.COUNT_BELOW_MINUS_ONE;

import io.redpoll.node.command.Call;
import io.redpoll.node.metrics.CommandLog;

/// Entries of a log of commands, as SLOWLOG and COMMANDLOG show them.
final class CommandLogReply {
    private CommandLogReply() {}

    /// The argument for the number of entries: −1 means all.
    static long parseCount(Call call, int index) {
        long count = call.at(index).isLong() ? call.at(index).toLong() : -2;
        if (count < -1) {
            throw COUNT_BELOW_MINUS_ONE;
        }
        return count == -1 ? Long.MAX_VALUE : count;
    }

    /// Replies with an array that has, for each entry, an array of: id, time in seconds since 1970, microseconds or
    /// bytes, arguments, client, and the client's name.
    static void replyLatestEntries(Call call, CommandLog log, long count) {
        var reply = call.reply();
        var entries = log.latestEntries(count);
        reply.array(entries.size());
        for (var entry : entries) {
            reply.array(6);
            reply.integer(entry.id());
            reply.integer(entry.timestampSeconds());
            reply.integer(entry.durationUsOrBytes());
            reply.array(entry.arguments().size());
            entry.arguments().forEach(reply::bulk);
            reply.bulk(entry.clientAddress());
            reply.bulk(entry.clientName());
        }
    }
}
