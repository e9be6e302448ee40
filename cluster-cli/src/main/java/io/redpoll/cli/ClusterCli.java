package io.redpoll.cli;

import io.redpoll.cli.activity.KeysCommand;
import io.redpoll.cli.activity.SlowlogCommand;
import io.redpoll.cli.activity.TopCommand;
import io.redpoll.cli.backup.BackupCommand;
import io.redpoll.cli.backup.RestoreCommand;
import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.console.ConsoleCommand;
import io.redpoll.cli.files.AofCommand;
import io.redpoll.cli.files.RdbCommand;
import io.redpoll.cli.importing.ImportCommand;
import io.redpoll.cli.importing.SourceAddress;
import io.redpoll.cli.membership.AddCommand;
import io.redpoll.cli.membership.AdoptCommand;
import io.redpoll.cli.membership.CreateCommand;
import io.redpoll.cli.membership.FailoverCommand;
import io.redpoll.cli.membership.ForgetCommand;
import io.redpoll.cli.membership.RemoveCommand;
import io.redpoll.cli.membership.ReplaceCommand;
import io.redpoll.cli.membership.SentinelsCommand;
import io.redpoll.cli.slots.RebalanceCommand;
import io.redpoll.cli.slots.ReshardCommand;
import io.redpoll.cli.status.CallCommand;
import io.redpoll.cli.status.CheckCommand;
import io.redpoll.cli.status.InfoCommand;
import io.redpoll.cli.status.NodesCommand;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.platform.net.DnsCacheSettings;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.Logger;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;

/// The command line: the list of commands, and how their errors are shown.
///
/// Exit codes: 0 success, 1 a problem with the cluster or a refused request, 2 wrong usage.
@Command(
        name = "cluster-cli",
        mixinStandardHelpOptions = true,
        version = "redpoll cluster-cli 0.1.0",
        description = "Creates and manages a Redpoll cluster.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "",
            "Examples:",
            "  cluster-cli create 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002 --yes",
            "  cluster-cli info                    # the cluster of REDPOLL_NODE, or else of 127.0.0.1:7000",
            "  cluster-cli check 10.0.0.7:6379     # the cluster that this node belongs to",
            "  cluster-cli failover 127.0.0.1:7003 # this replica becomes the master of its shard",
            "  cluster-cli add 10.0.0.8:6379       # then rebalance, so that the new node gets slots",
            "  cluster-cli backup --to /backups/monday",
            "  cluster-cli nodes --json | jq '.nodes[].address'",
            "",
            "Exit codes: 0 success, 1 a problem was found or the request was refused, 2 wrong usage."
        })
public final class ClusterCli {
    private ClusterCli() {}

    public static void main(String[] args) {
        DnsCacheSettings.disableNegativeCache();
        // gRPC logs each failed connection; our own messages already contain the important part.
        LogManager.getLogManager().reset();
        Logger.getLogger("").setLevel(Level.OFF);
        System.exit(run(Terminal.ofProcess(), args));
    }

    static int run(Terminal terminal, String... args) {
        var commandLine = new CommandLine(new ClusterCli());
        commandLine.addSubcommand(new CreateCommand(terminal));
        commandLine.addSubcommand(new CheckCommand(terminal));
        commandLine.addSubcommand(new InfoCommand(terminal));
        commandLine.addSubcommand(new NodesCommand(terminal));
        commandLine.addSubcommand(new TopCommand(terminal));
        commandLine.addSubcommand(new KeysCommand(terminal));
        commandLine.addSubcommand(new SlowlogCommand(terminal));
        commandLine.addSubcommand(new ConsoleCommand(terminal));
        commandLine.addSubcommand(new FailoverCommand(terminal));
        commandLine.addSubcommand(new AddCommand(terminal));
        commandLine.addSubcommand(new RemoveCommand(terminal));
        commandLine.addSubcommand(new ReplaceCommand(terminal));
        commandLine.addSubcommand(new ForgetCommand(terminal));
        commandLine.addSubcommand(new ReshardCommand(terminal));
        commandLine.addSubcommand(new RebalanceCommand(terminal));
        commandLine.addSubcommand(new AdoptCommand(terminal));
        commandLine.addSubcommand(SentinelsCommand.createCommandLine(terminal));
        commandLine.addSubcommand(new BackupCommand(terminal));
        commandLine.addSubcommand(new RestoreCommand(terminal));
        commandLine.addSubcommand(new ImportCommand(terminal));
        commandLine.addSubcommand(new AofCommand(terminal));
        commandLine.addSubcommand(new RdbCommand(terminal));
        commandLine.addSubcommand(new CommandLine(new CallCommand(terminal)).setStopAtPositional(true));
        commandLine.registerConverter(HostAndPort.class, AddressParser::parse);
        commandLine.registerConverter(SourceAddress.class, SourceAddress::parse);
        commandLine.setColorScheme(CommandLine.Help.defaultColorScheme(terminal.isInteractive() ? Ansi.ON : Ansi.OFF));
        commandLine.setUsageHelpWidth(100);
        commandLine.setCaseInsensitiveEnumValuesAllowed(true);
        commandLine.setOut(terminal.out());
        commandLine.setErr(terminal.err());
        commandLine.setExecutionExceptionHandler((e, command, parsed) -> {
            if (!(e instanceof OperatorException)) {
                throw e;
            }
            terminal.printError(String.valueOf(e.getMessage()));
            return CommandLine.ExitCode.SOFTWARE;
        });
        if (args.length == 0) {
            commandLine.usage(terminal.out());
            return CommandLine.ExitCode.USAGE;
        }
        return commandLine.execute(args);
    }
}
