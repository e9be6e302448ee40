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
    private final Channels channels;
    private final @Nullable Tracking tracking;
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
    public StatsSection(Counters counters, Sessions sessions, AclLog aclLog, Channels channels) {
        this(
                counters,
                sessions,
                aclLog,
                channels,
                null,
                () -> new Synchronizations(0, 0, 0),
                () -> Defragmenter.Statistics.NONE);
    }

    public StatsSection(
            Counters counters,
            Sessions sessions,
            AclLog aclLog,
            Channels channels,
            @Nullable Tracking tracking,
            Supplier<Synchronizations> currentSyncCounts,
            Supplier<Defragmenter.Statistics> defragStatistics) {
        this.defragStatistics = defragStatistics;
        this.counters = counters;
        this.sessions = sessions;
        this.aclLog = aclLog;
        this.channels = channels;
        this.tracking = tracking;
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
    public void writeFields(InfoLines to) {
        var now = currentSyncCounts.get();
        var before = syncCountsAtReset;
        var synchronizations = new Synchronizations(
                now.fullSyncs() - before.fullSyncs(),
                now.partialSyncs() - before.partialSyncs(),
                now.refusedPartialSyncs() - before.refusedPartialSyncs());
        to.addField("total_connections_received", sessions.acceptedConnectionCount())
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
                .addField("sync_full", synchronizations.fullSyncs())
                .addField("sync_partial_ok", synchronizations.partialSyncs())
                .addField("sync_partial_err", synchronizations.refusedPartialSyncs())
                .addField("expired_keys", counters.expiredKeys.sum())
                .addField("expired_subkeys", counters.expiredHashFields.sum())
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
                .addField("pubsub_channels", channels.channelCount())
                .addField("pubsub_patterns", channels.patternCount())
                .addField("pubsubshard_channels", channels.shardChannelCount())
                .addField("latest_fork_usec", 0)
                .addField("total_forks", 0);
        for (var name : ALWAYS_ZERO_FIELDS) {
            to.addField(name, 0);
        }
        var defrag = defragStatistics.get();
        to.addField("active_defrag_hits", defrag.blocksMoved())
                .addField("active_defrag_misses", defrag.blocksNotMoved())
                .addField("active_defrag_key_hits", defrag.keysMoved())
                .addField("active_defrag_key_misses", defrag.keysNotMoved())
                .addField("total_active_defrag_time", TimeUnit.NANOSECONDS.toMillis(defrag.totalDurationNs()))
                .addField("current_active_defrag_time", TimeUnit.NANOSECONDS.toMillis(defrag.currentRoundDurationNs()));
        long commandUs = counters.sumOverEventLoops(loop -> loop.commandCounters.totalDurationUs());
        to.addField("eventloop_cycles", sessions.socketReadCount())
                .addField("eventloop_duration_sum", commandUs)
                .addField("eventloop_duration_cmd_sum", commandUs)
                .addField("instantaneous_eventloop_cycles_per_sec", socketReadRate.ratePerSecond())
                .addField("instantaneous_eventloop_duration_usec", 0);
        to.addField("tracking_total_keys", tracking == null ? 0 : tracking.trackedKeyCount())
                .addField("tracking_total_items", tracking == null ? 0 : tracking.keySessionPairCount())
                .addField("tracking_total_prefixes", tracking == null ? 0 : tracking.prefixCount())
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
                .addField("acl_access_denied_channel", aclLog.denialCount(Denial.Reason.CHANNEL));
    }
}
