package io.redpoll.node.cluster;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import java.util.stream.Stream;

/// Reads the addresses of sentinels from a cluster map. The map comes from a peer, so an entry may have an invalid
/// address: the result is then empty.
final class SentinelAddresses {
    private SentinelAddresses() {}

    static Stream<HostAndPort> of(SentinelEntry sentinel) {
        return addressIfValid(sentinel.getHost(), sentinel.getPort());
    }

    /// The address that a sentinel inside this node has, or would have.
    static Stream<HostAndPort> ofEmbeddedSentinel(NodeEntry node) {
        return addressIfValid(node.getHost(), node.getPeerPort());
    }

    private static Stream<HostAndPort> addressIfValid(String host, int port) {
        return HostAndPort.isValid(host, port) ? Stream.of(new HostAndPort(host, port)) : Stream.empty();
    }
}
