package io.redpoll.sentinel.resp;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.sentinel.ControlPlane;
import io.redpoll.sentinel.script.ScriptQueue;
import io.redpoll.sentinel.state.Shard;

/// INFO sentinel: one line for each master.
final class SentinelSection implements InfoSection {
    private final ControlPlane controlPlane;
    private final ScriptQueue scriptQueue;
    private final AnnouncedHosts announcedHosts;

    SentinelSection(ControlPlane controlPlane, ScriptQueue scriptQueue, AnnouncedHosts announcedHosts) {
        this.controlPlane = controlPlane;
        this.scriptQueue = scriptQueue;
        this.announcedHosts = announcedHosts;
    }

    @Override
    public String title() {
        return "Sentinel";
    }

    @Override
    public void writeFields(InfoLines lines) {
        var state = controlPlane.controlGroup().state();
        var pendingScripts = scriptQueue.pendingScripts();
        lines.addField("sentinel_masters", state.shards().size())
                .addField("sentinel_tilt", 0)
                .addField("sentinel_tilt_since_seconds", -1)
                .addField(
                        "sentinel_running_scripts",
                        pendingScripts.stream()
                                .filter(ScriptQueue.Pending::isRunning)
                                .count())
                .addField("sentinel_scripts_queue_length", pendingScripts.size())
                .addField("sentinel_simulate_failure_flags", 0)
                .addField(
                        "sentinel_group_leader",
                        controlPlane
                                .controlGroup()
                                .leaderAddress()
                                .map(Object::toString)
                                .orElse(""))
                .addField("sentinel_group_term", controlPlane.controlGroup().term())
                .addField("cluster_map_version", state.map().getVersion());
        int masterIndex = 0;
        for (var shard : state.shards()) {
            lines.addField(
                    "master" + masterIndex, masterLine(shard, state.sentinels().size()));
            masterIndex++;
        }
    }

    private String masterLine(Shard shard, int sentinelCount) {
        var verdict = controlPlane.healthMonitor().verdictFor(shard.master(), shard);
        var status = verdict.isObjectivelyDown() ? "odown" : verdict.isSubjectivelyDown() ? "sdown" : "ok";
        return "name=" + shard.name() + ",status=" + status + ",address="
                + announcedHosts.hostForClients(shard.master().getHost()) + ":"
                + shard.master().getPort() + ",slaves=" + shard.replicas().size() + ",sentinels="
                + Math.max(1, sentinelCount);
    }
}
