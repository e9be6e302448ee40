package io.redpoll.cli.connection;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// gRPC channels to nodes and sentinels, opened at first use and kept until the tool ends. Safe for any thread.
public final class RpcChannels implements AutoCloseable {
    private record Endpoint(HostAndPort address, PeerLogin login) {}

    private final PeerChannels peerChannels;
    private final PeerLogin sentinelLogin;
    private final boolean usesTls;
    private final Map<Endpoint, ManagedChannel> openChannels = new ConcurrentHashMap<>();

    /// The address of each known node for this tool, by the address that a sentinel inside that node would have.
    private final Map<HostAndPort, HostAndPort> nodeBySentinelAddress = new ConcurrentHashMap<>();

    /// @throws OperatorException if the options contradict each other, or a file cannot be read
    public RpcChannels(Credentials credentials) {
        usesTls = credentials.tlsContext() != null;
        var nodeLogin = credentials.nodeLogin();
        sentinelLogin = credentials.sentinelLogin();
        peerChannels = new PeerChannels(() -> nodeLogin, credentials::tlsContext).withoutMemoryLimits();
    }

    /// The channel to a node.
    public ManagedChannel channelToNode(HostAndPort node) {
        return channelToEndpoint(new Endpoint(node, peerChannels.login()));
    }

    /// The channel to a sentinel. Unless it is inside a [known node][#rememberEmbeddedSentinelHosts(List)], it is
    /// taken to be a process.
    public ManagedChannel channelToSentinel(HostAndPort sentinel) {
        var node = nodeBySentinelAddress.get(sentinel);
        return node == null ? channelToEndpoint(new Endpoint(sentinel, sentinelLogin)) : channelToNode(node);
    }

    private ManagedChannel channelToEndpoint(Endpoint endpoint) {
        return openChannels.computeIfAbsent(
                endpoint,
                _ -> peerChannels
                        .withLogin(endpoint.login)
                        .builderFor(endpoint.address.host(), endpoint.address.port())
                        .build());
    }

    /// Notes nodes, because a sentinel inside one has the node's users, and may announce another of its ports than the
    /// one that this tool uses.
    public void rememberEmbeddedSentinelHosts(List<NodeEntry> nodes) {
        nodes.forEach(node ->
                nodeBySentinelAddress.put(new HostAndPort(node.getHost(), node.getPeerPort()), connectAddressOf(node)));
    }

    /// What has happened at a process, to follow its name: that it refuses or does not answer, and why.
    public static String describeFailure(StatusRuntimeException e) {
        return (PeerErrors.isAccessDenied(e) ? "refuses: " : "does not answer: ") + failureReason(e);
    }

    /// The reason of a failure, as a text for people.
    public static String failureReason(StatusRuntimeException e) {
        return withCliOptionNames(PeerErrors.describe(e));
    }

    /// Replaces the directives that a server would have to change with the options of this tool.
    private static String withCliOptionNames(String reason) {
        return reason.replace("set tls-replication or tls-cluster", "use --tls")
                .replace("Check the port, tls-replication and tls-cluster", "Check the port and --tls")
                .replace("Check the certificates and tls-ca-cert-file", "Check --cacert, --cert and --key");
    }

    /// The address at which this tool reaches a node: its TLS port if the tool uses TLS.
    public HostAndPort connectAddressOf(NodeEntry node) {
        return new HostAndPort(node.getHost(), usesTls && node.getTlsPort() != 0 ? node.getTlsPort() : node.getPort());
    }

    @Override
    public void close() {
        openChannels.values().forEach(ManagedChannel::shutdownNow);
    }
}
