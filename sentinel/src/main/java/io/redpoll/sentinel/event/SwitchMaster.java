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
    private final String selfId;
    private final Events events;
    private final Map<String, NodeEntry> lastPublishedMasters = new HashMap<>();

    /// @param selfId the id of this sentinel
    public SwitchMaster(String selfId, Events events) {
        this.selfId = selfId;
        this.events = events;
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        boolean hasJoined =
                after.sentinels().stream().anyMatch(sentinel -> sentinel.getId().equals(selfId));
        trackMasters(before, after, entry, hasJoined);
    }

    @Override
    public void onReplayed(ControlState before, ControlState after, ControlEntry entry) {
        trackMasters(before, after, entry, false);
    }

    private void trackMasters(ControlState before, ControlState after, ControlEntry entry, boolean shouldPublish) {
        lastPublishedMasters.keySet().removeIf(name -> after.shard(name).isEmpty());
        switch (entry.getChangeCase()) {
            case INSTALLED ->
                after.shard(entry.getInstalled().getShard())
                        .ifPresent(shard -> onMasterInstalled(shard, shouldPublish));
            case CHANGE_NOT_SET -> {
                lastPublishedMasters.clear();
                onMastersReplaced(before, after, shouldPublish);
            }
            case MERGE -> onMastersReplaced(before, after, shouldPublish);
            case LEARN -> {
                if (entry.getLearn().getReplacesSeed()) {
                    onMastersReplaced(before, after, shouldPublish);
                }
            }
            case APPOINT ->
                before.shard(entry.getAppoint().getShard())
                        .ifPresent(shard -> lastPublishedMasters.putIfAbsent(shard.name(), shard.master()));
            default -> {}
        }
    }

    /// Publishes the masters that have changed without a failover of this group: the sentinel has got the state of
    /// others, or has found that `sentinel monitor` names a replica.
    private void onMastersReplaced(ControlState before, ControlState after, boolean shouldPublish) {
        for (var shard : after.shards()) {
            var old = before.shard(shard.name()).map(Shard::master).orElse(shard.master());
            var master = shard.master();
            if (old.getId().equals(master.getId())) {
                continue;
            }
            lastPublishedMasters.remove(shard.name());
            if (shouldPublish && !(old.getHost().equals(master.getHost()) && old.getPort() == master.getPort())) {
                publishSwitch(shard, old);
            }
        }
    }

    private void onMasterInstalled(Shard shard, boolean shouldPublish) {
        var old = lastPublishedMasters.put(shard.name(), shard.master());
        if (shouldPublish && old != null && !old.getId().equals(shard.master().getId())) {
            publishSwitch(shard, old);
        }
    }

    private void publishSwitch(Shard shard, NodeEntry oldMaster) {
        var master = shard.master();
        events.publish(
                "+switch-master",
                shard.name() + " " + oldMaster.getHost() + " " + oldMaster.getPort() + " " + master.getHost() + " "
                        + master.getPort());
        shard.replicas().forEach(replica -> events.publish("+slave", shard, replica));
    }
}
