package io.redpoll.node.server;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.NO_ASYNC_LOADING;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;

/// MODULE LIST, which is always empty. Some tools call it first.
public final class ModuleCommands implements Family {
    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command module = declareContainer("module")
            .does("Commands for modules.")
            .since("4.0.0", "O(1)")
            .asContainer();

    final Command moduleList = runs("module|list", ADMIN, NOSCRIPT)
            .does("Lists the modules that are loaded.")
            .since("4.0.0", "O(1)")
            .tips("nondeterministic_output_order")
            .by(this::moduleList);

    /// Replies with an empty array.
    void moduleList(Call call) {
        call.reply().array(0);
    }

    final Command moduleLoad = runs("module|load path [arg [arg ...]]", ADMIN, NOSCRIPT, NO_ASYNC_LOADING)
            .does("Refused: modules are not supported.")
            .since("4.0.0", "O(1)")
            .by(call -> {
                throw notSupportedError();
            });

    final Command moduleLoadex = runs("module|loadex path [arg [arg ...]]", ADMIN, NOSCRIPT, NO_ASYNC_LOADING)
            .does("Refused: modules are not supported.")
            .since("7.0.0", "O(1)")
            .by(call -> {
                throw notSupportedError();
            });

    final Command moduleUnload = runs("module|unload name", ADMIN, NOSCRIPT, NO_ASYNC_LOADING)
            .does("Refused: modules are not supported.")
            .since("4.0.0", "O(1)")
            .by(call -> {
                throw notSupportedError();
            });

    private static CommandException notSupportedError() {
        return CommandException.error("Redpoll does not support modules");
    }

    final Command moduleHelp = runs("module|help", LOADING, STALE)
            .does("Explains the subcommands.")
            .since("5.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
