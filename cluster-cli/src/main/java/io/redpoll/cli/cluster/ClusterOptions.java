package io.redpoll.cli.cluster;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.GetMapRequest;
import io.redpoll.proto.rpc.StatusReply;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options with which every command finds its cluster.
public final class ClusterOptions {
    /// The default node, as described in help texts: see [#defaultNode(String)].
    public static final String DEFAULT_NODE_HELP = "the environment's REDPOLL_NODE, or else 127.0.0.1:7000";

    /// The address of the first node that bin/up starts.
    private static final HostAndPort DEFAULT_NODE_ADDRESS = new HostAndPort("127.0.0.1", 7000);

    private static final String OTHER_NODE_HINT =
            "; name another node of the cluster, or its sentinels with --sentinels";

    @Mixin
    private Credentials credentials = new Credentials();

    @Option(
            names = "--sentinels",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "The sentinels (default: those that the node knows).")
    private List<HostAndPort> sentinelAddresses = List.of();

    @Option(names = "--json", description = "Write JSON instead of tables.")
    private boolean isJsonOutput;

    public Credentials credentials() {
        return credentials;
    }

    public boolean isJsonOutput() {
        return isJsonOutput;
    }

    /// Shows the progress of a command, unless the output is JSON.
    public Consumer<String> progressPrinter(Terminal terminal) {
        return isJsonOutput ? _ -> {} : terminal::showProgress;
    }

    /// The same options with the credentials of another user.
    public ClusterOptions withCredentials(Credentials newCredentials) {
        return of(newCredentials, sentinelAddresses);
    }

    /// Options for a command that is not started from the command line.
    public static ClusterOptions of(Credentials credentials, List<HostAndPort> sentinels) {
        var options = new ClusterOptions();
        options.credentials = credentials;
        options.sentinelAddresses = sentinels;
        return options;
    }

    /// The node to ask if the command line names none.
    ///
    /// @param environmentValue the environment variable `REDPOLL_NODE`, which the container image sets; null for
    ///     none
    public static HostAndPort defaultNode(@Nullable String environmentValue) {
        if (environmentValue == null || environmentValue.isEmpty()) {
            return DEFAULT_NODE_ADDRESS;
        }
        if (!AddressParser.isAddress(environmentValue)) {
            throw new OperatorException(
                    "the environment's REDPOLL_NODE is '" + environmentValue + "', which is not HOST:PORT");
        }
        return AddressParser.parse(environmentValue);
    }

    /// The node to ask first.
    ///
    /// @param givenAddress the node from the command line; null for the default: [#DEFAULT_NODE_HELP]
    public static HostAndPort nodeOrDefault(@Nullable HostAndPort givenAddress) {
        return givenAddress == null ? defaultNode(System.getenv("REDPOLL_NODE")) : givenAddress;
    }

    /// The sentinels of the cluster.
    ///
    /// @param seed any node or sentinel; null for the default node
    public Sentinels findSentinels(@Nullable HostAndPort seed, RpcChannels channels) {
        if (!sentinelAddresses.isEmpty()) {
            return new Sentinels(sentinelAddresses, credentials, channels);
        }
        var knownSentinels = sentinelsKnownBy(nodeOrDefault(seed), channels);
        if (knownSentinels.addresses().isEmpty()) {
            throw new OperatorException(Sentinels.NO_CLUSTER_MESSAGE);
        }
        return knownSentinels;
    }

    /// The sentinels that a node names in its configuration or its map, or the process itself if it is a sentinel.
    private Sentinels sentinelsKnownBy(HostAndPort nodeOrSentinel, RpcChannels channels) {
        StatusReply status;
        try {
            status = Sentinels.readStatusWithMap(nodeOrSentinel, channels, Sentinels.READ_TIMEOUT_SECONDS);
        } catch (StatusRuntimeException e) {
            return queryAsSentinel(nodeOrSentinel, e, channels);
        }
        if (!status.getClusterEnabled()) {
            throw new OperatorException(
                    nodeOrSentinel.displayText() + " runs without a cluster: start it with --cluster-enabled yes");
        }
        try (var connection = new ServerConnection(nodeOrSentinel, credentials)) {
            var configuredSentinels = Sentinels.addressesConfiguredOn(connection);
            var sentinelsInMap = Sentinels.addressesInMap(status.getMap(), !configuredSentinels.isEmpty());
            return Sentinels.of(
                    sentinelsInMap.isEmpty() ? configuredSentinels : sentinelsInMap,
                    status.getMap(),
                    credentials,
                    channels);
        } catch (NoAnswerException e) {
            throw new OperatorException(e.getMessage() + OTHER_NODE_HINT);
        } catch (OperatorException e) {
            throw new OperatorException(e.getMessage() + " Check --user and --pass");
        }
    }

    /// @param nodeFailure why the process did not answer as a node
    private Sentinels queryAsSentinel(
            HostAndPort nodeOrSentinel, StatusRuntimeException nodeFailure, RpcChannels channels) {
        var failure = nodeFailure;
        if (nodeFailure.getStatus().getCode() != Status.Code.DEADLINE_EXCEEDED) {
            try {
                var map = ControlGrpc.newBlockingStub(channels.channelToSentinel(nodeOrSentinel))
                        .withDeadlineAfter(Sentinels.READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .getMap(GetMapRequest.getDefaultInstance());
                return Sentinels.of(List.of(nodeOrSentinel), map, credentials, channels);
            } catch (StatusRuntimeException e) {
                failure = RpcChannels.failureReason(nodeFailure).contains("is a sentinel") ? e : nodeFailure;
            }
        }
        throw new OperatorException(nodeOrSentinel.displayText() + " " + RpcChannels.describeFailure(failure)
                + (PeerErrors.isAccessDenied(failure) ? "" : OTHER_NODE_HINT));
    }

    /// The map that a node or its sentinels have; null if they know no cluster.
    @Nullable
    public ClusterMap readMapOrNull(HostAndPort node, RpcChannels channels) {
        var knownSentinels = sentinelAddresses.isEmpty()
                ? sentinelsKnownBy(node, channels)
                : new Sentinels(sentinelAddresses, credentials, channels);
        if (knownSentinels.addresses().isEmpty()) {
            return null;
        }
        var map = knownSentinels.readMap();
        return map.getShardsCount() == 0 ? null : map;
    }

    /// The cluster map of the sentinels; if none answers, the newest one of the nodes.
    ///
    /// @throws OperatorException if there is no cluster yet
    public ClusterMap readMap(@Nullable HostAndPort seed, RpcChannels channels) {
        return findSentinels(seed, channels).readLatestMap();
    }
}
