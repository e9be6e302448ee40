package io.redpoll.cli.membership;

import io.redpoll.cli.terminal.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// Chooses where the sentinels of a cluster run.
///
/// New members enter the group first, then the others leave it. So the group has a majority at each moment, and a
/// change that was interrupted can be done again.
@Command(
        name = "sentinels",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        description = {
            "Changes a cluster from sentinels inside nodes to sentinel processes, or back, without interrupting clients.",
            "If it is interrupted, run the same command again."
        },
        footer = {
            "",
            "Examples:",
            "  cluster-cli sentinels attach 10.0.0.7:26379,10.0.0.8:26379,10.0.0.9:26379 --to 10.0.0.1:6379",
            "  cluster-cli sentinels detach 10.0.0.1:6379"
        })
public final class SentinelsCommand {
    private SentinelsCommand() {}

    /// The command with its two subcommands.
    public static CommandLine createCommandLine(Terminal terminal) {
        return new CommandLine(new SentinelsCommand())
                .addSubcommand(new AttachCommand(terminal))
                .addSubcommand(new DetachCommand(terminal));
    }
}
