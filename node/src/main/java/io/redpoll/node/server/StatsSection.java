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
            aclLog.resetCounts();
            syncCountsAtReset = currentSyncCounts.get();
        });
    }

    /// Samples the counters for the fields that show rates per second. Called periodically.
    public void sampleRates() {
        long nowNs = System.nanoTime();
        commandRate.addSample(nowNs, counters.sumOverLoops(loop -> loop.processedCommands));
        inputByteRate.addSample(nowNs, sessions.bytesReceived());
        outputByteRate.addSample(nowNs, sessions.bytesSent());
        socketReadRate.addSample(nowNs, sessions.socketReadCount());
    }

    @Override
    public String title() {
        return "Stats";
    }

    @Override
    public void write(InfoLines to) {
        var now = currentSyncCounts.get();
        var before = syncCountsAtReset;
        var synchronizations = new Synchronizations(
                now.fullSyncs() - before.fullSyncs(),
                now.partialSyncs() - before.partialSyncs(),
                now.refusedPartialSyncs() - before.refusedPartialSyncs());
        to.line("total_connections_received", sessions.acceptedCount())
                .line("total_commands_processed", counters.sumOverLoops(loop -> loop.processedCommands))
                .line("instantaneous_ops_per_sec", commandRate.perSecond())
                .line("total_net_input_bytes", sessions.bytesReceived())
                .line("total_net_output_bytes", sessions.bytesSent())
                .line("total_net_repl_input_bytes", 0)
                .line("total_net_repl_output_bytes", 0)
                .line("instantaneous_input_kbps", inputByteRate.perSecond() / 1024.0, 2)
                .line("instantaneous_output_kbps", outputByteRate.perSecond() / 1024.0, 2)
                .line("instantaneous_input_repl_kbps", 0, 2)
                .line("instantaneous_output_repl_kbps", 0, 2)
                .line("rejected_connections", sessions.rejectedCount())
                .line("sync_full", synchronizations.fullSyncs())
                .line("sync_partial_ok", synchronizations.partialSyncs())
                .line("sync_partial_err", synchronizations.refusedPartialSyncs())
                .line("expired_keys", counters.expiredKeys.sum())
                .line("expired_subkeys", counters.expiredSubkeys.sum())
                .line("expired_stale_perc", 0, 2)
                .line("expired_time_cap_reached_count", 0)
                .line("expire_cycle_cpu_milliseconds", counters.expiryDurationNs.sum() / 1_000_000)
                .line("evicted_keys", counters.evictedKeys.sum())
                .line("evicted_clients", sessions.budget().evictionCount())
                .line("evicted_scripts", counters.evictedScripts.sum())
                .line("client_query_buffer_limit_disconnections", sessions.queryLimitDisconnections())
                .line("client_output_buffer_limit_disconnections", sessions.outputLimitDisconnections())
                .line("total_eviction_exceeded_time", 0)
                .line("current_eviction_exceeded_time", 0)
                .line("keyspace_hits", counters.sumOverLoops(loop -> loop.keyspaceHits))
                .line("keyspace_misses", counters.sumOverLoops(loop -> loop.keyspaceMisses))
                .line("pubsub_channels", channels.channelCount())
                .line("pubsub_patterns", channels.patternCount())
                .line("pubsubshard_channels", channels.shardChannelCount())
                .line("latest_fork_usec", 0)
                .line("total_forks", 0);
        for (var name : ALWAYS_ZERO_FIELDS) {
            to.line(name, 0);
        }
        var defrag = defragStatistics.get();
        to.line("active_defrag_hits", defrag.blocksMoved())
                .line("active_defrag_misses", defrag.blocksNotMoved())
                .line("active_defrag_key_hits", defrag.keysMoved())
                .line("active_defrag_key_misses", defrag.keysNotMoved())
                .line("total_active_defrag_time", TimeUnit.NANOSECONDS.toMillis(defrag.totalNs()))
                .line("current_active_defrag_time", TimeUnit.NANOSECONDS.toMillis(defrag.roundNs()));
        long commandUs = counters.sumOverLoops(loop -> loop.commandCounters.totalDurationUs());
        to.line("eventloop_cycles", sessions.socketReadCount())
                .line("eventloop_duration_sum", commandUs)
                .line("eventloop_duration_cmd_sum", commandUs)
                .line("instantaneous_eventloop_cycles_per_sec", socketReadRate.perSecond())
                .line("instantaneous_eventloop_duration_usec", 0);
        to.line("tracking_total_keys", tracking == null ? 0 : tracking.keyCount())
                .line("tracking_total_items", tracking == null ? 0 : tracking.keySessionPairCount())
                .line("tracking_total_prefixes", tracking == null ? 0 : tracking.prefixCount())
                .line("unexpected_error_replies", 0)
                .line("total_error_replies", counters.totalErrorCount())
                .line("dump_payload_sanitizations", 0)
                .line("total_reads_processed", sessions.socketReadCount())
                .line("total_writes_processed", sessions.socketWriteCount())
                .line("io_threaded_reads_processed", 0)
                .line("io_threaded_writes_processed", 0)
                .line("reply_buffer_shrinks", 0)
                .line("reply_buffer_expands", 0)
                .line("acl_access_denied_auth", aclLog.denialCount(Denial.Reason.AUTH))
                .line("acl_access_denied_cmd", aclLog.denialCount(Denial.Reason.COMMAND))
                .line("acl_access_denied_key", aclLog.denialCount(Denial.Reason.KEY))
                .line("acl_access_denied_channel", aclLog.denialCount(Denial.Reason.CHANNEL));
    }
}
