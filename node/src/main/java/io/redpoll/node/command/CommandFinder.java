package io.redpoll.node.command;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Requests;

/// Finds the commands that requests name. Used by one thread.
///
/// The result is the subcommand if the request names one that exists, and its container if not: a command that
/// [has subcommands][Command#hasSubcommands()] is never run itself. It is [Command#UNKNOWN] if there is no such
/// command.
public final class CommandFinder {
    private final CommandTable commandTable;
    private final boolean usesOriginalNames;
    private final Slice reusableNameSlice = new Slice();

    /// @param usesOriginalNames whether requests come from the journal, which keeps the declared names of renamed
    ///     commands
    public CommandFinder(CommandTable commandTable, boolean usesOriginalNames) {
        this.commandTable = commandTable;
        this.usesOriginalNames = usesOriginalNames;
    }

    public Command find(Requests requests, int requestIndex) {
        var command = find(reusableNameSlice.point(
                requests.argumentAddress(requestIndex, 0), requests.argumentLength(requestIndex, 0)));
        if (!command.hasSubcommands() || requests.argumentCount(requestIndex) < 2) {
            return command;
        }
        return findSubcommandOrContainer(
                command,
                reusableNameSlice.point(
                        requests.argumentAddress(requestIndex, 1), requests.argumentLength(requestIndex, 1)));
    }

    /// Like [#find(Requests, int)].
    ///
    /// @param argumentCount the number of entries of `arguments` that are used, including the command name
    public Command find(Slice[] arguments, int argumentCount) {
        var command = find(arguments[0]);
        return !command.hasSubcommands() || argumentCount < 2
                ? command
                : findSubcommandOrContainer(command, arguments[1]);
    }

    private Command find(Slice name) {
        var found = usesOriginalNames ? commandTable.findByOriginalName(name) : commandTable.find(name);
        return found == null ? Command.UNKNOWN : found;
    }

    private static Command findSubcommandOrContainer(Command container, Slice name) {
        var found = container.subcommand(name);
        return found == null ? container : found;
    }
}
