package io.redpoll.cli.console;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The backup directory and the allowed hosts for operations of the console. They are command-line options, so a
/// browser cannot change them.
final class OperationLimits {
    @Option(
            names = "--backup-dir",
            paramLabel = "DIR",
            description = "The directory for backups that users start (default: they cannot).")
    private @Nullable Path backupDirectory;

    @Option(
            names = "--backup-keep",
            paramLabel = "N",
            description = "How many backups are kept in that directory (default: ${DEFAULT-VALUE}).")
    private int backupsToKeep = 7;

    @Option(
            names = "--new-hosts",
            split = ",",
            paramLabel = "HOST",
            description = "Hosts whose nodes users may add, besides those on which the cluster has nodes already.")
    private List<String> extraAllowedHosts = List.of();

    Path backupDirectory() {
        if (backupDirectory == null) {
            throw new OperatorException("to make backups here, start the console with --backup-dir DIR");
        }
        return backupDirectory.toAbsolutePath();
    }

    int backupsToKeep() {
        return backupsToKeep;
    }

    /// The address of a node that a user wants to add. Its host must be trusted, because the node receives the cluster
    /// secret.
    HostAndPort parseAllowedAddress(String text, ClusterView view) {
        if (!AddressParser.isAddress(text)) {
            throw new OperatorException("'" + text + "' is not HOST:PORT");
        }
        var address = AddressParser.parse(text);
        var clusterHosts =
                view.map().getNodesList().stream().flatMap(node -> Stream.of(node.getHost(), node.getHostname()));
        if (address.host().isEmpty()
                || Stream.concat(clusterHosts, extraAllowedHosts.stream())
                        .noneMatch(address.host()::equalsIgnoreCase)) {
            throw new OperatorException(
                    "the cluster has no node on %s yet. To allow this host, start the console with --new-hosts %s"
                            .formatted(address.host(), address.host()));
        }
        return address;
    }
}
