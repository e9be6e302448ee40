package io.redpoll.node.config;

import io.redpoll.node.config.JournalConfig.Fsync;
import io.redpoll.node.config.JournalConfig.Verify;
import java.nio.file.Path;

/// Creates [JournalConfig]s for tests: Redis's defaults, except for the values that a test sets.
public final class JournalConfigs {
    private final JournalConfig usual;
    private boolean appendOnly;
    private Fsync fsync;
    private int rewritePercentage;
    private long rewriteMinBytes;
    private boolean loadTruncated;
    private Verify verify;
    private boolean timestamps;
    private long backlogBytes;
    private long replicaLagBytesMax;

    private JournalConfigs(JournalConfig usual) {
        this.usual = usual;
        appendOnly = usual.isAofEnabled();
        fsync = usual.fsyncPolicy();
        rewritePercentage = usual.rewriteGrowthPercent();
        rewriteMinBytes = usual.rewriteBytesMin();
        loadTruncated = usual.loadsTruncatedAof();
        verify = usual.verifyMode();
        timestamps = usual.writesAofTimestamps();
        backlogBytes = usual.replicationBacklogBytes();
        replicaLagBytesMax = usual.replicaLagBytesMax();
    }

    public static JournalConfigs in(String directory) {
        return in(Path.of(directory));
    }

    public static JournalConfigs in(Path directory) {
        return like(JournalConfig.defaults(directory));
    }

    public static JournalConfigs like(JournalConfig usual) {
        return new JournalConfigs(usual);
    }

    public JournalConfigs appendOnly() {
        appendOnly = true;
        return this;
    }

    public JournalConfigs fsync(Fsync value) {
        fsync = value;
        return this;
    }

    public JournalConfigs rewriteAt(int percentage, long minBytes) {
        rewritePercentage = percentage;
        rewriteMinBytes = minBytes;
        return this;
    }

    public JournalConfigs refusingTornTails() {
        loadTruncated = false;
        return this;
    }

    public JournalConfigs strict() {
        verify = Verify.STRICT;
        return this;
    }

    public JournalConfigs timed() {
        timestamps = true;
        return this;
    }

    public JournalConfigs backlog(long bytes) {
        backlogBytes = bytes;
        return this;
    }

    public JournalConfigs replicaLag(long bytesMax) {
        replicaLagBytesMax = bytesMax;
        return this;
    }

    public JournalConfig build() {
        return new JournalConfig(
                appendOnly,
                usual.dataDirectory(),
                usual.aofDirectoryName(),
                usual.aofFileName(),
                fsync,
                usual.pausesFsyncOnRewrite(),
                rewritePercentage,
                rewriteMinBytes,
                loadTruncated,
                verify,
                timestamps,
                backlogBytes,
                replicaLagBytesMax);
    }
}
