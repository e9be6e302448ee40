package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.StrictGate;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// `# Replication` of INFO, in Redis 7's fields. The master's replication id is the shard's id.
final class ReplicationSection implements InfoSection {
    private static final String EMPTY_REPLICATION_ID = "0".repeat(40);

    private final CurrentRole currentRole;
    private final NodeIdentity identity;
    private final LocalData localDataset;
    private final ConnectedReplicas connectedReplicas;
    private final Failover failover;
    private final ServingChecks servingChecks;
    private final StrictGate strictGate;
    private final Supplier<ReplicationConfig> replicationConfig;
    private final Supplier<JournalConfig> journalConfig;

    ReplicationSection(
            CurrentRole currentRole,
            NodeIdentity identity,
            LocalData localDataset,
            ConnectedReplicas connectedReplicas,
            Failover failover,
            ServingChecks servingChecks,
            StrictGate strictGate,
            Supplier<ReplicationConfig> replicationConfig,
            Supplier<JournalConfig> journalConfig) {
        this.currentRole = currentRole;
        this.identity = identity;
        this.localDataset = localDataset;
        this.connectedReplicas = connectedReplicas;
        this.failover = failover;
        this.servingChecks = servingChecks;
        this.strictGate = strictGate;
        this.replicationConfig = replicationConfig;
        this.journalConfig = journalConfig;
    }

    @Override
    public String title() {
        return "Replication";
    }

    @Override
    public void writeFields(InfoLines to) {
        boolean isMaster = currentRole.isReportedAsMaster();
        to.addField("role", isMaster ? "master" : "slave");
        if (!isMaster) {
            writeReplicaRoleFields(to);
        }
        writeReplicas(to);
        writeOffsetAndBacklogFields(to);
    }

    private void writeReplicaRoleFields(InfoLines to) {
        var link = currentRole.masterLink();
        var config = replicationConfig.get();
        var master = currentRole.masterReportedToClients();
        to.addField("master_host", master.host());
        to.addField("master_port", master.port());
        if (link == null) {
            to.addField("master_link_status", "down");
        } else {
            writeMasterLinkFields(link, to);
        }
        to.addField("slave_priority", config.replicaPriority());
        to.addField("slave_read_only", config.isReplicaReadOnly());
        to.addField("replica_announced", config.isReplicaAnnounced());
    }

    private void writeMasterLinkFields(MasterLink link, InfoLines to) {
        var state = link.linkState();
        boolean isUp = state == FeedReceiver.Link.CONNECTED;
        to.addField("master_link_status", isUp ? "up" : "down");
        to.addField("master_last_io_seconds_ago", isUp ? secondsSince(link.lastHeardAtNs()) : -1);
        to.addField("master_sync_in_progress", state == FeedReceiver.Link.SYNC);
        long offset = link.replicationOffset(localDataset.journal());
        to.addField("slave_read_repl_offset", offset);
        to.addField("slave_repl_offset", offset);
        if (state == FeedReceiver.Link.SYNC) {
            to.addField("master_sync_read_bytes", link.fullSyncReceivedBytes());
        }
        if (!isUp) {
            to.addField("master_link_down_since_seconds", secondsSince(link.downSinceNs()));
            to.addField("master_link_down_reason", link.linkError().replaceAll("\\p{Cntrl}", " "));
        }
    }

    private void writeReplicas(InfoLines to) {
        var replicas = connectedReplicas.all();
        var config = replicationConfig.get();
        to.addField("connected_slaves", replicas.size());
        if (config.replicasToWriteMin() > 0 && config.replicaLagSecondsMax() > 0) {
            to.addField(
                    "min_slaves_good_slaves",
                    connectedReplicas.countInSync(
                            config.replicaLagSecondsMax(),
                            localDataset.monotonicClock().nowNs()));
        }
        int replicaIndex = 0;
        for (var replica : replicas) {
            to.addField(
                    "slave" + replicaIndex++,
                    "ip=%s,port=%d,state=%s,offset=%d,lag=%d"
                            .formatted(
                                    replica.host(),
                                    replica.port(),
                                    replica.stage().nameInInfoReply(),
                                    replica.receivedPosition(),
                                    secondsSince(replica.lastHeardAtNs())));
        }
    }

    private void writeOffsetAndBacklogFields(InfoLines to) {
        var journal = localDataset.journal();
        var shardId = identity.shardId();
        long journalEnd = journal.end();
        long backlogStart = journal.backlogStartPosition();
        to.addField("master_failover_state", failover.state().nameInInfoReply);
        to.addField("master_replid", shardId.isEmpty() ? EMPTY_REPLICATION_ID : shardId);
        to.addField("master_replid2", EMPTY_REPLICATION_ID);
        to.addField("master_repl_offset", journalEnd);
        to.addField("second_repl_offset", -1);
        to.addField("repl_backlog_active", journal.isRecording());
        to.addField("repl_backlog_size", journalConfig.get().replicationBacklogBytes());
        to.addField("repl_backlog_first_byte_offset", journal.isRecording() ? backlogStart : 0);
        to.addField("repl_backlog_histlen", journal.isRecording() ? journalEnd - backlogStart : 0);
        to.addField("epoch", journal.epochHistory().epoch());
        to.addField("durable_offset", journal.file().durable());
        to.addField("cut_off", localDataset.servingState().hasRestriction(ServingState.LEASE_EXPIRED));
        to.addField("undone_bytes", localDataset.recovery().reloader().rolledBackBytes());
        to.addField("undone_file", localDataset.recovery().reloader().rolledBackWritesPath());
        writeStrictModeFields(to);
    }

    private void writeStrictModeFields(InfoLines to) {
        var config = strictGate.config();
        to.addField("replication_mode", config.isStrict() ? "strict" : "async");
        if (config.isStrict()) {
            to.addField("strict_replicas", config.requiredReplicas());
            to.addField("strict_state", servingChecks.strictModeStatus());
        }
    }

    private long secondsSince(long timestampNs) {
        return Math.max(
                0, TimeUnit.NANOSECONDS.toSeconds(localDataset.monotonicClock().nowNs() - timestampNs));
    }
}
