package io.redpoll.node.command;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Requests;

/// Finds the commands that requests name. Used by one thread.
///
/// The result is the subcommand if the request names one that exists, and its container if not: a command that
/// [has subcommands][Command#hasSubcommands()] is never run itself. It is [Command#UNKNOWN] if there is no such
/// command.
public final class CommandFinder {
    private final CommandTable table;
    private final boolean isReplay;
    private final Slice nameSlice = new Slice();

    /// @param isReplay whether requests come from the journal, which keeps the declared names of renamed commands
    public CommandFinder(CommandTable table, boolean isReplay) {
        this.table = table;
        this.isReplay = isReplay;
    }

    public Command find(Requests requests, int request) {
        var command = find(nameSlice.point(requests.argumentAddress(request, 0), requests.argumentLength(request, 0)));
        if (!command.hasSubcommands() || requests.argumentCount(request) < 2) {
            return command;
        }
        return findSubcommand(
                command, nameSlice.point(requests.argumentAddress(request, 1), requests.argumentLength(request, 1)));
    }

    /// Like [#find(Requests, int)].
    ///
    /// @param count the number of entries of `arguments` that are used, including the command name
    public Command find(Slice[] arguments, int count) {
        var command = find(arguments[0]);
        return !command.hasSubcommands() || count < 2 ? command : findSubcommand(command, arguments[1]);
    }

    private Command find(Slice name) {
        var found = isReplay ? table.findByOriginalName(name) : table.find(name);
        return found == null ? Command.UNKNOWN : found;
    }

    private static Command findSubcommand(Command container, Slice name) {
        var found = container.subcommand(name);
        return found == null ? container : found;
    }
}
