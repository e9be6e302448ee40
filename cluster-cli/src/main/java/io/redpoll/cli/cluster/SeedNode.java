package io.redpoll.cli.cluster;

import io.redpoll.proto.cluster.HostAndPort;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/// The command-line parameter that names any node or sentinel of a cluster, through which the others are found.
public final class SeedNode {
    @Parameters(
            arity = "0..1",
            paramLabel = "HOST:PORT",
            description = "Any node or sentinel of the cluster (default: " + ClusterOptions.DEFAULT_NODE_HELP + ").")
    private @Nullable HostAndPort address;

    /// The address from the command line; null if none was given.
    @Nullable
    public HostAndPort address() {
        return address;
    }
}
