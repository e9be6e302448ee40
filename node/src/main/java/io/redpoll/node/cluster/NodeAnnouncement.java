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
    /// @param directory the directory that may contain a saved cluster map. A node with a map can start without
    ///     `cluster-sentinels`
    /// @throws IOException if no name in `cluster-sentinels` can be resolved, and there is no saved map
    public static NodeEntry createNodeEntry(Config config, String id, Path directory) throws IOException {
        var server = ServerConfig.of(config);
        var cluster = ClusterConfig.of(config);
        var replication = ReplicationConfig.of(config);
        boolean clustered = cluster.isEnabled();
        int port = clustered ? cluster.announcePort() : replication.announcePort();
        int tlsPort = clustered ? cluster.announceTlsPort() : 0;

        String host = clustered ? cluster.announceHost() : replication.announceHost();
        var entry = NodeEntry.newBuilder()
                .setId(id)
                .setHost(host.isEmpty() ? defaultHost(server, cluster, directory) : host)
                .setPort(port != 0 ? port : clustered && server.port() != 0 ? server.port() : server.peerPort())
                .setTlsPort(tlsPort != 0 ? tlsPort : server.tlsPort())
                .setBusPort(clustered ? cluster.announceBusPort() : 0)
                .setHostname(clustered ? cluster.announceHostname() : "")
                .setNodeTimeoutMs(clustered ? ClusterConfig.announcedNodeTimeoutMs(config) : 0)
                .setAvailabilityZone(ClusterConfig.availabilityZone(config));
        entry.setPeerPort(clustered && server.peerPort() == server.tlsPort() ? entry.getTlsPort() : entry.getPort());
        if (clustered && cluster.preferredShardNumber() != ClusterConfig.ANY_SHARD) {
            entry.setShard(cluster.preferredShardNumber());
        }
        return clustered ? withClientAddress(entry.build(), ExternalAccessConfig.of(config)) : entry.build();
    }

    /// Adds the address for clients, if it differs from the address for other nodes. It comes from
    /// `cluster-announce-client-…`, and defaults to the ports that the node listens on.
    public static NodeEntry withClientAddress(NodeEntry node, ExternalAccessConfig external) {
        var entry = node.toBuilder().clearClientAddress();
        boolean isAnnounced =
                !external.announceHost().isEmpty() || external.announcePort() != 0 || external.announceTlsPort() != 0;
        if (!external.hasExternalPort() && !isAnnounced) {
            return entry.build();
        }
        int port = external.hasExternalPort() ? external.externalPort() : node.getPort();
        int tlsPort = external.hasExternalPort() ? external.externalTlsPort() : node.getTlsPort();
        port = external.announcePort() != 0 ? external.announcePort() : port;
        tlsPort = external.announceTlsPort() != 0 ? external.announceTlsPort() : tlsPort;
        return entry.setClientAddress(ClientAddress.newBuilder()
                        .setHost(external.announceHost())
                        .setPort(port != 0 ? port : tlsPort)
                        .setTlsPort(tlsPort)
                        .setOnlyExternal(external.hasExternalPort()))
                .build();
    }

    private static String defaultHost(ServerConfig server, ClusterConfig cluster, Path directory) throws IOException {
        var bound = BindAddresses.reachableHosts(server.bindAddresses()).getFirst();
        if (!WILDCARD_ADDRESSES.contains(bound)) {
            return bound;
        }
        IOException unknown = null;
        for (var sentinel : cluster.sentinelAddresses()) {
            try {
                return localAddressTowards(sentinel);
            } catch (IOException e) {
                unknown = e; // the name of a container is gone while it is down
            }
        }
        if (unknown != null
                && cluster.isEnabled()
                && new MapFile(directory).read().getNodesCount() == 0) {
            throw unknown;
        }
        return "";
    }

    /// The local address from which this machine reaches `other`. This only consults the routing table, because
    /// connecting a datagram socket sends nothing.
    public static String localAddressTowards(HostAndPort other) throws IOException {
        try (var socket = new DatagramSocket()) {
            var address = HostLookups.FOR_KNOWN_HOSTS.resolve(other.host()).getFirst();
            socket.connect(new InetSocketAddress(address, other.port()));
            return socket.getLocalAddress().getHostAddress();
        }
    }
}
