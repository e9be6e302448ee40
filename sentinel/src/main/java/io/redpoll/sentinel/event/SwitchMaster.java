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
    private final String ownSentinelId;
    private final Events events;
    private final Map<String, NodeEntry> lastPublishedMasterByShard = new HashMap<>();

    /// @param ownSentinelId the id of this sentinel
    public SwitchMaster(String ownSentinelId, Events events) {
        this.ownSentinelId = ownSentinelId;
        this.events = events;
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        boolean hasSelfJoinedGroup =
                after.sentinels().stream().anyMatch(sentinel -> sentinel.getId().equals(ownSentinelId));
        trackMasters(before, after, entry, hasSelfJoinedGroup);
    }

    @Override
    public void onReplayed(ControlState before, ControlState after, ControlEntry entry) {
        trackMasters(before, after, entry, false);
    }

    private void trackMasters(ControlState before, ControlState after, ControlEntry entry, boolean shouldPublish) {
        lastPublishedMasterByShard.keySet().removeIf(name -> after.shard(name).isEmpty());
        switch (entry.getChangeCase()) {
            case INSTALLED ->
                after.shard(entry.getInstalled().getShard())
                        .ifPresent(shard -> onMasterInstalled(shard, shouldPublish));
            case CHANGE_NOT_SET -> {
                lastPublishedMasterByShard.clear();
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
                        .ifPresent(shard -> lastPublishedMasterByShard.putIfAbsent(shard.name(), shard.master()));
            default -> {}
        }
    }

    /// Publishes the masters that have changed without a failover of this group: the sentinel has got the state of
    /// others, or has found that `sentinel monitor` names a replica.
    private void onMastersReplaced(ControlState before, ControlState after, boolean shouldPublish) {
        for (var shard : after.shards()) {
            var oldMaster = before.shard(shard.name()).map(Shard::master).orElse(shard.master());
            var master = shard.master();
            if (oldMaster.getId().equals(master.getId())) {
                continue;
            }
            lastPublishedMasterByShard.remove(shard.name());
            if (shouldPublish
                    && !(oldMaster.getHost().equals(master.getHost()) && oldMaster.getPort() == master.getPort())) {
                publishSwitch(shard, oldMaster);
            }
        }
    }

    private void onMasterInstalled(Shard shard, boolean shouldPublish) {
        var oldMaster = lastPublishedMasterByShard.put(shard.name(), shard.master());
        if (shouldPublish
                && oldMaster != null
                && !oldMaster.getId().equals(shard.master().getId())) {
            publishSwitch(shard, oldMaster);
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
