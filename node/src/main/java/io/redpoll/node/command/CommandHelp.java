package io.redpoll.node.command;

import com.google.common.base.Ascii;

/// The HELP subcommand of a container, from the declarations of the others.
///
///     final Command configHelp = runs("config|help", LOADING, STALE)
///             .does(CommandHelp.SUMMARY)
///             .since("5.0.0", "O(1)")
///             .by(CommandHelp::run);
public final class CommandHelp {
    public static final String HELP_SUMMARY = "Lists the subcommands.";

    private CommandHelp() {}

    /// Replies with an array of lines: the syntax of each subcommand, and below it, indented, its summary.
    public static void replyWithHelp(Call call) {
        var container = call.command().parentCommand();
        if (container == null) {
            throw new IllegalStateException(call.command() + " is not a subcommand");
        }
        var reply = call.reply();
        reply.array(1 + 2 * container.subcommands().size());
        reply.simple(Ascii.toUpperCase(container.name) + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
        for (var subcommand : container.subcommands()) {
            var name = Ascii.toUpperCase(subcommand.nameWithoutContainer());
            reply.simple((name + " " + subcommand.syntax().argumentsHint()).strip());
            reply.simple("    " + subcommand.summary());
        }
    }
}
