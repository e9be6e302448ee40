package io.redpoll.node.persistence;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import java.util.List;

/// `# Persistence` of INFO.
public final class PersistenceSection implements InfoSection {
    /// Always 0, because this server does not fork.
    private static final List<String> ALWAYS_ZERO_FORK_FIELDS =
            List.of("current_cow_peak", "current_cow_size", "current_cow_size_age");

    private final ServingState servingState;
    private final Journal journal;
    private final Recovery recovery;
    private final Rewriter aofRewriter;
    private final Saver rdbSaver;
    private final DiskSpace diskSpace;

    public PersistenceSection(
            ServingState servingState,
            Journal journal,
            Recovery recovery,
            Rewriter aofRewriter,
            Saver rdbSaver,
            DiskSpace diskSpace) {
        this.servingState = servingState;
        this.journal = journal;
        this.recovery = recovery;
        this.aofRewriter = aofRewriter;
        this.rdbSaver = rdbSaver;
        this.diskSpace = diskSpace;
    }

    @Override
    public String title() {
        return "Persistence";
    }

    @Override
    public void writeFields(InfoLines to) {
        var aofWriter = recovery.appendOnlyFile().writer();
        to.addField("loading", servingState.hasRestriction(ServingState.LOADING));
        to.addField("async_loading", 0);
        for (var name : ALWAYS_ZERO_FORK_FIELDS) {
            to.addField(name, 0);
        }
        to.addField("current_fork_perc", 0, 2);
        var saveProgress = rdbSaver.progress();
        to.addField("current_save_keys_processed", saveProgress.savedKeyCount());
        to.addField("current_save_keys_total", saveProgress.totalKeyCount());
        to.addField("rdb_changes_since_last_save", rdbSaver.changesSinceLastSave());
        to.addField("rdb_bgsave_in_progress", rdbSaver.isRunning());
        to.addField("rdb_last_save_time", rdbSaver.lastSavedAtMs() / 1000);
        to.addField("rdb_last_bgsave_status", rdbSaver.hasLastSaveFailed() ? "err" : "ok");
        to.addField("rdb_last_bgsave_time_sec", rdbSaver.lastDurationSeconds());
        to.addField("rdb_current_bgsave_time_sec", rdbSaver.currentDurationSeconds());
        to.addField("rdb_saves", rdbSaver.successfulSaveCount());
        to.addField("rdb_saves_consecutive_failures", rdbSaver.consecutiveFailures());
        to.addField("rdb_last_cow_size", 0);
        to.addField("rdb_last_load_keys_expired", recovery.loader().progress().keysExpired());
        to.addField("rdb_last_load_keys_loaded", recovery.loader().progress().keysLoaded());
        boolean isAppendOnly = recovery.appendOnlyFile().isEnabled();
        to.addField("aof_enabled", isAppendOnly);
        to.addField("aof_rewrite_in_progress", aofRewriter.isRunning());
        to.addField("aof_rewrite_scheduled", aofRewriter.isRequested());
        to.addField("aof_last_rewrite_time_sec", aofRewriter.lastDurationSeconds());
        to.addField("aof_current_rewrite_time_sec", aofRewriter.currentDurationSeconds());
        to.addField("aof_last_bgrewrite_status", aofRewriter.hasLastRewriteFailed() ? "err" : "ok");
        to.addField("aof_rewrites", aofRewriter.successfulRewriteCount());
        to.addField("aof_rewrites_consecutive_failures", aofRewriter.consecutiveFailures());
        to.addField("aof_last_write_status", servingState.hasRestriction(ServingState.DISK_FULL) ? "err" : "ok");
        to.addField("aof_last_cow_size", 0);
        to.addField("module_fork_in_progress", 0);
        to.addField("module_fork_last_cow_size", 0);
        to.addField("aof_commands_loaded", recovery.loader().loadedCommandCount());
        if (aofWriter != null && isAppendOnly) {
            to.addField("aof_current_size", aofWriter.totalFileBytes());
            to.addField("aof_base_size", aofWriter.bytesAfterLastRewrite());
            to.addField("aof_pending_rewrite", 0);
            to.addField("aof_buffer_length", journal.file().lagBytes());
            to.addField("aof_pending_bio_fsync", 0);
            to.addField("aof_delayed_fsync", 0);
            to.addField("aof_durable_offset", journal.file().durable());
        }
        var diskUsage = diskSpace.latestMeasurement();
        to.addField("disk_free_bytes", diskUsage.freeBytes());
        to.addField("disk_total_bytes", diskUsage.totalBytes());
        if (servingState.hasRestriction(ServingState.LOADING)) {
            recovery.loader().progress().writeInfoFields(to);
        }
    }
}
