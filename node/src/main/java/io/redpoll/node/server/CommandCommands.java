package io.redpoll.node.server;

import static io.redpoll.node.command.Category.CONNECTION;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.INVALID_COMMAND;
import static io.redpoll.node.error.CommandException.INVALID_COMMAND_ARITY;
import static io.redpoll.node.error.CommandException.NO_KEY_ARGUMENTS;
import static io.redpoll.node.error.CommandException.SYNTAX;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandDocs;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.CommandInfo;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.NamePattern;
import io.redpoll.node.command.ReportedKeys;
import io.redpoll.proto.resp.Arguments;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The COMMAND commands, from which clients and tools learn the arity, keys and documentation of commands.
public final class CommandCommands implements Family {
    /// The cost of describing a command with many subcommands, in steps of [Call#expectWork(long)].
    private static final int WORK_PER_DESCRIBED_COMMAND = 150;

    private final Supplier<CommandTable> commandTable;

    /// @param commandTable supplies the table of all commands
    public CommandCommands(Supplier<CommandTable> commandTable) {
        this.commandTable = commandTable;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command command = runs("command", LOADING, STALE)
            .does("Describes all commands.")
            .since("2.8.13", "O(N) where N is the number of commands")
            .tips("nondeterministic_output_order")
            .arity(-1)
            .extraCategories(CONNECTION)
            .by(this::command);

    /// Replies with an array with the description of each command.
    void command(Call call) {
        replyWithAllCommands(call);
    }

    private void replyWithAllCommands(Call call) {
        var commands = commandTable.get().topLevelCommands();
        call.expectWork((long) WORK_PER_DESCRIBED_COMMAND * commands.size());
        call.reply().array(commands.size());
        commands.forEach(each -> CommandInfo.write(each, call.dialect(), call.reply()));
    }

    final Command commandInfo = runs("command|info [command-name ...]", LOADING, STALE)
            .does("Describes commands: arity, flags, keys, ACL categories.")
            .since("2.8.13", "O(N) where N is the number of commands asked for")
            .tips("nondeterministic_output_order")
            .extraCategories(CONNECTION)
            .by(this::commandInfo);

    /// Replies with an array with a description, or nil, for each name; without names, for each command.
    void commandInfo(Call call) {
        if (call.count() == 2) {
            replyWithAllCommands(call);
            return;
        }
        call.expectWork((long) WORK_PER_DESCRIBED_COMMAND * (call.count() - 2));
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            var namedCommand = commandTable.get().find(call.at(i).toString());
            if (namedCommand == null) {
                call.reply().nil();
            } else {
                CommandInfo.write(namedCommand, call.dialect(), call.reply());
            }
        }
    }

    final Command commandCount = runs("command|count", LOADING, STALE)
            .does("Counts the commands.")
            .since("2.8.13", "O(1)")
            .extraCategories(CONNECTION)
            .by(this::commandCount);

    /// Replies with the number of commands, subcommands not counted.
    void commandCount(Call call) {
        call.reply().integer(commandTable.get().topLevelCommands().size());
    }

    final Command commandDocs = runs("command|docs [command-name ...]", LOADING, STALE)
            .does("Returns documentation of commands: summary, version, complexity and arguments.")
            .since("7.0.0", "O(N) where N is the number of commands asked for")
            .tips("nondeterministic_output_order")
            .extraCategories(CONNECTION)
            .by(this::commandDocs);

    /// Replies with a map from command name to documentation. Unknown names are skipped. If no names are given, the map
    /// has all commands.
    void commandDocs(Call call) {
        List<Command> requestedCommands = commandTable.get().topLevelCommands();
        call.expectWork(
                (long) WORK_PER_DESCRIBED_COMMAND * (call.count() > 2 ? call.count() - 2 : requestedCommands.size()));
        if (call.count() > 2) {
            requestedCommands = new ArrayList<>();
            for (int i = 2; i < call.count(); i++) {
                var namedCommand = commandTable.get().find(call.at(i).toString());
                if (namedCommand != null) {
                    requestedCommands.add(namedCommand);
                }
            }
        }
        call.reply().map(requestedCommands.size());
        requestedCommands.forEach(each -> CommandDocs.write(each, call.reply()));
    }

    final Command commandList = runs(
                    "command|list [FILTERBY <MODULE module-name|ACLCAT category|PATTERN pattern>]", LOADING, STALE)
            .does("Lists the names of commands.")
            .since("7.0.0", "O(N) where N is the number of commands")
            .tips("nondeterministic_output_order")
            .extraCategories(CONNECTION)
            .by(this::commandList);

    /// Replies with an array of full names, subcommands included.
    void commandList(Call call) {
        Predicate<Command> filter = call.count() == 2 ? each -> true : parseFilter(call);
        var commandNames = commandTable.get().allCommands().stream()
                .filter(each ->
                        commandTable.get().find(each.name) != null) // not those that rename-command has disabled
                .filter(filter)
                .map(each -> each.name)
                .toList();
        call.reply().array(commandNames.size());
        commandNames.forEach(call.reply()::bulk);
    }

    private static Predicate<Command> parseFilter(Call call) {
        if (call.count() != 5 || !call.at(2).is("FILTERBY")) {
            throw SYNTAX;
        }
        var filterValue = call.at(4);
        if (call.at(3).is("MODULE")) {
            return each -> false;
        }
        if (call.at(3).is("ACLCAT")) {
            var categoryName = Ascii.toLowerCase(filterValue.toString());
            return each -> each.categories().stream()
                    .anyMatch(category -> category.protocolName().equals(categoryName));
        }
        if (call.at(3).is("PATTERN")) {
            var pattern = new NamePattern(call, filterValue, true);
            return each -> pattern.matches(call.scratch(each.name));
        }
        throw SYNTAX;
    }

    final Command commandGetkeys = runs("command|getkeys command [arg ...]", LOADING, STALE)
            .does("Extracts the keys from a full command.")
            .since("2.8.13", "O(N) where N is the number of arguments")
            .extraCategories(CONNECTION)
            .by(this::commandGetkeys);

    /// Replies with an array of keys.
    void commandGetkeys(Call call) {
        var inspectedArguments = redactAndGetInspectedCall(call);
        var keyPositions =
                ReportedKeys.find(findCommandWithKeys(inspectedArguments), inspectedArguments, call.dialect());
        call.reply().array(keyPositions.count());
        for (int i = 0; i < keyPositions.count(); i++) {
            call.reply().bulk(inspectedArguments.at(keyPositions.positionOf(i)));
        }
    }

    /// The command whose keys are wanted. Its arguments may be passwords, so MONITOR and the logs do not show them.
    private static Arguments redactAndGetInspectedCall(Call call) {
        call.markSecretFrom(3);
        return call.from(2);
    }

    final Command commandGetkeysandflags = runs("command|getkeysandflags command [arg ...]", LOADING, STALE)
            .does("Extracts the keys from a full command, with the kind of access.")
            .since("7.0.0", "O(N) where N is the number of arguments")
            .extraCategories(CONNECTION)
            .by(this::commandGetkeysandflags);

    /// Replies with an array with a pair for each key: the key and its access flags.
    void commandGetkeysandflags(Call call) {
        var inspectedArguments = redactAndGetInspectedCall(call);
        var namedCommand = findCommandWithKeys(inspectedArguments);
        var keyPositions = ReportedKeys.find(namedCommand, inspectedArguments, call.dialect());
        var reply = call.reply();
        reply.array(keyPositions.count());
        for (int i = 0; i < keyPositions.count(); i++) {
            var accessFlagNames = namedCommand.keyFlagNames(keyPositions.accessOf(i));
            reply.array(2);
            reply.bulk(inspectedArguments.at(keyPositions.positionOf(i)));
            reply.set(accessFlagNames.size());
            accessFlagNames.forEach(reply::simple);
        }
    }

    private Command findCommandWithKeys(Arguments inspectedArguments) {
        var namedCommand = commandTable.get().find(inspectedArguments.at(0));
        if (namedCommand != null && namedCommand.hasSubcommands() && inspectedArguments.count() > 1) {
            namedCommand = namedCommand.subcommand(inspectedArguments.at(1));
        }
        if (namedCommand == null) {
            throw INVALID_COMMAND;
        }
        if (!namedCommand.usesKeys()) {
            throw NO_KEY_ARGUMENTS;
        }
        if (!namedCommand.acceptsArgumentCount(inspectedArguments.count())) {
            throw INVALID_COMMAND_ARITY;
        }
        return namedCommand;
    }

    final Command commandHelp = runs("command|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("5.0.0", "O(1)")
            .extraCategories(CONNECTION)
            .by(CommandHelp::replyWithHelp);
}
