package io.redpoll.node.cluster;

import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ExternalAccessConfig;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.platform.net.BindAddresses;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ClientAddress;
import io.redpoll.proto.rpc.NodeEntry;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Set;

/// Computes the entry that a node announces about itself, mainly the address at which others reach it.
public final class NodeAnnouncement {
    private static final Set<String> WILDCARD_ADDRESSES = Set.of("0.0.0.0", "::");

    private NodeAnnouncement() {}

    /// Builds the node's entry from `cluster-announce-…`, or from `replica-announce-…` outside a cluster. If these
    /// set no host, the host is the first entry of `bind`, with loopback addresses last. If that is a wildcard, it
    /// is the address from which this machine reaches the sentinels. If there is no such address, the host is
    /// empty, and other nodes use the address that they see.
    ///
    /// @param stateDirectory the directory that may contain a saved cluster map. A node with a map can start
    ///     without `cluster-sentinels`
    /// @throws IOException if no name in `cluster-sentinels` can be resolved, and there is no saved map
    public static NodeEntry createNodeEntry(Config config, String nodeId, Path stateDirectory) throws IOException {
        var entry = configuredEntry(config, nodeId);
        if (!entry.getHost().isEmpty()) {
            return entry;
        }
        var host = defaultHost(ServerConfig.of(config), ClusterConfig.of(config), stateDirectory);
        return entry.toBuilder().setHost(host).build();
    }

    /// Like [#createNodeEntry], but the host is empty unless a directive sets it. Looks up no names.
    static NodeEntry configuredEntry(Config config, String nodeId) {
        var serverConfig = ServerConfig.of(config);
        var clusterConfig = ClusterConfig.of(config);
        var replicationConfig = ReplicationConfig.of(config);
        boolean isClusterEnabled = clusterConfig.isEnabled();
        int port = isClusterEnabled ? clusterConfig.announcePort() : replicationConfig.announcePort();
        int tlsPort = isClusterEnabled ? clusterConfig.announceTlsPort() : 0;

        String host = isClusterEnabled ? clusterConfig.announceHost() : replicationConfig.announceHost();
        var entry = NodeEntry.newBuilder()
                .setId(nodeId)
                .setHost(host)
                .setPort(
                        port != 0
                                ? port
                                : isClusterEnabled && serverConfig.port() != 0
                                        ? serverConfig.port()
                                        : serverConfig.peerPort())
                .setTlsPort(tlsPort != 0 ? tlsPort : serverConfig.tlsPort())
                .setBusPort(isClusterEnabled ? clusterConfig.announceBusPort() : 0)
                .setHostname(isClusterEnabled ? clusterConfig.announceHostname() : "")
                .setNodeTimeoutMs(isClusterEnabled ? ClusterConfig.announcedNodeTimeoutMs(config) : 0)
                .setAvailabilityZone(ClusterConfig.availabilityZone(config));
        entry.setPeerPort(
                isClusterEnabled && serverConfig.peerPort() == serverConfig.tlsPort()
                        ? entry.getTlsPort()
                        : entry.getPort());
        if (isClusterEnabled && clusterConfig.preferredShardNumber() != ClusterConfig.ANY_SHARD) {
            entry.setShard(clusterConfig.preferredShardNumber());
        }
        return isClusterEnabled ? withClientAddress(entry.build(), ExternalAccessConfig.of(config)) : entry.build();
    }

    /// Adds the address for clients, if it differs from the address for other nodes. It comes from
    /// `cluster-announce-client-…`, and defaults to the ports that the node listens on.
    private static NodeEntry withClientAddress(NodeEntry node, ExternalAccessConfig externalAccess) {
        var entry = node.toBuilder().clearClientAddress();
        boolean hasAnnouncedClientAddress = !externalAccess.announceHost().isEmpty()
                || externalAccess.announcePort() != 0
                || externalAccess.announceTlsPort() != 0;
        if (!externalAccess.hasExternalPort() && !hasAnnouncedClientAddress) {
            return entry.build();
        }
        int port = externalAccess.hasExternalPort() ? externalAccess.externalPort() : node.getPort();
        int tlsPort = externalAccess.hasExternalPort() ? externalAccess.externalTlsPort() : node.getTlsPort();
        port = externalAccess.announcePort() != 0 ? externalAccess.announcePort() : port;
        tlsPort = externalAccess.announceTlsPort() != 0 ? externalAccess.announceTlsPort() : tlsPort;
        return entry.setClientAddress(ClientAddress.newBuilder()
                        .setHost(externalAccess.announceHost())
                        .setPort(port != 0 ? port : tlsPort)
                        .setTlsPort(tlsPort)
                        .setOnlyExternal(externalAccess.hasExternalPort()))
                .build();
    }

    private static String defaultHost(ServerConfig serverConfig, ClusterConfig clusterConfig, Path stateDirectory)
            throws IOException {
        var boundHost =
                BindAddresses.reachableHosts(serverConfig.bindAddresses()).getFirst();
        if (!WILDCARD_ADDRESSES.contains(boundHost)) {
            return boundHost;
        }
        IOException lookupFailure = null;
        for (var sentinel : clusterConfig.sentinelAddresses()) {
            try {
                return localAddressTowards(sentinel);
            } catch (IOException e) {
                lookupFailure = e; // the name of a container is gone while it is down
            }
        }
        if (lookupFailure != null
                && clusterConfig.isEnabled()
                && new MapFile(stateDirectory).read().getNodesCount() == 0) {
            throw lookupFailure;
        }
        return "";
    }

    /// The local address from which this machine reaches `remoteAddress`. This only consults the routing table,
    /// because connecting a datagram socket sends nothing.
    public static String localAddressTowards(HostAndPort remoteAddress) throws IOException {
        try (var socket = new DatagramSocket()) {
            var address =
                    HostLookups.FOR_KNOWN_HOSTS.resolve(remoteAddress.host()).getFirst();
            socket.connect(new InetSocketAddress(address, remoteAddress.port()));
            return socket.getLocalAddress().getHostAddress();
        }
    }
}
