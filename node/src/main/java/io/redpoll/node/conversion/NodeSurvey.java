package io.redpoll.node.conversion;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.node.cluster.ControlLink;
import io.redpoll.node.cluster.NodeAnnouncement;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ConversionGrpc;
import io.redpoll.proto.rpc.ConversionRequest;
import io.redpoll.proto.rpc.ConversionStatus;
import io.redpoll.proto.rpc.NodeEntry;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the nodes of the former cluster, and collects their files. Safe for any thread.
///
/// Nodes are known by their ids. A node with a new address is found by its host name, when it calls this one, through a
/// third node, or by CLUSTER MEET.
public final class NodeSurvey {
    private static final int REPLY_TIMEOUT_SECONDS = 3;
    private static final int PARALLEL_REQUESTS_MAX = 16;

    private final ControlLink controlLink;
    private final PeerChannels peerChannels;
    private final MergedFiles files = new MergedFiles();
    private final Semaphore requestPermits = new Semaphore(PARALLEL_REQUESTS_MAX, true);

    /// Where each node has last answered, or has said that it is.
    private final Map<String, HostAndPort> foundAddresses = new ConcurrentHashMap<>();

    /// Where other nodes have found each node.
    private final Map<String, HostAndPort> relayedAddresses = new ConcurrentHashMap<>();

    private volatile boolean isAnyNodeMissing = true;

    public NodeSurvey(ConversionState conversion, ControlLink controlLink, PeerChannels peerChannels) {
        this.controlLink = controlLink;
        this.peerChannels = peerChannels;
        conversion.nodesFile().filter(_ -> !conversion.isDone()).ifPresent(files::add);
    }

    /// The result of asking all other nodes once.
    static final class Round {
        /// The nodes that wait for the conversion, by id.
        final SortedMap<String, ConversionStatus> waiting = new ConcurrentSkipListMap<>();

        /// The nodes that run, and may have data or clients, but cannot take part: the reason for each, by id.
        final SortedMap<String, String> obstacles = new ConcurrentSkipListMap<>();

        /// The newest cluster map that has this node; of version 0 if no node has one.
        final AtomicReference<ClusterMap> map = new AtomicReference<>(ClusterMap.getDefaultInstance());
    }

    MergedFiles files() {
        return files;
    }

    /// Whether the nodes connect to each other with TLS.
    boolean usesTls() {
        return controlLink.ownNode().getPeerPort() == controlLink.ownNode().getTlsPort();
    }

    Round askAll() {
        discoverOwnHost();
        var round = new Round();
        var others = files.nodeIds().stream().filter(id -> !id.equals(ownId())).toList();
        try (var threads = Executors.newFixedThreadPool(
                PARALLEL_REQUESTS_MAX, Thread.ofVirtual().factory())) {
            others.forEach(id -> threads.execute(() -> askNode(id, round)));
        }
        isAnyNodeMissing = round.waiting.size() < others.size();
        return round;
    }

    private String ownId() {
        return controlLink.ownNode().getId();
    }

    /// Takes the address from which this machine reaches the other nodes, preferably those that have not failed.
    private void discoverOwnHost() {
        files.nodeIds().stream()
                .sorted(Comparator.comparing((String id) -> id.equals(ownId())).thenComparing(files::isFailed))
                .flatMap(id -> addressesOf(id).stream())
                .forEachOrdered(this::discoverOwnHost);
    }

    private void discoverOwnHost(HostAndPort other) {
        try {
            if (controlLink.ownNode().getHost().isEmpty()) {
                controlLink.setOwnHostIfUnknown(NodeAnnouncement.localAddressTowards(other));
            }
        } catch (IOException noRoute) {
            // Another address may have a route.
        }
    }

    /// The addresses at which a node may be, the most likely first.
    List<HostAndPort> addressesOf(String id) {
        var inFile = files.addressOf(id).map(address -> address.toEntry(id, usesTls())).stream()
                .flatMap(node -> Stream.of(node.getHost(), node.getHostname())
                        .map(host -> new HostAndPort(host, node.getPeerPort())));
        return Stream.concat(
                        Stream.of(foundAddresses.get(id), relayedAddresses.get(id))
                                .filter(Objects::nonNull),
                        inFile)
                .filter(address -> HostAndPort.isValid(address.host(), address.port()))
                .distinct()
                .toList();
    }

    private void askNode(String id, Round round) {
        for (var address : addressesOf(id)) {
            try {
                var status = requestStatus(address, !files.hasFileOf(id));
                if (status.getNode().getId().equals(id)) {
                    round.obstacles.remove(id);
                    addStatus(status, round);
                    return;
                }
            } catch (StatusRuntimeException failed) {
                if (!files.isFailed(id)
                        && (PeerErrors.isMisconfigured(failed) || PeerErrors.isMethodNotOffered(failed))) {
                    round.obstacles.put(id, PeerErrors.describe(failed));
                }
            }
        }
    }

    private ConversionStatus requestStatus(HostAndPort address, boolean withFile) {
        requestPermits.acquireUninterruptibly();
        try {
            var channel =
                    peerChannels.builderFor(address.host(), address.port()).build();
            try {
                var status = ConversionGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .describe(ConversionRequest.newBuilder()
                                .setSender(controlLink.ownNode())
                                .setWithNodesFile(withFile)
                                .setWithFoundNodes(isAnyNodeMissing)
                                .build());
                putIfKnown(foundAddresses, status.getNode().getId(), address);
                return status;
            } finally {
                channel.shutdownNow();
            }
        } catch (IllegalArgumentException invalidAddress) {
            throw Status.UNAVAILABLE.withCause(invalidAddress).asRuntimeException();
        } finally {
            requestPermits.release();
        }
    }

    private void addStatus(ConversionStatus status, Round round) {
        var node = status.getNode();
        status.getFoundNodesList().forEach(found -> putIfKnown(relayedAddresses, found.getId(), peerAddressOf(found)));
        try {
            if (!status.getNodesFile().isEmpty()) {
                addFile(node.getId(), NodesFile.parse(status.getNodesFile()));
            }
        } catch (IllegalArgumentException damaged) {
            round.obstacles.put(node.getId(), "its nodes.conf is invalid: " + damaged.getMessage());
            return;
        }
        if (status.getMap().getNodesList().stream()
                .anyMatch(entry -> entry.getId().equals(ownId()))) {
            round.map.accumulateAndGet(
                    status.getMap(), (one, other) -> one.getVersion() > other.getVersion() ? one : other);
        } else if (status.hasMap()) {
            round.obstacles.put(node.getId(), "it is in a cluster without this node");
        } else if (status.getWaiting()
                && files.hasFileOf(node.getId())
                && HostAndPort.isValid(node.getHost(), node.getPort())) {
            round.waiting.put(
                    node.getId(),
                    status.toBuilder().clearNodesFile().clearFoundNodes().build());
        }
    }

    private void addFile(String senderId, NodesFile file) {
        if (file.myself().id().equals(senderId)) {
            files.add(file);
        }
    }

    private static HostAndPort peerAddressOf(NodeEntry node) {
        return new HostAndPort(node.getHost(), node.getPeerPort());
    }

    private void putIfKnown(Map<String, HostAndPort> addresses, String id, HostAndPort address) {
        if (files.contains(id) && HostAndPort.isValid(address.host(), address.port())) {
            addresses.put(id, address);
        }
    }

    /// Notes the address of a node that has called this one.
    void onCalledBy(NodeEntry sender) {
        putIfKnown(foundAddresses, sender.getId(), peerAddressOf(sender));
    }

    /// The ids and addresses of the nodes that were found.
    List<NodeEntry> foundNodes() {
        return foundAddresses.entrySet().stream()
                .map(found -> NodeEntry.newBuilder()
                        .setId(found.getKey())
                        .setHost(found.getValue().host())
                        .setPeerPort(found.getValue().port())
                        .build())
                .toList();
    }

    /// CLUSTER MEET during the conversion: tells two nodes of the former cluster each other's address.
    ///
    /// @return null on success, otherwise the reason of the failure
    public @Nullable String meet(HostAndPort address) {
        discoverOwnHost(address);
        try {
            return files.contains(requestStatus(address, false).getNode().getId())
                    ? null
                    : address + " is not in the nodes.conf from which this node is taking its cluster over";
        } catch (StatusRuntimeException unanswered) {
            return address + " cannot be reached: " + PeerErrors.describe(unanswered);
        }
    }
}
