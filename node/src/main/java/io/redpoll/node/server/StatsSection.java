package io.redpoll.node.server;

import io.redpoll.node.metrics.Counters;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.metrics.Rate;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.pubsub.Tracking;
import io.redpoll.node.security.AclLog;
import io.redpoll.node.security.Denial;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.store.Defragmenter;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// INFO stats: the counters since the start.
public final class StatsSection implements InfoSection {
    /// Fields of Redis that do not apply here; always 0.
    private static final List<String> ALWAYS_ZERO_FIELDS =
            List.of("migrate_cached_sockets", "slave_expires_tracked_keys");

    private final Counters counters;
    private final Sessions sessions;
    private final AclLog aclLog;
    private final Channels pubSubChannels;
    private final @Nullable Tracking clientTracking;
    private final Supplier<Synchronizations> currentSyncCounts;
    private final Supplier<Defragmenter.Statistics> defragStatistics;
    private volatile Synchronizations syncCountsAtReset = new Synchronizations(0, 0, 0);
    private final Rate commandRate = new Rate();
    private final Rate inputByteRate = new Rate();
    private final Rate outputByteRate = new Rate();
    private final Rate socketReadRate = new Rate();

    /// How replicas were synchronized.
    ///
    /// @param fullSyncs number of full resynchronizations
    /// @param partialSyncs number of partial resynchronizations
    /// @param refusedPartialSyncs number of refused requests for a partial resynchronization
    public record Synchronizations(long fullSyncs, long partialSyncs, long refusedPartialSyncs) {}

    /// For a process without keys.
    public StatsSection(Counters counters, Sessions sessions, AclLog aclLog, Channels pubSubChannels) {
        this(
                counters,
                sessions,
                aclLog,
                pubSubChannels,
                null,
                () -> new Synchronizations(0, 0, 0),
                () -> Defragmenter.Statistics.NONE);
    }

    public StatsSection(
            Counters counters,
            Sessions sessions,
            AclLog aclLog,
            Channels pubSubChannels,
            @Nullable Tracking clientTracking,
            Supplier<Synchronizations> currentSyncCounts,
            Supplier<Defragmenter.Statistics> defragStatistics) {
        this.defragStatistics = defragStatistics;
        this.counters = counters;
        this.sessions = sessions;
        this.aclLog = aclLog;
        this.pubSubChannels = pubSubChannels;
        this.clientTracking = clientTracking;
        this.currentSyncCounts = currentSyncCounts;
        counters.addResetListener(() -> {
            sessions.resetCounts();
            aclLog.resetDenialCounts();
            syncCountsAtReset = currentSyncCounts.get();
        });
    }

    /// Samples the counters for the fields that show rates per second. Called periodically.
    public void sampleRates() {
        long nowNs = System.nanoTime();
        commandRate.addSample(nowNs, counters.sumOverEventLoops(loop -> loop.processedCommands));
        inputByteRate.addSample(nowNs, sessions.bytesReceived());
        outputByteRate.addSample(nowNs, sessions.bytesSent());
        socketReadRate.addSample(nowNs, sessions.socketReadCount());
    }

    @Override
    public String title() {
        return "Stats";
    }

    @Override
    public void writeFields(InfoLines infoLines) {
        var totalSyncCounts = currentSyncCounts.get();
        var baselineSyncCounts = syncCountsAtReset;
        var syncsSinceReset = new Synchronizations(
                totalSyncCounts.fullSyncs() - baselineSyncCounts.fullSyncs(),
                totalSyncCounts.partialSyncs() - baselineSyncCounts.partialSyncs(),
                totalSyncCounts.refusedPartialSyncs() - baselineSyncCounts.refusedPartialSyncs());
        infoLines
                .addField("total_connections_received", sessions.acceptedConnectionCount())
                .addField("total_commands_processed", counters.sumOverEventLoops(loop -> loop.processedCommands))
                .addField("instantaneous_ops_per_sec", commandRate.ratePerSecond())
                .addField("total_net_input_bytes", sessions.bytesReceived())
                .addField("total_net_output_bytes", sessions.bytesSent())
                .addField("total_net_repl_input_bytes", 0)
                .addField("total_net_repl_output_bytes", 0)
                .addField("instantaneous_input_kbps", inputByteRate.ratePerSecond() / 1024.0, 2)
                .addField("instantaneous_output_kbps", outputByteRate.ratePerSecond() / 1024.0, 2)
                .addField("instantaneous_input_repl_kbps", 0, 2)
                .addField("instantaneous_output_repl_kbps", 0, 2)
                .addField("rejected_connections", sessions.rejectedConnectionCount())
                .addField("sync_full", syncsSinceReset.fullSyncs())
                .addField("sync_partial_ok", syncsSinceReset.partialSyncs())
                .addField("sync_partial_err", syncsSinceReset.refusedPartialSyncs())
                .addField("expired_keys", counters.expiredKeys.sum())
                .addField("expired_subkeys", counters.expiredHashFields.sum())
                .addField("expired_keys_active", counters.activelyExpiredKeys.sum())
                .addField("expired_subkeys_active", counters.activelyExpiredHashFields.sum())
                .addField("expired_stale_perc", 0, 2)
                .addField("expired_time_cap_reached_count", 0)
                .addField("expire_cycle_cpu_milliseconds", counters.expiryCycleTotalNs.sum() / 1_000_000)
                .addField("evicted_keys", counters.evictedKeys.sum())
                .addField("evicted_clients", sessions.budget().evictionCount())
                .addField("evicted_scripts", counters.evictedScripts.sum())
                .addField("client_query_buffer_limit_disconnections", sessions.queryLimitDisconnections())
                .addField("client_output_buffer_limit_disconnections", sessions.outputLimitDisconnections())
                .addField("total_eviction_exceeded_time", 0)
                .addField("current_eviction_exceeded_time", 0)
                .addField("keyspace_hits", counters.sumOverEventLoops(loop -> loop.keyspaceHits))
                .addField("keyspace_misses", counters.sumOverEventLoops(loop -> loop.keyspaceMisses))
                .addField("pubsub_channels", pubSubChannels.channelCount())
                .addField("pubsub_patterns", pubSubChannels.patternCount())
                .addField("pubsubshard_channels", pubSubChannels.shardChannelCount())
                .addField("latest_fork_usec", 0)
                .addField("total_forks", 0);
        for (var name : ALWAYS_ZERO_FIELDS) {
            infoLines.addField(name, 0);
        }
        var defragStats = defragStatistics.get();
        infoLines
                .addField("active_defrag_hits", defragStats.blocksMoved())
                .addField("active_defrag_misses", defragStats.blocksNotMoved())
                .addField("active_defrag_key_hits", defragStats.keysMoved())
                .addField("active_defrag_key_misses", defragStats.keysNotMoved())
                .addField("total_active_defrag_time", TimeUnit.NANOSECONDS.toMillis(defragStats.totalDurationNs()))
                .addField(
                        "current_active_defrag_time",
                        TimeUnit.NANOSECONDS.toMillis(defragStats.currentRoundDurationNs()));
        long totalCommandDurationUs = counters.sumOverEventLoops(loop -> loop.commandCounters.totalDurationUs());
        infoLines
                .addField("eventloop_cycles", sessions.socketReadCount())
                .addField("eventloop_duration_sum", totalCommandDurationUs)
                .addField("eventloop_duration_cmd_sum", totalCommandDurationUs)
                .addField("instantaneous_eventloop_cycles_per_sec", socketReadRate.ratePerSecond())
                .addField("instantaneous_eventloop_duration_usec", 0);
        infoLines
                .addField("tracking_total_keys", clientTracking == null ? 0 : clientTracking.trackedKeyCount())
                .addField("tracking_total_items", clientTracking == null ? 0 : clientTracking.keySessionPairCount())
                .addField("tracking_total_prefixes", clientTracking == null ? 0 : clientTracking.prefixCount())
                .addField("unexpected_error_replies", 0)
                .addField("total_error_replies", counters.totalErrorCount())
                .addField("dump_payload_sanitizations", 0)
                .addField("total_reads_processed", sessions.socketReadCount())
                .addField("total_writes_processed", sessions.socketWriteCount())
                .addField("io_threaded_reads_processed", 0)
                .addField("io_threaded_writes_processed", 0)
                .addField("reply_buffer_shrinks", 0)
                .addField("reply_buffer_expands", 0)
                .addField("acl_access_denied_auth", aclLog.denialCount(Denial.Reason.AUTH))
                .addField("acl_access_denied_cmd", aclLog.denialCount(Denial.Reason.COMMAND))
                .addField("acl_access_denied_key", aclLog.denialCount(Denial.Reason.KEY))
                .addField("acl_access_denied_channel", aclLog.denialCount(Denial.Reason.CHANNEL))
                .addField("acl_access_denied_db", aclLog.denialCount(Denial.Reason.DATABASE));
        writePipelinesAndSlowCalls(infoLines);
    }

    /// The commands of one read from a socket count as a pipeline.
    private void writePipelinesAndSlowCalls(InfoLines to) {
        long reads = sessions.socketReadCount();
        long commands = counters.sumOverEventLoops(loop -> loop.processedCommands);
        var slow = counters.slowCallsOfAllCommands();
        to.addField("eventloop_cycles_with_clients_processing", reads)
                .addField("total_client_processing_events", reads)
                .addField("avg_pipeline_length_sum", commands)
                .addField("avg_pipeline_length_cnt", reads)
                .addField("avg_pipeline_length", commands / (double) Math.max(1, reads), 2)
                .addField("slowlog_commands_count", slow.count())
                .addField("slowlog_commands_time_ms_max", slow.longestMs(), 2)
                .addField("slowlog_commands_time_ms_sum", slow.totalMs(), 2);
    }
}
