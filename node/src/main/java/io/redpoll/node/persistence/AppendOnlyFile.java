package io.redpoll.node.persistence;

import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.AofWriter;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.OutdatedMark;
import io.redpoll.node.metrics.Clock;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Starts and stops the thread that writes the append-only file, as `appendonly` changes or a rewrite needs it.
///
/// Safe for any thread, except that only one at a time may load the data.
public final class AppendOnlyFile implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(AppendOnlyFile.class.getName());

    private final Supplier<String> shardId;
    private final Disk disk;
    private final Journal journal;
    private final Clock clock;
    private final Consumer<IOException> onFatalError;

    private volatile JournalConfig config;

    /// Whether the data is loaded, and no rollback is in progress. If not, settings must not create or replace
    /// files.
    private boolean mayApplyConfigChanges;

    private volatile @Nullable AofWriter writer;

    /// Whether the files are only needed for one rewrite, because `appendonly` is off.
    private volatile boolean isWriterTemporary;

    /// @param onFatalError must stop the process; the message of the error is for the operator
    AppendOnlyFile(
            JournalConfig config,
            Supplier<String> shardId,
            Disk disk,
            Journal journal,
            Clock clock,
            Consumer<IOException> onFatalError) {
        this.shardId = shardId;
        this.disk = disk;
        this.journal = journal;
        this.clock = clock;
        this.onFatalError = onFatalError;
        this.config = config;
    }

    /// Applies changed settings. While the node is loading, the changes take effect only after loading has
    /// finished.
    ///
    /// If `appendonly` is switched on, new files are created, which are valid after their first rewrite. If it is
    /// switched off, the files stay as they are.
    public synchronized void configure(JournalConfig newConfig) throws ConfigException {
        boolean hasDirectoryChanged = !newConfig.dataDirectory().equals(config.dataDirectory())
                && !newConfig.dataDirectory().equals(activeFileConfig().dataDirectory());
        config = newConfig;
        if (!mayApplyConfigChanges) {
            return;
        }
        var currentWriter = writer;
        isWriterTemporary &= !newConfig.isAofEnabled(); // a rewrite in progress then creates the permanent file
        try {
            if (currentWriter != null && !newConfig.isAofEnabled() && !isWriterTemporary) {
                writer = null;
                stopWriterAndMarkOutdated(currentWriter);
                LOG.log(
                        Level.WARNING,
                        "The append-only file is no longer updated. A restart with appendonly yes would load it as it is"
                                + " now: change the configuration file, too");
            } else if (currentWriter != null) {
                currentWriter.configure(newConfig);
                if (hasDirectoryChanged) {
                    LOG.log(
                            Level.WARNING,
                            "The append-only file stays in {0}. To move it to the new dir, switch appendonly off and on",
                            currentWriter.config().aofDirectoryPath());
                }
            } else if (newConfig.isAofEnabled()) {
                writer = AofWriter.startEmpty(journal, newConfig, disk, clock, this::onWriteFailure);
            }
        } catch (IOException e) {
            throw new ConfigException("the append-only file cannot be switched on or off: " + e.getMessage());
        }
    }

    /// Called before CONFIG REWRITE saves `dir`. A start that finds no append-only file there has no data.
    public void requireAofInConfiguredDir() throws ConfigException {
        var activeConfig = activeFileConfig();
        if (isEnabled() && !activeConfig.dataDirectory().equals(config.dataDirectory())) {
            throw new ConfigException("Rewriting config file: the append-only file is still in "
                    + activeConfig.aofDirectoryPath() + ". To move it to the new dir, switch appendonly off and on");
        }
    }

    /// Returns the writer of the append-only file, for a rewrite. If `appendonly` is off, this method starts a
    /// writer, and [#stopRewriteOnlyWriter()] stops it. The files then contain the data of that moment, for a
    /// later start with `appendonly`.
    ///
    /// @param refusalReason called under the lock; returns why the files must not be replaced, or null
    /// @throws IOException if there is an objection
    synchronized AofWriter writerForRewrite(Supplier<@Nullable String> refusalReason) throws IOException {
        var reason = refusalReason.get();
        if (reason != null) {
            throw new IOException(reason);
        }
        var currentWriter = writer;
        if (currentWriter == null) {
            currentWriter = AofWriter.startEmpty(journal, config, disk, clock, this::onWriteFailure);
            isWriterTemporary = true;
            writer = currentWriter;
        }
        return currentWriter;
    }

    /// Stops the thread of [#writerForRewrite(Supplier)], unless `appendonly` was switched on meanwhile.
    synchronized void stopRewriteOnlyWriter() throws IOException {
        var currentWriter = writer;
        if (isWriterTemporary && currentWriter != null) {
            isWriterTemporary = false;
            writer = null;
            stopWriterAndMarkOutdated(currentWriter);
        }
    }

    private void stopWriterAndMarkOutdated(AofWriter currentWriter) throws IOException {
        currentWriter.switchOff();
        new OutdatedMark(currentWriter.config(), disk).writeOrWarn(shardId.get());
    }

    @FunctionalInterface
    interface Reloading {
        /// Replaces the data, if that is possible.
        ///
        /// @param currentWriter null if `appendonly` is off
        /// @return whether the data was reloaded
        boolean run(@Nullable AofWriter currentWriter) throws IOException;
    }

    /// Runs a reload. Settings that change meanwhile take effect afterwards, because they can replace the writer.
    boolean runWithConfigChangesDeferred(Reloading reload) throws IOException {
        synchronized (this) {
            mayApplyConfigChanges = false;
        }
        try {
            return reload.run(writer);
        } finally {
            applyDeferredConfigChanges();
        }
    }

    /// Applies the settings that have changed while the data was loading.
    synchronized void applyDeferredConfigChanges() throws IOException {
        mayApplyConfigChanges = true;
        try {
            configure(config);
        } catch (ConfigException e) {
            throw new IOException(e.reason(), e);
        }
    }

    /// Starts a writer that appends to the files that were just loaded.
    void startWriterOnLoadedFiles(JournalConfig filesConfig, AofLoadResult loaded) throws IOException {
        writer = AofWriter.start(journal, filesConfig, disk, clock, loaded, this::onWriteFailure);
    }

    /// Starts a writer with new files, which are valid after their first rewrite.
    void startWriterWithNewFiles() throws IOException {
        writer = AofWriter.startEmpty(journal, activeFileConfig(), disk, clock, this::onWriteFailure);
    }

    private void onWriteFailure(IOException error) {
        onFatalError.accept(new IOException(
                "The append-only file cannot be written: the process stops. " + error.getMessage(), error));
    }

    /// The latest settings.
    JournalConfig config() {
        return config;
    }

    /// The settings of the present append-only file, which does not move if `dir` changes.
    JournalConfig activeFileConfig() {
        var currentWriter = writer;
        return currentWriter == null ? config : currentWriter.config();
    }

    /// The thread that writes the file; null if `appendonly` is off and no rewrite is in progress.
    public @Nullable AofWriter writer() {
        return writer;
    }

    /// Whether changes are written to the append-only file permanently, not just during a rewrite.
    public boolean isEnabled() {
        return writer != null && !isWriterTemporary;
    }

    /// Whether changes are written only during a rewrite, so that no reply should wait for them.
    public boolean isWriterTemporary() {
        return isWriterTemporary;
    }

    /// Whether a restart would load the present data from the append-only file; true if `appendonly` is off.
    boolean isOffOrHasWholeDataset() {
        var currentWriter = writer;
        return currentWriter == null || isWriterTemporary || currentWriter.filesContainWholeDataset();
    }

    /// Writes what was appended, and calls fsync.
    @Override
    public void close() throws IOException {
        var currentWriter = writer;
        if (currentWriter != null) {
            currentWriter.close();
        }
    }
}
