package io.redpoll.sentinel.channel;

import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.OpinionsReply;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.state.Directives;
import io.redpoll.sentinel.state.Shard;
import java.util.function.Supplier;

/// Opens the connections for health checks of nodes and other sentinels.
public interface Probes {
    /// A probe that asks for a node's identity and status over gRPC.
    ///
    /// @param shard returns the shard, which determines the login; called for each new stream
    Probe newStatusProbe(NodeEntry node, Supplier<Shard> shard, Probe.Listener<StatusReply> listener);

    /// A probe that sends PING to a node's client port.
    ///
    /// @param directives returns the settings that contain the password; called for each new connection
    Probe newPingProbe(NodeEntry node, Supplier<Directives> directives, Probe.Listener<String> listener);

    /// A probe that sends INFO replication to a node's client port. Replies are cut to [#infoReplyBytesMax].
    Probe newInfoProbe(NodeEntry node, Supplier<Shard> shard, Probe.Listener<String> listener);

    /// How much of a node's INFO is kept. A master has room for its known replicas, and for about 100 more.
    static int infoReplyBytesMax(NodeEntry node, Shard shard) {
        boolean isMaster = shard.master().getId().equals(node.getId());
        return (8 << 10) + (isMaster ? 384 * shard.entry().getReplicasCount() : 0);
    }

    /// A probe that asks another sentinel which nodes it considers down.
    Probe newOpinionsProbe(SentinelEntry sentinel, Probe.Listener<OpinionsReply> listener);
}
