package io.redpoll.node.replication;

import io.redpoll.node.replication.stream.Feeds;
import io.redpoll.node.shard.WriteLease;
import java.util.HashMap;
import java.util.Map;

/// Connects the [WriteLease] to this node's replicas and sentinels. Safe for any thread.
final class LeaseGrantors implements WriteLease.Grantors {
    private final Feeds feeds;
    private final WatchingSentinels sentinels;

    LeaseGrantors(Feeds feeds, WatchingSentinels sentinels) {
        this.feeds = feeds;
        this.sentinels = sentinels;
    }

    @Override
    public Map<String, Long> confirmations() {
        var confirmations = new HashMap<String, Long>();
        for (var feed : feeds.nodes()) {
            if (feed.isOnline()) {
                confirmations.put(feed.nodeId(), feed.progress().confirmedAtNs());
            }
        }
        return confirmations;
    }

    @Override
    public void askReplicas(long nowNs) {
        feeds.quorum().confirm(nowNs);
    }

    @Override
    public void askSentinels(long nowNs) {
        sentinels.askForLease(nowNs);
    }
}
