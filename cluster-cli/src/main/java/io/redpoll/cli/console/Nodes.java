package io.redpoll.cli.console;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.List;

/// Chooses the nodes to which a request is sent.
final class Nodes {
    private Nodes() {}

    /// The ids of the masters that have slots.
    static List<String> slotOwningMasterIds(ClusterView view) {
        return view.map().getShardsList().stream()
                .filter(shard -> shard.getSlotsCount() > 0)
                .map(ShardEntry::getMaster)
                .toList();
    }

    /// The first master that answers.
    static HostAndPort anyReachableMaster(ClusterView view) {
        return slotOwningMasterIds(view).stream()
                .filter(id -> view.status(id) != null)
                .findFirst()
                .map(view::address)
                .orElseThrow(() -> new OperatorException("no master answers"));
    }

    static HostAndPort masterOf(ClusterView view, byte[] key) {
        return view.address(masterIdOf(view, key));
    }

    /// Like [#masterOf], but returns the master's id.
    static String masterIdOf(ClusterView view, byte[] key) {
        int slot = HashSlot.of(key);
        return view.map().getShardsList().stream()
                .filter(shard -> SlotRanges.of(shard.getSlotsList()).get(slot))
                .findFirst()
                .map(shard -> shard.getMaster())
                .orElseThrow(() -> new OperatorException("slot " + slot + " has no master"));
    }
}
