package io.redpoll.node;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.introspection.Scrape;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.CommandLog;
import io.redpoll.node.persistence.Recovery;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.platform.net.LoopWatch;

/// Metrics of a node that INFO does not have: `redpoll_…`, and the metrics that redis_exporter gets from other
/// commands.
final class NodeMetrics implements MultiCollector {
    private static final double NS_PER_SECOND = 1e9;

    private final ServingState state;
    private final ShardMember shardMember;
    private final Journal journal;
    private final Recovery recovery;
    private final CommandLog slowLog;
    private final LoopWatch loopWatch;

    NodeMetrics(
            ServingState state,
            ShardMember shardMember,
            Journal journal,
            Recovery recovery,
            CommandLog slowLog,
            LoopWatch loopWatch) {
        this.state = state;
        this.shardMember = shardMember;
        this.journal = journal;
        this.recovery = recovery;
        this.slowLog = slowLog;
        this.loopWatch = loopWatch;
    }

    @Override
    public MetricSnapshots collect() {
        var scrape = new Scrape();
        addShardMetrics(scrape);
        scrape.add(
                "redpoll_undone_bytes_total",
                "Bytes of writes that were undone, because the next master of the shard never received them.",
                recovery.reloader().rolledBackBytes());
        scrape.add(
                "redpoll_journal_unsynced_bytes",
                "Bytes of writes that are not on the disk yet; 0 without an append-only file.",
                recovery.appendOnlyFile().isEnabled()
                        ? Math.max(0, journal.end() - journal.file().durable())
                        : 0);
        scrape.add(
                "redpoll_loop_stall_seconds",
                "The longest delay that an event loop caused for its clients in the last 30 to 60 s.",
                loopWatch.longestStallNs() / NS_PER_SECOND);
        addSlowLogMetrics(scrape);
        return scrape.snapshots();
    }

    private void addShardMetrics(Scrape scrape) {
        var own = state.slotMap().shardOfNode(state.slotMap().ownNodeId());
        boolean isMaster = shardMember.isMaster();
        var labels = new String[] {
            "shard", own == null ? "" : own.getName(), "shard_id", own == null ? shardMember.shardId() : own.getId()
        };
        scrape.add("redpoll_leads", "Whether this node is the master of its shard.", isMaster, labels);
        int expected = own == null ? shardMember.minReplicasToWrite() : own.getReplicasCount();
        scrape.add(
                "redpoll_replicas_expected",
                "Replicas that this master should have: from the cluster map, or else min-replicas-to-write.",
                isMaster ? expected : 0,
                labels);
        scrape.add(
                "redpoll_replicas_in_sync",
                "Replicas that have all data of this master and keep up.",
                isMaster ? shardMember.inSyncReplicaCount() : 0,
                labels);
    }

    private void addSlowLogMetrics(Scrape scrape) {
        scrape.add("redis_slowlog_length", "Entries of SLOWLOG.", slowLog.size());
        var last = slowLog.latestEntries(1);
        scrape.add(
                "redis_slowlog_last_id",
                "The id of the last entry of SLOWLOG.",
                last.isEmpty() ? 0 : last.getFirst().id());
        scrape.add(
                "redis_last_slow_execution_duration_seconds",
                "Seconds that the last command in SLOWLOG took.",
                last.isEmpty() ? 0 : last.getFirst().durationUsOrBytes() / 1e6);
    }
}
