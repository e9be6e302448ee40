package io.redpoll.sentinel.resp;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.redpoll.node.introspection.Scrape;
import io.redpoll.sentinel.ControlPlane;
import io.redpoll.sentinel.failover.Diagnosis;
import io.redpoll.sentinel.script.ScriptQueue;
import io.redpoll.sentinel.state.Shard;

/// Metrics of the group and of the masters, with the names and labels of redis_exporter if it has them.
public final class SentinelMetrics implements MultiCollector {
    private final ControlPlane controlPlane;
    private final SentinelRespServer server;
    private final InstanceDescriptions instanceDescriptions;

    public SentinelMetrics(ControlPlane controlPlane, SentinelRespServer server) {
        this.controlPlane = controlPlane;
        this.server = server;
        this.instanceDescriptions = new InstanceDescriptions(controlPlane);
    }

    @Override
    public MetricSnapshots collect() {
        var scrape = new Scrape();
        var state = controlPlane.controlGroup().state();
        var failoverCounts = controlPlane.shardSupervisors().failoverCounts();
        scrape.addSample(
                "redpoll_map_version",
                "The version of the cluster map that this sentinel has.",
                state.map().getVersion());
        var handOverHelpText = "Planned failovers by this sentinel: before a master was stopped, or on request.";
        scrape.addSample(
                "redpoll_handovers_total",
                handOverHelpText,
                failoverCounts.successfulHandOverCount(),
                "result",
                "done");
        scrape.addSample(
                "redpoll_handovers_total", handOverHelpText, failoverCounts.failedHandOverCount(), "result", "failed");
        scrape.addSample(
                "redis_sentinel_masters",
                "Masters that are watched.",
                state.shards().size());
        scrape.addSample("redis_sentinel_tilt", "Always 0: there is no tilt mode.", 0);
        var scripts = server.pendingScripts();
        long runningScriptCount =
                scripts.stream().filter(ScriptQueue.Pending::isRunning).count();
        scrape.addSample("redis_sentinel_running_scripts", "Scripts that are running.", runningScriptCount);
        scrape.addSample("redis_sentinel_scripts_queue_length", "Scripts that run or wait.", scripts.size());
        scrape.addSample("redis_sentinel_simulate_failure_flags", "Always 0.", 0);
        for (var shard : state.shards()) {
            addShardMetrics(scrape, shard);
            addMasterMetrics(scrape, shard, state.sentinels().size());
        }
        return scrape.toMetricSnapshots();
    }

    private void addShardMetrics(Scrape scrape, Shard shard) {
        var labels = new String[] {"shard", shard.name(), "shard_id", shard.id()};
        var master = shard.master();
        scrape.addSample(
                "redpoll_shard_has_master",
                "Whether the master of a shard answers this sentinel, and leads.",
                Diagnosis.hasActiveMaster(
                        shard,
                        controlPlane.healthMonitor().verdictFor(master, shard),
                        controlPlane.healthMonitor().lastObservation(master)),
                labels);
        scrape.addSample(
                "redpoll_failovers_total",
                "Failovers by this sentinel after a master had failed.",
                controlPlane.shardSupervisors().failoverCounts().failoverCount(shard.name()),
                labels);
        scrape.addSample(
                "redpoll_last_failover_timestamp_seconds",
                "Time of the last such failover, in seconds since 1970; 0 if there was none since the start.",
                controlPlane.shardSupervisors().failoverCounts().lastFailoverAtMs(shard.name()) / 1_000,
                labels);
    }

    private void addMasterMetrics(Scrape scrape, Shard shard, int sentinelCount) {
        var verdict = controlPlane.healthMonitor().verdictFor(shard.master(), shard);
        var status = verdict.isObjectivelyDown() ? "odown" : verdict.isSubjectivelyDown() ? "sdown" : "ok";
        var address = shard.master().getHost() + ":" + shard.master().getPort();
        scrape.addSample(
                "redis_sentinel_master_status",
                "Whether a master answers.",
                status.equals("ok"),
                "master_name",
                shard.name(),
                "master_address",
                address,
                "master_status",
                status);
        var quorum = instanceDescriptions.checkQuorum(shard);
        scrape.addSample(
                "redis_sentinel_master_ckquorum_status",
                "Whether enough sentinels answer to replace a master.",
                quorum.isReached(),
                "master_name",
                shard.name(),
                "message",
                quorum.description());
        var labels = new String[] {"master_name", shard.name(), "master_address", address};
        var directives = shard.directives();
        long reachableReplicaCount = shard.replicas().stream()
                .filter(replica ->
                        !controlPlane.healthMonitor().verdictFor(replica, shard).isSubjectivelyDown())
                .count();
        scrape.addSample(
                "redis_sentinel_master_slaves", "Replicas.", shard.replicas().size(), labels);
        scrape.addSample("redis_sentinel_master_ok_slaves", "Replicas that answer.", reachableReplicaCount, labels);
        scrape.addSample("redis_sentinel_master_sentinels", "Sentinels.", Math.max(1, sentinelCount), labels);
        scrape.addSample(
                "redis_sentinel_master_ok_sentinels",
                "Sentinels that answer.",
                instanceDescriptions.usableSentinelCount(shard),
                labels);
        scrape.addSample("redis_sentinel_master_config_epoch", "The epoch of the master.", shard.epoch(), labels);
        scrape.addSample(
                "redis_sentinel_master_last_ok_ping_reply_seconds",
                "Seconds since the master last answered.",
                controlPlane.healthMonitor().silenceOf(shard.master()).silentMs() / 1e3,
                labels);
        scrape.addSample("redis_sentinel_master_setting_ckquorum", "quorum", directives.quorum(), labels);
        scrape.addSample(
                "redis_sentinel_master_setting_down_after_milliseconds",
                "down-after-milliseconds",
                directives.downAfterMs(),
                labels);
        scrape.addSample(
                "redis_sentinel_master_setting_failover_timeout",
                "failover-timeout",
                directives.failoverTimeoutMs(),
                labels);
        scrape.addSample(
                "redis_sentinel_master_setting_parallel_syncs", "parallel-syncs", directives.parallelSyncs(), labels);
    }
}
