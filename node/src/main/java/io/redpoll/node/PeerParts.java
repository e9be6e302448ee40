package io.redpoll.node;

import io.redpoll.node.bus.Publications;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.replication.WatchingSentinels;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerServer;

/// The parts that connect a node with other nodes and with sentinels, and the TLS settings of all connections.
final class PeerParts {
    final TlsContext tlsContext = new TlsContext();

    /// Nodes never send a larger message than a publication that waits for a replica.
    final PeerServer grpcServer = new PeerServer(Publications.QUEUED_BYTES_PER_RECEIVER_MAX + (64 << 10));

    final PeerChannels grpcChannels;
    final WatchingSentinels watchingSentinels;

    PeerParts(Config config) {
        grpcChannels = new PeerChannels(() -> ClusterConfig.peerLogin(config), tlsContext::outgoingContext);
        watchingSentinels = new WatchingSentinels(MonotonicClock.SYSTEM);
    }
}
