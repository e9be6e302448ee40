package io.redpoll.cli.cluster;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.AdviceReply;
import io.redpoll.proto.rpc.AdviceRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.ControlGrpc.ControlBlockingStub;
import io.redpoll.proto.rpc.GetMapRequest;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// All sentinels of a cluster. Any of them can process a request, so the first answer is enough.
public final class Sentinels {
    static final String NO_CLUSTER_MESSAGE = "there is no cluster yet: cluster-cli create makes one";
    static final long READ_TIMEOUT_SECONDS = 10; // includes the start of this tool on a busy machine
    /// A change waits until a majority of the sentinels has accepted it, and perhaps for the election of a leader.
    private static final long CHANGE_TIMEOUT_SECONDS = 20;

    private final List<HostAndPort> addresses;
    private final Credentials credentials;
    private final RpcChannels channels;
    private final long readTimeoutSeconds;

    private volatile @Nullable HostAndPort lastAnsweringSentinel;

    /// The last map that was read, so that its nodes can be asked if no sentinel answers; empty at first.
    private volatile ClusterMap lastMap;

    public Sentinels(List<HostAndPort> addresses, Credentials credentials, RpcChannels channels) {
        this(addresses, ClusterMap.getDefaultInstance(), credentials, channels, READ_TIMEOUT_SECONDS);
    }

    private Sentinels(
            List<HostAndPort> addresses,
            ClusterMap lastMap,
            Credentials credentials,
            RpcChannels channels,
            long readTimeoutSeconds) {
        this.addresses = List.copyOf(addresses);
        this.lastMap = lastMap;
        this.credentials = credentials;
        this.channels = channels;
        this.readTimeoutSeconds = readTimeoutSeconds;
        channels.rememberEmbeddedSentinelHosts(lastMap.getNodesList());
    }

    /// The sentinels that a node of their cluster knows.
    ///
    /// @param map the node's cluster map; empty if the node is in no cluster
    static Sentinels of(List<HostAndPort> addresses, ClusterMap map, Credentials credentials, RpcChannels channels) {
        return new Sentinels(addresses, map, credentials, channels, READ_TIMEOUT_SECONDS);
    }

    /// The same sentinels, accessed with the credentials of another user.
    ///
    /// @param readTimeoutSeconds how long to wait for the answer of a sentinel or a node
    public Sentinels withCredentials(Credentials newCredentials, RpcChannels newChannels, long readTimeoutSeconds) {
        return withCredentials(newCredentials, newChannels, readTimeoutSeconds, lastMap);
    }

    /// Like [#withCredentials(Credentials, RpcChannels, long)].
    ///
    /// @param knownMap a map of this cluster, with which the nodes are found if no sentinel answers
    public Sentinels withCredentials(
            Credentials newCredentials, RpcChannels newChannels, long readTimeoutSeconds, ClusterMap knownMap) {
        var newestMap = knownMap.getVersion() > lastMap.getVersion() ? knownMap : lastMap;
        return new Sentinels(addresses, newestMap, newCredentials, newChannels, readTimeoutSeconds);
    }

    public List<HostAndPort> addresses() {
        return addresses;
    }

    /// The sentinels in the cluster map of a node; none if it is in no cluster.
    ///
    /// @param wantsOnlyEmbedded whether to return only sentinels that run inside nodes, because
    ///     `cluster-sentinels` already gives the addresses of the sentinel processes
    static List<HostAndPort> addressesInMap(ClusterMap map, boolean wantsOnlyEmbedded) {
        var nodeIds = map.getNodesList().stream().map(NodeEntry::getId).toList();
        return map.getSentinelsList().stream()
                .filter(sentinel -> !wantsOnlyEmbedded || nodeIds.contains(sentinel.getId()))
                .map(sentinel -> new HostAndPort(sentinel.getHost(), sentinel.getPort()))
                .toList();
    }

    /// The cluster map that a node has; empty if it does not answer, or is in no cluster.
    static ClusterMap readMapOfNode(HostAndPort address, RpcChannels channels, long timeoutSeconds) {
        try {
            return readStatusWithMap(address, channels, timeoutSeconds).getMap();
        } catch (StatusRuntimeException noNode) {
            return ClusterMap.getDefaultInstance();
        }
    }

    static StatusReply readStatusWithMap(HostAndPort node, RpcChannels channels, long timeoutSeconds) {
        return ShardGrpc.newBlockingStub(channels.channelToNode(node))
                .withDeadlineAfter(timeoutSeconds, TimeUnit.SECONDS)
                .status(StatusRequest.newBuilder().setWithMap(true).build());
    }

    /// The sentinels in a node's configuration; none if the directive is empty.
    public static List<HostAndPort> addressesConfiguredOn(ServerConnection connection) {
        String value = connection.readConfigValue("cluster-sentinels");
        return value == null
                ? List.of()
                : Arrays.stream(value.trim().split("[ ,]+", -1))
                        .filter(word -> !word.isEmpty())
                        .map(AddressParser::parse)
                        .toList();
    }

    /// The map of the first sentinel that has one. A restarted sentinel has an empty map until it has caught up, so the
    /// result is empty only if every sentinel that answers has an empty map.
    public ClusterMap readMap() {
        var map = ClusterMap.getDefaultInstance();
        var failureMessages = new ArrayList<String>();
        for (var sentinel : addresses) {
            try {
                map = readMapOfSentinel(sentinel);
                if (map.getShardsCount() > 0) {
                    return map;
                }
            } catch (OperatorException e) {
                failureMessages.add(String.valueOf(e.getMessage()));
            }
        }
        if (failureMessages.size() == addresses.size()) {
            throw new OperatorException(String.join("; ", failureMessages));
        }
        return map;
    }

    private record Answer(HostAndPort sentinel, ClusterMap map, String failureReason) {}

    /// The map of the sentinel that answered last time. If that sentinel does not answer, all sentinels are asked in
    /// parallel. If none of them answers, the nodes are asked.
    ///
    /// @throws OperatorException if there is no cluster, or if nobody answers
    public ClusterMap readLatestMap() {
        var lastSentinel = lastAnsweringSentinel;
        if (lastSentinel != null) {
            var map = askForMap(lastSentinel).map;
            if (map.getShardsCount() > 0) {
                lastMap = map;
                return map;
            }
            lastAnsweringSentinel = null;
        }
        var answers = new LinkedBlockingQueue<Answer>();
        for (var sentinel : addresses) {
            Thread.startVirtualThread(() -> answers.add(askForMap(sentinel)));
        }
        var failureReasons = new ArrayList<String>();
        try {
            while (failureReasons.size() < addresses.size()) {
                var answer = answers.take();
                if (answer.map.getShardsCount() > 0) {
                    lastAnsweringSentinel = answer.sentinel;
                    lastMap = answer.map;
                    return answer.map;
                }
                failureReasons.add(answer.failureReason);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new OperatorException("interrupted");
        }
        if (failureReasons.contains(NO_CLUSTER_MESSAGE)) {
            throw new OperatorException(NO_CLUSTER_MESSAGE);
        }
        var map = readNewestMapFromNodes();
        if (map.getShardsCount() == 0) {
            throw new OperatorException(String.join("; ", failureReasons));
        }
        lastMap = map;
        return map;
    }

    /// Whether the last map is from the nodes, because no sentinel answered.
    public boolean wasLastMapReadFromNodes() {
        return lastAnsweringSentinel == null;
    }

    /// Asks the nodes that the last map lists, and returns the newest of their maps; empty if no node answers.
    private ClusterMap readNewestMapFromNodes() {
        var newest = Parallel.mapInParallel(
                        lastMap.getNodesList(),
                        node -> readMapOfNode(channels.connectAddressOf(node), channels, readTimeoutSeconds))
                .stream()
                .max(Comparator.comparingLong(ClusterMap::getVersion))
                .orElseGet(ClusterMap::getDefaultInstance);
        return credentials.tlsContext() == null ? newest : withTlsPorts(newest);
    }

    private Answer askForMap(HostAndPort sentinel) {
        try {
            return new Answer(sentinel, readMapOfSentinel(sentinel), NO_CLUSTER_MESSAGE);
        } catch (RuntimeException e) {
            return new Answer(sentinel, ClusterMap.getDefaultInstance(), String.valueOf(e.getMessage()));
        }
    }

    /// How long to wait for the answer of a sentinel or a node.
    public long readTimeoutSeconds() {
        return readTimeoutSeconds;
    }

    /// A view of the cluster that has only its map, without the status of its nodes.
    ///
    /// @throws OperatorException if the sentinels have no cluster yet
    public ClusterView viewWithoutStatuses() {
        return new ClusterView(requireMap(), Map.of(), Map.of());
    }

    /// Like [#viewWithoutStatuses()], but uses the newest map of all sentinels, because some sentinels get a
    /// change a moment later than others.
    public ClusterView newestViewWithoutStatuses() {
        var newest = Parallel.mapInParallel(addresses, this::askForMap).stream()
                .map(Answer::map)
                .max(Comparator.comparingLong(ClusterMap::getVersion))
                .filter(map -> map.getShardsCount() > 0)
                .orElseGet(this::requireMap);
        return new ClusterView(newest, Map.of(), Map.of());
    }

    /// The map of an existing cluster.
    ///
    /// @throws OperatorException if the sentinels have no cluster yet
    private ClusterMap requireMap() {
        var map = readMap();
        if (map.getShardsCount() == 0) {
            throw new OperatorException(NO_CLUSTER_MESSAGE);
        }
        return map;
    }

    /// Whether a majority has this version of the map, and no sentinel has another one. A sentinel without data does
    /// not count.
    public boolean majorityConfirmsMapVersion(long version) {
        int agreeingCount = 0;
        for (var sentinel : addresses) {
            try {
                var map = readMapOfSentinel(sentinel);
                if (map.getShardsCount() > 0 && map.getVersion() != version) {
                    return false;
                }
                agreeingCount += map.getShardsCount() > 0 ? 1 : 0;
            } catch (OperatorException silent) {
                // the other sentinels may be enough
            }
        }
        return agreeingCount > addresses.size() / 2;
    }

    /// The map that one sentinel has. If this tool uses TLS, the map contains the nodes' TLS ports.
    ///
    /// @throws NoAnswerException if the sentinel does not answer
    /// @throws OperatorException if it refuses the login or the call
    public ClusterMap readMapOfSentinel(HostAndPort sentinel) {
        try {
            var map = controlStub(sentinel, readTimeoutSeconds).getMap(GetMapRequest.getDefaultInstance());
            channels.rememberEmbeddedSentinelHosts(map.getNodesList());
            return credentials.tlsContext() == null ? map : withTlsPorts(map);
        } catch (StatusRuntimeException e) {
            var text = "sentinel " + sentinel.displayText() + " " + RpcChannels.describeFailure(e);
            throw PeerErrors.isAccessDenied(e) ? new OperatorException(text) : new NoAnswerException(text);
        }
    }

    /// Which slots should move and what prevents a failover, according to one sentinel; empty if it does not answer.
    public AdviceReply askForRebalanceAdvice(HostAndPort sentinel) {
        try {
            return controlStub(sentinel, readTimeoutSeconds).advise(AdviceRequest.getDefaultInstance());
        } catch (StatusRuntimeException silent) {
            return AdviceReply.getDefaultInstance();
        }
    }

    private static ClusterMap withTlsPorts(ClusterMap map) {
        var mapBuilder = map.toBuilder();
        for (var node : mapBuilder.getNodesBuilderList()) {
            if (node.getTlsPort() != 0) {
                node.setPort(node.getTlsPort());
            }
        }
        return mapBuilder.build();
    }

    public ProposalReply propose(Proposal proposal) {
        return propose(proposal, CHANGE_TIMEOUT_SECONDS);
    }

    /// Like [#propose(Proposal)], with another timeout.
    public ProposalReply propose(Proposal proposal, long timeoutSeconds) {
        return sendChange(control -> control.propose(proposal), timeoutSeconds);
    }

    /// Like [#propose(Proposal)].
    ///
    /// @throws OperatorException if the sentinels refuse
    public void proposeOrThrow(Proposal.Builder proposal) {
        var reply = propose(proposal.build());
        if (!reply.getAccepted()) {
            throw new OperatorException("the sentinels refused: " + reply.getReason());
        }
    }

    public HandOverReply handOver(HandOverRequest request) {
        return sendChange(control -> control.handOver(request), CHANGE_TIMEOUT_SECONDS);
    }

    /// Sends a change request. Tries the next sentinel only if the current one cannot be reached or refuses the user.
    /// After a timeout it is unknown whether the change was made, and asking another sentinel might make it twice.
    private <T> T sendChange(Function<ControlBlockingStub, T> request, long timeoutSeconds) {
        var failureMessages = new ArrayList<String>();
        for (var sentinel : addresses) {
            try {
                return request.apply(controlStub(sentinel, timeoutSeconds));
            } catch (StatusRuntimeException e) {
                failureMessages.add(sentinel.displayText() + ": " + RpcChannels.failureReason(e));
                if (e.getStatus().getCode() != Status.Code.UNAVAILABLE && !PeerErrors.isAccessDenied(e)) {
                    throw new OperatorException("sentinel " + sentinel.displayText() + " gave no result: "
                            + RpcChannels.failureReason(e) + "; cluster-cli info shows whether anything was changed");
                }
            }
        }
        throw new OperatorException("no sentinel could be asked (" + String.join("; ", failureMessages) + ")");
    }

    private ControlBlockingStub controlStub(HostAndPort address, long timeoutSeconds) {
        return ControlGrpc.newBlockingStub(channels.channelToSentinel(address))
                .withDeadlineAfter(timeoutSeconds, TimeUnit.SECONDS);
    }
}
