package io.redpoll.sentinel.resp;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.sentinel.ControlPlane;
import io.redpoll.sentinel.script.ScriptQueue;
import io.redpoll.sentinel.state.Shard;

/// INFO sentinel: one line for each master.
final class SentinelSection implements InfoSection {
    private final ControlPlane plane;
    private final ScriptQueue scripts;
    private final AnnouncedHosts hosts;

    SentinelSection(ControlPlane plane, ScriptQueue scripts, AnnouncedHosts hosts) {
        this.plane = plane;
        this.scripts = scripts;
        this.hosts = hosts;
    }

    @Override
    public String title() {
        return "Sentinel";
    }

    @Override
    public void writeFields(InfoLines to) {
        var state = plane.group().state();
        var pending = scripts.pendingScripts();
        to.addField("sentinel_masters", state.shards().size())
                .addField("sentinel_tilt", 0)
                .addField("sentinel_tilt_since_seconds", -1)
                .addField(
                        "sentinel_running_scripts",
                        pending.stream().filter(ScriptQueue.Pending::isRunning).count())
                .addField("sentinel_scripts_queue_length", pending.size())
                .addField("sentinel_simulate_failure_flags", 0)
                .addField(
                        "sentinel_group_leader",
                        plane.group().leaderAddress().map(Object::toString).orElse(""))
                .addField("sentinel_group_term", plane.group().term())
                .addField("cluster_map_version", state.map().getVersion());
        int number = 0;
        for (var shard : state.shards()) {
            to.addField("master" + number, masterLine(shard, state.sentinels().size()));
            number++;
        }
    }

    private String masterLine(Shard shard, int sentinelCount) {
        var verdict = plane.health().verdictFor(shard.master(), shard);
        var status = verdict.isObjectivelyDown() ? "odown" : verdict.isSubjectivelyDown() ? "sdown" : "ok";
        return "name=" + shard.name() + ",status=" + status + ",address="
                + hosts.hostForClients(shard.master().getHost()) + ":"
                + shard.master().getPort() + ",slaves=" + shard.replicas().size() + ",sentinels="
                + Math.max(1, sentinelCount);
    }
}
