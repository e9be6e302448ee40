package io.redpoll.node.cluster;

import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.SentinelEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/// A sentinel inside a node, so that a cluster needs no sentinel processes. It forms one Raft group with the other
/// sentinels.
///
/// The only implementation is in the module `sentinel`. This module does not depend on that one, and finds the
/// implementation with [java.util.ServiceLoader].
public interface EmbeddedSentinel extends AutoCloseable {
    /// The size of the smallest group that keeps its majority if one member fails.
    int FAULT_TOLERANT_GROUP_SIZE = 3;

    /// Creates embedded sentinels. The class needs a constructor without parameters.
    interface Provider {
        /// Starts a sentinel and returns when it answers nodes. It takes part in the group as soon as the others agree.
        ///
        /// @throws java.net.SocketTimeoutException if it has no data, and the others do not accept it in time
        /// @throws IOException if the directory cannot be used
        EmbeddedSentinel start(Site settings) throws IOException, InterruptedException;
    }

    /// The settings that a node passes to its sentinel.
    ///
    /// @param nodeId the id of the node, which is the sentinel's id, too
    /// @param sentinelDirectory a directory that only the sentinel uses
    /// @param address the node's announced address
    /// @param otherSentinels returns the other sentinels of the group that this one joins or belongs to; none for
    ///     a new group
    /// @param replacedSentinels the sentinels that this one replaces, although they may still answer
    /// @param grpcServer the node's gRPC server, on which the sentinel offers its services
    /// @param tlsContext the TLS context for connections to the nodes' client ports
    record Site(
            String nodeId,
            Path sentinelDirectory,
            HostAndPort address,
            Supplier<List<HostAndPort>> otherSentinels,
            List<HostAndPort> replacedSentinels,
            PeerServer grpcServer,
            PeerChannels peerChannels,
            TlsContext tlsContext) {
        public Site {
            replacedSentinels = List.copyOf(replacedSentinels);
        }
    }

    /// How many sentinels a cluster with this number of nodes runs.
    static int sentinelCountFor(int nodeCount) {
        if (nodeCount < FAULT_TOLERANT_GROUP_SIZE) {
            return 1;
        }
        return nodeCount < 7 ? FAULT_TOLERANT_GROUP_SIZE : 5;
    }

    /// Whether more sentinels must join before the group survives the loss of any one node. False if the cluster has
    /// sentinel processes, or too few nodes for such a group. The map lists a sentinel only once it votes.
    static boolean needsMoreSentinels(ClusterMap map) {
        return map.getNodesCount() >= FAULT_TOLERANT_GROUP_SIZE
                && map.getSentinelsCount() > 0
                && map.getSentinelsCount() < FAULT_TOLERANT_GROUP_SIZE
                && map.getSentinelsList().stream().allMatch(SentinelEntry::getInNode);
    }

    /// Makes another sentinel the Raft leader if this one leads. May take some seconds.
    void transferRaftLeadership();

    /// Whether the group has accepted this sentinel since it started, and has removed it again. Does not block.
    boolean wasRemovedFromRaftGroup();

    @Override
    void close() throws IOException;
}
