package io.redpoll.node.introspection;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.dispatch.CommandLogs;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.CommandLog;
import io.redpoll.platform.bytes.Slice;

/// The logs of slow or large commands: SLOWLOG as in Redis, COMMANDLOG as in Valkey.
public final class SlowlogCommands implements Family {
    private static final long REPLIED_ENTRIES_DEFAULT = 10;

    private final CommandLogs commandLogs;

    public SlowlogCommands(CommandLogs commandLogs) {
        this.commandLogs = commandLogs;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command slowlog = declareContainer("slowlog")
            .does("Commands for the log of slow commands.")
            .since("2.2.12", "Depends on the subcommand.")
            .asContainer();

    final Command slowlogGet = runs("slowlog|get [count:integer]", ADMIN, LOADING, STALE)
            .does("Returns the last entries of the log of slow commands, 10 by default; a count of -1 is all.")
            .since("2.2.12", "O(N) where N is the number of entries returned")
            .tips("request_policy:all_nodes", "nondeterministic_output")
            .arity(-2)
            .by(this::slowlogGet);

    /// Replies like [CommandLogReply#replyLatestEntries].
    void slowlogGet(Call call) {
        if (call.count() > 3) {
            throw CommandException.subcommandSyntaxError("slowlog", call.at(1).toString());
        }
        long count = call.count() == 3 ? CommandLogReply.parseCount(call, 2) : REPLIED_ENTRIES_DEFAULT;
        CommandLogReply.replyLatestEntries(call, commandLogs.slowLog, count);
    }

    final Command slowlogLen = runs("slowlog|len", ADMIN, LOADING, STALE)
            .does("Counts the entries of the log of slow commands.")
            .since("2.2.12", "O(1)")
            .tips("request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output")
            .by(this::slowlogLen);

    /// Replies with the count.
    void slowlogLen(Call call) {
        call.reply().integer(commandLogs.slowLog.size());
    }

    final Command slowlogReset = runs("slowlog|reset", ADMIN, LOADING, STALE)
            .does("Deletes all entries of the log of slow commands.")
            .since("2.2.12", "O(N) where N is the number of entries")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::slowlogReset);

    /// Replies with OK.
    void slowlogReset(Call call) {
        commandLogs.slowLog.clear();
        call.reply().ok();
    }

    final Command slowlogHelp = runs("slowlog|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("6.2.0", "O(1)")
            .by(CommandHelp::replyWithHelp);

    final Command commandlog = declareContainer("commandlog")
            .does("Commands for the logs of slow commands, large requests and large replies.")
            .since("8.1.0", "Depends on the subcommand.")
            .asContainer();

    final Command commandlogGet = runs("commandlog|get count:integer type", ADMIN, LOADING, STALE)
            .does("Returns the last entries of a log: slow, large-request or large-reply; a count of -1 is all.")
            .since("8.1.0", "O(N) where N is the number of entries returned")
            .tips("request_policy:all_nodes", "nondeterministic_output")
            .by(this::commandlogGet);

    /// Replies like [CommandLogReply#replyLatestEntries].
    void commandlogGet(Call call) {
        long count = CommandLogReply.parseCount(call, 2);
        CommandLogReply.replyLatestEntries(call, logOfType(call.at(3)), count);
    }

    final Command commandlogLen = runs("commandlog|len type", ADMIN, LOADING, STALE)
            .does("Counts the entries of a log.")
            .since("8.1.0", "O(1)")
            .tips("request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output")
            .by(this::commandlogLen);

    /// Replies with the count.
    void commandlogLen(Call call) {
        call.reply().integer(logOfType(call.at(2)).size());
    }

    final Command commandlogReset = runs("commandlog|reset type", ADMIN, LOADING, STALE)
            .does("Deletes all entries of a log.")
            .since("8.1.0", "O(N) where N is the number of entries")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::commandlogReset);

    /// Replies with OK.
    void commandlogReset(Call call) {
        logOfType(call.at(2)).clear();
        call.reply().ok();
    }

    final Command commandlogHelp = runs("commandlog|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("8.1.0", "O(1)")
            .by(CommandHelp::replyWithHelp);

    private CommandLog logOfType(Slice type) {
        if (type.is("SLOW")) {
            return commandLogs.slowLog;
        }
        if (type.is("LARGE-REQUEST")) {
            return commandLogs.largeRequestLog;
        }
        if (type.is("LARGE-REPLY")) {
            return commandLogs.largeReplyLog;
        }
        throw CommandException.error("type should be one of the following: slow, large-request, large-reply");
    }
}
