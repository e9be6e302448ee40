package io.redpoll.sentinel.event;

import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.raft.StateListener;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.util.HashMap;
import java.util.Map;

/// Publishes `+switch-master` to the clients of every sentinel, once a new master has been promoted.
///
/// A sentinel that starts or joins applies the group's log from the beginning. It does not publish the failovers that
/// happened before it started or joined.
public final class SwitchMaster implements StateListener {
    private final String self;
    private final Events events;
    private final Map<String, NodeEntry> lastPublished = new HashMap<>();

    /// @param self the id of this sentinel
    public SwitchMaster(String self, Events events) {
        this.self = self;
        this.events = events;
    }

    @Override
    public void applied(ControlState before, ControlState after, ControlEntry entry) {
        boolean hasJoined =
                after.sentinels().stream().anyMatch(sentinel -> sentinel.getId().equals(self));
        applied(before, after, entry, hasJoined);
    }

    @Override
    public void replayed(ControlState before, ControlState after, ControlEntry entry) {
        applied(before, after, entry, false);
    }

    private void applied(ControlState before, ControlState after, ControlEntry entry, boolean hasChanged) {
        lastPublished.keySet().removeIf(name -> after.shard(name).isEmpty());
        switch (entry.getChangeCase()) {
            case INSTALLED ->
                after.shard(entry.getInstalled().getShard()).ifPresent(shard -> installed(shard, hasChanged));
            case CHANGE_NOT_SET -> {
                lastPublished.clear();
                replaced(before, after, hasChanged);
            }
            case MERGE -> replaced(before, after, hasChanged);
            case LEARN -> {
                if (entry.getLearn().getReplacesSeed()) {
                    replaced(before, after, hasChanged);
                }
            }
            case APPOINT ->
                before.shard(entry.getAppoint().getShard())
                        .ifPresent(shard -> lastPublished.putIfAbsent(shard.name(), shard.master()));
            default -> {}
        }
    }

    /// Publishes the masters that have changed without a failover of this group: the sentinel has got the state of
    /// others, or has found that `sentinel monitor` names a replica.
    private void replaced(ControlState before, ControlState after, boolean hasChanged) {
        for (var shard : after.shards()) {
            var old = before.shard(shard.name()).map(Shard::master).orElse(shard.master());
            var master = shard.master();
            if (old.getId().equals(master.getId())) {
                continue;
            }
            lastPublished.remove(shard.name());
            if (hasChanged && !(old.getHost().equals(master.getHost()) && old.getPort() == master.getPort())) {
                publish(shard, old);
            }
        }
    }

    private void installed(Shard shard, boolean hasChanged) {
        var old = lastPublished.put(shard.name(), shard.master());
        if (hasChanged && old != null && !old.getId().equals(shard.master().getId())) {
            publish(shard, old);
        }
    }

    private void publish(Shard shard, NodeEntry old) {
        var master = shard.master();
        events.publish(
                "+switch-master",
                shard.name() + " " + old.getHost() + " " + old.getPort() + " " + master.getHost() + " "
                        + master.getPort());
        shard.replicas().forEach(replica -> events.publish("+slave", shard, replica));
    }
}
